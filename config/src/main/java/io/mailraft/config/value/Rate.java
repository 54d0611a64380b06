package io.mailraft.config.value;

import static java.util.Objects.requireNonNull;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import io.mailraft.config.problem.ConfigProblems;
import java.time.Duration;

/**
 * Maximum number of sends in a period, like {@code 600/minute}.
 *
 * @param count sends, 1 to 1,000,000,000
 * @param period a second, a minute, an hour or a day
 */
public record Rate(int count, Duration period) {
  private static final Pattern FORM =
      Pattern.compile("([1-9][0-9]{0,9}) ?/ ?(second|minute|hour|day)");
  private static final int COUNT_MAX = 1_000_000_000;

  /**
   * Parses a rate such as {@code 600/minute}.
   *
   * @throws IllegalArgumentException if the text is not a rate; the message says what is expected
   */
  public static Rate parse(String text) {
    Matcher matcher = FORM.matcher(text);
    if (!matcher.matches() || Long.parseLong(matcher.group(1)) > COUNT_MAX) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(text)
              + " is not a rate; write a number of 1 to "
              + COUNT_MAX
              + " and second, minute, hour or day, like 600/minute");
    }
    Duration period =
        switch (requireNonNull(matcher.group(2))) {
          case "second" -> Duration.ofSeconds(1);
          case "minute" -> Duration.ofMinutes(1);
          case "hour" -> Duration.ofHours(1);
          default -> Duration.ofDays(1);
        };
    return new Rate(Integer.parseInt(matcher.group(1)), period);
  }

  /** Returns the time between two evenly spaced sends, in nanoseconds. */
  public double spacingNanos() {
    return (double) period.toNanos() / count;
  }

  @Override
  public String toString() {
    String unit =
        switch ((int) period.toSeconds()) {
          case 1 -> "second";
          case 60 -> "minute";
          case 3600 -> "hour";
          default -> "day";
        };
    return count + "/" + unit;
  }
}
