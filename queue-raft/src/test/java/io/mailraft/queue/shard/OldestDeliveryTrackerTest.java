package io.mailraft.queue.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mailraft.api.log.ClaimDeliveries;
import io.mailraft.api.log.DeliveryOperation;
import io.mailraft.api.log.DeliveryRef;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.FenceNode;
import io.mailraft.api.log.OperationKind;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.RequeueDue;
import io.mailraft.api.log.RerouteDeliveries;
import io.mailraft.api.log.RescheduleDeliveries;
import io.mailraft.api.log.ReturnClaims;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.StoredClaim;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.row.AgeHistogram;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.MemoryStore;
import io.mailraft.replication.store.RocksMemory;
import io.mailraft.replication.store.RocksStore;
import io.mailraft.replication.store.Store;
import io.mailraft.replication.store.Table;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Age of the oldest delivery of a zone. */
class OldestDeliveryTrackerTest {
  private static final long START = 1_700_000_000_000L;

  private final AgeHistogram ages = new AgeHistogram();
  private final ArrayDeque<Runnable> counts = new ArrayDeque<>();
  private final OldestDeliveryTracker tracker = new OldestDeliveryTracker(0, counts::add);

  private static MessageId at(long millis) {
    return new MessageId(millis << 20, 0);
  }

  @Test
  void the_oldest_counts_until_it_is_gone() {
    ages.add("z", START, 1);
    ages.add("z", START, 1);
    ages.add("z", START + 60_000, 1);
    ages.add("y", START + 30_000, 1);
    ages.add("z", START, -1);
    assertThat(ages.oldest().get("z")).isBetween(START - 1024, START);
    ages.add("z", START, -1);
    assertThat(ages.oldest().get("z")).isBetween(START + 60_000 - 1024, START + 60_000);
    ages.add("z", START + 60_000, -1);
    assertThat(ages.oldest()).containsOnlyKeys("y");
  }

  @Test
  void the_age_of_a_backlog_of_days_is_exact_to_a_thousandth() {
    Random random = new Random(1);
    ArrayDeque<Long> waiting = new ArrayDeque<>();
    long now = START;
    for (int i = 0; i < 200_000; i++) {
      now += random.nextInt(5_000);
      ages.add("z", now, 1);
      waiting.add(now);
      if (random.nextInt(3) == 0) {
        ages.add("z", waiting.remove(), -1);
      }
    }
    for (; !waiting.isEmpty(); ages.add("z", waiting.remove(), -1)) {
      long oldest = ages.oldest().getOrDefault("z", Long.MAX_VALUE);
      assertThat(oldest).isLessThanOrEqualTo(waiting.peek());
      assertThat(waiting.peek() - oldest)
          .isLessThanOrEqualTo(Math.max(1024, (now - START) / (AgeHistogram.STEPS_MAX / 2)));
    }
    assertThat(ages.oldest()).isEmpty();
  }

  private static DeliveryId delivery(long millis) {
    return new DeliveryId(at(millis), 1);
  }

  private static void put(Store store, Table table, byte[] key, byte[] value) {
    Batch batch = store.begin();
    batch.put(table, key, value);
    store.commit(batch, new AppliedPosition(1, store.applied().index() + 1, 1));
  }

  /** Adds a queued, a claimed and a deferred delivery. The queued one is the oldest. */
  private static void fill(Store store) {
    put(
        store,
        ShardKeys.READY,
        ShardKeys.ready(new Lane("z", "d"), delivery(START)),
        ShardKeys.NONE);
    put(
        store,
        ShardKeys.CLAIM,
        ShardKeys.delivery(delivery(START + 60_000)),
        StoredClaim.newBuilder().setZone("z").setDomain("d").build().toByteArray());
    put(
        store,
        ShardKeys.DUE,
        ShardKeys.due(START, delivery(START + 120_000)),
        ShardKeys.lane(new Lane("y", "d")));
  }

  @Test
  void changes_during_the_count_are_included_and_the_age_is_unknown_until_the_end() {
    MemoryStore store = new MemoryStore(ShardKeys.ALL);
    fill(store);
    assertThat(tracker.oldest()).isEmpty();
    tracker.load(store);
    tracker.add("z", START, -1);
    tracker.add("y", START + 120_000, -1);
    tracker.add("x", START + 180_000, 1);
    assertThat(tracker.oldest()).isEmpty();
    counts.remove().run();
    assertThat(tracker.oldest().orElseThrow()).containsOnlyKeys("z", "x");
    assertThat(tracker.oldest().orElseThrow().get("z"))
        .isBetween(START + 60_000 - 1024, START + 60_000);
    tracker.add("z", START + 60_000, -1);
    assertThat(tracker.oldest().orElseThrow()).containsOnlyKeys("x");
  }

  @Test
  void a_deep_queue_is_counted_page_by_page() {
    MemoryStore store = new MemoryStore(ShardKeys.ALL);
    int rows = 2 * DeliveryAgeScan.PAGE_ROWS + 10;
    Batch batch = store.begin();
    for (int i = 0; i < rows; i++) {
      batch.put(
          ShardKeys.READY,
          ShardKeys.ready(new Lane("z", "d"), delivery(START + i * 2048L)),
          ShardKeys.NONE);
    }
    store.commit(batch, new AppliedPosition(1, 1, 1));
    tracker.load(store);
    for (int i = 0; i < rows - 1; i++) {
      tracker.add("z", START + i * 2048L, -1);
    }
    counts.remove().run();
    long last = START + (rows - 1) * 2048L;
    assertThat(tracker.oldest().orElseThrow().get("z")).isBetween(last - rows * 4L, last);
    tracker.add("z", last, -1);
    assertThat(tracker.oldest()).hasValue(Map.of());
  }

  @Test
  void a_new_count_cancels_the_previous_one() {
    MemoryStore store = new MemoryStore(ShardKeys.ALL);
    fill(store);
    tracker.load(store);
    tracker.add("z", START, -1);
    MemoryStore installed = new MemoryStore(ShardKeys.ALL);
    put(
        installed,
        ShardKeys.DUE,
        ShardKeys.due(START, delivery(START)),
        ShardKeys.lane(new Lane("w", "d")));
    tracker.load(installed);
    counts.remove().run();
    assertThat(tracker.oldest()).isEmpty();
    counts.remove().run();
    assertThat(tracker.oldest().orElseThrow()).containsOnlyKeys("w");
  }

  @Test
  void the_age_is_unknown_after_an_invalid_row_until_the_next_load() {
    MemoryStore store = new MemoryStore(ShardKeys.ALL);
    fill(store);
    byte[] strange = {'z', 0, 'z', 0, 1};
    put(store, ShardKeys.READY, strange, ShardKeys.NONE);
    tracker.load(store);
    counts.remove().run();
    tracker.add("z", START, 1);
    assertThat(tracker.oldest()).isEmpty();
    Batch batch = store.begin();
    batch.delete(ShardKeys.READY, strange);
    store.commit(batch, new AppliedPosition(1, 9, 1));
    tracker.load(store);
    counts.remove().run();
    assertThat(tracker.oldest().orElseThrow()).containsOnlyKeys("z", "y");
  }

  @Test
  void a_database_that_is_closed_ends_the_count(@TempDir Path directory) throws Exception {
    try (RocksMemory memory = new RocksMemory(RocksMemory.BYTES_MIN)) {
      RocksStore store = RocksStore.open(directory.resolve("db"), ShardKeys.ALL, memory);
      Batch batch = store.begin();
      for (int i = 0; i < 20 * DeliveryAgeScan.PAGE_ROWS; i++) {
        batch.put(
            ShardKeys.READY,
            ShardKeys.ready(new Lane("z", "d"), delivery(START + i)),
            ShardKeys.NONE);
      }
      store.commit(batch, new AppliedPosition(1, 1, 1));
      tracker.load(store);
      Thread counting = Thread.ofPlatform().start(counts.remove());
      tracker.load(store);
      store.close();
      counting.join();
      counts.remove().run();
      assertThat(tracker.oldest()).isEmpty();
    }
  }

  @Test
  void rows_of_messages_that_were_to_be_sent_later_count_from_then() {
    MemoryStore store = new MemoryStore(ShardKeys.ALL);
    Lane soon = new Lane("soon", "d");
    put(
        store,
        ShardKeys.DUE,
        ShardKeys.due(START + 9_000_000, delivery(START)),
        ShardKeys.dueValue(soon, DeliveryTable.NOT_YET));
    Lane queued = new Lane("queued", "d");
    put(
        store,
        ShardKeys.READY,
        ShardKeys.ready(queued, delivery(START + 1)),
        ShardKeys.readyValue(START + 100_000));
    put(
        store,
        ShardKeys.DUE,
        ShardKeys.due(START + 300_000, delivery(START + 2)),
        ShardKeys.dueValue(new Lane("deferred", "d"), START + 200_000));
    put(
        store,
        ShardKeys.CLAIM,
        ShardKeys.delivery(delivery(START + 3)),
        StoredClaim.newBuilder()
            .setZone("claimed")
            .setSinceMillis(START + 300_000)
            .build()
            .toByteArray());
    tracker.load(store);
    counts.remove().run();
    Map<String, Long> oldest = tracker.oldest().orElseThrow();
    assertThat(oldest).containsOnlyKeys("queued", "deferred", "claimed");
    assertThat(oldest.get("queued")).isBetween(START + 100_000 - 1024, START + 100_000);
    assertThat(oldest.get("deferred")).isBetween(START + 200_000 - 1024, START + 200_000);
    assertThat(oldest.get("claimed")).isBetween(START + 300_000 - 1024, START + 300_000);
  }

  /** Message that is to be sent later, and operations on it. */
  private static final class Later implements AutoCloseable {
    private static final DeliveryRef REF =
        DeliveryRef.newBuilder()
            .setId(new MessageId(1, 0).toByteString())
            .setSeq(1)
            .setZone("z")
            .setDomain("d")
            .build();

    private final ShardStateMachine stateMachine = new ShardStateMachine(0);
    private final LocalGroup group = new LocalGroup(stateMachine);

    Later() {
      this(0);
    }

    /**
     * @param recipientMillis time of sending of the recipient; 0: that of the message
     */
    Later(long recipientMillis) {
      StoreMessage.Builder message =
          StoreMessage.newBuilder()
              .setId(REF.getId())
              .setBody(ByteString.copyFromUtf8("x"))
              .setEnvelope(Envelope.newBuilder().setSendAtMillis(START))
              .addRecipients(
                  Recipient.newBuilder()
                      .setSeq(1)
                      .setAddress("a@d")
                      .setZone("z")
                      .setDomain("d")
                      .setSendAtMillis(recipientMillis));
      apply(Record.newBuilder().setStoreMessage(message));
    }

    void apply(Record.Builder record) {
      ApplyResult result = group.propose(record.build()).join();
      assertThat(result).isInstanceOf(ApplyResult.Accepted.class);
      ShardInvariants.check(group.view(), stateMachine);
    }

    void operation(OperationKind kind) {
      apply(
          Record.newBuilder()
              .setOperation(DeliveryOperation.newBuilder().setKind(kind).addDeliveries(REF)));
    }

    void reschedule(long sendAtMillis) {
      apply(
          Record.newBuilder()
              .setReschedule(
                  RescheduleDeliveries.newBuilder()
                      .setSendAtMillis(sendAtMillis)
                      .addDeliveries(REF)));
    }

    Optional<Long> oldest() {
      return Optional.ofNullable(
          stateMachine.oldestDeliveryTracker().oldest().orElseThrow().get("z"));
    }

    @Override
    public void close() {
      group.close();
    }
  }

  @Test
  void a_message_that_is_to_be_sent_later_counts_from_then_through_all_that_happens_to_it() {
    try (Later later = new Later()) {
      assertThat(later.oldest()).isEmpty();
      later.apply(Record.newBuilder().setRequeue(RequeueDue.newBuilder().addDeliveries(Later.REF)));
      long since = later.oldest().orElseThrow();
      assertThat(since).isBetween(START - 1024, START);
      later.apply(Record.newBuilder().setFence(FenceNode.newBuilder().setEpoch(5).setLive(true)));
      later.apply(
          Record.newBuilder()
              .setClaim(ClaimDeliveries.newBuilder().setEpoch(5).addDeliveries(Later.REF)));
      assertThat(later.stateMachine.claims()).hasSize(1);
      later.apply(
          Record.newBuilder()
              .setReturnClaims(ReturnClaims.newBuilder().setEpoch(5).addDeliveries(Later.REF)));
      assertThat(later.oldest()).hasValue(since);
      later.apply(
          Record.newBuilder()
              .setReroute(RerouteDeliveries.newBuilder().setZone("y").addDeliveries(Later.REF)));
      assertThat(later.stateMachine.oldestDeliveryTracker().oldest()).hasValue(Map.of("y", since));
      later.operation(OperationKind.HOLD);
      assertThat(later.stateMachine.oldestDeliveryTracker().oldest()).hasValue(Map.of());
      later.operation(OperationKind.RELEASE);
      assertThat(later.stateMachine.oldestDeliveryTracker().oldest()).hasValue(Map.of("y", since));
      later.operation(OperationKind.CANCEL);
      assertThat(later.stateMachine.oldestDeliveryTracker().oldest()).hasValue(Map.of());
    }
  }

  @Test
  void a_message_with_a_new_time_of_sending_counts_from_then() {
    try (Later later = new Later()) {
      later.reschedule(START + 60_000);
      assertThat(later.oldest()).isEmpty();
      later.apply(Record.newBuilder().setRequeue(RequeueDue.newBuilder().addDeliveries(Later.REF)));
      assertThat(later.oldest().orElseThrow()).isBetween(START + 60_000 - 1024, START + 60_000);
      later.reschedule(START);
      assertThat(later.oldest()).isEmpty();
      later.reschedule(0);
      assertThat(later.oldest()).hasValue(0L);
    }
  }

  @Test
  void scheduled_mail_that_is_sent_early_counts_from_then() {
    try (Later later = new Later()) {
      later.operation(OperationKind.RETRY);
      later.operation(OperationKind.RELEASE);
      assertThat(later.oldest()).isEmpty();
      later.reschedule(1);
      assertThat(later.oldest()).hasValue(0L);
    }
    try (Later later = new Later()) {
      later.operation(OperationKind.CANCEL);
      assertThat(later.oldest()).isEmpty();
    }
  }

  @Test
  void released_mail_waits_for_the_later_one_of_the_times_of_message_and_recipient() {
    for (long recipientMillis : new long[] {0, START - 60_000, START + 60_000}) {
      try (Later later = new Later(recipientMillis)) {
        later.operation(OperationKind.HOLD);
        assertThat(later.oldest()).isEmpty();
        later.operation(OperationKind.RELEASE);
        StoredDelivery row =
            DeliveryTable.find(ShardStateMachine.idOf(Later.REF), later.group.view()).orElseThrow();
        assertThat(row.getState()).isEqualTo(DeliveryState.DELIVERY_DEFERRED);
        assertThat(row.getNextMillis()).isEqualTo(Math.max(START, recipientMillis));
        assertThat(later.oldest()).isEmpty();
      }
    }
  }
}
