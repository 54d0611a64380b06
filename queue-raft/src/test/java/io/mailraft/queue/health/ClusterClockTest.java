package io.mailraft.queue.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.link.HealthReport;
import java.time.Instant;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The time of the cluster on node n1, with clocks that the test moves. */
class ClusterClockTest {
  private static final long HOUR = 3_600_000;
  private static final long START = 1_800_000_000_000L;

  private long now = START;
  private long ownError;
  private long stamp;
  private final ClusterClock clock =
      new ClusterClock(() -> Instant.ofEpochMilli(now + ownError), () -> stamp, this::nanos);

  private long nanos() {
    return TimeUnit.MILLISECONDS.toNanos(now - START - HOUR);
  }

  private void members(String... others) {
    clock.setMembers(Set.of(others), others.length + 1);
  }

  private void report(String node, long error) {
    clock.onReport(node, HealthReport.newBuilder().setWallMillis(now + error).build(), nanos());
  }

  @ParameterizedTest
  @ValueSource(longs = {HOUR, -HOUR})
  void i14_a_jump_of_the_own_clock_is_a_fault_and_changes_nothing(long error) {
    members("n2", "n3");
    report("n2", 0);
    report("n3", 0);
    ownError = error;
    assertThat(clock.millis()).isEqualTo(now);
    now += HOUR; // All reports are old.
    assertThat(clock.millis()).isEqualTo(now);
    assertThat(clock.problem().orElseThrow())
        .contains(error > 0 ? "3600 s ahead of" : "3600 s behind");
    ownError = 7_000;
    assertThat(clock.problem()).isPresent();
    ownError = 0;
    assertThat(clock.problem()).isEmpty();
    ownError = 7_000;
    assertThat(clock.problem()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(longs = {HOUR, -HOUR})
  void i14_a_cluster_of_two_follows_only_a_jump_of_both_clocks(long error) {
    members("n2");
    report("n2", 0);
    report("n2", error);
    assertThat(clock.millis()).isEqualTo(now);
    assertThat(clock.problem()).isEmpty();
    ownError = error;
    assertThat(clock.millis()).isEqualTo(now + error);
    assertThat(clock.problem()).isEmpty();
  }

  @Test
  void a_cluster_of_one_follows_its_clock_even_while_another_node_joins() {
    clock.setMembers(Set.of("n2"), 1);
    assertThat(clock.isKnown()).isTrue();
    ownError = -HOUR;
    assertThat(clock.millis()).isEqualTo(now - HOUR);
  }

  @Test
  void i14_a_node_that_starts_with_a_wrong_clock_takes_the_time_of_one_that_knows_it() {
    ownError = -HOUR;
    members("n2", "n3", "n4", "n5");
    report("n2", 0);
    assertThat(clock.forLogs().millis()).isZero();
    clock.onReport(
        "n2", HealthReport.newBuilder().setWallMillis(now).setClusterMillis(now).build(), nanos());
    assertThat(clock.forLogs().millis()).isEqualTo(now);
  }

  @ParameterizedTest
  @ValueSource(longs = {HOUR, -HOUR})
  void i14_two_nodes_that_start_take_the_earliest_time_that_the_log_allows(long error) {
    stamp = now - 60_000;
    ownError = error;
    members("n2", "n3");
    report("n2", 0);
    assertThat(clock.millis()).isEqualTo(now);
  }

  @Test
  void slow_answers_do_not_move_the_time() {
    members("n2", "n3");
    report("n2", 0);
    HealthReport report = HealthReport.newBuilder().setWallMillis(now).build();
    long requested = nanos();
    now += 30_000;
    clock.onReport("n2", report, requested);
    clock.onReport("n3", report, requested);
    assertThat(clock.millis()).isEqualTo(now);
    assertThat(clock.problem()).isEmpty();
  }
}
