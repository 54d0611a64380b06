package io.mailraft.queue.grants;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.grants.QuotaSimulation.Plant;
import io.mailraft.queue.grants.QuotaSimulation.Settings;
import io.mailraft.queue.grants.QuotaSimulation.Window;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests of quotas on random runs of a simulated cluster, with and without seeded bugs. */
@InTier(Tier.STRESS)
final class SimulatedQuotaTest {
  private static final int SECONDS = 200;

  /** With steady clocks, units are also used only in their own window. */
  @ParameterizedTest
  @CsvSource({"1, 1, 300", "5, 1, 200", "20, 7, 400", "100, 1, 100", "300, 20, 200"})
  void no_window_exceeds_its_limit_despite_failures_and_lost_requests(
      int limit, int recipients, int millis) {
    for (long seed = 1; seed <= 12; seed++) {
      QuotaSimulation run =
          new QuotaSimulation(
                  seed, 3, new Settings(limit, recipients, millis, true, false, 10, Plant.NONE))
              .run(SECONDS);
      assertThat(run.taken()).as("seed %d", seed).isNotEmpty();
      assertThat(run.worst()).as("seed %d", seed).isLessThanOrEqualTo(0);
      assertThat(run.misplaced()).as("seed %d", seed).isZero();
    }
  }

  @ParameterizedTest
  @CsvSource({"5, 1, 200", "100, 5, 100"})
  void no_window_exceeds_its_limit_if_clocks_jump(int limit, int recipients, int millis) {
    for (long seed = 1; seed <= 12; seed++) {
      QuotaSimulation run =
          new QuotaSimulation(
                  seed, 3, new Settings(limit, recipients, millis, true, true, 10, Plant.NONE))
              .run(SECONDS);
      assertThat(run.worst()).as("seed %d", seed).isLessThanOrEqualTo(0);
    }
  }

  @ParameterizedTest
  @CsvSource({"1, 3, 200", "5, 3, 500", "10, 5, 100", "100, 3, 100", "1000, 3, 20"})
  void a_quota_is_used_completely_with_mail_on_any_node(int limit, int nodes, int millis) {
    for (long seed = 1; seed <= 5; seed++) {
      QuotaSimulation run =
          new QuotaSimulation(
                  seed, nodes, new Settings(limit, 1, millis, false, false, 0, Plant.NONE))
              .run(SECONDS);
      for (Map.Entry<Window, Long> window : run.taken().entrySet()) {
        if (window.getKey().millis() + 60_000 <= SECONDS * 1000L) {
          assertThat(window.getValue()).as("seed %d, %s", seed, window.getKey()).isEqualTo(limit);
        }
      }
      assertThat(run.refusals()).isPositive();
    }
  }

  /** No message is rejected while units remain, because nodes return their unused units in time. */
  @Test
  void no_message_is_rejected_while_units_remain() {
    for (long seed = 1; seed <= 5; seed++) {
      QuotaSimulation run =
          new QuotaSimulation(seed, 3, new Settings(600, 1, 400, false, false, 0, Plant.NONE))
              .run(SECONDS);
      assertThat(run.refusals()).as("seed %d", seed).isZero();
    }
  }

  /** A large message is rejected even if the remaining units would suffice for a smaller one. */
  @Test
  void fewer_units_than_the_largest_message_needs_stay_unused() {
    QuotaSimulation run =
        new QuotaSimulation(3, 3, new Settings(200, 10, 100, false, false, 0, Plant.NONE))
            .run(SECONDS);
    run.taken()
        .forEach((window, units) -> {
          if (window.counter().equals(QuotaSimulation.RECIPIENTS)
              && window.millis() + 60_000 <= SECONDS * 1000L) {
            assertThat(units).isGreaterThan(200 - 10);
          }
        });
  }

  @Test
  void the_log_has_at_most_a_few_entries_a_second_however_many_messages_there_are() {
    QuotaSimulation run =
        new QuotaSimulation(1, 3, new Settings(1_000_000, 3, 2, false, false, 0, Plant.NONE))
            .run(60);
    assertThat(run.refusals()).isZero();
    assertThat(run.entries()).isLessThanOrEqualTo(4 * 60);
  }

  @ParameterizedTest
  @EnumSource(value = Plant.class, mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void a_planted_bug_is_caught(Plant plant) {
    // Only a large quota has unused units at the end of a window.
    int limit = plant == Plant.USES_TOO_LATE ? 5000 : 50;
    boolean caught = false;
    for (long seed = 1; seed <= 20 && !caught; seed++) {
      QuotaSimulation run =
          new QuotaSimulation(seed, 3, new Settings(limit, 1, 100, true, false, 5, plant))
              .run(SECONDS);
      caught = run.worst() > 0 || run.misplaced() > 0;
    }
    assertThat(caught).as("%s is caught", plant).isTrue();
  }
}
