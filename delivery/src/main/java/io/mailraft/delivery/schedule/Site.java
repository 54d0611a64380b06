package io.mailraft.delivery.schedule;

import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.config.receiver.ReceiverSettings;
import io.mailraft.config.receiver.Throttle;
import io.mailraft.config.value.TlsLevel;
import io.mailraft.config.zone.ZoneSecurity;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.route.Route;
import io.mailraft.delivery.route.Source;
import io.mailraft.delivery.schedule.claim.ActiveClaim;
import io.mailraft.delivery.schedule.claim.ClaimQueue;
import io.mailraft.delivery.schedule.claim.DomainClaims;
import io.mailraft.delivery.schedule.counter.ConnectionCounts;
import io.mailraft.delivery.schedule.counter.TrafficMeter;
import io.mailraft.delivery.schedule.limit.SendPermitQueue;
import io.mailraft.delivery.schedule.limit.SendPermitQueues;
import io.mailraft.delivery.smtp.ConnectionAttempt;
import io.mailraft.delivery.smtp.RefusingHost;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.runtime.flow.Priority;
import io.mailraft.runtime.flow.Sender;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * State of one site in one zone: its waiting claims, sources and connections. Guarded by the zone's
 * lock.
 */
final class Site {
  /** Receives events of limits that several sites share. Called without locks. */
  interface Listener {
    /** Called when a connection limit may have room for a connection from this source. */
    void onRoomForConnection(SiteSource siteSource);

    /** Called when another site waits for a connection limit under which this connection counts. */
    void onConnectionWanted(PooledConnection pooled);

    /** Called when send permits for the site may be available. */
    void onSendsGranted(Site site);
  }

  /**
   * A time in which no connection is opened.
   *
   * @param untilNanos end, by the monotonic clock
   * @param whole whether the hold also applies if the site has no connection
   * @param reason why the last connection attempt failed
   */
  record Hold(long untilNanos, boolean whole, SmtpReply reason) {}

  /**
   * What the assignment says about a site.
   *
   * @param binding throttles of the site as a whole; those of one of its hosts can differ
   * @param warmUpReceiver receiver at which warm-ups count the mail
   */
  record Rules(
      List<Throttle> binding, String warmUpReceiver, DomainClaims.Destination destination) {}

  private static final int TENANTS_NAMED_MAX = 4;
  private static final int METERS_MAX = 100;

  private final Listener listener;
  private final SequencedMap<Sender, TrafficMeter> senderTraffic = new LinkedHashMap<>(2);
  private final SequencedMap<String, TrafficMeter> domainTraffic = new LinkedHashMap<>(2);
  private final String name;
  private final ClaimQueue shared = new ClaimQueue();
  private final Map<Source, SiteSource> bySource = new HashMap<>(2);

  /** A decision can add a source while its caller iterates over them. */
  private final List<SiteSource> sources = new CopyOnWriteArrayList<>();

  private final ConnectionCounts counts = new ConnectionCounts();

  private final Map<List<String>, SendPermitQueue.Entry> permitEntries = new LinkedHashMap<>(2);
  private final Set<DomainClaims> domainClaims = new LinkedHashSet<>();
  private final TrafficMeter traffic;
  private String domain;
  private SiteKey key;
  private Route.ToSite route;
  private Rules rules;
  private String expectedHost;

  /** Consecutive connection attempts that reached no host. */
  private int misses;

  private Optional<Hold> hold = Optional.empty();

  /** The last source for whose address family the site had no address. */
  private Optional<SiteSource> unsuited = Optional.empty();

  /** Time since which this node waits for any answer of the hosts; empty if it waits for none. */
  private Optional<Long> silentSinceNanos = Optional.empty();

  /**
   * @param domain a domain of the site
   */
  Site(
      Listener listener,
      SiteKey key,
      Route.ToSite route,
      String domain,
      Rules rules,
      TrafficMeter traffic) {
    this.traffic = traffic;
    this.listener = listener;
    this.key = key;
    this.route = route;
    this.domain = domain;
    this.rules = rules;
    this.name = route.siteName();
    this.expectedHost = route.hosts().getFirst().name();
  }

  /** Returns the host that is not used because it refused these recipients. */
  Optional<RefusingHost> refusedBy() {
    return key.refusedBy();
  }

  /** Returns the name under which the health of sources is cached. */
  String standingName() {
    // A failure under a strict TLS policy, or of a login, must not stop other mail to these hosts.
    TlsLevel tls = settings().get(ReceiverKey.TLS);
    String tlsPolicy =
        name
            + route.tls().suffix()
            + (route.security().equals(ZoneSecurity.DEFAULT) ? "" : " " + route.security())
            + (tls == TlsLevel.OPPORTUNISTIC ? "" : " with tls " + tls);
    return refusedBy().map(host -> tlsPolicy + " without " + host).orElse(tlsPolicy)
        + suffix(key.domain());
  }

  /** Returns the end of the {@link #standingName} of a site for one domain. */
  static String suffix(Optional<String> domain) {
    return domain.map(one -> " for " + one).orElse("");
  }

  /** Returns whether the site has no mail for other domains now. */
  boolean hasOneDomain() {
    return domainClaims.size() <= 1;
  }

  Listener listener() {
    return listener;
  }

  SiteKey key() {
    return key;
  }

  /** Returns the name of the site in counters. */
  String name() {
    return name;
  }

  Route.ToSite route() {
    return route;
  }

  void route(Route.ToSite fresh) {
    route = fresh;
  }

  List<Throttle> binding() {
    return rules.binding();
  }

  String warmUpReceiver() {
    return rules.warmUpReceiver();
  }

  DomainClaims.Destination destination() {
    return rules.destination();
  }

  ReceiverSettings settings() {
    return destination().settings();
  }

  /** Returns a domain to which the throttles and settings of the site apply. */
  String domain() {
    return domain;
  }

  /** Replaces the throttles and settings. */
  void bind(SiteKey freshKey, Rules fresh) {
    key = freshKey;
    rules = fresh;
    domain = domainClaims.isEmpty() ? domain : domainClaims.iterator().next().domain();
    domainClaims.forEach(claims -> claims.destination(destination()));
  }

  /**
   * Returns the host of the last connection attempt, at first the most preferred one. Further
   * connections wait for the limits of this host.
   */
  String expectedHost() {
    return expectedHost;
  }

  void expectedHost(String host) {
    expectedHost = host;
  }

  /** Returns the mail of the last seconds, including that of domains with a site of their own. */
  TrafficMeter traffic() {
    return traffic;
  }

  /** Returns the waiting claims that may use any source. */
  ClaimQueue shared() {
    return shared;
  }

  /** Returns the sources that have state at the site; see {@link SiteSources}. */
  List<SiteSource> sources() {
    return Collections.unmodifiableList(sources);
  }

  Optional<SiteSource> source(Source source) {
    return Optional.ofNullable(bySource.get(source));
  }

  void add(SiteSource siteSource) {
    bySource.put(siteSource.source(), siteSource);
    sources.add(siteSource);
  }

  void remove(SiteSource siteSource) {
    bySource.remove(siteSource.source());
    sources.remove(siteSource);
  }

  /** Forgets the connection limits that were reached, so that the site tries again. */
  void clearReachedLimits() {
    sources.forEach(SiteSource::clearReachedLimit);
  }

  /** Returns the queue entries for send permits. */
  Collection<SendPermitQueue.Entry> permitEntries() {
    return Collections.unmodifiableCollection(permitEntries.values());
  }

  /** Returns the entry for some counters. Creates the entry if necessary. */
  SendPermitQueue.Entry permitEntry(List<String> counters, SendPermitQueues queues) {
    return permitEntries.computeIfAbsent(
        counters, _ -> queues.permitEntry(counters, () -> listener.onSendsGranted(this)));
  }

  /** Removes and returns the entries that match. */
  List<SendPermitQueue.Entry> removePermitEntries(Predicate<SendPermitQueue.Entry> condition) {
    List<SendPermitQueue.Entry> removed = new ArrayList<>(0);
    permitEntries.values().removeIf(entry -> condition.test(entry) && removed.add(entry));
    return removed;
  }

  /** Returns the domains whose claims use this site. */
  Set<DomainClaims> domainClaims() {
    return Collections.unmodifiableSet(domainClaims);
  }

  void add(DomainClaims claims) {
    claims.destination(destination());
    domainClaims.add(claims);
  }

  void removeDomains(Predicate<DomainClaims> condition) {
    domainClaims.removeIf(condition);
  }

  ConnectionCounts counts() {
    return counts;
  }

  Stream<PooledConnection> connections() {
    return sources.stream().flatMap(source -> source.connections().stream());
  }

  boolean hasWaiting() {
    return !shared.isEmpty() || messages() > 0;
  }

  /** Moves a message of another sender to the front. Returns false if none waits. */
  boolean preferOtherSender(String sender) {
    return shared.preferOtherSender(sender)
        || sources.stream().anyMatch(siteSource -> siteSource.pinned().preferOtherSender(sender));
  }

  /** Returns the number of messages with waiting claims. */
  int messages() {
    int messages = shared.messages();
    for (SiteSource siteSource : sources) {
      messages += siteSource.pinned().messages();
    }
    return messages;
  }

  /** Returns the number of waiting claims. */
  int claims() {
    int claims = shared.claims();
    for (SiteSource siteSource : sources) {
      claims += siteSource.pinned().claims();
    }
    return claims;
  }

  /** Waits for send permits. */
  void awaitPermits(SendPermitQueue.Entry permitEntry) {
    permitEntry.await(claims(permitEntry), nextClaims());
  }

  /**
   * Returns the next claim of each of the next tenants. The site waits for connections and permits
   * in the name of each of them, so that a single message does not have to wait behind all sites of
   * a campaign.
   */
  List<Claim> nextClaims() {
    List<Claim> next = new ArrayList<>(1);
    shared.addHeads(TENANTS_NAMED_MAX, next);
    sources.forEach(siteSource -> siteSource.pinned().addHeads(TENANTS_NAMED_MAX, next));
    return next;
  }

  Priority highestPriority() {
    return nextClaims().stream()
        .map(claim -> claim.flow().priority())
        .min(Comparator.naturalOrder())
        .orElse(Priority.NORMAL);
  }

  /** Returns the progress of the connections that are being opened. */
  Stream<ConnectionAttempt.Progress> attempts() {
    return sources.stream().flatMap(SiteSource::attempts);
  }

  /** Returns the mail of a sender to the site since the first refusal that has named the sender. */
  TrafficMeter trafficOf(Sender sender, long nowNanos) {
    return key.sender().isPresent() ? traffic : meter(senderTraffic, sender, nowNanos);
  }

  /**
   * Returns the mail for a domain. If the site has several, it is measured since the first refusal
   * of the domain.
   */
  TrafficMeter trafficTo(String recipientDomain, long nowNanos) {
    return hasOneDomain() && key.domain().isEmpty()
        ? traffic
        : meter(domainTraffic, recipientDomain, nowNanos);
  }

  private static <K> TrafficMeter meter(
      SequencedMap<K, TrafficMeter> meters, K key, long nowNanos) {
    if (meters.size() >= METERS_MAX && !meters.containsKey(key)) {
      meters.pollFirstEntry();
    }
    return meters.computeIfAbsent(key, _ -> new TrafficMeter(nowNanos));
  }

  /** Counts the recipients of a transaction that begins. */
  void onSent(List<ActiveClaim> recipients, long nowNanos) {
    traffic.onSent(recipients.size(), nowNanos);
    if (!senderTraffic.isEmpty()) {
      TrafficMeter ofSender = senderTraffic.get(recipients.getFirst().claim().flow().sender());
      if (ofSender != null) {
        ofSender.onSent(recipients.size(), nowNanos);
      }
    }
    for (ActiveClaim recipient : recipients) {
      TrafficMeter ofDomain = domainTraffic.get(recipient.claim().domain());
      if (ofDomain != null) {
        ofDomain.onSent(1, nowNanos);
      }
    }
  }

  /** Returns the number of claims that wait for the permits of one queue entry. */
  private int claims(SendPermitQueue.Entry permitEntry) {
    if (permitEntries.size() <= 1) {
      return claims();
    }
    int claims = (shared.claims() + permitEntries.size() - 1) / permitEntries.size();
    for (SiteSource siteSource : sources) {
      if (siteSource.permitEntry().filter(one -> one == permitEntry).isPresent()) {
        claims += siteSource.pinned().claims();
      }
    }
    return claims;
  }

  /** Returns the claim that waits longest; empty if none waits. */
  Optional<ActiveClaim> first() {
    Optional<ActiveClaim> first = shared.isEmpty() ? Optional.empty() : Optional.of(shared.first());
    for (SiteSource siteSource : sources) {
      if (!siteSource.pinned().isEmpty()) {
        ActiveClaim other = siteSource.pinned().first();
        if (first.isEmpty() || other.sinceNanos() - first.get().sinceNanos() < 0) {
          first = Optional.of(other);
        }
      }
    }
    return first;
  }

  /**
   * Returns the queue with the next work of a connection from this source: the one whose next claim
   * has the higher priority, or else is older.
   */
  ClaimQueue next(SiteSource siteSource) {
    ClaimQueue pinned = siteSource.pinned();
    if (pinned.isEmpty()) {
      return shared;
    }
    if (shared.isEmpty()) {
      return pinned;
    }
    ActiveClaim one = pinned.next();
    ActiveClaim other = shared.next();
    int order = one.claim().flow().priority().compareTo(other.claim().flow().priority());
    return order < 0 || (order == 0 && one.sinceNanos() - other.sinceNanos() <= 0)
        ? pinned
        : shared;
  }

  private List<ActiveClaim> take(Function<ClaimQueue, List<ActiveClaim>> fromQueue) {
    List<ActiveClaim> taken = new ArrayList<>(fromQueue.apply(shared));
    sources.forEach(siteSource -> taken.addAll(fromQueue.apply(siteSource.pinned())));
    return taken;
  }

  /** Removes and returns all waiting claims. */
  List<ActiveClaim> drain() {
    return take(ClaimQueue::drain);
  }

  /** Removes and returns the claims that were taken at or before a time of the monotonic clock. */
  List<ActiveClaim> takeUntil(long nanos) {
    return take(queue -> queue.takeUntil(nanos));
  }

  /** Removes and returns the waiting claims that match. */
  List<ActiveClaim> takeIf(Predicate<ActiveClaim> condition) {
    return take(queue -> queue.takeIf(condition));
  }

  /**
   * Removes and returns the waiting claims of a domain that would be sent last, up to a maximum
   * number.
   */
  List<ActiveClaim> takeLast(DomainClaims domain, int most) {
    List<ActiveClaim> taken = new ArrayList<>(shared.takeLast(domain, most));
    for (SiteSource siteSource : sources) {
      taken.addAll(siteSource.pinned().takeLast(domain, most - taken.size()));
    }
    return taken;
  }

  /** Returns the hold that prevents further connections now; empty if there is none. */
  Optional<Hold> held(long nowNanos) {
    if (hold.isPresent() && nowNanos - hold.get().untilNanos() >= 0) {
      hold = Optional.empty();
    }
    return hold.filter(one -> one.whole() || counts.all() > 0);
  }

  void hold(Hold fresh) {
    hold = Optional.of(fresh);
  }

  Optional<Long> holdEndNanos(long nowNanos) {
    return hold.map(Hold::untilNanos).filter(end -> end - nowNanos > 0);
  }

  /** Lets the site and its sources connect again at once. */
  void endHold(long nowNanos) {
    hold = Optional.empty();
    sources.forEach(source -> source.holdUntil(nowNanos));
  }

  /** Counts an attempt that has reached no host, and returns the number of those in a row. */
  int onMiss() {
    return ++misses;
  }

  void forgetMisses() {
    misses = 0;
  }

  void onUnsuited(SiteSource source) {
    unsuited = Optional.of(source);
  }

  /** Returns whether a source is known to be useless, because another of its family is paused. */
  boolean lacksFamilyOf(Source source, long nowNanos) {
    return unsuited.isPresent()
        && unsuited.get().source().hasFamilyOf(source)
        && unsuited.get().health().activePause(nowNanos).isPresent();
  }

  void onConnected() {
    misses = 0;
    hold = Optional.empty();
  }

  /** Called when this node begins to wait for a host. */
  void onWaitingForHost(long nowNanos) {
    silentSinceNanos = Optional.of(silentSinceNanos.orElse(nowNanos));
  }

  /** Ends the silence if this node no longer waits for a host. */
  void endWaitingForHost(long nowNanos) {
    silentSinceNanos =
        silentSinceNanos.filter(_ -> counts.busy() > 0 || held(nowNanos).isPresent());
  }

  /** Called when a host has answered. */
  void onAnswer(long nowNanos) {
    silentSinceNanos = Optional.of(nowNanos).filter(_ -> counts.busy() > 0);
  }

  /** Returns for how long this node has waited for any answer; empty if it waits for none. */
  Optional<Long> silentNanos(long nowNanos) {
    return silentSinceNanos.map(since -> nowNanos - since);
  }

  /** Returns for how long the oldest claim has waited; 0 if none waits. */
  long longestWaitNanos(long nowNanos) {
    return first().map(claim -> nowNanos - claim.sinceNanos()).orElse(0L);
  }
}
