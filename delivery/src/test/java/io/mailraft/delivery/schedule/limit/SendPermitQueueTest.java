package io.mailraft.delivery.schedule.limit;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.delivery.SendPermits;
import io.mailraft.delivery.schedule.simulation.SimulatedTimers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SendPermitQueueTest {
  private final SimulatedTimers timers = new SimulatedTimers();

  /** Permits that the test grants one by one. */
  private static final class SinglePermits implements SendPermits {
    private boolean available;
    private Runnable room = () -> {};

    void grant() {
      available = true;
      room.run();
    }

    @Override
    public int take(List<String> counters, int most) {
      int given = available ? 1 : 0;
      available = false;
      return given;
    }

    @Override
    public boolean ready(List<String> counters) {
      return available;
    }

    @Override
    public void await(List<String> counters, int sends, Runnable room) {
      this.room = room;
    }

    @Override
    public boolean spent(String warmUpCounter) {
      return false;
    }
  }

  @Test
  void i15_sites_with_connections_do_not_race_for_single_permits() {
    SinglePermits permits = new SinglePermits();
    SendPermitQueues queues = new SendPermitQueues(permits, timers);
    List<SendPermitQueue.Entry> sites = new ArrayList<>();
    List<Integer> called = new ArrayList<>();
    for (int number : List.of(0, 1)) {
      sites.add(queues.permitEntry(List.of("receiver"), () -> called.add(number)));
      sites.getLast().await(1, List.of());
    }

    List<Integer> callsPerPermit = new ArrayList<>();
    for (int round = 0; round < 20; round++) {
      permits.grant();
      timers.pass(Duration.ZERO);
      callsPerPermit.add(called.size());
      for (int number : called) {
        var _ = sites.get(number).take(1, false);
        sites.get(number).await(1, List.of());
      }
      called.clear();
    }

    assertThat(callsPerPermit.subList(5, 20)).containsOnly(1);
  }
}
