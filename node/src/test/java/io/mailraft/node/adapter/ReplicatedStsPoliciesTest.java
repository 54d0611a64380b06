package io.mailraft.node.adapter;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.link.Explain;
import io.mailraft.api.link.Explained;
import io.mailraft.delivery.tls.StsPolicyStore.Stored;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.LoneQueue;
import io.mailraft.queue.Queue;
import io.mailraft.queue.QueueCluster;
import io.mailraft.queue.control.NodeAssignment;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@InTier(Tier.CLUSTER)
final class ReplicatedStsPoliciesTest {
  private static final String POLICY =
      "version: STSv1\nmode: enforce\nmx: mx.example\nmax_age: %d\n";

  private Instant now = Instant.parse("2026-12-01T00:00:00Z");

  private static final class NoDelivery implements Queue.Host {
    @Override
    public void onAssignment(NodeAssignment assignment) {
      // Nothing to apply.
    }

    @Override
    public boolean isAssignmentApplied() {
      return true;
    }

    @Override
    public CompletableFuture<Explained> explain(Explain question) {
      return CompletableFuture.completedFuture(Explained.getDefaultInstance());
    }
  }

  @Test
  void i10_policies_are_the_same_for_all_readers_until_they_expire(@TempDir Path directory)
      throws Exception {
    try (Queue queue = LoneQueue.open(directory)) {
      queue.start(_ -> {}, new NoDelivery());
      QueueCluster.awaitStart(queue);
      ReplicatedStsPolicies policies = new ReplicatedStsPolicies(queue.entries(), () -> now);
      Stored day = new Stored("1a", POLICY.formatted(86_400), now);
      Stored week = new Stored("2b", POLICY.formatted(604_800).replace("\n", "\r\n"), now);
      policies.write("day.example", day);
      policies.write("week.example", week);
      ReplicatedStsPolicies other = new ReplicatedStsPolicies(queue.entries(), () -> now);
      assertThat(other.read("day.example")).contains(day);
      assertThat(other.read("week.example")).contains(week);
      assertThat(other.read("none.example")).isEmpty();

      String text = POLICY.formatted(86_400) + "x: y\n".repeat(2_000);
      policies.write("long.example", new Stored("4d", text, now));
      assertThat(policies.read("long.example")).as("a policy of 10 kB").isEmpty();
      String wide = POLICY.formatted(86_400) + "x: " + "€".repeat(4_000);
      policies.write("wide.example", new Stored("5e", wide, now));
      assertThat(policies.read("wide.example").isPresent()).as("a policy of 12 kB").isFalse();

      now = now.plus(Duration.ofDays(2));
      policies.write("new.example", new Stored("3c", POLICY.formatted(60), now));
      assertThat(policies.read("day.example")).isEmpty();
      assertThat(policies.read("week.example")).contains(week);
    }
  }
}
