package io.mailraft.torture;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.FreePorts;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeLauncher;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.torture.check.DisruptionLog;
import io.mailraft.torture.check.OutcomeLedger;
import io.mailraft.torture.plan.FaultKind;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

@InTier(Tier.MEMBERS)
class MembershipChangesTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @Test
  void a_node_joins_drains_is_reinstalled_and_is_removed() throws Exception {
    int unusedPort = FreePorts.free(1).getFirst();
    try (LocalCluster cluster =
        LocalCluster.create(LocalCluster.Options.of(2, unusedPort).withAdditionalNodes(1))) {
      cluster.startAll(TIMEOUT);
      MembershipChanges changes =
          new MembershipChanges(
              cluster,
              new OutcomeLedger(new DisruptionLog()),
              new NodeBuilds(NodeLauncher.script(), Optional.empty(), List.of("n1", "n2")),
              TIMEOUT,
              System.err::println);
      // The drain of one of two nodes would fail, because that node cannot be stopped.
      NodeProcess third = cluster.node("n3");
      for (FaultKind fault : List.of(FaultKind.JOIN, FaultKind.DRAIN, FaultKind.REINSTALL)) {
        changes.begin(fault, third);
        assertThat(changes.complete()).as(fault.label()).isEmpty();
        assertThat(cluster.nodes()).hasSize(3);
        cluster.awaitReady(third, TIMEOUT);
      }
      changes.begin(FaultKind.REMOVE, third);
      assertThat(changes.complete()).isEmpty();
      assertThat(cluster.nodes()).hasSize(2);
      assertThat(third.isAlive()).isFalse();
    }
  }
}
