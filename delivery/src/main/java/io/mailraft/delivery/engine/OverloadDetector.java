package io.mailraft.delivery.engine;

import com.sun.management.OperatingSystemMXBean;
import io.mailraft.runtime.task.Overload;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Detector of a shortage of CPU time by its effect on delivery. Used by one thread at a time.
 *
 * <p>Each step of a delivery waits for an event loop, a virtual thread or a commit. An empty task
 * measures the first two waits. Waits count only while the processors are busy. Otherwise their
 * causes are garbage collections, slow disks or distant nodes, and slower acceptance would not
 * help.
 */
public final class OverloadDetector {
  private static final Duration TASK_DELAY_MAX = Duration.ofMillis(30);
  private static final Duration COMMIT_MAX = Duration.ofMillis(150);
  private static final double BUSY_LOAD = 0.9;

  private final DeliveryEngine delivery;
  private CompletableFuture<Long> taskEnd;
  private long taskStartNanos = System.nanoTime();

  public OverloadDetector(DeliveryEngine delivery) {
    this.delivery = delivery;
    this.taskEnd = CompletableFuture.completedFuture(taskStartNanos);
  }

  /**
   * Returns the effect on the deliveries in progress. Starts the next measurement.
   *
   * @param commit duration of a recent commit
   */
  public Overload detect(Duration commit) {
    long now = System.nanoTime();
    Duration taskDelay = Duration.ofNanos(taskEnd.getNow(now) - taskStartNanos);
    if (taskEnd.isDone()) {
      taskStartNanos = now;
      taskEnd = runEmptyTask();
    }
    boolean isLate = taskDelay.compareTo(TASK_DELAY_MAX) > 0;
    if (!delivery.hasOpenClaims()
        || (!isLate && commit.compareTo(COMMIT_MAX) <= 0)
        || !areProcessorsBusy()) {
      return Overload.NONE;
    }
    return isLate && delivery.hasUrgentMail(now)
        ? Overload.DELAYS_URGENT_MAIL
        : Overload.SLOWS_DELIVERY;
  }

  private CompletableFuture<Long> runEmptyTask() {
    CompletableFuture<Void> task = CompletableFuture.runAsync(() -> {}, Thread::startVirtualThread);
    for (Executor loop : delivery.eventLoops()) {
      task = task.thenRunAsync(() -> {}, loop);
    }
    // The task fails only if the event loops have stopped.
    return task.handle((_, _) -> System.nanoTime());
  }

  private static boolean areProcessorsBusy() {
    return ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
        && system.getCpuLoad() >= BUSY_LOAD;
  }
}
