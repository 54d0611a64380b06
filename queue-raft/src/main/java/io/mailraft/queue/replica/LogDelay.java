package io.mailraft.queue.replica;

/**
 * Check whether a leader writes its log more slowly than a majority of the nodes. A majority can
 * commit entries before they are on the disk of the leader. The leader is slow if this takes longer
 * than one sampling interval, {@link #LATE_MAX} times in succession.
 */
final class LogDelay {
  static final int LATE_MAX = 5;

  private long earlier = -1;
  private long latest = -1;
  private int late;

  /**
   * Called once per interval.
   *
   * @param leading whether this node leads the group
   * @param committed last committed index
   * @param durable last index that is on the disk of this node
   * @return whether the disk of this node is slow
   */
  synchronized boolean sample(boolean leading, long committed, long durable) {
    earlier = leading ? latest : -1;
    latest = leading ? committed : -1;
    late = durable < earlier ? late + 1 : 0;
    return late >= LATE_MAX;
  }

  /** Returns the last committed index one interval before the last sample; -1 if unknown. */
  synchronized long earlierIndex() {
    return earlier;
  }
}
