package io.mailraft.admin.domain.dns;

/** Temporary failure of a DNS lookup. */
public final class DnsFailureException extends Exception {
  private static final long serialVersionUID = 1L;

  public DnsFailureException(String message) {
    super(message);
  }
}
