package io.mailraft.node;

import io.mailraft.config.ConfigLoader;
import io.mailraft.config.ConfigSources;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.node.MembershipFile;
import io.mailraft.config.problem.ConfigException;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;

/**
 * File with the name of a node that joined a cluster, like {@code mailraft.yaml.joined} beside
 * {@code mailraft.yaml}. A joined node has the names of the other nodes only in its data directory.
 * Without this file, it would start a new cluster if the directory is lost or not mounted.
 *
 * <p>The file is not in {@code conf.d}, because several nodes can have their settings in one
 * directory.
 */
final class JoinedFile {
  private JoinedFile() {}

  private static Path of(Path settings) {
    return settings.resolveSibling(settings.getFileName() + ".joined");
  }

  /**
   * Writes the file if the node has joined a cluster. The script {@code mailraft} calls this after
   * {@code node join} as the user who runs the script, because {@code node.user} often cannot write
   * beside the settings.
   *
   * @param err receives a warning if the file cannot be written
   * @throws ConfigException if the settings are invalid
   */
  static void write(Optional<Path> settings, PrintStream err) throws ConfigException {
    MailraftConfig config = ConfigLoader.load(ConfigSources.of(settings)).config();
    if (!Files.isReadable(MembershipFile.in(config.node().dataDir()))) {
      return;
    }
    String consequence =
        "if its data directory is lost or not mounted, this node will start a new cluster and accept"
            + " mail";
    if (settings.isEmpty()) {
      err.println(
          "mailraft: warning: there is no settings file, so "
              + consequence
              + "; to prevent this, create one, and repeat this command with -c FILE");
      return;
    }
    Path file = of(settings.get());
    try {
      if (Files.exists(file) && Files.readString(file).strip().equals(config.node().id())) {
        return;
      }
      // Root must not follow a link of another user.
      Files.deleteIfExists(file);
      Files.writeString(file, config.node().id() + "\n", StandardOpenOption.CREATE_NEW);
    } catch (IOException e) {
      err.println(
          "mailraft: warning: cannot write "
              + FailureText.of(e)
              + "; without this file, "
              + consequence
              + "; to prevent this, create it with the content "
              + config.node().id());
    }
  }

  /**
   * Checks that a node that joined a cluster has its data directory.
   *
   * @throws ConfigException if the settings from the cluster are missing; the message says what to
   *     do
   */
  static void check(Optional<Path> settings, MailraftConfig config)
      throws ConfigException, IOException {
    Path received = MembershipFile.in(config.node().dataDir()).toAbsolutePath();
    Optional<Path> file = settings.map(JoinedFile::of).filter(Files::exists);
    if (file.isEmpty() || Files.isReadable(received)) {
      return;
    }
    String node = Files.readString(file.get()).strip();
    throw new ConfigException(
        """
        cannot read %s, but this machine joined a cluster as node %s
        - If the data directory is on another disk, mount it.
        - If the data is lost, run "mailraft node token" on another node, and here "mailraft node join --replace %s".
        - To start a new cluster, delete %s."""
            .formatted(received, node, node, file.get()));
  }
}
