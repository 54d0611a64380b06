package io.mailraft.queue.query;

import io.mailraft.queue.model.MessageEvent;
import io.mailraft.queue.replica.EventCursor;
import java.util.List;

/**
 * One page of the event stream.
 *
 * @param events events, those of each shard in log order
 * @param end cursor of the next page
 * @param gap whether events after the start of this page were already deleted. Further pages can
 *     report the same events; see {@link GapDetector}
 * @param idle whether the page is empty because no log entry was applied before the timeout
 */
public record StreamPage(List<Item> events, EventCursor end, boolean gap, boolean idle) {

  /**
   * An event of the stream.
   *
   * @param event the event
   * @param shard number of the shard whose log contains the event
   * @param cursor cursor after the event. A reader that continues there gets every later event once
   */
  public record Item(MessageEvent event, int shard, EventCursor cursor) {

    /** Returns an id that no other event has, and that is the same on every node. */
    public String id() {
      return StreamPage.id(event, shard);
    }
  }

  static String id(MessageEvent event, int shard) {
    // The time distinguishes events of a cluster that was set up again.
    return Long.toHexString(event.what().getStampMillis()) + "-" + shard + "-" + event.position();
  }

  public StreamPage {
    events = List.copyOf(events);
  }
}
