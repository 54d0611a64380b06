package io.mailraft.queue.model;

import io.mailraft.queue.grants.OverQuotaException;
import io.mailraft.runtime.task.TemporaryFailure;
import java.time.Duration;
import java.util.Optional;

/** Failure of a queue operation, with a reply for the SMTP or HTTP client. */
public final class QueueException extends Exception implements TemporaryFailure {
  private static final long serialVersionUID = 1L;

  /** Reason of the failure, with its SMTP reply code and enhanced status code (RFC 3463). */
  public enum Reason {
    /** No majority of the nodes answered before the timeout. */
    NO_MAJORITY(451, "4.3.0", "The queue is temporarily unavailable; try again later"),
    /** The disk is nearly full. */
    DISK_FULL(452, "4.3.1", "Not enough disk space; try again later"),
    /** A limit on waiting requests is reached. */
    BUSY(451, "4.3.2", "Too many messages are being received; try again later"),
    /** A quota is exhausted in the current window. */
    OVER_QUOTA(450, "4.7.1", "Quota exceeded; try again later"),
    /** An operator has suspended the account. */
    SUSPENDED(450, "4.7.1", "Sending is suspended for this account; try again later"),
    /** The account has no right to send this message. */
    FORBIDDEN(550, "5.7.1", "The account cannot send this message"),
    /** The node is shutting down. */
    STOPPING(421, "4.3.2", "The service is shutting down"),
    /** The record is invalid, so a retry cannot succeed. */
    INVALID(554, "5.6.0", "The message cannot be stored"),
    /** The upload took too long, and its first chunks were deleted. */
    COLLECTED(451, "4.3.0", "The upload took too long and was discarded; send the message again"),
    /** A node of the cluster has an older version that does not support the request. */
    OLDER_NODE(451, "4.3.5", "A node of the cluster must be upgraded first"),
    /** The idempotency key belongs to another request. */
    KEY_USED(554, "5.5.0", "The idempotency key was used for another request"),
    /** The message is unknown or has ended. */
    UNKNOWN(550, "5.1.0", "No such message");

    private final int code;
    private final String enhanced;
    private final String text;

    Reason(int code, String enhanced, String text) {
      this.code = code;
      this.enhanced = enhanced;
      this.text = text;
    }

    /** Returns the SMTP reply code (RFC 5321 4.2). */
    public int code() {
      return code;
    }

    /** Returns the enhanced status code (RFC 3463). */
    public String enhanced() {
      return enhanced;
    }

    /** Returns one sentence for the client, without internal details. */
    public String text() {
      return text;
    }

    /** Returns whether a retry can succeed. */
    public boolean temporary() {
      return code < 500;
    }
  }

  private final Reason reason;
  private final String text;
  private final transient Optional<Duration> retryAfter;

  public QueueException(Reason reason, String detail) {
    super(detail);
    this.reason = reason;
    this.text = reason.text();
    this.retryAfter = Optional.empty();
  }

  public QueueException(Reason reason, String detail, Throwable cause) {
    super(detail, cause);
    this.reason = reason;
    this.text = reason.text();
    this.retryAfter = Optional.empty();
  }

  /**
   * @param text one sentence for the client, without internal details
   */
  public QueueException(Reason reason, String detail, String text) {
    super(detail);
    this.reason = reason;
    this.text = text;
    this.retryAfter = Optional.empty();
  }

  /**
   * Creates an exception with the reason {@code OVER_QUOTA}, or {@code FORBIDDEN} if no retry can
   * succeed.
   */
  public QueueException(OverQuotaException over) {
    super(String.valueOf(over.getMessage()), over);
    this.reason = over.retryAfter().isPresent() ? Reason.OVER_QUOTA : Reason.FORBIDDEN;
    this.text = over.words();
    this.retryAfter = over.retryAfter();
  }

  /** Returns one sentence for the client, without internal details or names. */
  public String text() {
    return text;
  }

  /** Returns whether the message may have been stored although its commit failed. */
  public boolean mayBeStored() {
    return switch (reason) {
      case NO_MAJORITY, BUSY, STOPPING -> true;
      case DISK_FULL,
          OVER_QUOTA,
          SUSPENDED,
          FORBIDDEN,
          COLLECTED,
          OLDER_NODE,
          INVALID,
          KEY_USED,
          UNKNOWN ->
          false;
    };
  }

  /** Returns the time after which a retry can succeed; empty if unknown. */
  public Optional<Duration> retryAfter() {
    return retryAfter;
  }

  public Reason reason() {
    return reason;
  }

  /** Returns the error for a wait that was interrupted, and interrupts the thread again. */
  public static QueueException interrupted(InterruptedException cause) {
    Thread.currentThread().interrupt();
    return new QueueException(Reason.STOPPING, "interrupted while waiting for the queue", cause);
  }
}
