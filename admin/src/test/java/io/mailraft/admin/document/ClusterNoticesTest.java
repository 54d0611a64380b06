package io.mailraft.admin.document;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Recommendation of more shards. */
class ClusterNoticesTest {
  private static final List<Long> BUSY = List.of(75_000L, 90_000L);

  @Test
  void a_busy_leader_should_share_its_work() {
    assertThat(ClusterNotices.moreShards(3, 1, BUSY))
        .hasValue(
            "the queue accepts 1250 deliveries per second, and only 1 of 3 nodes can lead its shards; to spread this work, run \"mailraft shard increase --to 3\"");
    assertThat(ClusterNotices.moreShards(20, 1, BUSY))
        .get()
        .asString()
        .contains("increase --to 16");
  }

  @Test
  void no_shards_are_recommended_that_would_not_help() {
    assertThat(ClusterNotices.moreShards(1, 1, BUSY)).as("one node").isEmpty();
    assertThat(ClusterNotices.moreShards(5, 2, BUSY)).as("two leaders share the load").isEmpty();
    assertThat(ClusterNotices.moreShards(3, 1, List.of(0L, 100_000L))).as("a burst").isEmpty();
    assertThat(ClusterNotices.moreShards(3, 3, List.of(900_000L))).as("all nodes lead").isEmpty();
  }
}
