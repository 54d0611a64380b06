package io.mailraft.node.adapter;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.NodeAddresses;
import io.mailraft.queue.control.NodeRecord;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Which missing and duplicate addresses make a node sick. */
class AddressFaultsTest {
  private static final long LATER = AddressFaults.MOVE_MAX.toNanos();
  private static final String PUBLIC = "192.0.2.10";
  private static final String BRIDGE = "172.17.0.2";

  private static NodeAddresses has(String machine, String... sources) {
    return NodeAddresses.newBuilder().setNetworkId(machine).addAllSources(List.of(sources)).build();
  }

  private static NodeAddresses lacks(String machine, String address) {
    return has(machine).toBuilder().addAbsentSources(address).build();
  }

  private static Map<String, NodeRecord> nodes(NodeAddresses own, NodeAddresses other) {
    return Map.of(
        "n1", new NodeRecord(0, "n1", 1, 1, own), "n2", new NodeRecord(1, "n2", 1, 2, other));
  }

  private static AddressFaults lasting(NodeAddresses own, NodeAddresses other, String... ofPools) {
    AddressFaults faults = new AddressFaults("n1", _ -> true);
    faults.review(nodes(own, other), Set.of(ofPools), 0);
    faults.review(nodes(own, other), Set.of(ofPools), LATER);
    return faults;
  }

  @Test
  void i14_a_missing_address_is_a_fault_unless_it_floats() {
    assertThat(lasting(lacks("a", PUBLIC), has("b")).missing())
        .contains("this machine lacks 192.0.2.10");
    assertThat(lasting(lacks("a", PUBLIC), has("b", PUBLIC)).missing()).isEmpty();
    assertThat(lasting(lacks("a", PUBLIC), lacks("b", PUBLIC)).missing()).isEmpty();
  }

  @Test
  void i14_a_duplicate_is_a_fault_unless_it_is_normal() {
    assertThat(lasting(has("a", PUBLIC), has("b", PUBLIC)).duplicate())
        .contains("another machine also has 192.0.2.10 (node n2)");
    assertThat(lasting(has("a", BRIDGE), has("b", BRIDGE), BRIDGE).duplicate()).isPresent();
    assertThat(lasting(has("a", BRIDGE), has("b", BRIDGE)).duplicate()).isEmpty();
    assertThat(lasting(has("a", PUBLIC), has("a", PUBLIC), PUBLIC).duplicate()).isEmpty();
    assertThat(lasting(has("a", "127.0.0.1"), has("b", "127.0.0.1")).duplicate()).isEmpty();
  }

  @Test
  void i14_an_address_that_moves_is_no_duplicate() {
    Map<String, NodeRecord> both = nodes(has("a", PUBLIC), has("b", PUBLIC));
    AddressFaults faults = new AddressFaults("n1", _ -> true);
    faults.review(both, Set.of(), 0);
    faults.review(both, Set.of(), LATER - 1);
    assertThat(faults.duplicate()).isEmpty();

    AddressFaults afterDeath = new AddressFaults("n1", _ -> false);
    afterDeath.review(both, Set.of(), 0);
    afterDeath.review(both, Set.of(), LATER);
    assertThat(afterDeath.duplicate()).isEmpty();
  }
}
