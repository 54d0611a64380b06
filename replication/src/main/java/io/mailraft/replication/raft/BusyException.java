package io.mailraft.replication.raft;

/**
 * Thrown if a proposal is rejected because of overload or a pending change; the caller can retry.
 */
public sealed class BusyException extends Exception {
  private static final long serialVersionUID = 1L;

  public BusyException(String message) {
    super(message);
  }

  /** Thrown if a shard has no memory for further recipient domains, which can last for hours. */
  public static final class TooManyDomainsException extends BusyException {
    private static final long serialVersionUID = 1L;

    public TooManyDomainsException(String message) {
      super(message);
    }
  }
}
