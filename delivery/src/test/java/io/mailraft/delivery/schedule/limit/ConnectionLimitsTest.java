package io.mailraft.delivery.schedule.limit;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.delivery.schedule.simulation.SimulatedTimers;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ConnectionLimitsTest {
  private static final SiteLimits.ConnectionCap CAP = new SiteLimits.ConnectionCap("host", 4);

  private final SimulatedTimers timers = new SimulatedTimers();
  private final AtomicInteger offers = new AtomicInteger();
  private final ConnectionLimits.Claimant site = offers::incrementAndGet;
  private final ConnectionLimits limits = new ConnectionLimits(timers);

  private int openAll() {
    int opened = 0;
    while (limits.enter(List.of(CAP), site).isEmpty()) {
      opened++;
    }
    return opened;
  }

  @Test
  void a_limit_falls_with_each_refusal_and_rises_with_each_minute() {
    assertThat(openAll()).isEqualTo(4);
    for (int i = 0; i < 3; i++) {
      assertThat(limits.lower(CAP)).isTrue();
      limits.leave(List.of(CAP));
    }
    assertThat(limits.lower(CAP)).as("the last connection").isFalse();
    timers.pass(Duration.ZERO);
    assertThat(offers).hasValue(0);
    assertThat(openAll()).isZero();
    timers.pass(Duration.ofMinutes(1));
    assertThat(openAll()).isOne();
    timers.pass(Duration.ofHours(1));
    assertThat(openAll()).isEqualTo(2);
    limits.leave(List.of(CAP));
    timers.pass(Duration.ZERO);
    assertThat(offers).hasValue(1);
  }
}
