package io.mailraft.queue.grants;

import java.time.Duration;
import java.util.Optional;

/** Thrown if a message exceeds a quota in the current window. */
public final class OverQuotaException extends Exception {
  private static final long serialVersionUID = 1L;

  private final transient QuotaCounter counter;
  private final long limit;
  private final transient Optional<Duration> retryAfter;

  /**
   * @param retryAfter see {@link #retryAfter}
   */
  OverQuotaException(QuotaCounter counter, long limit, Optional<Duration> retryAfter) {
    super("quota exceeded: " + counter.name() + " (limit " + limit + ")");
    this.counter = counter;
    this.limit = limit;
    this.retryAfter = retryAfter;
  }

  /** Returns one sentence for the client. It does not contain the account or domain. */
  public String words() {
    return "The "
        + (counter.scope() == QuotaCounter.Scope.DOMAIN ? "sender domain" : "account")
        + "'s quota of "
        + limit
        + " "
        + QuotaCounter.word(counter.unit())
        + " per "
        + QuotaCounter.word(counter.period())
        + retryAfter
            .map(time -> " is exceeded; try again in " + time.toSeconds() + " seconds")
            .orElse(" is less than this message alone needs; send smaller messages");
  }

  /**
   * Returns the time until the next window begins, in whole seconds, at least 1. Empty if the
   * message needs more than the limit, so that it fits in no window.
   */
  public Optional<Duration> retryAfter() {
    return retryAfter;
  }
}
