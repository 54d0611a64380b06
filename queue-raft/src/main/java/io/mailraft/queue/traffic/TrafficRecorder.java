package io.mailraft.queue.traffic;

import io.mailraft.api.link.RecentResults;
import io.mailraft.queue.traffic.TrafficHistory.Result;
import io.mailraft.replication.store.AppliedPosition;

/** Recorder of the results in the log of one shard. Used by the apply thread. */
public final class TrafficRecorder {
  private final TrafficHistory history;
  private final int shard;
  private final RecentLog recent = new RecentLog();
  private boolean counts;
  private long stampMillis;

  TrafficRecorder(TrafficHistory history, int shard) {
    this.history = history;
    this.shard = shard;
  }

  /** Called when the state was loaded from a database, with its position. */
  public void load(AppliedPosition applied) {
    history.load(shard, applied);
    recent.loaded(applied);
  }

  /** Called when a log entry was applied. */
  public void applied(AppliedPosition at) {
    recent.applied(at);
  }

  /**
   * Returns the results after a log index, for a node without a replica of the shard. Can be called
   * by any thread.
   */
  public RecentResults after(long index) {
    return recent.after(index);
  }

  /** Starts a log entry. */
  public void begin(AppliedPosition at) {
    counts = history.begin(shard, at);
    recent.begin();
    stampMillis = at.stampMillis();
  }

  /** Counts a delivery of a new message. */
  public void accepted(String zone) {
    recent.add(zone, Result.ACCEPTED, "", "", 0, "");
    if (counts) {
      history.count(zone, Result.ACCEPTED, stampMillis);
    }
  }

  /**
   * Counts the result of an attempt, or the end of a delivery without one.
   *
   * @param host name and address of the remote host; empty if there was none
   * @param category number of the category of a refusal; 0 if there was none
   */
  public void ended(
      String zone, Result result, String host, String source, int category, String reply) {
    recent.add(zone, result, host, source, category, reply);
    if (counts) {
      history.count(zone, result, host, source, category, reply, stampMillis);
    }
  }
}
