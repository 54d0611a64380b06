package io.mailraft.ingress.submission;

import com.google.common.util.concurrent.Uninterruptibles;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.flow.FairQueue;
import io.mailraft.runtime.flow.Flow;
import io.mailraft.runtime.flow.Priority;
import io.mailraft.runtime.task.Overload;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Backpressure on clients while delivery lacks CPU time. Thread-safe.
 *
 * <p>Only a window of messages is then committed at a time. The window shrinks while the shortage
 * lasts, and grows afterwards. Senders take turns (I15). No message is refused, and mail with the
 * priority high does not wait.
 *
 * <p>The lock is held while the load of the processors is read, but never during a commit.
 */
final class AcceptanceLimiter {
  private static final long REVIEW_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final double SHRINK = 0.7;
  private static final double GROWTH = 1.05;
  private static final int WINDOW_MAX = 100_000;

  /** Fewer messages in a log entry would cost more CPU time for each of them. */
  private static final int EFFICIENT_WINDOW = 16;

  private final Function<Duration, Overload> detector;
  private final Duration waitMax;
  private final LongSupplier nanoClock;

  /** Guarded by this object, like the following fields. */
  private final FairQueue<CountDownLatch> waiting = new FairQueue<>();

  private double window = WINDOW_MAX;
  private int running;
  private long reviewedNanos;
  private long quickestCommitNanos = Long.MAX_VALUE;

  /** Commit of one message. */
  @FunctionalInterface
  interface Commit {
    MessageId run() throws QueueException;
  }

  /**
   * @param detector gets the duration of the quickest recent commit; called by one thread at a time
   * @param waitMax time after which a message passes in spite of the window
   */
  AcceptanceLimiter(
      Function<Duration, Overload> detector, Duration waitMax, LongSupplier nanoClock) {
    this.detector = detector;
    this.waitMax = waitMax;
    this.nanoClock = nanoClock;
    this.reviewedNanos = nanoClock.getAsLong();
  }

  /** Returns the number of messages that wait for their turn. */
  synchronized int waiting() {
    return waiting.size();
  }

  /**
   * Runs a commit in the turn of its sender.
   *
   * @param weight weight of the sender's account
   * @throws QueueException if the commit throws it
   */
  MessageId commit(Flow flow, int weight, Commit commit) throws QueueException {
    if (flow.priority() == Priority.HIGH) {
      return commit.run();
    }
    awaitTurn(flow, weight);
    long start = nanoClock.getAsLong();
    try {
      return commit.run();
    } finally {
      onEnded(start, nanoClock.getAsLong());
    }
  }

  private void awaitTurn(Flow flow, int weight) {
    CountDownLatch turn;
    synchronized (this) {
      if (hasRoom()) {
        running++;
        return;
      }
      turn = new CountDownLatch(1);
      waiting.add(turn, flow, weight);
    }
    if (!Uninterruptibles.awaitUninterruptibly(turn, waitMax)) {
      synchronized (this) {
        if (turn.getCount() > 0) {
          waiting.remove(turn);
          running++;
        }
      }
    }
  }

  private boolean hasRoom() {
    return running + 1 <= window;
  }

  private synchronized void onEnded(long startNanos, long nowNanos) {
    quickestCommitNanos = Math.min(quickestCommitNanos, nowNanos - startNanos);
    double reviews = (double) (nowNanos - reviewedNanos) / REVIEW_NANOS;
    if (reviews >= 1) {
      double wider = Math.min(WINDOW_MAX, window * Math.pow(GROWTH, reviews));
      double narrower = Math.min(window, running) * SHRINK;
      // A single client is not the cause of a shortage.
      window =
          running + waiting.size() == 1
              ? wider
              : switch (detector.apply(Duration.ofNanos(quickestCommitNanos))) {
                case NONE -> wider;
                case SLOWS_DELIVERY -> Math.max(narrower, Math.min(wider, EFFICIENT_WINDOW));
                case DELAYS_URGENT_MAIL -> Math.max(narrower, 1);
              };
      reviewedNanos = nowNanos;
      quickestCommitNanos = Long.MAX_VALUE;
    }
    running--;
    while (!waiting.isEmpty() && hasRoom()) {
      running++;
      waiting.poll().countDown();
    }
  }
}
