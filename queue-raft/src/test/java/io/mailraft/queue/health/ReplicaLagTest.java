package io.mailraft.queue.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class ReplicaLagTest {
  private final ReplicaLag lag = new ReplicaLag(Duration.ofSeconds(5));

  /** The leader applies one entry a second. */
  private boolean isCloseAt(int second, long applied) {
    lag.onLeaderIndex(second, Duration.ofSeconds(second));
    lag.update(applied, Duration.ofSeconds(second));
    return lag.isClose();
  }

  @Test
  void i14_a_started_replica_is_close_when_it_reaches_a_recent_index() {
    assertThat(isCloseAt(100, 3)).isFalse();
    assertThat(isCloseAt(101, 99)).isFalse();
    assertThat(isCloseAt(102, 101)).isTrue();
  }

  @Test
  void i14_a_lag_near_the_limit_does_not_flap() {
    for (int second = 0; second <= 5; second++) {
      assertThat(isCloseAt(second, 0)).isTrue();
    }
    assertThat(isCloseAt(6, 0)).isFalse();
    assertThat(isCloseAt(7, 2)).isFalse();
    assertThat(isCloseAt(8, 6)).isTrue();
  }

  @Test
  void a_lag_of_a_day_keeps_its_age() {
    for (int second = 0; second <= 86_400; second++) {
      assertThat(isCloseAt(second, -1)).isFalse();
    }
    assertThat(lag.age()).isEqualTo(Duration.ofDays(1));
  }
}
