package io.mailraft.delivery.schedule;

import io.mailraft.delivery.schedule.limit.ConnectionCharge;
import io.mailraft.delivery.schedule.limit.ConnectionLimits;
import io.mailraft.delivery.schedule.limit.SendPermitQueue;
import io.mailraft.delivery.smtp.SmtpConnection;
import io.mailraft.mail.smtp.SmtpReply;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** A connection in the pool of a site. Its fields are guarded by the zone's lock. */
final class PooledConnection implements ConnectionLimits.Holder {
  /** As in Postfix. A new connection follows changes of DNS, secrets and the preferred host. */
  private static final long REUSE_NANOS = TimeUnit.MINUTES.toNanos(5);

  private final SmtpConnection connection;
  private final SiteSource siteSource;
  private final ConnectionCharge charge;
  private final boolean ahead;
  private final long openedNanos;
  private final ConnectionProtection protection;

  /** Queue entry for send permits, as of {@link #planNumber}; empty if no permits are needed. */
  Optional<SendPermitQueue.Entry> permitEntry = Optional.empty();

  int planNumber = -1;

  /** Transactions started. */
  int transactions;

  /** Start of the last transaction, by the monotonic clock. */
  long beganNanos;

  /** Recipient domain of the last transaction. */
  String lastDomain = "";

  /** Last temporary refusal of MAIL; empty if the host has accepted a message since. */
  Optional<SmtpReply> mailRefusal = Optional.empty();

  /** Whether the host has answered a MAIL command on this connection. */
  boolean proven;

  /** Whether it was idle, and has not yet looked for the work for which it was activated. */
  boolean activated;

  /** Whether a transaction is over. */
  boolean completed;

  /** Whether the host temporarily refuses all messages while the site has other hosts. */
  boolean hostRefuses;

  /** Whether the connection accepts no more work. */
  boolean leaving;

  /** Whether the connection is closed. */
  boolean gone;

  /**
   * @param ahead whether the connection was opened before send permits were available
   * @param protection settings under which the connection was opened
   */
  PooledConnection(
      SmtpConnection connection,
      SiteSource siteSource,
      ConnectionCharge charge,
      boolean ahead,
      ConnectionProtection protection,
      long openedNanos) {
    this.openedNanos = openedNanos;
    this.protection = protection;
    this.connection = connection;
    this.siteSource = siteSource;
    this.charge = charge;
    this.ahead = ahead;
  }

  SmtpConnection connection() {
    return connection;
  }

  SiteSource siteSource() {
    return siteSource;
  }

  Site site() {
    return siteSource.site();
  }

  ConnectionCharge charge() {
    return charge;
  }

  /** Returns whether the connection was opened before send permits were available. */
  boolean ahead() {
    return ahead;
  }

  /** Returns whether the connection has been used for long enough. */
  boolean isExpired(long nowNanos) {
    return nowNanos - openedNanos >= REUSE_NANOS;
  }

  ConnectionProtection protection() {
    return protection;
  }

  /** Closes the connection with QUIT. */
  void close() {
    connection.execute(connection::leave);
  }

  @Override
  public void yieldIfIdle() {
    site().listener().onConnectionWanted(this);
  }
}
