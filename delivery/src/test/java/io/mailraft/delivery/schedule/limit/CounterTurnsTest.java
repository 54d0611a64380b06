package io.mailraft.delivery.schedule.limit;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.delivery.UnlimitedPermits;
import io.mailraft.delivery.schedule.simulation.SimulatedTimers;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class CounterTurnsTest {
  private final CounterTurns turns = new CounterTurns(new UnlimitedPermits());

  private SendPermitQueue.Entry waitingSite(String... counters) {
    SendPermitQueue.Entry site =
        new SendPermitQueue.Entry(
            new SendPermitQueue(
                List.of(counters), new UnlimitedPermits(), turns, new SimulatedTimers()),
            () -> {});
    turns.join(site, List.of());
    return site;
  }

  @Test
  void i15_a_site_leaves_the_permit_to_an_earlier_one_of_another_queue() {
    SendPermitQueue.Entry first = waitingSite("zone", "a");
    SendPermitQueue.Entry second = waitingSite("zone", "b");

    assertThat(turns.yields(first, 0)).isFalse();
    assertThat(turns.yields(second, 0)).isTrue();
    turns.leave(first, true);
    assertThat(turns.yields(second, 0)).isFalse();
  }

  @Test
  void sites_that_do_not_use_their_turns_cost_at_most_a_tenth_of_the_time() {
    for (int i = 0; i < 1_000; i++) {
      var _ = waitingSite("zone", "failing" + i);
    }
    SendPermitQueue.Entry site = waitingSite("zone", "working");

    long yielded =
        LongStream.range(0, 10_000)
            .filter(millis -> turns.yields(site, TimeUnit.MILLISECONDS.toNanos(millis)))
            .count();

    assertThat(yielded).isBetween(100L, 1_000L);
  }
}
