package io.mailraft.torture.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.admin.GroupStatus;
import io.mailraft.api.admin.StatusResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class CatchUpCheckTest {
  private final CatchUpCheck check = new CatchUpCheck();

  /** Returns the status of a node, with a shard that has its replicas on n1 and n2. */
  private static StatusResponse status(long applied, long committed) {
    return StatusResponse.newBuilder()
        .addGroups(
            GroupStatus.newBuilder()
                .setName("shard-0")
                .addAllReplicas(List.of("n1", "n2"))
                .setAppliedIndex(applied)
                .setCommitIndex(committed))
        .build();
  }

  private List<String> lagging(int second, long first, long other) {
    return check.lagging(
        Map.of("n1", status(first, first), "n2", status(other, other)),
        Duration.ofSeconds(second).toNanos());
  }

  @Test
  void a_replica_that_keeps_up_under_load_has_caught_up() {
    assertThat(lagging(0, 100, 98)).containsExactly("n2 is 2 entries behind in shard-0");
    assertThat(lagging(1, 200, 198)).isEmpty();
  }

  @Test
  void a_replica_that_stays_seconds_behind_has_not_caught_up() {
    for (int second = 0; second < 20; second++) {
      assertThat(lagging(second, 500 + 100L * second, 100L * second)).hasSize(1);
    }
    assertThat(lagging(20, 2_500, 2_500)).isEmpty();
  }

  @Test
  void a_replica_must_also_apply_the_entries_that_it_has() {
    assertThat(check.lagging(Map.of("n1", status(100, 100), "n2", status(40, 100)), 0))
        .containsExactly("n2 is 60 entries behind in shard-0");
  }

  @Test
  void a_node_without_a_replica_is_not_behind() {
    assertThat(check.lagging(Map.of("n1", status(100, 100), "n3", status(0, 0)), 0)).isEmpty();
  }
}
