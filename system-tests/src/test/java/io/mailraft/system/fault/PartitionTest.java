package io.mailraft.system.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.client.UnreachableException;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LoadClient;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeEnvironment;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.demo.cluster.TestMessage;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.torture.faults.NodeNetwork;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Network partitions between nodes. Clients and the sink can still reach all nodes. */
@InTier(Tier.FAULT)
@Needs(Prerequisite.NETWORK_NAMESPACES)
class PartitionTest {
  private static final int MESSAGES = 400;
  private static final String SETTINGS = ClusterRun.QUICK_RETRY + "queue: { submitTimeout: 2s }\n";

  private NodeNetwork network;

  @BeforeEach
  void create() throws Exception {
    network = NodeNetwork.create(List.of("n1", "n2", "n3"));
  }

  @AfterEach
  void remove() throws Exception {
    if (network != null) {
      network.close();
    }
  }

  private LocalCluster.Options options(LocalCluster.Options options) {
    Map<String, NodeEnvironment> environments = new HashMap<>();
    for (String node : network.nodes()) {
      environments.put(
          node,
          NodeEnvironment.DEFAULT.withNetwork(
              network.prefix(node), network.address(node), network.loopback(node)));
    }
    return options.withEnvironments(environments).withSettings(SETTINGS);
  }

  private ClusterRun start(String name) throws Exception {
    return ClusterRun.start(name, 3, SinkScript.OBEDIENT, network.address(), this::options);
  }

  @Test
  void i1_i5_an_isolated_leader_accepts_no_messages_and_the_others_continue() throws Exception {
    try (ClusterRun run = start("partition-leader")) {
      NodeProcess oldLeader = run.leader();
      try (LoadClient load = run.load(MESSAGES, 31)) {
        run.deliveryLedger.awaitAccepted(50, ClusterRun.TIMEOUT);
        run.deliveryLedger.pathFault(oldLeader.id());
        network.cut(oldLeader.id());
        // The isolated leader cannot commit, so its successor accepts all further messages.
        int cut = run.deliveryLedger.acceptedMessages();
        NodeProcess successor = otherLeader(run, oldLeader);
        run.deliveryLedger.awaitAccepted(cut + 50, ClusterRun.TIMEOUT);
        run.awaitLeaseExpiry(successor, oldLeader);
        assertRefused(run, oldLeader);
        run.deliveryLedger.pathFault(oldLeader.id());
        network.heal();
        assertThat(load.await(ClusterRun.TIMEOUT)).as("failed messages").isZero();
      }
      // The old leader reports that it is ready until it knows the new leader.
      Await.until(
          ClusterRun.TIMEOUT, oldLeader.id() + " is a follower", () -> follows(run, oldLeader));
      run.cluster.awaitReady(oldLeader, ClusterRun.TIMEOUT);
      run.accepted(oldLeader, TestMessage.of(32, 2, 1000, 2));
      run.settle();
      run.assertReplicasEqual();
    }
  }

  private static boolean follows(ClusterRun run, NodeProcess node) {
    try {
      return run.cluster.status(node).getGroupsList().stream()
          .noneMatch(group ->
              group.getName().equals(ClusterRun.SHARD)
                  && (group.getLeader().isEmpty() || group.getLeader().equals(node.id())));
    } catch (UnreachableException e) {
      return false;
    }
  }

  private static NodeProcess otherLeader(ClusterRun run, NodeProcess oldLeader) throws Exception {
    NodeProcess[] found = new NodeProcess[1];
    Await.until(
        ClusterRun.TIMEOUT,
        "another node than " + oldLeader.id() + " is the leader",
        () -> {
          try {
            found[0] = run.cluster.awaitLeader(ClusterRun.SHARD, ClusterRun.TIMEOUT);
          } catch (TimeoutException e) {
            throw new AssertionError(e);
          }
          return found[0] != oldLeader;
        });
    return found[0];
  }

  private static void assertRefused(ClusterRun run, NodeProcess isolated) throws Exception {
    TestMessage refused = TestMessage.of(32, 1, 1000, 2);
    run.deliveryLedger.planned(refused);
    try (SmtpClientSession session = run.session(isolated)) {
      assertThat(session.submit(refused))
          .isInstanceOfSatisfying(
              SmtpClientSession.Submitted.Refused.class,
              answer -> assertThat(answer.reply().code()).isEqualTo(451));
    }
    // The message can still reach the leader after the network is restored.
    run.deliveryLedger.inDoubt(refused);
  }

  @Test
  void i2_no_message_is_lost_while_packets_are_dropped_in_one_direction() throws Exception {
    try (ClusterRun run = start("partition-one-way")) {
      NodeProcess leader = run.leader();
      NodeProcess follower = run.follower();
      try (LoadClient load = run.load(MESSAGES, 33)) {
        run.deliveryLedger.awaitAccepted(50, ClusterRun.TIMEOUT);
        run.deliveryLedger.pathFault(leader.id());
        network.oneWay(leader.id(), follower.id());
        run.awaitProgress(80);
        run.deliveryLedger.pathFault(leader.id());
        network.heal();
        network.oneWay(follower.id(), leader.id());
        run.awaitProgress(80);
        run.deliveryLedger.pathFault(leader.id());
        network.heal();
        assertThat(load.await(ClusterRun.TIMEOUT)).as("failed messages").isZero();
      }
      run.settle();
      run.assertReplicasEqual();
    }
  }

  @Test
  void i2_no_message_is_lost_with_packet_loss_and_50_ms_latency() throws Exception {
    try (ClusterRun run = start("partition-loss")) {
      NodeProcess leader = run.leader();
      try (LoadClient load = run.load(MESSAGES, 34)) {
        run.deliveryLedger.awaitAccepted(50, ClusterRun.TIMEOUT);
        run.deliveryLedger.pathFault(leader.id());
        network.delay(leader.id(), 50);
        network.loss(leader.id(), 20);
        run.awaitProgress(100);
        run.deliveryLedger.pathFault(leader.id());
        network.heal();
        assertThat(load.await(ClusterRun.TIMEOUT)).as("failed messages").isZero();
      }
      run.settle();
      run.assertReplicasEqual();
    }
  }
}
