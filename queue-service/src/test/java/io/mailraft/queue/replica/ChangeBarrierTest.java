package io.mailraft.queue.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.EntryBackup;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.Queue;
import io.mailraft.queue.QueueCluster;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.model.QueueException;
import io.mailraft.replication.TestTimeout;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@InTier(Tier.CLUSTER)
final class ChangeBarrierTest {
  private static final Namespace<String> COLORS =
      Namespace.ofText("colors", EntryBackup.BACKUP_OMITTED);

  @Test
  void i14_a_hung_or_stopped_node_does_not_block_changes(@TempDir Path directory) throws Exception {
    try (QueueCluster cluster =
        new QueueCluster(directory, 3, 1).leaseTerm(Duration.ofMinutes(1)).startAll()) {
      Queue author = cluster.queue(cluster.leader("control"));
      String sick = cluster.notLeading("control");
      AtomicInteger questions = new AtomicInteger();
      CompletableFuture<Void> recovered = new CompletableFuture<>();
      cluster
          .queue(sick)
          .changes()
          .addDerivedState(() -> {
            questions.incrementAndGet();
            recovered.join();
          });
      Map<String, String> derived = new ConcurrentHashMap<>();
      for (String node : cluster.running()) {
        Queue queue = cluster.queue(node);
        queue
            .changes()
            .addDerivedState(
                () -> derived.put(node, queue.entries().value(COLORS, "color").orElse("")));
      }

      change(author, "red");
      change(author, "green");
      assertThat(derived.values()).containsExactly("green", "green");
      assertThat(questions).as("only the first change waits for the hung node").hasValue(1);

      recovered.complete(null);
      TestTimeout.await(
          "the recovered node is asked again",
          () -> {
            author.changes().awaitAllNodes();
            return questions.get() > 1;
          });
      change(author, "blue");
      assertThat(derived.values()).containsExactly("blue", "blue", "blue");

      cluster.stop(sick);
      change(author, "white");
      assertThat(derived.values()).containsExactlyInAnyOrder("white", "white", "blue");
    }
  }

  @Test
  void i10_a_change_that_is_slow_on_all_nodes_does_not_disable_the_barrier(@TempDir Path directory)
      throws Exception {
    CompletableFuture<Void> slowHook = new CompletableFuture<>();
    try (QueueCluster cluster =
        new QueueCluster(directory, 3, 1).leaseTerm(Duration.ofMinutes(1)).startAll()) {
      Queue author = cluster.queue(cluster.leader("control"));
      Map<String, String> derived = new ConcurrentHashMap<>();
      for (String node : cluster.running()) {
        Queue queue = cluster.queue(node);
        queue
            .changes()
            .addDerivedState(
                () -> derived.put(node, queue.entries().value(COLORS, "color").orElse("")));
        queue.changes().addDerivedState(slowHook::join);
      }

      change(author, "red");
      change(author, "green");

      assertThat(derived.values()).containsExactly("green", "green", "green");
    } finally {
      slowHook.complete(null);
    }
  }

  private static void change(Queue author, String color) throws QueueException {
    author.entries().put(COLORS, "color", color);
    author.changes().awaitAllNodes();
  }
}
