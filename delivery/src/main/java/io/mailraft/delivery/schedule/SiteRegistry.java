package io.mailraft.delivery.schedule;

import com.google.common.collect.MapMaker;
import io.mailraft.config.receiver.Outage;
import io.mailraft.config.receiver.ReceiverAction;
import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.config.receiver.ReceiverPolicy;
import io.mailraft.config.receiver.ReceiverSettings;
import io.mailraft.config.receiver.Throttle;
import io.mailraft.config.value.SitePattern;
import io.mailraft.delivery.ZoneAssignment;
import io.mailraft.delivery.route.Route;
import io.mailraft.delivery.route.Source;
import io.mailraft.delivery.route.SourcePool;
import io.mailraft.delivery.schedule.claim.ActiveClaim;
import io.mailraft.delivery.schedule.claim.DomainClaims;
import io.mailraft.delivery.schedule.limit.ConnectionCharge;
import io.mailraft.delivery.schedule.limit.ConnectionLimits;
import io.mailraft.delivery.schedule.limit.SendPermitQueue;
import io.mailraft.delivery.schedule.limit.SendPermitQueues;
import io.mailraft.delivery.schedule.limit.SiteLimits;
import io.mailraft.delivery.smtp.RefusingHost;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.runtime.flow.Priority;
import io.mailraft.runtime.flow.Sender;
import java.net.InetAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Sites of one zone and what the zone's assignment defines for them: their throttles, their
 * sources, and the source of the next connection. Guarded by the zone's lock.
 */
final class SiteRegistry {
  /**
   * Time before the next permit at which a connection is opened, for a site that has missed permits
   * because its connection came too late. Permits cannot be stored, and those of a slow rate are
   * valid only for a moment.
   */
  private static final long LEAD_NANOS = TimeUnit.SECONDS.toNanos(15);

  /** Maximum number of domains whose policies are cached. */
  private static final int RULES_MAX = 10_000;

  /** Maximum number of sites without mail that {@link #forgotten} returns. */
  private static final int FORGOTTEN_MAX = 200;

  private static final long REOPEN_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final Site.Listener listener;
  private final SourcePool pool;
  private final SendPermitQueues queues;
  private final ConnectionLimits limits;
  private final SourceHealthCache healthCache;
  private final ReceiverSettings nodeSettings;
  private final InstantSource clock;
  private final LongSupplier nanoClock;
  private final Map<SiteKey, Site> sites = new HashMap<>();
  private final SourceAffinity affinity;
  private final SourceBalancer balancer;
  private final Set<Site> replaced = new HashSet<>();

  /** Meters by the key of a route, for as long as a site uses them. */
  private final Map<String, TrafficMeter> traffic = new MapMaker().weakValues().makeMap();

  /** Hosts of sites that have left memory, by the name of the site. */
  private final SequencedMap<String, List<String>> forgotten =
      new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, List<String>> eldest) {
          return size() > FORGOTTEN_MAX;
        }
      };

  /** Cache of the policies of the current assignment, by domain. */
  private final Map<String, PolicyOfDomain> policiesByDomain = new HashMap<>();

  private ZoneAssignment plan;
  private int planNumber;

  /**
   * Settings of the cluster document for a domain.
   *
   * @param route key of the domain's route when the settings were resolved
   */
  private record PolicyOfDomain(String route, ReceiverPolicy policy) {}

  /**
   * @param nodeSettings settings for receivers where the cluster document has none
   */
  SiteRegistry(
      ZoneAssignment plan,
      SourcePool pool,
      Site.Listener listener,
      SendPermitQueues queues,
      ConnectionLimits limits,
      SourceHealthCache healthCache,
      ReceiverSettings nodeSettings,
      InstantSource clock,
      LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.clock = clock;
    this.nodeSettings = nodeSettings;
    this.plan = plan;
    this.pool = pool;
    this.listener = listener;
    this.queues = queues;
    this.limits = limits;
    this.healthCache = healthCache;
    this.balancer = new SourceBalancer(this, pool);
    this.affinity = new SourceAffinity(this, pool, queues);
  }

  ZoneAssignment plan() {
    return plan;
  }

  SourceAffinity affinity() {
    return affinity;
  }

  SourceBalancer balancer() {
    return balancer;
  }

  Collection<Site> all() {
    return sites.values();
  }

  /** Returns the site of a domain with a known route. Creates the site if necessary. */
  Site of(Route.ToSite route, String domain, Optional<Sender> sender) {
    Optional<Sender> separate = separate(route, sender);
    ReceiverPolicy policy = policy(route, domain, separate);
    Site site =
        sites.computeIfAbsent(
            SiteKey.of(route, policy, Optional.empty(), separate),
            key ->
                new Site(
                    listener,
                    key,
                    route,
                    domain,
                    policy,
                    policy.settings(nodeSettings),
                    separate.isPresent()
                        ? new TrafficMeter(nanoClock.getAsLong())
                        : traffic.computeIfAbsent(
                            route.key(), _ -> new TrafficMeter(nanoClock.getAsLong()))));
    site.route(route);
    return site;
  }

  /**
   * Returns the sender if its mail has a site of its own, because an automatic action concerns it
   * there.
   */
  private Optional<Sender> separate(Route.ToSite route, Optional<Sender> sender) {
    return sender.filter(one -> plan.receivers().hasActionFor(one, route.mxHosts()));
  }

  /** Returns the site at which a domain's claims wait; empty if there is none. */
  Optional<Site> siteOf(DomainClaims domainClaims) {
    return domainClaims
        .route
        .map(route -> {
          Optional<Sender> sender = separate(route, domainClaims.sender());
          return sites.get(
              SiteKey.of(
                  route, policy(route, domainClaims.domain(), sender), Optional.empty(), sender));
        })
        .filter(site -> site.domainClaims().contains(domainClaims));
  }

  /** Returns the site, or its successor if it was removed or split meanwhile. */
  Site present(Site site, String domain) {
    if (sites.get(site.key()) == site) {
      return site;
    }
    Site whole = of(site.route(), domain, site.key().sender());
    return site.refusedBy().map(host -> without(whole, host)).orElse(whole);
  }

  /** Returns the same site without one host. */
  Site without(Site site, RefusingHost host) {
    Site other = site.without(host, nanoClock.getAsLong());
    return sites.computeIfAbsent(other.key(), key -> other);
  }

  /** Returns whether replaced sites still have connections. */
  boolean hasDrainingSites() {
    replaced.removeIf(site -> site.connections() == 0);
    return !replaced.isEmpty();
  }

  /** Removes a site that has no state left. */
  void forget(Site site) {
    replaced.remove(site);
    if (site.refusedBy().isEmpty()) {
      forgotten.putLast(site.name(), site.route().hostNames());
    }
    if (sites.remove(site.key(), site) || site.dissolved) {
      close(site);
    }
  }

  /** Returns the hosts of the last sites that have left memory. */
  List<List<String>> forgotten() {
    return List.copyOf(forgotten.values());
  }

  private void close(Site site) {
    site.siteSources().values().forEach(limits::withdraw);
    site.permitEntries().values().forEach(queues::close);
    site.permitEntries().clear();
    site.siteSources().clear();
  }

  /** Returns the state of a source at a site. Creates the state if necessary. */
  SiteSource siteSource(Site site, Source source) {
    SiteSource siteSource = site.siteSources().get(source);
    if (siteSource == null) {
      SourceHealth ofHosts = healthCache.of(source, site.name());
      siteSource =
          new SiteSource(
              site,
              source,
              healthCache.of(source, site.standingName()),
              ofHosts.witnesses(),
              nanoClock.getAsLong());
      if (!site.standingName().equals(site.name())) {
        // A blocklisted source is blocklisted at the other hosts and under other policies, too.
        siteSource.health().adoptBlocklisting(ofHosts, nanoClock.getAsLong());
      }
      bind(siteSource);
      site.siteSources().put(source, siteSource);
    }
    return siteSource;
  }

  private void bind(SiteSource siteSource) {
    Site site = siteSource.site();
    pauseByAction(siteSource);
    expect(siteSource, binding(site, site.expectedHost));
    if (siteSource.charges().stream().anyMatch(one -> !one.caps().equals(caps(siteSource, one)))) {
      siteSource.idle().forEach(pooled -> limits.busy(pooled.charge().caps(), pooled));
      for (ConnectionCharge charge : siteSource.charges()) {
        List<SiteLimits.ConnectionCap> caps = caps(siteSource, charge);
        limits.recount(charge.caps(), caps);
        charge.caps(caps);
      }
      siteSource.idle().forEach(pooled -> limits.idle(pooled.charge().caps(), pooled));
    }
  }

  /** Sets the limits for which further connections from a source wait. */
  private void expect(SiteSource siteSource, List<Throttle> binding) {
    Site site = siteSource.site();
    siteSource.siteLimits =
        SiteLimits.of(plan, binding, site.route(), site.name(), siteSource.source().text());
    siteSource.permitEntry = permitEntry(site, siteSource.siteLimits);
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
        binding(siteSource.site(), charge.host).stream()
            .filter(throttle -> !charge.delayed || !throttle.isOfHosts())
            .toList();
    return Stream.concat(
            SiteLimits.of(
                plan,
                binding,
                siteSource.site().route(),
                siteSource.site().name(),
                siteSource.source().text())
                .caps()
                .stream(),
            addressCap(siteSource, charge).stream())
        .toList();
  }

  /** Returns the limit that all sites on the address of a connection share. */
  Optional<SiteLimits.ConnectionCap> addressCap(SiteSource siteSource, ConnectionCharge charge) {
    return charge
        .address
        .filter(_ -> SiteLimits.hasDefaultLimit(plan, binding(siteSource.site(), charge.host)))
        .map(address ->
            SiteLimits.defaultLimit(
                plan, "[" + address.getHostAddress() + "]:" + plan.config().port()));
  }

  /**
   * Counts a connection attempt under the limits of the host to which it connects. Returns false,
   * and records the limit, if one of them is reached.
   */
  boolean useHost(
      SiteSource siteSource,
      ConnectionCharge charge,
      String host,
      InetAddress address,
      long nowNanos) {
    Site site = siteSource.site();
    if (!host.equals(site.expectedHost)) {
      List<Throttle> binding = binding(site, host);
      if (!binding.equals(binding(site, site.expectedHost))) {
        leavePermitQueues(site);
        site.siteSources().values().forEach(each -> expect(each, binding));
      }
      site.expectedHost = host;
    }
    charge.address = Optional.of(address);
    charge.host = host;
    charge.delayed = false;
    List<SiteLimits.ConnectionCap> caps = caps(siteSource, charge);
    keepOnly(site, charge, caps);
    List<SiteLimits.ConnectionCap> missing =
        caps.stream().filter(cap -> !charge.caps().contains(cap)).toList();
    if (!missing.isEmpty()) {
      siteSource.full(limits.enter(missing, siteSource), nowNanos);
      siteSource.awaitedAddress = siteSource.full.map(_ -> address);
      if (siteSource.full.isPresent()) {
        return false;
      }
    }
    charge.caps(caps);
    return true;
  }

  /** Removes a connection attempt that has not reached a host from the limits for MX hosts. */
  void onDelayed(SiteSource siteSource, ConnectionCharge charge) {
    charge.delayed = true;
    keepOnly(siteSource.site(), charge, caps(siteSource, charge));
  }

  private void keepOnly(Site site, ConnectionCharge charge, List<SiteLimits.ConnectionCap> caps) {
    List<SiteLimits.ConnectionCap> left =
        charge.caps().stream().filter(cap -> !caps.contains(cap)).toList();
    if (!left.isEmpty()) {
      charge.caps(charge.caps().stream().filter(caps::contains).toList());
      limits.leave(left);
      clearReachedLimits(site);
    }
  }

  /** Applies the pauses of a source in the whole cluster. They replace a pause of this node. */
  private void pauseByAction(SiteSource siteSource) {
    Site site = siteSource.site();
    List<String> hosts = site.route().hostNames();
    List<ReceiverAction> pauses =
        plan.receivers().pauses(siteSource.source().text(), hosts, site.key().domain());
    siteSource.testedPauses = pauses.stream().filter(one -> one.rule().endsByTest()).toList();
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
              nanoClock.getAsLong());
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

  /**
   * Returns the queue entry for the send permits of these limits; empty if no permits are needed.
   */
  private Optional<SendPermitQueue.Entry> permitEntry(Site site, SiteLimits siteLimits) {
    if (siteLimits.counters().isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        site.permitEntries()
            .computeIfAbsent(
                siteLimits.counters(),
                names -> queues.permitEntry(names, () -> listener.onSendsGranted(site))));
  }

  /**
   * Returns the queue entry for the send permits of a connection. They depend on its host, and in a
   * zone without a pool on its local address.
   */
  Optional<SendPermitQueue.Entry> permitEntry(PooledConnection pooled) {
    if (pooled.planNumber != planNumber) {
      SiteSource siteSource = pooled.siteSource();
      Site site = siteSource.site();
      String source =
          siteSource.source().inPool()
              ? siteSource.source().text()
              : pooled.connection().route().source();
      pooled.planNumber = planNumber;
      pooled.permitEntry =
          permitEntry(
              site,
              SiteLimits.of(
                  plan, binding(site, pooled.charge().host), site.route(), site.name(), source));
    }
    return pooled.permitEntry;
  }

  /** Stores the changed health of a source in the cache. */
  void keep(SiteSource siteSource) {
    healthCache.keep(siteSource.source(), siteSource.site().standingName(), siteSource.health());
  }

  /** Adds a claim to the waiting claims of a site. */
  void add(Site site, ActiveClaim activeClaim, long nowNanos) {
    acquire(site, activeClaim.domainClaims());
    if (activeClaim.claim().flow().priority() == Priority.HIGH) {
      clearReachedLimits(site); // Otherwise the site would keep the turn of its other mail.
    }
    Optional<SiteSource> siteSource = affinity.pin(site, activeClaim, nowNanos);
    if (siteSource.isPresent()) {
      siteSource.get().pinned().add(activeClaim);
    } else {
      site.shared().add(activeClaim);
    }
  }

  /** Assigns a domain to the whole site, even if some of its mail goes to another host. */
  private void acquire(Site site, DomainClaims domainClaims) {
    if (site.refusedBy().isEmpty()) {
      domainClaims.route = Optional.of(site.route());
      domainClaims.settings = site.settings();
      domainClaims.nextZone = site.nextZone();
      if (site.receiverPlanNumber != planNumber) {
        site.receiverPlanNumber = planNumber;
        site.receiver = plan.receivers().receiverName(site.route().hostNames());
      }
      domainClaims.receiver = site.receiver;
      domainClaims.watchedSite =
          site.settings()
              .get(ReceiverKey.AUTOMATION)
              .rule(Outage.UNREACHABLE, plan.config().name())
              .map(_ -> plan.receivers().siteName(site.route().hostNames()));
      site.domainClaims().add(domainClaims);
    }
  }

  /** Applies the settings for a domain without a route. */
  void onUnrouted(DomainClaims domainClaims) {
    domainClaims.settings = plan.receivers().withoutHosts(domainClaims.domain(), nodeSettings);
    domainClaims.nextZone = Optional.empty();
    domainClaims.receiver = "";
    domainClaims.watchedSite = Optional.empty();
  }

  /** Adds a claim before the waiting claims of a site. */
  void addFirst(Site site, ActiveClaim activeClaim, long nowNanos) {
    acquire(site, activeClaim.domainClaims());
    affinity
        .pin(site, activeClaim, nowNanos)
        .map(SiteSource::pinned)
        .orElse(site.shared())
        .putFirst(List.of(activeClaim));
  }

  /**
   * Releases the claims that are pinned to a source if the source is paused, or has no sends left
   * for the day.
   *
   * @return whether there were any
   */
  boolean unpin(SiteSource siteSource, long nowNanos) {
    if (siteSource.pinned().isEmpty() || affinity.eligible(siteSource, nowNanos)) {
      return false;
    }
    for (ActiveClaim activeClaim : siteSource.pinned().drain()) {
      add(siteSource.site(), activeClaim, nowNanos);
    }
    return true;
  }

  /** Returns whether a source can be used for the site, now or when a limit has room. */
  boolean usable(Site site, long nowNanos) {
    for (Source source : pool.sources()) {
      if (siteSource(site, source).usable(nowNanos)) {
        return true;
      }
    }
    return false;
  }

  /** Pauses a source because its site does not work for it. */
  void pause(SiteSource failed, SmtpReply reply, String host, long nowNanos) {
    boolean isLast =
        pool.sources().stream()
            .map(source -> siteSource(failed.site(), source))
            .noneMatch(other -> other != failed && other.usable(nowNanos));
    failed.health().dead(reply, host, isLast, nowNanos);
    keep(failed);
  }

  /** Returns whether this node has no share of some connection limit, for all sources. */
  boolean hasNoConnectionShare(Site site) {
    for (Source source : pool.sources()) {
      if (!siteSource(site, source).siteLimits.hasNoShare()) {
        return false;
      }
    }
    return true;
  }

  /** Returns the paused source whose pause ends first; empty if no source is paused. */
  Optional<SiteSource> firstToResume(Site site, long nowNanos) {
    Optional<SiteSource> first = Optional.empty();
    long firstNanos = Long.MAX_VALUE;
    for (Source source : pool.sources()) {
      SiteSource siteSource = siteSource(site, source);
      Optional<SourceHealth.Pause> pause = siteSource.health().activePause(nowNanos);
      if (pause.isPresent() && pause.get().untilNanos() - nowNanos < firstNanos) {
        first = Optional.of(siteSource);
        firstNanos = pause.get().untilNanos() - nowNanos;
      }
    }
    return first;
  }

  /**
   * Returns the source of the site's next connection; empty if another connection would not help.
   * There must be more waiting messages than connections being opened or activated. A site starts
   * with one connection. Further ones are opened only for as many as have shown that the site
   * works, so a site that hangs never uses many. If the site has reached its maximum, an idle
   * connection from another source must close first.
   *
   * @param spare whether the zone has free connections for sends whose permits are not available
   *     yet
   */
  Optional<SiteSource> choose(Site site, int connectionsMax, boolean spare, long nowNanos) {
    return choose(
        site, connectionsMax, nowNanos, siteSource -> mayOpen(siteSource, spare, nowNanos));
  }

  /**
   * Returns whether another connection would help and permits for it may be available. Changes
   * nothing.
   */
  boolean wantsMore(Site site, int connectionsMax, long nowNanos) {
    return choose(
            site,
            connectionsMax,
            nowNanos,
            siteSource -> fits(siteSource, nowNanos) && !siteSource.blocked())
        .isPresent();
  }

  private Optional<SiteSource> choose(
      Site site, int connectionsMax, long nowNanos, Predicate<SiteSource> mayOpen) {
    int hanging = SourceBalancer.hangingAttempts(site, nowNanos);
    if (site.messages() <= site.taking() - hanging
        || (site.connections() >= connectionsMax && site.busy() >= connectionsMax)
        || site.unproven() - hanging >= Math.max(1, site.proven)
        || site.held(nowNanos).isPresent()) {
      return Optional.empty();
    }
    for (SiteSource siteSource : site.siteSources().values()) {
      if (siteSource.pinned().messages() > siteSource.opening + siteSource.activated
          && mayOpen.test(siteSource)) {
        return Optional.of(siteSource);
      }
    }
    if (site.shared().messages() <= site.taking() - hanging) {
      return Optional.empty();
    }
    return balancer.forConnection(site, mayOpen, nowNanos);
  }

  /** Returns whether a source can have one more connection, apart from send permits. */
  private static boolean fits(SiteSource siteSource, long nowNanos) {
    return siteSource.usable(nowNanos)
        && siteSource.hasRoomForConnection(nowNanos)
        && siteSource.full.isEmpty();
  }

  /**
   * Returns whether a connection may be opened. If permits are missing, the site waits in the
   * permit queue. The very first connection is opened while permits are requested.
   */
  private boolean mayOpen(SiteSource siteSource, boolean spare, long nowNanos) {
    if (!fits(siteSource, nowNanos)) {
      return false;
    }
    if (siteSource.permitEntry.isEmpty() || siteSource.permitEntry.get().ready()) {
      return true;
    }
    SendPermitQueue.Entry permitEntry = siteSource.permitEntry.orElseThrow();
    if (!permitEntry.waits()) {
      siteSource.site().awaitPermits(permitEntry);
    }
    // A source in warm-up gets a connection although others exist. Otherwise all mail would use
    // those.
    boolean alone = siteSource.site().connections() == 0;
    boolean first = !siteSource.opened && (alone || siteSource.siteLimits.warmUp().isPresent());
    return spare && (first || (alone && keepsConnectionReady(siteSource, nowNanos)));
  }

  /** Returns whether a connection is kept open for future permits. */
  boolean keepsConnectionReady(SiteSource siteSource, long nowNanos) {
    return siteSource.readyNanos.isPresent() && nowNanos - siteSource.readyNanos.get() >= 0;
  }

  /** Called when a connection was opened for permits and came too late for them. */
  void noteOpenedTooLate(SiteSource siteSource, long nowNanos) {
    siteSource.readyNanos =
        Optional.of(
            nowNanos + Math.max(0, (long) siteSource.siteLimits.spacingNanos() - LEAD_NANOS));
  }

  /** Delays the replacement of a lost connection that was kept for future permits. */
  void delayReopen(SiteSource siteSource, long nowNanos) {
    siteSource.readyNanos = Optional.of(nowNanos + REOPEN_NANOS);
  }

  /**
   * Counts a connection that is about to be opened. Returns empty, and records the limit, if a
   * connection limit is reached.
   */
  Optional<ConnectionCharge> acquire(SiteSource siteSource, long nowNanos) {
    ConnectionCharge charge =
        new ConnectionCharge(siteSource.siteLimits.caps(), siteSource.site().expectedHost);
    charge.address = siteSource.awaitedAddress;
    if (charge.address.isPresent()) {
      charge.caps(caps(siteSource, charge));
    }
    if (!charge.caps().isEmpty()) {
      siteSource.full(limits.enter(charge.caps(), siteSource), nowNanos);
      if (siteSource.full.isPresent()) {
        return Optional.empty();
      }
    }
    siteSource.awaitedAddress = Optional.empty();
    siteSource.charges().add(charge);
    return Optional.of(charge);
  }

  /** Removes a closed connection from the counters. */
  void release(SiteSource siteSource, ConnectionCharge charge) {
    siteSource.charges().remove(charge);
    if (!charge.caps().isEmpty()) {
      limits.leave(charge.caps());
      clearReachedLimits(siteSource.site());
    }
    if (siteSource.source().retired && siteSource.connections() == 0) {
      limits.withdraw(siteSource);
      siteSource.site().siteSources().remove(siteSource.source(), siteSource);
    }
  }

  /** Resets the reached connection limits of a site, so that it tries again. */
  void clearReachedLimits(Site site) {
    for (SiteSource siteSource : site.siteSources().values()) {
      siteSource.full = Optional.empty();
    }
  }

  /** Leaves all queues for permits and connections, because no claims wait at the site. */
  void leavePermitQueues(Site site) {
    for (SendPermitQueue.Entry permitEntry : site.permitEntries().values()) {
      permitEntry.leave();
    }
    for (SiteSource siteSource : site.siteSources().values()) {
      limits.withdraw(siteSource);
      siteSource.full = Optional.empty();
    }
  }

  /** A claim that must leave its site, and its route. */
  record Moving(Route.ToSite route, ActiveClaim claim) {}

  /**
   * Results of a new assignment.
   *
   * @param moving claims that must leave their site
   * @param replaced sites that were replaced by others
   */
  record Changes(List<Moving> moving, List<Site> replaced) {}

  /**
   * Applies a new assignment. A site is replaced if other throttles apply to its domains. All other
   * sites keep their connections.
   */
  Changes follow(ZoneAssignment fresh) {
    plan = fresh;
    policiesByDomain.clear();
    planNumber++;
    List<Moving> moving = new ArrayList<>();
    List<Site> replaced = new ArrayList<>();
    for (Site site : List.copyOf(sites.values())) {
      if (!rebind(site)) {
        sites.remove(site.key());
        site.drain().forEach(claim -> moving.add(new Moving(site.route(), claim)));
        site.dissolved = true;
        leavePermitQueues(site);
        replaced.add(site);
        this.replaced.add(site);
      } else {
        Set<SendPermitQueue.Entry> used = new HashSet<>();
        for (SiteSource siteSource : site.siteSources().values()) {
          bind(siteSource);
          siteSource.full = Optional.empty();
          limits.withdraw(siteSource);
          if (siteSource.source().retired) {
            siteSource
                .pinned()
                .drain()
                .forEach(claim -> moving.add(new Moving(site.route(), claim)));
          } else {
            siteSource.permitEntry.ifPresent(used::add);
          }
        }
        closeAllBut(site, used);
      }
    }
    return new Changes(moving, replaced);
  }

  /**
   * Applies the settings of the assignment to a site. Returns false if its domains no longer belong
   * to one site.
   */
  private boolean rebind(Site site) {
    Map<SiteKey, ReceiverPolicy> wanted = new HashMap<>();
    Set<String> domains =
        site.domainClaims().stream().map(DomainClaims::domain).collect(Collectors.toSet());
    for (String domain : domains.isEmpty() ? Set.of(site.domain()) : domains) {
      Optional<Sender> sender = separate(site.route(), site.key().sender());
      ReceiverPolicy policy = policy(site.route(), domain, sender);
      wanted.put(SiteKey.of(site.route(), policy, site.refusedBy(), sender), policy);
    }
    if (wanted.size() > 1) {
      return false;
    }
    Map.Entry<SiteKey, ReceiverPolicy> only = wanted.entrySet().iterator().next();
    SiteKey key = only.getKey();
    if (!key.equals(site.key())) {
      // The site of one domain has its own health of sources.
      if (sites.containsKey(key) || !key.domain().equals(site.key().domain())) {
        return false;
      }
      sites.remove(site.key());
      sites.put(key, site);
    }
    site.bind(key, only.getValue(), only.getValue().settings(nodeSettings));
    return true;
  }

  private ReceiverPolicy policy(Route.ToSite route, String domain, Optional<Sender> sender) {
    if (sender.isPresent()) {
      return plan.receivers().of(domain, route.mxHosts(), sender);
    }
    if (plan.receivers().isEmpty()) {
      return ReceiverPolicy.NONE;
    }
    PolicyOfDomain known = policiesByDomain.get(domain);
    if (known == null || !known.route().equals(route.key())) {
      if (policiesByDomain.size() >= RULES_MAX) {
        policiesByDomain.clear();
      }
      known = new PolicyOfDomain(route.key(), plan.receivers().of(domain, route.mxHosts()));
      policiesByDomain.put(domain, known);
    }
    return known.policy();
  }

  private void closeAllBut(Site site, Set<SendPermitQueue.Entry> used) {
    site.permitEntries()
        .values()
        .removeIf(permitEntry -> {
          if (used.contains(permitEntry)) {
            return false;
          }
          queues.close(permitEntry);
          return true;
        });
  }
}
