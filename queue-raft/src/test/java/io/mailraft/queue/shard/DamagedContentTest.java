package io.mailraft.queue.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.model.Chunk;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.row.ContentRow;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.queue.traffic.TrafficHistory;
import io.mailraft.replication.store.CorruptStoreException;
import io.mailraft.runtime.task.PeriodicTasks;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Damaged content in one replica. */
class DamagedContentTest {
  private static final MessageId ID = new MessageId(9, 0);
  private static final ByteString CONTENT = ByteString.copyFromUtf8("Subject: x\r\n\r\nbody\r\n");

  private final Shard shard =
      new Shard(
          0,
          "n1",
          TestShardSettings.of(
              Duration.ZERO, Duration.ofMinutes(1), Duration.ZERO, 1 << 20, Optional::empty),
          InstantSource.system(),
          new ControlStateMachine(),
          new TrafficHistory(),
          new PeriodicTasks());
  private final LocalGroup group = new LocalGroup((ShardStateMachine) shard.replicatedState());

  @BeforeEach
  void store() throws Exception {
    shard.bind(group);
    group
        .propose(
            Record.newBuilder()
                .setStoreMessage(
                    StoreMessage.newBuilder()
                        .setId(ID.toByteString())
                        .setBody(CONTENT)
                        .setBodyBytes(CONTENT.size())
                        .addRecipients(
                            Recipient.newBuilder().setSeq(1).setZone("z").setDomain("d.example")))
                .build())
        .get(60, TimeUnit.SECONDS);
  }

  @AfterEach
  void stop() {
    group.close();
  }

  @Test
  void i2_sound_content_is_served() {
    assertThat(shard.body(ID, 0)).hasValue(new Chunk(CONTENT, false));
    assertThat(group.takeStopReason()).isEmpty();
  }

  @Test
  void i2_changed_content_is_not_served_and_stops_the_replica() {
    byte[] row = ContentRow.of(ID, 0, new Chunk(CONTENT, false));
    row[5] ^= 1;
    group.overwrite(ShardKeys.BODY, ShardKeys.body(ID, 0), row);
    assertThatThrownBy(() -> shard.body(ID, 0))
        .isInstanceOf(CorruptStoreException.class)
        .hasMessageContaining(ID.toString())
        .hasMessageContaining("node rejoin");
    assertThat(group.takeStopReason()).get().isInstanceOf(CorruptStoreException.class);
  }
}
