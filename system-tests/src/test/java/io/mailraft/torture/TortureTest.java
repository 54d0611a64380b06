package io.mailraft.torture;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.Tier;
import io.mailraft.torture.check.Check;
import io.mailraft.torture.check.RunResult;
import io.mailraft.torture.plan.FaultInjection;
import io.mailraft.torture.plan.FaultKind;
import io.mailraft.torture.plan.FaultPlan;
import io.mailraft.torture.plan.LoadKind;
import io.mailraft.torture.seededbugs.SeededBug;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/**
 * Short torture tests with real processes, and a seeded bug that they must find. {@code
 * torture/run} tries other faults and seeds.
 */
@Order(1) // The longest test starts first, so that others can run in parallel.
@Needs(Prerequisite.ROOT)
@InTier(Tier.FAULT)
class TortureTest {
  private static final int RATE = 40;

  private static final int WARNINGS_MAX = 5;
  private static final int PAUSE_MILLIS = 2_000;
  private static final int FAULT_MILLIS = 3_000;

  /** More than the rounds of a plan take. */
  private static final int SECONDS_MAX = 600;

  /** Seed whose only fault ends after four seconds. */
  private static final long SEEDED_BUG_SEED = 142;

  private static RunResult run(
      long seed, int seconds, Set<FaultKind> faults, Optional<SeededBug> bug) throws Exception {
    TortureOptions options =
        TortureOptions.ofSeed(seed, 3, 1, seconds, faults, LoadKind.SMTP, RATE);
    return run(bug.map(options::withSeededBug).orElse(options));
  }

  private static RunResult run(TortureOptions options) throws Exception {
    RunResult result = TortureRun.perform(options, System.err::println);
    result.lines().forEach(System.err::println);
    return result;
  }

  /** Returns the last warnings of each node after a failed run. CI may keep only the message. */
  private static String lastWarnings(RunResult result) throws IOException {
    StringBuilder text = new StringBuilder();
    if (result.logs().isPresent()) {
      try (DirectoryStream<Path> logs = Files.newDirectoryStream(result.logs().get(), "*.err")) {
        for (Path log : logs) {
          Files.readAllLines(log, StandardCharsets.ISO_8859_1).reversed().stream()
              .filter(line -> line.contains(" WARN ") || line.contains(" ERROR "))
              .limit(WARNINGS_MAX)
              .forEach(line -> text.append("%n%s: %.250s".formatted(log.getFileName(), line)));
        }
      }
    }
    return text.toString();
  }

  @Test
  void i1_i2_i3_i6_i8_no_fault_loses_duplicates_or_alters_mail() throws Exception {
    FaultKind crash =
        MachineSetup.unavailable(FaultKind.POWER_CUT).isEmpty()
            ? FaultKind.POWER_CUT
            : FaultKind.KILL;
    FaultPlan plan =
        new FaultPlan(
            Stream.of(
                    FaultInjection.ofLeader(crash, 0, FAULT_MILLIS),
                    FaultInjection.ofNodes(FaultKind.JOIN, FAULT_MILLIS, 4),
                    FaultInjection.ofNodes(FaultKind.KILL, FAULT_MILLIS, 1, 4),
                    FaultInjection.ofNodes(FaultKind.REMOVE, FAULT_MILLIS, 4))
                .map(fault -> new FaultPlan.Round(PAUSE_MILLIS, List.of(fault)))
                .toList());
    RunResult result =
        run(
            new TortureOptions(
                Long.getLong("mailraft.seed", 155),
                3,
                1,
                SECONDS_MAX,
                plan.faults(),
                LoadKind.SMTP,
                RATE,
                Optional.empty(),
                Optional.of(plan),
                Timeouts.LONG,
                Optional.empty()));
    assertThat(result.findings()).as(lastWarnings(result)).isEmpty();
    assertThat(result.deliveryCountReport().acceptedMessages()).isPositive();
  }

  @Test
  @InTier(Tier.MEMBERS)
  void i1_i2_emptied_and_damaged_nodes_are_detected_and_repaired() throws Exception {
    RunResult result =
        run(
            Long.getLong("mailraft.seed", 4),
            30,
            Set.of(FaultKind.WIPE, FaultKind.CORRUPT, FaultKind.OLD_DISK),
            Optional.empty());
    assertThat(result.findings()).isEmpty();
    assertThat(result.deliveryCountReport().acceptedMessages()).isPositive();
  }

  @Test
  @InTier(Tier.QUEUE_BUGS)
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
