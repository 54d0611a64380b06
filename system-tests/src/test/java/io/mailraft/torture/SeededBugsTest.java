package io.mailraft.torture;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mailraft.torture.check.Check;
import io.mailraft.torture.check.RunResult;
import io.mailraft.torture.faults.NodeNetwork;
import io.mailraft.torture.plan.BugScenario;
import io.mailraft.torture.plan.FaultKind;
import io.mailraft.torture.plan.FaultPlan;
import io.mailraft.torture.plan.LoadKind;
import io.mailraft.torture.seededbugs.SeededBug;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.EnumSource.Mode;

/**
 * Every seeded bug is found by its check, and there are no findings without a bug. To run some bugs
 * only, use {@code -Dmailraft.plants=NAME,NAME}.
 */
@Order(1) // The longest test starts first, so that others can run in parallel.
@Tag("long")
class SeededBugsTest {
  private static final long SEED = 7;

  /** One bug each for lost, duplicated and changed mail, and for replicas that differ. */
  private static final String MAIN_BUGS = "NO_FSYNC|DROP_OUTCOME|CORRUPT_BODY|CLOCK_IN_APPLY";

  private static RunResult run(TortureOptions options) throws Exception {
    for (FaultKind fault : options.faults()) {
      Optional<String> reason = MachineSetup.unavailable(fault);
      assumeTrue(reason.isEmpty(), () -> fault.label() + ": " + reason.orElse(""));
    }
    if (options.load() == LoadKind.ALL) {
      NodeNetwork.unavailable().ifPresent(Assumptions::abort);
    }
    RunResult result = TortureRun.perform(options, System.err::println);
    result.lines().forEach(System.err::println);
    return result;
  }

  @Tag("fault")
  @ParameterizedTest
  @EnumSource(mode = Mode.MATCH_ALL, names = MAIN_BUGS)
  void the_main_checks_find_their_bugs(SeededBug bug) throws Exception {
    assertFound(bug);
  }

  @ParameterizedTest
  @EnumSource(mode = Mode.MATCH_NONE, names = MAIN_BUGS)
  void the_checks_find_the_other_bugs(SeededBug bug) throws Exception {
    assertFound(bug);
  }

  private static void assertFound(SeededBug bug) throws Exception {
    String selection = System.getProperty("mailraft.plants", SeededBug.labels());
    assumeTrue(
        List.of(selection.split("[, ]+", -1)).contains(bug.label()), () -> "not in " + selection);
    BugScenario bugScenario = BugScenario.of(bug);
    RunResult result =
        run(TortureOptions.ofPlan(SEED, bugScenario.plan(), bugScenario.load()).withSeededBug(bug));
    assertThat(result.failed(bugScenario.check())).isTrue();
    assertThat(result.failed(Check.SEEDED)).isFalse();
  }

  @ParameterizedTest
  @EnumSource
  void without_a_bug_the_same_faults_cause_no_finding(LoadKind load) throws Exception {
    Set<FaultPlan.Round> rounds = new LinkedHashSet<>();
    for (SeededBug bug : SeededBug.values()) {
      BugScenario scenario = BugScenario.of(bug);
      if (scenario.load() == load) {
        rounds.addAll(scenario.plan().rounds());
      }
    }
    List<FaultPlan.Round> all = new ArrayList<>(rounds);
    assertThat(run(TortureOptions.ofPlan(SEED, new FaultPlan(all), load)).findings()).isEmpty();
  }
}
