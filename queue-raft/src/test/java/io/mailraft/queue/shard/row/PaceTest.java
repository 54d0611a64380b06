package io.mailraft.queue.shard.row;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import org.junit.jupiter.api.Test;

class PaceTest {
  private static final long START = 1_000_000;
  private static final long HOUR = 3_600_000;

  @Test
  void the_burst_of_a_slow_throttle_is_not_taken_for_its_rate() {
    Pace pace = Pace.start(START).plus(20, START + 500);
    assertThat(pace.perSecond(START + 10_000)).isZero();
    assertThat(pace.plus(1, START + HOUR).perSecond(START + HOUR))
        .isCloseTo(1.0 / 3600, withinPercentage(1));
  }

  @Test
  void the_pace_follows_a_changed_rate_within_minutes() {
    Pace pace = Pace.start(START);
    long now = START;
    for (int second = 0; second < 600; second++) {
      now += 1000;
      pace = pace.plus(10, now);
    }
    assertThat(pace.perSecond(now)).isCloseTo(10, withinPercentage(5));
    for (int second = 0; second < 420; second++) {
      now += 1000;
      pace = pace.plus(2, now);
    }
    assertThat(pace.perSecond(now)).isCloseTo(2, withinPercentage(10));
  }
}
