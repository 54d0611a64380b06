package io.mailraft.runtime.task;

import io.mailraft.runtime.limit.LogThrottle;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Runner of a node's periodic tasks. Thread-safe.
 *
 * <p>Each task has a virtual thread of its own, so it may block. A {@linkplain #group() group} is a
 * runner for tasks that end earlier than the others, or that share one thread.
 *
 * <p>A task that throws an exception or overflows its stack runs again after its interval. Its
 * failures are logged at most once in ten minutes. Any other {@code Error} ends the task, and is
 * passed to the handler that stops the node.
 *
 * <p>{@link #stop} interrupts running tasks. An interrupt closes the file channel that the thread
 * uses, so a task must not use a channel that is still needed afterwards.
 *
 * <p>The lock of a runner is taken before the locks of its groups and of the metrics registry. It
 * is not held while a task runs.
 */
public final class PeriodicTasks implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PeriodicTasks.class);
  private static final Duration LOG_INTERVAL = Duration.ofMinutes(10);

  /** Time without a success after which a {@link TemporaryFailure} is logged, too. */
  private static final Duration TOLERATED = Duration.ofMinutes(1);

  /** Longest wait for interrupted tasks. Short, because it is a part of the stop of a node. */
  private static final Duration CLOSE_TIMEOUT = Duration.ofMillis(500);

  /** Tasks start at multiples of this time, so that one wake-up serves many of them. */
  private static final long TICK_NANOS = Duration.ofMillis(100).toNanos();

  private final Thread.UncaughtExceptionHandler onError;
  private final Observer observer;

  /** Thread of all tasks; empty if each task has its own. */
  private final Optional<ScheduledExecutorService> sharedThread;

  // The lock of a runner guards its lists. It is taken before the locks of its groups.
  private final List<ScheduledExecutorService> threads = new ArrayList<>();
  private final List<String> names = new ArrayList<>();
  private final List<PeriodicTasks> groups = new ArrayList<>();
  private volatile boolean stopped;

  /** One run of a periodic task. */
  @FunctionalInterface
  public interface Task {
    /** Does the work that is due. A return without an exception counts as a success. */
    void run() throws Exception;
  }

  /** Receiver of the starts and ends of tasks, for metrics. Must not block. */
  public interface Observer {
    /** Observer that does nothing. */
    Observer NONE = new Observer() {};

    /**
     * Called before the first run of a task.
     *
     * @param sinceSuccess returns the time since the end of the last successful run; before the
     *     first one, since the start of the task
     */
    default void onStart(String task, Supplier<Duration> sinceSuccess) {}

    /** Called when the runner of a task is stopped. */
    default void onStop(String task) {}
  }

  /** Creates a runner without metrics. It passes errors to the handler of the task's thread. */
  public PeriodicTasks() {
    this(
        (thread, error) -> thread.getUncaughtExceptionHandler().uncaughtException(thread, error),
        Observer.NONE);
  }

  /**
   * Creates the runner of a node.
   *
   * @param onError called with each error that ends a task, on the thread of the task
   */
  public PeriodicTasks(Thread.UncaughtExceptionHandler onError, Observer observer) {
    this(onError, observer, Optional.empty());
  }

  private PeriodicTasks(
      Thread.UncaughtExceptionHandler onError,
      Observer observer,
      Optional<ScheduledExecutorService> sharedThread) {
    this.onError = onError;
    this.observer = observer;
    this.sharedThread = sharedThread;
    sharedThread.ifPresent(threads::add);
  }

  /** Returns a runner that stops with this one, and can be stopped earlier. */
  public PeriodicTasks group() {
    return add(new PeriodicTasks(onError, observer, Optional.empty()));
  }

  /**
   * Returns a {@link #group()} whose tasks run one after the other on one thread. Tasks that must
   * run while virtual threads are stalled need a platform thread.
   */
  public PeriodicTasks group(Thread.Builder thread) {
    return add(new PeriodicTasks(onError, observer, Optional.of(executor(thread))));
  }

  private synchronized PeriodicTasks add(PeriodicTasks group) {
    groups.removeIf(PeriodicTasks::hasEnded);
    groups.add(group);
    if (stopped) {
      group.stop();
    }
    return group;
  }

  private static ScheduledExecutorService executor(Thread.Builder thread) {
    return Executors.newSingleThreadScheduledExecutor(thread.factory());
  }

  /** Like {@link #every(String, Duration, Duration, Task)}, with a first run at once. */
  public void every(String name, Duration interval, Task task) {
    every(name, Duration.ZERO, interval, task);
  }

  /**
   * Starts a task. Has no effect after {@link #stop}.
   *
   * @param name name in logs and metrics, like {@code certificate-renewal}; unique in a node
   * @param delay time before the first run
   * @param interval time between the end of a run and the next run; positive. An interval of 100 ms
   *     or more can be up to 50 ms shorter or longer
   */
  public synchronized void every(String name, Duration delay, Duration interval, Task task) {
    if (stopped) {
      return;
    }
    ScheduledExecutorService thread =
        sharedThread.orElseGet(() -> executor(Thread.ofVirtual().name(name)));
    if (sharedThread.isEmpty()) {
      threads.add(thread);
    }
    RunningTask running = new RunningTask(name, task, interval, thread);
    names.add(name);
    observer.onStart(name, running::sinceSuccess);
    running.schedule(delay.toNanos());
  }

  /**
   * A task that has a platform thread for itself gains nothing from ticks. The test writes to the
   * disk rely on this: they must not keep in step with the samples that measure them.
   */
  private synchronized boolean sharesWakeUps() {
    return Thread.currentThread().isVirtual() || names.size() > 1;
  }

  /** Returns the delay that ends at the tick which is nearest to the end of the interval. */
  static long delayToTick(long nowNanos, long intervalNanos) {
    long excess =
        Math.floorMod(nowNanos + intervalNanos + TICK_NANOS / 2, TICK_NANOS) - TICK_NANOS / 2;
    return intervalNanos < TICK_NANOS ? intervalNanos : intervalNanos - excess;
  }

  /** Ends all tasks, also those of groups, and interrupts the running ones. Does not wait. */
  public synchronized void stop() {
    stopped = true;
    threads.forEach(ScheduledExecutorService::shutdownNow);
    groups.forEach(PeriodicTasks::stop);
    names.forEach(observer::onStop);
    names.clear();
  }

  /**
   * Stops all tasks, and waits up to 500 ms until none is running. A task that ignores the
   * interrupt for longer can still be running afterwards.
   */
  @Override
  public void close() {
    stop();
    long deadline = System.nanoTime() + CLOSE_TIMEOUT.toNanos();
    try {
      for (ScheduledExecutorService thread : allThreads()) {
        if (!thread.awaitTermination(deadline - System.nanoTime(), TimeUnit.NANOSECONDS)) {
          LOG.debug("periodic task still running after its interrupt");
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean hasEnded() {
    return stopped && allThreads().stream().allMatch(ScheduledExecutorService::isTerminated);
  }

  private synchronized List<ScheduledExecutorService> allThreads() {
    List<ScheduledExecutorService> all = new ArrayList<>(threads);
    groups.forEach(group -> all.addAll(group.allThreads()));
    return all;
  }

  /** A task with the results of its runs. */
  private final class RunningTask implements Runnable {
    private final String name;
    private final Task task;
    private final long intervalNanos;
    private final ScheduledExecutorService thread;
    private volatile long successNanos = System.nanoTime();
    private final LogThrottle warnings = new LogThrottle(LOG_INTERVAL);
    private final LogThrottle bugs = new LogThrottle(LOG_INTERVAL);
    private long failures;
    private boolean isFailureLogged;

    RunningTask(String name, Task task, Duration interval, ScheduledExecutorService thread) {
      this.name = name;
      this.task = task;
      this.intervalNanos = interval.toNanos();
      this.thread = thread;
    }

    void schedule(long delayNanos) {
      synchronized (PeriodicTasks.this) {
        if (!stopped) {
          var _ = thread.schedule(this, delayNanos, TimeUnit.NANOSECONDS);
        }
      }
    }

    Duration sinceSuccess() {
      return Duration.ofNanos(System.nanoTime() - successNanos);
    }

    @Override
    public void run() {
      try {
        task.run();
        onSuccess();
      } catch (Exception | StackOverflowError e) {
        // An InterruptedException needs no handling: only stop() interrupts, and no run follows it.
        onFailure(e);
      } catch (Error e) {
        // The executor would only store the error in a future that nobody reads.
        onError.uncaughtException(Thread.currentThread(), e);
        throw e;
      }
      schedule(sharesWakeUps() ? delayToTick(System.nanoTime(), intervalNanos) : intervalNanos);
    }

    private void onSuccess() {
      successNanos = System.nanoTime();
      if (isFailureLogged) {
        isFailureLogged = false;
        LOG.info("periodic task works again task={}", name);
      }
    }

    private void onFailure(Throwable cause) {
      failures++;
      boolean isTemporary = cause instanceof TemporaryFailure;
      boolean isBug = !isTemporary && (cause instanceof RuntimeException || cause instanceof Error);
      // A warning must not hide a bug that follows it.
      LogThrottle lines = isBug ? bugs : warnings;
      if (stopped || (isTemporary && sinceSuccess().compareTo(TOLERATED) < 0) || !lines.admit()) {
        LOG.debug("periodic task failed task={}", name, cause);
        return;
      }
      isFailureLogged = true;
      LOG.atLevel(isBug ? Level.ERROR : Level.WARN)
          .setCause(isBug ? cause : null)
          .log(
              "periodic task failed, retrying task={} failures={} error=\"{}\"",
              name,
              failures,
              cause.toString());
    }
  }
}
