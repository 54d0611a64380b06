package io.mailraft.queue.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.mailraft.api.link.Refused;
import io.mailraft.api.log.Entry;
import io.mailraft.api.log.ForgetKeys;
import io.mailraft.api.log.IdempotencyKey;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.MemoryStore;
import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.Table;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/**
 * Applies random logs and compares the results with a model of idempotency keys: the first message
 * that is stored under a key answers for the key until the key is removed.
 */
@InTier(Tier.STRESS)
class KeysPropertyTest {
  private static final int SEEDS = Integer.getInteger("mailraft.property.seeds", 60);
  private static final int ENTRIES = 200;

  /** Result of a record with an idempotency key. */
  private enum KeyResult {
    STORED,
    REPEATED,
    OTHER_REQUEST,
    REFUSED
  }

  private record First(long stem, ByteString fingerprint, long stampMillis) {}

  private final Map<ByteString, First> model = new HashMap<>();
  private final EnumMap<KeyResult, Integer> met = new EnumMap<>(KeyResult.class);

  private void run(long seed, UnaryOperator<Batch> fault) {
    model.clear();
    RandomLog random = new RandomLog(seed);
    ShardStateMachine stateMachine = new ShardStateMachine(0);
    MemoryStore store = new MemoryStore(ShardKeys.ALL);
    stateMachine.load(store);
    long index = 0;
    for (int i = 0; i < ENTRIES; i++) {
      Entry entry = random.entry();
      for (Record record : entry.getRecordsList()) {
        AppliedPosition at = new AppliedPosition(1, ++index, entry.getStampMillis());
        Batch batch = store.begin();
        boolean visible = record.hasStoreMessage() && visible(record.getStoreMessage(), store);
        ApplyResult result =
            stateMachine
                .apply(Entry.newBuilder().addRecords(record).build(), at, fault.apply(batch))
                .getFirst();
        store.commit(batch, at);
        stateMachine.applied(at);
        if (record.hasStoreMessage() && record.getStoreMessage().hasIdempotency()) {
          check(record.getStoreMessage(), visible, result, at, store);
        } else if (record.hasForgetKeys()) {
          assertThat(((ApplyResult.Accepted) result).value())
              .isEqualTo(
                  forget(
                      record.getForgetKeys().getBeforeMillis(), record.getForgetKeys().getLimit()));
        }
      }
    }
    // ShardStateMachinePropertyTest does this after each record of the same logs.
    ShardInvariants.check(store, stateMachine);
  }

  private static boolean visible(StoreMessage message, ReadView view) {
    byte[] id = ShardKeys.message(MessageId.of(message.getId()));
    return view.get(ShardKeys.MESSAGE, id).isPresent()
        || view.get(ShardKeys.ENDED_MESSAGE, id).isPresent();
  }

  private void check(
      StoreMessage message,
      boolean before,
      ApplyResult result,
      AppliedPosition at,
      ReadView after) {
    ByteString key = message.getIdempotency().getHash();
    ByteString fingerprint = message.getIdempotency().getFingerprint();
    MessageId id = MessageId.of(message.getId());
    First first = model.get(key);
    if (first == null) {
      switch (result) {
        case ApplyResult.Accepted(long _, long stem) -> {
          assertThat(stem).isEqualTo(id.stem());
          assertThat(visible(message, after)).isTrue();
          model.put(key, new First(stem, fingerprint, at.stampMillis()));
          met.merge(KeyResult.STORED, 1, Integer::sum);
        }
        case ApplyResult.Refused refused -> {
          assertThat(visible(message, after)).isEqualTo(before);
          met.merge(KeyResult.REFUSED, 1, Integer::sum);
        }
      }
      return;
    }
    assertThat(visible(message, after)).as("a repeat stores nothing").isEqualTo(before);
    assertThat(after.get(ShardKeys.UPLOAD, ShardKeys.message(id)))
        .as("nor leaves chunks")
        .isEmpty();
    if (first.fingerprint().equals(fingerprint)) {
      assertThat(result).isEqualTo(new ApplyResult.Accepted(at.index(), first.stem()));
      met.merge(KeyResult.REPEATED, 1, Integer::sum);
    } else {
      assertThat(((ApplyResult.Refused) result).reason()).isEqualTo(Refused.Reason.KEY_USED);
      met.merge(KeyResult.OTHER_REQUEST, 1, Integer::sum);
    }
  }

  /** Removes keys from the model, oldest first. Keys of the same age are sorted by hash. */
  private long forget(long beforeMillis, int limit) {
    return model.entrySet().stream()
        .filter(entry -> entry.getValue().stampMillis() < beforeMillis)
        .sorted(
            Map.Entry.<ByteString, First>comparingByValue(
                    java.util.Comparator.comparingLong(First::stampMillis))
                .thenComparing(
                    Map.Entry.comparingByKey(ByteString.unsignedLexicographicalComparator())))
        .limit(limit)
        .map(Map.Entry::getKey)
        .toList()
        .stream()
        .filter(key -> model.remove(key) != null)
        .count();
  }

  @Test
  void a_key_stands_for_the_first_message_stored_under_it_until_it_is_forgotten() {
    for (long seed = 1; seed <= SEEDS; seed++) {
      try {
        run(seed, UnaryOperator.identity());
      } catch (RuntimeException | AssertionError e) {
        throw new AssertionError("seed " + seed, e);
      }
    }
    assertThat(met).as("what the logs led to").containsOnlyKeys(KeyResult.values());
    assertThat(met.values()).allSatisfy(count -> assertThat(count).isGreaterThan(SEEDS));
  }

  /** Batch that loses the rows of a table, to prove that the checks detect it. */
  private record Losing(Batch batch, Table table) implements Batch {
    @Override
    public void put(Table to, byte[] key, byte[] value) {
      if (!to.equals(table)) {
        batch.put(to, key, value);
      }
    }

    @Override
    public void delete(Table from, byte[] key) {
      batch.delete(from, key);
    }

    @Override
    public Optional<byte[]> get(Table from, byte[] key) {
      return batch.get(from, key);
    }

    @Override
    public void scan(Table in, byte[] from, byte[] to, Visitor visitor) {
      batch.scan(in, from, to, visitor);
    }

    @Override
    public void scanDown(Table in, byte[] from, byte[] to, Visitor visitor) {
      batch.scanDown(in, from, to, visitor);
    }
  }

  @Test
  void a_key_that_is_not_written_with_its_message_is_caught() {
    assertThatThrownBy(() -> run(1, batch -> new Losing(batch, ShardKeys.IDEMPOTENCY_KEY)))
        .isInstanceOf(AssertionError.class);
  }

  @Test
  void a_key_that_would_never_be_forgotten_is_caught() {
    assertThatThrownBy(() -> run(1, batch -> new Losing(batch, ShardKeys.IDEMPOTENCY_EXPIRY)))
        .isInstanceOf(AssertionError.class);
  }

  private static Record.Builder store(int number, ByteString hash) {
    return Record.newBuilder()
        .setStoreMessage(
            StoreMessage.newBuilder()
                .setId(new MessageId(number, 0).toByteString())
                .setIdempotency(IdempotencyKey.newBuilder().setHash(hash))
                .addRecipients(Recipient.newBuilder().setSeq(1).setZone("z").setDomain("d")));
  }

  @Test
  void a_key_that_is_used_anew_between_two_records_that_forget_it_stands_for_its_new_message() {
    ShardStateMachine stateMachine = new ShardStateMachine(0);
    MemoryStore store = new MemoryStore(ShardKeys.ALL);
    stateMachine.load(store);
    ByteString hash = ByteString.copyFrom(new byte[32]);
    Record.Builder forget =
        Record.newBuilder()
            .setForgetKeys(ForgetKeys.newBuilder().setBeforeMillis(100).setLimit(10));
    List<ApplyResult> results = new ArrayList<>();
    List.of(
            Entry.newBuilder().setStampMillis(1).addRecords(store(1, hash)),
            // As if proposed by two leaders: the record of the earlier one is between those of the
            // later one.
            Entry.newBuilder()
                .setStampMillis(200)
                .addRecords(forget)
                .addRecords(store(2, hash))
                .addRecords(forget),
            Entry.newBuilder().setStampMillis(201).addRecords(store(3, hash)))
        .forEach(entry -> {
          AppliedPosition at =
              new AppliedPosition(1, store.applied().index() + 1, entry.getStampMillis());
          Batch batch = store.begin();
          results.addAll(stateMachine.apply(entry.build(), at, batch));
          store.commit(batch, at);
          stateMachine.applied(at);
        });
    assertThat(results.getLast())
        .as("a repeat")
        .isEqualTo(new ApplyResult.Accepted(store.applied().index(), 2));
  }
}
