package io.mailraft.http.server;

import com.google.common.base.CharMatcher;
import com.linecorp.armeria.common.HttpStatus;
import java.time.Duration;
import java.util.Optional;

/**
 * Error response to a request.
 *
 * @param status status of the response
 * @param code machine-readable error code
 * @param message text for the client
 * @param path JSON path of the invalid field, if a field is invalid
 * @param retryAfter time after which a retry can succeed, if the error is temporary
 */
public record ApiError(
    HttpStatus status,
    String code,
    String message,
    Optional<String> path,
    Optional<Duration> retryAfter) {

  public static ApiError of(
      HttpStatus status, String code, String message, Optional<Duration> retryAfter) {
    return new ApiError(status, code, message, Optional.empty(), retryAfter);
  }

  /** Returns an error whose code is derived from the name of its status. */
  public static ApiError of(HttpStatus status, String message) {
    return of(
        status,
        CharMatcher.forPredicate(Character::isLetter).retainFrom(status.reasonPhrase()),
        message,
        Optional.empty());
  }
}
