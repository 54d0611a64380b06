package io.mailraft.torture;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.RunsAlone;
import io.mailraft.harness.Tier;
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
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Every seeded bug is found by its check, and there are no findings without a bug. To run some bugs
 * only, use {@code -Dmailraft.plants=NAME,NAME}.
 */
@Order(1) // The longest test starts first, so that others can run in parallel.
@Needs(Prerequisite.ROOT)
class SeededBugsTest {
  private static final long SEED = 7;

  private static Tier tier(SeededBug bug) {
    BugScenario scenario = BugScenario.of(bug);
    if (scenario.load() == LoadKind.SMTP) {
      return Tier.QUEUE_BUGS;
    }
    return scenario.plan().faults().isEmpty() ? Tier.APPLICATION_BUGS : Tier.SICK_NODE_BUGS;
  }

  private static Stream<SeededBug> bugsOf(Tier tier) {
    return Stream.of(SeededBug.values()).filter(bug -> tier(bug) == tier);
  }

  static Stream<SeededBug> queueBugs() {
    return bugsOf(Tier.QUEUE_BUGS);
  }

  static Stream<SeededBug> applicationBugs() {
    return bugsOf(Tier.APPLICATION_BUGS);
  }

  static Stream<SeededBug> sickNodeBugs() {
    return bugsOf(Tier.SICK_NODE_BUGS);
  }

  private static RunResult run(TortureOptions options) throws Exception {
    // Only some bugs need loop devices, which many containers lack.
    for (FaultKind fault : options.faults()) {
      MachineSetup.unavailable(fault).ifPresent(Assumptions::abort);
    }
    if (options.load() == LoadKind.ALL) {
      NodeNetwork.unavailable().ifPresent(Assumptions::abort);
    }
    RunResult result = TortureRun.perform(options, System.err::println);
    result.lines().forEach(System.err::println);
    return result;
  }

  @InTier(Tier.QUEUE_BUGS)
  @RunsAlone
  @ParameterizedTest
  @MethodSource("queueBugs")
  void the_checks_find_bugs_of_the_queue(SeededBug bug) throws Exception {
    assertFound(bug);
  }

  @InTier(Tier.APPLICATION_BUGS)
  @RunsAlone
  @ParameterizedTest
  @MethodSource("applicationBugs")
  void the_checks_find_bugs_that_applications_notice(SeededBug bug) throws Exception {
    assertFound(bug);
  }

  @InTier(Tier.SICK_NODE_BUGS)
  @RunsAlone
  @ParameterizedTest
  @MethodSource("sickNodeBugs")
  void the_checks_find_bugs_in_the_handling_of_faults(SeededBug bug) throws Exception {
    assertFound(bug);
  }

  private static void assertFound(SeededBug bug) throws Exception {
    String selection = System.getProperty("mailraft.plants", SeededBug.labels());
    assumeTrue(
        List.of(selection.split("[, ]+", -1)).contains(bug.label()), () -> "not in " + selection);
    BugScenario bugScenario = BugScenario.of(bug);
    RunResult result =
        run(TortureOptions.ofPlan(SEED, bugScenario.plan(), bugScenario.load()).withSeededBug(bug));
    assertThat(result.failed(bugScenario.check()))
        .as("the check %s finds %s", bugScenario.check(), bug.label())
        .isTrue();
    assertThat(result.failed(Check.SEEDED)).isFalse();
  }

  @InTier(Tier.QUEUE_BUGS)
  @RunsAlone
  @Test
  void without_a_bug_the_same_faults_cause_no_finding_with_smtp_clients() throws Exception {
    assertNoFinding(LoadKind.SMTP);
  }

  @InTier(Tier.SICK_NODE_BUGS)
  @RunsAlone
  @Test
  void without_a_bug_the_same_faults_cause_no_finding_with_an_application() throws Exception {
    assertNoFinding(LoadKind.ALL);
  }

  private static void assertNoFinding(LoadKind load) throws Exception {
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
