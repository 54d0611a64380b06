package io.mailraft.runtime.task;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.locks.LockSupport;

/**
 * Task for a pool of platform threads, whose CPU time the waiting thread can measure.
 *
 * @param <T> type of the result
 */
public final class WatchedTask<T> extends FutureTask<T> {
  private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(250);

  /** A thread that uses less CPU time between two samples waits for something. */
  private static final Duration WAITING_CPU_MAX = Duration.ofMillis(1);

  /** CPU time in which a task that was interrupted must end. */
  private static final Duration CANCELLED_CPU_MAX = Duration.ofSeconds(1);

  /** Completes when the code has returned. A cancelled task is done before that. */
  private final CompletableFuture<Void> end = new CompletableFuture<>();

  private volatile Optional<Thread> thread = Optional.empty();

  /** CPU time of the thread at the first sample, so that short tasks need no system call. */
  private long firstCpuNanos = -1;

  public WatchedTask(Callable<T> code) {
    super(code);
  }

  @Override
  public void run() {
    thread = Optional.of(Thread.currentThread());
    try {
      super.run();
    } finally {
      thread = Optional.empty();
      end.complete(null);
    }
  }

  /** Returns whether a thread runs the code. */
  boolean isRunning() {
    return thread.isPresent();
  }

  /** Returns the CPU time of the code since the first call; zero if the code does not run. */
  Duration cpuTime() {
    long now =
        thread
            .map(
                running -> ManagementFactory.getThreadMXBean().getThreadCpuTime(running.threadId()))
            .orElse(-1L);
    if (now < 0 || !isRunning()) {
      return Duration.ZERO;
    }
    if (firstCpuNanos < 0) {
      firstCpuNanos = now;
    }
    return Duration.ofNanos(now - firstCpuNanos);
  }

  /** Interrupts the code and replaces its thread. Returns the exception for the caller. */
  RunawayException giveUp(ThreadPoolExecutor pool, String message) {
    StackTraceElement[] stack =
        thread.map(Thread::getStackTrace).orElseGet(() -> new StackTraceElement[0]);
    cancel(true);
    RunawayThreads.replace(pool, end);
    return new RunawayException(message, stack);
  }

  /**
   * Waits until this cancelled task ends or waits for something.
   *
   * @param name what the task does, for the message of the exception
   * @throws RunawayException if the task continues to compute; the pool has another thread then
   */
  public void checkStopped(ThreadPoolExecutor pool, String name) {
    Duration before = cpuTime();
    while (isRunning()) {
      LockSupport.parkNanos(
          SAMPLE_INTERVAL.toNanos()); // The CPU time of a thread can only be polled.
      Duration used = cpuTime();
      if (used.compareTo(CANCELLED_CPU_MAX) >= 0) {
        throw giveUp(pool, name + " continued to compute after its timeout");
      }
      if (used.minus(before).compareTo(WAITING_CPU_MAX) < 0) {
        return;
      }
      before = used;
    }
  }
}
