package io.mailraft.queue.health;

import java.time.Duration;
import java.util.ArrayDeque;

/**
 * Lag of a replica, as a time: since when its leader has applied an entry that the replica has not.
 * If both are equally slow, there is no lag. Not thread-safe.
 */
public final class ReplicaLag {
  /** Beyond this number, every second sample is dropped, so that a long lag needs no more heap. */
  private static final int SAMPLES_MAX = 128;

  private record Sample(long index, Duration time) {}

  private final Duration limit;
  private final ArrayDeque<Sample> unreached = new ArrayDeque<>();
  private Duration age = Duration.ZERO;
  private boolean isKnown;
  private boolean isClose;

  /**
   * @param limit lag from which on the replica is not close, until the lag is below half of it
   */
  public ReplicaLag(Duration limit) {
    this.limit = limit;
  }

  /**
   * Records the applied index of the leader.
   *
   * @param now monotonic time
   */
  public void onLeaderIndex(long index, Duration now) {
    isKnown = true;
    if (unreached.size() == SAMPLES_MAX) {
      for (int pair = 0; pair < SAMPLES_MAX / 2; pair++) {
        unreached.add(unreached.remove());
        unreached.remove();
      }
    }
    if (unreached.isEmpty() || unreached.getLast().index() < index) {
      unreached.add(new Sample(index, now));
    }
  }

  /** Compares the applied index of the replica with those of the leader. */
  public void update(long applied, Duration now) {
    boolean hasAdvanced = unreached.removeIf(sample -> sample.index() <= applied);
    age = unreached.isEmpty() ? Duration.ZERO : now.minus(unreached.getFirst().time());
    isClose =
        isClose ? age.compareTo(limit) < 0 : hasAdvanced && age.compareTo(limit.dividedBy(2)) < 0;
  }

  /** Returns the lag at the last update. It does not count the time before the first sample. */
  public Duration age() {
    return age;
  }

  /** Returns whether an index of a leader was recorded. */
  public boolean isKnown() {
    return isKnown;
  }

  /** Returns whether the replica has reached an index of its leader, and has kept up since. */
  public boolean isClose() {
    return isClose;
  }
}
