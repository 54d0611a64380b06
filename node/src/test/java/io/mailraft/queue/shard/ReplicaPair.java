package io.mailraft.queue.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.link.ChecksumAnswer;
import io.mailraft.api.log.Entry;
import io.mailraft.node.parsers.ScratchDirectory;
import io.mailraft.queue.peer.ReplicaChecksums;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.raft.Formats;
import io.mailraft.replication.raft.ReplicatedState;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.FormatLevel;
import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.RocksMemory;
import io.mailraft.replication.store.RocksStore;
import io.mailraft.replication.store.Store;
import io.mailraft.replication.store.Table;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Two replicas of a group on RocksDB. The second one often gets a new state machine, as after a
 * restart, which must not make a difference.
 */
final class ReplicaPair implements AutoCloseable {
  /** Opening a database takes much longer than a log, but deleted rows slow down later scans. */
  private static final int LOGS_PER_DATABASE = 50;

  private static final byte[] END = {
    -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1
  };

  private final Supplier<ReplicatedState> stateMachines;
  private final List<Table> tables;
  private final Path directory = ScratchDirectory.create();
  private final RocksMemory memory = new RocksMemory(64 << 20);
  private final ReplicaChecksums checksums;
  private final List<Store> stores = new ArrayList<>();
  private final List<ReplicatedState> states = new ArrayList<>();
  private int logs;
  private long token;

  ReplicaPair(Supplier<ReplicatedState> stateMachines) {
    this.stateMachines = stateMachines;
    this.tables = stateMachines.get().tables();
    this.checksums = new ReplicaChecksums(tables);
  }

  /** Empties both replicas for a new log. */
  void reset() {
    if (logs++ % LOGS_PER_DATABASE == 0) {
      stores.forEach(Store::close);
      stores.clear();
      for (String name : List.of("first", "second")) {
        if (logs > 1) {
          ScratchDirectory.delete(directory.resolve(name));
        }
        stores.add(RocksStore.open(directory.resolve(name), tables, memory));
      }
    }
    states.clear();
    for (Store store : stores) {
      Batch batch = store.begin();
      for (Table table : tables) {
        store.scan(
            table,
            new byte[0],
            END,
            (key, _) -> {
              batch.delete(table, key);
              return true;
            });
      }
      store.commit(batch, AppliedPosition.START);
      states.add(load(store));
    }
  }

  private ReplicatedState load(Store store) {
    ReplicatedState state = stateMachines.get();
    state.load(store);
    return state;
  }

  void restartSecond() {
    states.set(1, load(stores.getLast()));
  }

  ReadView view() {
    return stores.getFirst();
  }

  void apply(Entry entry) {
    apply(entry, Formats.LEVEL);
  }

  /** Applies an entry at a format level. */
  void apply(Entry entry, int level) {
    long index = Math.max(0, stores.getFirst().applied().index()) + 1;
    AppliedPosition at =
        new AppliedPosition(1, index, entry.getStampMillis(), new FormatLevel(level, 0, "test"));
    assertThat(apply(1, entry, at)).as("results of entry %d", index).isEqualTo(apply(0, entry, at));
  }

  private List<ApplyResult> apply(int replica, Entry entry, AppliedPosition at) {
    Batch batch = stores.get(replica).begin();
    List<ApplyResult> results = states.get(replica).apply(entry, at, batch);
    stores.get(replica).commit(batch, at);
    states.get(replica).applied(at);
    return results;
  }

  void assertEqualChecksums() {
    assertThat(checksum(stores.getLast())).isEqualTo(checksum(stores.getFirst()));
  }

  /** Returns the checksum that {@code mailraft verify-state} would compare. */
  ChecksumAnswer checksum() {
    return checksum(stores.getFirst());
  }

  private ChecksumAnswer checksum(Store store) {
    checksums.take(++token, store.freeze());
    return checksums.of(token).join().getChecksum();
  }

  @Override
  public void close() {
    checksums.close();
    stores.forEach(Store::close);
    memory.close();
  }
}
