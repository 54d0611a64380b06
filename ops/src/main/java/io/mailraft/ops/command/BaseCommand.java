package io.mailraft.ops.command;

import io.mailraft.config.value.Durations;
import io.mailraft.runtime.file.FileErrors;
import io.mailraft.runtime.file.TextFiles;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * Base of all commands: output, and errors of the command line. {@link #prepare} adds the options
 * that all commands have.
 *
 * <p>The options are not inherited by picocli, because they would then appear in the help of groups
 * like {@code mailraft account}.
 */
public abstract class BaseCommand {
  @Spec private CommandSpec spec = CommandSpec.create();

  /**
   * Adds the option for help to a command and all below it, and that for the version to the root.
   */
  public static void prepare(CommandLine command) {
    CommandSpec spec = command.getCommandSpec();
    // The standard mixin of picocli cannot be added to a method after its parameters.
    spec.addOption(
        OptionSpec.builder("-h", "--help")
            .usageHelp(true)
            .description("Show this help message and exit.")
            .build());
    if (command.getParent() == null) {
      spec.addOption(
          OptionSpec.builder("-V", "--version")
              .versionHelp(true)
              .description("Print version information and exit.")
              .build());
      spec.versionProvider(() -> new String[] {ProgramVersion.text()});
    }
    command.getSubcommands().values().forEach(BaseCommand::prepare);
  }

  /** Returns the definition of this command, or of the group if its methods are the commands. */
  public final CommandLine commandLine() {
    return spec.commandLine();
  }

  /** Returns the standard output. */
  public final PrintWriter out() {
    return commandLine().getOut();
  }

  /** Returns the standard error. */
  public final PrintWriter err() {
    return commandLine().getErr();
  }

  /** Returns the error for a wrong command line or input. */
  public final ParameterException invalid(String text) {
    return new ParameterException(commandLine(), text);
  }

  /** Returns the error for a wrong command line or input, with its cause. */
  public final ParameterException invalid(String text, Exception cause) {
    return new ParameterException(commandLine(), text, cause);
  }

  /**
   * Parses the value of an option, like {@code 5m}.
   *
   * @throws ParameterException if it is invalid
   */
  public final Duration duration(String option, String text) {
    try {
      return Durations.parse(text);
    } catch (IllegalArgumentException e) {
      throw invalid(option + ": " + e.getMessage(), e);
    }
  }

  /** As {@link #duration(String, String)}, for an option whose values are 1s to {@code max}. */
  public final Duration duration(String option, String text, Duration max) {
    Duration duration = duration(option, text);
    if (duration.toSeconds() < 1 || duration.compareTo(max) > 0) {
      throw invalid(option + " must be 1s to " + Durations.format(max) + ": " + text);
    }
    return duration;
  }

  /**
   * Reads a file in UTF-8 that the command line names.
   *
   * @throws ParameterException if it cannot be read
   */
  public final String readText(Path file) {
    try {
      return TextFiles.read(file);
    } catch (IOException e) {
      throw invalid("cannot read " + file + ": " + FileErrors.text(e), e);
    }
  }
}
