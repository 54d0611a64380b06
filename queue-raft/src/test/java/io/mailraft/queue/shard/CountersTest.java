package io.mailraft.queue.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mailraft.api.log.Entry;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.row.DeliveryCounts;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.MemoryStore;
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
    counters.applied();

    counters.add(lane, Counters.State.DEFERRED, -1);
    assertThat(counters.zones()).isEqualTo(Map.of("default", new DeliveryCounts(0, 0, 1, 0)));
    counters.add(lane, Counters.State.QUEUED, 1);
    counters.write(batch);
    counters.applied();
    assertThat(counters.zones()).isEqualTo(Map.of("default", new DeliveryCounts(1, 0, 0, 0)));
  }

  @Test
  void a_zone_does_not_count_a_delivery_before_its_row_can_be_read() {
    MemoryStore store = new MemoryStore(ShardKeys.ALL);
    ShardStateMachine stateMachine = new ShardStateMachine(0);
    stateMachine.load(store);
    Entry.Builder entry = Entry.newBuilder();
    StoreMessage.Builder message = entry.addRecordsBuilder().getStoreMessageBuilder();
    message.setId(new MessageId(1, 0).toByteString()).setBody(ByteString.copyFromUtf8("x"));
    message
        .addRecipientsBuilder()
        .setSeq(1)
        .setAddress("a@example.net")
        .setZone("default")
        .setDomain("example.net");
    AppliedPosition at = new AppliedPosition(1, 1, 0);
    Batch batch = store.begin();

    stateMachine.apply(entry.build(), at, batch);
    assertThat(stateMachine.counters().zones()).isEmpty();

    store.commit(batch, at);
    stateMachine.applied(at);
    assertThat(stateMachine.counters().zones())
        .isEqualTo(Map.of("default", new DeliveryCounts(1, 0, 0, 0)));
  }
}
