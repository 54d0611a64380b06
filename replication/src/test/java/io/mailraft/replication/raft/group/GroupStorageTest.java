package io.mailraft.replication.raft.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.RocksMemory;
import io.mailraft.replication.store.RocksStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests of what can happen between the copy of a database and its publication as a snapshot. */
class GroupStorageTest {
  @TempDir Path directory;
  private final RocksMemory memory = new RocksMemory(RocksMemory.BYTES_MIN);
  private final GroupStorage storage = new GroupStorage();
  private RocksStore store;

  @BeforeEach
  void open() throws IOException {
    storage.init(directory);
    store = RocksStore.open(directory.resolve("db"), List.of(), memory);
    apply(5);
    storage.prepare(store);
    apply(9);
  }

  @AfterEach
  void close() {
    store.close();
    memory.close();
  }

  private void apply(long index) {
    store.commit(store.begin(), new AppliedPosition(1, index, 0));
  }

  @Test
  void i1_a_snapshot_does_not_claim_entries_that_were_applied_after_its_copy() throws Exception {
    assertThat(storage.publish(9)).hasValue(5);
    assertThat(storage.directory()).contains(directory.resolve("sm/1_5"));
  }

  @Test
  void a_copy_that_is_ahead_of_the_replayed_log_is_not_published() throws Exception {
    assertThat(storage.publish(4)).isEmpty();
    storage.discardPrepared();

    assertThat(storage.directory()).isEmpty();
    assertThat(directory.resolve("sm.next")).doesNotExist();
  }

  @Test
  void a_copy_does_not_replace_a_snapshot_that_was_installed_meanwhile() throws Exception {
    Path installed = directory.resolve("sm/1_9");
    Files.move(directory.resolve("sm"), directory.resolve("sm.tmp"));
    Files.createDirectory(directory.resolve("sm"));
    store.checkpoint(installed);
    storage.load();

    assertThat(storage.publish(9)).isEmpty();
    assertThat(storage.directory()).contains(installed);
  }

  @Test
  void no_copy_is_made_without_new_entries() throws Exception {
    storage.take(store);
    storage.prepare(store);

    assertThat(storage.directory()).contains(directory.resolve("sm/1_9"));
    assertThat(storage.isPrepared()).isFalse();
  }

  @Test
  void the_next_start_deletes_a_copy_that_was_not_published() throws Exception {
    new GroupStorage().init(directory);

    assertThat(directory.resolve("sm.next")).doesNotExist();
  }
}
