package io.mailraft.queue.shard;

import static io.mailraft.queue.model.OwnerFilter.ALL;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mailraft.api.log.AddClusterEvent;
import io.mailraft.api.log.ClusterEventKind;
import io.mailraft.api.log.DeliveryOperation;
import io.mailraft.api.log.DeliveryRef;
import io.mailraft.api.log.DkimChoice;
import io.mailraft.api.log.DkimKey;
import io.mailraft.api.log.DropUploads;
import io.mailraft.api.log.Entry;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.ForgetKeys;
import io.mailraft.api.log.IdempotencyKey;
import io.mailraft.api.log.OperationKind;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.RescheduleDeliveries;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.api.log.TrimHistory;
import io.mailraft.queue.model.AccountDirectory;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.OwnerFilter;
import io.mailraft.queue.model.RequestKey;
import io.mailraft.queue.shard.TimelineReader.Position;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.EndedRow;
import io.mailraft.queue.shard.row.HistoryTotals;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.MemoryStore;
import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.Table;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Retention of the history of ended messages by time and by size. */
class HistoryRetentionTest {
  private static final Duration REMEMBER = Duration.ofHours(1);
  private static final Duration KEEP = Duration.ofDays(7);
  private static final long HOUR = Duration.ofHours(1).toMillis();

  private final ShardStateMachine stateMachine = new ShardStateMachine(0);
  private final MemoryStore store = new MemoryStore(ShardKeys.ALL);
  private long nowMillis = 1_000_000_000_000L;
  private long index;

  /** Account of the next messages. */
  private String account = "";

  HistoryRetentionTest() {
    stateMachine.load(store);
  }

  private HistoryRetention retention(long bytesMax) {
    return retention(bytesMax, Optional::empty);
  }

  private HistoryRetention retention(long bytesMax, Supplier<Optional<UnreadEvents>> unread) {
    return new HistoryRetention(
        store,
        stateMachine::historyBytes,
        new ShardSettings(
            REMEMBER,
            Duration.ofMinutes(1),
            KEEP,
            () -> bytesMax,
            Optional::empty,
            unread,
            () -> Long.MAX_VALUE,
            node -> Set.of(),
            account -> 1,
            () -> AccountDirectory.NONE,
            Optional::empty,
            () -> 1));
  }

  private void apply(Record.Builder... records) {
    Entry.Builder entry = Entry.newBuilder().setStampMillis(nowMillis);
    Stream.of(records).forEach(entry::addRecords);
    AppliedPosition at = new AppliedPosition(1, ++index, nowMillis);
    Batch batch = store.begin();
    stateMachine.apply(entry.build(), at, batch);
    store.commit(batch, at);
    stateMachine.applied(at);
  }

  /** Stores a message and cancels it. */
  private void end(int number, int recipients) {
    store(number, recipients);
    apply(operation(OperationKind.CANCEL, number, recipients));
  }

  private static Record.Builder operation(OperationKind kind, int number, int recipients) {
    ByteString id = new MessageId(number, 0).toByteString();
    DeliveryOperation.Builder operation =
        DeliveryOperation.newBuilder().setKind(kind).setReason("by the operator");
    for (int seq = 1; seq <= recipients; seq++) {
      operation.addDeliveriesBuilder().setId(id).setSeq(seq);
    }
    return Record.newBuilder().setOperation(operation);
  }

  private void store(int number, int recipients) {
    ByteString id = new MessageId(number, 0).toByteString();
    StoreMessage.Builder message =
        StoreMessage.newBuilder()
            .setId(id)
            .setEnvelope(
                Envelope.newBuilder().setSender("a@example.com").setUser(account).addTags("t"))
            .setBody(ByteString.copyFromUtf8("x"));
    for (int seq = 1; seq <= recipients; seq++) {
      message.addRecipients(
          Recipient.newBuilder()
              .setSeq(seq)
              .setAddress("r" + seq + "@example.com")
              .setZone("default")
              .setDomain("example.com"));
    }
    apply(Record.newBuilder().setStoreMessage(message));
  }

  /** Applies records until nothing is left to remove. Returns the number of records. */
  private int trim(HistoryRetention retention) {
    int records = 0;
    for (Optional<TrimHistory> next = retention.next(nowMillis, nowMillis);
        next.isPresent();
        next = retention.next(nowMillis, nowMillis)) {
      apply(Record.newBuilder().setTrimHistory(next.get()));
      retention.done();
      assertThat(++records).as("records").isLessThan(1_000);
    }
    return records;
  }

  private int rows(Table table) {
    int[] rows = {0};
    store.scan(
        table,
        ShardKeys.FIRST,
        new byte[] {-1, -1, -1, -1, -1, -1, -1, -1, -1},
        (k, v) -> ++rows[0] > 0);
    return rows[0];
  }

  @Test
  void a_timeline_is_kept_for_the_configured_time_and_then_removed_completely() {
    HistoryRetention retention = retention(Long.MAX_VALUE);
    end(1, 2);
    nowMillis += KEEP.toMillis();
    end(2, 1);
    assertThat(trim(retention)).isZero();
    assertThat(rows(ShardKeys.TIMELINE_EXPIRY)).isEqualTo(2);
    nowMillis += 1;
    assertThat(trim(retention)).isEqualTo(1);
    assertThat(rows(ShardKeys.TIMELINE_EXPIRY)).isEqualTo(1);
    assertThat(rows(ShardKeys.ENDED_MESSAGE)).isEqualTo(1);
    assertThat(rows(ShardKeys.DELIVERY)).isEqualTo(1);
    assertThat(rows(ShardKeys.EVENT)).isEqualTo(1);
    nowMillis += KEEP.toMillis() + 1;
    trim(retention);
    for (Table table :
        new Table[] {
          ShardKeys.ENDED_MESSAGE,
          ShardKeys.TIMELINE_EXPIRY,
          ShardKeys.ACCOUNT_HISTORY,
          ShardKeys.ENDED_EXPIRY,
          ShardKeys.DELIVERY,
          ShardKeys.EVENT,
          ShardKeys.EVENT_STREAM,
          ShardKeys.SEARCH_INDEX
        }) {
      assertThat(rows(table)).as("rows of %s", table.name()).isZero();
    }
    assertThat(stateMachine.historyBytes()).isZero();
  }

  @Test
  void events_that_a_reader_needs_are_kept_with_their_timelines_up_to_a_size() {
    for (int number = 1; number <= 600; number++) {
      nowMillis += 1_000;
      end(number, 1);
    }
    // Two entries for each message: its acceptance and its end.
    Position after = new Position(200, 0);
    long[] bytesMax = {stateMachine.historyBytes()};
    HistoryRetention retention =
        retention(1, () -> Optional.of(new UnreadEvents(after, bytesMax[0])));
    assertThat(trim(retention)).as("the history is larger than its limit").isPositive();
    assertThat(rows(ShardKeys.TIMELINE_EXPIRY)).as("messages that ended later").isEqualTo(501);
    nowMillis += KEEP.toMillis() + 1;
    trim(retention);
    assertThat(rows(ShardKeys.TIMELINE_EXPIRY)).as("they are too old, but needed").isEqualTo(501);
    TimelineReader reader = new TimelineReader(store);
    assertThat(reader.readStream(after, Position.END, 2_000, ALL))
        .satisfies(range -> assertThat(range.gap()).isFalse())
        .satisfies(range -> assertThat(range.references()).hasSize(1_000));
    bytesMax[0] /= 4;
    trim(retention);
    assertThat(rows(ShardKeys.TIMELINE_EXPIRY)).isBetween(1, 150);
    assertThat(reader.readStream(after, Position.END, 2_000, ALL).gap()).isTrue();
  }

  @Test
  void i13_the_events_of_an_open_message_do_not_displace_the_newest_timelines_of_others() {
    long bytesMax = 1 << 20;
    store(1, 100);
    for (int i = 0; stateMachine.historyBytes() <= 2 * bytesMax; i++) {
      apply(operation(i % 2 == 0 ? OperationKind.HOLD : OperationKind.RELEASE, 1, 100));
    }
    HistoryRetention retention = retention(bytesMax);
    for (int number = 2; number <= 200; number++) {
      nowMillis += 1_000;
      Position read = new Position(index + 1, -1);
      end(number, 1);
      trim(retention);
      assertThat(new TimelineReader(store).message(new MessageId(number, 0))).isPresent();
      assertThat(new TimelineReader(store).readStream(read, Position.END, 10, ALL).references())
          .hasSize(2);
    }
    assertThat(rows(ShardKeys.TIMELINE_EXPIRY)).as("older ones are removed").isBetween(64, 80);
    nowMillis += KEEP.toMillis() + 1;
    trim(retention);
    assertThat(rows(ShardKeys.TIMELINE_EXPIRY)).isZero();
  }

  /** Ends a number of messages of an account, one a second. */
  private void endMany(String owner, int first, int count) {
    account = owner;
    for (int number = first; number < first + count; number++) {
      nowMillis += 1_000;
      end(number, 1);
    }
  }

  private long kept(int first, int count) {
    return IntStream.range(first, first + count)
        .filter(number -> new TimelineReader(store).message(new MessageId(number, 0)).isPresent())
        .count();
  }

  @Test
  void i15_the_largest_account_loses_its_timelines_and_only_its_readers_get_a_gap() {
    Position start = new Position(1, -1);
    endMany("small", 1, 20);
    endMany("large", 100, 600);
    endMany("medium", 1_000, 80);
    long bytesMax = stateMachine.historyBytes() / 2;
    trim(retention(bytesMax));
    assertThat(stateMachine.historyBytes()).isBetween(bytesMax * 9 / 10, bytesMax);
    assertThat(kept(1, 20) + kept(1_000, 80)).isEqualTo(100);
    assertThat(kept(100, 300)).as("its oldest").isZero();
    assertThat(kept(500, 200)).as("its newest").isEqualTo(200);
    TimelineReader reader = new TimelineReader(store);
    TimelineReader.Range small =
        reader.readStream(start, Position.END, 100, OwnerFilter.of("small"));
    assertThat(small.references()).hasSize(40);
    assertThat(small.gap()).isFalse();
    assertThat(reader.hasGap(start, OwnerFilter.of("large"))).isTrue();
    assertThat(reader.hasGap(start, ALL)).isTrue();
    assertThat(reader.hasGap(small.end(), ALL)).isFalse();

    trim(retention(bytesMax * 2 / 5));
    assertThat(kept(1, 20)).isEqualTo(20);
    assertThat(kept(1_000, 80)).as("large accounts get equal shares").isBetween(50L, 65L);
    assertThat(kept(100, 600)).isBetween(50L, 65L);
  }

  @Test
  void i15_open_messages_and_cluster_events_of_one_account_displace_nothing_of_another() {
    endMany("small", 1, 200);
    long bytesMax = 4 * stateMachine.historyBytes();
    account = "open";
    store(500, 100);
    for (int i = 0; stateMachine.historyBytes() <= 2 * bytesMax; i++) {
      apply(operation(i % 2 == 0 ? OperationKind.HOLD : OperationKind.RELEASE, 500, 100));
    }
    for (int i = 0; i < 300; i++) {
      nowMillis += 1;
      apply(
          Record.newBuilder()
              .setClusterEvent(
                  AddClusterEvent.newBuilder()
                      .setKind(ClusterEventKind.LATE_UNSUBSCRIBE)
                      .setAccountId("noisy")
                      .setText("x".repeat(1_000))));
    }
    trim(retention(bytesMax));
    assertThat(kept(1, 200)).isEqualTo(200);
    assertThat(HistoryTotals.read(store, "noisy").getBytes()).isBetween(1L, bytesMax / 2);
  }

  @Test
  void i15_unread_events_of_a_small_account_stay_when_those_of_a_large_one_exceed_their_size() {
    endMany("small", 1, 20);
    endMany("large", 100, 600);
    UnreadEvents unread = new UnreadEvents(Position.START, stateMachine.historyBytes() / 2);
    trim(retention(1, () -> Optional.of(unread)));
    assertThat(kept(1, 20)).isEqualTo(20);
    assertThat(kept(100, 600)).isBetween(250L, 300L);
  }

  @Test
  void i13_a_delivery_that_is_rescheduled_very_often_has_few_events() {
    store(1, 1);
    MessageId id = new MessageId(1, 0);
    for (int i = 1; i <= 100; i++) {
      apply(
          Record.newBuilder()
              .setReschedule(
                  RescheduleDeliveries.newBuilder()
                      .addDeliveries(DeliveryRef.newBuilder().setId(id.toByteString()).setSeq(1))
                      .setSendAtMillis(nowMillis + i * HOUR)));
    }
    assertThat(DeliveryTable.find(new DeliveryId(id, 1), store).orElseThrow().getNextMillis())
        .isEqualTo(nowMillis + 100 * HOUR);
    assertThat(rows(ShardKeys.EVENT)).isEqualTo(TimelineTable.RESCHEDULED_EVENTS_MAX);
    apply(operation(OperationKind.CANCEL, 1, 1));
    TimelineReader reader = new TimelineReader(store);
    assertThat(reader.events(id, reader.message(id).orElseThrow(), Position.START, 100))
        .last()
        .matches(event -> event.details().getCut());
  }

  @Test
  void a_reader_that_has_all_events_gets_no_gap_when_they_are_removed() {
    end(1, 300);
    TimelineReader reader = new TimelineReader(store);
    TimelineReader.Range first = reader.readStream(Position.START, Position.END, 200, ALL);
    TimelineReader.Range rest = reader.readStream(first.end(), Position.END, 200, ALL);
    assertThat(rest.references()).hasSize(101);
    nowMillis += KEEP.toMillis() + 1;
    trim(retention(Long.MAX_VALUE));
    assertThat(reader.hasGap(rest.end(), ALL)).isFalse();
    assertThat(reader.hasGap(first.end(), ALL)).isTrue();
  }

  @Test
  void a_position_is_found_by_time() {
    TimelineReader reader = new TimelineReader(store);
    assertThat(reader.positionAt(0)).isEmpty();
    long start = nowMillis;
    for (int number = 1; number <= 50; number++) {
      nowMillis += 1_000;
      store(number, 1);
      apply(Record.newBuilder().setDropUploads(DropUploads.getDefaultInstance()));
    }
    for (int number = 1; number <= 50; number++) {
      for (long millis : new long[] {start + number * 1_000L, start + number * 1_000L - 999}) {
        Position position = reader.positionAt(millis).orElseThrow();
        assertThat(reader.readStream(position, Position.END, 1, ALL).references())
            .extracting(TimelineReader.EventRef::message)
            .containsExactly(new MessageId(number, 0));
      }
    }
    assertThat(reader.positionAt(0)).isEqualTo(reader.positionAt(start));
    assertThat(reader.positionAt(nowMillis + 1)).isEmpty();
  }

  @Test
  void a_message_with_very_many_events_is_removed_in_several_records() {
    int recipients = 3;
    store(1, recipients);
    for (int i = 0; i < TimelineTable.EVENTS_MAX; i++) {
      apply(operation(i % 2 == 0 ? OperationKind.HOLD : OperationKind.RELEASE, 1, recipients));
    }
    apply(operation(OperationKind.CANCEL, 1, recipients));
    end(2, 1);
    assertThat(rows(ShardKeys.EVENT)).isEqualTo(recipients * (TimelineTable.EVENTS_MAX + 1) + 1);
    nowMillis += KEEP.toMillis() + 1;
    HistoryRetention retention = retention(Long.MAX_VALUE);
    int before = rows(ShardKeys.EVENT);
    for (Optional<TrimHistory> next = retention.next(nowMillis, nowMillis);
        next.isPresent();
        next = retention.next(nowMillis, nowMillis)) {
      apply(Record.newBuilder().setTrimHistory(next.get()));
      retention.done();
      assertThat(before - rows(ShardKeys.EVENT)).isBetween(0, next.get().getLimit());
      before = rows(ShardKeys.EVENT);
    }
    assertThat(rows(ShardKeys.EVENT)).isZero();
    assertThat(rows(ShardKeys.TIMELINE_EXPIRY)).isZero();
    assertThat(stateMachine.historyBytes()).isZero();
  }

  @Test
  void dkim_keys_are_removed_when_the_message_ends() {
    apply(
        Record.newBuilder()
            .setStoreMessage(
                StoreMessage.newBuilder()
                    .setId(new MessageId(1, 0).toByteString())
                    .setEnvelope(
                        Envelope.newBuilder()
                            .setSender("a@example.com")
                            .setDkim(DkimChoice.newBuilder().addKeys(DkimKey.getDefaultInstance())))
                    .addRecipients(
                        Recipient.newBuilder()
                            .setSeq(1)
                            .setAddress("r@example.com")
                            .setZone("default")
                            .setDomain("example.com"))));
    apply(
        Record.newBuilder()
            .setOperation(
                DeliveryOperation.newBuilder()
                    .setKind(OperationKind.CANCEL)
                    .addDeliveries(
                        DeliveryRef.newBuilder()
                            .setId(new MessageId(1, 0).toByteString())
                            .setSeq(1))));
    Envelope kept = TimelineTable.findEnded(new MessageId(1, 0), store).orElseThrow().getEnvelope();
    assertThat(kept.getSender()).isEqualTo("a@example.com");
    assertThat(kept.hasDkim()).isFalse();
  }

  @Test
  void
      with_too_many_bytes_the_oldest_timelines_go_yet_their_ids_are_remembered_for_as_long_as_promised() {
    for (int number = 1; number <= 400; number++) {
      nowMillis += 1_000;
      end(number, 1);
    }
    long bytesMax = stateMachine.historyBytes() / 2;
    HistoryRetention retention = retention(bytesMax);
    assertThat(trim(retention)).isPositive();
    assertThat(stateMachine.historyBytes())
        .isLessThanOrEqualTo(bytesMax)
        .isGreaterThan(bytesMax / 3);
    int kept = rows(ShardKeys.TIMELINE_EXPIRY);
    assertThat(kept).isBetween(50, 200);
    assertThat(rows(ShardKeys.EVENT_STREAM)).as("the stream keeps pace").isEqualTo(2 * kept);
    assertThat(rows(ShardKeys.ENDED_MESSAGE)).as("remembered ids").isEqualTo(400);
    assertThat(rows(ShardKeys.ENDED_EXPIRY)).isEqualTo(400 - kept);
    assertThat(TimelineTable.findEnded(new MessageId(1, 0), store).map(EndedRow::isBare))
        .contains(true);
    assertThat(TimelineTable.findEnded(new MessageId(400, 0), store).map(EndedRow::isBare))
        .contains(false);
    nowMillis += HOUR + 1;
    trim(retention);
    assertThat(rows(ShardKeys.ENDED_MESSAGE)).isEqualTo(kept);
    assertThat(rows(ShardKeys.ENDED_EXPIRY)).isZero();
  }

  @Test
  void all_of_many_messages_with_the_same_end_time_are_removed() {
    for (int number = 1; number <= 1_203; number++) {
      end(number, number % 7 == 0 ? 3 : 1);
    }
    nowMillis += KEEP.toMillis() + 1;
    HistoryRetention retention = retention(Long.MAX_VALUE);
    assertThat(trim(retention)).isBetween(2, 10);
    assertThat(
            rows(ShardKeys.TIMELINE_EXPIRY)
                + rows(ShardKeys.ENDED_MESSAGE)
                + rows(ShardKeys.EVENT_STREAM)
                + rows(ShardKeys.EVENT))
        .isZero();
    assertThat(stateMachine.historyBytes()).isZero();
  }

  /** Database whose history is removed just before the event stream is read. */
  private ReadView trimmedMeanwhile() {
    return new ReadView() {
      @Override
      public Optional<byte[]> get(Table table, byte[] key) {
        return store.get(table, key);
      }

      @Override
      public void scan(Table table, byte[] from, byte[] to, Visitor visitor) {
        nowMillis += KEEP.toMillis() + 1;
        trim(retention(Long.MAX_VALUE));
        store.scan(table, from, to, visitor);
      }

      @Override
      public void scanDown(Table table, byte[] from, byte[] to, Visitor visitor) {
        store.scanDown(table, from, to, visitor);
      }
    };
  }

  @Test
  void a_reader_of_the_stream_gets_a_gap_if_events_were_removed_before_they_were_read() {
    end(1, 1);
    end(2, 1);
    Position read = new Position(1, 0);
    TimelineReader.Range before = new TimelineReader(store).readStream(read, Position.END, 10, ALL);
    assertThat(before.references()).hasSize(3);
    assertThat(before.gap()).isFalse();
    assertThat(new TimelineReader(trimmedMeanwhile()).readStream(read, Position.END, 10, ALL).gap())
        .isTrue();
    assertThat(new TimelineReader(store).readStream(read, Position.END, 10, ALL).gap()).isTrue();
    assertThat(new TimelineReader(store).readStream(Position.START, Position.END, 10, ALL).gap())
        .isFalse();
  }

  @Test
  void idempotency_keys_are_removed_a_day_after_their_message_and_no_scan_starts_before_them() {
    for (int number = 1; number <= 1_003; number++) {
      apply(
          Record.newBuilder()
              .setStoreMessage(
                  StoreMessage.newBuilder()
                      .setId(new MessageId(number, 0).toByteString())
                      .setIdempotency(
                          IdempotencyKey.newBuilder()
                              .setHash(ByteString.copyFrom(ShardKeys.millis(number))))
                      .addRecipients(
                          Recipient.newBuilder().setSeq(1).setZone("z").setDomain("d"))));
    }
    HistoryRetention retention = retention(Long.MAX_VALUE);
    nowMillis += HistoryRetention.KEYS_REMEMBERED.toMillis();
    assertThat(retention.nextKeys(nowMillis, nowMillis)).as("not older than a day").isEmpty();
    nowMillis += 1;
    long from = 0;
    for (Optional<ForgetKeys> next = retention.nextKeys(nowMillis, nowMillis);
        next.isPresent();
        next = retention.nextKeys(nowMillis, nowMillis)) {
      assertThat(next.get().getFromMillis()).isGreaterThanOrEqualTo(from);
      from = next.get().getFromMillis();
      apply(Record.newBuilder().setForgetKeys(next.get()));
      retention.keysDone();
    }
    assertThat(from).isPositive();
    assertThat(rows(ShardKeys.IDEMPOTENCY_KEY) + rows(ShardKeys.IDEMPOTENCY_EXPIRY)).isZero();
  }

  @Test
  void an_idempotency_key_with_extra_days_outlives_later_keys() {
    for (int number = 1; number <= 2; number++) {
      RequestKey key = RequestKey.of("", "key" + number, new byte[RequestKey.BYTES]);
      apply(
          Record.newBuilder()
              .setStoreMessage(
                  StoreMessage.newBuilder()
                      .setId(new MessageId(number, 0).toByteString())
                      .setIdempotency(key.withExtraDays(number == 1 ? 2 : 0).record())
                      .addRecipients(
                          Recipient.newBuilder().setSeq(1).setZone("z").setDomain("d"))));
    }
    HistoryRetention retention = retention(Long.MAX_VALUE);
    for (int remaining : new int[] {1, 1, 0}) {
      nowMillis += HistoryRetention.KEYS_REMEMBERED.toMillis() + 1;
      retention
          .nextKeys(nowMillis, nowMillis)
          .ifPresent(keys -> apply(Record.newBuilder().setForgetKeys(keys)));
      retention.keysDone();
      assertThat(rows(ShardKeys.IDEMPOTENCY_KEY)).isEqualTo(remaining);
    }
  }

  @Test
  void a_new_leader_removes_nothing_twice() {
    end(1, 1);
    nowMillis += KEEP.toMillis() + 1;
    assertThat(trim(retention(Long.MAX_VALUE))).isEqualTo(1);
    assertThat(trim(retention(Long.MAX_VALUE))).isZero();
    end(2, 1);
    nowMillis += KEEP.toMillis() + 1;
    assertThat(trim(retention(Long.MAX_VALUE))).isEqualTo(1);
    assertThat(rows(ShardKeys.TIMELINE_EXPIRY)).isZero();
  }
}
