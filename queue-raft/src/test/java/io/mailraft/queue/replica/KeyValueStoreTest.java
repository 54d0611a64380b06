package io.mailraft.queue.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.mailraft.queue.QueueCluster;
import io.mailraft.queue.control.KeyValueTable;
import io.mailraft.queue.control.SuspensionTarget;
import io.mailraft.queue.replica.KeyValueStore.Change;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The key-value store of the control group (I10). */
@Tag("slow")
class KeyValueStoreTest {
  @TempDir Path directory;

  private static ByteString text(String value) {
    return ByteString.copyFromUtf8(value);
  }

  private static String value(Optional<KeyValueTable.Row> row) {
    return row.map(entry -> entry.value().toStringUtf8()).orElse("none");
  }

  @Test
  void i10_entries_are_replicated_and_survive_restarts() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 1, 1)) {
      cluster.startAll();
      KeyValueStore store = cluster.queue("n1").entries();
      ConcurrentLinkedQueue<String> changes = new ConcurrentLinkedQueue<>();
      store.onChange(
          new KeyValueTable.Listener() {
            @Override
            public void onChange(String namespace, List<String> keys) {
              changes.add(namespace + keys);
            }

            @Override
            public void onReplaced() {
              changes.add("replaced");
            }
          });

      store.put("fruit", "apple", text("red"));
      store.put("fruit", "apricot", text("orange"));
      store.put("fruit", "banana", text("yellow"));
      store.put("fruits", "apple", text("other namespace"));
      assertThat(value(store.get("fruit", "apple"))).isEqualTo("red");
      assertThat(store.list("fruit", "", "", 10))
          .extracting(KeyValueTable.Row::key)
          .containsExactly("apple", "apricot", "banana");
      assertThat(store.list("fruit", "ap", "apple", 10))
          .extracting(KeyValueTable.Row::key)
          .containsExactly("apricot");
      assertThat(store.list("fruit", "", "apple", 1))
          .extracting(KeyValueTable.Row::key)
          .containsExactly("apricot");
      store.delete("fruit", "banana");
      store.delete("fruit", "unknown");
      assertThat(store.get("fruit", "banana")).isEmpty();
      assertThat(changes)
          .containsExactly(
              "fruit[apple]", "fruit[apricot]", "fruit[banana]", "fruits[apple]", "fruit[banana]");

      long revision = store.get("fruit", "apple").orElseThrow().revision();
      Change stale = new Change("fruit", "apple", Optional.of(text("green")), revision - 1);
      Change fresh = new Change("fruit", "cherry", Optional.of(text("red")), 0);
      assertThat(store.write(List.of(fresh, stale))).isFalse();
      assertThat(store.get("fruit", "cherry")).isEmpty();
      assertThat(
              store.write(
                  List.of(
                      fresh, new Change("fruit", "apple", Optional.of(text("green")), revision))))
          .isTrue();
      assertThat(value(store.get("fruit", "apple"))).isEqualTo("green");

      // Two writers that exchange the same entry for another one: only the first succeeds.
      long apricot = store.get("fruit", "apricot").orElseThrow().revision();
      Change eaten = new Change("fruit", "apricot", Optional.empty(), apricot);
      Change first = new Change("fruit", "date", Optional.of(text("brown")), 0);
      Change second = new Change("fruit", "elderberry", Optional.of(text("black")), 0);
      assertThat(store.write(List.of(eaten, first))).isTrue();
      assertThat(store.write(List.of(eaten, second))).isFalse();
      assertThat(store.get("fruit", "elderberry")).isEmpty();
      assertThat(store.write(List.of(eaten))).isTrue();

      assertThatThrownBy(() -> store.put("Fruit\0", "apple", text("")))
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
      assertThat(value(cluster.queue("n1").entries().get("fruit", "apple"))).isEqualTo("green");
      assertThat(cluster.queue("n1").suspensions().present()).containsOnlyKeys("bulk");
    }
  }

  @Test
  void concurrent_updates_are_not_lost() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 1, 1);
        ExecutorService writers = Executors.newVirtualThreadPerTaskExecutor()) {
      cluster.startAll();
      KeyValueStore store = cluster.queue("n1").entries();
      List<Future<?>> running =
          java.util.stream.IntStream.range(0, 4)
              .<Future<?>>mapToObj(
                  writer ->
                      writers.submit(
                          () -> {
                            for (int n = 0; n < 5; n++) {
                              store.update(
                                  "counter",
                                  "total",
                                  old ->
                                      Optional.of(
                                          text(
                                              Integer.toString(
                                                  old.map(ByteString::toStringUtf8)
                                                          .map(Integer::parseInt)
                                                          .orElse(0)
                                                      + 1))));
                            }
                            return null;
                          }))
              .toList();
      for (Future<?> one : running) {
        one.get();
      }
      assertThat(value(store.get("counter", "total"))).isEqualTo("20");
    }
  }
}
