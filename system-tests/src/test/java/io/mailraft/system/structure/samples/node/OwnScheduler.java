package io.mailraft.system.structure.samples.node;

import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Sample of a class with schedulers of its own. */
public final class OwnScheduler {
  private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
  private final ScheduledExecutorService timer = new ScheduledThreadPoolExecutor(1);

  /** Repeats a task, and runs it once more later. */
  public void start(Runnable task) {
    var _ = thread.scheduleWithFixedDelay(task, 0, 1, TimeUnit.SECONDS);
    var _ = timer.schedule(task, 1, TimeUnit.SECONDS);
  }
}
