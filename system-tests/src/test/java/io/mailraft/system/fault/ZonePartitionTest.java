package io.mailraft.system.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.admin.ApplyDocumentRequest;
import io.mailraft.api.admin.DocumentsGrpc;
import io.mailraft.api.client.AdminClient;
import io.mailraft.api.client.UnreachableException;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeEnvironment;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.RunsAlone;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.RecordingSink;
import io.mailraft.system.cluster.ZoneRun;
import io.mailraft.torture.faults.CleanupStack;
import io.mailraft.torture.faults.NodeNetwork;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A node that serves a zone cannot reach the other nodes, but can still reach the remote hosts. */
@InTier(Tier.ZONES)
@Needs(Prerequisite.NETWORK_NAMESPACES)
@RunsAlone
class ZonePartitionTest {
  private static final List<String> NODES = List.of("n1", "n2", "n3");

  private static boolean leaseExpired(LocalCluster cluster, NodeProcess observer, String name) {
    try {
      return cluster.status(observer).getNodesList().stream()
          .anyMatch(node -> node.getName().equals(name) && node.getEpoch() == 0);
    } catch (UnreachableException e) {
      return false;
    }
  }

  @Test
  void i5_an_isolated_node_stops_sending_and_another_node_takes_over() throws Exception {
    CleanupStack cleanupStack = new CleanupStack();
    try {
      NodeNetwork network = NodeNetwork.create(NODES);
      cleanupStack.push(network::close);
      RecordingSink sink = RecordingSink.on(network.address(), SinkScript.OBEDIENT);
      cleanupStack.push(sink::close);
      Map<String, NodeEnvironment> environments = new HashMap<>();
      for (String node : NODES) {
        environments.put(
            node,
            NodeEnvironment.DEFAULT.withNetwork(
                network.prefix(node), network.address(node), network.loopback(node)));
      }
      LocalCluster cluster =
          LocalCluster.create(
              LocalCluster.Options.of(NODES.size(), sink.port())
                  .withEnvironments(environments)
                  .withSettings(ClusterRun.QUICK_RETRY));
      cleanupStack.push(cluster::close);
      cluster.startAll(ClusterRun.TIMEOUT);
      String zone =
          "host: %s, port: %d, rate: 20/second, pool: [ { address: %s }, { address: %s } ]"
              .formatted(
                  network.address(), sink.port(), network.address("n1"), network.address("n2"));
      NodeProcess other = cluster.node("n2");
      try (AdminClient admin = other.adminClient()) {
        admin.call(
            DocumentsGrpc.getApplyDocumentMethod(),
            ApplyDocumentRequest.newBuilder()
                .setYaml("zones: { default: { " + zone + " } }")
                .setAuthor("test")
                .build(),
            ClusterRun.TIMEOUT);
      }
      try (SmtpClientSession session = SmtpClientSession.open(other.smtp(), ClusterRun.TIMEOUT)) {
        for (int n = 0; n < 20; n++) {
          ZoneRun.submit(session, "parted.example", 50);
        }
        session.quit();
      }
      String cut = network.address("n1");
      Await.until(
          ClusterRun.TIMEOUT,
          "both sources are used",
          () -> sink.sources("parted.example").size() == 2);
      network.cut("n1");
      Await.until(
          ClusterRun.TIMEOUT, "the lease has expired", () -> leaseExpired(cluster, other, "n1"));
      long expiredNanos = System.nanoTime();
      Await.until(ClusterRun.TIMEOUT, "all arrived", () -> sink.arrived("parted.example") >= 1000);
      network.heal();
      assertThat(
              sink.arrivals("parted.example").stream()
                  .filter(arrival -> arrival.source().equals(cut))
                  .filter(arrival -> arrival.atNanos() - expiredNanos > 0))
          .isEmpty();
    } finally {
      cleanupStack.close();
    }
  }
}
