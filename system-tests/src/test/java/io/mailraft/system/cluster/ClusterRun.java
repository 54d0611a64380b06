package io.mailraft.system.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.admin.ListProblemsRequest;
import io.mailraft.api.admin.Problem;
import io.mailraft.api.admin.TrafficGrpc;
import io.mailraft.api.admin.VerifyStateResponse;
import io.mailraft.api.client.AdminClient;
import io.mailraft.api.client.AdminException;
import io.mailraft.api.client.UnreachableException;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.DeliveryLedger;
import io.mailraft.demo.cluster.DeliveryReport;
import io.mailraft.demo.cluster.LoadClient;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.demo.cluster.TestMessage;
import io.mailraft.ops.cluster.VerifyStateCommand;
import io.mailraft.system.delivery.QuotaTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * Cluster of real nodes with a sink and a ledger for one test or test class. {@link #start} creates
 * a cluster of its own, {@link #reuse} takes one that is already running.
 */
public final class ClusterRun implements AutoCloseable {
  /**
   * Timeout for all conditions. It is so long that only a condition that is never met exceeds it.
   */
  public static final Duration TIMEOUT = Duration.ofSeconds(90);

  public static final String SHARD = "shard-0";

  /** HELO name by which the ledger identifies the node, and a short retry interval. */
  public static final String QUICK_RETRY = "delivery: { helo: \"${node}.example\", retry: [1s] }\n";

  /**
   * Settings of the clusters that test classes {@link #reuse}. Mail that the sink defers stays in
   * the queue for an hour if its domain is later.example or a subdomain.
   */
  static final String SHARED_SETTINGS =
      QUICK_RETRY
          + """
          receivers: { later.example: { retry: [1h] }, "*.later.example": { retry: [1h] } }
          """
          + QuotaTest.QUOTAS;

  private static final Duration CALL_TIME_MAX = Duration.ofSeconds(10);

  public final DeliveryLedger deliveryLedger = new DeliveryLedger();
  public final LocalCluster cluster;
  private final String name;
  private final RunningCluster running;
  private final boolean isReusable;
  private final AtomicLong messages = new AtomicLong();

  private ClusterRun(String name, RunningCluster running, boolean isReusable) {
    this.name = name;
    this.running = running;
    this.cluster = running.cluster;
    this.isReusable = isReusable;
  }

  /** Starts the sink and all nodes of a new cluster. */
  public static ClusterRun start(
      String name, int nodes, SinkScript script, UnaryOperator<LocalCluster.Options> options)
      throws Exception {
    return start(name, nodes, script, "127.0.0.1", options);
  }

  /** Starts the sink at this address, and all nodes of a new cluster. */
  public static ClusterRun start(
      String name,
      int nodes,
      SinkScript script,
      String sinkAddress,
      UnaryOperator<LocalCluster.Options> options)
      throws Exception {
    ClusterRun run =
        new ClusterRun(name, RunningCluster.create(nodes, sinkAddress, options), false);
    run.receive(script, received -> {});
    try {
      // The nodes share the processors, so a large cluster needs more time.
      run.cluster.startAll(TIMEOUT.multipliedBy(Math.max(1, nodes - 2)));
      return run;
    } catch (Exception e) {
      try {
        run.close();
      } catch (IOException suppressed) {
        e.addSuppressed(suppressed);
      }
      throw e;
    }
  }

  public static ClusterRun start(String name, int nodes) throws Exception {
    return start(name, nodes, SinkScript.OBEDIENT, options -> options);
  }

  /**
   * Takes a cluster with default settings that an earlier test class has used, or starts one. No
   * other class uses the cluster at the same time, so tests can kill its nodes and change its
   * settings. Afterwards, the nodes keep running for the next class, see {@link RunningCluster}.
   */
  public static ClusterRun reuse(
      String name, int nodes, SinkScript script, Consumer<SmtpSink.Received> onMessage)
      throws Exception {
    ClusterRun run = new ClusterRun(name, RunningCluster.reuse(nodes), true);
    run.receive(script, onMessage);
    return run;
  }

  public static ClusterRun reuse(String name, int nodes, SinkScript script) throws Exception {
    return reuse(name, nodes, script, received -> {});
  }

  public static ClusterRun reuse(String name, int nodes) throws Exception {
    return reuse(name, nodes, SinkScript.OBEDIENT);
  }

  private void receive(SinkScript script, Consumer<SmtpSink.Received> onMessage) {
    running.use(
        script,
        received -> {
          deliveryLedger.arrived(received);
          onMessage.accept(received);
          messages.incrementAndGet();
        });
  }

  /** Returns the number of messages that have arrived in this run. */
  public long messages() {
    return messages.get();
  }

  /** Returns the port of the sink. */
  public int sinkPort() {
    return running.sinkPort();
  }

  /** Returns the cluster document as {@code mailraft config get} prints it. */
  public String document() {
    return CommandResult.expect(0, cluster.nodes().getFirst(), "config", "get");
  }

  /** Applies a cluster document. */
  public void apply(String document) throws IOException {
    Path file = Files.writeString(cluster.directory().resolve("document.yaml"), document);
    CommandResult.expect(0, cluster.nodes().getFirst(), "config", "apply", "-f", file.toString());
  }

  public NodeProcess leader() throws Exception {
    return cluster.awaitLeader(SHARD, TIMEOUT);
  }

  /** Returns the problems that {@code mailraft status} shows at a node. */
  public static List<Problem> problems(NodeProcess node) {
    try (AdminClient admin = node.adminClient()) {
      return admin
          .call(
              TrafficGrpc.getListProblemsMethod(),
              ListProblemsRequest.getDefaultInstance(),
              TIMEOUT)
          .getProblemsList();
    } catch (AdminException e) {
      throw new AssertionError("no list of problems", e);
    }
  }

  public NodeProcess follower() throws Exception {
    NodeProcess leader = leader();
    return cluster.nodes().stream()
        .filter(node -> node.isRunning() && node != leader)
        .findFirst()
        .orElseThrow();
  }

  /**
   * Records a fault that is about to be injected. A fault of the leader affects the deliveries of
   * all nodes (I6).
   */
  public void noteFault(NodeProcess node, NodeProcess leader) {
    if (node == leader) {
      deliveryLedger.pathFault(node.id());
    } else {
      deliveryLedger.nodeFault(node.id());
    }
  }

  /** Waits until this number of additional messages is accepted. */
  public void awaitProgress(int messages) throws Exception {
    deliveryLedger.awaitAccepted(deliveryLedger.acceptedMessages() + messages, TIMEOUT);
  }

  /** Waits until one node reports that the lease of another one has expired. */
  public void awaitLeaseExpiry(NodeProcess observer, NodeProcess other) throws Exception {
    Await.until(
        TIMEOUT, "the lease of " + other.id() + " has expired", () -> !live(observer, other.id()));
  }

  private boolean live(NodeProcess observer, String name) {
    try {
      return cluster.status(observer).getNodesList().stream()
          .filter(node -> node.getName().equals(name))
          .anyMatch(node -> node.getEpoch() != 0);
    } catch (UnreachableException e) {
      return true;
    }
  }

  public LoadClient load(int messages, long seed) {
    return LoadClient.start(
        LoadClient.Options.of(cluster.smtp(), 8, messages, seed)
            .withMessageTimeMax(TIMEOUT)
            .withReplyTimeout(Duration.ofSeconds(20)),
        deliveryLedger);
  }

  public SmtpClientSession session(NodeProcess node) throws IOException {
    return SmtpClientSession.open(node.smtp(), TIMEOUT);
  }

  /** Submits a message over a new session, and checks that it is accepted. */
  public void accepted(NodeProcess node, TestMessage testMessage) throws IOException {
    deliveryLedger.planned(testMessage);
    long begin = System.nanoTime();
    try (SmtpClientSession session = session(node)) {
      assertThat(session.submit(testMessage))
          .isInstanceOf(SmtpClientSession.Submitted.Accepted.class);
      deliveryLedger.accepted(testMessage, node.id(), Duration.ofNanos(System.nanoTime() - begin));
      session.quit();
    }
  }

  /** Waits until the queue is empty, and checks that the report has no errors. */
  public DeliveryReport settle() throws Exception {
    deliveryLedger.awaitAllArrived(TIMEOUT);
    cluster.awaitDrained(TIMEOUT);
    DeliveryReport report = deliveryLedger.report();
    System.err.println(name + ":\n" + report);
    assertThat(report.clean()).as("%s", report).isTrue();
    return report;
  }

  /** Waits until all replicas have the same checksum (I8). */
  public void assertReplicasEqual() throws Exception {
    assertReplicasEqual(TIMEOUT, CALL_TIME_MAX);
  }

  /**
   * Waits until all replicas have the same checksum (I8).
   *
   * @param callTimeMax timeout for one calculation of the checksums
   */
  public void assertReplicasEqual(Duration timeout, Duration callTimeMax) throws Exception {
    List<VerifyStateResponse> responses = new ArrayList<>();
    Await.until(
        timeout,
        "all replicas are equal",
        () -> {
          responses.clear();
          try {
            responses.add(cluster.verifyState(callTimeMax));
          } catch (UnreachableException e) {
            return false;
          }
          return VerifyStateCommand.allEqual(responses.getFirst());
        });
    assertThat(
            responses.getFirst().getReplicasList().stream()
                .filter(replica -> replica.getGroup().equals(SHARD)))
        .hasSize(cluster.nodes().size());
  }

  @Override
  public void close() throws IOException {
    System.err.println(name + ": logs=target/cluster-logs/" + cluster.directory().getFileName());
    if (isReusable) {
      running.release();
    } else {
      running.close();
    }
  }
}
