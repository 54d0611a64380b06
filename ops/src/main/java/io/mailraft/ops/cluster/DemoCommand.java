package io.mailraft.ops.cluster;

import io.mailraft.api.admin.VerifyStateResponse;
import io.mailraft.api.client.AdminException;
import io.mailraft.api.client.UnreachableException;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.DeliveryLedger;
import io.mailraft.demo.cluster.DeliveryReport;
import io.mailraft.demo.cluster.LoadClient;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.ops.command.BaseCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import io.mailraft.runtime.shell.ShellCommand;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Runs a cluster on this machine and kills its leader, to show that no mail is lost. */
@Command(
    name = "demo",
    description = {
      "Starts three nodes and an SMTP sink on this machine, sends mail from several clients, kills"
          + " the leader, restarts it, and checks that each message was delivered. The demo uses"
          + " free ports and removes its files.",
      "Exit status: 0 if no message was lost or changed and all replicas are equal, else 1."
    })
public final class DemoCommand extends BaseCommand implements Callable<Integer> {
  private static final int NODES = 3;
  private static final int SESSIONS = 12;
  private static final int MESSAGES_MAX = 1_000_000;
  private static final Duration START_TIME_MAX = Duration.ofSeconds(60);
  private static final Duration ELECTION_TIME_MAX = Duration.ofSeconds(60);
  private static final Duration VERIFY_TIME_MAX = Duration.ofSeconds(60);
  private static final Duration CALL_TIME_MAX = Duration.ofSeconds(10);
  private static final Duration MAIL_INTERVAL = Duration.ofSeconds(1);
  private static final String SHARD = "shard-0";

  @Option(
      names = "--messages",
      paramLabel = "N",
      defaultValue = "3000",
      description = "Number of messages, 100 to 1000000 (default: ${DEFAULT-VALUE}).")
  private int messages;

  @Option(
      names = "--seed",
      paramLabel = "N",
      description = "Seed of the messages (default: random; it is printed).")
  private Optional<Long> seed = Optional.empty();

  @Option(names = "--keep", description = "Keep the directory of config files, data and logs.")
  private boolean keep;

  @Option(
      names = "--console",
      description =
          "Instead, keep the nodes running with 30 days of sample figures and a live incident, and print a link to the web console. Ctrl+C ends it.")
  private boolean console;

  private final long startNanos = System.nanoTime();

  @Override
  public Integer call() throws IOException, InterruptedException, TimeoutException, AdminException {
    if (console) {
      return runConsole();
    }
    if (messages < 100 || messages > MESSAGES_MAX) {
      throw invalid("--messages must be 100 to " + MESSAGES_MAX + ": " + messages);
    }
    long messageSeed = seed.orElseGet(() -> ThreadLocalRandom.current().nextLong(1, 1_000_000));
    DeliveryLedger deliveryLedger = new DeliveryLedger();
    try (SmtpSink sink = SmtpSink.start(SmtpSink.Options.of(deliveryLedger::arrived));
        LocalCluster cluster =
            LocalCluster.create(LocalCluster.Options.of(NODES, sink.port()).withKeep(keep))) {
      print("Files: %s%s".formatted(cluster.directory(), keep ? "" : " (removed at the end)"));
      print("An SMTP sink receives all mail on 127.0.0.1:%d".formatted(sink.port()));
      boolean passed = run(cluster, deliveryLedger, messageSeed);
      print(passed ? "Passed: no message was lost or changed." : "FAILED: see the errors above.");
      return passed ? 0 : ExitStatus.FAILED;
    }
  }

  private int runConsole()
      throws IOException, InterruptedException, TimeoutException, AdminException {
    if (Stream.of("--messages", "--seed")
        .anyMatch(commandLine().getParseResult()::hasMatchedOption)) {
      throw invalid("--messages and --seed do not apply to --console");
    }
    try (ConsoleDemo demo = new ConsoleDemo(keep)) {
      demo.start(this::print);
      out()
          .println(
              """

              Open the console. The link works once, within ten minutes:

                %s

              All mail stays on this machine. Try to find out:
                Which receiver got worse this week, and from which address?
                Which customer causes the bounces? Stop this customer, and end the block.
                Did %s get the message about her order?

              Commands need %s, for example "console login" for another link.
              Ctrl+C ends the demo.\
              """
                  .formatted(
                      demo.loginLink(),
                      ConsoleDemo.RECIPIENT,
                      ShellCommand.of("-c %s", demo.cluster().nodes().getFirst().configFile())));
      while (true) {
        demo.sendMail();
        Thread.sleep(MAIL_INTERVAL); // Sets the rate of the mail.
      }
    }
  }

  private boolean run(LocalCluster cluster, DeliveryLedger deliveryLedger, long messageSeed)
      throws IOException, InterruptedException, TimeoutException, AdminException {
    Duration loadTime = Duration.ofSeconds(120 + messages / 50);
    cluster.startAll(START_TIME_MAX);
    for (NodeProcess node : cluster.nodes()) {
      print(node.awaitReadyLine(START_TIME_MAX));
    }
    NodeProcess leader = cluster.awaitLeader(SHARD, ELECTION_TIME_MAX);
    print("%s leads the shard (process %d)".formatted(leader.id(), leader.pid()));

    print(
        "%d clients send %d messages to all nodes (seed %d)"
            .formatted(SESSIONS, messages, messageSeed));
    try (LoadClient load =
        LoadClient.start(
            LoadClient.Options.of(cluster.smtp(), SESSIONS, messages, messageSeed),
            deliveryLedger)) {
      deliveryLedger.awaitAccepted(messages / 3, loadTime);
      print(
          "%d messages accepted; killing the leader %s with SIGKILL"
              .formatted(deliveryLedger.acceptedMessages(), leader.id()));
      deliveryLedger.pathFault(leader.id());
      long killNanos = System.nanoTime();
      leader.kill();
      NodeProcess successor = cluster.awaitLeader(SHARD, ELECTION_TIME_MAX);
      print(
          "%s is the new leader after %s s"
              .formatted(successor.id(), seconds(System.nanoTime() - killNanos)));
      deliveryLedger.awaitAccepted(messages * 2 / 3, loadTime);
      print(
          "%d messages accepted; restarting %s"
              .formatted(deliveryLedger.acceptedMessages(), leader.id()));
      leader.start();
      int failedMessages = load.await(loadTime);
      print("All clients have finished; %d messages were not accepted".formatted(failedMessages));
      cluster.awaitReady(leader, START_TIME_MAX);
    }
    boolean isDrained = awaitEmptyQueue(cluster, deliveryLedger, loadTime);
    boolean replicasEqual = verifyReplicas(cluster);
    DeliveryReport report = deliveryLedger.report();
    out().println();
    report.lines().forEach(out()::println);
    report.firstError().ifPresent(error -> out().println(ConsoleText.printable(error)));
    out().println();
    return isDrained
        && replicasEqual
        && report.clean()
        && report.acceptedMessages() == messages
        && report.delivered() == report.acceptedDeliveries();
  }

  /** Waits for the last message. Messages that are late appear as lost in the report. */
  private boolean awaitEmptyQueue(
      LocalCluster cluster, DeliveryLedger deliveryLedger, Duration timeout)
      throws InterruptedException {
    try {
      deliveryLedger.awaitAllArrived(timeout);
      cluster.awaitDrained(timeout);
      print("The queue is empty");
      return true;
    } catch (TimeoutException e) {
      print("The queue is not empty: %s".formatted(e.getMessage()));
      return false;
    }
  }

  private boolean verifyReplicas(LocalCluster cluster) throws InterruptedException {
    List<VerifyStateResponse> responses = new ArrayList<>();
    try {
      // The restarted node can still be behind the other replicas.
      Await.until(
          VERIFY_TIME_MAX,
          "the replicas are equal",
          () -> {
            responses.clear();
            try {
              responses.add(cluster.verifyState(CALL_TIME_MAX));
            } catch (UnreachableException e) {
              return false;
            }
            return VerifyStateCommand.allEqual(responses.getFirst());
          });
      print(
          "verify-state: all %d replicas are equal"
              .formatted(responses.getFirst().getReplicasCount()));
      return true;
    } catch (TimeoutException e) {
      print("verify-state: %s".formatted(e.getMessage()));
      responses.forEach(response -> VerifyStateCommand.print(response, out()));
      return false;
    }
  }

  private void print(String text) {
    out()
        .println(
            "[" + seconds(System.nanoTime() - startNanos) + "] " + ConsoleText.printable(text));
  }

  private static String seconds(long nanos) {
    return String.format(Locale.ROOT, "%6.2f", nanos / 1e9).strip();
  }
}
