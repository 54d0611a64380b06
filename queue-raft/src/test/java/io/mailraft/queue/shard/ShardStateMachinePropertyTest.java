package io.mailraft.queue.shard;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.mailraft.api.log.ClaimDeliveries;
import io.mailraft.api.log.Entry;
import io.mailraft.api.log.ExpireDeliveries;
import io.mailraft.api.log.FenceNode;
import io.mailraft.api.log.OutcomeKind;
import io.mailraft.api.log.Outcomes;
import io.mailraft.api.log.OverdueDelivery;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.ShardStateMachine.Fence;
import io.mailraft.queue.shard.claim.ClaimOwner;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.MemoryStore;
import io.mailraft.replication.store.Store;
import io.mailraft.replication.store.Table;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Applies random logs and checks the invariants after every record. A failure names the seed. */
@InTier(Tier.STRESS)
class ShardStateMachinePropertyTest {
  private static final int SEEDS = Integer.getInteger("mailraft.property.seeds", 25);
  private static final int ENTRIES = 150;

  /** Replica without Raft. */
  private static final class Replica {
    private final ShardStateMachine stateMachine = new ShardStateMachine(0);
    private final Store store;
    private final UnaryOperator<Batch> fault;

    Replica(Store store, UnaryOperator<Batch> fault) {
      this.store = store;
      this.fault = fault;
      stateMachine.load(store);
    }

    Replica() {
      this(new MemoryStore(ShardKeys.ALL), UnaryOperator.identity());
    }

    void apply(Entry entry, long index) {
      AppliedPosition before = store.applied();
      AppliedPosition at =
          new AppliedPosition(1, index, Math.max(before.stampMillis(), entry.getStampMillis()));
      Batch batch = store.begin();
      stateMachine.apply(entry, at, fault.apply(batch));
      store.commit(batch, at);
      stateMachine.applied(at);
    }

    void check() {
      ShardInvariants.check(store, stateMachine);
    }
  }

  /** Returns a random log with one record in each entry, so that each record can be checked. */
  private static List<Entry> log(long seed) {
    RandomLog random = new RandomLog(seed);
    List<Entry> entries = new ArrayList<>();
    for (int i = 0; i < ENTRIES; i++) {
      Entry entry = random.entry();
      entry
          .getRecordsList()
          .forEach(record ->
              entries.add(
                  Entry.newBuilder()
                      .setStampMillis(entry.getStampMillis())
                      .addRecords(record)
                      .build()));
    }
    return entries;
  }

  private static void run(long seed, UnaryOperator<Batch> fault) {
    Replica replica = new Replica(new MemoryStore(ShardKeys.ALL), fault);
    List<Entry> log = log(seed);
    TimelineInvariants timelines = new TimelineInvariants();
    for (int i = 0; i < log.size(); i++) {
      try {
        Map<DeliveryId, ClaimOwner> claims = Map.copyOf(replica.stateMachine.claims());
        Map<Integer, Fence> fences = Map.copyOf(replica.stateMachine.fences());
        replica.apply(log.get(i), i);
        replica.check();
        checkOwners(claims, fences, log.get(i).getRecords(0), replica.stateMachine);
        timelines.check(replica.store, log.get(i), i);
      } catch (RuntimeException | AssertionError e) {
        throw new AssertionError("seed " + seed + ", record " + i + ": " + log.get(i), e);
      }
    }
  }

  /**
   * Checks that a record has revived no lease, and has ended no claim without a right to it (I4).
   */
  private static void checkOwners(
      Map<DeliveryId, ClaimOwner> claims,
      Map<Integer, Fence> fences,
      Record record,
      ShardStateMachine after) {
    fences.forEach((node, before) -> {
      Fence now = requireNonNull(after.fences().get(node));
      assertThat(now.epoch())
          .isGreaterThanOrEqualTo(before.epoch() + (now.live() && !before.live() ? 1 : 0));
    });
    claims.forEach((delivery, owner) -> {
      Outcomes outcomes = record.getOutcomes();
      boolean mayEnd =
          !requireNonNull(after.fences().get(owner.node())).equals(fences.get(owner.node()))
              || (outcomes.getNode() == owner.node() && outcomes.getEpoch() == owner.epoch())
              || (record.getReturnClaims().getNode() == owner.node()
                  && record.getReturnClaims().getEpoch() == owner.epoch())
              || outcomes.getOutcomesList().stream()
                  .anyMatch(outcome -> outcome.getKind() == OutcomeKind.DELIVERED);
      if (!mayEnd) {
        assertThat(after.claims()).containsEntry(delivery, owner);
      }
    });
  }

  @Test
  void i2_i3_i4_hold_after_every_record_of_random_logs() {
    for (long seed = 1; seed <= SEEDS; seed++) {
      run(seed, UnaryOperator.identity());
    }
  }

  @Test
  void i8_entries_of_several_records_give_the_same_state_as_one_by_one_for_every_replica() {
    for (long seed = 1; seed <= SEEDS; seed++) {
      RandomLog random = new RandomLog(seed);
      Replica one = new Replica();
      Replica two = new Replica();
      for (int i = 0; i < ENTRIES; i++) {
        Entry entry = random.entry();
        one.apply(entry, i);
        two.apply(entry, i);
        one.check();
      }
      assertThat(ShardInvariants.dump(one.store))
          .as("seed %d", seed)
          .isEqualTo(ShardInvariants.dump(two.store));
    }
  }

  @Test
  void i8_snapshot_and_tail_give_the_same_state_as_the_whole_log(@TempDir Path directory) {
    for (long seed = 1; seed <= SEEDS; seed++) {
      List<Entry> log = log(seed);
      int cut = new Random(seed).nextInt(log.size());
      Path snapshot = directory.resolve("snapshot-" + seed);
      Replica whole = new Replica();
      for (int i = 0; i < log.size(); i++) {
        if (i == cut) {
          whole.store.checkpoint(snapshot);
        }
        whole.apply(log.get(i), i);
      }
      Replica tail =
          new Replica(MemoryStore.open(snapshot, ShardKeys.ALL), UnaryOperator.identity());
      for (int i = cut; i < log.size(); i++) {
        tail.apply(log.get(i), i);
      }
      tail.check();
      assertThat(ShardInvariants.dump(tail.store))
          .as("seed %d, cut at %d", seed, cut)
          .isEqualTo(ShardInvariants.dump(whole.store));
    }
  }

  /** A claim that a replica forgets would never be returned, and its mail would stay forever. */
  @Test
  void i2_i10_a_restarted_replica_knows_all_claims_and_their_operations() {
    int withOperation = 0;
    for (long seed = 1; seed <= SEEDS; seed++) {
      Replica replica = new Replica();
      List<Entry> log = log(seed);
      for (int i = 0; i < log.size(); i++) {
        replica.apply(log.get(i), i);
        if (log.get(i).getRecords(0).hasOperation()) {
          ShardStateMachine restarted =
              new Replica(replica.store, UnaryOperator.identity()).stateMachine;
          assertThat(restarted.claims()).isEqualTo(replica.stateMachine.claims());
          assertThat(restarted.claimsWithOperation())
              .isEqualTo(replica.stateMachine.claimsWithOperation());
          withOperation += restarted.claimsWithOperation().size();
        }
      }
    }
    assertThat(withOperation).as("claims with an operation").isPositive();
  }

  @Test
  void random_logs_reach_every_state() {
    EnumSet<DeliveryState> reached = EnumSet.noneOf(DeliveryState.class);
    boolean claimed = false;
    for (long seed = 1; seed <= SEEDS; seed++) {
      Replica replica = new Replica();
      List<Entry> log = log(seed);
      for (int i = 0; i < log.size(); i++) {
        replica.apply(log.get(i), i);
        claimed |= !replica.stateMachine.claims().isEmpty();
        replica.store.scan(
            ShardKeys.DELIVERY,
            ShardKeys.FIRST,
            new byte[] {-1},
            (key, value) -> {
              reached.add(
                  DeliveryTable.find(ShardKeys.lastDelivery(key), replica.store)
                      .orElseThrow()
                      .getState());
              return true;
            });
      }
    }
    assertThat(claimed).isTrue();
    assertThat(reached)
        .containsExactlyInAnyOrderElementsOf(
            EnumSet.complementOf(
                EnumSet.of(DeliveryState.DELIVERY_STATE_UNSPECIFIED, DeliveryState.UNRECOGNIZED)));
  }

  /** Batch that loses writes, to prove that the checks detect it. */
  private record FaultyBatch(Batch batch, Optional<Table> losesPuts, Optional<Table> losesDeletes)
      implements Batch {
    @Override
    public void put(Table table, byte[] key, byte[] value) {
      if (!losesPuts.equals(Optional.of(table))) {
        batch.put(table, key, value);
      }
    }

    @Override
    public void delete(Table table, byte[] key) {
      if (!losesDeletes.equals(Optional.of(table))) {
        batch.delete(table, key);
      }
    }

    @Override
    public Optional<byte[]> get(Table table, byte[] key) {
      return batch.get(table, key);
    }

    @Override
    public void scan(Table table, byte[] from, byte[] to, Visitor visitor) {
      batch.scan(table, from, to, visitor);
    }

    @Override
    public void scanDown(Table table, byte[] from, byte[] to, Visitor visitor) {
      batch.scanDown(table, from, to, visitor);
    }
  }

  private static void assertCaught(Optional<Table> losesPuts, Optional<Table> losesDeletes) {
    assertThatThrownBy(
            () -> {
              for (long seed = 1; seed <= SEEDS; seed++) {
                run(seed, batch -> new FaultyBatch(batch, losesPuts, losesDeletes));
              }
            })
        .isInstanceOf(AssertionError.class);
  }

  @Test
  void i3_a_lost_chunk_is_caught() {
    assertCaught(Optional.of(ShardKeys.BODY), Optional.empty());
  }

  @Test
  void i4_a_delivery_that_stays_queued_when_it_is_claimed_is_caught() {
    assertCaught(Optional.empty(), Optional.of(ShardKeys.READY));
  }

  /** Batch that reads claimed deliveries as queued ones. */
  private record ClaimedAsQueued(Batch batch) implements Batch {
    @Override
    public void put(Table table, byte[] key, byte[] value) {
      batch.put(table, key, value);
    }

    @Override
    public void delete(Table table, byte[] key) {
      batch.delete(table, key);
    }

    @Override
    public Optional<byte[]> get(Table table, byte[] key) {
      return batch
          .get(table, key)
          .or(() ->
              table.equals(ShardKeys.READY)
                  ? batch
                      .get(ShardKeys.CLAIM, ShardKeys.delivery(ShardKeys.lastDelivery(key)))
                      .map(claim -> ShardKeys.NONE)
                  : Optional.empty());
    }

    @Override
    public void scan(Table table, byte[] from, byte[] to, Visitor visitor) {
      batch.scan(table, from, to, visitor);
    }

    @Override
    public void scanDown(Table table, byte[] from, byte[] to, Visitor visitor) {
      batch.scanDown(table, from, to, visitor);
    }
  }

  private static Recipient recipient(int seq) {
    return Recipient.newBuilder()
        .setSeq(seq)
        .setAddress("a@example.com")
        .setZone("default")
        .setDomain("example.com")
        .build();
  }

  /**
   * Applies a message with two deliveries, a claim of the first one, and a record that expires it.
   */
  private static Replica expiryOfAClaimedDelivery(UnaryOperator<Batch> fault) {
    boolean[] expiring = {false};
    Replica replica =
        new Replica(
            new MemoryStore(ShardKeys.ALL), batch -> expiring[0] ? fault.apply(batch) : batch);
    Lane lane = new Lane("default", "example.com");
    DeliveryId first = new DeliveryId(new MessageId(1, 0), 1);
    List<Record> records =
        List.of(
            Record.newBuilder()
                .setStoreMessage(
                    StoreMessage.newBuilder()
                        .setId(first.message().toByteString())
                        .setBody(ByteString.copyFromUtf8("x"))
                        .addRecipients(recipient(1))
                        .addRecipients(recipient(2)))
                .build(),
            Record.newBuilder()
                .setFence(FenceNode.newBuilder().setNode(1).setEpoch(7).setLive(true))
                .build(),
            Record.newBuilder()
                .setClaim(
                    ClaimDeliveries.newBuilder()
                        .setNode(1)
                        .setEpoch(7)
                        .addDeliveries(new ClaimOwner(1, 7, lane, 0).ref(first)))
                .build(),
            Record.newBuilder()
                .setExpire(
                    ExpireDeliveries.newBuilder()
                        .addDeliveries(
                            OverdueDelivery.newBuilder()
                                .setId(first.message().toByteString())
                                .setSeq(1)
                                .setZone(lane.zone())
                                .setDomain(lane.domain())))
                .build());
    for (int i = 0; i < records.size(); i++) {
      expiring[0] = records.get(i).hasExpire();
      replica.apply(Entry.newBuilder().addRecords(records.get(i)).build(), i + 1);
    }
    return replica;
  }

  @Test
  void i4_a_claimed_delivery_does_not_expire_and_if_it_did_it_would_be_caught() {
    Replica right = expiryOfAClaimedDelivery(UnaryOperator.identity());
    right.check();
    assertThat(right.stateMachine.claims()).hasSize(1);
    Replica wrong = expiryOfAClaimedDelivery(ClaimedAsQueued::new);
    assertThatThrownBy(wrong::check).isInstanceOf(AssertionError.class).hasMessageContaining("I4");
  }

  @Test
  void i2_a_lost_deferral_is_caught() {
    assertCaught(Optional.of(ShardKeys.DUE), Optional.empty());
  }

  @Test
  void i2_a_lost_end_is_caught() {
    assertCaught(Optional.of(ShardKeys.ENDED_MESSAGE), Optional.empty());
  }

  @Test
  void a_lost_event_is_caught() {
    assertCaught(Optional.of(ShardKeys.EVENT), Optional.empty());
  }

  @Test
  void an_event_that_outlives_its_message_is_caught() {
    assertCaught(Optional.empty(), Optional.of(ShardKeys.EVENT));
  }

  @Test
  void a_stream_that_misses_an_entry_is_caught() {
    assertCaught(Optional.of(ShardKeys.EVENT_STREAM), Optional.empty());
  }

  @Test
  void a_message_that_search_does_not_find_is_caught() {
    assertCaught(Optional.of(ShardKeys.SEARCH_INDEX), Optional.empty());
  }

  @Test
  void i8_a_replica_that_loses_one_write_is_caught() {
    Replica one = new Replica();
    Replica two =
        new Replica(
            new MemoryStore(ShardKeys.ALL),
            batch -> new FaultyBatch(batch, Optional.of(ShardKeys.COUNTER), Optional.empty()));
    List<Entry> log = log(1);
    // The faulty replica stops at its first difference, because it may fail to apply later records.
    for (int i = 0;
        i < log.size() && ShardInvariants.dump(one.store).equals(ShardInvariants.dump(two.store));
        i++) {
      one.apply(log.get(i), i);
      two.apply(log.get(i), i);
    }
    assertThat(ShardInvariants.dump(one.store)).isNotEqualTo(ShardInvariants.dump(two.store));
  }
}
