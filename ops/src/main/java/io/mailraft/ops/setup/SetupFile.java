package io.mailraft.ops.setup;

import io.mailraft.config.ConfigLoader;
import io.mailraft.config.ConfigSources;
import io.mailraft.config.LoadedConfig;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.yaml.YamlEditor;
import io.mailraft.runtime.file.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The file in {@code conf.d} that the setup writes. A new text is checked before it replaces the
 * file. The text with which the node last ran is kept until the node runs with the new one, so that
 * a later run can also return to it. An empty text stands for an absent file.
 */
final class SetupFile {
  /** The last name in {@code conf.d}, so that the file has precedence. */
  static final String NAME = "zz-setup.yaml";

  private static final String HEADER =
      """
      # Written by "mailraft setup". You can edit this file: a later run changes only what its options name.
      # The listeners of "smtp+" are added to those of "smtp" in the other files.
      """;

  private final Path settings;
  private final Path directory;
  private final Path file;
  private final Path previous;

  /** Work with settings in another directory. */
  @FunctionalInterface
  private interface Trial<T> {
    T run(Path settings) throws ConfigException, IOException, InterruptedException;
  }

  /**
   * @param settings {@code mailraft.yaml}
   */
  SetupFile(Path settings) {
    this.settings = settings.toAbsolutePath();
    this.directory = this.settings.resolveSibling("conf.d");
    this.file = directory.resolve(NAME);
    this.previous = directory.resolve("." + NAME + ".previous");
  }

  Path path() {
    return file;
  }

  String text() throws IOException {
    return Files.exists(file) ? Files.readString(file) : "";
  }

  YamlEditor editor() throws ConfigException, IOException {
    String text = text();
    return YamlEditor.of(text.isEmpty() ? HEADER : text, file.toString());
  }

  /** Checks that this user can change the settings. */
  void checkWritable() throws SetupException {
    Path parent = Files.exists(directory) ? directory : directory.resolveSibling("");
    if (!Files.isWritable(parent)) {
      throw new SetupException("cannot write to " + parent + "; run this command with sudo");
    }
  }

  /** Returns the settings that the node would have if the file had this text. */
  LoadedConfig load(String text) throws ConfigException, IOException, InterruptedException {
    return attempt(text, copy -> ConfigLoader.load(ConfigSources.of(Optional.of(copy))));
  }

  /**
   * Runs {@code mailraft config check} for a text, which reads all files as the user of the node.
   *
   * @throws ConfigException with the problems
   */
  void check(String text) throws ConfigException, IOException, InterruptedException {
    String script =
        Optional.ofNullable(System.getenv("MAILRAFT_HOME"))
            .map(home -> home + "/mailraft")
            .orElse("mailraft");
    var _ =
        attempt(
            text,
            copy -> {
              ProgramResult result =
                  ProgramResult.of(script, "config", "check", "-c", copy.toString());
              if (result.status() != 0) {
                throw new ConfigException(
                    "nothing was changed, because the check of the new settings, as the user of the node, has failed:\n"
                        + result.output());
              }
              return result;
            });
  }

  /** Runs a trial in a temporary directory, with links to the other files of the settings. */
  private <T> T attempt(String text, Trial<T> trial)
      throws ConfigException, IOException, InterruptedException {
    List<Path> files = ConfigSources.of(Optional.of(settings)).files();
    Path base = settings.resolveSibling("");
    Path copy = publish(Files.createTempDirectory("mailraft-setup-"));
    try {
      Path fragments = publish(Files.createDirectory(copy.resolve("conf.d")));
      for (Path each : files) {
        if (!each.equals(file)) {
          Files.createSymbolicLink(copy.resolve(base.relativize(each)), each);
        }
      }
      var _ = publish(Files.writeString(fragments.resolve(NAME), text));
      return trial.run(copy.resolve(base.relativize(settings)));
    } catch (ConfigException e) {
      throw new ConfigException(
          String.valueOf(e.getMessage()).replace(copy.toString(), base.toString()), e);
    } finally {
      try (Stream<Path> all = Files.walk(copy)) {
        for (Path each : all.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(each);
        }
      }
    }
  }

  /** Replaces the file atomically. */
  void write(String text) throws IOException {
    if (Files.notExists(directory)) {
      // The node must never find a directory that it cannot read.
      Path temporary = Files.createDirectories(directory.resolveSibling(".conf.d.new"));
      DurableFiles.rename(publish(temporary), directory);
    }
    if (Files.notExists(previous)) {
      replace(previous, text());
    }
    replace(file, text);
  }

  private void replace(Path target, String text) throws IOException {
    Path temporary = directory.resolve("." + NAME + ".new");
    Files.deleteIfExists(temporary);
    Files.writeString(temporary, text, StandardOpenOption.CREATE_NEW, StandardOpenOption.SYNC);
    DurableFiles.rename(publish(temporary), target);
  }

  /** Records that the node runs with the file. */
  void confirm() throws IOException {
    Files.deleteIfExists(previous);
  }

  /** Returns to the text before the unconfirmed changes. Returns false if there are none. */
  boolean revert() throws IOException {
    if (Files.notExists(previous)) {
      return false;
    }
    if (Files.size(previous) == 0) {
      Files.deleteIfExists(file);
      Files.delete(previous);
    } else {
      DurableFiles.rename(previous, file);
    }
    return true;
  }

  /** Commands run with a umask for secrets. These files have none, and node.user must read them. */
  private static Path publish(Path path) throws IOException {
    return Files.setPosixFilePermissions(
        path, PosixFilePermissions.fromString(Files.isDirectory(path) ? "rwxr-xr-x" : "rw-r--r--"));
  }
}
