package io.mailraft.node;

import io.mailraft.admin.watchdog.StallException;
import io.mailraft.config.LoadedConfig;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.value.HostPort;
import io.mailraft.node.log.LoggingSetup;
import io.mailraft.policy.poison.CrashMarker;
import io.mailraft.queue.recovery.Rejoin;
import io.mailraft.replication.raft.member.RemovedNodeException;
import io.mailraft.replication.store.StoreException;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command {@code mailraft start}, which runs a node until a signal or a failure. */
@Command(
    name = "start",
    customSynopsis = "mailraft start [-d DIR | -c FILE] [--sink HOST:PORT]",
    description = "Runs one node until SIGTERM or Ctrl-C. Prints one line when it accepts mail.",
    footer = {
      "Without settings: SMTP 127.0.0.1:2525, HTTP 127.0.0.1:8080,",
      "admin 127.0.0.1:9090, Raft 127.0.0.1:7100, data in ./data.",
      "The files conf.d/*.yaml beside the settings file and the environment variables MAILRAFT_CONFIG_* are merged into the settings, in this order.",
      "SIGHUP makes the node read its settings, certificates and other files again.",
      "If root starts the node, it runs as node.user.",
      "Exit status: 0 after an orderly stop, 2 for a wrong command line, 3 if memory ran out, 70 after an internal error, 74 if a file, disk or port cannot be used, 78 for invalid settings, or if a node of a cluster lacks its data directory."
    })
final class StartCommand extends LocalCommand {
  private static final Logger LOG = LoggerFactory.getLogger(StartCommand.class);

  /** Time limit of a stop after a failure. The process exits when it is over. */
  private static final Duration STOP_MAX = Duration.ofSeconds(15);

  /**
   * Time limit of an orderly stop. The limit is below 10 s, because service managers have a limit
   * too. A stop takes this long only if other nodes hang or are unreachable: Raft waits for their
   * answers while it closes.
   */
  private static final Duration ORDERLY_STOP_MAX = Duration.ofMillis(9_500);

  @Option(
      names = "--sink",
      paramLabel = "HOST:PORT",
      description =
          "For tests: sends all mail to this server, whatever the cluster document says. Only for a node that is the only member of its cluster.")
  private Optional<HostPort> sink = Optional.empty();

  private final IntConsumer halt;

  /**
   * @param halt ends the process at once with an exit status
   */
  StartCommand(IntConsumer halt) {
    this.halt = halt;
  }

  @Override
  int run(LoadedConfig loaded, PrintStream out, PrintStream err)
      throws ConfigException, IOException, InterruptedException {
    Optional<String> warning = RunAsUser.check(loaded.config().node());
    JoinedFile.check(file(), loaded.config());
    refuseSinkInCluster(loaded.config());
    return serve(loaded, warning, out);
  }

  /** Refuses a sink for a cluster of several nodes, because the others would still deliver mail. */
  private void refuseSinkInCluster(MailraftConfig config) throws ConfigException, IOException {
    List<String> nodes = sink.isEmpty() ? List.of() : Rejoin.nodes(Node.settings(config));
    if (nodes.size() > 1) {
      throw new ConfigException(
          "--sink is only for a node that is the only member of its cluster, but the cluster has the"
              + " nodes "
              + String.join(", ", nodes));
    }
  }

  private int serve(LoadedConfig loaded, Optional<String> warning, PrintStream out)
      throws IOException, InterruptedException {
    MailraftConfig config = loaded.config();
    LoggingSetup logs = LoggingSetup.apply(config.log());
    warning.ifPresent(LOG::warn);
    ReloadSignal.install();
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
            sink,
            sources().file().map(file -> file.resolveSibling("")).orElse(Path.of("")),
            InstantSource.system(),
            logs,
            onFailure);
    PrintStream stdout = CrashMarker.install(config.node().dataDir(), out);
    node.follow(sources(), restartAdvice(), nodeOptions());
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
              halt.accept(status.get());
            },
            "stop");
    Runtime.getRuntime().addShutdownHook(hook);
    Thread starter =
        Thread.ofPlatform()
            .name("start")
            .start(() -> {
              try {
                String description = node.start();
                // Ratis has replaced the handler by its own, which only logs.
                Thread.setDefaultUncaughtExceptionHandler(uncaught);
                JoinedFile.write(file(), config).ifPresent(LOG::warn);
                started.set(true);
                stdout.println(description);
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
        LOG.error("this node stops; its files are kept: {}", FailureText.of(cause, config, file()));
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
  private void haltAfter(int status, Duration timeout) {
    Thread.ofPlatform()
        .daemon()
        .name("stop-watch")
        .start(() -> {
          try {
            Thread.sleep(timeout); // A daemon thread: an earlier exit ends it.
          } catch (InterruptedException e) {
            LOG.debug("interrupted while waiting for the stop", e);
          }
          LOG.warn("shutdown timed out, exiting now timeout={}", timeout);
          halt.accept(status);
        });
  }
}
