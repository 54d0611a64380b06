package io.mailraft.harness;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Timer;
import java.util.TimerTask;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Listener that watches running tests for exceeded time limits and undeclared programs. Unlike
 * JUnit's timeouts, it also covers constructors and deadlocks. A listener cannot fail a test, so
 * {@link HarnessExtension} does that.
 *
 * <p>The system property {@code mailraft.tests.seconds} replaces the time limits of all tiers, for
 * example for a debugger.
 */
public final class TestSupervisor implements TestExecutionListener {
  private static final long CHECK_INTERVAL_MILLIS = 1000;

  /** Tests and their containers by unique id. JUnit can create several listeners in a process. */
  private static final Map<String, RunningTest> RUNNING = new ConcurrentHashMap<>();

  static {
    ForeignPrograms.observe(TestSupervisor::onForeignProgram);
    TimerTask check =
        new TimerTask() {
          @Override
          public void run() {
            RUNNING.values().forEach(RunningTest::enforceTimeLimit);
          }
        };
    new Timer("test-time-limits", true).schedule(check, 0, CHECK_INTERVAL_MILLIS);
  }

  @Override
  public void executionStarted(TestIdentifier test) {
    if (test.getParentId().isEmpty()) {
      return; // The engine has no limit, because its classes can wait for cores.
    }
    Requirements requirements = Requirements.of(test.getSource());
    long seconds =
        Long.getLong("mailraft.tests.seconds", requirements.tier().timeLimit().toSeconds());
    Optional<RunningTest> parent = test.getParentId().map(RUNNING::get);
    parent.ifPresent(RunningTest::onChildStarted);
    RUNNING.put(
        test.getUniqueId(),
        new RunningTest(
            parent.map(outer -> outer.name() + " ").orElse("") + test.getDisplayName(),
            !requirements.prerequisites().isEmpty(),
            Duration.ofSeconds(seconds)));
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    RunningTest ended = RUNNING.remove(test.getUniqueId());
    if (ended != null) {
      ended.onEnded();
      test.getParentId()
          .map(RUNNING::get)
          .ifPresent(parent -> parent.onChildEnded(ended.takeViolations()));
    }
  }

  /** Returns the violations of a running test or class that have not yet been reported. */
  static List<String> takeViolations(String uniqueId) {
    RunningTest test = RUNNING.get(uniqueId);
    if (test == null) {
      throw new IllegalStateException("the test runs without a time limit: " + uniqueId);
    }
    return test.takeViolations();
  }

  private static void onForeignProgram(String program) {
    List<RunningTest> active = RUNNING.values().stream().filter(RunningTest::isActive).toList();
    List<RunningTest> ofThread = active.stream().filter(RunningTest::isOnCurrentThread).toList();
    // Any active test can own another thread.
    List<RunningTest> suspects = ofThread.isEmpty() ? active : ofThread;
    if (suspects.stream().noneMatch(RunningTest::mayStartPrograms)) {
      for (RunningTest test : suspects) {
        test.addViolation(
            "%s started the foreign program %s; declare it with @Needs"
                .formatted(test.name(), program));
      }
    }
  }
}
