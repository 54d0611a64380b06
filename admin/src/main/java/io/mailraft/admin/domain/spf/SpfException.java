package io.mailraft.admin.domain.spf;

import io.mailraft.admin.domain.dns.DnsFailureException;

/** Error that ends an SPF evaluation (RFC 7208 2.6.6 and 2.6.7). */
final class SpfException extends Exception {
  private static final long serialVersionUID = 1L;

  private final boolean temporary;

  private SpfException(boolean temporary, String message) {
    super(message);
    this.temporary = temporary;
  }

  /** Returns an error in a record, which lasts until the record is changed. */
  static SpfException permanent(String message) {
    return new SpfException(false, message);
  }

  /** Returns a failed DNS lookup. */
  static SpfException temporary(DnsFailureException cause) {
    SpfException exception = new SpfException(true, String.valueOf(cause.getMessage()));
    exception.initCause(cause);
    return exception;
  }

  boolean isTemporary() {
    return temporary;
  }
}
