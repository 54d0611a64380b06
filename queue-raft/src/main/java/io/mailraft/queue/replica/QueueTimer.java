package io.mailraft.queue.replica;

import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import org.jspecify.annotations.Nullable;

/**
 * Timer for the short delays of retries, claims and batches of decisions. Its actions must not
 * block. Their failures go to the uncaught exception handler; a plain executor would hide them.
 */
final class QueueTimer extends ScheduledThreadPoolExecutor {
  QueueTimer() {
    super(1, Thread.ofPlatform().daemon().name("queue-timer").factory());
    setRemoveOnCancelPolicy(true);
  }

  @Override
  protected void afterExecute(Runnable action, @Nullable Throwable thrown) {
    if (action instanceof Future<?> result && result.state() == Future.State.FAILED) {
      Thread thread = Thread.currentThread();
      thread.getUncaughtExceptionHandler().uncaughtException(thread, result.exceptionNow());
    }
  }
}
