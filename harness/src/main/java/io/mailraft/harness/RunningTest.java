package io.mailraft.harness;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Test or test class that has started, with its time limit and its violations. Thread-safe. */
final class RunningTest {
  /** Surefire redirects {@code System.err} to a file, and loses its end if the process halts. */
  private static final PrintStream CONSOLE =
      new PrintStream(new FileOutputStream(FileDescriptor.err), true, StandardCharsets.UTF_8);

  private static final Duration CLEANUP_TIME_MAX = Duration.ofMinutes(1);

  private final String name;
  private final boolean mayStartPrograms;
  private final Duration timeLimit;
  private final Thread thread = Thread.currentThread();
  private final Set<String> violations = new LinkedHashSet<>();
  private long deadlineNanos;
  private int runningChildren;
  private boolean isInterrupted;
  private boolean hasEnded;

  RunningTest(String name, boolean mayStartPrograms, Duration timeLimit) {
    this.name = name;
    this.mayStartPrograms = mayStartPrograms;
    this.timeLimit = timeLimit;
    deadlineNanos = System.nanoTime() + timeLimit.toNanos();
  }

  String name() {
    return name;
  }

  boolean mayStartPrograms() {
    return mayStartPrograms;
  }

  boolean isOnCurrentThread() {
    return thread.equals(Thread.currentThread());
  }

  /** Returns whether this is a test, or a class in its setup or cleanup. */
  synchronized boolean isActive() {
    return runningChildren == 0 && !hasEnded;
  }

  synchronized void onChildStarted() {
    runningChildren++;
  }

  /** Takes over what the child could not report, like a violation in a source of arguments. */
  synchronized void onChildEnded(List<String> unreported) {
    violations.addAll(unreported);
    runningChildren--;
    deadlineNanos = System.nanoTime() + timeLimit.toNanos();
  }

  synchronized void onEnded() {
    hasEnded = true;
  }

  synchronized void addViolation(String violation) {
    violations.add(violation);
  }

  synchronized List<String> takeViolations() {
    List<String> taken = List.copyOf(violations);
    violations.clear();
    return taken;
  }

  /** Interrupts a test that has exceeded its time, and ends the process if that has no effect. */
  synchronized void enforceTimeLimit() {
    if (!isActive() || System.nanoTime() - deadlineNanos < 0) {
      return;
    }
    if (isInterrupted) {
      CONSOLE.println(name + " has not ended after an interrupt; ending the test process");
      ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
      // Shutdown hooks could wait for the same lock as the test.
      Runtime.getRuntime().halt(1);
    }
    String violation = "%s exceeded its time limit of %d s".formatted(name, timeLimit.toSeconds());
    violations.add(violation);
    CONSOLE.println(violation + " on thread " + thread.getName() + "\n" + threadDump());
    isInterrupted = true;
    deadlineNanos =
        System.nanoTime() + Collections.min(List.of(timeLimit, CLEANUP_TIME_MAX)).toNanos();
    thread.interrupt();
  }

  /** Returns the stacks and locks of all threads. The dump of JUnit would omit virtual threads. */
  private static String threadDump() {
    try {
      Path directory = Files.createTempDirectory("threads-").toAbsolutePath();
      Path file = directory.resolve("dump");
      try {
        ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
            .dumpThreads(file.toString(), HotSpotDiagnosticMXBean.ThreadDumpFormat.TEXT_PLAIN);
        return Files.readString(file);
      } finally {
        Files.deleteIfExists(file);
        Files.delete(directory);
      }
    } catch (IOException e) {
      return "cannot dump the threads: " + e;
    }
  }
}
