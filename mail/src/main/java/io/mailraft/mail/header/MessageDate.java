package io.mailraft.mail.header;

import io.mailraft.mail.InputException;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoField;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Date header field (RFC 5322 3.3), from the formats that applications use. */
public final class MessageDate {
  private static final DateTimeFormatter HEADER =
      DateTimeFormatter.ofPattern("EEE, d MMM uuuu HH:mm:ss xx", Locale.ENGLISH);

  private static final List<DateTimeFormatter> READ =
      List.of(
          DateTimeFormatter.ISO_OFFSET_DATE_TIME,
          DateTimeFormatter.RFC_1123_DATE_TIME,
          new DateTimeFormatterBuilder()
              .parseCaseInsensitive()
              .appendPattern("[EEE, ]d MMM uuuu HH:mm[:ss] ")
              .appendOffset("+HHMM", "GMT")
              .toFormatter(Locale.ENGLISH),
          // Date.toString() of JavaScript
          DateTimeFormatter.ofPattern("EEE MMM d uuuu HH:mm:ss 'GMT'xx", Locale.ENGLISH),
          new DateTimeFormatterBuilder()
              .appendPattern("uuuu-MM-dd[['T'][ ]HH:mm[:ss]]")
              .parseDefaulting(ChronoField.HOUR_OF_DAY, 0)
              .parseDefaulting(ChronoField.MINUTE_OF_HOUR, 0)
              .parseDefaulting(ChronoField.SECOND_OF_MINUTE, 0)
              .parseDefaulting(ChronoField.OFFSET_SECONDS, 0)
              .toFormatter(Locale.ENGLISH));

  private MessageDate() {}

  /**
   * Parses a date in the format of ISO 8601, RFC 5322 or JavaScript. The default time zone is UTC.
   *
   * @throws InputException if the date has another format
   */
  public static String parse(String path, String text) throws InputException {
    String date = withoutZoneName(text.strip());
    for (DateTimeFormatter format : READ) {
      Optional<OffsetDateTime> parsed = read(format, date);
      if (parsed.isPresent()) {
        return format(path, parsed.get());
      }
    }
    throw InputException.field(
        path,
        InputException.quoted(text)
            + " is not a date such as 2026-01-31T12:00:00Z or Sat, 31 Jan 2026 12:00:00 +0000");
  }

  /** Returns the time in a Date header field (RFC 5322 3.3); empty if it is invalid. */
  public static Optional<Instant> instant(String value) {
    String date = withoutZoneName(value.strip());
    return READ.stream()
        .flatMap(format -> read(format, date).stream())
        .findFirst()
        .map(OffsetDateTime::toInstant);
  }

  /** Removes the name of the time zone after the offset, as in {@code +0100 (CET)}. */
  private static String withoutZoneName(String date) {
    int open = date.lastIndexOf('(');
    return open >= 0 && date.indexOf(')', open) == date.length() - 1
        ? date.substring(0, open).stripTrailing()
        : date;
  }

  private static Optional<OffsetDateTime> read(DateTimeFormatter format, String text) {
    try {
      return Optional.of(OffsetDateTime.parse(text, format));
    } catch (DateTimeParseException e) {
      return Optional.empty(); // The caller tries the next format.
    }
  }

  /**
   * Returns the date of a Unix time in milliseconds.
   *
   * @throws InputException if the year is out of range
   */
  public static String of(String path, long millis) throws InputException {
    try {
      return format(path, Instant.ofEpochMilli(millis).atOffset(ZoneOffset.UTC));
    } catch (DateTimeException e) {
      throw InputException.field(path, "must be in the years 1900 to 9999");
    }
  }

  private static String format(String path, OffsetDateTime date) throws InputException {
    if (date.getYear() < 1900 || date.getYear() > 9999) {
      throw InputException.field(path, "must be in the years 1900 to 9999");
    }
    // Offsets in a header field cannot have seconds.
    OffsetDateTime headerDate =
        date.getOffset().getTotalSeconds() % 60 == 0
            ? date
            : date.withOffsetSameInstant(ZoneOffset.UTC);
    return HEADER.format(headerDate);
  }
}
