package io.mailraft.queue.shard.claim;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.link.DomainLimit;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.runtime.flow.Flow;
import io.mailraft.runtime.flow.Priority;
import io.mailraft.runtime.flow.Sender;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class NodeClaimsTest {
  @Test
  void i15_one_urgent_delivery_passes_a_small_limit_of_its_domain() {
    Lane bulk = new Lane("default", "example.com");
    Lane codes = new Lane("default", "example.com", new Flow(Sender.NONE, Priority.HIGH));
    DomainLimit.Builder limit =
        DomainLimit.newBuilder().setZone("default").setDomain("example.com");
    NodeClaims node = new NodeClaims();
    node.setWanted(Map.of("default", 100));
    node.updateLimits(List.of(limit.setClaims(0).build()));
    assertThat(node.room(codes)).isZero();
    node.updateLimits(List.of(limit.setClaims(20).build()));
    node.addClaims(bulk, 20);
    assertThat(node.room(codes)).isZero();
    node.updateLimits(List.of(limit.setClaims(2).build()));
    node.addClaims(bulk, -18);
    assertThat(node.room(bulk)).isZero();
    assertThat(node.room(codes)).isOne();
    node.addClaims(codes, 1);
    node.addClaims(bulk, -1);
    assertThat(node.room(codes)).isZero();
  }
}
