package io.mailraft.system.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.admin.GroupStatus;
import io.mailraft.api.admin.NodeStatus;
import io.mailraft.api.admin.StatusResponse;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LoadClient;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.TestMessage;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.CommandResult;
import io.mailraft.system.cluster.UsesThreeNodes;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/** Drained nodes and added shards in a cluster of three, while mail flows. */
@UsesThreeNodes
@Order(Integer.MAX_VALUE) // Shards cannot be removed, so no other class can use the cluster.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ClusterChangeTest {
  private static final int MESSAGES = 600;

  private final ClusterRun run;

  ClusterChangeTest() throws Exception {
    run = ClusterRun.reuse("cluster-change", 3);
  }

  @AfterAll
  void stop() throws Exception {
    run.close();
  }

  private static NodeStatus node(StatusResponse status, String name) {
    return status.getNodesList().stream()
        .filter(each -> each.getName().equals(name))
        .findFirst()
        .orElseThrow();
  }

  private static boolean leads(StatusResponse status, String name) {
    return status.getGroupsList().stream().map(GroupStatus::getLeader).anyMatch(name::equals);
  }

  @Test
  void i2_i10_a_draining_node_completes_its_deliveries_and_gets_no_new_ones() throws Exception {
    NodeProcess drained = run.leader();
    NodeProcess other = run.follower();
    try (LoadClient load = run.load(MESSAGES, 41)) {
      run.awaitProgress(50);
      CommandResult result =
          CommandResult.of(other, "node", "drain", drained.id(), "--reason", "new disk");
      assertThat(result.text()).endsWith(drained.id() + " has drained, and can be stopped\n");
      assertThat(result.status()).isZero();
      assertThat(run.cluster.httpStatus(drained, "/readyz")).isEqualTo(503);

      // The node still accepts mail, and the other nodes deliver it.
      TestMessage message = TestMessage.of(7, 1, 1000, 2);
      run.accepted(drained, message);
      StatusResponse status = run.cluster.status(other);
      assertThat(leads(status, drained.id())).isFalse();
      assertThat(node(status, drained.id()).getDrain().getDeliveries()).isZero();

      assertThat(load.await(ClusterRun.TIMEOUT)).as("failed messages").isZero();
    }
    refusals(run, drained, other);

    assertThat(CommandResult.of(other, "node", "undrain", drained.id()).status()).isZero();
    assertThat(CommandResult.of(other, "node", "undrain", drained.id()).text())
        .isEqualTo(drained.id() + " was not draining\n");
    Await.until(
        ClusterRun.TIMEOUT,
        drained.id() + " serves the zone again",
        () ->
            CommandResult.of(other, "status")
                .text()
                .matches("(?s).*default .* %s:\\d.*".formatted(drained.id())));
    assertThat(run.cluster.httpStatus(drained, "/readyz")).isEqualTo(200);
    run.settle();
    run.assertReplicasEqual();
  }

  @Test
  @Order(Integer.MAX_VALUE)
  void i2_shards_are_added_while_the_control_leader_is_killed() throws Exception {
    NodeProcess leader = run.cluster.awaitLeader("control", ClusterRun.TIMEOUT);
    NodeProcess other =
        run.cluster.nodes().stream().filter(node -> node != leader).findFirst().orElseThrow();
    try (LoadClient load = run.load(MESSAGES, 43)) {
      run.awaitProgress(50);
      assertThat(CommandResult.of(other, "shard", "increase", "--to", "3", "--wait", "0s").text())
          .contains("shard-0");
      run.deliveryLedger.pathFault(leader.id());
      leader.kill();
      assertThat(CommandResult.of(other, "shard", "increase", "--to", "3").status()).isZero();
      run.cluster.startAll(ClusterRun.TIMEOUT);
      CommandResult all = CommandResult.of(leader, "shard", "increase", "--to", "3");
      assertThat(all.status()).as(all.text()).isZero();
      assertThat(all.text()).contains("shard-2");
      assertThat(CommandResult.of(leader, "shard", "increase", "--to", "2").text())
          .contains("cannot be reduced");
      CommandResult replicas = CommandResult.of(leader, "shard", "set-replicas", "3");
      assertThat(replicas.status()).as(replicas.text()).isZero();
      assertThat(replicas.text()).contains("n1,n2,n3");
      assertThat(load.await(ClusterRun.TIMEOUT)).as("failed messages").isZero();
    }
    run.settle();
    run.assertReplicasEqual();
  }

  /** One of three nodes drains. The last one that delivers is drained only by force. */
  private static void refusals(ClusterRun run, NodeProcess drained, NodeProcess other)
      throws Exception {
    NodeProcess last =
        run.cluster.nodes().stream()
            .filter(each -> each != drained && each != other)
            .findFirst()
            .orElseThrow();
    String[] drain = {"node", "drain", last.id(), "--reason", "test"};
    assertThat(CommandResult.of(drained, "node", "drain", "n9", "--reason", "test").text())
        .contains("unknown node n9; the nodes are n1, n2, n3");
    String[] second = {"node", "drain", other.id(), "--reason", "test", "--wait", "0s"};
    Await.until(
        ClusterRun.TIMEOUT,
        "the second node has drained, and must not be stopped",
        () -> {
          CommandResult result = CommandResult.of(other, second);
          assertThat(result.status()).as(result.text()).isEqualTo(1);
          return result
              .text()
              .contains(
                  "1 of the 3 nodes of control would be left, which is no majority; "
                      + drained.id()
                      + " drains too");
        });
    CommandResult refused = CommandResult.of(drained, drain);
    assertThat(refused.status()).isEqualTo(1);
    assertThat(refused.text()).contains("no other live node delivers for zone default");
    assertThat(CommandResult.of(other, "node", "undrain", other.id()).status()).isZero();
  }
}
