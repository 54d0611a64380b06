package io.mailraft.system.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.admin.NodeDrain;
import io.mailraft.api.admin.NodeStatus;
import io.mailraft.api.admin.StatusResponse;
import io.mailraft.ops.diagnose.TopCommand;
import org.junit.jupiter.api.Test;

class TopCommandTest {
  @Test
  void the_first_line_names_draining_nodes() {
    StatusResponse.Builder status =
        StatusResponse.newBuilder()
            .setCluster("shop")
            .setReady(true)
            .addNodes(NodeStatus.newBuilder().setName("n1").setLive(true));
    assertThat(TopCommand.headline(status.build())).endsWith("  shop: 1 of 1 nodes live, ready");
    status.addNodes(
        NodeStatus.newBuilder()
            .setName("n2")
            .setLive(true)
            .setDrain(NodeDrain.getDefaultInstance()));
    assertThat(TopCommand.headline(status.build()))
        .endsWith("  shop: 2 of 2 nodes live, draining: n2, ready");
  }
}
