package io.mailraft.node;

import io.mailraft.config.ConfigSources;
import io.mailraft.config.LoadedConfig;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.problem.Suggestion;
import io.mailraft.config.value.HostPort;
import io.mailraft.runtime.shell.ShellCommand;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.OverwrittenOptionException;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.TypeConversionException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Base class of the commands that use the data directory of a node on this machine. */
@Command(sortOptions = false, separator = " ")
abstract class LocalCommand {
  /** Exit statuses, as in sysexits.h. */
  static final int OK = 0;

  static final int USAGE = 2;
  static final int SOFTWARE = 70;
  static final int IO_ERROR = 74;
  static final int CONFIG = 78;

  /** Declared for the help. The script {@code mailraft} replaces this option by {@code -c}. */
  @Option(
      names = {"-d", "--directory"},
      paramLabel = "DIR",
      description =
          "Directory that \"mailraft init\" created: settings in DIR/mailraft.yaml, data in DIR/data.")
  private Optional<Path> directory = Optional.empty();

  @Option(
      names = {"-c", "--config"},
      paramLabel = "FILE",
      description = "Settings (YAML). Relative paths in it are below the current directory.")
  private Optional<Path> file = Optional.empty();

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Shows this text.")
  private boolean asksHelp;

  /**
   * Runs the command, and returns its exit status.
   *
   * @param loaded settings from {@link #sources}
   * @throws ConfigException if the settings do not permit the command
   * @throws IOException if a file, disk or port cannot be used; the message says why
   */
  abstract int run(LoadedConfig loaded, PrintStream out, PrintStream err)
      throws ConfigException, IOException, InterruptedException;

  /**
   * Sets the options of this command.
   *
   * @param options arguments after the name of the command
   * @throws IllegalArgumentException if an option is unknown, invalid or given twice
   */
  void readOptions(List<String> options) {
    try {
      commandLine().parseArgs(options.toArray(String[]::new));
    } catch (ParameterException e) {
      throw new IllegalArgumentException(explain(e), e);
    }
    if (directory.isPresent()) {
      throw new IllegalArgumentException("-d needs the script mailraft; use -c DIR/mailraft.yaml");
    }
  }

  private CommandLine commandLine() {
    // The script reads some options too, and recognizes only an option followed by its value.
    return new CommandLine(this)
        .setPosixClusteredShortOptionsAllowed(false)
        .setExpandAtFiles(false)
        .registerConverter(HostPort.class, LocalCommand::address);
  }

  private static HostPort address(String text) {
    HostPort address;
    try {
      address = HostPort.parse(text);
    } catch (IllegalArgumentException e) {
      throw new TypeConversionException(e.getMessage());
    }
    if (address.port() == 0) {
      throw new TypeConversionException("the port of " + text + " is 0");
    }
    return address;
  }

  private static String explain(ParameterException error) {
    return switch (error) {
      case UnmatchedArgumentException e when e.getUnmatched().getFirst().equals("--sink") ->
          "--sink is an option of mailraft start";
      case UnmatchedArgumentException e -> {
        String typed = e.getUnmatched().getFirst();
        List<String> known =
            e.getCommandLine().getCommandSpec().options().stream()
                .map(OptionSpec::longestName)
                .toList();
        yield "unknown option " + typed + "; " + Suggestion.text(typed, known);
      }
      case MissingParameterException e
          when e.getMissing().getFirst() instanceof OptionSpec option ->
          option.longestName() + " needs a value";
      case OverwrittenOptionException e when e.getOverwritten() instanceof OptionSpec option ->
          option.longestName().equals("--config")
              ? "two settings files; give one -c FILE or one -d DIR"
              : option.longestName() + " is given twice";
      default -> String.valueOf(error.getMessage());
    };
  }

  final boolean asksHelp() {
    return asksHelp;
  }

  final String help() {
    return commandLine().getUsageMessage(Ansi.OFF);
  }

  /** Returns the settings file. */
  final Optional<Path> file() {
    return file;
  }

  final ConfigSources sources() {
    return ConfigSources.of(file);
  }

  /** Returns the command that starts the node. */
  final String startCommand() {
    return isInstalled()
        ? "systemctl start mailraft"
        : ShellCommand.of("mailraft start") + nodeOptions();
  }

  /** Returns the end of a sentence that says how to restart the node. */
  final String restartAdvice() {
    if (!isInstalled()) {
      return "stop the node if \"%s\" agrees, and run: %s"
          .formatted(ShellCommand.of("mailraft node can-stop") + nodeOptions(), startCommand());
    }
    return Files.isDirectory(Path.of("/run/systemd/system"))
        ? "run: mailraft node can-stop && systemctl restart mailraft"
        : "restart the node or its container if \"mailraft node can-stop\" agrees";
  }

  /** Returns the options with which another command selects this node, after a blank. */
  final String nodeOptions() {
    Path current = Path.of("").toAbsolutePath();
    // The script replaces -d by -c, and changes to the directory.
    return file.filter(_ -> !isInstalled())
        .map(settings ->
            settings.equals(current.resolve("mailraft.yaml"))
                ? ShellCommand.of(" -d %s", current)
                : ShellCommand.of(" -c %s", settings))
        .orElse("");
  }

  private boolean isInstalled() {
    return file.filter(settings -> settings.startsWith("/etc/mailraft")).isPresent();
  }
}
