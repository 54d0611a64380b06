package io.mailraft.config.receiver;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class RetryScheduleTest {
  private final RetrySchedule schedule =
      new RetrySchedule(List.of(Duration.ofMinutes(5), Duration.ofHours(1)));

  @Test
  void deliveries_that_were_deferred_together_return_spread_over_a_fifth_of_the_wait() {
    Random random = new Random(1);
    long[] waits =
        LongStream.range(0, 1_000).map(i -> schedule.next(1, random).toMillis()).sorted().toArray();
    assertThat(waits[0]).isBetween(300_000L, 301_000L);
    assertThat(waits[waits.length - 1]).isBetween(359_000L, schedule.longest(1).toMillis());
    for (int tenth = 0; tenth < 10; tenth++) {
      long from = 300_000L + tenth * 6_000L;
      assertThat(LongStream.of(waits).filter(wait -> wait >= from && wait < from + 6_000L).count())
          .as("waits from %d ms", from)
          .isBetween(50L, 150L);
    }
  }

  @Test
  void the_last_wait_repeats() {
    Random random = new Random(1);
    assertThat(schedule.next(2, random))
        .isBetween(Duration.ofHours(1), Duration.ofMinutes(72))
        .isNotEqualTo(schedule.next(99, random));
    assertThat(schedule.next(99, random)).isBetween(Duration.ofHours(1), schedule.longest(99));
    assertThat(schedule.longest(99)).isEqualTo(Duration.ofMinutes(72));
  }
}
