package io.mailraft.replication.raft;

import com.google.common.util.concurrent.Uninterruptibles;
import io.mailraft.api.log.Entry;
import io.mailraft.api.log.Record;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.Store;
import io.mailraft.replication.store.Table;
import io.mailraft.replication.store.Table.Removal;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/**
 * State machine for tests. It writes the token of each checksum record under the sequence number of
 * the record, and the body of each chunk under the chunk's number. A chunk with an empty body
 * deletes the row.
 */
public final class LedgerStateMachine implements ReplicatedState {
  static final Table LINES = new Table("lines", Removal.ANY, false);
  static final Table BODIES = new Table("bodies", Removal.ANY, true);
  static final Table COUNT = new Table("count", Removal.ANY, false);
  private static final byte[] COUNT_KEY = {0};

  private final Duration openingTime;
  private volatile Predicate<Record> rejected = _ -> false;
  private volatile Duration entryDelay = Duration.ZERO;
  private volatile boolean withoutResults;
  private volatile long count;
  private final AtomicLong entries = new AtomicLong();
  private final AtomicLong loads = new AtomicLong();
  private final AtomicLong abandoned = new AtomicLong();

  public LedgerStateMachine() {
    this(Duration.ZERO);
  }

  /**
   * @param openingTime additional time for the first load, as for a large database
   */
  LedgerStateMachine(Duration openingTime) {
    this.openingTime = openingTime;
  }

  @Override
  public List<Table> tables() {
    return List.of(LINES, BODIES, COUNT);
  }

  @Override
  public void load(Store store) {
    count = store.get(COUNT, COUNT_KEY).map(bytes -> ByteBuffer.wrap(bytes).getLong()).orElse(0L);
    if (loads.incrementAndGet() == 1 && openingTime.isPositive()) {
      try {
        Thread.sleep(openingTime); // Simulates a large database.
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  @Override
  public List<ApplyResult> apply(Entry entry, AppliedPosition at, Batch batch) {
    Uninterruptibles.sleepUninterruptibly(entryDelay);
    List<ApplyResult> results = new ArrayList<>();
    long next = count;
    for (Record record : entry.getRecordsList()) {
      if (rejected.test(record)) {
        throw new ApplyException("rejected by the test");
      }
      if (record.hasStoreChunk() && record.getStoreChunk().getBody().isEmpty()) {
        batch.delete(BODIES, key(record.getStoreChunk().getNumber()));
      } else if (record.hasStoreChunk()) {
        batch.put(
            BODIES,
            key(record.getStoreChunk().getNumber()),
            record.getStoreChunk().getBody().toByteArray());
      } else {
        batch.put(LINES, key(next), key(record.getChecksum().getToken()));
      }
      next++;
      results.add(new ApplyResult.Accepted(at.index(), next));
    }
    batch.put(COUNT, COUNT_KEY, key(next));
    count = next;
    entries.incrementAndGet();
    return withoutResults ? List.of() : results;
  }

  @Override
  public void abandoned() {
    abandoned.incrementAndGet();
  }

  @Override
  public void applied(AppliedPosition at) {}

  /** Sets the additional time that each entry needs from now on. */
  public void delayEntries(Duration delay) {
    entryDelay = delay;
  }

  /** Returns no results from now on, which the caller cannot accept. */
  void omitResults() {
    withoutResults = true;
  }

  /** Returns the number of entries that were applied but not written. */
  long abandonedEntries() {
    return abandoned.get();
  }

  /** Throws an exception for matching records from now on. */
  void reject(Predicate<Record> records) {
    rejected = records;
  }

  /** Returns the number of records applied since the start of the log. */
  public long count() {
    return count;
  }

  /** Returns the number of entries applied since the start of the process. */
  long entries() {
    return entries.get();
  }

  long loads() {
    return loads.get();
  }

  /** Returns the tokens in the order in which they were applied. */
  public static List<Long> tokens(ReadView view) {
    List<Long> tokens = new ArrayList<>();
    view.scan(LINES, key(0), end(), (_, value) -> tokens.add(ByteBuffer.wrap(value).getLong()));
    return tokens;
  }

  /** Returns a digest of all rows. */
  public static int digest(ReadView view) {
    int[] digest = {1};
    for (Table table : List.of(LINES, BODIES, COUNT)) {
      view.scan(
          table,
          key(0),
          end(),
          (key, value) -> {
            digest[0] = 31 * (31 * digest[0] + Arrays.hashCode(key)) + Arrays.hashCode(value);
            return true;
          });
    }
    return digest[0];
  }

  public static byte[] key(long number) {
    return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
  }

  private static byte[] end() {
    byte[] end = new byte[Long.BYTES + 1];
    Arrays.fill(end, (byte) 0xff);
    return end;
  }
}
