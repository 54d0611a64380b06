package io.mailraft.queue.grants;

import io.mailraft.api.link.ThrottleTime;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.LongSupplier;

/**
 * This replica's copy of the throttle clock, which the leader of the control group advances.
 *
 * <p>On the leader, the clock continues from its reading at the start of the leadership, driven by
 * the node's monotonic clock. On a follower, the reading is that of the last applied decision, plus
 * the time since this node applied the decision. A decision is applied later than it was made, so a
 * follower is never ahead of the leader. A new leader therefore never starts ahead of the old one.
 *
 * <p>Each applied decision sets the reading, even to an earlier time. Otherwise an estimate that is
 * ahead of a newer leader's clock would persist.
 */
public final class ThrottleClock {
  private final LongSupplier nanoClock;
  private long observedNanos;
  private long observedAt;
  private long takeoverNanos;
  private long takeoverAt;
  private boolean leading;
  private long id;

  /**
   * @param nanoClock monotonic time, nanoseconds
   */
  public ThrottleClock(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.observedAt = nanoClock.getAsLong();
  }

  /** Sets the reading of an applied or loaded decision. */
  synchronized void observe(long reading) {
    observedNanos = reading;
    observedAt = nanoClock.getAsLong();
  }

  /** Continues the clock on this node, which has become the leader. */
  synchronized void lead() {
    leading = false;
    takeoverNanos = read();
    takeoverAt = nanoClock.getAsLong();
    id = ThreadLocalRandom.current().nextLong();
    leading = true;
  }

  synchronized void follow() {
    leading = false;
  }

  /** Returns the reading for other nodes; empty unless this node is the leader. */
  public synchronized Optional<ThrottleTime> time() {
    return leading
        ? Optional.of(ThrottleTime.newBuilder().setClockId(id).setNanos(read()).build())
        : Optional.empty();
  }

  /** Returns the id of this node's last leadership. Only readings with one id are comparable. */
  synchronized long id() {
    return id;
  }

  /** Returns the reading of the clock in nanoseconds. */
  synchronized long read() {
    long now = nanoClock.getAsLong();
    return leading ? takeoverNanos + (now - takeoverAt) : observedNanos + (now - observedAt);
  }
}
