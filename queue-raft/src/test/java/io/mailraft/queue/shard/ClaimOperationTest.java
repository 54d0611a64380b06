package io.mailraft.queue.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mailraft.api.log.ClaimDeliveries;
import io.mailraft.api.log.DeliveryOperation;
import io.mailraft.api.log.DeliveryRef;
import io.mailraft.api.log.Entry;
import io.mailraft.api.log.FenceNode;
import io.mailraft.api.log.OperationKind;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.claim.ClaimOwner;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.MemoryStore;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Operations that meet a claim, another operation, or the time of scheduled mail. */
class ClaimOperationTest {
  private static final Lane LANE = new Lane("bulk", "example.com");
  private static final long NOW_MILLIS = 1_800_000_000_000L;
  private static final DeliveryId DELIVERY = new DeliveryId(new MessageId(NOW_MILLIS << 20, 0), 1);

  private final MemoryStore store = new MemoryStore(ShardKeys.ALL);
  private final ShardStateMachine stateMachine = new ShardStateMachine(0);
  private long index;

  private void apply(Record.Builder record) {
    AppliedPosition at = new AppliedPosition(1, ++index, NOW_MILLIS);
    Batch batch = store.begin();
    stateMachine.apply(Entry.newBuilder().addRecords(record).build(), at, batch);
    store.commit(batch, at);
    stateMachine.applied(at);
    ShardInvariants.check(store, stateMachine);
  }

  private void fence(boolean live) {
    apply(
        Record.newBuilder().setFence(FenceNode.newBuilder().setNode(1).setEpoch(1).setLive(live)));
  }

  @Test
  void i2_mail_that_is_released_before_its_time_waits_for_this_time() {
    stateMachine.load(store);
    StoreMessage.Builder message =
        StoreMessage.newBuilder()
            .setId(DELIVERY.message().toByteString())
            .setBody(ByteString.copyFromUtf8("x"));
    message.getEnvelopeBuilder().setSendAtMillis(NOW_MILLIS + 1000);
    message
        .addRecipientsBuilder()
        .setSeq(1)
        .setAddress("r1@example.com")
        .setZone(LANE.zone())
        .setDomain(LANE.domain());
    apply(Record.newBuilder().setStoreMessage(message));
    for (OperationKind kind : List.of(OperationKind.HOLD, OperationKind.RELEASE)) {
      apply(
          Record.newBuilder()
              .setOperation(
                  DeliveryOperation.newBuilder().setKind(kind).addDeliveries(LANE.ref(DELIVERY))));
    }
    assertThat(store.get(ShardKeys.DUE, ShardKeys.due(NOW_MILLIS + 1000, DELIVERY))).isPresent();
  }

  @ParameterizedTest
  @CsvSource({
    "CANCEL, MOVE, CANCELLED",
    "CANCEL, HOLD, CANCELLED",
    "BOUNCE, HOLD, BOUNCED",
    "HOLD, MOVE, HELD",
    "MOVE, HOLD, HELD",
    "HOLD, CANCEL, CANCELLED",
    "BOUNCE, CANCEL, CANCELLED",
    "MOVE, MOVE, QUEUED",
    "HOLD, RETRY, HELD",
    "HOLD, RELEASE, QUEUED",
    "RELEASE, HOLD, HELD",
    "CANCEL, RELEASE, CANCELLED",
    "BOUNCE, RELEASE, BOUNCED"
  })
  void i10_only_a_release_after_a_hold_lets_stopped_mail_leave(
      OperationKind first, OperationKind second, String state) {
    stateMachine.load(store);
    StoreMessage.Builder message =
        StoreMessage.newBuilder()
            .setId(DELIVERY.message().toByteString())
            .setBody(ByteString.copyFromUtf8("x"));
    // The second recipient keeps the message open.
    for (int seq = 1; seq <= 2; seq++) {
      message.addRecipients(
          Recipient.newBuilder()
              .setSeq(seq)
              .setAddress("r" + seq + "@example.com")
              .setZone(LANE.zone())
              .setDomain(LANE.domain()));
    }
    apply(Record.newBuilder().setStoreMessage(message));
    fence(true);
    DeliveryRef ref = new ClaimOwner(1, 1, LANE, 0).ref(DELIVERY);
    apply(
        Record.newBuilder()
            .setClaim(ClaimDeliveries.newBuilder().setNode(1).setEpoch(1).addDeliveries(ref)));

    for (OperationKind kind : List.of(first, second)) {
      apply(
          Record.newBuilder()
              .setOperation(
                  DeliveryOperation.newBuilder()
                      .setKind(kind)
                      .setZone(kind == OperationKind.MOVE ? "other" : "")
                      .addDeliveries(ref)));
    }
    fence(false);

    assertThat(DeliveryTable.find(DELIVERY, store).orElseThrow().getState().name()).endsWith(state);
  }
}
