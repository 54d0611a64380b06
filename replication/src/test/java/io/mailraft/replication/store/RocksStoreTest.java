package io.mailraft.replication.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.replication.raft.TestCluster;
import io.mailraft.replication.store.Table.Removal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Tests of the store in a RocksDB database. */
class RocksStoreTest extends StoreContract {
  private static RocksMemory memory;

  @BeforeAll
  static void createMemory() {
    memory = new RocksMemory(16 << 20);
  }

  @AfterAll
  static void releaseMemory() {
    memory.close();
  }

  @Override
  Store open(Path directory) {
    return RocksStore.open(directory, TABLES, memory);
  }

  @Test
  void a_reopened_store_has_the_state_from_before_it_was_closed() {
    put(ANY, "k", "1");
    AppliedPosition at = store().applied();
    store().close();

    try (Store reopened = open(directory.resolve("store"))) {
      assertThat(reopened.applied()).isEqualTo(at);
      assertThat(get(reopened, ANY, "k")).contains("1");
    }
  }

  @Test
  void i8_a_crash_leaves_the_complete_state_after_an_earlier_entry() throws Exception {
    // The files of the running process are the same as after a kill.
    Random random = new Random(11);
    for (int i = 1; i <= 60; i++) {
      Batch batch = store().begin();
      byte[] body = new byte[300_000];
      random.nextBytes(body);
      batch.put(BLOBS, bytes("b" + i), body);
      batch.put(ANY, bytes("count"), bytes(Integer.toString(i)));
      commit(batch);
    }
    Path crashed = copyOfFiles(directory.resolve("store"), directory.resolve("crashed"));

    try (Store reopened = open(crashed)) {
      long index = reopened.applied().index();
      assertThat(get(reopened, ANY, "count").map(Long::valueOf).orElse(-1L)).isEqualTo(index);
      List<String> bodies = new ArrayList<>();
      reopened.scan(
          BLOBS, bytes("b"), bytes("c"), (key, value) -> bodies.add(new String(key, UTF_8)));
      assertThat(bodies).hasSize((int) Math.max(0, index));
      assertThat(index).as("write buffers of 4 MiB were flushed meanwhile").isGreaterThan(0);
    }
  }

  @Test
  void a_nearly_empty_database_is_not_flushed_for_the_write_buffers_of_another() throws Exception {
    Path large = directory.resolve("large");
    try (Store other = open(large)) {
      // Nearly half of the memory, but less than one table may use.
      byte[] body = new byte[2_600_000];
      Batch batch = other.begin();
      TABLES.forEach(table -> batch.put(table, bytes("k"), body));
      other.commit(batch, new AppliedPosition(1, 1, 0));

      for (int i = 0; i < 10; i++) {
        put(ANY, "k", "value " + i);
      }

      assertThat(directory.resolve("store")).isDirectoryNotContaining("glob:**.sst");
      TestCluster.await("a flush", () -> ((RocksStore) other).memory().memtableBytes() < 1 << 20);
    }
  }

  @Test
  void rows_that_were_flushed_do_not_count_towards_the_next_flush() throws Exception {
    RocksStore store = (RocksStore) store();
    for (int round = 0; round < 2; round++) {
      store.flush();
      Batch batch = store.begin();
      batch.put(BLOBS, bytes("b" + round), new byte[2_600_000]);
      commit(batch);
    }
    put(ANY, "k", "1");
    store.flush();

    try (Stream<Path> files = Files.list(directory.resolve("store"))) {
      assertThat(files.filter(file -> file.toString().endsWith(".sst")))
          .as("files of the position and of the written tables, for two flushes")
          .hasSize(2 + 3);
    }
  }

  @Test
  void i8_a_checkpoint_during_commits_has_exactly_the_returned_position() throws Exception {
    AtomicBoolean stop = new AtomicBoolean();
    try (ExecutorService executor = Executors.newSingleThreadExecutor()) {
      Future<?> writer =
          executor.submit(() -> {
            while (!stop.get()) {
              long index = Math.max(0, store().applied().index()) + 1;
              Batch batch = store().begin();
              batch.put(ANY, bytes("count"), bytes(Long.toString(index)));
              batch.put(ONCE, bytes("row" + index), bytes("v"));
              batch.delete(ONCE, bytes("row" + (index - 1)));
              store().commit(batch, new AppliedPosition(1, index, 0));
            }
          });
      try {
        TestCluster.await("a commit", () -> store().applied().index() > 0);
        for (int round = 0; round < 20; round++) {
          Path copy = directory.resolve("copy" + round);
          long before = store().applied().index();

          AppliedPosition at = store().checkpoint(copy);

          assertThat(at.index()).isGreaterThanOrEqualTo(before);
          assertThat(copy).isDirectoryNotContaining("glob:**/{LOG,LOCK}");
          try (Store opened = open(copy)) {
            assertThat(opened.applied()).isEqualTo(at);
            assertThat(rows(opened, ANY)).containsExactly("count=" + at.index());
            assertThat(rows(opened, ONCE)).containsExactly("row" + at.index() + "=v");
          }
        }
      } finally {
        stop.set(true);
      }
      writer.get();
    }
  }

  @Test
  void the_database_has_no_write_ahead_log() throws Exception {
    put(ANY, "k", "1");
    try (Stream<Path> files = Files.list(directory.resolve("store"))) {
      assertThat(
              files
                  .filter(file -> file.toString().endsWith(".log"))
                  .mapToLong(RocksStoreTest::size))
          .allMatch(size -> size == 0);
    }
  }

  @Test
  void a_large_value_is_flushed_to_a_blob_file() throws Exception {
    byte[] body = new byte[100_000];
    new Random(3).nextBytes(body);
    Batch batch = store().begin();
    batch.put(BLOBS, bytes("body"), body);
    commit(batch);
    store().checkpoint(directory.resolve("copy"));

    try (Stream<Path> files = Files.list(directory.resolve("copy"))) {
      assertThat(
              files
                  .filter(file -> file.toString().endsWith(".blob"))
                  .mapToLong(RocksStoreTest::size)
                  .sum())
          .isGreaterThan(body.length);
    }
  }

  @Test
  void a_row_that_is_deleted_before_the_flush_is_never_written_to_a_file() throws Exception {
    byte[] body = new byte[100_000];
    new Random(5).nextBytes(body);
    Batch batch = store().begin();
    batch.put(BLOBS, bytes("body"), body);
    commit(batch);
    batch = store().begin();
    batch.delete(BLOBS, bytes("body"));
    commit(batch);
    store().checkpoint(directory.resolve("copy"));

    try (Stream<Path> files = Files.list(directory.resolve("copy"))) {
      assertThat(files.filter(file -> file.toString().endsWith(".blob"))).isEmpty();
    }
  }

  @Test
  void reads_during_close_fail_without_a_crash() throws Exception {
    put(ANY, "k", "1");
    CountDownLatch reading = new CountDownLatch(4);
    List<Callable<Long>> readers = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      readers.add(() -> {
        long reads = 0;
        try {
          while (true) {
            assertThat(get(store(), ANY, "k")).contains("1");
            assertThat(rows(store(), ANY)).containsExactly("k=1");
            if (reads++ == 100) {
              reading.countDown();
            }
          }
        } catch (StoreException e) {
          return reads;
        }
      });
    }
    try (ExecutorService threads = Executors.newFixedThreadPool(4)) {
      List<Future<Long>> results = readers.stream().map(threads::submit).toList();
      reading.await();
      store().close();
      for (Future<Long> result : results) {
        assertThat(result.get()).isGreaterThan(100);
      }
    }
  }

  @Test
  void closing_ends_a_scan_at_its_next_row() throws Exception {
    put(ANY, "k1", "1");
    put(ANY, "k2", "2");
    Thread closer = Thread.ofPlatform().unstarted(store()::close);
    List<String> seen = new ArrayList<>();
    assertThatThrownBy(() ->
            store()
                .scan(
                    ANY,
                    bytes("k"),
                    bytes("l"),
                    (key, value) -> {
                      seen.add(new String(key, UTF_8));
                      closer.start();
                      while (closer.getState() != Thread.State.WAITING) {
                        Thread.onSpinWait();
                      }
                      return true;
                    }))
        .isInstanceOf(StoreClosedException.class);
    closer.join();
    assertThat(seen).containsExactly("k1");
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void the_loaded_library_has_no_file_that_a_killed_process_would_leave() throws Exception {
    assertThat(Files.readAllLines(Path.of("/proc/self/maps")))
        .filteredOn(line -> line.contains("librocksdb"))
        .isNotEmpty()
        .allMatch(line -> line.endsWith("(deleted)"));
  }

  private static long tableBytes(Path storeDirectory) throws IOException {
    try (Stream<Path> files = Files.list(storeDirectory)) {
      return files
          .filter(file -> file.toString().endsWith(".sst"))
          .mapToLong(file -> file.toFile().length())
          .sum();
    }
  }

  @Test
  void compaction_frees_the_space_of_deleted_rows_if_there_are_enough() throws Exception {
    Path storeDirectory = directory.resolve("store");
    RocksStore store = (RocksStore) store();
    Random random = new Random(5);
    byte[] value = new byte[1_000];
    for (int i = 0; i < 20_000; i++) {
      random.nextBytes(value);
      put(ONCE, "key" + i, new String(value, StandardCharsets.ISO_8859_1));
    }
    store.flush();
    // The files have more bytes, also if RocksDB has not deleted replaced ones yet.
    long full = 20_000L * value.length;
    for (int i = 0; i < 20_000; i += 2) {
      remove(ONCE, "key" + i);
    }
    store.flush();
    store.compactTombstones();
    assertThat(tableBytes(storeDirectory))
        .as("half of the rows is not enough")
        .isGreaterThanOrEqualTo(full);
    for (int i = 1; i < 20_000; i += 2) {
      if (i % 5 != 0) {
        remove(ONCE, "key" + i);
      }
    }
    store.flush();
    store.compactTombstones();
    assertThat(tableBytes(storeDirectory)).isLessThan(full / 2);
    assertThat(get(store, ONCE, "key5")).isPresent();
    assertThat(get(store, ONCE, "key1")).isEmpty();
  }

  @Test
  @InTier(Tier.STRESS)
  void many_flushes_of_rows_in_key_order_leave_few_files() throws Exception {
    RocksStore store = (RocksStore) store();
    int flushes = 400;
    for (int i = 0; i < flushes; i++) {
      Batch batch = store.begin();
      for (int row = 0; row < 20; row++) {
        batch.put(ONCE, bytes("%06d-%02d".formatted(i, row)), bytes("value"));
      }
      batch.put(ANY, bytes("total"), bytes(Integer.toString(i)));
      commit(batch);
      store.flush();
      if (i % 10 == 0) {
        store.mergeSmallFiles();
      }
    }
    assertThat(files(".sst")).as("files").hasSizeLessThan(40);
    List<String> found = new ArrayList<>();
    store.scan(ONCE, bytes("0"), bytes("9"), (key, value) -> found.add(new String(key, UTF_8)));
    assertThat(found).hasSize(20 * flushes).isSorted();
  }

  @Test
  void merging_does_not_copy_large_blob_files() throws Exception {
    RocksStore store = (RocksStore) store();
    byte[] value = new byte[1 << 20];
    Random random = new Random(9);
    for (int i = 0; i < 20; i++) {
      Batch batch = store.begin();
      for (int row = 0; row < 5; row++) {
        random.nextBytes(value);
        batch.put(BLOBS, bytes("%06d-%02d".formatted(i, row)), value);
      }
      commit(batch);
      store.flush();
    }
    List<String> before = files(".blob");
    assertThat(before).hasSizeGreaterThanOrEqualTo(20);
    store.mergeSmallFiles();
    assertThat(files(".blob")).isEqualTo(before);
  }

  private List<String> files(String ending) throws IOException {
    try (Stream<Path> all = Files.list(directory.resolve("store"))) {
      return all.map(Path::toString).filter(name -> name.endsWith(ending)).sorted().toList();
    }
  }

  @Test
  void closing_cancels_a_compaction() throws Exception {
    RocksStore store = (RocksStore) store();
    byte[] value = new byte[1_000];
    Random random = new Random(7);
    for (int i = 0; i < 40_000; i++) {
      random.nextBytes(value);
      put(ONCE, "key" + i, new String(value, StandardCharsets.ISO_8859_1));
    }
    store.flush();
    for (int i = 0; i < 40_000; i++) {
      if (i % 4 != 0) {
        remove(ONCE, "key" + i);
      }
    }
    store.flush();
    Thread compaction =
        Thread.ofPlatform()
            .start(() -> {
              try {
                store.compactTombstones();
              } catch (StoreClosedException e) {
                assertThat(e).hasMessageContaining("closed");
              }
            });
    store.close();
    compaction.join();
    assertThatThrownBy(store::compactTombstones).isInstanceOf(StoreClosedException.class);
  }

  @Test
  void an_unknown_table_with_rows_is_rejected_by_its_name() {
    put(BLOBS, "k", "1");
    store().close();
    assertThatThrownBy(
            () -> RocksStore.open(directory.resolve("store"), List.of(ANY, ONCE), memory))
        .isInstanceOf(StoreException.class)
        .hasMessageEndingWith("rows in the unknown table blobs; start the version that wrote them");
    try (Store later = open(directory.resolve("store"))) {
      assertThat(get(later, BLOBS, "k")).contains("1");
      later.commit(later.begin(), new AppliedPosition(1, 9, 0, new FormatLevel(1, 9, "0.2.0")));
    }
    assertThatThrownBy(
            () -> RocksStore.open(directory.resolve("store"), List.of(ANY, ONCE), memory))
        .hasMessageEndingWith("start version 0.2.0 or newer");
  }

  @Test
  void an_empty_unknown_table_is_ignored_in_the_database_and_in_its_snapshots() {
    put(ANY, "k", "1");
    store().close();
    try (RocksStore earlier = RocksStore.open(directory.resolve("store"), List.of(ANY), memory)) {
      assertThat(get(earlier, ANY, "k")).contains("1");
      assertThatThrownBy(() -> rows(earlier, BLOBS)).hasMessageContaining("without table blobs");
      earlier.compactTombstones();
      earlier.mergeSmallFiles();
      earlier.checkpoint(directory.resolve("snapshot"));
    }
    for (List<Table> tables : List.of(List.of(ANY), TABLES)) {
      try (Store copy = RocksStore.open(directory.resolve("snapshot"), tables, memory)) {
        assertThat(get(copy, ANY, "k")).contains("1");
      }
    }
  }

  @Test
  void a_new_table_is_empty() {
    put(ANY, "k", "1");
    store().close();
    Table added = new Table("added", Removal.ANY, false);
    List<Table> more = Stream.concat(TABLES.stream(), Stream.of(added)).toList();
    try (Store reopened = RocksStore.open(directory.resolve("store"), more, memory)) {
      assertThat(rows(reopened, added)).isEmpty();
      assertThat(get(reopened, ANY, "k")).contains("1");
    }
  }

  @Test
  void error_of_a_damaged_file_names_the_directory_and_the_remedy() throws Exception {
    for (int i = 0; i < 2000; i++) {
      put(ANY, "key" + i, "value" + i);
    }
    store().close();
    Path storeDirectory = directory.resolve("store");
    try (Stream<Path> files = Files.list(storeDirectory)) {
      for (Path file : files.filter(name -> name.toString().endsWith(".sst")).toList()) {
        byte[] bytes = Files.readAllBytes(file);
        for (int i = 0; i < bytes.length - 100; i += 50) {
          bytes[i] ^= 0x55;
        }
        Files.write(file, bytes, StandardOpenOption.TRUNCATE_EXISTING);
      }
    }
    assertThatThrownBy(
            () -> {
              try (Store reopened = open(storeDirectory)) {
                rows(reopened, ANY);
              }
            })
        .isInstanceOf(StoreException.class)
        .hasMessageContaining(storeDirectory.toString())
        .hasMessageContaining("node rejoin");
  }

  /** Copies all files in a consistent state. Starts again if a file changes meanwhile. */
  private static Path copyOfFiles(Path from, Path to) throws IOException {
    Files.createDirectory(to);
    while (true) {
      Map<String, Long> before = sizes(from);
      try {
        for (String file : before.keySet()) {
          Files.copy(from.resolve(file), to.resolve(file), StandardCopyOption.REPLACE_EXISTING);
        }
        if (sizes(from).equals(before)) {
          return to;
        }
      } catch (NoSuchFileException | UncheckedIOException e) {
        assertThat(e).as("a file that was removed meanwhile").hasMessageContaining(from.toString());
      }
      for (String file : sizes(to).keySet()) {
        Files.delete(to.resolve(file));
      }
    }
  }

  private static Map<String, Long> sizes(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.collect(
          Collectors.toMap(file -> file.getFileName().toString(), RocksStoreTest::size));
    }
  }

  private void remove(Table table, String key) {
    Batch batch = store().begin();
    batch.delete(table, bytes(key));
    commit(batch);
  }

  private static long size(Path file) {
    return file.toFile().length();
  }
}
