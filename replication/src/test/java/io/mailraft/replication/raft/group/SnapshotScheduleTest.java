package io.mailraft.replication.raft.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests of when snapshots are requested. */
class SnapshotScheduleTest {
  private final SnapshotSchedule schedule = new SnapshotSchedule(80);
  private final List<Long> asked = new ArrayList<>();

  private void log(long bytes, boolean accept) {
    schedule.onApplied(
        bytes,
        since -> {
          asked.add(since);
          return accept;
        });
  }

  @Test
  void no_second_request_before_the_first_is_done() {
    log(79, true);
    assertThat(asked).isEmpty();
    log(1, true);
    log(500, true);
    assertThat(asked).containsExactly(80L);
    schedule.requestDone();
    log(1, true);
    assertThat(asked).as("requested again after a failure").containsExactly(80L, 581L);
    schedule.reset();
    schedule.requestDone();
    log(79, true);
    assertThat(asked).hasSize(2);
    log(1, true);
    assertThat(asked).hasSize(3);
  }

  @Test
  void entries_that_are_applied_during_a_snapshot_count_for_the_next() {
    log(80, true);
    log(50, true);
    schedule.onTaken();
    schedule.requestDone();
    log(29, true);
    assertThat(asked).containsExactly(80L);
    log(1, true);
    assertThat(asked).containsExactly(80L, 80L);
  }

  @Test
  void many_small_entries_make_a_snapshot_due() {
    SnapshotSchedule large = new SnapshotSchedule(256L << 20);
    AtomicInteger requests = new AtomicInteger();
    for (int i = 0; i < SnapshotSchedule.ENTRIES_MAX; i++) {
      large.onApplied(1, _ -> requests.incrementAndGet() > 0);
    }
    assertThat(requests).hasValue(0);
    for (int i = 0; i < 100; i++) {
      large.onApplied(1, _ -> requests.incrementAndGet() > 0);
    }
    assertThat(requests).hasValue(1);
  }

  @Test
  void no_request_while_one_for_another_reason_is_open() {
    assertThat(schedule.tryRequest()).isTrue();
    assertThat(schedule.tryRequest()).isFalse();
    log(80, true);
    assertThat(asked).isEmpty();
    schedule.requestDone();
    log(1, true);
    assertThat(asked).containsExactly(81L);
  }

  @Test
  void a_postponed_snapshot_is_due_again_after_an_eighth_of_the_interval() {
    log(80, false);
    log(9, false);
    assertThat(asked).containsExactly(80L);
    log(1, false);
    log(9, true);
    assertThat(asked).containsExactly(80L, 90L);
    log(1, true);
    assertThat(asked).containsExactly(80L, 90L, 100L);
  }
}
