package io.mailraft.torture;

import io.mailraft.api.admin.IncreaseShardsRequest;
import io.mailraft.api.admin.NodesGrpc;
import io.mailraft.api.client.UnreachableException;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.torture.application.Application;
import io.mailraft.torture.application.ClusterClient;
import io.mailraft.torture.check.Check;
import io.mailraft.torture.check.CheckFailure;
import io.mailraft.torture.check.LeadershipMonitor;
import io.mailraft.torture.check.ReplicaCheck;
import io.mailraft.torture.plan.FaultInjection;
import io.mailraft.torture.plan.FaultKind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Work of an operator on the whole cluster. The fault begins the work, and {@link #complete} ends
 * it when all nodes run again.
 *
 * <p>A restore or a recovery may lose and repeat the mail of the last moments. To keep the checks
 * exact, there is no such mail: the queue is drained, then filled while the sink defers everything,
 * and the clients pause before the data is destroyed. Every queued message must then arrive once.
 */
final class Maintenance implements FaultInjector {

  /** Failure of a step. */
  private static final class StepException extends Exception {
    private static final long serialVersionUID = 1L;

    StepException(String message) {
      super(message);
    }
  }

  private final TestBed testBed;
  private final LocalCluster cluster;
  private final Application application;
  private final ClusterClient client;
  private final MembershipChanges changes;
  private final LeadershipMonitor leadership;
  private final Timeouts timeouts;
  private final Consumer<String> log;
  private final Queue<FaultKind> begun = new ConcurrentLinkedQueue<>();
  private final Queue<CheckFailure> findings = new ConcurrentLinkedQueue<>();
  private int shards;
  private int revision;

  Maintenance(
      TestBed testBed,
      Application application,
      ClusterClient client,
      MembershipChanges changes,
      LeadershipMonitor leadership,
      Consumer<String> log) {
    this.testBed = testBed;
    this.cluster = testBed.cluster();
    this.application = application;
    this.client = client;
    this.changes = changes;
    this.leadership = leadership;
    this.timeouts = testBed.options().timeouts();
    this.shards = testBed.options().shards();
    this.log = log;
  }

  /** Returns the present number of shards. */
  synchronized int shards() {
    return shards;
  }

  @Override
  public synchronized void inject(FaultInjection injection, List<NodeProcess> nodes)
      throws InterruptedException {
    FaultKind fault = injection.fault();
    try {
      switch (fault) {
        case ADD_SHARD -> {
          shards = Math.max(shards, Math.min(shards + 1, FaultKind.SHARDS_MAX));
          log.accept("shards requested: shards=%d confirmed=%b".formatted(shards, addShards()));
        }
        case CHANGE_DOCUMENT -> {
          revision++;
          log.accept("document sent: confirmed=" + application.applyDocument(revision));
        }
        default -> drainAndFillQueue();
      }
      begun.add(fault);
    } catch (TimeoutException e) {
      fail(fault, e);
    }
  }

  private boolean addShards() {
    IncreaseShardsRequest request =
        IncreaseShardsRequest.newBuilder().setShards(shards).setAuthor(Application.AUTHOR).build();
    return client.call(NodesGrpc.getIncreaseShardsMethod(), request).isPresent();
  }

  private void drainAndFillQueue() throws InterruptedException, TimeoutException {
    application.setPaused(true);
    testBed.clients().pause(timeouts.recovery());
    Await.until(timeouts.ended(), "the mail of the application has ended", application::isSettled);
    Await.until(
        timeouts.ended(),
        "all mail and all notifications have arrived",
        () -> testBed.ledger().open() == 0 && testBed.ledger().unreported() == 0);
    cluster.awaitDrained(timeouts.ended());
    testBed.sink().busy(true);
    testBed.clients().resume();
  }

  @Override
  public void heal(List<NodeProcess> nodes) {
    // The work is completed after the recovery has started all nodes.
  }

  /** Completes the work of this round, and returns the findings. All nodes must be running. */
  synchronized List<CheckFailure> complete() throws IOException, InterruptedException {
    for (FaultKind fault = begun.poll(); fault != null; fault = begun.poll()) {
      try {
        switch (fault) {
          case ADD_SHARD -> completeShards();
          case CHANGE_DOCUMENT -> completeDocument();
          case RESTORE -> restore();
          default -> recover();
        }
        log.accept("maintenance completed: " + fault.label());
      } catch (TimeoutException | StepException e) {
        fail(fault, e);
      }
    }
    List<CheckFailure> found = List.copyOf(findings);
    findings.clear();
    return found;
  }

  private void fail(FaultKind fault, Exception e) {
    findings.add(
        new CheckFailure(
            Check.MAINTENANCE,
            "%s: %s; last error: %s".formatted(fault.label(), e.getMessage(), client.lastError())));
    resumeLoad();
  }

  private void resumeLoad() {
    testBed.sink().busy(false);
    testBed.clients().resume();
    application.setPaused(false);
  }

  private void completeDocument() throws InterruptedException, TimeoutException {
    Await.until(
        timeouts.recovery(),
        "the cluster accepts the document",
        () -> application.applyDocument(revision));
    Await.until(
        timeouts.recovery(),
        "receivers see the new names of the pool",
        () -> application.hasTakenEffect(revision));
  }

  private void completeShards() throws InterruptedException, TimeoutException {
    Await.until(timeouts.recovery(), "the cluster accepts the new shard", this::addShards);
    for (NodeProcess node : cluster.nodes()) {
      Await.until(timeouts.recovery(), node.id() + " uses all shards", () -> hasAllShards(node));
    }
  }

  private boolean hasAllShards(NodeProcess node) {
    try {
      return cluster.status(node).getGroupsCount() == shards + 1;
    } catch (UnreachableException e) {
      return false; // The caller asks again.
    }
  }

  /** Stops the clients, and waits until each replica has all accepted mail. */
  private void awaitEqualReplicas() throws InterruptedException, TimeoutException {
    testBed.clients().pause(timeouts.recovery());
    findings.addAll(
        ReplicaCheck.findings(
            cluster,
            testBed.options().totalReplicas(cluster.nodes().size(), shards),
            timeouts.settled()));
    log.accept("clients paused: openDeliveries=" + testBed.ledger().open());
  }

  private void restore() throws IOException, InterruptedException, TimeoutException, StepException {
    awaitEqualReplicas();
    NodeProcess first = cluster.nodes().getFirst();
    Path backup = cluster.directory().resolve("queue.backup");
    run(first, first.serverOptions(), "backup", backup.toString(), "--queue");
    killAll();
    for (NodeProcess node : cluster.nodes()) {
      DataFaults.empty(node.dataDirectory());
    }
    cluster.prepareNewCluster(shards);
    cluster.startAll(timeouts.recovery());
    leadership.onNewCluster();
    run(first, first.serverOptions(), "restore", backup.toString());
    run(
        first,
        first.serverOptions(),
        "message",
        "release",
        "--tag",
        "restored",
        "--reason",
        "restored",
        "--yes");
    Files.delete(backup);
    resumeLoad();
  }

  private void recover() throws IOException, InterruptedException, TimeoutException, StepException {
    awaitEqualReplicas();
    killAll();
    NodeProcess remaining = cluster.nodes().getFirst();
    List<NodeProcess> lost = cluster.nodes().stream().filter(node -> node != remaining).toList();
    for (NodeProcess node : lost) {
      DataFaults.empty(node.dataDirectory());
      cluster.removeMember(node);
    }
    String names = lost.stream().map(NodeProcess::id).collect(Collectors.joining(","));
    run(
        remaining,
        List.of("-c", remaining.configFile().toString()),
        "node",
        "recover",
        "--without",
        names);
    NodeRepair.removeOld(remaining);
    cluster.startAll(timeouts.recovery());
    resumeLoad();
    for (NodeProcess node : lost) {
      changes.begin(FaultKind.JOIN, node);
      findings.addAll(changes.complete());
    }
  }

  private void killAll() throws InterruptedException {
    for (NodeProcess node : cluster.nodes()) {
      node.kill();
    }
  }

  private static void run(NodeProcess node, List<String> options, String... command)
      throws IOException, InterruptedException, StepException {
    MembershipChanges.Result result = MembershipChanges.run(node, Stream.of(command), options);
    if (result.exitStatus() != 0) {
      throw new StepException(
          "%s exited with status %d: %s; see %s"
              .formatted(List.of(command), result.exitStatus(), result.output(), node.errorLog()));
    }
  }
}
