package io.mailraft.events.webhook;

import java.time.Duration;
import java.util.Optional;

/**
 * Result of a request to an endpoint.
 *
 * @param status HTTP status; 0 if there was no response
 * @param text beginning of the body, or the reason why there was no response
 * @param location value of the Location header; empty if none
 * @param retryAfter time that the endpoint asks to wait
 */
public record WebhookResponse(
    int status, String text, String location, Optional<Duration> retryAfter, Duration took) {
  private static final String STATUS = "status ";
  private static final int GONE = 410;
  private static final int TEXT_CHARS_MAX = 200;

  /** Returns whether the endpoint has accepted the request. */
  public boolean isSuccess() {
    return status / 100 == 2;
  }

  /** Returns whether the endpoint wants no more requests. */
  boolean isGone() {
    return status == GONE;
  }

  /**
   * Returns a line of {@link #failure} without the text of the endpoint, which can repeat its URL
   * or the header fields of the request.
   */
  public static String withoutAnswer(String failure) {
    int end = failure.indexOf(':');
    return failure.startsWith(STATUS) && end > 0 ? failure.substring(0, end) : failure;
  }

  /** Returns a line about a failure, for admins. */
  public String failure() {
    String line =
        text.lines().map(String::strip).filter(one -> !one.isEmpty()).findFirst().orElse("");
    String start = line.substring(0, Math.min(TEXT_CHARS_MAX, line.length()));
    if (status == 0) {
      return start;
    }
    if (status / 100 == 3) {
      return STATUS + status + ": redirects are not followed; change the URL to " + location;
    }
    return STATUS + status + (start.isEmpty() ? "" : ": " + start);
  }
}
