package io.mailraft.queue.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.MemoryStore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Recipient domains that a sender has chosen so that their hash codes are equal. */
@InTier(Tier.STRESS)
class CollidingDomainsTest {
  private static final int BITS = 17;

  private static Lane lane(int number) {
    StringBuilder domain = new StringBuilder();
    for (int bit = 0; bit < BITS; bit++) {
      domain.append((number >> bit & 1) == 0 ? "ap" : "c2");
    }
    return new Lane("default", domain + ".example");
  }

  /** This takes about a second. With a linear search for each key, it takes many minutes. */
  @Test
  @Timeout(value = 40, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void i13_domains_with_the_same_hash_do_not_stall_a_shard() {
    assertThat(lane(1)).hasSameHashCodeAs(lane(2));
    Counters counters = new Counters();
    Batch batch = new MemoryStore(ShardKeys.ALL).begin();

    for (int i = 0; i < 1 << BITS; i++) {
      counters.add(lane(i), Counters.State.QUEUED, 1);
    }
    counters.write(batch);

    assertThat(counters.lanes()).hasSize(1 << BITS);
  }
}
