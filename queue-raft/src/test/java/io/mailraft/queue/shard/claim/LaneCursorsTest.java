package io.mailraft.queue.shard.claim;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.CountingView;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.MemoryStore;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Cursors of lanes. */
class LaneCursorsTest {
  private static final Lane LANE = new Lane("default", "example.com");
  private static final int ROWS = 400;

  private final MemoryStore store = new MemoryStore(ShardKeys.ALL);
  private final CountingView counting = new CountingView(store);
  private long index;

  private static DeliveryId delivery(int number) {
    return new DeliveryId(new MessageId(1000 + number, 0), 1);
  }

  private static int number(DeliveryId delivery) {
    return (int) delivery.message().stem() - 1000;
  }

  private void queue(int number) {
    Batch batch = store.begin();
    batch.put(ShardKeys.READY, ShardKeys.ready(LANE, delivery(number)), new byte[0]);
    store.commit(batch, new AppliedPosition(1, ++index, index));
  }

  private void claim(int number) {
    Batch batch = store.begin();
    batch.delete(ShardKeys.READY, ShardKeys.ready(LANE, delivery(number)));
    store.commit(batch, new AppliedPosition(1, ++index, index));
  }

  private static List<Integer> numbers(List<DeliveryId> picked) {
    return picked.stream().map(LaneCursorsTest::number).toList();
  }

  private static List<DeliveryId> scan(
      LaneCursors cursors, int limit, Predicate<DeliveryId> wanted) {
    List<DeliveryId> picked = new ArrayList<>();
    boolean more = true;
    while (more && picked.size() < limit) {
      LaneCursors.Reading reading = cursors.begin(LANE, limit - picked.size());
      reading.read();
      picked.addAll(cursors.end(reading, wanted));
      more = reading.more();
    }
    return picked;
  }

  @Test
  void i13_cursors_of_many_long_domains_replace_the_oldest() {
    LaneCursors cursors = new LaneCursors(store, LaneCursors.REQUEUED_MAX, () -> 1 << 20);
    queue(1);
    assertThat(numbers(scan(cursors, 1, _ -> true))).containsExactly(1);
    assertThat(scan(cursors, 1, _ -> true)).isEmpty();

    for (int i = 0; i < 2_000; i++) {
      cursors.advance(new Lane("default", i + "a".repeat(240)), delivery(2));
    }

    assertThat(numbers(scan(cursors, 1, _ -> true))).containsExactly(1);
  }

  @Test
  void a_delivery_that_is_requeued_during_a_reading_is_picked_next() {
    LaneCursors cursors = new LaneCursors(store, LaneCursors.REQUEUED_MAX, () -> Long.MAX_VALUE);
    IntStream.range(1, 4).forEach(this::queue);
    LaneCursors.Reading reading = cursors.begin(LANE, 10);
    reading.read();
    queue(0);
    queue(5);
    IntStream.of(0, 2, 5).forEach(number -> cursors.requeue(LANE, delivery(number)));
    assertThat(numbers(cursors.end(reading, one -> number(one) != 2))).containsExactly(1, 3);
    assertThat(reading.more()).isTrue();
    assertThat(numbers(scan(cursors, 10, _ -> true))).containsExactly(0, 2, 5);
  }

  @Test
  void a_reading_that_failed_changes_nothing() {
    LaneCursors cursors = new LaneCursors(store, LaneCursors.REQUEUED_MAX, () -> Long.MAX_VALUE);
    IntStream.range(0, 3).forEach(this::queue);
    LaneCursors.Reading reading = cursors.begin(LANE, 2);
    reading.read();
    cursors.requeue(LANE, delivery(0));
    cursors.cancel(reading);
    assertThat(numbers(scan(cursors, 10, _ -> true))).containsExactly(0, 1, 2);
  }

  @Test
  void a_requeued_delivery_costs_one_row_at_any_number_of_claims() {
    LaneCursors cursors = new LaneCursors(counting, LaneCursors.REQUEUED_MAX, () -> Long.MAX_VALUE);
    IntStream.range(0, ROWS).forEach(this::queue);
    assertThat(scan(cursors, ROWS, _ -> true)).hasSize(ROWS);
    // All other deliveries are still claimed, so a scan would read their rows.
    claim(0);
    queue(0);
    cursors.requeue(LANE, delivery(0));
    long before = counting.rows();
    assertThat(numbers(scan(cursors, 32, _ -> true))).containsExactly(0);
    assertThat(counting.rows() - before).isEqualTo(1);
    assertThat(scan(cursors, 32, _ -> true)).isEmpty();
  }

  @Test
  void a_requeued_delivery_that_was_removed_or_is_not_wanted_is_left_out() {
    LaneCursors cursors = new LaneCursors(store, LaneCursors.REQUEUED_MAX, () -> Long.MAX_VALUE);
    IntStream.range(0, 3).forEach(this::queue);
    assertThat(scan(cursors, 3, _ -> true)).hasSize(3);
    IntStream.range(0, 3).forEach(number -> cursors.requeue(LANE, delivery(number)));
    claim(1);
    assertThat(numbers(scan(cursors, 3, one -> number(one) != 0))).containsExactly(2);
    assertThat(scan(cursors, 3, _ -> true)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 3, 1000})
  void the_oldest_deliveries_that_were_not_picked_come_first(int requeuedMax) {
    LaneCursors cursors = new LaneCursors(store, requeuedMax, () -> Long.MAX_VALUE);
    Random random = new Random(requeuedMax);
    TreeSet<Integer> open = new TreeSet<>();
    Set<Integer> picked = new HashSet<>();
    for (int round = 0; round < 2_000; round++) {
      int number = random.nextInt(ROWS);
      if (!open.contains(number) && !picked.contains(number)) {
        queue(number);
        open.add(number);
        cursors.requeue(LANE, delivery(number));
      }
      List<Integer> claimed = new ArrayList<>(picked);
      if (!claimed.isEmpty() && random.nextInt(3) == 0) {
        int back = claimed.get(random.nextInt(claimed.size()));
        picked.remove(back);
        open.add(back);
        cursors.requeue(LANE, delivery(back));
      } else if (!claimed.isEmpty() && random.nextInt(2) == 0) {
        int done = claimed.get(random.nextInt(claimed.size()));
        picked.remove(done);
        claim(done);
      }
      int limit = random.nextInt(4);
      if (limit > 0) {
        List<Integer> expected = open.stream().limit(limit).toList();
        assertThat(numbers(scan(cursors, limit, one -> !picked.contains(number(one)))))
            .isEqualTo(expected);
        picked.addAll(expected);
        expected.forEach(open::remove);
      }
    }
  }
}
