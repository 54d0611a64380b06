package io.mailraft.config.zone;

import java.time.LocalDate;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Daily limits of a new source, counted over the cluster. Days are in UTC.
 *
 * @param start first day
 * @param perDay maximum number of sends on each day from the first one; afterwards there is no
 *     limit
 * @param overflow zone that delivers the mail for which all sources of the pool have no sends left
 */
public record WarmUp(LocalDate start, List<Integer> perDay, Optional<String> overflow) {

  public WarmUp {
    perDay = List.copyOf(perDay);
  }

  /** Returns the maximum number of sends on a day; 0 before the start, empty after the warm-up. */
  public OptionalInt limit(LocalDate day) {
    long number = day.toEpochDay() - start.toEpochDay();
    if (number < 0) {
      return OptionalInt.of(0);
    }
    return number < perDay.size() ? OptionalInt.of(perDay.get((int) number)) : OptionalInt.empty();
  }
}
