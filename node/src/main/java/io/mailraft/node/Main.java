package io.mailraft.node;

import io.mailraft.admin.watchdog.StallException;
import io.mailraft.config.ConfigLoader;
import io.mailraft.config.LoadedConfig;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.problem.Suggestion;
import io.mailraft.mail.header.MailLibrary;
import io.mailraft.node.log.LoggingSetup;
import io.mailraft.policy.poison.CrashMarker;
import io.mailraft.queue.model.QueueSettings;
import io.mailraft.queue.raft.member.RemovedNodeException;
import io.mailraft.queue.recovery.Rejoin;
import io.mailraft.queue.store.StoreException;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Main program of a node. {@code start} runs the node and prints one line when it accepts mail.
 * {@code node join} makes this machine a node of a cluster. {@code node rejoin} gives a stopped
 * node empty replicas and copies all data from the other nodes. {@code node recover} continues a
 * cluster from the data of one stopped node.
 *
 * <p>Exit status as in sysexits: 0 after an orderly stop, 2 for a wrong command line, 70 after an
 * internal error, 74 if a file, disk or port cannot be used, 78 for invalid settings. If memory
 * runs out, the JVM exits with 3, because the start script sets the option for that.
 */
public final class Main {
  private static final Logger LOG = LoggerFactory.getLogger(Main.class);
  private static final String IF_LOST = "--if-lost";
  private static final int OK = 0;
  private static final int USAGE = 2;
  private static final int SOFTWARE = 70;
  private static final int IO_ERROR = 74;
  private static final int CONFIG = 78;

  private static final String HELP =
      """
      Usage: mailraft start [-d DIR | -c FILE] [--sink HOST:PORT]
      Runs one node until SIGTERM or Ctrl-C. Prints one line when it accepts mail.
        -d, --directory DIR directory that "mailraft init" created: settings in
                            DIR/mailraft.yaml, data in DIR/data
        -c, --config FILE   settings (YAML); relative paths in it are below the
                            current directory
        --sink HOST:PORT    for tests: send all mail to this server, whatever the
                            cluster document says. Only for a node that is the only
                            member of its cluster.
      Without settings: SMTP 127.0.0.1:2525, HTTP 127.0.0.1:8080, admin
      127.0.0.1:9090, Raft 127.0.0.1:7100, data in ./data.
      The files conf.d/*.yaml beside the settings file and the environment variables
      MAILRAFT_CONFIG_* are merged into the settings, in this order.
      If root starts the node, it runs as node.user.
        -h, --help          this text
      Exit status: 0 after an orderly stop, 2 for a wrong command line, 3 if memory ran
      out, 70 after an internal error, 74 if a file, disk or port cannot be
      used, 78 for invalid settings.
      """;

  private static final String REJOIN_HELP =
      """
      Usage: mailraft node rejoin [-d DIR | -c FILE] [--if-lost]
      Repairs a stopped node whose data is lost or damaged: moves its replicas aside
      (they are not deleted) and copies all data from the other nodes. A majority of
      the cluster must be running. If interrupted, run it again to continue. Start the
      node afterwards.
        -d, --directory DIR, -c, --config FILE
                            the node's settings, as for "mailraft start"
        --if-lost           do nothing unless the data directory is empty and the
                            other nodes know that it had data; for containers, whose
                            nodes run this command before each start
        -h, --help          this text
      Exit status: 0 if the node can be started, 2 for a wrong command line, 74 if a
      file, disk or port cannot be used, 78 for invalid settings.
      """;

  /** Time limit of a stop after a failure. The process exits when it is over. */
  private static final Duration STOP_MAX = Duration.ofSeconds(15);

  /**
   * Time limit of an orderly stop. The limit is below 10 s, because service managers have a limit
   * too. A stop takes this long only if other nodes hang or are unreachable: Raft waits for their
   * answers while it closes.
   */
  private static final Duration ORDERLY_STOP_MAX = Duration.ofMillis(9_500);

  private Main() {}

  /** Runs the command and exits with its status. */
  public static void main(String[] args) {
    // Ratis contains a shaded Netty. Armeria mistakes its version file for that of the real Netty.
    System.setProperty("com.linecorp.armeria.warnNettyVersions", "false");
    // Renegotiation lets a client force one expensive handshake after another on a connection.
    System.setProperty("jdk.tls.rejectClientInitiatedRenegotiation", "true");
    MailLibrary.configure();
    PrintStream out = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    PrintStream err = new PrintStream(System.err, true, StandardCharsets.UTF_8);
    System.exit(run(args, out, err));
  }

  static int run(String[] args, PrintStream out, PrintStream err) {
    if (args.length == 1 && args[0].equals("--version")) {
      out.println("mailraft " + Version.text());
      return OK;
    }
    boolean asksHelp = List.of(args).stream().anyMatch(Set.of("-h", "--help")::contains);
    boolean isJoin = args.length >= 2 && args[0].equals("node") && args[1].equals("join");
    boolean isRecover = args.length >= 2 && args[0].equals("node") && args[1].equals("recover");
    if (asksHelp && Set.of("start", "node").contains(args[0])) {
      out.print(
          args[0].equals("start")
              ? HELP
              : isJoin ? JoinCommand.HELP : isRecover ? RecoverCommand.HELP : REJOIN_HELP);
      return OK;
    }
    if (args.length >= 1 && args[0].equals("run-as")) {
      return printUser(List.of(args).subList(1, args.length), out, err);
    }
    if (args.length >= 1 && args[0].equals("write-joined")) {
      return writeJoined(List.of(args).subList(1, args.length), err);
    }
    boolean isRejoin = args.length >= 2 && args[0].equals("node") && args[1].equals("rejoin");
    Optional<JoinOptions> join = Optional.empty();
    Optional<RecoverOptions> recover = Optional.empty();
    NodeOptions options;
    try {
      if (isJoin) {
        join = Optional.of(JoinOptions.parse(List.of(args).subList(2, args.length)));
      } else if (isRecover) {
        recover = Optional.of(RecoverOptions.parse(List.of(args).subList(2, args.length)));
      }
      options = join.map(JoinOptions::node).orElseGet(() -> options(List.of(args)));
    } catch (IllegalArgumentException e) {
      err.println("mailraft: " + e.getMessage());
      err.println(
          "usage: mailraft start --help, mailraft node join --help, mailraft node rejoin --help,"
              + " mailraft node recover --help, or mailraft account --help");
      return USAGE;
    }
    try {
      LoadedConfig loaded = ConfigLoader.load(options.sources());
      Optional<String> warning = RunAsUser.check(loaded.config().node());
      if (join.isPresent()) {
        return join(loaded, join.get(), out, err);
      }
      JoinedFile.check(options.file(), loaded.config());
      if (isRejoin) {
        return rejoin(loaded.config(), List.of(args).contains(IF_LOST), out);
      }
      if (recover.isPresent()) {
        return recover(loaded.config(), recover.get(), out, err);
      }
      refuseSinkInCluster(options, loaded.config());
      return serve(loaded, options, warning, out);
    } catch (ConfigException | RemovedNodeException e) {
      err.println(e.getMessage());
      return CONFIG;
    } catch (IOException e) {
      LOG.debug("command failed", e);
      err.println("mailraft: " + FailureText.of(e));
      return IO_ERROR;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return SOFTWARE;
    }
  }

  private static int join(
      LoadedConfig loaded, JoinOptions options, PrintStream out, PrintStream err)
      throws IOException, ConfigException, InterruptedException {
    LoggingSetup logs = LoggingSetup.apply(loaded.config().log());
    boolean isReturning;
    try {
      isReturning = JoinCommand.run(loaded, options, out);
    } catch (IllegalArgumentException e) {
      err.println("mailraft: " + e.getMessage());
      return USAGE;
    } finally {
      logs.close();
    }
    return isReturning
        ? rejoin(ConfigLoader.load(options.node().sources()).config(), false, out)
        : OK;
  }

  private static int recover(
      MailraftConfig config, RecoverOptions options, PrintStream out, PrintStream err)
      throws IOException {
    LoggingSetup logs = LoggingSetup.apply(config.log());
    try {
      RecoverCommand.run(config, options, out);
      return OK;
    } catch (IllegalArgumentException e) {
      err.println("mailraft: " + e.getMessage());
      return USAGE;
    } finally {
      logs.close();
    }
  }

  /** Writes the {@link JoinedFile} after a join. */
  private static int writeJoined(List<String> command, PrintStream err) {
    try {
      JoinedFile.write(options(command), err);
    } catch (IllegalArgumentException | ConfigException e) {
      LOG.debug("the join itself has reported its wrong options and settings", e);
    }
    return OK;
  }

  /** Prints the user that the script {@code mailraft} changes to before it runs a command. */
  private static int printUser(List<String> command, PrintStream out, PrintStream err) {
    try {
      out.print(RunAsUser.forScript(ConfigLoader.load(options(command).sources()).config().node()));
      return OK;
    } catch (IllegalArgumentException e) {
      LOG.debug("the command itself reports its wrong options", e);
      return OK;
    } catch (ConfigException e) {
      err.println(e.getMessage());
      return CONFIG;
    }
  }

  /**
   * Returns the options of a command that all commands on the data of a node have.
   *
   * @param args all arguments, with the name of the command
   * @throws IllegalArgumentException if the command or an option is unknown or invalid
   */
  static NodeOptions options(List<String> args) {
    if (!args.isEmpty() && args.getFirst().equals("start")) {
      return NodeOptions.parse(args.subList(1, args.size()));
    }
    if (args.size() >= 2 && args.get(0).equals("node") && args.get(1).equals("join")) {
      return JoinOptions.parse(args.subList(2, args.size())).node();
    }
    if (args.size() >= 2 && args.get(0).equals("node") && args.get(1).equals("recover")) {
      return RecoverOptions.parse(args.subList(2, args.size())).node();
    }
    if (args.size() >= 2 && args.get(0).equals("node") && args.get(1).equals("rejoin")) {
      NodeOptions options =
          NodeOptions.parse(
              args.stream().skip(2).filter(option -> !option.equals(IF_LOST)).toList());
      if (options.sink().isPresent()) {
        throw new IllegalArgumentException("--sink is an option of mailraft start");
      }
      return options;
    }
    if (args.size() == 1) {
      throw new IllegalArgumentException(
          "node: the command is missing; known here: join, recover, rejoin");
    }
    throw new IllegalArgumentException(
        "unknown command "
            + String.join(" ", args.subList(0, Math.min(2, args.size())))
            + "; "
            + Suggestion.text(
                args.size() < 2 ? "" : args.get(1), List.of("join", "recover", "rejoin")));
  }

  /** Refuses a sink for a cluster of several nodes, because the others would still deliver mail. */
  private static void refuseSinkInCluster(NodeOptions options, MailraftConfig config)
      throws ConfigException, IOException {
    List<String> nodes = options.sink().isEmpty() ? List.of() : Rejoin.nodes(Node.settings(config));
    if (nodes.size() > 1) {
      throw new ConfigException(
          "--sink is only for a node that is the only member of its cluster, but the cluster has the"
              + " nodes "
              + String.join(", ", nodes));
    }
  }

  private static int rejoin(MailraftConfig config, boolean onlyIfLost, PrintStream out)
      throws IOException, InterruptedException {
    LoggingSetup logs = LoggingSetup.apply(config.log());
    QueueSettings settings = Node.settings(config);
    DataDirectory.prepare(config.node().dataDir());
    try (DataDirectoryLock _ = DataDirectoryLock.take(config.node().dataDir())) {
      if (onlyIfLost && !Rejoin.isNeeded(settings, InstantSource.system())) {
        out.println(config.node().id() + " has not lost its data");
        return OK;
      }
      Rejoin.moveAside(settings).ifPresent(aside -> out.println("previous data moved to " + aside));
      Rejoin.catchUp(settings, InstantSource.system(), out::println);
    } finally {
      logs.close();
    }
    out.println(config.node().id() + " is up to date: start it with \"mailraft start\"");
    return OK;
  }

  /** Returns the directory of the settings. */
  private static Path directory(Optional<Path> settings) {
    return settings.map(file -> file.resolveSibling("")).orElse(Path.of(""));
  }

  private static int serve(
      LoadedConfig loaded, NodeOptions options, Optional<String> warning, PrintStream out)
      throws IOException, InterruptedException {
    MailraftConfig config = loaded.config();
    LoggingSetup logs = LoggingSetup.apply(config.log());
    warning.ifPresent(LOG::warn);
    CountDownLatch end = new CountDownLatch(1);
    CountDownLatch stopped = new CountDownLatch(1);
    BlockingQueue<Throwable> failures = new LinkedBlockingQueue<>();
    Consumer<Throwable> onFailure =
        cause -> {
          failures.add(cause);
          end.countDown();
        };
    Node node =
        new Node(
            loaded,
            options.sink(),
            directory(options.sources().file()),
            InstantSource.system(),
            logs,
            onFailure);
    CrashMarker.deleteAtExit(config.node().dataDir());
    node.follow(options.sources());
    FatalErrorHandler uncaught = new FatalErrorHandler(onFailure);
    Thread.setDefaultUncaughtExceptionHandler(uncaught);
    AtomicInteger status = new AtomicInteger(OK);
    AtomicBoolean started = new AtomicBoolean();
    Thread hook =
        new Thread(
            () -> {
              if (end.getCount() > 0 && !hasSignal()) {
                node.onCrash();
                failures.add(
                    new IllegalStateException("a plugin or library has called System.exit"));
              }
              end.countDown();
              try {
                stopped.await();
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
              // Without halt, the JVM's status would be that of the signal (143 for SIGTERM).
              Runtime.getRuntime().halt(status.get());
            },
            "stop");
    Runtime.getRuntime().addShutdownHook(hook);
    Thread starter =
        Thread.ofPlatform()
            .name("start")
            .start(
                () -> {
                  try {
                    String description = node.start();
                    // Ratis has replaced the handler by its own, which only logs.
                    Thread.setDefaultUncaughtExceptionHandler(uncaught);
                    started.set(true);
                    out.println(description);
                  } catch (IOException | RuntimeException e) {
                    onFailure.accept(e);
                  } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                  }
                });
    end.await();
    Throwable cause = failures.peek();
    boolean isIoFailure = cause instanceof IOException || cause instanceof StoreException;
    boolean isRemoved = cause instanceof RemovedNodeException;
    if (isRemoved) {
      // A service manager must not start the node again.
      status.set(started.get() ? OK : CONFIG);
    } else if (cause != null) {
      status.set(isIoFailure ? IO_ERROR : SOFTWARE);
    }
    // The watchdog has reported the incidents of a stall.
    if (status.get() == SOFTWARE && !(cause instanceof StallException)) {
      node.onCrash();
    }
    haltAfter(status.get(), cause == null ? ORDERLY_STOP_MAX : STOP_MAX);
    if (cause != null) {
      if (isRemoved) {
        LOG.warn("{}", cause.getMessage());
      } else if (isIoFailure) {
        // An operator can repair files, disks and ports without a stack trace.
        LOG.error(
            "this node stops; its files are kept: {}",
            FailureText.of(cause, config, options.file()));
        LOG.debug("cause of the stop", cause);
      } else {
        LOG.error("this node stops; its files are kept: {}", cause.getMessage(), cause);
      }
    }
    starter.interrupt();
    starter.join();
    node.close();
    logs.close();
    stopped.countDown();
    return status.get();
  }

  /** Returns whether a signal like SIGTERM has begun the shutdown. The JVM has no API for this. */
  private static boolean hasSignal() {
    return Thread.getAllStackTraces().values().stream()
        .flatMap(Arrays::stream)
        .anyMatch(frame -> frame.getClassName().startsWith("java.lang.Terminator"));
  }

  /**
   * Ends the process if the stop takes longer than the timeout, for example because a disk or other
   * nodes do not answer. Nothing is lost: acknowledged mail is on a majority of nodes, and the
   * storage recovers from a crash.
   */
  private static void haltAfter(int status, Duration timeout) {
    Thread.ofPlatform()
        .daemon()
        .name("stop-watch")
        .start(
            () -> {
              try {
                Thread.sleep(timeout); // A daemon thread: an earlier exit ends it.
              } catch (InterruptedException e) {
                LOG.debug("interrupted while waiting for the stop", e);
              }
              LOG.warn("shutdown timed out, exiting now timeout={}", timeout);
              Runtime.getRuntime().halt(status);
            });
  }
}
