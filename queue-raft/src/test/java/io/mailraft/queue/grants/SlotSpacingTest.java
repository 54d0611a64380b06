package io.mailraft.queue.grants;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.link.SlotRequest;
import io.mailraft.api.log.GrantSlots;
import io.mailraft.api.log.GrantedSlots;
import io.mailraft.api.stored.StoredSlots;
import io.mailraft.api.stored.StoredWarmUp;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.receiver.Throttle;
import io.mailraft.config.value.Rate;
import io.mailraft.config.zone.WarmUp;
import io.mailraft.config.zone.WarmUpKey;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

final class SlotSpacingTest {

  private static SlotSpacing slotSpacing(String rate, int burst) {
    return SlotSpacing.of(Rate.parse(rate), burst);
  }

  @Test
  void a_burst_of_two_seconds_is_a_lateness_of_almost_two_seconds() {
    assertThat(slotSpacing("600/minute", 20))
        .isEqualTo(new SlotSpacing(100_000_000, 1_900_000_000));
  }

  @Test
  void a_burst_that_is_too_short_for_nodes_widens_the_spacing() {
    assertThat(slotSpacing("1/second", 1)).isEqualTo(new SlotSpacing(1_100_000_000, 100_000_000));
    assertThat(slotSpacing("1/minute", 1))
        .isEqualTo(new SlotSpacing(61_000_000_000L, 1_000_000_000));
    assertThat(slotSpacing("10/minute", 1)).isEqualTo(new SlotSpacing(6_300_000_000L, 300_000_000));
    assertThat(slotSpacing("100/second", 6)).isEqualTo(new SlotSpacing(60_000_000, 100_000_000));
    assertThat(slotSpacing("100/second", 11)).isEqualTo(new SlotSpacing(10_000_000, 100_000_000));
  }

  @Test
  void a_huge_burst_is_a_year_at_most() {
    assertThat(slotSpacing("1/day", Integer.MAX_VALUE).latenessNanos())
        .isEqualTo(Duration.ofDays(365).toNanos());
    assertThat(slotSpacing("1000000000/second", 2).spacingNanos()).isPositive();
  }

  /** Every window of W seconds contains at most rate x W + burst sends, even with late use. */
  @Test
  void i7_slots_that_are_used_as_late_as_allowed_stay_within_the_limit() {
    for (String rate : new String[] {"1/second", "7/second", "100/second", "90/minute"}) {
      for (int burst : new int[] {1, 2, 3, 10, 200}) {
        SlotSpacing slotSpacing = slotSpacing(rate, burst);
        double spacing = Rate.parse(rate).spacingNanos();
        for (int slots = 1; slots < 500; slots++) {
          // Worst case: the first slot is used as late as possible, the last one on time.
          double window = (slots - 1.0) * slotSpacing.spacingNanos() - slotSpacing.latenessNanos();
          assertThat((double) slots)
              .as("%s, burst %d", rate, burst)
              .isLessThanOrEqualTo(Math.floor(Math.max(0, window) / spacing + burst + 1e-9));
        }
      }
    }
  }

  @Test
  void a_warm_up_has_a_budget_for_today_and_for_no_other_day() throws ConfigException {
    ClusterDocumentSettings settings =
        ClusterDocumentYaml.parse(
            """
            zones:
              bulk:
                pool:
                  - address: 192.0.2.1
                    warmup: { start: 2026-01-01, perDay: [50, 100] }
            """,
            "zones");
    String counter = new WarmUpKey("192.0.2.1", WarmUp.OTHER).counter();
    Instant second = Instant.parse("2026-01-02T12:00:00Z");
    assertThat(
            SlotSpacing.of(settings, WarmUpSteps.NONE, SlotSpacing.dated(counter, second), second)
                .orElseThrow()
                .budget())
        .hasValue(100);
    Instant warm = Instant.parse("2026-01-03T12:00:00Z");
    assertThat(
            SlotSpacing.of(settings, WarmUpSteps.NONE, SlotSpacing.dated(counter, warm), warm)
                .orElseThrow()
                .budget()
                .orElseThrow())
        .isGreaterThan(1_000_000_000_000L);
    assertThat(SlotSpacing.of(settings, WarmUpSteps.NONE, SlotSpacing.dated(counter, warm), second))
        .isEmpty();
    Instant early = Instant.parse("2025-12-31T12:00:00Z");
    assertThat(
            SlotSpacing.of(settings, WarmUpSteps.NONE, SlotSpacing.dated(counter, early), early)
                .orElseThrow()
                .budget())
        .hasValue(0);
  }

  @Test
  void i7_until_the_decision_of_a_day_a_warm_up_has_the_lowest_limit_that_can_follow() {
    WarmUp warmUp = new WarmUp(Optional.empty(), List.of(50, 100, 200), true, Optional.empty());
    WarmUpKey key = new WarmUpKey("192.0.2.1", WarmUp.OTHER);
    WarmUpSteps steps =
        new WarmUpSteps(
            Map.of(key, StoredWarmUp.newBuilder().setAutomatic(true).setDay(9).setStep(2).build()));
    assertThat(steps.limit(key, warmUp, 9)).hasValue(200);
    assertThat(steps.limit(key, warmUp, 10)).hasValue(100);
    WarmUp restarted =
        new WarmUp(Optional.of(LocalDate.ofEpochDay(9)), warmUp.steps(), true, Optional.empty());
    assertThat(steps.limit(key, restarted, 9)).hasValue(50);
  }

  @Test
  void a_budget_is_granted_in_portions_and_never_exceeded() {
    SlotSpacing slotSpacing = new SlotSpacing(1, 1_000_000_000_000L, OptionalLong.of(100));
    Map<String, StoredSlots> given =
        Map.of("warmup:192.0.2.1 day=1", StoredSlots.newBuilder().setNextNanos(90).build());
    SlotAllocator allocator = new SlotAllocator(given, counter -> Optional.of(slotSpacing), 0);
    int sum = 0;
    for (int request = 1; request <= 20; request++) {
      GrantSlots decision =
          allocator.decide(
              List.of(
                  new SlotAllocator.Request(
                      request % 3,
                      1,
                      SlotRequest.newBuilder()
                          .setCounter("warmup:192.0.2.1 day=1")
                          .setRequestNumber(request)
                          .setSends(1000)
                          .build(),
                      0)),
              request * 1_000_000_000L,
              0);
      sum += decision.getGrantsList().stream().mapToInt(GrantedSlots::getCount).sum();
    }
    assertThat(sum).isEqualTo(10);
  }

  @Test
  void the_default_burst_is_a_seconds_worth() {
    assertThat(Throttle.defaultBurst(Rate.parse("100/second"))).isEqualTo(101);
    assertThat(Throttle.defaultBurst(Rate.parse("600/minute"))).isEqualTo(11);
    assertThat(Throttle.defaultBurst(Rate.parse("1/minute"))).isEqualTo(1);
    assertThat(Throttle.defaultBurst(Rate.parse("1/hour"))).isEqualTo(1);
  }
}
