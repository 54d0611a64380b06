package io.mailraft.harness;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileLock;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/**
 * Listener that delays each test class until there are cores for it. A class takes half of a core,
 * because tests often wait. If its nodes are separate processes, it takes a whole core; such a
 * module sets the system property {@code mailraft.tests.nodeProcesses}. A class that {@link
 * RunsAlone} takes all cores.
 *
 * <p>An extension would be too late, because constructors of test classes can start clusters. This
 * listener precedes {@link TestSupervisor}, so that the wait does not count against a time limit.
 */
public final class CoreLimiter implements TestExecutionListener {
  private static final int PERMITS_PER_CORE = 2;
  private static final int TOTAL = PERMITS_PER_CORE * Runtime.getRuntime().availableProcessors();
  private static final CorePermits PERMITS =
      new CorePermits(Path.of(System.getProperty("mailraft.root", ".."), "target"), TOTAL);

  private final Map<TestIdentifier, Integer> needed = new ConcurrentHashMap<>();
  private final Map<TestIdentifier, List<FileLock>> held = new ConcurrentHashMap<>();

  @Override
  public void testPlanExecutionStarted(TestPlan plan) {
    for (TestIdentifier engine : plan.getRoots()) {
      for (TestIdentifier testClass : plan.getChildren(engine)) {
        for (TestIdentifier test : plan.getDescendants(testClass)) {
          needed.merge(testClass, permits(Requirements.of(test.getSource())), Math::max);
        }
      }
    }
  }

  private static int permits(Requirements test) {
    if (test.runsAlone()) {
      return TOTAL;
    }
    return Boolean.getBoolean("mailraft.tests.nodeProcesses") ? PERMITS_PER_CORE : 1;
  }

  @Override
  public void executionStarted(TestIdentifier test) {
    Integer count = needed.remove(test);
    if (count == null) {
      return;
    }
    try {
      held.put(test, PERMITS.acquire(count));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    List<FileLock> locks = held.remove(test);
    if (locks == null) {
      return;
    }
    try {
      for (FileLock lock : locks) {
        lock.release();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
