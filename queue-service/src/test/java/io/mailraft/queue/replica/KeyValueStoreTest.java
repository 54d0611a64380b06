package io.mailraft.queue.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.backup.BackupHeader;
import io.mailraft.api.backup.BackupRecord;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.log.EntryChange;
import io.mailraft.api.log.Record;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.Queue;
import io.mailraft.queue.QueueCluster;
import io.mailraft.queue.control.KeyValueTable;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.control.SuspensionTarget;
import io.mailraft.queue.control.UnreadableEntryException;
import io.mailraft.queue.recovery.BackupWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The key-value store of the control group (I10). */
@InTier(Tier.CLUSTER)
class KeyValueStoreTest {
  @TempDir Path directory;

  private static final Namespace<String> FRUIT =
      Namespace.ofText("fruit", EntryBackup.BACKUP_INCLUDED);
  private static final Namespace<Integer> COUNTER =
      Namespace.ofText("counter", EntryBackup.BACKUP_OMITTED).as(Integer::valueOf, String::valueOf);

  @Test
  void i10_entries_are_replicated_and_survive_restarts() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 1, 1)) {
      cluster.startAll();
      KeyValueStore store = cluster.queue("n1").entries();
      ConcurrentLinkedQueue<String> changes = new ConcurrentLinkedQueue<>();
      store.onChange(
          FRUIT,
          new KeyValueTable.Listener() {
            @Override
            public void onChange(List<String> keys) {
              changes.add(keys.toString());
            }

            @Override
            public void onReplaced() {
              changes.add("replaced");
            }
          });

      store.put(FRUIT, "apple", "red");
      store.put(FRUIT, "apricot", "orange");
      store.put(FRUIT, "banana", "yellow");
      store.put(
          Namespace.ofText("fruits", EntryBackup.BACKUP_INCLUDED), "apple", "other namespace");
      assertThat(store.value(FRUIT, "apple")).contains("red");
      assertThat(store.list(FRUIT, "", "", 10))
          .extracting(Row::key)
          .containsExactly("apple", "apricot", "banana");
      assertThat(store.list(FRUIT, "ap", "apple", 10))
          .extracting(Row::key)
          .containsExactly("apricot");
      assertThat(store.list(FRUIT, "", "apple", 1)).extracting(Row::key).containsExactly("apricot");
      store.delete(FRUIT, "banana");
      store.delete(FRUIT, "unknown");
      assertThat(store.get(FRUIT, "banana")).isEmpty();
      assertThat(changes).containsExactly("[apple]", "[apricot]", "[banana]", "[banana]");

      long revision = store.get(FRUIT, "apple").orElseThrow().revision();
      EntryChange stale = FRUIT.put("apple", "green", revision - 1);
      EntryChange fresh = FRUIT.put("cherry", "red", 0);
      assertThat(store.write(List.of(fresh, stale))).isFalse();
      assertThat(store.get(FRUIT, "cherry")).isEmpty();
      assertThat(store.write(List.of(fresh, FRUIT.put("apple", "green", revision)))).isTrue();
      assertThat(store.value(FRUIT, "apple")).contains("green");

      // Two writers that exchange the same entry for another one: only the first succeeds.
      long apricot = store.get(FRUIT, "apricot").orElseThrow().revision();
      EntryChange eaten = FRUIT.delete("apricot", apricot);
      EntryChange first = FRUIT.put("date", "brown", 0);
      EntryChange second = FRUIT.put("elderberry", "black", 0);
      assertThat(store.write(List.of(eaten, first))).isTrue();
      assertThat(store.write(List.of(eaten, second))).isFalse();
      assertThat(store.get(FRUIT, "elderberry")).isEmpty();
      assertThat(store.write(List.of(eaten))).isTrue();

      assertThatThrownBy(() ->
              store.put(Namespace.ofText("Fruit\0", EntryBackup.BACKUP_INCLUDED), "apple", ""))
          .hasMessageContaining("invalid namespace");

      assertThat(
              cluster
                  .queue("n1")
                  .suspensions()
                  .suspend(
                      new SuspensionTarget(SuspensionTarget.Kind.ZONE, "bulk"), "ann", "test", 0))
          .isTrue();
      cluster.stop("n1");
      cluster.startAll();
      assertThat(cluster.queue("n1").entries().value(FRUIT, "apple")).contains("green");
      assertThat(cluster.queue("n1").cluster().targets().zones()).containsExactly("bulk");
    }
  }

  @Test
  void concurrent_updates_are_not_lost() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 1, 1);
        ExecutorService writers = Executors.newVirtualThreadPerTaskExecutor()) {
      cluster.startAll();
      KeyValueStore store = cluster.queue("n1").entries();
      List<Future<?>> running =
          IntStream.range(0, 4)
              .<Future<?>>mapToObj(writer ->
                  writers.submit(() -> {
                    for (int n = 0; n < 5; n++) {
                      var _ = store.update(COUNTER, "total", old -> Optional.of(old.orElse(0) + 1));
                    }
                    return null;
                  }))
              .toList();
      for (Future<?> one : running) {
        one.get();
      }
      assertThat(store.value(COUNTER, "total")).contains(20);
    }
  }

  @Test
  void damaged_entries_are_listed_and_replaced_and_a_cleanup_keeps_changed_ones() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 1, 1)) {
      cluster.startAll();
      KeyValueStore store = cluster.queue("n1").entries();
      Namespace<String> texts = Namespace.ofText(COUNTER.name(), EntryBackup.BACKUP_OMITTED);
      List<String> keys = IntStream.range(1_000, 2_200).mapToObj(String::valueOf).toList();
      store.overwrite(keys.stream().map(key -> texts.put(key, "no number", 0)).toList());
      List<Row<Integer>> rows = store.all(COUNTER, "").toList();
      assertThat(rows).extracting(Row::key).isEqualTo(keys);
      assertThatThrownBy(() -> store.update(COUNTER, "1000", _ -> Optional.of(1)))
          .isInstanceOf(UnreadableEntryException.class)
          .hasMessage("entry 1000 of counter is damaged");

      store.put(COUNTER, "1000", 1);
      store.deleteUnchanged(rows.stream().map(Row::deletion));
      assertThat(store.value(COUNTER, "1000")).contains(1);
      assertThat(store.get(COUNTER, "2199")).isEmpty();
    }
  }

  @Test
  void i10_backup_and_restore_treat_a_new_namespace_as_it_is_declared() throws Exception {
    Namespace<String> sealed = Namespace.ofText("sealed", EntryBackup.BACKUP_SECRET);
    List<BackupRecord> records;
    try (QueueCluster cluster = new QueueCluster(directory.resolve("first"), 1, 1)) {
      cluster.startAll();
      KeyValueStore store = cluster.queue("n1").entries();
      store.put(FRUIT, "apple", "red");
      store.put(COUNTER, "total", 1);
      store.put(sealed, "password", "encrypted");
      records = backedUpEntries(cluster.queue("n1"));
    }
    assertThat(records.getFirst().getChange().getWriteEntries().getChangesList())
        .containsExactly(FRUIT.put("apple", "red", 0), sealed.put("password", "encrypted", 0));
    try (QueueCluster cluster = new QueueCluster(directory.resolve("second"), 1, 1)) {
      cluster.startAll();
      Queue queue = cluster.queue("n1");
      BackupHeader header = BackupHeader.newBuilder().setId("b").build();
      queue.restorer().begin(header, true);
      assertThat(queue.restorer().apply("b", records)).isFalse();
      assertThat(queue.entries().value(FRUIT, "apple")).contains("red");
      assertThat(queue.entries().get(sealed, "password")).isEmpty();
      queue.restorer().begin(header, false);
      assertThat(queue.restorer().apply("b", records)).isFalse();
      assertThat(backedUpEntries(queue)).isEqualTo(records);
    }
  }

  private static List<BackupRecord> backedUpEntries(Queue queue) throws Exception {
    List<BackupRecord> records = new ArrayList<>();
    var _ =
        queue
            .backup()
            .write(
                false,
                new BackupWriter.Output() {
                  @Override
                  public void begin() {}

                  @Override
                  public void add(Record record) {
                    if (record.hasWriteEntries()) {
                      records.add(BackupRecord.newBuilder().setChange(record).build());
                    }
                  }
                });
    return records;
  }
}
