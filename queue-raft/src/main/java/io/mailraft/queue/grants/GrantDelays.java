package io.mailraft.queue.grants;

import io.mailraft.api.link.ThrottleTime;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalLong;
import java.util.function.ToLongFunction;

/**
 * What a node has measured of its way to the control leader. Guarded by the lock of {@link
 * NodeSlots}. All times are readings of the node's monotonic clock.
 *
 * <p>A grant arrives after a commit, so it says little about the present reading of the throttle
 * clock. The health reports of the leader need no commit, and give a better bound.
 */
final class GrantDelays {
  /** Monotonic clocks differ by less than one part in this number. */
  private static final long DRIFT_DIVISOR = 1000;

  /** Number of decisions whose median is the usual value. One stall does not change it. */
  private static final int SAMPLES = 5;

  private final Deque<Sample> samples = new ArrayDeque<>();
  private OptionalLong clockId = OptionalLong.empty();
  private long bestOffset;
  private long bestAt;

  private record Sample(long answerNanos, long uncertaintyNanos) {}

  /** Records a reading of the leader that has just arrived. */
  void onTime(ThrottleTime time, long now) {
    bestOffset = Math.max(time.getNanos() - now, minOffset(time.getClockId(), now));
    bestAt = now;
    clockId = OptionalLong.of(time.getClockId());
  }

  /**
   * Returns a lower bound on the throttle clock minus the node's clock; {@link Long#MIN_VALUE} if
   * no reading has this id.
   */
  long minOffset(long id, long now) {
    return clockId.equals(OptionalLong.of(id))
        ? bestOffset - (now - bestAt) / DRIFT_DIVISOR
        : Long.MIN_VALUE;
  }

  /** Records one grant of a decision. */
  void onGrant(SlotGrant grant) {
    samples.add(new Sample(grant.answerNanos(), grant.uncertaintyNanos()));
    if (samples.size() > SAMPLES) {
      samples.remove();
    }
  }

  /** Returns the usual {@link SlotGrant#answerNanos}. */
  long answerNanos() {
    return median(Sample::answerNanos);
  }

  /** Returns the usual {@link SlotGrant#uncertaintyNanos}. */
  long uncertaintyNanos() {
    return median(Sample::uncertaintyNanos);
  }

  private long median(ToLongFunction<Sample> value) {
    return samples.stream()
        .mapToLong(value)
        .sorted()
        .skip(samples.size() / 2)
        .findFirst()
        .orElse(0);
  }
}
