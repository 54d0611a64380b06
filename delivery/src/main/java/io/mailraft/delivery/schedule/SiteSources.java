package io.mailraft.delivery.schedule;

import io.mailraft.config.receiver.ReceiverAction;
import io.mailraft.config.receiver.Throttle;
import io.mailraft.config.value.SitePattern;
import io.mailraft.config.zone.WarmUpKey;
import io.mailraft.delivery.route.Source;
import io.mailraft.delivery.schedule.counter.ConnectionState;
import io.mailraft.delivery.schedule.limit.ConnectionCharge;
import io.mailraft.delivery.schedule.limit.ConnectionLimits;
import io.mailraft.delivery.schedule.limit.SendPermitQueue;
import io.mailraft.delivery.schedule.limit.SendPermitQueues;
import io.mailraft.delivery.schedule.limit.SiteLimits;
import io.mailraft.mail.smtp.SmtpReply;
import java.net.InetAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * The sources of a zone at its sites: which of them have state, which can be used, and the limits
 * under which their connections count. Guarded by the zone's lock.
 *
 * <p>A source gets state at a site when a decision needs it. After each event, a site keeps the
 * sources that are in use or paused, and the last few others. The health of a source outlives its
 * state, in the {@link SourceHealthCache}.
 */
final class SiteSources {
  /** Sources that keep their state at a site although they are not in use. */
  private static final int UNUSED_MAX = 8;

  /** The same if the memory for states is used up. */
  private static final int UNUSED_MIN = 3;

  /** Time for which a pool counts as exhausted before its warm-ups are checked again. */
  private static final long EXHAUSTED_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final ZoneEvents events;
  private final ZonePlan plan;
  private final SendPermitQueues queues;
  private final ConnectionLimits limits;
  private final SourceHealthCache healthCache;
  private final InstantSource clock;
  private final RandomGenerator random;

  /** Sites that may have sources to remove after the event. */
  private final SequencedSet<Site> untrimmed = new LinkedHashSet<>();

  /** Time at which no source had sends left, by the receiver of the warm-ups. */
  private final Map<String, Long> exhaustedNanos = new HashMap<>();

  private int planNumber;

  SiteSources(ZoneEvents events, ZonePlan plan, EngineResources resources) {
    this.events = events;
    this.plan = plan;
    this.queues = resources.permitQueues();
    this.limits = resources.connectionLimits();
    this.healthCache = resources.healthCache();
    this.clock = resources.clock();
    this.random = resources.random();
  }

  /** Returns the state of a source at a site. Creates the state if necessary. */
  SiteSource of(Site site, Source source) {
    SiteSource siteSource = site.source(source).orElseGet(() -> create(site, source));
    siteSource.onNeeded(events.now());
    return siteSource;
  }

  private SiteSource create(Site site, Source source) {
    SourceHealth ofHosts = healthCache.of(source, site.name());
    String standingName = site.standingName();
    SourceHealth health = ofHosts;
    if (!standingName.equals(site.name())) {
      // A blocklisted source is blocklisted at the other hosts and under other policies, too.
      health = healthCache.of(source, standingName);
      health.adoptBlocklisting(ofHosts, events.now());
    }
    SiteSource created = new SiteSource(site, source, health, ofHosts.witnesses(), events.now());
    bind(created);
    site.add(created);
    healthCache.countStates(1);
    untrimmed.add(site);
    return created;
  }

  /**
   * Gives a new site the source whose turn it is, and the one that has last worked there, so that
   * the site counts as tested.
   */
  void prepare(Site site) {
    if (plan.pool().sources().size() > 1) {
      plan.pool()
          .rotations()
          .getFirst()
          .at(site.destination().receiver())
          .next(1, _ -> true, _ -> true)
          .forEach(source -> of(site, source));
      healthCache
          .lastWorking(site.standingName())
          .flatMap(plan.pool()::named)
          .ifPresent(source -> of(site, source));
    }
  }

  /** Called when a transaction is over. */
  void onCompleted(PooledConnection pooled) {
    pooled.siteSource().health().onTransaction(events.now());
    if (pooled.transactions() == 1 && plan.pool().sources().size() > 1) {
      healthCache.onWorking(pooled.siteSource().source(), pooled.site().standingName());
    }
  }

  /** Lets a site lose its unused sources after the event. */
  void trimLater(Site site) {
    untrimmed.add(site);
  }

  /** Removes the state of the sources that their sites no longer need. */
  void trim() {
    while (!untrimmed.isEmpty()) {
      Site site = untrimmed.removeFirst();
      long now = events.now();
      for (SiteSource each : site.sources()) {
        if (each.source().isRetired() && each.counts().all() == 0 && each.pinned().isEmpty()) {
          remove(each);
        }
      }
      boolean hasRoom = healthCache.hasRoomForStates();
      int kept = hasRoom ? UNUSED_MAX : UNUSED_MIN;
      if (site.sources().size() > kept && !(hasRoom && waitsForRatesOfSources(site))) {
        site.sources().stream()
            .filter(each ->
                !each.isInUse(now) && !(hasRoom && each.health().activePause(now).isPresent()))
            .sorted(Comparator.comparingLong(each -> now - each.neededNanos()))
            .skip(kept)
            .forEach(this::remove);
      }
    }
  }

  /**
   * Returns whether each source of a site has its own rate, and more mail waits than they allow.
   */
  private boolean waitsForRatesOfSources(Site site) {
    return binding(site, site.expectedHost()).stream()
            .anyMatch(one -> one.per() == Throttle.Scope.SOURCE && one.rate().isPresent())
        && (site.hasWaiting() || site.domainClaims().stream().anyMatch(one -> one.limit().isSet()));
  }

  /** Returns whether a further source may have room, because each has its own limits. */
  boolean mayNeedMore(Site site) {
    return healthCache.hasRoomForStates()
        && (hasLimitsBySource(site)
            || site.sources().stream().anyMatch(one -> one.waitsLongForWarmUp(events.now())));
  }

  private boolean hasLimitsBySource(Site site) {
    return binding(site, site.expectedHost()).stream()
        .anyMatch(one -> one.per() == Throttle.Scope.SOURCE);
  }

  private void remove(SiteSource siteSource) {
    Site site = siteSource.site();
    site.remove(siteSource);
    healthCache.countStates(-1);
    limits.withdraw(siteSource);
    if (siteSource.permitEntry().isPresent()
        && site.sources().stream()
            .noneMatch(other -> other.permitEntry().equals(siteSource.permitEntry()))) {
      closeEntries(site, siteSource.permitEntry().get()::equals);
    }
  }

  /** Removes all state of a site that leaves memory. */
  void close(Site site) {
    site.sources().forEach(this::remove);
    closeEntries(site, _ -> true);
  }

  private void closeEntries(Site site, Predicate<SendPermitQueue.Entry> isUnused) {
    site.removePermitEntries(isUnused).forEach(queues::close);
  }

  /** Called when the assignment has changed, before {@link #rebind}. */
  void onNewPlan() {
    planNumber++;
    exhaustedNanos.clear();
  }

  /** Applies the assignment to the sources of a site. */
  void rebind(Site site) {
    Set<SendPermitQueue.Entry> used = new HashSet<>();
    for (SiteSource siteSource : site.sources()) {
      bind(siteSource);
      siteSource.clearReachedLimit();
      limits.withdraw(siteSource);
      siteSource.permitEntry().filter(_ -> !siteSource.source().isRetired()).ifPresent(used::add);
    }
    closeEntries(site, entry -> !used.contains(entry));
  }

  private void bind(SiteSource siteSource) {
    pauseByAction(siteSource);
    expect(siteSource);
    for (PooledConnection pooled : siteSource.connections()) {
      List<SiteLimits.ConnectionCap> before = pooled.charge().caps();
      List<SiteLimits.ConnectionCap> after = caps(siteSource, pooled.charge());
      if (!before.equals(after)) {
        limits.busy(before, pooled);
        limits.recount(before, after);
        pooled.charge().caps(after);
        if (pooled.state() == ConnectionState.IDLE) {
          limits.idle(after, pooled);
        }
      }
    }
  }

  /** Sets the limits for which further connections from a source wait. */
  private void expect(SiteSource siteSource) {
    Site site = siteSource.site();
    SiteLimits expected =
        limits(siteSource, binding(site, site.expectedHost()), siteSource.source().text());
    siteSource.limits(expected, permitEntry(site, expected));
  }

  private SiteLimits limits(SiteSource siteSource, List<Throttle> binding, String source) {
    Site site = siteSource.site();
    return SiteLimits.of(
        plan.assignment(), binding, site.name(), source, warmUp(site, siteSource.source()));
  }

  private static Optional<String> warmUp(Site site, Source source) {
    return source.warmsUp()
        ? Optional.of(new WarmUpKey(source.text(), site.warmUpReceiver()).counter())
        : Optional.empty();
  }

  /**
   * Returns the throttles for mail to one host of a site. Anybody can list a host of a large
   * receiver next to their own, so the other hosts of the site have no effect.
   */
  private List<Throttle> binding(Site site, String host) {
    return site.binding().isEmpty() || site.route().hosts().size() == 1
        ? site.binding()
        : plan.receivers().of(site.domain(), List.of(host), site.key().sender()).limits();
  }

  /** Returns the connection limits under which a connection has to be counted. */
  private List<SiteLimits.ConnectionCap> caps(SiteSource siteSource, ConnectionCharge charge) {
    List<Throttle> binding =
        binding(siteSource.site(), charge.host()).stream().filter(charge::countsUnder).toList();
    return Stream.concat(
            limits(siteSource, binding, siteSource.source().text()).caps().stream(),
            addressCap(siteSource.site(), charge).stream())
        .toList();
  }

  /** Returns the limit that all sites on the address of a connection share. */
  private Optional<SiteLimits.ConnectionCap> addressCap(Site site, ConnectionCharge charge) {
    return charge
        .address()
        .filter(_ -> SiteLimits.hasDefaultLimit(plan.assignment(), binding(site, charge.host())))
        .map(address ->
            SiteLimits.defaultLimit(
                plan.assignment(), "[" + address.getHostAddress() + "]:" + plan.config().port()));
  }

  /** See {@link ConnectionAttempt.Listener#lowerLimit}. */
  boolean lowerLimit(PooledConnection pooled) {
    return addressCap(pooled.site(), pooled.charge()).filter(limits::lower).isPresent();
  }

  /**
   * Counts a connection that is about to be opened. Returns empty, and records the limit, if a
   * connection limit is reached.
   */
  Optional<ConnectionCharge> acquire(SiteSource siteSource) {
    ConnectionCharge charge =
        new ConnectionCharge(
            siteSource.limits().caps(),
            siteSource.site().expectedHost(),
            siteSource.awaitedAddress());
    if (charge.address().isPresent()) {
      charge.caps(caps(siteSource, charge));
    }
    return enter(siteSource, charge.caps()) ? Optional.of(charge) : Optional.empty();
  }

  private boolean enter(SiteSource siteSource, List<SiteLimits.ConnectionCap> caps) {
    if (caps.isEmpty()) {
      return true;
    }
    siteSource.reachedLimit(limits.enter(caps, siteSource), events.now());
    return siteSource.reachedLimit().isEmpty();
  }

  /**
   * Counts a connection attempt under the limits of the host to which it connects. Returns false,
   * and records the limit, if one of them is reached.
   */
  boolean useHost(PooledConnection pooled, String host, InetAddress address) {
    Site site = pooled.site();
    String before = site.expectedHost();
    site.expectedHost(host);
    if (!host.equals(before) && !binding(site, host).equals(binding(site, before))) {
      leaveQueues(site);
      site.sources().forEach(this::expect);
    }
    ConnectionCharge charge = pooled.charge();
    charge.useHost(host, address);
    List<SiteLimits.ConnectionCap> caps = caps(pooled.siteSource(), charge);
    keepOnly(pooled, caps);
    List<SiteLimits.ConnectionCap> missing =
        caps.stream().filter(cap -> !charge.caps().contains(cap)).toList();
    boolean hasRoom = enter(pooled.siteSource(), missing);
    if (!missing.isEmpty()) {
      pooled.siteSource().awaitedAddress(Optional.of(address).filter(_ -> !hasRoom));
    }
    if (hasRoom) {
      charge.caps(caps);
    }
    return hasRoom;
  }

  /** Removes a connection attempt that has not reached a host from the limits for MX hosts. */
  void onDelayed(PooledConnection pooled) {
    pooled.charge().onDelayed();
    keepOnly(pooled, caps(pooled.siteSource(), pooled.charge()));
  }

  /** Removes a connection from all its limits except some. */
  void keepOnly(PooledConnection pooled, List<SiteLimits.ConnectionCap> caps) {
    ConnectionCharge charge = pooled.charge();
    List<SiteLimits.ConnectionCap> left =
        charge.caps().stream().filter(cap -> !caps.contains(cap)).toList();
    if (!left.isEmpty()) {
      charge.caps(charge.caps().stream().filter(caps::contains).toList());
      limits.leave(left);
      pooled.site().clearReachedLimits();
    }
  }

  /** Leaves all queues for permits and connections. */
  void leaveQueues(Site site) {
    site.permitEntries().forEach(SendPermitQueue.Entry::leave);
    site.sources().forEach(limits::withdraw);
    site.clearReachedLimits();
  }

  /** Applies the pauses of a source in the whole cluster. They replace a pause of this node. */
  private void pauseByAction(SiteSource siteSource) {
    Site site = siteSource.site();
    List<String> hosts = site.route().hostNames();
    List<ReceiverAction> pauses =
        plan.receivers().pauses(siteSource.source().text(), hosts, site.key().domain());
    siteSource.testedPauses(pauses.stream().filter(one -> one.rule().endsByTest()).toList());
    // The time of day, because the end is replicated and outlives this process.
    long nowMillis = clock.millis();
    Optional<ReceiverAction> longest =
        pauses.stream()
            .filter(one -> one.untilMillis() > nowMillis)
            .max(Comparator.comparingLong(ReceiverAction::untilMillis));
    if (longest.isPresent()) {
      ReceiverAction pause = longest.get();
      siteSource
          .health()
          .blocklisted(
              SmtpReply.parse(pause.reply()),
              pausingHost(pause, hosts),
              Duration.ofMillis(pause.untilMillis() - nowMillis),
              events.now());
      siteSource.witnesses().onPaused(pause.domain());
      keep(siteSource);
    }
  }

  /** Returns the host by which the pause is found when the action ends. */
  private static String pausingHost(ReceiverAction pause, List<String> hosts) {
    String site = SitePattern.withoutPort(pause.site());
    return hosts.stream()
        .filter(host -> SitePattern.matches(site, host))
        .findFirst()
        .orElse(hosts.getFirst());
  }

  private Optional<SendPermitQueue.Entry> permitEntry(Site site, SiteLimits siteLimits) {
    return Optional.of(siteLimits.counters())
        .filter(counters -> !counters.isEmpty())
        .map(counters -> site.permitEntry(counters, queues));
  }

  /**
   * Returns the queue entry for the send permits of a connection; empty if it needs none. They
   * depend on its host, and in a zone without a pool on its local address.
   */
  Optional<SendPermitQueue.Entry> permitEntry(PooledConnection pooled) {
    return pooled.permitEntry(
        planNumber,
        () ->
            permitEntry(
                pooled.site(),
                limits(
                    pooled.siteSource(),
                    binding(pooled.site(), pooled.charge().host()),
                    pooled.connection().route().source())));
  }

  /** Stores the changed health of a source in the cache. */
  void keep(SiteSource siteSource) {
    healthCache.keep(siteSource.source(), siteSource.site().standingName(), siteSource.health());
  }

  /** Returns whether a source of the pool matches. Those with state at the site are asked first. */
  private boolean any(Site site, Predicate<Source> condition) {
    for (SiteSource known : site.sources()) {
      if (!known.source().isRetired() && condition.test(known.source())) {
        return true;
      }
    }
    return plan.pool().sources().stream()
        .anyMatch(source -> site.source(source).isEmpty() && condition.test(source));
  }

  /** Returns whether a source can be used for the site, now or when a limit has room. */
  boolean usable(Site site) {
    return !hasNoConnectionShare(site) && any(site, source -> usable(site, source));
  }

  private boolean usable(Site site, Source source) {
    return (site.source(source).isPresent() || !site.lacksFamilyOf(source, events.now()))
        && of(site, source).usable(events.now());
  }

  /** Returns whether this node has no share of some connection limit, for all sources. */
  boolean hasNoConnectionShare(Site site) {
    if (hasLimitsBySource(site)) {
      return !any(site, source -> !of(site, source).limits().hasNoShare());
    }
    return site.sources().stream()
        .filter(known -> !known.source().isRetired())
        .findFirst()
        .or(() -> plan.pool().sources().stream().findFirst().map(source -> of(site, source)))
        .map(one -> one.limits().hasNoShare())
        .orElse(true);
  }

  /** Returns whether a source is usable and has sends left for the day. */
  boolean eligible(Site site, Source source) {
    return !isSpent(site, source) && usable(site, source);
  }

  /** Returns the same for a source with state, and does not count as a use of it. */
  boolean eligible(SiteSource known) {
    return known.usable(events.now()) && known.limits().warmUp().filter(queues::spent).isEmpty();
  }

  private boolean isSpent(Site site, Source source) {
    return warmUp(site, source).filter(queues::spent).isPresent();
  }

  /** Returns whether any source is eligible. */
  boolean anyEligible(Site site) {
    if (site.sources().stream().anyMatch(this::eligible)) {
      return true;
    }
    Long exhausted = exhaustedNanos.get(site.warmUpReceiver());
    if (exhausted != null && events.now() - exhausted < EXHAUSTED_NANOS) {
      return false;
    }
    if (plan.pool().sources().stream().allMatch(source -> isSpent(site, source))) {
      exhaustedNanos.put(site.warmUpReceiver(), events.now());
      return false;
    }
    return usable(site) && any(site, source -> eligible(site, source));
  }

  /** Returns whether every usable source has exhausted its warm-up for the day. */
  boolean warmUpExhausted(Site site) {
    return usable(site) && !anyEligible(site);
  }

  /** Pauses a source because its site does not work for it. */
  void pause(SiteSource failed, SmtpReply reply, String host) {
    Site site = failed.site();
    boolean isLast = !any(site, other -> !other.equals(failed.source()) && usable(site, other));
    failed.health().dead(reply, host, isLast, events.now(), random);
    keep(failed);
  }

  /** Returns the paused source whose pause ends first, after {@link #usable} has found none. */
  Optional<SiteSource> firstToResume(Site site) {
    long now = events.now();
    return site.sources().stream()
        .filter(each -> !each.source().isRetired() && each.health().activePause(now).isPresent())
        .min(
            Comparator.comparingLong(each ->
                each.health().last().map(SourceHealth.Pause::untilNanos).orElse(now) - now));
  }
}
