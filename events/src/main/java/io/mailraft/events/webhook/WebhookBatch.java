package io.mailraft.events.webhook;

import io.mailraft.queue.replica.EventCursor;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Events that are confirmed together.
 *
 * @param entries events by shard, and in the order of its log. Each node reads them in this order
 * @param lost time range in which events were deleted before they could be read
 * @param end cursor after the last event
 * @param endMillis time of the last event before {@code end}; 0 if unknown
 * @param full whether more events are waiting
 */
record WebhookBatch(
    List<RequestFormat.Entry> entries,
    Optional<Lost> lost,
    EventCursor end,
    long endMillis,
    boolean full) {

  /** Time range of lost events, Unix milliseconds. */
  record Lost(long fromMillis, long untilMillis) {}

  WebhookBatch {
    entries = entries.stream().sorted(Comparator.comparingInt(RequestFormat.Entry::shard)).toList();
  }

  boolean isEmpty() {
    return entries.isEmpty() && lost.isEmpty();
  }

  /** Returns the time of the oldest event. */
  long startMillis() {
    return entries.stream().mapToLong(RequestFormat.Entry::millis).min().orElse(endMillis);
  }
}
