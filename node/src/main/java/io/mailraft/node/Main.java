package io.mailraft.node;

import io.mailraft.config.ConfigLoader;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.mail.header.MailLibrary;
import io.mailraft.replication.raft.member.RemovedNodeException;
import io.mailraft.replication.store.StoreException;
import io.mailraft.runtime.shell.LocaleText;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.security.Security;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Main program of a node. {@code start} runs the node and prints one line when it accepts mail.
 * {@code node join} makes this machine a node of a cluster. {@code node rejoin} gives a stopped
 * node empty replicas and copies all data from the other nodes. {@code node recover} continues a
 * cluster from the data of one stopped node. {@code node move} sets new addresses. {@code config
 * check} checks the settings.
 *
 * <p>Exit status as in sysexits: 0 after an orderly stop, 2 for a wrong command line, 70 after an
 * internal error, 74 if a file, disk or port cannot be used, 78 for invalid settings. If memory
 * runs out, the JVM exits with 3, because the start script sets the option for that.
 */
public final class Main {
  private static final Logger LOG = LoggerFactory.getLogger(Main.class);

  private Main() {}

  /** Runs the command and exits with its status. */
  public static void main(String[] args) {
    // Ratis contains a shaded Netty. Armeria mistakes its version file for that of the real Netty.
    System.setProperty("com.linecorp.armeria.warnNettyVersions", "false");
    // Renegotiation lets a client force one expensive handshake after another on a connection.
    System.setProperty("jdk.tls.rejectClientInitiatedRenegotiation", "true");
    // The JDK and gRPC would each keep the address of a node that has moved for 30 s.
    Security.setProperty("networkaddress.cache.ttl", "3");
    Security.setProperty("networkaddress.cache.negative.ttl", "3");
    System.setProperty("networkaddress.cache.ttl", "3");
    MailLibrary.configure();
    PrintStream out = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    PrintStream err = new PrintStream(System.err, true, StandardCharsets.UTF_8);
    System.exit(run(args, out, err));
  }

  static int run(String[] args, PrintStream out, PrintStream err) {
    if (args.length == 1 && args[0].equals("--version")) {
      out.println("mailraft " + Version.text());
      return LocalCommand.OK;
    }
    Optional<String> problem = LocaleText.problemOfArguments(args);
    if (problem.isPresent()) {
      err.println("mailraft: " + problem.get());
      return LocalCommand.USAGE;
    }
    List<String> words = List.of(args);
    if (args.length >= 1 && args[0].equals("run-as")) {
      return printUser(words.subList(1, args.length), out, err);
    }
    if (args.length >= 1 && args[0].equals("write-joined")) {
      return writeJoined(words.subList(1, args.length), err);
    }
    LocalCommand command;
    try {
      command = command(words);
    } catch (IllegalArgumentException e) {
      err.println("mailraft: " + e.getMessage());
      err.println(
          "\"mailraft "
              + String.join(" ", name(words))
              + " --help\" shows the arguments and options");
      return LocalCommand.USAGE;
    }
    if (command.asksHelp()) {
      out.print(command.help());
      return LocalCommand.OK;
    }
    try {
      return command.run(ConfigLoader.load(command.sources()), out, err);
    } catch (ConfigException | RemovedNodeException e) {
      err.println(e.getMessage());
      return LocalCommand.CONFIG;
    } catch (IOException | StoreException e) {
      LOG.debug("command failed", e);
      err.println("mailraft: " + FailureText.of(e));
      return LocalCommand.IO_ERROR;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return LocalCommand.SOFTWARE;
    }
  }

  /** Writes the {@link JoinedFile} as the caller of the script: after a join, or before a start. */
  private static int writeJoined(List<String> words, PrintStream err) {
    try {
      LocalCommand command = command(words);
      if (!command.asksHelp()) {
        JoinedFile.write(command.file(), ConfigLoader.load(command.sources()).config())
            .ifPresent(warning -> err.println("mailraft: warning: " + warning));
      }
    } catch (IllegalArgumentException | ConfigException e) {
      LOG.debug("the command itself reports its wrong options and settings", e);
    }
    return LocalCommand.OK;
  }

  /** Prints the user that the script {@code mailraft} changes to before it runs a command. */
  private static int printUser(List<String> words, PrintStream out, PrintStream err) {
    try {
      LocalCommand command = command(words);
      if (!command.asksHelp()) {
        out.print(RunAsUser.forScript(ConfigLoader.load(command.sources()).config().node()));
      }
      return LocalCommand.OK;
    } catch (IllegalArgumentException e) {
      LOG.debug("the command itself reports its wrong options", e);
      return LocalCommand.OK;
    } catch (ConfigException e) {
      err.println(e.getMessage());
      return LocalCommand.CONFIG;
    }
  }

  /** Returns the first words, which are the name of the command. */
  private static List<String> name(List<String> words) {
    int length = words.indexOf("node") == 0 || words.indexOf("config") == 0 ? 2 : 1;
    return words.subList(0, Math.min(words.size(), length));
  }

  /**
   * Returns the command that the first words name, with its options.
   *
   * @throws IllegalArgumentException if the command or an option is unknown or invalid
   */
  private static LocalCommand command(List<String> words) {
    String name = String.join(" ", name(words));
    LocalCommand command =
        switch (name) {
          case "start" -> new StartCommand(Runtime.getRuntime()::halt);
          case "node join" -> new JoinCommand();
          case "node move" -> new MoveCommand();
          case "node rejoin" -> new RejoinCommand();
          case "node recover" -> new RecoverCommand();
          case "config check" -> new ConfigCheckCommand();
          case "write-mail" -> new WriteMailCommand();
          case "read-data" -> new ReadDataCommand();
          default -> throw new IllegalArgumentException("unknown command " + name);
        };
    command.readOptions(words.subList(name(words).size(), words.size()));
    return command;
  }
}
