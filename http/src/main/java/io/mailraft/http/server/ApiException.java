package io.mailraft.http.server;

import com.linecorp.armeria.common.HttpStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/** Thrown to end a request with an error response. The client gets the message. */
public final class ApiException extends IOException {
  private static final long serialVersionUID = 1L;

  private final transient HttpStatus status;
  private final String code;
  private final transient Optional<Duration> retryAfter;

  /**
   * @param status status of the response
   * @param code machine-readable error code
   */
  public ApiException(HttpStatus status, String code, String message) {
    this(status, code, message, Optional.empty());
  }

  /**
   * @param retryAfter time after which a retry can succeed
   */
  public ApiException(
      HttpStatus status, String code, String message, Optional<Duration> retryAfter) {
    super(message);
    this.status = status;
    this.code = code;
    this.retryAfter = retryAfter;
  }

  /**
   * Returns the error for a call that got no permit: 429 if its client has many calls, else 503.
   *
   * @param calls kind of the calls, in the plural
   */
  public static ApiException tooMany(String calls, boolean ofClient, Duration retryAfter) {
    return new ApiException(
        ofClient ? HttpStatus.TOO_MANY_REQUESTS : HttpStatus.SERVICE_UNAVAILABLE,
        ofClient ? "TooManyRequests" : "Busy",
        "too many concurrent " + calls + "; try again later",
        Optional.of(retryAfter));
  }

  public HttpStatus status() {
    return status;
  }

  public String code() {
    return code;
  }

  public Optional<Duration> retryAfter() {
    return retryAfter;
  }
}
