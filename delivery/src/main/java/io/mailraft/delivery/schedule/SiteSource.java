package io.mailraft.delivery.schedule;

import io.mailraft.config.receiver.ReceiverAction;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.route.Source;
import io.mailraft.delivery.schedule.claim.ClaimQueue;
import io.mailraft.delivery.schedule.counter.ConnectionCounts;
import io.mailraft.delivery.schedule.counter.ConnectionState;
import io.mailraft.delivery.schedule.counter.RefusalWitnesses;
import io.mailraft.delivery.schedule.counter.TransactionTime;
import io.mailraft.delivery.schedule.limit.ConcurrencyWindow;
import io.mailraft.delivery.schedule.limit.ConnectionLimits;
import io.mailraft.delivery.schedule.limit.SendPermitQueue;
import io.mailraft.delivery.schedule.limit.SiteLimits;
import io.mailraft.delivery.smtp.ConnectionAttempt;
import java.net.InetAddress;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * State of one source at one site: its connections and the claims that are pinned to it. Guarded by
 * the zone's lock.
 */
final class SiteSource implements ConnectionLimits.Claimant {
  /**
   * Time before the next permit at which a connection is opened, for a site that has missed permits
   * because its connection came too late. Permits cannot be stored, and those of a slow rate are
   * valid only for a moment.
   */
  private static final long LEAD_NANOS = TimeUnit.SECONDS.toNanos(15);

  private static final long REOPEN_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Longest time for which mail waits for a source although another one could take it. */
  static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Time for which no mail waits for a source that was too late. */
  private static final long PASSED_OVER_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** A connection limit that has prevented a connection, and since when. */
  record ReachedLimit(String counter, long sinceNanos) {}

  private final Site site;
  private final Source source;
  private final SourceHealth health;
  private final RefusalWitnesses witnesses;
  private final ConcurrencyWindow window = new ConcurrencyWindow();
  private final TransactionTime transactionTime = new TransactionTime();
  private final ClaimQueue pinned = new ClaimQueue();
  private final ConnectionCounts counts = new ConnectionCounts();
  private final Set<PooledConnection> connections = new LinkedHashSet<>(2);
  private final SequencedSet<PooledConnection> idle = new LinkedHashSet<>(2);
  private final long sinceNanos;
  private long neededNanos;
  private SiteLimits limits = SiteLimits.FREE;
  private Optional<SendPermitQueue.Entry> permitEntry = Optional.empty();
  private volatile List<ReceiverAction> testedPauses = List.of();

  /** Senders whose mail was refused since the last success; at most two. */
  private final Set<String> refusedSenders = new HashSet<>(2);

  /** End of the time in which no further connection is opened while others are open. */
  private long holdUntilNanos;

  private Optional<Long> readyNanos = Optional.empty();

  /** End of the time in which other sources leave mail to this one; empty if none does. */
  private Optional<Long> awaitedUntilNanos = Optional.empty();

  /** Start of the last attempt while there was no other connection; empty before the first. */
  private Optional<Long> firstOpeningNanos = Optional.empty();

  private Optional<ReachedLimit> reachedLimit = Optional.empty();
  private Optional<InetAddress> awaitedAddress = Optional.empty();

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

  /** Returns the pauses of the cluster that an accepted message ends. Takes no lock. */
  List<ReceiverAction> testedPauses() {
    return testedPauses;
  }

  void testedPauses(List<ReceiverAction> pauses) {
    testedPauses = pauses;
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

  TransactionTime transactionTime() {
    return transactionTime;
  }

  /** Returns the waiting claims that must use this source. */
  ClaimQueue pinned() {
    return pinned;
  }

  ConnectionCounts counts() {
    return counts;
  }

  Set<PooledConnection> connections() {
    return Collections.unmodifiableSet(connections);
  }

  /** Returns the idle connections, the oldest first. */
  SequencedSet<PooledConnection> idle() {
    return Collections.unmodifiableSequencedSet(idle);
  }

  /** Called when a connection has been created, or has changed its state. */
  void onState(PooledConnection pooled, long nowNanos) {
    neededNanos = nowNanos;
    idle.remove(pooled);
    switch (pooled.state()) {
      case OPENING -> {
        firstOpeningNanos = connections.isEmpty() ? Optional.of(nowNanos) : firstOpeningNanos;
        awaitedAddress = Optional.empty();
        connections.add(pooled);
      }
      case IDLE -> idle.add(pooled);
      case CLOSED -> connections.remove(pooled);
      default -> {}
    }
  }

  /** Returns the progress of the connections that are being opened. */
  Stream<ConnectionAttempt.Progress> attempts() {
    return connections.stream()
        .filter(pooled -> pooled.state() == ConnectionState.OPENING)
        .map(pooled -> pooled.attempt().progress());
  }

  /** Returns the limits under which the connections are counted. */
  Stream<SiteLimits.ConnectionCap> chargedCaps() {
    return connections.stream().flatMap(pooled -> pooled.charge().caps().stream());
  }

  boolean wasOpened() {
    return firstOpeningNanos.isPresent();
  }

  /** Returns for how long the source has had attempts to connect, and no connection. */
  long openingNanos(long nowNanos) {
    return counts.connected() == 0 && counts.opening() > 0
        ? nowNanos - firstOpeningNanos.orElse(nowNanos)
        : 0;
  }

  long sinceNanos() {
    return sinceNanos;
  }

  /** Returns the last time at which the source was selected, or had a connection. */
  long neededNanos() {
    return neededNanos;
  }

  void onNeeded(long nowNanos) {
    neededNanos = nowNanos;
  }

  /** Returns whether connections, claims or a wait depend on this state. */
  boolean isInUse(long nowNanos) {
    return !connections.isEmpty()
        || !pinned.isEmpty()
        || reachedLimit.isPresent()
        || awaitedUntilNanos.filter(end -> nowNanos - end < PASSED_OVER_NANOS).isPresent();
  }

  /** Returns the limits by the current assignment. */
  SiteLimits limits() {
    return limits;
  }

  /** Returns the queue entry for send permits; empty if no permits are needed. */
  Optional<SendPermitQueue.Entry> permitEntry() {
    return permitEntry;
  }

  void limits(SiteLimits fresh, Optional<SendPermitQueue.Entry> entry) {
    limits = fresh;
    permitEntry = entry;
  }

  /** Returns whether claims can be sent from this source, now or when a limit has room. */
  boolean usable(long nowNanos) {
    return !source.isRetired() && !limits.hasNoShare() && health.activePause(nowNanos).isEmpty();
  }

  /** Returns whether the site tolerates one more connection from this source. */
  boolean hasRoomForConnection(long nowNanos) {
    return counts.all() == 0
        || (counts.all() < window.size() && nowNanos - holdUntilNanos >= 0 && !isOnTest(nowNanos));
  }

  /** Opens no further connection until a time, unless the source has none. */
  void holdUntil(long nanos) {
    holdUntilNanos = nanos;
  }

  /** Returns whether send permits are known to be unavailable. */
  boolean blocked() {
    return permitEntry.isPresent() && permitEntry.get().blocked();
  }

  boolean waitsLongForWarmUp(long nowNanos) {
    return source.warmsUp()
        && permitEntry
            .filter(one -> one.waits() && nowNanos - one.sinceNanos() >= PATIENCE_NANOS)
            .isPresent();
  }

  /** Returns the connection limit that prevented the last connection; empty if there was none. */
  Optional<ReachedLimit> reachedLimit() {
    return reachedLimit;
  }

  /** Sets the connection limit that is reached; empty if there is room. */
  void reachedLimit(Optional<String> counter, long nowNanos) {
    long since = reachedLimit.map(ReachedLimit::sinceNanos).orElse(nowNanos);
    reachedLimit = counter.map(name -> new ReachedLimit(name, since));
  }

  void clearReachedLimit() {
    reachedLimit = Optional.empty();
  }

  /** Returns the address for whose limit the next connection waits. */
  Optional<InetAddress> awaitedAddress() {
    return awaitedAddress;
  }

  void awaitedAddress(Optional<InetAddress> address) {
    awaitedAddress = address;
  }

  /**
   * Returns from when a connection is kept open for future permits; empty if none came too late.
   */
  Optional<Long> readyNanos() {
    return readyNanos;
  }

  /** Returns whether a connection is kept open for future permits. */
  boolean keepsConnectionReady(long nowNanos) {
    return readyNanos.filter(from -> nowNanos - from >= 0).isPresent();
  }

  /** Called when a connection was opened for permits and came too late for them. */
  void onOpenedTooLate(long nowNanos) {
    readyNanos = Optional.of(nowNanos + Math.max(0, (long) limits.spacingNanos() - LEAD_NANOS));
  }

  /** Delays the replacement of a lost connection that was kept for future permits. */
  void delayReopen(long nowNanos) {
    readyNanos = readyNanos.map(_ -> nowNanos + REOPEN_NANOS);
  }

  /** Lets mail wait for this source, and returns the end of the wait. */
  long await(long nowNanos) {
    long until =
        awaitedUntilNanos.filter(end -> nowNanos - end < 0).orElse(nowNanos + PATIENCE_NANOS);
    awaitedUntilNanos = Optional.of(until);
    return until;
  }

  void endAwait() {
    awaitedUntilNanos = Optional.empty();
  }

  /** Returns whether mail has lately waited for this source in vain. */
  boolean isPassedOver(long nowNanos) {
    return awaitedUntilNanos
        .filter(end -> nowNanos - end >= 0 && nowNanos - end < PASSED_OVER_NANOS)
        .isPresent();
  }

  /**
   * Counts a refusal of MAIL. Returns whether the refusals since the last success may be about one
   * sender only, while mail of other senders waits. That mail is tried next and shows whether the
   * host works.
   */
  boolean mayConcernSender(String sender) {
    if (refusedSenders.size() < 2) {
      refusedSenders.add(sender);
    }
    return refusedSenders.size() == 1 && site.preferOtherSender(sender);
  }

  void forgetRefusedSenders() {
    refusedSenders.clear();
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
