package io.mailraft.queue.peer;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.mailraft.api.link.AnswerFrame;
import io.mailraft.api.link.ChecksumAnswer;
import io.mailraft.api.link.StateDigest;
import io.mailraft.replication.store.Store;
import io.mailraft.replication.store.Table;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checksums of one replica. Each covers its whole state at the index of the checksum record (I8).
 *
 * <p>The apply thread only freezes the state. Another thread reads it, while later entries are
 * applied.
 *
 * <p>Empty tables and the order of the tables have no effect. So two versions have equal checksums
 * although one of them has a new table.
 */
public final class ReplicaChecksums implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaChecksums.class);
  private static final int KEPT_MAX = 64;
  private static final byte[] FIRST = new byte[0];
  private static final byte[] END = {
    -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1
  };

  private static final Duration PAUSE_MIN = Duration.ofMinutes(10);

  /** The pause after a checksum is this many times as long as its computation. */
  private static final int PAUSE_FACTOR = 200;

  private final LongSupplier nanoClock;
  private volatile Optional<StateDigest> last = Optional.empty();
  private volatile long dueNanos;
  private volatile boolean isComputing;
  private final List<Table> tables;
  private final ExecutorService worker =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().name("checksum").factory());
  private final Map<Long, CompletableFuture<AnswerFrame>> byToken =
      new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(
            Map.Entry<Long, CompletableFuture<AnswerFrame>> eldest) {
          return size() > KEPT_MAX;
        }
      };

  public ReplicaChecksums(List<Table> tables) {
    this(tables, System::nanoTime);
  }

  ReplicaChecksums(List<Table> tables, LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.dueNanos = nanoClock.getAsLong() + PAUSE_MIN.toNanos();
    this.tables = tables.stream().sorted(Comparator.comparing(Table::name)).toList();
  }

  /**
   * Returns the checksum for a token. The future completes after the checksum record was applied
   * and the state was read. It never completes if the record is not applied.
   */
  public synchronized CompletableFuture<AnswerFrame> of(long token) {
    return byToken.computeIfAbsent(token, t -> new CompletableFuture<>());
  }

  /**
   * Starts the checksum of a frozen state, and closes the state afterwards. Called on the apply
   * thread.
   */
  public void take(long token, Store.Frozen state) {
    CompletableFuture<AnswerFrame> checksum = of(token);
    worker.execute(() -> {
      long startNanos = nanoClock.getAsLong();
      isComputing = true;
      try (state) {
        AnswerFrame computed = compute(state);
        last =
            Optional.of(
                StateDigest.newBuilder()
                    .setIndex(computed.getIndex())
                    .setDigest(computed.getChecksum().getDigest())
                    .build());
        checksum.complete(computed);
      } catch (RuntimeException e) {
        LOG.error("cannot read the state for its checksum", e);
        checksum.completeExceptionally(e);
      } finally {
        long now = nanoClock.getAsLong();
        dueNanos = now + Math.max(PAUSE_MIN.toNanos(), PAUSE_FACTOR * (now - startNanos));
        isComputing = false;
      }
    });
  }

  /** Returns the last checksum; empty if there was none since the start. */
  public Optional<StateDigest> last() {
    return last;
  }

  /** Returns whether the time for the next automatic comparison has come. */
  public boolean isDue() {
    return !isComputing && nanoClock.getAsLong() - dueNanos >= 0;
  }

  private AnswerFrame compute(Store.Frozen state) {
    Hasher digest = Hashing.sha256().newHasher();
    long[] rows = {0};
    ByteBuffer lengths = ByteBuffer.allocate(8);
    for (Table table : tables) {
      long rowsBefore = rows[0];
      state.scan(
          table,
          FIRST,
          END,
          (key, value) -> {
            if (rows[0] == rowsBefore) {
              digest.putBytes((table.name() + '\0').getBytes(StandardCharsets.UTF_8));
            }
            digest.putBytes(lengths.clear().putInt(key.length).putInt(value.length).flip());
            digest.putBytes(key);
            digest.putBytes(value);
            rows[0]++;
            return true;
          });
    }
    digest.putBytes(ByteBuffer.allocate(8).putLong(state.applied().stampMillis()).flip());
    return AnswerFrame.newBuilder()
        .setIndex(state.applied().index())
        .setChecksum(
            ChecksumAnswer.newBuilder()
                .setDigest(ByteString.copyFrom(digest.hash().asBytes()))
                .setRows(rows[0]))
        .build();
  }

  @Override
  public void close() {
    worker.shutdownNow();
  }
}
