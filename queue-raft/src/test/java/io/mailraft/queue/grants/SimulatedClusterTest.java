package io.mailraft.queue.grants;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.value.Rate;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.grants.SlotSimulation.Faults;
import io.mailraft.queue.grants.SlotSimulation.Latency;
import io.mailraft.queue.grants.SlotSimulation.Plant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests of I7 on random runs of a simulated cluster, with and without seeded bugs. */
@InTier(Tier.STRESS)
final class SimulatedClusterTest {

  /**
   * Returns the maximum number of sends by which any window exceeds rate x W + burst; 0 or less if
   * none does. A simulated token bucket finds this maximum in one pass.
   */
  private static double excess(List<Long> sends, Rate rate, int burst) {
    double spacing = rate.spacingNanos();
    double worst = Double.NEGATIVE_INFINITY;
    double due = Double.NEGATIVE_INFINITY;
    for (long send : sends) {
      worst = Math.max(worst, (due - (burst - 1) * spacing - (double) send) / spacing);
      due = Math.max(due, (double) send) + spacing;
    }
    return worst;
  }

  @Test
  void the_checker_counts_as_the_definition_does() {
    Rate rate = Rate.parse("10/second");
    List<Long> even = List.of(0L, 100_000_000L, 200_000_000L, 300_000_000L);
    assertThat(excess(even, rate, 1)).isLessThanOrEqualTo(1e-9);
    List<Long> pair = List.of(0L, 50_000_000L);
    assertThat(excess(pair, rate, 1)).isCloseTo(0.5, org.assertj.core.data.Offset.offset(1e-9));
    assertThat(excess(pair, rate, 2)).isLessThanOrEqualTo(1e-9);
  }

  @ParameterizedTest
  @CsvSource({
    "100/second, 101",
    "10/second, 20",
    "600/minute, 11",
    "5/second, 2",
    "1/second, 1",
    "20/minute, 1",
    "1000/second, 1001",
    "50/second, 3"
  })
  void i7_noWindowHoldsMoreThanTheRateAndTheBurst(String text, int burst) {
    Rate rate = Rate.parse(text);
    for (long seed = 1; seed <= 25; seed++) {
      List<Long> sends =
          new SlotSimulation(
                  seed, 3, SlotSpacing.of(rate, burst), new Faults(4000, seed % 2 == 0, Plant.NONE))
              .with(new Latency(seed % 3 * 70, seed % 5 * 30))
              .run(60);
      assertThat(sends).as("seed %d", seed).isNotEmpty();
      assertThat(excess(sends, rate, burst)).as("seed %d", seed).isLessThanOrEqualTo(1e-9);
    }
  }

  /** Returns a backlog in which a node holds claims for at most two seconds of the rate. */
  private static SlotSimulation.Mail backlog(int busy, Rate rate) {
    int held = Math.clamp((long) Math.ceil(2e9 / rate.spacingNanos()), 1, 10_000);
    return new SlotSimulation.Mail.Backlog(busy, held);
  }

  private static double use(Rate rate, int burst, int nodes, SlotSimulation.Mail mail, long seed) {
    return use(rate, burst, nodes, mail, seed, new Latency(0, 0));
  }

  private static double use(
      Rate rate, int burst, int nodes, SlotSimulation.Mail mail, long seed, Latency latency) {
    long seconds = Math.max(20, (long) (100 * rate.spacingNanos() / 1e9));
    List<Long> sends =
        new SlotSimulation(
                seed, nodes, SlotSpacing.of(rate, burst), new Faults(0, false, Plant.NONE), mail)
            .with(latency)
            .run(seconds);
    assertThat(excess(sends, rate, burst)).as("%d nodes", nodes).isLessThanOrEqualTo(1e-9);
    return sends.size() * rate.spacingNanos() / (seconds * 1e9);
  }

  @ParameterizedTest
  @CsvSource({
    "1/minute, 1",
    "1/minute, 2",
    "20/minute, 2",
    "1/second, 2",
    "5/second, 6",
    "10/second, 2",
    "10/second, 11",
    "50/second, 6",
    "100/second, 11",
    "100/second, 101",
    "1000/second, 101",
    "1000/second, 1001",
    "10000/second, 1001"
  })
  void aRateIsUsedWhileThereIsABacklog(String text, int burst) {
    Rate rate = Rate.parse(text);
    for (int nodes : new int[] {1, 3, 5}) {
      for (long seed = 1; seed <= 3; seed++) {
        assertThat(use(rate, burst, nodes, backlog(nodes, rate), seed))
            .as("%d nodes, seed %d", nodes, seed)
            .isGreaterThanOrEqualTo(0.95);
      }
    }
  }

  /** Nodes with occasional messages take no slots from a node with a backlog. */
  @ParameterizedTest
  @CsvSource({
    "5/second, 6",
    "10/second, 2",
    "10/second, 11",
    "100/second, 11",
    "1000/second, 1001"
  })
  void aRateIsUsedThoughOneNodeAloneHasABacklog(String text, int burst) {
    Rate rate = Rate.parse(text);
    for (int nodes : new int[] {3, 5}) {
      for (long seed = 1; seed <= 3; seed++) {
        assertThat(use(rate, burst, nodes, backlog(1, rate), seed))
            .as("%d nodes, seed %d", nodes, seed)
            .isGreaterThanOrEqualTo(0.95);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "1/minute, 1",
    "20/minute, 1",
    "1/second, 1",
    "1/second, 2",
    "10/second, 2",
    "10/second, 11",
    "100/second, 11",
    "100/second, 101",
    "1000/second, 1001"
  })
  void i7_i14_most_of_a_rate_is_used_with_slow_commits(String text, int burst) {
    Rate rate = Rate.parse(text);
    for (Latency latency :
        List.of(
            new Latency(40, 0), new Latency(80, 0), new Latency(0, 100), new Latency(40, 100))) {
      for (int nodes : new int[] {1, 3, 5}) {
        for (long seed = 1; seed <= 3; seed++) {
          assertThat(use(rate, burst, nodes, backlog(nodes, rate), seed, latency))
              .as("%s, %d nodes, seed %d", latency, nodes, seed)
              .isGreaterThanOrEqualTo(0.8);
        }
      }
    }
  }

  /** Without a backlog, no slots are granted ahead. So each must last until its grant arrives. */
  @Test
  void i14_single_messages_pass_a_throttle_with_slow_commits() {
    SlotSpacing spacing = SlotSpacing.of(Rate.parse("5/second"), 1);
    List<Long> sends =
        new SlotSimulation(
                1,
                1,
                spacing,
                new Faults(0, false, Plant.NONE),
                new SlotSimulation.Mail.Backlog(0, 0))
            .with(new Latency(0, 300))
            .run(100);
    // A message arrives every 0.9 s.
    assertThat(sends).hasSizeGreaterThan(95);
  }

  /** A burst that lasts as long as an election compensates for the lost time. */
  @Test
  void a_rate_is_used_through_deaths_of_leaders() {
    Rate rate = Rate.parse("20/second");
    List<Long> sends =
        new SlotSimulation(3, 3, SlotSpacing.of(rate, 61), new Faults(8000, false, Plant.NONE))
            .run(300);
    assertThat(sends.size()).isGreaterThanOrEqualTo((int) (0.95 * 300 * 20));
  }

  @ParameterizedTest
  @EnumSource(value = Plant.class, mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void i7_a_planted_bug_is_caught(Plant plant) {
    Rate rate = Rate.parse("50/second");
    boolean caught = false;
    for (long seed = 1; seed <= 20 && !caught; seed++) {
      List<Long> sends =
          new SlotSimulation(seed, 3, SlotSpacing.of(rate, 10), new Faults(3000, true, plant))
              .run(60);
      caught = excess(sends, rate, 10) > 0;
    }
    assertThat(caught).as("%s is caught", plant).isTrue();
  }
}
