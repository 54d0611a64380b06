package io.mailraft.queue.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.queue.shard.row.DeliveryCounts;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.queue.store.Batch;
import io.mailraft.queue.store.MemoryStore;
import java.util.Map;
import org.junit.jupiter.api.Test;

class CountersTest {
  @Test
  void a_zone_does_not_look_empty_while_a_delivery_changes_its_state() {
    Counters counters = new Counters();
    Batch batch = new MemoryStore(ShardKeys.ALL).begin();
    Lane lane = new Lane("default", "example.net");
    counters.add(lane, Counters.State.DEFERRED, 1);
    counters.write(batch);

    counters.add(lane, Counters.State.DEFERRED, -1);
    assertThat(counters.zones()).isEqualTo(Map.of("default", new DeliveryCounts(0, 0, 1, 0)));
    counters.add(lane, Counters.State.QUEUED, 1);
    counters.write(batch);
    assertThat(counters.zones()).isEqualTo(Map.of("default", new DeliveryCounts(1, 0, 0, 0)));
  }
}
