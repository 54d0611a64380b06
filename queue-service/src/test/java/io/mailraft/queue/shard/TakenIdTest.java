package io.mailraft.queue.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mailraft.api.link.Refused.Reason;
import io.mailraft.api.log.DeliveryOperation;
import io.mailraft.api.log.Entry;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.OperationKind;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.StoreChunk;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.api.log.TrimHistory;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.queue.QueueCluster;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.row.EndedRow;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.FormatLevel;
import io.mailraft.replication.store.MemoryStore;
import org.junit.jupiter.api.Test;

/** A shard confirms a repeated record, but no other message with the same id. */
class TakenIdTest {
  private static final long NOW = 1_000_000_000_000L;
  private static final MessageId ID = new MessageId(1, 0);

  private final ShardStateMachine stateMachine = new ShardStateMachine(0);
  private final MemoryStore store = new MemoryStore(ShardKeys.ALL);
  private long index;

  TakenIdTest() {
    stateMachine.load(store);
  }

  @Test
  void i1_the_id_of_an_open_message_is_taken() {
    assertConfirmed(message(NOW, 0));
    assertConfirmed(message(NOW, 0));
    assertTaken(message(NOW + 1, 0));
  }

  @Test
  void i1_the_id_of_an_ended_message_is_taken() {
    assertConfirmed(message(NOW, 0));
    cancel();
    assertThat(TimelineTable.findEnded(ID, store)).isPresent();

    assertConfirmed(message(NOW, 0));
    assertTaken(message(NOW + 1, 0));
  }

  @Test
  void i1_the_id_of_a_message_without_its_timeline_is_taken_also_for_a_node_with_a_slow_clock() {
    assertConfirmed(message(NOW - 10, 0));
    cancel();
    TrimHistory.Builder trim = TrimHistory.newBuilder().setLimit(100);
    trim.addTimelinesBuilder().setBeforeMillis(NOW + 1);
    assertConfirmed(Record.newBuilder().setTrimHistory(trim));
    assertThat(TimelineTable.findEnded(ID, store).orElseThrow()).matches(EndedRow::isBare);

    assertConfirmed(message(NOW - 10, 0));
    assertTaken(message(NOW - 20, 0));
    assertTaken(message(NOW + 1, 0));
  }

  @Test
  void i1_a_row_of_format_level_1_takes_the_id_from_the_end_of_its_message() {
    Batch batch = store.begin();
    batch.put(
        ShardKeys.ENDED_MESSAGE,
        ShardKeys.message(ID),
        StoredMessage.newBuilder().setEndedMillis(NOW).build().toByteArray());
    store.commit(batch, new AppliedPosition(1, ++index, NOW));

    assertConfirmed(message(NOW - 1, 0));
    assertTaken(message(NOW + 1, 0));
  }

  @Test
  void i3_a_message_does_not_get_the_content_of_an_interrupted_upload() {
    assertConfirmed(chunk(0, "first"));
    assertConfirmed(chunk(1, "second"));
    assertConfirmed(chunk(0, "first"));

    assertTaken(chunk(0, "other"));
    assertTaken(message(NOW, 0));
    assertTaken(message(NOW, 1));
  }

  private void cancel() {
    DeliveryOperation.Builder cancel = DeliveryOperation.newBuilder().setKind(OperationKind.CANCEL);
    cancel.addDeliveriesBuilder().setId(ID.toByteString()).setSeq(1);
    assertConfirmed(Record.newBuilder().setOperation(cancel));
  }

  private void assertConfirmed(Record.Builder record) {
    assertThat(apply(record)).isInstanceOf(ApplyResult.Accepted.class);
  }

  private void assertTaken(Record.Builder record) {
    assertThat(apply(record))
        .isInstanceOfSatisfying(
            ApplyResult.Refused.class,
            refused -> assertThat(refused.reason()).isEqualTo(Reason.BUSY));
  }

  private ApplyResult apply(Record.Builder record) {
    AppliedPosition at = new AppliedPosition(1, ++index, NOW, new FormatLevel(2, 0, "test"));
    Batch batch = store.begin();
    Entry entry = Entry.newBuilder().setStampMillis(NOW).addRecords(record).build();
    ApplyResult result = stateMachine.apply(entry, at, batch).getFirst();
    store.commit(batch, at);
    stateMachine.applied(at);
    return result;
  }

  private static Record.Builder message(long acceptedMillis, int chunks) {
    return Record.newBuilder()
        .setStoreMessage(
            StoreMessage.newBuilder()
                .setId(ID.toByteString())
                .setEnvelope(Envelope.newBuilder().setAcceptedMillis(acceptedMillis))
                .setBody(ByteString.copyFromUtf8(chunks == 0 ? "x" : ""))
                .setChunks(chunks)
                .addAllRecipients(QueueCluster.recipients(1)));
  }

  private static Record.Builder chunk(int number, String content) {
    return Record.newBuilder()
        .setStoreChunk(
            StoreChunk.newBuilder()
                .setId(ID.toByteString())
                .setNumber(number)
                .setBody(ByteString.copyFromUtf8(content)));
  }
}
