package io.mailraft.queue.grants;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.link.QuotaRequest;
import io.mailraft.api.log.GrantQuota;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.MemoryStore;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Limit of the rows, and deletion of the rows of ended windows. */
final class QuotaAllocatorTest {
  private static final long NODE_EPOCH = 7;
  private static final long MINUTE = 60_000;

  private final MemoryStore store = new MemoryStore(List.of(QuotaTable.QUOTAS));
  private final QuotaTable table = new QuotaTable();
  private final QuotaAllocator allocator =
      new QuotaAllocator(table, counter -> OptionalInt.of(10), 0);
  private long index;
  private long requests;

  private void ask(String domain, long nanos) {
    request("domain:" + domain + " messages/minute", nanos);
  }

  private void request(String counter, long nanos) {
    allocator.add(
        new QuotaAllocator.Request(
            1,
            NODE_EPOCH,
            QuotaRequest.newBuilder()
                .setCounter(counter)
                .setRequestNumber(++requests)
                .setLeast(1)
                .setWaiting(1)
                .setWanted(1)
                .build(),
            nanos));
  }

  private void decide(long millis) {
    long nanos = TimeUnit.MILLISECONDS.toNanos(millis);
    GrantQuota decision = allocator.decide(millis, nanos, Map.of(1, NODE_EPOCH));
    Batch batch = store.begin();
    table.apply(decision, batch);
    store.commit(batch, new AppliedPosition(1, ++index, index));
  }

  @Test
  void i13_invented_sender_domains_leave_room_for_the_quotas_of_accounts() {
    table.load(store);
    for (int i = 1; i <= QuotaAllocator.COUNTERS_MAX; i++) {
      ask("d" + i + ".example", 0);
      if (i % 5000 == 0) {
        decide(MINUTE);
      }
    }
    assertThat(table.rows().size()).isEqualTo(QuotaAllocator.DOMAIN_COUNTERS_MAX);
    request("account:shop messages/minute", 0);
    decide(MINUTE);
    assertThat(table.row("account:shop messages/minute")).isPresent();
  }

  /** Each minute 6,000 new domains send mail, which is more than one decision can answer. */
  @Test
  void rows_of_past_windows_are_deleted() {
    table.load(store);
    int each = 6000;
    for (int minute = 1; minute <= 10; minute++) {
      long millis = minute * MINUTE + 5000;
      for (int i = 0; i < each; i++) {
        ask("d" + minute + "-" + i + ".example", TimeUnit.MILLISECONDS.toNanos(millis));
      }
      for (int decisions = 0; decisions < 10 && allocator.waits(); decisions++) {
        decide(millis + decisions * 250L);
      }
      assertThat(allocator.waits()).isFalse();
    }
    assertThat(table.rows()).hasSize(each);
  }
}
