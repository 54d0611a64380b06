package io.mailraft.system.fault;

import static io.mailraft.system.cluster.ClusterRun.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import io.mailraft.api.admin.GroupStatus;
import io.mailraft.api.admin.NodeStatus;
import io.mailraft.api.admin.StatusResponse;
import io.mailraft.api.client.UnreachableException;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.NodeEnvironment;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.demo.cluster.TestMessage;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.RunsAlone;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.CommandResult;
import io.mailraft.system.cluster.NodeDisks;
import io.mailraft.torture.check.ExitCodes;
import io.mailraft.torture.faults.SyscallFault;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Disks that hang, are slow or are nearly full, with the default timeouts (I14). */
@InTier(Tier.SICK_NODES)
@RunsAlone
class SickDiskTest {
  private static final String SYNC_CALLS = "fsync,fdatasync";

  @TempDir Path directory;

  /** Whether the sink defers all mail. */
  private final AtomicBoolean defers = new AtomicBoolean();

  private int messages;
  private long faultNanos;

  private ClusterRun start(String name, Map<String, NodeEnvironment> environments)
      throws Exception {
    return ClusterRun.start(
        name,
        environments.size(),
        point ->
            defers.get() && point.stage() == SessionStage.RCPT
                ? SinkAction.reply("451 4.3.2 Not now")
                : SinkAction.PROCEED,
        options ->
            options
                .withEnvironments(environments)
                .withSettings(ClusterRun.QUICK_RETRY + "queue: { minFreeBytes: 64MiB }\n"));
  }

  /** Lets each node write its standard error to a file beside its data directory. */
  private static Map<String, NodeEnvironment> withLogOnDisk(Map<String, NodeEnvironment> nodes) {
    return Map.copyOf(
        Maps.transformValues(
            nodes,
            node -> {
              String log = node.dataDirectory().orElseThrow() + ".log";
              return node.withNetwork(
                  List.of("sh", "-c", "exec \"$@\" 2>>\"$0\"", log),
                  node.address(),
                  node.loopback());
            }));
  }

  @Test
  @InTier(Tier.FAULT)
  @Needs(Prerequisite.LOOP_DEVICES)
  void i14_mail_flows_while_the_disk_of_the_leader_or_of_a_follower_hangs() throws Exception {
    try (NodeDisks disks = NodeDisks.create(directory, 3);
        ClusterRun run = start("hung-disk", withLogOnDisk(disks.environments()))) {
      NodeProcess leader = run.leader();
      // Mail that the leader has claimed, or would claim.
      defers.set(true);
      acceptOn(run, run.cluster.nodes());
      hang(run, disks, leader, "hung leader");
      hang(run, disks, run.follower(), "hung follower");
      run.settle();
      run.assertReplicasEqual();
    }
  }

  private void hang(ClusterRun run, NodeDisks disks, NodeProcess sick, String name)
      throws Exception {
    beginFault(run, sick);
    disks.of(sick).freeze();
    try {
      defers.set(false);
      assertOthersWork(run, sick, "disk-hung", name);
      assertRefused(run, sick, 451);
      // So much mail that the queues of the node's log are full.
      for (int i = 0; i < 40; i++) {
        run.accepted(others(run, sick).getFirst(), TestMessage.of(71, messages++, 2 << 20, 1));
      }
      run.deliveryLedger.awaitAllArrived(TIMEOUT);
      awaitFaults(run, others(run, sick).getFirst(), sick, List.of("disk-hung"));
    } finally {
      disks.of(sick).thaw();
      Files.copy(
          Path.of(sick.dataDirectory() + ".log"),
          sick.errorLog(),
          StandardCopyOption.REPLACE_EXISTING);
    }
    awaitRecovery(run, sick, name);
  }

  @Test
  @Needs(Prerequisite.STRACE)
  void i14_work_leaves_a_slow_disk_unless_all_disks_are_slow() throws Exception {
    try (ClusterRun run = ClusterRun.start("slow-disks", 3)) {
      List<NodeProcess> nodes = run.cluster.nodes();
      NodeProcess leader = run.leader();
      beginFault(run, leader);
      try (SyscallFault _ = slow(leader, 3000)) {
        assertOthersWork(run, leader, "disk-slow", "slow leader");
      }
      awaitRecovery(run, leader, "slow leader");

      Map<String, Long> terms = terms(run);
      try (SyscallFault first = slow(nodes.get(0), 800);
          SyscallFault _ = slow(nodes.get(1), 800);
          SyscallFault _ = slow(nodes.get(2), 800)) {
        // So many delayed calls take several times as long as the detection of a slow disk.
        while (first.injected() < 60) {
          acceptOn(run, nodes);
          run.deliveryLedger.awaitAllArrived(TIMEOUT);
          assertThat(status(run, leader).getNodesList())
              .allSatisfy(node -> assertThat(node.getFaultsList()).isEmpty());
        }
        assertThat(terms(run)).isEqualTo(terms);
      }
      run.settle();
      run.assertReplicasEqual();
    }
  }

  @Test
  @Needs(Prerequisite.STRACE)
  void nodes_with_slow_disks_take_over_from_a_dead_leader() throws Exception {
    try (ClusterRun run = ClusterRun.start("slow-election", 3)) {
      NodeProcess leader = run.leader();
      List<NodeProcess> others = others(run, leader);
      // A vote needs two syncs, which together exceed the longest election timeout.
      try (SyscallFault _ = slow(others.get(0), 1100);
          SyscallFault _ = slow(others.get(1), 1100)) {
        beginFault(run, leader);
        leader.kill();
        awaitOtherLeaders(run, leader, "slow election");
        for (NodeProcess other : others) {
          run.cluster.awaitReady(other, TIMEOUT);
        }
        acceptOn(run, others);
        print("slow election", "the others accept");
        run.deliveryLedger.awaitAllArrived(TIMEOUT);
        print("slow election", "all mail has arrived");
      }
      run.settle();
    }
  }

  @Test
  @Needs(Prerequisite.STRACE)
  void a_healthy_node_takes_over_from_a_dead_leader_with_the_vote_of_a_slow_disk()
      throws Exception {
    try (ClusterRun run = ClusterRun.start("slow-voter", 3)) {
      NodeProcess leader = run.leader();
      NodeProcess healthy = others(run, leader).get(0);
      NodeProcess sick = others(run, leader).get(1);
      try (SyscallFault _ = slow(sick, 1100)) {
        awaitFaults(run, healthy, sick, List.of("disk-slow"));
        beginFault(run, leader);
        leader.kill();
        awaitOtherLeaders(run, leader, "slow voter");
        run.cluster.awaitReady(healthy, TIMEOUT);
        acceptOn(run, List.of(healthy));
        print("slow voter", "the healthy node accepts");
        run.deliveryLedger.awaitAllArrived(TIMEOUT);
      }
      run.settle();
    }
  }

  @Test
  @InTier(Tier.FAULT)
  @Needs(Prerequisite.STRACE)
  void mail_flows_while_a_snapshot_waits_for_the_disk() throws Exception {
    try (ClusterRun run =
        ClusterRun.start(
            "slow-snapshot",
            1,
            SinkScript.OBEDIENT,
            options -> options.withSettings("queue: { snapshotLogBytes: 1MiB }\n"))) {
      NodeProcess node = run.leader();
      // Only snapshots create hard links.
      try (SyscallFault links = SyscallFault.slow(node.pid(), "linkat,link", Duration.ofHours(1))) {
        while (links.calls().isEmpty()) {
          run.accepted(node, TestMessage.of(71, messages++, 256 << 10, 1));
        }
        acceptOn(run, List.of(node));
        run.deliveryLedger.awaitAllArrived(TIMEOUT);
        assertThat(hasTakenSnapshot(node)).isFalse();
      }
      Await.until(TIMEOUT, "a snapshot", () -> hasTakenSnapshot(node));
      run.settle();
    }
  }

  private static boolean hasTakenSnapshot(NodeProcess node) {
    try {
      return Files.readString(node.errorLog()).contains("snapshot taken");
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private static SyscallFault slow(NodeProcess node, int millis) throws Exception {
    return SyscallFault.slow(node.pid(), SYNC_CALLS, Duration.ofMillis(millis));
  }

  @Test
  @Needs(Prerequisite.LOOP_DEVICES)
  void i14_the_other_nodes_name_a_read_only_disk_until_its_node_runs_again() throws Exception {
    try (NodeDisks disks = NodeDisks.create(directory, 3);
        ClusterRun run = start("read-only-disk", disks.environments())) {
      NodeProcess sick = run.leader();
      NodeProcess other = others(run, sick).getFirst();
      beginFault(run, sick);
      disks.of(sick).readOnly();
      acceptOn(run, others(run, sick));
      print("read-only leader", "the others accept");
      run.deliveryLedger.awaitAllArrived(TIMEOUT);
      print("read-only leader", "all mail has arrived");
      assertThat(sick.awaitExit(TIMEOUT)).isEqualTo(ExitCodes.DISK_ERROR);
      run.awaitLeaseExpiry(other, sick);

      assertThat(CommandResult.expect(1, other, "status"))
          .contains("SICK: storage-failed", "Read-only file system", "repair the disk");
      assertThat(metrics(other))
          .contains("mailraft_node_fault{cause=\"storage-failed\",member=\"" + sick.id() + "\"} 1");

      disks.of(sick).revive();
      sick.start();
      run.cluster.awaitReady(sick, TIMEOUT);
      awaitRecovery(run, sick, "read-only leader");
      run.settle();
    }
  }

  @Test
  @Needs(Prerequisite.LOOP_DEVICES)
  void i14_only_a_majority_of_nearly_full_disks_stops_the_other_nodes() throws Exception {
    try (NodeDisks disks = NodeDisks.create(directory, 3);
        ClusterRun run = start("nearly-full-disk", disks.environments())) {
      NodeProcess sick = run.leader();
      disks.of(sick).fill(40L << 20);
      beginFault(run, sick);
      assertOthersWork(run, sick, "disk-full", "nearly full leader");
      assertRefused(run, sick, 452);

      NodeProcess healthy = run.leader();
      NodeProcess second =
          others(run, sick).stream().filter(node -> node != healthy).findFirst().orElseThrow();
      disks.of(second).fill(40L << 20);
      awaitFaults(run, healthy, second, List.of("disk-full"));
      assertRefused(run, healthy, 452);

      // Without a healthy node for the zone, the other two deliver again, and are live.
      CommandResult.expect(
          1, healthy, "node", "drain", healthy.id(), "--reason", "test", "--force", "--wait", "0s");
      Await.until(
          TIMEOUT,
          "nearly full disks are no majority",
          () ->
              entry(run, healthy, healthy)
                  .getDrain()
                  .getStopObstacle()
                  .contains(sick.id() + " is not ready: the disk is nearly full"));
      CommandResult.expect(0, healthy, "node", "undrain", healthy.id());

      disks.of(second).free();
      disks.of(sick).free();
      awaitRecovery(run, second, "nearly full follower");
      awaitRecovery(run, sick, "nearly full leader");
      run.settle();
    }
  }

  @Test
  @Needs(Prerequisite.LOOP_DEVICES)
  void i14_a_node_accepts_mail_again_when_the_queue_that_filled_its_disk_has_drained()
      throws Exception {
    try (NodeDisks disks = NodeDisks.create(directory, 1);
        ClusterRun run = start("drained-disk", disks.environments())) {
      NodeProcess node = run.leader();
      disks.of(node).fill(160L << 20);
      defers.set(true);
      fillQueue(run, node);
      defers.set(false);
      faultNanos = System.nanoTime();
      run.settle();
      run.cluster.awaitReady(node, TIMEOUT);
      acceptOn(run, List.of(node));
      print("drained queue", "accepts");
      run.settle();
    }
  }

  private void fillQueue(ClusterRun run, NodeProcess node) throws IOException {
    try (SmtpClientSession session = run.session(node)) {
      while (true) {
        TestMessage message = TestMessage.of(71, messages++, 2 << 20, 1);
        run.deliveryLedger.planned(message);
        if (!(session.submit(message) instanceof SmtpClientSession.Submitted.Accepted)) {
          return;
        }
        run.deliveryLedger.accepted(message, node.id(), Duration.ZERO);
      }
    }
  }

  private static String metrics(NodeProcess node) throws IOException {
    URI address = URI.create("http://127.0.0.1:" + node.http().getPort() + "/metrics");
    try (InputStream in = address.toURL().openStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private void beginFault(ClusterRun run, NodeProcess sick) {
    run.deliveryLedger.pathFault(sick.id());
    faultNanos = System.nanoTime();
  }

  /** Checks the promise of I14 while a fault lasts. */
  private void assertOthersWork(ClusterRun run, NodeProcess sick, String cause, String name)
      throws Exception {
    List<NodeProcess> others = others(run, sick);
    acceptOn(run, others);
    print(name, "the others accept");
    awaitOtherLeaders(run, sick, name);
    run.deliveryLedger.awaitAllArrived(TIMEOUT);
    print(name, "all mail has arrived");
    awaitFaults(run, others.getFirst(), sick, List.of(cause));
    assertThat(run.cluster.httpStatus(sick, "/readyz")).isEqualTo(503);
    assertThat(run.cluster.httpStatus(sick, "/healthz")).isEqualTo(200);
    for (NodeProcess other : others) {
      run.cluster.awaitReady(other, TIMEOUT);
    }
    run.awaitLeaseExpiry(others.getFirst(), sick);
    print(name, "the lease has expired");
    // The first mail may have been accepted before the fault had any effect.
    acceptOn(run, others);
    run.deliveryLedger.awaitAllArrived(TIMEOUT);
  }

  private void awaitOtherLeaders(ClusterRun run, NodeProcess sick, String name) throws Exception {
    Await.until(
        TIMEOUT,
        "the others lead all groups",
        () ->
            status(run, others(run, sick).getFirst()).getGroupsList().stream()
                .map(GroupStatus::getLeader)
                .noneMatch(leader -> leader.isEmpty() || leader.equals(sick.id())));
    print(name, "the others lead");
  }

  private void awaitRecovery(ClusterRun run, NodeProcess node, String name) throws Exception {
    faultNanos = System.nanoTime();
    for (NodeProcess observer : run.cluster.nodes()) {
      awaitFaults(run, observer, node, List.of());
    }
    run.cluster.awaitReady(node, TIMEOUT);
    Await.until(TIMEOUT, node.id() + " has a lease", () -> entry(run, node, node).getLive());
    print(name, "healthy after the repair");
    acceptOn(run, List.of(node));
  }

  private static void awaitFaults(
      ClusterRun run, NodeProcess observer, NodeProcess node, List<String> causes)
      throws Exception {
    Await.until(
        TIMEOUT,
        node.id() + " has the faults " + causes,
        () -> entry(run, observer, node).getFaultsList().equals(causes));
  }

  private static NodeStatus entry(ClusterRun run, NodeProcess observer, NodeProcess node) {
    return status(run, observer).getNodesList().stream()
        .filter(entry -> entry.getName().equals(node.id()))
        .findFirst()
        .orElseThrow();
  }

  private static StatusResponse status(ClusterRun run, NodeProcess node) {
    try {
      return run.cluster.status(node, TIMEOUT);
    } catch (UnreachableException e) {
      throw new AssertionError(node.id() + " does not answer", e);
    }
  }

  private static Map<String, Long> terms(ClusterRun run) throws Exception {
    return status(run, run.leader()).getGroupsList().stream()
        .collect(Collectors.toMap(GroupStatus::getName, GroupStatus::getTerm));
  }

  private static List<NodeProcess> others(ClusterRun run, NodeProcess node) {
    return run.cluster.nodes().stream().filter(other -> other != node).toList();
  }

  private void acceptOn(ClusterRun run, List<NodeProcess> nodes) throws IOException {
    for (NodeProcess node : nodes) {
      run.accepted(node, TestMessage.of(71, messages++, 1000, 1));
    }
  }

  private void assertRefused(ClusterRun run, NodeProcess node, int code) throws IOException {
    TestMessage message = TestMessage.of(71, messages++, 1000, 1);
    run.deliveryLedger.planned(message);
    try (SmtpClientSession session = run.session(node)) {
      assertThat(session.submit(message))
          .isInstanceOfSatisfying(
              SmtpClientSession.Submitted.Refused.class,
              refused -> assertThat(refused.reply().code()).isEqualTo(code));
    }
  }

  private void print(String fault, String event) {
    System.err.printf(
        "%s: %s seconds=%.1f%n", fault, event, (System.nanoTime() - faultNanos) / 1e9);
  }
}
