package io.mailraft.runtime.task;

import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Bounded pool of platform threads that compute for virtual threads. Thread-safe. */
public final class ComputePool {
  private static final Logger LOG = LoggerFactory.getLogger(ComputePool.class);

  /** More than the processors, so that a few long computations do not delay the short ones. */
  private static final int THREADS = Math.max(4, 2 * Runtime.getRuntime().availableProcessors());

  private static final Duration CPU_TIME_MAX = Duration.ofSeconds(10);
  private static final long CHECK_MILLIS = 250;

  /**
   * Limit of a computation that is blocked: ten minutes. Checks are counted, because time also
   * passes while the process is frozen.
   */
  private static final int CHECKS_MAX = 2_400;

  /** The pool for the requests of clients. */
  public static final ComputePool SHARED = new ComputePool(THREADS, CPU_TIME_MAX);

  /** The pool for deliveries, so that clients cannot delay the mail that is already queued. */
  public static final ComputePool DELIVERY = new ComputePool(THREADS, CPU_TIME_MAX);

  private static final ScopedValue<ComputePool> CURRENT = ScopedValue.newInstance();

  private final ThreadPoolExecutor threads;
  private final Duration cpuTimeMax;

  ComputePool(int size, Duration cpuTimeMax) {
    this.cpuTimeMax = cpuTimeMax;
    // Each waiting task belongs to a session, request or transaction, whose numbers are limited.
    this.threads =
        new ThreadPoolExecutor(
            size,
            size,
            1,
            TimeUnit.MINUTES,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform().daemon().name("compute-", 0).factory());
    threads.allowCoreThreadTimeOut(true);
  }

  /** Returns the pool for code that both clients and deliveries use, like hooks. */
  public static ComputePool current() {
    return CURRENT.orElse(SHARED);
  }

  /** Runs code on the calling thread, with this pool as the {@link #current} one. */
  public <T, E extends Exception> T asCurrent(Computation<T, E> code) throws E {
    return ScopedValue.where(CURRENT, this).call(code::compute);
  }

  /**
   * Runs a computation and waits for its result, also after an interrupt. A caller on a platform
   * thread, like another computation, runs the code itself, because it occupies no carrier.
   *
   * @param name what is computed, like "conversion"
   * @throws E if the computation throws it; unchecked exceptions and errors are passed on, too
   * @throws RunawayException if the computation exceeds its limit; it may still use its input
   */
  public <T, E extends Exception> T run(String name, Computation<T, E> computation) throws E {
    if (!Thread.currentThread().isVirtual()) {
      return computation.compute();
    }
    WatchedTask<T> task = new WatchedTask<>(computation::compute);
    threads.execute(task);
    try {
      return await(name, task);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof Error error) {
        throw error;
      }
      @SuppressWarnings("unchecked") // The computation throws no other checked exception.
      E thrown = (E) (e.getCause() instanceof Exception cause ? cause : e);
      throw thrown;
    }
  }

  private <T> T await(String name, WatchedTask<T> task) throws ExecutionException {
    boolean interrupted = false;
    int checks = 0;
    try {
      while (true) {
        try {
          return task.get(CHECK_MILLIS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
          interrupted = true; // The caller must not close what the computation still uses.
        } catch (TimeoutException e) {
          checks += task.isRunning() ? 1 : 0;
          check(name, task, checks);
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private void check(String name, WatchedTask<?> task, int checks) {
    Duration used = task.cpuTime();
    if (used.compareTo(cpuTimeMax) >= 0 || checks >= CHECKS_MAX) {
      RunawayException runaway =
          task.giveUp(threads, name + " did not end after " + used.toSeconds() + " s of CPU time");
      LOG.error("computation given up name=\"{}\"", name, runaway);
      throw runaway;
    }
  }

  /** Returns the number of computations that have ended. */
  public long completed() {
    return threads.getCompletedTaskCount();
  }

  /** Returns whether computations wait for a thread. */
  public boolean hasWaiting() {
    return !threads.getQueue().isEmpty();
  }
}
