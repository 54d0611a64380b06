package io.mailraft.delivery.schedule;

import io.mailraft.config.value.TlsLevel;
import io.mailraft.config.zone.ZoneSecurity;
import io.mailraft.delivery.schedule.claim.ActiveClaim;
import io.mailraft.delivery.schedule.counter.ConnectionCounts;
import io.mailraft.delivery.schedule.counter.ConnectionState;
import io.mailraft.delivery.schedule.limit.ConnectionCharge;
import io.mailraft.delivery.schedule.limit.ConnectionLimits;
import io.mailraft.delivery.schedule.limit.SendPermitQueue;
import io.mailraft.delivery.smtp.Connector;
import io.mailraft.delivery.smtp.HostConnection;
import io.mailraft.mail.smtp.SmtpReply;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A connection of a site, from the start of the attempt until its socket is closed. Guarded by the
 * zone's lock.
 */
final class PooledConnection implements ConnectionLimits.Holder {
  /** As in Postfix. A new connection follows changes of DNS, secrets and the preferred host. */
  private static final long REUSE_NANOS = TimeUnit.MINUTES.toNanos(5);

  /** Configured protection of a connection. The connection closes after these settings change. */
  record Protection(TlsLevel tls, ZoneSecurity security) {}

  private final SiteSource siteSource;
  private final ConnectionCounts ofZone;
  private final ConnectionCharge charge;
  private final Protection protection;
  private final boolean ahead;
  private ConnectionState state = ConnectionState.OPENING;
  private Connector.@Nullable Attempt attempt;
  private @Nullable HostConnection connection;
  private long openedNanos;
  private Optional<HostConnection.Transaction<ActiveClaim>> transaction = Optional.empty();
  private long beganNanos;
  private int begun;
  private int ended;
  private int mailReplies;
  private String lastDomain = "";
  private Optional<SmtpReply> mailRefusal = Optional.empty();

  /** Number of the assignment for which {@link #permitEntry} was found. */
  private int permitsPlan = -1;

  private Optional<SendPermitQueue.Entry> permitEntry = Optional.empty();

  PooledConnection(
      SiteSource siteSource,
      ConnectionCounts ofZone,
      ConnectionCharge charge,
      Protection protection) {
    this.siteSource = siteSource;
    this.ofZone = ofZone;
    this.charge = charge;
    this.protection = protection;
    this.ahead = siteSource.blocked();
    count(1);
  }

  private void count(int change) {
    for (ConnectionCounts counts : List.of(ofZone, site().counts(), siteSource.counts())) {
      counts.add(
          change, state, connection != null && connection.encrypted(), isProven(), ended > 0);
    }
  }

  private void change(Runnable change) {
    count(-1);
    change.run();
    count(1);
  }

  ConnectionState state() {
    return state;
  }

  /** Called by {@link ConnectionScheduler#enter}. */
  void enter(ConnectionState next) {
    change(() -> state = next);
  }

  void onAttempt(Connector.Attempt started) {
    attempt = started;
  }

  /** Returns the attempt. The state must be {@link ConnectionState#OPENING}. */
  Connector.Attempt attempt() {
    return Objects.requireNonNull(attempt);
  }

  void onConnected(HostConnection opened, long nowNanos) {
    change(() -> connection = opened);
    attempt = null;
    openedNanos = nowNanos;
  }

  /** Returns the open connection. The attempt must have succeeded. */
  HostConnection connection() {
    return Objects.requireNonNull(connection);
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

  /** Returns the settings under which the connection was opened. */
  Protection protection() {
    return protection;
  }

  /** Returns whether the connection was opened before send permits were available. */
  boolean ahead() {
    return ahead;
  }

  /** Returns whether the connection has been used for long enough. */
  boolean isExpired(long nowNanos) {
    return nowNanos - openedNanos >= REUSE_NANOS;
  }

  /** Returns whether the host has answered MAIL. The connection's event loop needs no lock. */
  boolean isProven() {
    return mailReplies > 0;
  }

  /** Returns the number of transactions that have begun. */
  int transactions() {
    return begun;
  }

  Optional<HostConnection.Transaction<ActiveClaim>> transaction() {
    return transaction;
  }

  /** Runs an action on the event loop with the present transaction, if there is one. */
  void withTransaction(Consumer<HostConnection.Transaction<ActiveClaim>> action) {
    transaction.ifPresent(present -> connection().execute(() -> action.accept(present)));
  }

  /** Returns the recipient domain of the last transaction. */
  String lastDomain() {
    return lastDomain;
  }

  void begin(HostConnection.Transaction<ActiveClaim> next, String domain, long nowNanos) {
    transaction = Optional.of(next);
    begun++;
    lastDomain = domain;
    beganNanos = nowNanos;
    siteSource.transactionTime().onBegin(nowNanos);
  }

  /** Ends the present transaction, and returns whether there was one. */
  boolean endTransaction(long nowNanos) {
    if (transaction.isEmpty()) {
      return false;
    }
    transaction = Optional.empty();
    change(() -> ended++);
    siteSource.transactionTime().onEnd(beganNanos, nowNanos);
    return true;
  }

  /**
   * Called when the host has answered MAIL.
   *
   * @param refusal a temporary refusal that concerns all senders
   */
  void onMailAnswered(Optional<SmtpReply> refusal) {
    change(() -> mailReplies++);
    mailRefusal = refusal;
  }

  /** Returns whether a reply is the last refusal of {@link #onMailAnswered}. */
  boolean isMailRefusal(SmtpReply reply) {
    return mailRefusal.filter(reply::equals).isPresent();
  }

  /** Returns the queue entry for send permits, which is found once for each plan. */
  Optional<SendPermitQueue.Entry> permitEntry(
      int plan, Supplier<Optional<SendPermitQueue.Entry>> finder) {
    if (plan != permitsPlan) {
      permitsPlan = plan;
      permitEntry = finder.get();
    }
    return permitEntry;
  }

  @Override
  public void yieldIfIdle() {
    site().listener().onConnectionWanted(this);
  }
}
