package io.mailraft.queue.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mailraft.api.log.ClaimDeliveries;
import io.mailraft.api.log.CloseNotification;
import io.mailraft.api.log.DeliveryOperation;
import io.mailraft.api.log.DeliveryRef;
import io.mailraft.api.log.Entry;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.FenceNode;
import io.mailraft.api.log.NotificationKind;
import io.mailraft.api.log.NotificationRef;
import io.mailraft.api.log.OperationKind;
import io.mailraft.api.log.Outcome;
import io.mailraft.api.log.OutcomeKind;
import io.mailraft.api.log.Outcomes;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.RequeueDue;
import io.mailraft.api.log.StoreChunk;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.claim.ClaimOwner;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.queue.shard.row.OpenNotification;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.MemoryStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Open notifications: from the end of a delivery to the record that stores the notification. */
class NotificationTableTest {
  private static final Lane LANE = new Lane("bulk", "example.com");
  private static final long EPOCH = 7;
  private static final Envelope ENVELOPE =
      Envelope.newBuilder().setSender("ann@example.org").setNotify("FAILURE,DELAY").build();

  private final MemoryStore store = new MemoryStore(ShardKeys.ALL);
  private final ShardStateMachine stateMachine = new ShardStateMachine(0);
  private long nowMillis = 1_800_000_000_000L;
  private long index;
  private int messages;

  NotificationTableTest() {
    stateMachine.load(store);
    apply(
        Record.newBuilder()
            .setFence(FenceNode.newBuilder().setNode(1).setEpoch(EPOCH).setLive(true)));
  }

  private ApplyResult apply(Record.Builder... records) {
    AppliedPosition at = new AppliedPosition(1, ++index, nowMillis);
    Batch batch = store.begin();
    Entry.Builder entry = Entry.newBuilder();
    for (Record.Builder record : records) {
      entry.addRecords(record);
    }
    List<ApplyResult> results = stateMachine.apply(entry.build(), at, batch);
    store.commit(batch, at);
    stateMachine.applied(at);
    ShardInvariants.check(store, stateMachine);
    return results.getLast();
  }

  private MessageId newId() {
    return new MessageId(nowMillis << 20 | messages++, 0);
  }

  private static StoreMessage.Builder message(MessageId id, Envelope envelope, int recipients) {
    StoreMessage.Builder message =
        StoreMessage.newBuilder()
            .setId(id.toByteString())
            .setEnvelope(envelope)
            .setBody(ByteString.copyFromUtf8("Subject: x\r\n\r\n"))
            .setBodyBytes(14);
    for (int seq = 1; seq <= recipients; seq++) {
      message.addRecipients(
          Recipient.newBuilder()
              .setSeq(seq)
              .setAddress("r" + seq + "@example.com")
              .setZone(LANE.zone())
              .setDomain(LANE.domain()));
    }
    return message;
  }

  private MessageId store(Envelope envelope, int recipients) {
    MessageId id = newId();
    apply(Record.newBuilder().setStoreMessage(message(id, envelope, recipients)));
    return id;
  }

  private void attempt(MessageId id, OutcomeKind kind, int... seqs) {
    ClaimDeliveries.Builder claim = ClaimDeliveries.newBuilder().setNode(1).setEpoch(EPOCH);
    Outcomes.Builder outcomes = Outcomes.newBuilder().setNode(1).setEpoch(EPOCH);
    for (int seq : seqs) {
      claim.addDeliveries(new ClaimOwner(1, EPOCH, LANE, 0).ref(new DeliveryId(id, seq)));
      outcomes.addOutcomes(
          Outcome.newBuilder()
              .setId(id.toByteString())
              .setSeq(seq)
              .setKind(kind)
              .setReply("550 5.1.1 Unknown")
              .setDelayMillis(Duration.ofMinutes(10).toMillis()));
    }
    apply(Record.newBuilder().setClaim(claim), Record.newBuilder().setOutcomes(outcomes));
  }

  /** Returns the open notifications that are due, like the leader does. */
  private List<OpenNotification> due() {
    List<OpenNotification> due = new ArrayList<>();
    store.scan(
        ShardKeys.NOTIFICATION,
        ShardKeys.millis(0),
        ShardKeys.millis(nowMillis + 1),
        (key, value) -> {
          NotificationRef ref = ShardKeys.notification(key);
          List<Integer> seqs =
              NotificationTable.parse(MessageId.of(ref.getId()), value).getSeqsList();
          due.add(new OpenNotification(ref.toBuilder().setDeliveries(seqs.size()).build(), seqs));
          return true;
        });
    return due;
  }

  private static Record.Builder closing(MessageId id, NotificationRef ref) {
    return Record.newBuilder()
        .setStoreMessage(
            message(id, Envelope.newBuilder().setNotification(ref).setNotify("").build(), 1));
  }

  private boolean isOpen(MessageId id) {
    return MessageTable.find(id, store).isPresent();
  }

  @Test
  void i2_deliveries_that_fail_within_a_minute_share_a_notification() {
    MessageId id = store(ENVELOPE, 4);
    attempt(id, OutcomeKind.BOUNCED, 2);
    nowMillis += 59_000;
    attempt(id, OutcomeKind.EXPIRED, 1);
    attempt(id, OutcomeKind.DELIVERED, 3);
    assertThat(due()).isEmpty();
    nowMillis += 1_000;
    assertThat(due()).extracting(OpenNotification::seqs).containsExactly(List.of(2, 1));
    apply(closing(newId(), due().getFirst().ref()));
    assertThat(due()).isEmpty();
    // The last delivery makes its notification due at once.
    attempt(id, OutcomeKind.BOUNCED, 4);
    assertThat(due()).extracting(OpenNotification::seqs).containsExactly(List.of(4));
  }

  @Test
  void i2_a_message_stays_until_its_notification_is_stored_and_a_repeat_changes_nothing() {
    MessageId id = store(ENVELOPE, 1);
    attempt(id, OutcomeKind.BOUNCED, 1);
    assertThat(isOpen(id)).isTrue();
    NotificationRef ref = due().getFirst().ref();
    MessageId notification = newId();
    assertThat(apply(closing(notification, ref))).isInstanceOf(ApplyResult.Accepted.class);
    assertThat(isOpen(id)).isFalse();
    assertThat(isOpen(notification)).isTrue();
    Map<String, String> before = ShardInvariants.dump(store);
    assertThat(apply(closing(notification, ref))).isInstanceOf(ApplyResult.Refused.class);
    assertThat(apply(closing(newId(), ref))).isInstanceOf(ApplyResult.Refused.class);
    assertThat(ShardInvariants.dump(store)).isEqualTo(before);
  }

  @Test
  void i2_a_delivery_that_fails_while_the_notification_is_written_is_not_lost() {
    MessageId id = store(ENVELOPE, 3);
    attempt(id, OutcomeKind.BOUNCED, 1);
    // The clock of the writer is ahead of the timestamp of the next entry.
    nowMillis += NotificationTable.COLLECTING_MILLIS;
    NotificationRef written = due().getFirst().ref();
    nowMillis -= 1;
    attempt(id, OutcomeKind.BOUNCED, 2);
    nowMillis += 1;
    assertThat(apply(closing(newId(), written))).isInstanceOf(ApplyResult.Refused.class);
    assertThat(due()).extracting(OpenNotification::seqs).containsExactly(List.of(1, 2));
  }

  @Test
  void i13_further_failures_cannot_make_the_leader_write_a_notification_again() {
    MessageId id = store(ENVELOPE, 4);
    attempt(id, OutcomeKind.BOUNCED, 1);
    nowMillis += NotificationTable.COLLECTING_MILLIS;
    NotificationRef written = due().getFirst().ref();
    attempt(id, OutcomeKind.BOUNCED, 2);
    assertThat(apply(closing(newId(), written))).isInstanceOf(ApplyResult.Accepted.class);
    attempt(id, OutcomeKind.BOUNCED, 3);
    assertThat(due()).isEmpty();
    nowMillis += NotificationTable.COLLECTING_MILLIS;
    attempt(id, OutcomeKind.BOUNCED, 4);
    assertThat(due()).extracting(OpenNotification::seqs).containsExactly(List.of(2, 3), List.of(4));
    due().forEach(one -> apply(closing(newId(), one.ref())));
    assertThat(isOpen(id)).isFalse();
  }

  @Test
  void i3_a_notification_without_its_whole_content_is_neither_stored_nor_closed() {
    MessageId id = store(ENVELOPE, 1);
    attempt(id, OutcomeKind.BOUNCED, 1);
    NotificationRef ref = due().getFirst().ref();
    MessageId notification = newId();
    Record.Builder large = closing(notification, ref);
    large.getStoreMessageBuilder().clearBody().setChunks(2);
    Record.Builder chunk =
        Record.newBuilder()
            .setStoreChunk(StoreChunk.newBuilder().setId(notification.toByteString()));
    apply(chunk);
    assertThat(apply(large)).isInstanceOf(ApplyResult.Refused.class);
    assertThat(due()).hasSize(1);
    chunk.getStoreChunkBuilder().setNumber(1);
    apply(chunk);
    assertThat(apply(large)).isInstanceOf(ApplyResult.Accepted.class);
    assertThat(due()).isEmpty();
  }

  @Test
  void i9_a_notification_has_a_bounded_number_of_deliveries() {
    int failed = 2 * NotificationTable.DELIVERIES_MAX + 1;
    MessageId id = store(ENVELOPE, failed + 1);
    int[] seqs = new int[failed];
    for (int i = 0; i < failed; i++) {
      seqs[i] = i + 1;
    }
    attempt(id, OutcomeKind.BOUNCED, seqs);
    assertThat(due())
        .extracting(one -> one.seqs().size())
        .containsExactly(NotificationTable.DELIVERIES_MAX, NotificationTable.DELIVERIES_MAX);
    nowMillis += NotificationTable.COLLECTING_MILLIS;
    assertThat(due()).hasSize(3);
  }

  @Test
  void only_requested_notifications_are_opened() {
    attempt(store(ENVELOPE.toBuilder().setSender("").build(), 1), OutcomeKind.BOUNCED, 1);
    attempt(store(ENVELOPE.toBuilder().clearNotify().build(), 1), OutcomeKind.BOUNCED, 1);
    attempt(store(ENVELOPE, 1), OutcomeKind.DELIVERED, 1);
    MessageId id = newId();
    StoreMessage.Builder never = message(id, ENVELOPE, 1);
    never.getRecipientsBuilder(0).setNotify("NEVER");
    apply(Record.newBuilder().setStoreMessage(never));
    attempt(id, OutcomeKind.BOUNCED, 1);
    assertThat(due()).isEmpty();
    id = newId();
    StoreMessage.Builder success = message(id, ENVELOPE, 1);
    success.getRecipientsBuilder(0).setNotify("SUCCESS");
    apply(Record.newBuilder().setStoreMessage(success));
    attempt(id, OutcomeKind.DELIVERED, 1);
    assertThat(due())
        .extracting(one -> one.ref().getKind())
        .containsExactly(NotificationKind.RELAYED);
  }

  @Test
  void cancelled_deliveries_cause_a_notification_only_on_request() {
    for (boolean notify : new boolean[] {false, true}) {
      DeliveryRef ref =
          DeliveryRef.newBuilder().setId(store(ENVELOPE, 1).toByteString()).setSeq(1).build();
      apply(
          Record.newBuilder()
              .setOperation(
                  DeliveryOperation.newBuilder()
                      .setKind(OperationKind.CANCEL)
                      .setNotify(notify)
                      .addDeliveries(ref)));
      assertThat(due()).hasSize(notify ? 1 : 0);
    }
  }

  @Test
  void i2_open_deliveries_expire_at_their_deadline_but_not_those_in_an_attempt()
      throws InterruptedException {
    long deadline = nowMillis + 60_000;
    Envelope envelope =
        ENVELOPE.toBuilder().setSendAtMillis(0).setDeliverByMillis(deadline).build();
    MessageId id = store(envelope, 3);
    attempt(id, OutcomeKind.DEFERRED, 1);
    apply(
        Record.newBuilder()
            .setClaim(
                ClaimDeliveries.newBuilder()
                    .setNode(1)
                    .setEpoch(EPOCH)
                    .addDeliveries(new ClaimOwner(1, EPOCH, LANE, 0).ref(new DeliveryId(id, 2)))));
    DeadlineTask task =
        new DeadlineTask(
            store, () -> nowMillis, record -> apply(record) instanceof ApplyResult.Accepted);
    nowMillis = deadline - 1;
    task.run();
    assertThat(states(id))
        .containsExactly(
            DeliveryState.DELIVERY_DEFERRED, DeliveryState.QUEUED, DeliveryState.QUEUED);
    nowMillis = deadline;
    task.run();
    assertThat(states(id))
        .containsExactly(
            DeliveryState.END_EXPIRED, DeliveryState.QUEUED, DeliveryState.END_EXPIRED);
    apply(
        Record.newBuilder()
            .setOutcomes(
                Outcomes.newBuilder()
                    .setNode(1)
                    .setEpoch(EPOCH)
                    .addOutcomes(
                        Outcome.newBuilder()
                            .setId(id.toByteString())
                            .setSeq(2)
                            .setKind(OutcomeKind.RETURNED))));
    task.run();
    assertThat(states(id)).containsOnly(DeliveryState.END_EXPIRED);
  }

  private List<DeliveryState> states(MessageId id) {
    return IntStream.rangeClosed(1, 3)
        .mapToObj(seq -> DeliveryTable.find(new DeliveryId(id, seq), store).orElseThrow())
        .map(StoredDelivery::getState)
        .toList();
  }

  @Test
  void a_notification_that_cannot_be_sent_is_closed() {
    MessageId id = store(ENVELOPE, 1);
    attempt(id, OutcomeKind.BOUNCED, 1);
    apply(
        Record.newBuilder()
            .setCloseNotification(
                CloseNotification.newBuilder().setNotification(due().getFirst().ref())));
    assertThat(due()).isEmpty();
    assertThat(isOpen(id)).isFalse();
  }

  private void checkDelays(DelayCheckTask task) throws InterruptedException {
    task.run(nowMillis - Duration.ofHours(3).toMillis());
  }

  private DelayCheckTask delays() {
    return new DelayCheckTask(
        store,
        () -> Optional.of(Duration.ofHours(3)),
        () -> nowMillis,
        record -> apply(record) instanceof ApplyResult.Accepted);
  }

  @Test
  void i2_each_delay_is_reported_once_whichever_leader_checks() throws InterruptedException {
    MessageId waiting = store(ENVELOPE, 2);
    attempt(waiting, OutcomeKind.DELIVERED, 2);
    long sendAt = nowMillis + Duration.ofHours(5).toMillis();
    MessageId scheduled = store(ENVELOPE.toBuilder().setSendAtMillis(sendAt).build(), 1);
    DelayCheckTask first = delays();
    nowMillis += Duration.ofHours(3).toMillis() - 1;
    checkDelays(first);
    assertThat(due()).isEmpty();
    nowMillis += 1;
    checkDelays(first);
    assertThat(due()).hasSize(1);
    assertThat(due().getFirst().ref().getKind()).isEqualTo(NotificationKind.DELAYED);
    assertThat(due().getFirst().seqs()).containsExactly(1);
    apply(closing(newId(), due().getFirst().ref()));
    checkDelays(delays());
    assertThat(due()).isEmpty();

    nowMillis = sendAt;
    apply(
        Record.newBuilder()
            .setRequeue(
                RequeueDue.newBuilder()
                    .addDeliveries(
                        DeliveryRef.newBuilder().setId(scheduled.toByteString()).setSeq(1))));
    nowMillis += Duration.ofHours(3).toMillis() - 1;
    checkDelays(delays());
    assertThat(due()).isEmpty();
    nowMillis += 1;
    checkDelays(delays());
    assertThat(due()).extracting(one -> MessageId.of(one.ref().getId())).containsExactly(scheduled);
  }

  @Test
  void i2_i8_every_failed_delivery_is_in_exactly_one_stored_notification() {
    for (long seed = 1; seed <= 20; seed++) {
      Random random = new Random(seed);
      Map<String, Integer> reported = new HashMap<>();
      int failed = 0;
      MessageId id = store(ENVELOPE, 30);
      List<Record.Builder> sent = new ArrayList<>();
      for (int seq = 1; seq <= 30; seq++) {
        boolean bounces = random.nextBoolean();
        failed += bounces ? 1 : 0;
        attempt(id, bounces ? OutcomeKind.BOUNCED : OutcomeKind.DELIVERED, seq);
        nowMillis += random.nextInt(30_000);
        for (OpenNotification one : due()) {
          if (random.nextInt(3) > 0) {
            sent.add(closing(newId(), one.ref()));
            record(sent.getLast(), one.seqs(), reported);
          }
        }
        if (!sent.isEmpty() && random.nextInt(3) == 0) {
          // A record that was applied before, or the late one of an earlier leader.
          record(sent.get(random.nextInt(sent.size())), List.of(0), reported);
        }
      }
      for (OpenNotification one : due()) {
        record(closing(newId(), one.ref()), one.seqs(), reported);
      }
      assertThat(reported).as("seed %d", seed).hasSize(failed);
      assertThat(reported.values()).as("seed %d", seed).allMatch(count -> count == 1);
      assertThat(isOpen(id)).isFalse();
    }
  }

  private void record(Record.Builder closing, List<Integer> seqs, Map<String, Integer> reported) {
    if (apply(closing) instanceof ApplyResult.Accepted) {
      seqs.forEach(seq -> reported.merge("delivery " + seq, 1, Integer::sum));
    }
  }
}
