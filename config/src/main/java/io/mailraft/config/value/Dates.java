package io.mailraft.config.value;

import com.google.common.base.CharMatcher;
import io.mailraft.runtime.text.AsciiCase;
import io.mailraft.runtime.text.TextForm;
import java.text.ParsePosition;
import java.time.DateTimeException;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.ResolverStyle;
import java.time.temporal.ChronoField;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalQueries;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/**
 * Reader of all dates and times that users and other programs supply. It reads ISO 8601, RFC 5322
 * with its obsolete forms (4.3), and the output of JavaScript's {@code Date.toString}. The methods
 * differ only in what the text can omit. A date that does not exist is refused, never adjusted.
 */
public final class Dates {
  private static final int CHARS_MAX = 100;
  private static final CharMatcher BLANK = CharMatcher.anyOf(" \t");

  /** The names of RFC 5322 4.3, and UTC. Other names stand for several zones. */
  private static final Map<String, String> ZONES =
      Map.ofEntries(
          Map.entry("ut", "+0000"),
          Map.entry("utc", "+0000"),
          Map.entry("gmt", "+0000"),
          Map.entry("edt", "-0400"),
          Map.entry("est", "-0500"),
          Map.entry("cdt", "-0500"),
          Map.entry("cst", "-0600"),
          Map.entry("mdt", "-0600"),
          Map.entry("mst", "-0700"),
          Map.entry("pdt", "-0700"),
          Map.entry("pst", "-0800"));

  /** In lenient mode, this pattern also reads minutes, with or without a colon. */
  private static final DateTimeFormatter OFFSET =
      strict(builder().parseLenient().appendOffset("+HH", "Z"));

  private static final DateTimeFormatter SPACED_OFFSET =
      strict(builder().appendPattern("[ ]").append(OFFSET));

  private static final List<DateTimeFormatter> FORMATS =
      List.of(
          strict(builder().append(DateTimeFormatter.ISO_LOCAL_DATE_TIME).appendOptional(OFFSET)),
          strict(
              builder()
                  .append(DateTimeFormatter.ISO_LOCAL_DATE)
                  .optionalStart()
                  .appendLiteral(' ')
                  .append(DateTimeFormatter.ISO_LOCAL_TIME)
                  .appendOptional(SPACED_OFFSET)),
          strict(
              builder()
                  .appendPattern("[EEE[,][ ]]d MMM ")
                  .appendValueReduced(ChronoField.YEAR, 2, 4, 1950)
                  .appendPattern(" H:mm[:ss]")
                  .appendOptional(SPACED_OFFSET)),
          strict(builder().appendPattern("EEE MMM d uuuu HH:mm:ss ['GMT']").append(OFFSET)));

  private Dates() {}

  /**
   * Parses a date with a time and its zone.
   *
   * @throws DateTimeException if the text is not such a date
   */
  public static OffsetDateTime withZone(String text) {
    return OffsetDateTime.from(parse(text));
  }

  /**
   * Like {@link #withZone}, but also reads a date without a time, which begins at 00:00 UTC.
   *
   * @throws DateTimeException if the text is not such a date
   */
  public static OffsetDateTime withZoneOrDay(String text) {
    TemporalAccessor parsed = parse(text);
    return hasTime(parsed) ? OffsetDateTime.from(parsed) : inUtcByDefault(parsed);
  }

  /**
   * Like {@link #withZoneOrDay}, but a time without a zone is in UTC.
   *
   * @throws DateTimeException if the text is not a date
   */
  public static OffsetDateTime utcByDefault(String text) {
    return inUtcByDefault(parse(text));
  }

  /**
   * Like {@link #utcByDefault}, but also reads Unix seconds, which exported lists often have. Their
   * fraction is dropped.
   *
   * @return Unix milliseconds
   * @throws DateTimeException if the text is not a date
   */
  public static long exportedMillis(String text) {
    int dot = text.indexOf('.');
    String seconds =
        dot > 0 && TextForm.digits(9).matches(text.substring(dot + 1))
            ? text.substring(0, dot)
            : text;
    return seconds.length() >= 9 && TextForm.digits(11).matches(seconds)
        ? Long.parseLong(seconds) * 1000
        : utcByDefault(text).toInstant().toEpochMilli();
  }

  private static OffsetDateTime inUtcByDefault(TemporalAccessor parsed) {
    return OffsetDateTime.of(
        LocalDate.from(parsed),
        hasTime(parsed) ? LocalTime.from(parsed) : LocalTime.MIDNIGHT,
        Objects.requireNonNullElse(parsed.query(TemporalQueries.offset()), ZoneOffset.UTC));
  }

  private static boolean hasTime(TemporalAccessor parsed) {
    return parsed.isSupported(ChronoField.HOUR_OF_DAY);
  }

  private static TemporalAccessor parse(String text) {
    String unfolded = text.strip().replace("\r\n ", " ").replace("\r\n\t", " ");
    String date = withOffset(BLANK.trimAndCollapseFrom(withoutComment(unfolded), ' '));
    if (date.length() <= CHARS_MAX) {
      for (DateTimeFormatter format : FORMATS) {
        ParsePosition position = new ParsePosition(0);
        if (format.parseUnresolved(date, position) != null
            && position.getIndex() == date.length()) {
          return withFourDigitYear(format.parse(date));
        }
      }
    }
    throw new DateTimeException("unknown format of a date");
  }

  /** The limits keep the milliseconds of each date within a {@code long}. */
  private static TemporalAccessor withFourDigitYear(TemporalAccessor parsed) {
    int year = parsed.get(ChronoField.YEAR);
    if (year < 0 || year > 9999) {
      throw new DateTimeException("the year " + year + " is out of range");
    }
    return parsed;
  }

  /** Removes the comment after the offset, as in {@code +0100 (CET)}. */
  private static String withoutComment(String date) {
    int open = date.lastIndexOf('(');
    return open >= 0 && date.indexOf(')', open) == date.length() - 1
        ? date.substring(0, open)
        : date;
  }

  /** Replaces the name of a zone by its offset. */
  private static String withOffset(String date) {
    int start = date.lastIndexOf(' ') + 1;
    String offset = ZONES.get(AsciiCase.lower(date.substring(start)));
    return offset == null ? date : date.substring(0, start) + offset;
  }

  private static DateTimeFormatterBuilder builder() {
    return new DateTimeFormatterBuilder().parseCaseInsensitive();
  }

  private static DateTimeFormatter strict(DateTimeFormatterBuilder builder) {
    return builder.toFormatter(Locale.ENGLISH).withResolverStyle(ResolverStyle.STRICT);
  }
}
