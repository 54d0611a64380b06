package io.mailraft.system.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SessionPoint;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.TestMessage;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.CommandResult;
import io.mailraft.system.cluster.HttpCalls;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Two of five nodes are lost, and with them the majority of one of two shards. */
@InTier(Tier.MEMBERS)
class LostShardTest {

  private static final String SETTINGS = "delivery: { helo: \"${node}.example\", retry: [1h] }\n";

  private final AtomicBoolean defersMail = new AtomicBoolean(true);

  private SinkAction sink(SessionPoint point) {
    return defersMail.get() && point.stage() == SessionStage.RCPT
        ? SinkAction.reply("450 4.2.1 Come back later")
        : SinkAction.PROCEED;
  }

  @Test
  void i14_mail_flows_without_the_shard_and_the_documented_commands_recover_it() throws Exception {
    // Shard 0 is on n1, n2 and n3, shard 1 on n1, n4 and n5.
    try (ClusterRun run =
        ClusterRun.start(
            "lost-shard",
            5,
            this::sink,
            options -> options.withShards(2).withSettings(SETTINGS).withReplicas(3))) {
      LocalCluster cluster = run.cluster;
      NodeProcess node = cluster.node("n4");
      NodeProcess first = run.leader();
      for (int i = 0; i < 4; i++) {
        run.accepted(first, TestMessage.of(31, i, 1000, 1));
      }
      Await.until(
          ClusterRun.TIMEOUT, "n1 has the deferred mail", () -> deferred(cluster.node("n1")) == 4);
      assertThat(CommandResult.expect(1, node, "shard", "recover", "shard-0"))
          .contains("needs no recovery");
      defersMail.set(false);

      cluster.node("n2").kill();
      cluster.node("n3").kill();
      long killed = System.nanoTime();
      Await.until(
          ClusterRun.TIMEOUT,
          "shard-0 has no leader",
          () -> CommandResult.of(node, "shard", "list").text().contains("shard-0  unknown"));
      run.accepted(node, TestMessage.of(31, 4, 1000, 1));
      Await.until(ClusterRun.TIMEOUT, "new mail arrives", () -> run.messages() > 0);
      System.err.println("mail flows after " + Duration.ofNanos(System.nanoTime() - killed));
      Await.until(
          ClusterRun.TIMEOUT,
          "top shows the problem",
          () ->
              CommandResult.of(node, "top", "--once").text().contains("A part of the queue waits"));
      int number = 5;
      for (String name : List.of("n1", "n4", "n5")) {
        cluster.awaitReady(cluster.node(name), ClusterRun.TIMEOUT);
        run.accepted(cluster.node(name), TestMessage.of(31, number++, 1000, 1));
        run.accepted(cluster.node(name), TestMessage.of(31, number++, 1000, 1));
      }
      System.err.println(CommandResult.expect(1, node, "status"));

      assertThat(CommandResult.expect(1, node, "node", "remove", "n2", "--force"))
          .contains("mailraft shard recover shard-0");
      assertThat(
              CommandResult.expect(
                  1, node, "shard", "give-up", "shard-0", "--reason", "lost", "--yes"))
          .contains("a replica is left");
      assertThat(CommandResult.expect(2, node, "shard", "recover", "shard-0", "--reason", "lost"))
          .contains("Missing replicas: n2, n3", "replica of n1", "add --yes");
      System.err.println(
          CommandResult.expect(
              0, node, "shard", "recover", "shard-0", "--reason", "disks lost", "--yes"));
      assertThat(CommandResult.expect(0, node, "audit"))
          .contains("recover shard", "shard-0 from n1", "disks lost");
      for (String name : List.of("n2", "n3")) {
        CommandResult.expect(0, node, "node", "remove", name);
        cluster.removeMember(cluster.node(name));
      }

      CommandResult.expect(0, node, "message", "retry", "--reason", "test", "--yes");
      assertThat(run.settle().acceptedMessages()).isEqualTo(number);
      run.assertReplicasEqual();
      Await.until(
          ClusterRun.TIMEOUT,
          "a healthy cluster",
          () -> CommandResult.of(node, "status").status() == 0);
    }
  }

  private static long deferred(NodeProcess node) throws InterruptedException {
    try (HttpCalls http = new HttpCalls(node)) {
      return http.list("deferred/default", 10).size();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
