package io.mailraft.harness;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Listener that appends the wall time and the CPU time of each test class to the file that the
 * system property {@code mailraft.tests.times} names. {@code .ci/check-reports} reads it.
 *
 * <p>The CPU time includes the programs that the test starts. Classes that run in one process at
 * the same time get equal parts of it. This listener follows {@link CoreLimiter}, so the wait for
 * cores does not count.
 */
public final class ClassTimes implements TestExecutionListener {
  /** Linux counts in ticks of this length, on all processors. */
  private static final double TICK_SECONDS = 0.01;

  /**
   * Position of utime in {@code /proc/PID/stat}, after the name. stime, cutime and cstime follow.
   */
  private static final int FIRST_TIME_FIELD = 11;

  private final String file = System.getProperty("mailraft.tests.times", "");
  private final Map<TestIdentifier, Long> startNanos = new HashMap<>();
  private final Map<TestIdentifier, Double> cpuSeconds = new HashMap<>();
  private double sharedOutSeconds;

  @Override
  public synchronized void executionStarted(TestIdentifier test) {
    if (!file.isEmpty()
        && test.getSource().orElse(null) instanceof ClassSource source
        && source.getJavaClass().getEnclosingClass() == null) {
      shareOut();
      startNanos.put(test, System.nanoTime());
      cpuSeconds.put(test, 0.0);
    }
  }

  @Override
  public synchronized void executionFinished(TestIdentifier test, TestExecutionResult result) {
    Long start = startNanos.remove(test);
    if (start == null) {
      return;
    }
    shareOut();
    String line =
        String.format(
            Locale.ROOT,
            "%s %.1f %.1f%n",
            test.getLegacyReportingName(),
            (System.nanoTime() - start) / 1e9,
            cpuSeconds.remove(test));
    try {
      Path path = Path.of(file);
      Files.createDirectories(path.resolveSibling(""));
      Files.writeString(path, line, CREATE, APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Adds the CPU time since the last call to the running classes. */
  private void shareOut() {
    ProcessHandle self = ProcessHandle.current();
    double total =
        Stream.concat(Stream.of(self), self.descendants()).mapToDouble(ClassTimes::used).sum();
    double added = Math.max(0, total - sharedOutSeconds);
    sharedOutSeconds = total;
    cpuSeconds.replaceAll((_, seconds) -> seconds + added / cpuSeconds.size());
  }

  /** Returns the CPU time of a process and of its ended children. */
  private static double used(ProcessHandle process) {
    String stat;
    try {
      stat = Files.readString(Path.of("/proc/" + process.pid() + "/stat"));
    } catch (IOException _) {
      return 0; // The process has just ended, and its parent has its time now.
    }
    return TICK_SECONDS
        * Stream.of(stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1))
            .skip(FIRST_TIME_FIELD)
            .limit(4)
            .mapToLong(Long::parseLong)
            .sum();
  }
}
