package io.mailraft.queue.raft.group;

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
  void follows_the_monotonic_clock_while_the_wall_clock_is_behind() {
    assertThat(clock.millis()).isEqualTo(10 * DAY);
    wall.addAndGet(-DAY);
    for (int i = 0; i < 10; i++) {
      advanceMonotonic(500);
      clock.millis();
    }
    assertThat(clock.millis()).isEqualTo(10 * DAY + 5);
  }

  @Test
  void continues_from_the_timestamp_of_an_earlier_leader_whose_clock_was_ahead() {
    stamp.set(11 * DAY);
    assertThat(clock.millis()).isEqualTo(11 * DAY);
    advanceMonotonic(7_000);
    assertThat(clock.millis()).isEqualTo(11 * DAY + 7);
    assertThat(clock.instant().toEpochMilli()).isEqualTo(11 * DAY + 7);
  }
}
