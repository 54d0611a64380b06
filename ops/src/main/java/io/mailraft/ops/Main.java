package io.mailraft.ops;

import io.mailraft.api.client.AdminRefusedException;
import io.mailraft.api.client.UnreachableException;
import io.mailraft.ops.account.AccountCommand;
import io.mailraft.ops.account.AuditCommand;
import io.mailraft.ops.account.ConsoleCommand;
import io.mailraft.ops.account.DkimCommand;
import io.mailraft.ops.account.DomainCommand;
import io.mailraft.ops.account.QuotaCommand;
import io.mailraft.ops.account.SecretCommand;
import io.mailraft.ops.backup.BackupCommand;
import io.mailraft.ops.backup.ExtractCommand;
import io.mailraft.ops.backup.RestoreCommand;
import io.mailraft.ops.cluster.CertificateCommand;
import io.mailraft.ops.cluster.DemoCommand;
import io.mailraft.ops.cluster.InitCommand;
import io.mailraft.ops.cluster.NodeCommand;
import io.mailraft.ops.cluster.ShardCommand;
import io.mailraft.ops.cluster.StatusCommand;
import io.mailraft.ops.cluster.VerifyStateCommand;
import io.mailraft.ops.cluster.WarmUpCommand;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.BaseCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import io.mailraft.ops.command.Terminal;
import io.mailraft.ops.diagnose.ProbeCommand;
import io.mailraft.ops.diagnose.RouteCommand;
import io.mailraft.ops.diagnose.SendCommand;
import io.mailraft.ops.diagnose.StatsCommand;
import io.mailraft.ops.diagnose.TopCommand;
import io.mailraft.ops.diagnose.TraceCommand;
import io.mailraft.ops.diagnose.WhyCommand;
import io.mailraft.ops.document.ConfigCommand;
import io.mailraft.ops.message.ActionCommand;
import io.mailraft.ops.message.EventsCommand;
import io.mailraft.ops.message.LogCommand;
import io.mailraft.ops.message.MessageCommand;
import io.mailraft.ops.message.OperationCommand;
import io.mailraft.ops.message.QueueCommand;
import io.mailraft.ops.message.ResumeCommand;
import io.mailraft.ops.message.SuppressionCommand;
import io.mailraft.ops.message.SuspendCommand;
import io.mailraft.ops.message.WebhookCommand;
import io.mailraft.ops.setup.SetupCommand;
import io.mailraft.runtime.file.FileErrors;
import io.mailraft.runtime.shell.LocaleText;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.logging.Level;
import java.util.logging.Logger;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Command line for operators: all commands except those that run a node or edit its files. */
@Command(
    name = "mailraft",
    description = "Operates a Mailraft cluster.",
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {
      SetupCommand.class,
      InitCommand.class,
      NodeCommand.class,
      DemoCommand.class,
      StatusCommand.class,
      TopCommand.class,
      StatsCommand.class,
      ConfigCommand.class,
      SuspendCommand.class,
      ResumeCommand.class,
      ActionCommand.class,
      WarmUpCommand.class,
      QuotaCommand.class,
      SuppressionCommand.class,
      AccountCommand.class,
      ConsoleCommand.class,
      AuditCommand.class,
      ShardCommand.class,
      VerifyStateCommand.class,
      BackupCommand.class,
      RestoreCommand.class,
      ExtractCommand.class,
      DomainCommand.class,
      DkimCommand.class,
      SecretCommand.class,
      CertificateCommand.class,
      WebhookCommand.class,
      QueueCommand.class,
      WhyCommand.class,
      RouteCommand.class,
      ProbeCommand.class,
      SendCommand.class,
      TraceCommand.class,
      MessageCommand.class,
      OperationCommand.class,
      EventsCommand.class,
      LogCommand.class,
      CompletionCommand.class
    },
    footer =
        """

        "mailraft help COMMAND" shows the options of a command.

        Commands find their node by --server HOST:PORT, by its settings (-c FILE or
        -d DIR), by MAILRAFT_SERVER, or by MAILRAFT_SETTINGS, in this order. The
        default is 127.0.0.1:9090.

        Environment:
          JAVA_HOME             JDK 25 or later; by default one below /usr/lib/jvm
          MAILRAFT_SERVER       admin address of the node that commands connect to
          MAILRAFT_SETTINGS     settings of a node, for commands without -c and -d
          MAILRAFT_CONFIG_...   single settings, such as MAILRAFT_CONFIG_NODE_DATADIR
          MAILRAFT_JAVA_OPTS    further JVM options, such as -Xmx2g
          MAILRAFT_TOKEN_FILE   file with the token of the node's admin port
          MAILRAFT_BACKUP_PASSPHRASE
                                passphrase that encrypts backups
          MAILRAFT_BUILD=no     in a source tree: do not build after a change
          MAILRAFT_BUILD=aot    in a source tree: add the caches for faster starts
          MAILRAFT_CLASSPATH    run these classes, and build nothing\
        """)
public final class Main {

  /** Headings in the list of commands, by the first command below them. */
  private static final Map<String, String> HEADINGS =
      Map.of("start", "Nodes", "status", "Cluster", "queue", "Mail", "completion", "Shell");

  /** S_IFMT, S_IFIFO and S_IFSOCK of stat(2). */
  private static final int FILE_TYPE = 0xf000;

  private static final int PIPE = 0x1000;
  private static final int SOCKET = 0xc000;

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
    PrintWriter out = new PrintWriter(System.out, true, charset);
    PrintWriter err = new PrintWriter(System.err, true, System.err.charset());
    int status = run(out, err, terminal ? Ansi.AUTO : Ansi.OFF, args);
    System.exit(checkOutput(status, out, err, Path.of("/dev/stdout")));
  }

  /**
   * Returns the exit status of a command, or a failure if its output is cut, as on a full disk. The
   * reader of a pipe, like {@code head}, may end early, and has its own status.
   */
  static int checkOutput(int status, PrintWriter out, PrintWriter err, Path target) {
    if (status != 0 || !out.checkError() || isPipe(target)) {
      return status;
    }
    err.println(
        "mailraft: cannot write the output, so it is incomplete; check the free space of the disk");
    return ExitStatus.FAILED;
  }

  private static boolean isPipe(Path file) {
    try {
      int type = (int) Files.getAttribute(file, "unix:mode") & FILE_TYPE;
      return type == PIPE || type == SOCKET;
    } catch (IOException e) {
      return false; // The output is closed.
    }
  }

  public static int run(PrintWriter out, PrintWriter err, Ansi ansi, String... args) {
    Optional<String> problem = LocaleText.problemOfArguments(args);
    if (problem.isPresent()) {
      err.println("mailraft: " + problem.get());
      return ExitStatus.USAGE;
    }
    CommandLine line = definition(args.length == 0 ? "" : args[0]);
    line.setExecutionStrategy(AdminCommand::execute);
    line.setOut(out);
    line.setErr(err);
    line.setColorScheme(CommandLine.Help.defaultColorScheme(ansi));
    line.setExecutionExceptionHandler(Main::explain);
    line.setParameterExceptionHandler(Main::rejectArguments);
    return line.execute(untilUnknownCommand(line, args));
  }

  /** Returns the {@link #commands} for a name, with their common options. */
  static CommandLine definition(String name) {
    CommandLine line = commands(name);
    BaseCommand.prepare(line);
    AdminCommand.addServerOptions(line);
    // A value like @example.com must not stand for the content of a file.
    return line.setCaseInsensitiveEnumValuesAllowed(true).setExpandAtFiles(false);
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
    line.addSubcommand("start", described("Runs a node."));
    line.addSubcommand("help", described("Shows the help of a command."));
    line.getCommandSpec().usageMessage().commandListHeading("");
    line.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, Main::commandList);
    return line;
  }

  private static CommandSpec described(String text) {
    CommandSpec command = CommandSpec.create();
    command.usageMessage().description(text);
    return command;
  }

  /** Lists each command with the first sentence of its description. */
  private static String commandList(CommandLine.Help help) {
    SequencedMap<String, CommandLine.Help> commands = new LinkedHashMap<>(help.subcommands());
    commands.putFirst("start", commands.get("start"));
    StringBuilder list = new StringBuilder();
    commands.forEach((name, command) -> {
      if (HEADINGS.containsKey(name)) {
        list.append('\n').append(HEADINGS.get(name)).append(":\n");
      }
      String text = command.commandSpec().usageMessage().description()[0];
      int end = text.contains(". ") ? text.indexOf(". ") + 1 : text.length();
      list.append(help.createTextTable(Map.of("%-12s".formatted(name), text.substring(0, end))));
    });
    return list.toString();
  }

  private static int explain(Exception error, CommandLine line, CommandLine.ParseResult parsed) {
    if (error instanceof AdminRefusedException refusal) {
      line.getErr().println(ConsoleText.printableLines(String.valueOf(refusal.getMessage())));
      return refusal.reason() == AdminRefusedException.Reason.INPUT
          ? ExitStatus.USAGE
          : ExitStatus.FAILED;
    }
    line.getErr().println("mailraft: " + ConsoleText.printable(FileErrors.text(error)));
    return error instanceof UnreachableException ? ExitStatus.UNREACHABLE : ExitStatus.INTERNAL;
  }

  /**
   * Prints the error. The usage follows only for a group of commands: its options would hide the
   * error.
   */
  private static int rejectArguments(ParameterException error, String[] args) {
    CommandLine line = error.getCommandLine();
    PrintWriter err = line.getErr();
    if (error instanceof UnmatchedArgumentException unmatched
        && !unmatched.getUnmatched().isEmpty()
        && !unmatched.getUnmatched().getFirst().startsWith("-")
        && !line.getSubcommands().isEmpty()
        && line.getCommandSpec().positionalParameters().isEmpty()) {
      String message = UnknownCommand.message(line, unmatched.getUnmatched().getFirst());
      err.println("mailraft: " + ConsoleText.printable(message));
      return ExitStatus.USAGE;
    }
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
