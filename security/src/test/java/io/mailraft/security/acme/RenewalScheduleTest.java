package io.mailraft.security.acme;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RenewalScheduleTest {
  private static final Instant START = Instant.parse("2030-01-01T00:00:00Z");
  private static final Set<String> NAMES = Set.of("a.example.com", "b.example.com");
  private static final String DIRECTORY = "https://ca.example.com/directory";

  private static Instant day(int number) {
    return START.plus(Duration.ofDays(number));
  }

  private static RenewalSchedule schedule(int days, int issuedOnDay) {
    return new RenewalSchedule(NAMES, DIRECTORY, START, day(days), day(issuedOnDay));
  }

  @Test
  void a_certificate_is_due_after_two_thirds_of_any_lifetime() {
    assertThat(schedule(90, 0).due(NAMES, DIRECTORY, day(1))).isEqualTo(day(60));
    assertThat(schedule(6, 0).due(NAMES, DIRECTORY, day(1))).isEqualTo(day(4));
  }

  @Test
  void a_new_name_or_another_directory_need_a_certificate_at_once() {
    RenewalSchedule schedule = schedule(90, 0);
    assertThat(schedule.due(List.of("c.example.com"), DIRECTORY, day(1))).isEqualTo(day(1));
    assertThat(schedule.due(List.of("a.example.com"), DIRECTORY, day(1))).isEqualTo(day(60));
    assertThat(schedule.due(NAMES, "https://example.org/", day(1))).isEqualTo(day(1));
    assertThat(schedule.due(List.of("b.example.com", "a.example.com"), DIRECTORY, day(1)))
        .isEqualTo(day(60));
  }

  @Test
  void a_clock_that_is_ahead_causes_no_series_of_orders_and_no_late_renewal() {
    assertThat(schedule(90, 400).due(NAMES, DIRECTORY, day(400))).isEqualTo(day(409));
    assertThat(schedule(90, 400).due(NAMES, DIRECTORY, day(1))).isEqualTo(day(60));
  }

  @Test
  void a_certificate_is_ending_only_shortly_before_the_expiry() {
    assertThat(schedule(90, 0).isEnding(day(86))).isFalse();
    assertThat(schedule(90, 0).isEnding(day(88))).isTrue();
  }

  @Test
  void retries_slow_down_but_reach_the_last_hours_of_a_short_certificate() {
    assertThat(
            IntStream.of(1, 2, 3, 4, 5, 6, 24, 25, 5000)
                .mapToObj(failures -> RenewalSchedule.retryDelay(failures, Optional.empty()))
                .map(Duration::toMinutes))
        .containsExactly(2L, 4L, 8L, 16L, 32L, 60L, 60L, 360L, 360L);
    assertThat(RenewalSchedule.retryDelay(30, Optional.of(schedule(1, 0))))
        .isLessThan(Duration.ofMinutes(15));
  }
}
