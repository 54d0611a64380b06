package io.mailraft.queue.grants;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.GrantQuota;
import io.mailraft.api.log.QuotaGrant;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.MemoryStore;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Changes of the quota table by decisions, and grants that are ignored. */
final class QuotaTableTest {
  private static final String COUNTER = "account:shop@example.com messages/hour";
  private static final long HOUR = 3_600_000;

  private final MemoryStore store = new MemoryStore(List.of(QuotaTable.QUOTAS));
  private final QuotaTable table = new QuotaTable();
  private long index;

  @BeforeEach
  void load() {
    table.load(store);
  }

  private static QuotaGrant.Builder grant(int node, long epoch, long request, long part) {
    return QuotaGrant.newBuilder()
        .setCounter(COUNTER)
        .setNode(node)
        .setEpoch(epoch)
        .setRequestNumber(request)
        .setWindowMillis(HOUR)
        .setPart(part)
        .setLimit(10);
  }

  private int apply(QuotaGrant.Builder grant) {
    return apply(GrantQuota.newBuilder().setMillis(HOUR).addGrants(grant).build()).getGrantsCount();
  }

  private GrantQuota apply(GrantQuota decision) {
    Batch batch = store.begin();
    GrantQuota valid = table.apply(decision, batch);
    store.commit(batch, new AppliedPosition(1, ++index, index));
    return valid;
  }

  private long granted() {
    return table.row(COUNTER).orElseThrow().granted();
  }

  @Test
  void grants_set_the_shares_and_never_exceed_the_limit() {
    assertThat(apply(grant(1, 5, 1, 6))).isEqualTo(1);
    assertThat(apply(grant(2, 6, 1, 5))).isZero();
    assertThat(apply(grant(2, 6, 2, 4))).isEqualTo(1);
    assertThat(granted()).isEqualTo(10);
  }

  @Test
  void a_grant_that_is_decided_twice_counts_once() {
    assertThat(apply(grant(1, 5, 3, 4))).isEqualTo(1);
    assertThat(apply(grant(1, 5, 3, 8))).isZero();
    assertThat(apply(grant(1, 5, 2, 8))).isZero();
    assertThat(granted()).isEqualTo(4);
  }

  @Test
  void a_lowered_share_frees_units() {
    apply(grant(1, 5, 1, 10));
    apply(grant(1, 5, 2, 3));
    assertThat(apply(grant(2, 6, 1, 7))).isEqualTo(1);
  }

  @Test
  void a_share_can_be_lowered_after_the_limit_was_lowered() {
    apply(grant(1, 5, 1, 10));
    assertThat(apply(grant(1, 5, 2, 8).setLimit(2))).isEqualTo(1);
    assertThat(apply(grant(1, 5, 3, 9).setLimit(2))).isZero();
  }

  @Test
  void the_share_of_an_ended_process_is_lost_for_the_window() {
    apply(grant(1, 5, 9, 6));
    assertThat(apply(grant(1, 7, 1, 5))).isZero();
    assertThat(apply(grant(1, 7, 2, 4))).isEqualTo(1);
    assertThat(apply(grant(1, 5, 10, 0))).isZero();
    assertThat(granted()).isEqualTo(10);
  }

  @Test
  void the_next_window_starts_empty_and_the_previous_one_accepts_no_grants() {
    apply(grant(1, 5, 1, 10));
    assertThat(apply(grant(2, 6, 1, 10).setWindowMillis(2 * HOUR))).isEqualTo(1);
    assertThat(apply(grant(1, 5, 2, 0))).isZero();
    assertThat(granted()).isEqualTo(10);
  }

  @Test
  void only_ended_windows_are_deleted() {
    apply(grant(1, 5, 1, 10));
    apply(GrantQuota.newBuilder().setMillis(2 * HOUR - 1).addForgotten(COUNTER).build());
    assertThat(table.row(COUNTER)).isPresent();
    apply(GrantQuota.newBuilder().setMillis(2 * HOUR).addForgotten(COUNTER).build());
    assertThat(table.row(COUNTER)).isEmpty();
    QuotaTable loaded = new QuotaTable();
    loaded.load(store);
    assertThat(loaded.rows()).isEmpty();
  }

  @Test
  void the_state_survives_a_restart() {
    apply(grant(1, 5, 1, 6));
    apply(grant(1, 7, 1, 2));
    apply(grant(2, 6, 4, 1));
    QuotaTable loaded = new QuotaTable();
    loaded.load(store);
    assertThat(loaded.rows()).isEqualTo(table.rows());
  }
}
