package io.mailraft.replication.raft.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class GroupClockTest {
  private static final long DAY = TimeUnit.DAYS.toMillis(1);

  private final AtomicLong wall = new AtomicLong(10 * DAY);
  private final AtomicLong stamp = new AtomicLong();
  private final AtomicLong nanos = new AtomicLong(-5);
  private final GroupClock clock =
      new GroupClock(() -> Instant.ofEpochMilli(wall.get()), stamp::get, nanos::get);

  private void advanceMonotonic(long micros) {
    nanos.addAndGet(TimeUnit.MICROSECONDS.toNanos(micros));
  }

  @Test
  void follows_the_wall_clock_if_no_clock_jumped() {
    assertThat(clock.millis()).isEqualTo(10 * DAY);
    wall.addAndGet(1000);
    advanceMonotonic(1_000_000);
    assertThat(clock.millis()).isEqualTo(10 * DAY + 1000);
  }

  @Test
  void runs_a_tenth_slower_while_the_time_of_the_cluster_is_behind() {
    assertThat(clock.millis()).isEqualTo(10 * DAY);
    wall.addAndGet(-DAY);
    for (int i = 0; i < 100; i++) {
      advanceMonotonic(500);
      clock.millis();
    }
    assertThat(clock.millis()).isEqualTo(10 * DAY + 45);
  }

  @Test
  void continues_from_the_timestamp_of_an_earlier_leader_whose_clock_was_ahead() {
    stamp.set(11 * DAY);
    assertThat(clock.millis()).isEqualTo(11 * DAY);
    advanceMonotonic(10_000);
    assertThat(clock.millis()).isEqualTo(11 * DAY + 9);
    assertThat(clock.instant().toEpochMilli()).isEqualTo(11 * DAY + 9);
  }

  @Test
  void i14_a_log_that_is_ahead_converges_and_reaches_converted_times_punctually() {
    long hour = DAY / 24;
    stamp.set(wall.get() + 2 * hour);
    assertThat(clock.isAhead()).isTrue();
    assertThat(clock.readingAt(0)).isZero();
    long soon = clock.readingAt(wall.get() + hour);
    long afterConvergence = wall.get() + DAY;
    assertThat(clock.readingAt(afterConvergence)).isEqualTo(afterConvergence);

    wall.addAndGet(hour);
    advanceMonotonic(hour * 1000);
    assertThat(clock.millis()).isEqualTo(soon);

    wall.addAndGet(20 * hour);
    advanceMonotonic(20 * hour * 1000);
    assertThat(clock.millis()).isEqualTo(wall.get());
    assertThat(clock.isAhead()).isFalse();
  }
}
