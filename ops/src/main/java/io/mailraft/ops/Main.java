package io.mailraft.ops;

import io.mailraft.api.client.AdminRefusedException;
import io.mailraft.api.client.UnreachableException;
import io.mailraft.ops.account.AccountCommand;
import io.mailraft.ops.account.AuditCommand;
import io.mailraft.ops.account.DkimCommand;
import io.mailraft.ops.account.QuotaCommand;
import io.mailraft.ops.account.SecretCommand;
import io.mailraft.ops.backup.BackupCommand;
import io.mailraft.ops.backup.RestoreCommand;
import io.mailraft.ops.cluster.DemoCommand;
import io.mailraft.ops.cluster.InitCommand;
import io.mailraft.ops.cluster.NodeCommand;
import io.mailraft.ops.cluster.ShardsCommand;
import io.mailraft.ops.cluster.StatusCommand;
import io.mailraft.ops.cluster.VerifyStateCommand;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.BaseCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import io.mailraft.ops.command.Terminal;
import io.mailraft.ops.diagnose.CheckCommand;
import io.mailraft.ops.diagnose.ProbeCommand;
import io.mailraft.ops.diagnose.RouteCommand;
import io.mailraft.ops.diagnose.SendCommand;
import io.mailraft.ops.diagnose.StatsCommand;
import io.mailraft.ops.diagnose.TopCommand;
import io.mailraft.ops.diagnose.TraceCommand;
import io.mailraft.ops.diagnose.WhyCommand;
import io.mailraft.ops.document.ConfigCommand;
import io.mailraft.ops.message.EventsCommand;
import io.mailraft.ops.message.LogCommand;
import io.mailraft.ops.message.MessageCommand;
import io.mailraft.ops.message.QueueCommand;
import io.mailraft.ops.message.ResumeCommand;
import io.mailraft.ops.message.SuppressionCommand;
import io.mailraft.ops.message.SuspendCommand;
import io.mailraft.ops.message.WebhookCommand;
import java.io.PrintWriter;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.logging.Level;
import java.util.logging.Logger;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Command line for operators: all commands except those that run a node or edit its files. */
@Command(
    name = "mailraft",
    description = "Operates a Mailraft cluster.",
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {
      InitCommand.class,
      NodeCommand.class,
      StatusCommand.class,
      TopCommand.class,
      StatsCommand.class,
      RouteCommand.class,
      WhyCommand.class,
      QueueCommand.class,
      MessageCommand.class,
      CheckCommand.class,
      ProbeCommand.class,
      SendCommand.class,
      TraceCommand.class,
      SuspendCommand.class,
      ResumeCommand.class,
      QuotaCommand.class,
      SuppressionCommand.class,
      AccountCommand.class,
      AuditCommand.class,
      ConfigCommand.class,
      DkimCommand.class,
      SecretCommand.class,
      WebhookCommand.class,
      EventsCommand.class,
      LogCommand.class,
      BackupCommand.class,
      RestoreCommand.class,
      ShardsCommand.class,
      VerifyStateCommand.class,
      CompletionCommand.class,
      DemoCommand.class
    },
    footer = {"", "\"mailraft start\" runs a node, see \"mailraft start --help\"."})
public final class Main {

  private static final Map<String, String> OTHER_COMMANDS =
      Map.of(
          "start", "Runs a node.",
          "help", "Shows the help of a command.");

  private static final String LOG_CONFIG = "logback.configurationFile";

  /** A constant, because a logger without a reference loses its level. */
  private static final Logger GRPC_LOG = Logger.getLogger("io.grpc");

  private Main() {}

  /** Runs one command and exits with its status. */
  public static void main(String[] args) {
    if (System.getProperty(LOG_CONFIG) == null) {
      System.setProperty(LOG_CONFIG, "io/mailraft/ops/logback.xml");
    }
    // Errors of the connection are part of the command's message.
    GRPC_LOG.setLevel(Level.OFF);
    boolean terminal = Terminal.console().isPresent();
    // Files and pipes get UTF-8 under any locale. Otherwise "config get" could damage a document.
    Charset charset = terminal ? System.out.charset() : StandardCharsets.UTF_8;
    System.exit(
        run(
            new PrintWriter(System.out, true, charset),
            new PrintWriter(System.err, true, System.err.charset()),
            terminal ? Ansi.AUTO : Ansi.OFF,
            args));
  }

  public static int run(PrintWriter out, PrintWriter err, Ansi ansi, String... args) {
    CommandLine line = commands(args.length == 0 ? "" : args[0]);
    BaseCommand.prepare(line);
    AdminCommand.addServerOptions(line);
    line.setExecutionStrategy(AdminCommand::execute);
    line.setOut(out);
    line.setErr(err);
    line.setColorScheme(CommandLine.Help.defaultColorScheme(ansi));
    line.setCaseInsensitiveEnumValuesAllowed(true);
    line.setExecutionExceptionHandler(Main::explain);
    line.setParameterExceptionHandler(Main::rejectArguments);
    return line.execute(untilUnknownCommand(line, args));
  }

  /**
   * Returns the arguments up to the first unknown command. Otherwise, a later {@code --help} would
   * show the help of all commands instead of the error.
   */
  private static String[] untilUnknownCommand(CommandLine line, String... words) {
    CommandLine group = line;
    for (int i = 0; i < words.length; i++) {
      if (words[i].startsWith("-")
          || group.getSubcommands().isEmpty()
          || !group.getCommandSpec().positionalParameters().isEmpty()) {
        return words;
      }
      CommandLine command = group.getSubcommands().get(words[i]);
      if (command == null) {
        return Arrays.copyOf(words, i + 1);
      }
      group = command;
    }
    return words;
  }

  /**
   * Returns the definition of a command, or of all commands if the name is unknown or the command
   * needs them. To read the definitions of all commands takes longer than most commands.
   */
  private static CommandLine commands(String name) {
    Command all = Main.class.getAnnotation(Command.class);
    for (Class<?> command : all.subcommands()) {
      if (command != CompletionCommand.class
          && command.getAnnotation(Command.class).name().equals(name)) {
        return new CommandLine(CommandSpec.create().name(all.name())).addSubcommand(name, command);
      }
    }
    CommandLine line = new CommandLine(new Main());
    // The script runs these commands itself. They are listed here for help and suggestions.
    OTHER_COMMANDS.forEach(
        (other, text) -> {
          CommandSpec described = CommandSpec.create();
          described.usageMessage().description(text);
          line.addSubcommand(other, described);
        });
    return line;
  }

  private static int explain(Exception error, CommandLine line, CommandLine.ParseResult parsed) {
    if (error instanceof AdminRefusedException refusal) {
      line.getErr().println(ConsoleText.printableLines(String.valueOf(refusal.getMessage())));
      return refusal.reason() == AdminRefusedException.Reason.INPUT
          ? ExitStatus.USAGE
          : ExitStatus.FAILED;
    }
    line.getErr().println("mailraft: " + ConsoleText.printable(String.valueOf(error.getMessage())));
    return error instanceof UnreachableException ? ExitStatus.UNREACHABLE : ExitStatus.INTERNAL;
  }

  /**
   * Prints the error. The usage follows only for a group of commands: its options would hide the
   * error.
   */
  private static int rejectArguments(ParameterException error, String[] args) {
    CommandLine line = error.getCommandLine();
    PrintWriter err = line.getErr();
    err.println("mailraft: " + ConsoleText.printable(String.valueOf(error.getMessage())));
    if (UnmatchedArgumentException.printSuggestions(error, err)) {
      return ExitStatus.USAGE;
    }
    if (!line.getSubcommands().isEmpty()) {
      line.usage(err); // lists the subcommands, one of which is missing
    } else {
      err.println(
          "\""
              + line.getCommandSpec().qualifiedName()
              + " --help\" shows the arguments and options");
    }
    return ExitStatus.USAGE;
  }
}
