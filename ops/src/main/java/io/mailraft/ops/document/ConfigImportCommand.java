package io.mailraft.ops.document;

import io.mailraft.ops.command.BaseCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import io.mailraft.ops.migration.ImportedSettings;
import io.mailraft.ops.migration.ImportedSettings.Omission;
import io.mailraft.ops.migration.PostfixImport;
import io.mailraft.ops.migration.ZoneMtaImport;
import io.mailraft.runtime.file.FileErrors;
import io.mailraft.runtime.shell.ShellCommand;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Converts the settings of other mail servers. */
@Command(
    name = "import",
    description = {
      "Converts the settings of Postfix or ZoneMTA. Prints mailraft.yaml and a cluster document, and"
          + " lists each setting that it has not converted. Changes nothing.",
      "Fails without a result if such a setting restricts recipients, clients or TLS, or is unknown.",
      "Example: mailraft config import postfix /etc/postfix --output-dir new",
      "Exit status: 0; 1 if the import fails, or a file cannot be read or written."
    },
    synopsisSubcommandLabel = "COMMAND")
final class ConfigImportCommand extends BaseCommand {
  private static final String NODE_FILE = "mailraft.yaml";
  private static final String CLUSTER_FILE = "cluster.yaml";

  /** Options of both imports. */
  static final class ImportOptions {
    @Option(
        names = "--output-dir",
        paramLabel = "DIR",
        description = "Writes the two files to this directory instead of printing them.")
    Optional<Path> output = Optional.empty();

    @Option(
        names = "--accept",
        paramLabel = "SETTING",
        description = "Continues although this setting is not converted. Can be repeated.")
    List<String> accepted = new ArrayList<>();
  }

  @Command(name = "postfix", description = "Converts main.cf, master.cf and their tables.")
  int postfix(
      @Parameters(paramLabel = "DIR", description = "Directory with main.cf, or a copy of it.")
          Path directory,
      @Mixin ImportOptions options) {
    return run(directory, options, PostfixImport::read);
  }

  @Command(
      name = "zonemta",
      description = "Converts a configuration in TOML or JSON, with all files that it includes.")
  int zonemta(
      @Parameters(paramLabel = "DIR", description = "Directory with zonemta.toml or default.json.")
          Path directory,
      @Mixin ImportOptions options) {
    return run(directory, options, ZoneMtaImport::read);
  }

  /** Reads the settings in a directory. */
  @FunctionalInterface
  private interface Reader {
    ImportedSettings read(Path directory) throws IOException;
  }

  private int run(Path directory, ImportOptions options, Reader reader) {
    try {
      ImportedSettings settings = reader.read(directory);
      if (!isUsable(settings, options.accepted)) {
        return ExitStatus.FAILED;
      }
      print(settings, options.output);
      return 0;
    } catch (IOException e) {
      err().println("mailraft: " + ConsoleText.printable(FileErrors.text(e)));
      return ExitStatus.FAILED;
    }
  }

  /** Prints why the result must not be used, if there is a reason. */
  private boolean isUsable(ImportedSettings settings, List<String> accepted) {
    List<Omission> open =
        settings.omissions().stream()
            .filter(omission -> omission.restricts() && !accepted.contains(omission.setting()))
            .toList();
    if (open.isEmpty() && settings.errors().isEmpty()) {
      return true;
    }
    PrintWriter err = err();
    err.println("mailraft: the import has failed, and nothing was written.");
    err.print(
        section(
            "",
            "Not converted, and can restrict recipients, clients or TLS:",
            grouped(open.stream())));
    err.print(
        section(
            "",
            "A node would refuse the result. Correct the old settings in a copy:",
            settings.errors()));
    if (!open.isEmpty()) {
      err.println();
      err.println("If you can do without a setting, or will replace it by hand, add its option:");
      open.stream()
          .map(Omission::setting)
          .distinct()
          .map(name ->
              name.chars().allMatch(c -> Character.isLetterOrDigit(c) || "_./:-".indexOf(c) >= 0)
                  ? name
                  : "'" + name + "'")
          .forEach(name -> err.println("  " + ShellCommand.of("--accept %s", name)));
    }
    err.flush();
    return false;
  }

  private void print(ImportedSettings settings, Optional<Path> output) throws IOException {
    // Comments, so that the whole output stays YAML.
    String accepted =
        section(
            "# ",
            "Accepted, so Mailraft does NOT apply these restrictions:",
            grouped(settings.omissions().stream().filter(Omission::restricts)));
    PrintWriter out = out();
    if (output.isPresent()) {
      Path node = output.get().resolve(NODE_FILE);
      Path cluster = output.get().resolve(CLUSTER_FILE);
      for (Path file : List.of(node, cluster)) {
        if (Files.exists(file)) {
          throw new IOException(file + " exists already; nothing was changed");
        }
      }
      Files.createDirectories(output.get());
      Files.writeString(node, settings.nodeYaml() + accepted, StandardOpenOption.CREATE_NEW);
      Files.writeString(cluster, settings.clusterYaml() + accepted, StandardOpenOption.CREATE_NEW);
      out.println("created " + node);
      out.println("created " + cluster);
    } else {
      out.println("# " + NODE_FILE);
      out.print(settings.nodeYaml());
      out.println("---");
      out.println("# " + CLUSTER_FILE);
      out.print(settings.clusterYaml());
    }
    out.print(accepted);
    out.print(section("# ", "To do:", settings.tasks()));
    out.print(
        section(
            "# ",
            "Not converted:",
            grouped(settings.omissions().stream().filter(omission -> !omission.restricts()))));
    out.flush();
  }

  /** Returns a text for each reason, after the places to which it applies. */
  private static List<String> grouped(Stream<Omission> omissions) {
    Map<String, List<String>> places = new LinkedHashMap<>();
    omissions.forEach(
        each -> places.computeIfAbsent(each.reason(), _ -> new ArrayList<>()).add(each.place()));
    return places.entrySet().stream()
        .map(group -> String.join(", ", group.getValue()) + ": " + group.getKey())
        .toList();
  }

  private static String section(String prefix, String title, List<String> lines) {
    return lines.isEmpty()
        ? ""
        : Stream.concat(Stream.of("", title), lines.stream().map(line -> "- " + line))
            .map(line -> ConsoleText.printable(prefix + line).strip() + "\n")
            .collect(Collectors.joining());
  }
}
