package io.mailraft.queue.model;

import java.util.List;
import java.util.Optional;

/**
 * One page of a message's timeline.
 *
 * @param events events in timeline order
 * @param next start of the next page; empty on the last page
 */
public record EventPage(List<MessageEvent> events, Optional<String> next) {
  public EventPage {
    events = List.copyOf(events);
  }
}
