package io.mailraft.ingress.http.v1;

import io.mailraft.config.value.Dates;
import io.mailraft.config.value.Durations;
import io.mailraft.http.json.JsonReader;
import io.mailraft.ingress.submission.IncomingMessage;
import io.mailraft.mail.InputException;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;

/**
 * Reader of a time in the future, {@code sendAt} or {@code deliverBy}: a time with its zone, or a
 * duration from now such as {@code 10m}, which does not depend on the client's clock.
 */
public final class SendAt {
  private static final Duration FUTURE_MAX = IncomingMessage.SCHEDULED_MAX;

  /** Limit of the length of a value. */
  public static final int CHARS_MAX = 100;

  private SendAt() {}

  /**
   * Reads the current value.
   *
   * @param now current time, from which the limit is counted
   */
  public static Instant read(JsonReader reader, Instant now) throws IOException {
    return read(reader, reader.text().string(CHARS_MAX), now);
  }

  /** Like {@link #read(JsonReader, Instant)}, for a text that stands for the current value. */
  public static Instant read(JsonReader reader, String text, Instant now) throws InputException {
    Duration delay;
    try {
      delay =
          Durations.isDuration(text)
              ? Durations.parse(text)
              : Duration.between(now, Dates.withZone(text).toInstant());
    } catch (DateTimeException e) {
      InputException invalid =
          reader.invalid(
              InputException.quoted(text)
                  + " is neither a time such as 2026-01-31T08:00:00Z (RFC 3339) nor a duration such"
                  + " as 10m");
      invalid.initCause(e);
      throw invalid;
    }
    if (delay.compareTo(FUTURE_MAX) > 0) {
      throw reader.invalid("is more than " + FUTURE_MAX.toDays() + " days in the future");
    }
    return now.plus(delay);
  }
}
