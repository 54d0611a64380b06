package io.mailraft.config.hook;

import java.util.List;

/**
 * Selection of events. An event must match every list that is not empty, and matches a list by one
 * of its entries.
 *
 * @param types names of event types
 * @param zones zones of the delivery; for events of a whole message, of one of its deliveries
 * @param accounts accounts that submitted the message, in lower case
 * @param tags tags of the message
 */
public record EventFilter(
    List<String> types, List<String> zones, List<String> accounts, List<String> tags) {
  /** All events. */
  public static final EventFilter ALL = new EventFilter(List.of(), List.of(), List.of(), List.of());

  public EventFilter {
    types = List.copyOf(types);
    zones = List.copyOf(zones);
    accounts = List.copyOf(accounts);
    tags = List.copyOf(tags);
  }
}
