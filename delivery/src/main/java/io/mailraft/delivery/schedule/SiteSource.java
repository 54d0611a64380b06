package io.mailraft.delivery.schedule;

import io.mailraft.config.receiver.ReceiverAction;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.route.Source;
import io.mailraft.delivery.schedule.claim.ClaimQueue;
import io.mailraft.delivery.schedule.limit.ConcurrencyWindow;
import io.mailraft.delivery.schedule.limit.ConnectionCharge;
import io.mailraft.delivery.schedule.limit.ConnectionLimits;
import io.mailraft.delivery.schedule.limit.SendPermitQueue;
import io.mailraft.delivery.schedule.limit.SiteLimits;
import io.mailraft.delivery.smtp.ConnectionAttempt;
import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * State of one source at one site: its connections and the claims that are pinned to it. Guarded by
 * the zone's lock.
 */
final class SiteSource implements ConnectionLimits.Claimant {
  private final Site site;
  private final Source source;
  private final SourceHealth health;
  private final RefusalWitnesses witnesses;
  private final ConcurrencyWindow window = new ConcurrencyWindow();
  private final TransactionTime transactionTime = new TransactionTime();
  private final ClaimQueue pinned = new ClaimQueue();
  private final ArrayDeque<PooledConnection> idle = new ArrayDeque<>();
  private final Set<ConnectionAttempt> attempts = new LinkedHashSet<>();
  private final Set<ConnectionCharge> charges = new HashSet<>();
  private final long sinceNanos;

  /** Limits by the current assignment. */
  SiteLimits siteLimits = SiteLimits.FREE;

  /** Pauses of the cluster that an accepted message ends. */
  volatile List<ReceiverAction> testedPauses = List.of();

  /** Senders whose mail was refused since the last success; at most two. */
  final Set<String> refusedSenders = new HashSet<>(2);

  /** Queue entry for send permits; empty if no permits are needed. */
  Optional<SendPermitQueue.Entry> permitEntry = Optional.empty();

  /** Connections being opened. */
  int opening;

  /** Connections that were idle, and will take a message when their event loop gets to them. */
  int activated;

  /** Open connections that do not close. */
  int connected;

  /**
   * End of the time in which no further connection is opened while others are open, by the
   * monotonic clock.
   */
  long holdUntilNanos;

  /** Time from which a connection is kept open for future permits; empty if none came too late. */
  Optional<Long> readyNanos = Optional.empty();

  /** End of the time in which other sources leave mail to this one; empty if none does. */
  Optional<Long> awaitedUntilNanos = Optional.empty();

  /** Start of the last connection attempt while the source had no other connection. */
  long firstOpeningNanos;

  /** Whether a connection was ever opened. */
  boolean opened;

  /** The connection limit that prevented the last connection; empty if there was none. */
  Optional<String> full = Optional.empty();

  long fullNanos;

  /** Address for whose limit the next connection waits. */
  Optional<InetAddress> awaitedAddress = Optional.empty();

  SiteSource(
      Site site, Source source, SourceHealth health, RefusalWitnesses witnesses, long nowNanos) {
    this.witnesses = witnesses;
    this.sinceNanos = nowNanos;
    this.holdUntilNanos = nowNanos;
    this.site = site;
    this.source = source;
    this.health = health;
  }

  Site site() {
    return site;
  }

  Source source() {
    return source;
  }

  SourceHealth health() {
    return health;
  }

  /** Returns the last refusals of the source by all domains with these hosts. */
  RefusalWitnesses witnesses() {
    return witnesses;
  }

  /** Returns whether mail from this source tests if the site still blocks it. Takes no lock. */
  boolean isOnTest(long nowNanos) {
    return !testedPauses.isEmpty() && health.activePause(nowNanos).isEmpty();
  }

  /**
   * Returns the source for outcomes without a connection; empty if the system chooses the address
   * and no connection was open.
   */
  String recordedSource() {
    return source.recordedAs(health.localAddress());
  }

  ConcurrencyWindow window() {
    return window;
  }

  /** Returns the waiting claims that must use this source. */
  ClaimQueue pinned() {
    return pinned;
  }

  ArrayDeque<PooledConnection> idle() {
    return idle;
  }

  /** Returns the connection attempts in progress. */
  Set<ConnectionAttempt> attempts() {
    return attempts;
  }

  /** Returns the limits under which its connections are counted. */
  Set<ConnectionCharge> charges() {
    return charges;
  }

  long sinceNanos() {
    return sinceNanos;
  }

  int connections() {
    return opening + connected;
  }

  /** Returns whether claims can be sent from this source, now or when a limit has room. */
  boolean usable(long nowNanos) {
    return !source.retired && !siteLimits.hasNoShare() && health.activePause(nowNanos).isEmpty();
  }

  TransactionTime transactionTime() {
    return transactionTime;
  }

  /** Returns whether the site tolerates one more connection from this source. */
  boolean hasRoomForConnection(long nowNanos) {
    return connections() == 0
        || (connections() < window.size() && nowNanos - holdUntilNanos >= 0 && !isOnTest(nowNanos));
  }

  /** Returns whether send permits are known to be unavailable. */
  boolean blocked() {
    return permitEntry.isPresent() && permitEntry.get().blocked();
  }

  /** Sets the connection limit that is reached; empty if there is room. */
  void full(Optional<String> counter, long nowNanos) {
    if (counter.isPresent() && full.isEmpty()) {
      fullNanos = nowNanos;
    }
    full = counter;
  }

  @Override
  public void roomForConnection() {
    site.listener().onRoomForConnection(this);
  }

  @Override
  public List<Claim> nextClaims() {
    return site.nextClaims();
  }
}
