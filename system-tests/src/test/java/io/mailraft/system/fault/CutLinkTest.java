package io.mailraft.system.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.MethodDescriptor;
import io.mailraft.api.admin.DrainNodeRequest;
import io.mailraft.api.admin.GroupStatus;
import io.mailraft.api.admin.ListProblemsRequest;
import io.mailraft.api.admin.NodeStatus;
import io.mailraft.api.admin.NodesGrpc;
import io.mailraft.api.admin.StatusResponse;
import io.mailraft.api.admin.TrafficGrpc;
import io.mailraft.api.admin.UndrainNodeRequest;
import io.mailraft.api.client.AdminClient;
import io.mailraft.api.client.UnreachableException;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LoadClient;
import io.mailraft.demo.cluster.NodeEnvironment;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.RunsAlone;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.torture.faults.NodeNetwork;
import io.mailraft.torture.faults.PeerFirewall;
import java.nio.file.Files;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Three nodes with two shards and default timeouts, of which two cannot reach each other. */
@InTier(Tier.SICK_NODES)
@Needs(Prerequisite.NETWORK_NAMESPACES)
@RunsAlone
class CutLinkTest {
  private static final List<String> NODES = List.of("n1", "n2", "n3");
  private static final int MESSAGES = 4;

  /** Time in which a cut link would be reported. */
  private static final Duration DETECTION = Duration.ofSeconds(15);

  /** Time in which a link could be reported as cut, and then as repaired, several times. */
  private static final Duration OBSERVATION = Duration.ofSeconds(60);

  private static final int MTU_BYTES = 1_400;

  private NodeNetwork network;
  private ClusterRun run;
  private long seed;

  @BeforeEach
  void start() throws Exception {
    network = NodeNetwork.create(NODES);
    Map<String, NodeEnvironment> environments = new HashMap<>();
    for (String node : NODES) {
      environments.put(
          node,
          NodeEnvironment.DEFAULT.withNetwork(
              network.prefix(node), network.address(node), network.loopback(node)));
    }
    run =
        ClusterRun.start(
            "cut-link",
            NODES.size(),
            SinkScript.OBEDIENT,
            network.address(),
            options ->
                options
                    .withShards(2)
                    .withEnvironments(environments)
                    .withSettings(ClusterRun.QUICK_RETRY));
  }

  @AfterEach
  void stop() throws Exception {
    try (NodeNetwork _ = network;
        ClusterRun _ = run) {
      // Closes both, also if the start has failed.
    }
  }

  @Test
  void i14_all_nodes_accept_and_deliver_while_one_link_is_cut() throws Exception {
    restartIsNoCutLink();

    drain("n2", "n3");
    undrain("n2", "n3");
    during("between followers", "n1", () -> network.cutLink("n2", "n3"));

    during("from the leader to a follower", "n3", () -> network.oneWay("n1", "n2"));

    drain("n3");
    awaitOnAllNodes("n1 and n2 lead groups", status -> leaders(status).equals(Set.of("n1", "n2")));
    undrain("n3");
    during("between two leaders", "n3", () -> network.cutLink("n1", "n2"));

    int port = run.cluster.node("n3").raft().getPort();
    during("connections to the leader refused", "n2", () -> network.rejectOutgoing("n1", port));

    noteFault();
    network.delayAll(40);
    long delayedNanos = System.nanoTime();
    do {
      assertMailFlows("40 ms between all nodes", System.nanoTime());
      assertThat(sickNodes(status("n1"))).isEmpty();
    } while (System.nanoTime() - delayedNanos < DETECTION.toNanos());
    noteFault();
    network.heal();
    run.settle();
    run.assertReplicasEqual();
  }

  /**
   * Only the connection to the leader has large packets, so each new leader seems to be cut off.
   */
  @Test
  void i14_a_node_that_fails_with_each_leader_does_not_keep_the_groups_moving() throws Exception {
    drain("n2", "n3");
    undrain("n2", "n3");
    NodeProcess sick = run.cluster.node("n2");
    PeerFirewall firewall = new PeerFirewall(network);
    noteFault();
    firewall.dropLargeRequests("n2", MTU_BYTES, sick.raft().getPort());
    Await.until(
        ClusterRun.TIMEOUT,
        "n2 reports that its writes fail",
        () -> run.cluster.httpStatus(sick, "/readyz") == 503);

    long firstTerm = terms("n1").getFirst();
    long startNanos = System.nanoTime();
    Await.until(
        OBSERVATION.plus(ClusterRun.TIMEOUT),
        "the end of the observation",
        () ->
            System.nanoTime() - startNanos > OBSERVATION.toNanos()
                || terms("n1").getFirst() > firstTerm + 2);

    assertThat(terms("n1").getFirst())
        .as("term of the control group")
        .isLessThanOrEqualTo(firstTerm + 2);
    assertThat(run.cluster.httpStatus(sick, "/readyz")).isEqualTo(503);
    noteFault();
    firewall.heal();
    run.cluster.awaitReady(sick, ClusterRun.TIMEOUT);
    assertMailFlows("after large packets were dropped", System.nanoTime());
    run.settle();
  }

  private void restartIsNoCutLink() throws Exception {
    NodeProcess restarted = run.cluster.node("n2");
    restarted.kill();
    run.awaitLeaseExpiry(run.cluster.node("n1"), restarted);
    run.cluster.startAll(ClusterRun.TIMEOUT);
    assertMailFlows("after a restart", System.nanoTime());
    for (NodeProcess node : run.cluster.nodes()) {
      assertThat(Files.readString(node.errorLog())).doesNotContain("link-cut");
    }
  }

  private interface Fault {
    void inject() throws Exception;
  }

  /**
   * Checks the cluster while a link is cut, then repairs the link.
   *
   * @param middle the node that still reaches both others
   */
  private void during(String name, String middle, Fault fault) throws Exception {
    List<String> ends = NODES.stream().filter(node -> !node.equals(middle)).toList();
    noteFault();
    fault.inject();
    assertMailFlows(name, System.nanoTime());
    awaitOnAllNodes(middle + " leads all groups", status -> leaders(status).equals(Set.of(middle)));
    Await.until(
        ClusterRun.TIMEOUT,
        "both ends report the link",
        () -> sickNodes(status(middle)).equals(ends));
    assertThat(
            call(
                    middle,
                    TrafficGrpc.getListProblemsMethod(),
                    ListProblemsRequest.getDefaultInstance())
                .toString())
        .contains("between " + ends.getFirst() + " and " + ends.getLast());

    List<Long> terms = terms(middle);
    assertMailFlows(name + ", settled", System.nanoTime());
    for (NodeProcess node : run.cluster.nodes()) {
      run.cluster.awaitReady(node, ClusterRun.TIMEOUT);
    }
    noteFault();
    network.heal();
    awaitOnAllNodes(
        "no node is sick",
        status ->
            sickNodes(status).isEmpty()
                && status.getNodesList().stream().allMatch(NodeStatus::getLive));
    assertThat(terms(middle)).as("terms after the transfer").isEqualTo(terms);
  }

  /** Checks that each node accepts mail, and that all mail arrives. */
  private void assertMailFlows(String name, long startNanos) throws Exception {
    try (LoadClient first = load("n1");
        LoadClient second = load("n2");
        LoadClient third = load("n3")) {
      for (LoadClient load : List.of(first, second, third)) {
        assertThat(load.await(ClusterRun.TIMEOUT)).as("failed messages, %s", name).isZero();
      }
    }
    long acceptedMillis = (System.nanoTime() - startNanos) / 1_000_000;
    run.deliveryLedger.awaitAllArrived(ClusterRun.TIMEOUT);
    System.err.printf(
        "%s: accepted after %d ms, delivered after %d ms%n",
        name, acceptedMillis, (System.nanoTime() - startNanos) / 1_000_000);
  }

  private LoadClient load(String node) {
    return LoadClient.start(
        LoadClient.Options.of(
                Map.of(node, run.cluster.node(node).smtp()), MESSAGES, MESSAGES, ++seed)
            .withMessageTimeMax(ClusterRun.TIMEOUT)
            .withReplyTimeout(ClusterRun.TIMEOUT),
        run.deliveryLedger);
  }

  private void noteFault() {
    NODES.forEach(run.deliveryLedger::pathFault);
  }

  /** Moves all groups away from these nodes. */
  private void drain(String... nodes) throws Exception {
    for (String node : nodes) {
      call(
          node,
          NodesGrpc.getDrainMethod(),
          DrainNodeRequest.newBuilder().setNode(node).setAuthor("ann").setReason("test").build());
    }
    awaitOnAllNodes(
        "other nodes lead all groups",
        status ->
            leaders(status).stream()
                .noneMatch(leader -> leader.isEmpty() || List.of(nodes).contains(leader)));
  }

  private void undrain(String... nodes) throws Exception {
    for (String node : nodes) {
      call(
          node,
          NodesGrpc.getUndrainMethod(),
          UndrainNodeRequest.newBuilder().setNode(node).setAuthor("ann").build());
    }
  }

  private <Q, R> R call(String node, MethodDescriptor<Q, R> method, Q request) throws Exception {
    try (AdminClient client = run.cluster.node(node).adminClient()) {
      return client.call(method, request, ClusterRun.TIMEOUT);
    }
  }

  private void awaitOnAllNodes(String what, Predicate<StatusResponse> condition) throws Exception {
    Await.until(
        ClusterRun.TIMEOUT, what, () -> NODES.stream().map(this::status).allMatch(condition));
  }

  private StatusResponse status(String node) {
    try {
      return run.cluster.status(run.cluster.node(node));
    } catch (UnreachableException e) {
      throw new AssertionError(e);
    }
  }

  private static Set<String> leaders(StatusResponse status) {
    return status.getGroupsList().stream().map(GroupStatus::getLeader).collect(Collectors.toSet());
  }

  private List<Long> terms(String node) {
    return status(node).getGroupsList().stream().map(GroupStatus::getTerm).toList();
  }

  private static List<String> sickNodes(StatusResponse status) {
    return status.getNodesList().stream()
        .filter(node -> node.getFaultsList().contains("link-cut"))
        .map(NodeStatus::getName)
        .sorted()
        .toList();
  }
}
