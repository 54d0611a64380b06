package io.mailraft.ops.command;

import io.mailraft.config.value.Durations;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.temporal.ChronoUnit;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Time of an option: {@code 2030-01-31T10:00:00Z}, or {@code 2h} for two hours ago. */
public final class PastTime implements ITypeConverter<Instant> {
  @Override
  public Instant convert(String text) {
    try {
      return OffsetDateTime.parse(text).toInstant();
    } catch (DateTimeException notATime) {
      try {
        // Wall clock, because the result is a time of the calendar.
        return Instant.now().truncatedTo(ChronoUnit.SECONDS).minus(Durations.parse(text));
      } catch (IllegalArgumentException | DateTimeException e) {
        throw new TypeConversionException(
            "'" + text + "' is not a time, like 2030-01-31T10:00:00Z, or 2h for two hours ago");
      }
    }
  }
}
