package io.mailraft.delivery.schedule.simulation;

import io.mailraft.delivery.Timers;
import java.time.Duration;
import java.util.Comparator;
import java.util.PriorityQueue;

/** Timers in simulated time. Tasks run on the calling thread, in the order of their times. */
public final class SimulatedTimers implements Timers {
  private static final int TASKS_AT_ONCE_MAX = 100_000;

  private record Task(long atNanos, long sequence, Runnable action) {}

  private final PriorityQueue<Task> tasks =
      new PriorityQueue<>(
          Comparator.comparingLong(Task::atNanos).thenComparingLong(Task::sequence));
  private long nowNanos;
  private long sequence;

  @Override
  public long nanoTime() {
    return nowNanos;
  }

  @Override
  public void schedule(long delayNanos, Runnable task) {
    tasks.add(new Task(nowNanos + Math.max(0, delayNanos), sequence++, task));
  }

  /** Runs the tasks that become due. */
  public void pass(Duration time) {
    pass(time, () -> {});
  }

  /** Does the same, and calls a check after each task. */
  void pass(Duration time, Runnable check) {
    long end = nowNanos + time.toNanos();
    int atOnce = 0;
    while (!tasks.isEmpty() && tasks.element().atNanos() <= end) {
      Task task = tasks.remove();
      atOnce = task.atNanos() == nowNanos ? atOnce + 1 : 0;
      if (atOnce > TASKS_AT_ONCE_MAX) {
        throw new AssertionError("endless loop: the time does not advance");
      }
      nowNanos = task.atNanos();
      task.action().run();
      check.run();
    }
    nowNanos = end;
  }

  boolean hasTasks() {
    return !tasks.isEmpty();
  }

  /** Returns whether all consequences of the last event have happened. */
  boolean isSettled() {
    return tasks.isEmpty() || tasks.element().atNanos() > nowNanos;
  }
}
