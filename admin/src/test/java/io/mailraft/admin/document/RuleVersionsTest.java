package io.mailraft.admin.document;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.NodeAddresses;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.LoneQueue;
import io.mailraft.queue.Queue;
import io.mailraft.queue.control.NodeRecord;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@InTier(Tier.CLUSTER)
final class RuleVersionsTest {
  private static NodeRecord node(int number, boolean live, int rules) {
    return new NodeRecord(
        number,
        "n" + number,
        number,
        live ? 1 : 0,
        NodeAddresses.newBuilder().setReplyRules(rules).build());
  }

  private static int common(int newest, NodeRecord... nodes) {
    return RuleVersions.common(List.of(nodes), 1, newest);
  }

  @Test
  void the_cluster_uses_the_newest_version_that_every_live_node_has() {
    assertThat(common(2, node(1, true, 2), node(2, true, 1))).isEqualTo(1);
    assertThat(common(1, node(1, true, 2), node(2, true, 1))).isEqualTo(1);
    assertThat(common(2, node(1, true, 2), node(2, true, 2))).isEqualTo(2);
    assertThat(common(3, node(1, true, 3), node(2, true, 2), node(3, true, 3))).isEqualTo(2);
  }

  @Test
  void the_control_group_of_a_new_cluster_gets_the_version(@TempDir Path directory)
      throws Exception {
    try (Queue queue = LoneQueue.start(directory)) {
      Await.until(
          Duration.ofSeconds(30),
          "the version is known",
          () ->
              queue.cluster().node("n1").orElseThrow().addresses().getReplyRules()
                  == LoneQueue.REPLY_RULES);
    }
  }

  @Test
  void a_node_without_a_lease_does_not_count() {
    assertThat(common(2, node(1, true, 2), node(2, false, 1))).isEqualTo(2);
  }

  @Test
  void a_node_that_does_not_report_a_version_has_the_first_one() {
    assertThat(common(2, node(1, true, 2), node(2, true, 0))).isEqualTo(1);
  }
}
