package io.mailraft.delivery.schedule;

import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.config.receiver.ReceiverPolicy;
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
import io.mailraft.delivery.schedule.limit.SendPermitQueue;
import io.mailraft.delivery.smtp.ConnectionAttempt;
import io.mailraft.delivery.smtp.RefusingHost;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.runtime.flow.Priority;
import io.mailraft.runtime.flow.Sender;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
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

  private static final int TENANTS_NAMED_MAX = 4;
  private static final int METERS_MAX = 100;

  private final Listener listener;
  private final SequencedMap<Sender, TrafficMeter> senderTraffic = new LinkedHashMap<>(2);
  private final SequencedMap<String, TrafficMeter> domainTraffic = new LinkedHashMap<>(2);
  private final String name;
  private final ClaimQueue shared = new ClaimQueue();
  private final Map<Source, SiteSource> siteSources = new LinkedHashMap<>(2);
  private final Map<List<String>, SendPermitQueue.Entry> permitEntries = new HashMap<>(2);
  private final Set<DomainClaims> domainClaims = new LinkedHashSet<>();
  private final Optional<RefusingHost> refusedBy;
  private String domain;
  private SiteKey key;
  private Route.ToSite route;
  private ReceiverPolicy policy;
  private ReceiverSettings settings;

  /** Name of the site in the statistics. */
  String receiver = "";

  /** Number of the assignment for which {@link #receiver} was computed. */
  int receiverPlanNumber = -1;

  /** Mail to the site in the last seconds, including that of domains with a site of their own. */
  final TrafficMeter traffic;

  /**
   * The host of the last connection attempt, at first the most preferred one. Further connections
   * wait for the limits of this host.
   */
  String expectedHost;

  /** Connections being opened. */
  int opening;

  /** Connections that were idle, and will take a message when their event loop gets to them. */
  int activated;

  /** Open connections that do not close. */
  int connected;

  /** Number of {@link #connected} connections with TLS. */
  int encrypted;

  /** Number of {@link #connected} connections on which the host has answered MAIL. */
  int proven;

  /** Number of {@link #connected} connections on which a transaction is over. */
  int completed;

  /** Number of {@link #connected} connections that accept no more work. */
  int leaving;

  /** Consecutive connection attempts that reached no host. */
  int misses;

  /** Whether the site is in the queue of the {@link ConnectionScheduler}. */
  boolean queued;

  /** Whether another site has replaced this one, so that its connections close. */
  boolean dissolved;

  /** Time in which no further connection is opened, with the reason; empty if there is none. */
  Optional<Hold> hold = Optional.empty();

  /** Time since which this node waits for any answer of the hosts; empty if it waits for none. */
  Optional<Long> silentSinceNanos = Optional.empty();

  /** Time of the next review. */
  Optional<Long> reviewNanos = Optional.empty();

  /** Last time at which a cause of its own held the site back. */
  Optional<Long> heldBackNanos = Optional.empty();

  /** Consecutive reviews without a change. */
  int quietReviews;

  /** Last update of the claim limits of its domains. */
  Optional<Long> limitsUpdatedNanos = Optional.empty();

  /**
   * @param domain a domain of the site
   * @param policy settings of the cluster document
   * @param settings the same settings, completed by those of the node
   */
  Site(
      Listener listener,
      SiteKey key,
      Route.ToSite route,
      String domain,
      ReceiverPolicy policy,
      ReceiverSettings settings,
      TrafficMeter traffic) {
    this.traffic = traffic;
    this.refusedBy = key.refusedBy();
    this.listener = listener;
    this.key = key;
    this.route = route;
    this.domain = domain;
    this.policy = policy;
    this.settings = settings;
    this.name = route.siteName();
    this.expectedHost = route.hosts().getFirst().name();
  }

  /**
   * Returns the same site without one host, for recipients that this host refused. Throttles are
   * shared with this site; connections and paused sources are separate.
   */
  Site without(RefusingHost host, long nowNanos) {
    SiteKey other = SiteKey.of(route, policy, Optional.of(host), key.sender());
    return new Site(listener, other, route, domain, policy, settings, new TrafficMeter(nowNanos));
  }

  /** Returns the host that is not used because it refused these recipients. */
  Optional<RefusingHost> refusedBy() {
    return refusedBy;
  }

  /** Returns the name under which the health of sources is cached. */
  String standingName() {
    // A failure under a strict TLS policy, or of a login, must not stop other mail to these hosts.
    TlsLevel tls = settings.get(ReceiverKey.TLS);
    String tlsPolicy =
        name
            + route.tls().suffix()
            + (route.security().equals(ZoneSecurity.DEFAULT) ? "" : " " + route.security())
            + (tls == TlsLevel.OPPORTUNISTIC ? "" : " with tls " + tls);
    return refusedBy.map(host -> tlsPolicy + " without " + host).orElse(tlsPolicy)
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

  /** Returns the throttles of the site as a whole. Those of one of its hosts can differ. */
  List<Throttle> binding() {
    return policy.limits();
  }

  /** Returns the zone in which the mail continues because of an automatic action. */
  Optional<String> nextZone() {
    return policy.nextZone();
  }

  /** Returns the settings for the receivers of the site. */
  ReceiverSettings settings() {
    return settings;
  }

  /** Returns a domain to which the throttles and settings of the site apply. */
  String domain() {
    return domain;
  }

  /** Replaces the throttles and settings. */
  void bind(SiteKey freshKey, ReceiverPolicy newPolicy, ReceiverSettings freshSettings) {
    key = freshKey;
    if (!domainClaims.isEmpty()) {
      domain = domainClaims.iterator().next().domain();
    }
    policy = newPolicy;
    settings = freshSettings;
    for (DomainClaims claims : domainClaims) {
      claims.settings = freshSettings;
      claims.nextZone = newPolicy.nextZone();
    }
  }

  /** Returns the waiting claims that may use any source. */
  ClaimQueue shared() {
    return shared;
  }

  Map<Source, SiteSource> siteSources() {
    return siteSources;
  }

  /** Returns the queue entries for send permits, by counters. */
  Map<List<String>, SendPermitQueue.Entry> permitEntries() {
    return permitEntries;
  }

  /** Returns the domains whose claims use this site. */
  Set<DomainClaims> domainClaims() {
    return domainClaims;
  }

  int connections() {
    return opening + connected;
  }

  /** Returns the number of connections that are about to take a waiting message. */
  int taking() {
    return opening + activated;
  }

  /** Returns the number of connections that are not idle. */
  int busy() {
    int busy = connections();
    for (SiteSource siteSource : siteSources.values()) {
      busy -= siteSource.idle().size();
    }
    return busy;
  }

  /**
   * Returns the number of connections that have not shown yet that the site works. Idle connections
   * do not count, because they have completed their work.
   */
  int unproven() {
    int unproven = connections() - proven;
    for (SiteSource siteSource : siteSources.values()) {
      for (PooledConnection pooled : siteSource.idle()) {
        unproven -= pooled.proven ? 0 : 1;
      }
    }
    return unproven;
  }

  boolean hasWaiting() {
    if (!shared.isEmpty()) {
      return true;
    }
    for (SiteSource siteSource : siteSources.values()) {
      if (!siteSource.pinned().isEmpty()) {
        return true;
      }
    }
    return false;
  }

  /** Moves a message of another sender to the front. Returns false if none waits. */
  boolean preferOtherSender(String sender) {
    return shared.preferOtherSender(sender)
        || siteSources.values().stream()
            .anyMatch(siteSource -> siteSource.pinned().preferOtherSender(sender));
  }

  /** Returns the number of messages with waiting claims. */
  int messages() {
    int messages = shared.messages();
    for (SiteSource siteSource : siteSources.values()) {
      messages += siteSource.pinned().messages();
    }
    return messages;
  }

  /** Returns the number of waiting claims. */
  int claims() {
    int claims = shared.claims();
    for (SiteSource siteSource : siteSources.values()) {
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
    siteSources
        .values()
        .forEach(siteSource -> siteSource.pinned().addHeads(TENANTS_NAMED_MAX, next));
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
    return siteSources.values().stream()
        .flatMap(source -> source.attempts().stream())
        .map(ConnectionAttempt::progress);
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
    for (SiteSource siteSource : siteSources.values()) {
      if (siteSource.permitEntry.filter(one -> one == permitEntry).isPresent()) {
        claims += siteSource.pinned().claims();
      }
    }
    return claims;
  }

  /** Returns the claim that waits longest; empty if none waits. */
  Optional<ActiveClaim> first() {
    Optional<ActiveClaim> first = shared.isEmpty() ? Optional.empty() : Optional.of(shared.first());
    for (SiteSource siteSource : siteSources.values()) {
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

  /** Removes and returns all waiting claims. */
  List<ActiveClaim> drain() {
    List<ActiveClaim> all = new ArrayList<>(shared.drain());
    siteSources.values().forEach(siteSource -> all.addAll(siteSource.pinned().drain()));
    return all;
  }

  /** Removes and returns the claims that were taken at or before a time of the monotonic clock. */
  List<ActiveClaim> takeUntil(long nanos) {
    List<ActiveClaim> taken = new ArrayList<>(shared.takeUntil(nanos));
    siteSources.values().forEach(siteSource -> taken.addAll(siteSource.pinned().takeUntil(nanos)));
    return taken;
  }

  /** Removes and returns the waiting claims that match. */
  List<ActiveClaim> takeIf(Predicate<ActiveClaim> condition) {
    List<ActiveClaim> taken = new ArrayList<>(shared.takeIf(condition));
    siteSources.values().forEach(siteSource -> taken.addAll(siteSource.pinned().takeIf(condition)));
    return taken;
  }

  /**
   * Removes and returns the waiting claims of a domain that would be sent last, up to a maximum
   * number.
   */
  List<ActiveClaim> takeLast(DomainClaims domain, int most) {
    List<ActiveClaim> taken = new ArrayList<>(shared.takeLast(domain, most));
    for (SiteSource siteSource : siteSources.values()) {
      taken.addAll(siteSource.pinned().takeLast(domain, most - taken.size()));
    }
    return taken;
  }

  /** Returns the hold that prevents further connections now; empty if there is none. */
  Optional<Hold> held(long nowNanos) {
    if (hold.isPresent() && nowNanos - hold.get().untilNanos() >= 0) {
      hold = Optional.empty();
    }
    return hold.filter(one -> one.whole() || connections() > 0);
  }
}
