package io.mailraft.queue.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.NodeAddresses;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.runtime.memory.HeapShare;
import java.util.List;
import org.junit.jupiter.api.Test;

class ShardFactoryTest {
  private static NodeRecord node(long heapBytes) {
    return new NodeRecord(
        1, "n1", 1, 0, NodeAddresses.newBuilder().setHeapBytes(heapBytes).build());
  }

  @Test
  void i9_the_smallest_known_heap_limits_the_domains_even_if_its_node_is_down() {
    assertThat(ShardFactory.smallestHeap(List.of(node(0), node(1 << 20), node(1L << 40))))
        .isEqualTo(1 << 20);
    assertThat(ShardFactory.smallestHeap(List.of(node(1L << 40)))).isEqualTo(HeapShare.heapBytes());
  }
}
