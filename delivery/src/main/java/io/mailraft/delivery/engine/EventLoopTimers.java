package io.mailraft.delivery.engine;

import io.mailraft.delivery.Timers;
import io.netty.channel.EventLoopGroup;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Timers that run on the event loops, by the clock of the machine. */
record EventLoopTimers(EventLoopGroup loops) implements Timers {
  private static final Logger LOG = LoggerFactory.getLogger(EventLoopTimers.class);

  @Override
  public long nanoTime() {
    return System.nanoTime();
  }

  @Override
  public void schedule(long delayNanos, Runnable task) {
    try {
      if (delayNanos > 0) {
        var _ = loops.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
      } else {
        loops.execute(task);
      }
    } catch (RejectedExecutionException e) {
      LOG.trace("task dropped, the engine is stopping", e);
    }
  }
}
