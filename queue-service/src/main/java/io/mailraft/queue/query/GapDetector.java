package io.mailraft.queue.query;

import io.mailraft.api.stored.StoredEventMark;
import io.mailraft.queue.replica.EventCursor;
import io.mailraft.queue.shard.TimelineReader.Position;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Supplier;

/**
 * Detector of the deleted events that one reader of the event stream has missed. Accounts lose
 * events at different ages, so many pages can have a {@link StreamPage#gap} for the same loss, or
 * for the loss of another account. One thread uses the detector.
 */
public final class GapDetector {
  private final Supplier<Map<Integer, StoredEventMark>> lastDeleted;
  private final Supplier<String> origin;

  /** By shard: the newest deleted event that needs no further report. */
  private final Map<Integer, Position> known = new HashMap<>();

  /**
   * @param lastDeleted returns, by shard, the newest deleted event that the reader needs
   * @param origin returns the {@link EventCursor#origin} of this cluster
   */
  GapDetector(
      Supplier<Map<Integer, StoredEventMark>> lastDeleted,
      Supplier<String> origin,
      EventCursor start) {
    this.lastDeleted = lastDeleted;
    this.origin = origin;
    if (start.isStart()) {
      // This reader has asked for the events that are still stored.
      lastDeleted.get().forEach((shard, mark) -> known.put(shard, Position.of(mark)));
    }
  }

  /**
   * Checks a page. Returns the time of the newest lost event in Unix milliseconds, or 0 if that is
   * unknown; empty if the reader has lost nothing since the last report.
   *
   * @param after cursor from which the page was read
   */
  public OptionalLong check(EventCursor after, StreamPage page) {
    if (!page.gap()) {
      return OptionalLong.empty();
    }
    boolean isLost = !after.isStart() && !after.origin().equals(origin.get());
    long millis = 0;
    for (Map.Entry<Integer, StoredEventMark> shard : lastDeleted.get().entrySet()) {
      Position deleted = Position.of(shard.getValue());
      if (deleted.compareTo(after.of(shard.getKey())) > 0
          && deleted.compareTo(known.getOrDefault(shard.getKey(), Position.START)) > 0) {
        isLost = true;
        millis = Math.max(millis, shard.getValue().getMillis());
      }
      known.put(shard.getKey(), deleted);
    }
    return isLost ? OptionalLong.of(millis) : OptionalLong.empty();
  }
}
