package io.mailraft.config.hook;

import io.mailraft.config.problem.ConfigProblems;
import java.util.List;
import java.util.Locale;

/** Types of events that the cluster document can name. */
public final class EventTypes {
  /** All types that this version knows, as {@code EventNames} of the API lists them. */
  public static final List<String> ALL =
      List.of(
          "accepted",
          "deferred",
          "delivered",
          "bounced",
          "expired",
          "cancelled",
          "held",
          "released",
          "rerouted",
          "rescheduled",
          "notified",
          "bounce-reported",
          "complained",
          "report-received",
          "incident",
          "retried",
          "prioritized",
          "unsubscribed",
          "suppressed",
          "domain-check-failed",
          "action-started",
          "action-ended",
          "quota-nearly-used",
          "quota-exceeded",
          "webhook-disabled");

  private EventTypes() {}

  /**
   * Returns the name of a type.
   *
   * @throws IllegalArgumentException if there is no such type; the message lists all types
   */
  public static String parse(String name) {
    if (!ALL.contains(name.toLowerCase(Locale.ROOT))) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(name)
              + " is not an event type; expected "
              + String.join(", ", ALL));
    }
    return name.toLowerCase(Locale.ROOT);
  }
}
