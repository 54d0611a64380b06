package io.mailraft.ops.command;

import io.mailraft.config.value.Dates;
import io.mailraft.config.value.Durations;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.function.Function;

/**
 * Points in time on the command line: a date like {@code 2030-01-31}, which begins at 00:00 UTC, a
 * time like {@code 2030-01-31T10:00:00Z}, or a distance from now like {@code 2h}. They use the wall
 * clock, because they are times of the calendar.
 */
public final class Times {
  private Times() {}

  /**
   * Parses a point in time. A distance leads into the past.
   *
   * @throws IllegalArgumentException if the text has none of the forms
   */
  static Instant past(String text) {
    // The operator means the time of day of this machine.
    return parse(text, Instant.now().truncatedTo(ChronoUnit.SECONDS)::minus, "two hours ago");
  }

  /**
   * Parses a point in time. A distance leads into the future.
   *
   * @throws IllegalArgumentException if the text has none of the forms, or the time is over
   */
  public static Instant future(String text) {
    Instant now = Instant.now(); // The operator means the time of day.
    Instant time = parse(text, now::plus, "two hours from now");
    if (time.isBefore(now)) {
      throw new IllegalArgumentException("'" + text + "' is in the past");
    }
    return time;
  }

  private static Instant parse(String text, Function<Duration, Instant> fromNow, String example) {
    try {
      return Durations.isDuration(text)
          ? fromNow.apply(Durations.parse(text))
          : Dates.withZoneOrDay(text).toInstant();
    } catch (IllegalArgumentException | DateTimeException e) {
      throw new IllegalArgumentException(
          "'%s' is not a time, like 2030-01-31, 2030-01-31T10:00:00Z, or 2h for %s"
              .formatted(text, example),
          e);
    }
  }
}
