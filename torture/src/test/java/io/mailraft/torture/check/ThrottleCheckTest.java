package io.mailraft.torture.check;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class ThrottleCheckTest {
  private final Violations violations = new Violations();
  private final ThrottleCheck check = new ThrottleCheck(2, 3, violations);

  private void send(long afterMillis, long beforeMillis) {
    check.onSend(
        Duration.ofMillis(afterMillis).toNanos(), Duration.ofMillis(beforeMillis).toNanos());
  }

  @Test
  void i7_a_burst_and_then_the_full_rate_are_allowed() {
    for (int i = -2; i < 200; i++) {
      send(Math.max(0, i * 500L), Math.max(0, i * 500L) + 1);
    }
    assertThat(violations.findings()).isEmpty();
  }

  @Test
  void i7_sends_that_a_fault_has_delayed_are_allowed() {
    for (int i = 0; i < 10; i++) {
      send(i * 500L, 5_000);
    }
    assertThat(violations.findings()).isEmpty();
  }

  @Test
  void i7_a_burst_that_is_too_large_is_found() {
    for (int i = 0; i < 4; i++) {
      send(i * 10L, i * 10L + 5);
    }
    assertThat(violations.findings()).hasSize(1);
  }

  @Test
  void i7_a_rate_that_is_a_tenth_too_high_is_found() {
    for (int i = 0; i < 50; i++) {
      send(i * 450L, i * 450L + 5);
    }
    assertThat(violations.findings()).hasSize(1);
  }

  @Test
  void i14_less_than_80_percent_of_the_rate_is_found() {
    Violations found = new Violations();
    ThrottleCheck slow = new ThrottleCheck(2, 3, found);
    long second = Duration.ofSeconds(1).toNanos();
    for (int send = 0; send < 16; send++) {
      slow.onSend(send * second / 2, send * second / 2);
    }

    assertThat(slow.checkRate(0, 10 * second)).isEqualTo(80);
    assertThat(found.findings()).isEmpty();
    assertThat(slow.checkRate(second, 10 * second)).isEqualTo(78);
    assertThat(found.findings()).extracting(CheckFailure::check).containsExactly(Check.RATE);
  }
}
