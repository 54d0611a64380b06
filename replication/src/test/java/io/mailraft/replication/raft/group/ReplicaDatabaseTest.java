package io.mailraft.replication.raft.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.replication.raft.LedgerStateMachine;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.CorruptStoreException;
import io.mailraft.replication.store.RocksMemory;
import io.mailraft.replication.store.RocksStore;
import io.mailraft.replication.store.Store;
import io.mailraft.replication.store.Table;
import io.mailraft.runtime.file.DurableFiles;
import io.mailraft.testkit.FatalErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests of the replacement of a replica's database. */
class ReplicaDatabaseTest {
  private static final Table ROWS = new Table("rows", Table.Removal.ANY, false);

  @TempDir Path directory;
  @AutoClose private final FatalErrors fatalErrors = new FatalErrors();
  private final RocksMemory memory = new RocksMemory(RocksMemory.BYTES_MIN);

  @AfterEach
  void releaseMemory() {
    memory.close();
  }

  /** Returns a snapshot of a database with some rows, whose index is the number of rows. */
  private Path snapshot(int rows) {
    Path target = directory.resolve("snapshot");
    try (RocksStore store = RocksStore.open(directory.resolve("other"), List.of(ROWS), memory)) {
      write(store, rows);
      store.checkpoint(target);
    }
    return target;
  }

  private static void write(Store store, int rows) {
    Batch batch = store.begin();
    for (int row = 0; row < rows; row++) {
      batch.put(ROWS, LedgerStateMachine.key(row), LedgerStateMachine.key(row * 31L));
    }
    store.commit(batch, new AppliedPosition(1, rows, 0));
  }

  private static void damage(Path snapshot) throws IOException {
    for (Path file : DurableFiles.list(snapshot)) {
      if (file.toString().endsWith(".sst")) {
        byte[] bytes = Files.readAllBytes(file);
        // Damages the rows, not the parts that are read when the table is opened.
        bytes[bytes.length / 4] ^= 1;
        Files.write(file, bytes);
      }
    }
  }

  @Test
  void i2_a_damaged_snapshot_is_rejected_each_time_and_the_database_does_not_change()
      throws Exception {
    Path damaged = snapshot(5_000);
    damage(damaged);
    Path root = Files.createDirectory(directory.resolve("replica"));
    for (int start = 0; start < 2; start++) {
      try (ReplicaDatabase database =
          new ReplicaDatabase(root, List.of(ROWS), memory, fatalErrors)) {
        database.open();
        if (start == 0) {
          write(database.store(), 10);
        }
        assertThatThrownBy(() -> database.replaceBy(damaged))
            .isInstanceOf(CorruptStoreException.class);
        assertThat(database.applied().index()).isEqualTo(10);
      }
    }
  }

  @Test
  void a_complete_snapshot_replaces_the_database() throws Exception {
    Path complete = snapshot(5_000);
    Path root = Files.createDirectory(directory.resolve("replica"));
    try (ReplicaDatabase database = new ReplicaDatabase(root, List.of(ROWS), memory, fatalErrors)) {
      database.open();
      write(database.store(), 10);
      database.replaceBy(complete);
      assertThat(database.applied().index()).isEqualTo(5_000);
      assertThat(database.get(ROWS, LedgerStateMachine.key(4_999))).isPresent();
    }
    assertThat(DurableFiles.list(root))
        .extracting(Path::getFileName)
        .containsExactly(Path.of("db"));
  }
}
