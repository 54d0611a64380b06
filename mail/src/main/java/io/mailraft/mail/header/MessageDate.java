package io.mailraft.mail.header;

import io.mailraft.config.value.Dates;
import io.mailraft.mail.InputException;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Optional;

/** Date header field (RFC 5322 3.3), from the formats that applications use. */
public final class MessageDate {
  private static final DateTimeFormatter HEADER =
      DateTimeFormatter.ofPattern("EEE, d MMM uuuu HH:mm:ss xx", Locale.ENGLISH);

  private MessageDate() {}

  /**
   * Parses a date in the format of ISO 8601, RFC 5322 or JavaScript. The default time zone is UTC.
   *
   * @throws InputException if the date has another format
   */
  public static String parse(String path, String text) throws InputException {
    try {
      return format(path, Dates.utcByDefault(text));
    } catch (DateTimeException e) {
      InputException invalid =
          InputException.field(
              path,
              InputException.quoted(text)
                  + " is not a date such as 2026-01-31T12:00:00Z or Sat, 31 Jan 2026 12:00:00 +0000");
      invalid.initCause(e);
      throw invalid;
    }
  }

  /** Returns the time in a Date header field (RFC 5322 3.3); empty if it is invalid. */
  public static Optional<Instant> instant(String value) {
    try {
      return Optional.of(Dates.utcByDefault(value).toInstant());
    } catch (DateTimeException e) {
      return Optional.empty();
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
