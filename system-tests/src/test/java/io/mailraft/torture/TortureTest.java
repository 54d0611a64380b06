package io.mailraft.torture;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.torture.check.Check;
import io.mailraft.torture.check.RunResult;
import io.mailraft.torture.plan.FaultKind;
import io.mailraft.torture.plan.FaultPlan;
import io.mailraft.torture.seededbugs.SeededBug;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A short torture test with real processes, and a seeded bug that it must find. Repeat a run with
 * {@code -Dmailraft.seed=N}; set its length with {@code -Dmailraft.torture.rounds=R}.
 */
@Order(1) // The longest test starts first, so that others can run in parallel.
@Tag("slow")
class TortureTest {
  private static final int RATE = 40;

  /** Seed whose first fault is a power cut of the leader. */
  private static final long USUAL_SEED = 155;

  private static final int USUAL_ROUNDS = 1;

  /** More than the rounds of a plan take. */
  private static final int SECONDS_MAX = 600;

  /** Seed whose only fault ends after four seconds. */
  private static final long SEEDED_BUG_SEED = 142;

  private static RunResult run(
      long seed, int seconds, Set<FaultKind> faults, Optional<SeededBug> bug) throws Exception {
    TortureOptions options = TortureOptions.ofSeed(seed, 3, 1, seconds, faults, RATE);
    return run(bug.map(options::withSeededBug).orElse(options));
  }

  private static RunResult run(TortureOptions options) throws Exception {
    RunResult result = TortureRun.perform(options, System.err::println);
    result.lines().forEach(System.err::println);
    return result;
  }

  @Test
  void i1_i2_i3_i6_i8_no_fault_loses_duplicates_or_alters_mail() throws Exception {
    Set<FaultKind> faults = EnumSet.noneOf(FaultKind.class);
    for (FaultKind fault : FaultKind.values()) {
      if (MachineSetup.unavailable(fault).isEmpty()) {
        faults.add(fault);
      }
    }
    long seed = Long.getLong("mailraft.seed", USUAL_SEED);
    int rounds = Integer.getInteger("mailraft.torture.rounds", USUAL_ROUNDS);
    FaultPlan plan =
        new FaultPlan(
            FaultPlan.of(seed, 3, 1, SECONDS_MAX, faults).rounds().stream().limit(rounds).toList());
    RunResult result =
        run(
            new TortureOptions(
                seed,
                3,
                1,
                SECONDS_MAX,
                plan.faults(),
                RATE,
                Optional.empty(),
                Optional.of(plan),
                Timeouts.LONG,
                Optional.empty()));
    assertThat(result.findings()).isEmpty();
    assertThat(result.deliveryCountReport().acceptedMessages()).isPositive();
  }

  @Test
  @Tag("long")
  void i1_i2_emptied_and_damaged_nodes_are_detected_and_repaired() throws Exception {
    RunResult result =
        run(
            Long.getLong("mailraft.seed", 4),
            30,
            Set.of(FaultKind.WIPE, FaultKind.CORRUPT),
            Optional.empty());
    assertThat(result.findings()).isEmpty();
    assertThat(result.deliveryCountReport().acceptedMessages()).isPositive();
  }

  @Test
  @Tag("long")
  void i8_different_replicas_are_found() throws Exception {
    assertThat(
            run(
                    SEEDED_BUG_SEED,
                    4,
                    Set.of(FaultKind.SINK_BUSY),
                    Optional.of(SeededBug.CLOCK_IN_APPLY))
                .failed(Check.EQUAL))
        .isTrue();
  }
}
