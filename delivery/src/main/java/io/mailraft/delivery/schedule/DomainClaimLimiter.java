package io.mailraft.delivery.schedule;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.mailraft.config.receiver.ReceiverSettings;
import io.mailraft.config.receiver.Throttle;
import io.mailraft.delivery.ClaimDemandListener;
import io.mailraft.delivery.schedule.claim.ActiveClaim;
import io.mailraft.delivery.schedule.claim.DomainClaims;
import io.mailraft.delivery.schedule.claim.DomainLimit;
import io.mailraft.delivery.schedule.claim.LimitedDomainMemory;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.runtime.flow.Sender;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Limits the claims that a zone holds of each domain. If a site cannot accept mail fast enough,
 * most of its mail stays in the queue and does not fill the zone's window. Guarded by the zone's
 * lock.
 *
 * <p>A domain is limited while its site is held back by a cause of its own: it has no send permits,
 * it has reached a connection limit, it is paused, or its oldest claim has waited for two seconds
 * although the zone has free connections. The limit is the number of claims in progress plus those
 * that the site can use in the next two seconds. Claims above the limit return to the queue. If
 * only the zone's connections are exhausted, the zone's window is a sufficient limit. The limit is
 * removed when the site has not been held back for some seconds.
 *
 * <p>A domain is also limited, to the claims that the zone holds, while its route lookup is slow.
 * Otherwise domains whose name servers do not answer could fill the zone's window.
 *
 * <p>Limited domains need {@link LimitedDomainMemory}. Without it, the claims of a site that is
 * held back are deferred.
 *
 * <p>The limit goes to the leader, because each claim that is granted and then returned costs two
 * log entries.
 */
final class DomainClaimLimiter {
  /** Time for which a limited domain may hold claims in advance. */
  private static final double AHEAD_SECONDS = 2;

  /** Waiting time after which a claim shows that its site is slow. */
  private static final long SLOW_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** Shortest time between two updates of the limits of one site. */
  private static final long UPDATE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** Time between two reviews of a site with waiting claims. */
  static final long REVIEW_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final int RELAPSES_MAX = 4;

  /**
   * Time after which a limit of 0 is removed for a test. The domain may have another site by then.
   */
  private static final long ZERO_LIMIT_NANOS = TimeUnit.MINUTES.toNanos(5);

  /** Number of claims for a domain whose site is paused. */
  private static final int PAUSED_CLAIMS = 8;

  /** Reason for returning claims above a limit. */
  static final SmtpReply SURPLUS =
      SmtpReply.of(
          451, "4.3.2", "The receiver is throttled or slow; the delivery returns to the queue");

  /** Reason for deferring the claims of domains that cannot be limited. */
  static final SmtpReply NO_MEMORY =
      SmtpReply.of(451, "4.3.2", "Too many domains wait for slow receivers; no attempt was made");

  /** Number of domains above which a site is large for the {@link LimitedDomainMemory}. */
  private static final int SMALL_SITE_DOMAINS_MAX = 16;

  private static final int CLAIMS_MAX = 10_000;

  /**
   * Number of claims in slow route lookups from which on further ones count towards the zone's
   * window. Each lookup needs memory and up to two sockets.
   */
  private static final int SLOW_LOOKUP_CLAIMS_MAX = 2000;

  /** Number of times that the review interval doubles, up to eight seconds, if nothing changes. */
  private static final int QUIET_MAX = 3;

  private static final int SWEEP_MIN = 1024;

  /** What the limiter remembers of a site. */
  private static final class History {
    /** Last time at which a cause of its own held the site back. */
    private Optional<Long> heldBackNanos = Optional.empty();

    /** Last update of the limits of its domains. */
    private Optional<Long> updatedNanos = Optional.empty();

    /** Consecutive reviews without a change. */
    private int quietReviews;
  }

  private final String zone;
  private final ClaimDemandListener demand;
  private final ReceiverSettings receivers;
  private final LimitedDomainMemory memory;
  private final Map<String, DomainClaims> claimsByDomain = new HashMap<>();

  /** Claims of the domains that are limited because their route lookups are slow. */
  private final Multiset<DomainClaims> slowLookups = HashMultiset.create();

  private final Map<Site, History> histories = new WeakHashMap<>();
  private int sweepAt = SWEEP_MIN;
  private Optional<Integer> wanted = Optional.empty();
  private int limited;
  private long changes;

  /**
   * @param receivers settings for receivers until the routes of their domains are known
   */
  DomainClaimLimiter(
      String zone,
      ClaimDemandListener demand,
      ReceiverSettings receivers,
      LimitedDomainMemory memory) {
    this.memory = memory;
    this.receivers = receivers;
    this.zone = zone;
    this.demand = demand;
  }

  /** Reports the number of claims that the zone wants to hold, if it has changed. */
  void wants(int claims) {
    if (wanted.isEmpty() || wanted.get() != claims) {
      wanted = Optional.of(claims);
      demand.zoneDemand(zone, claims);
    }
  }

  private History history(Site site) {
    return histories.computeIfAbsent(site, _ -> new History());
  }

  /** Returns the number of limited domains. */
  int limited() {
    return limited;
  }

  /** Returns the claims of a domain; empty if the zone has held none recently. */
  Optional<DomainClaims> known(String domain, Optional<Sender> sender) {
    return Optional.ofNullable(claimsByDomain.get(key(domain, sender)));
  }

  private static String key(String domain, Optional<Sender> sender) {
    return sender.isEmpty() ? domain : domain + '\0' + sender.get().text();
  }

  /** Returns the claims of a domain. Creates the entry if necessary. */
  DomainClaims of(String domain, Optional<Sender> sender, long nowNanos) {
    DomainClaims domainClaims = claimsByDomain.get(key(domain, sender));
    if (domainClaims == null) {
      sweep();
      domainClaims = new DomainClaims(domain, sender, receivers, nowNanos);
      claimsByDomain.put(key(domain, sender), domainClaims);
    }
    return domainClaims;
  }

  /** Removes domains without claims and limit when the map has doubled since the last call. */
  private void sweep() {
    if (claimsByDomain.size() >= sweepAt) {
      claimsByDomain
          .values()
          .removeIf(domainClaims -> domainClaims.held() == 0 && !domainClaims.limit().isSet());
      sweepAt = Math.max(SWEEP_MIN, 2 * claimsByDomain.size());
    }
  }

  /** Removes the limits of all domains. */
  void freeAll(long nowNanos) {
    for (DomainClaims domainClaims : claimsByDomain.values()) {
      free(domainClaims, nowNanos);
    }
  }

  /** Removes the limits of a site's domains. */
  void free(Site site, long nowNanos) {
    site.domainClaims().forEach(domainClaims -> free(domainClaims, nowNanos));
  }

  /** Removes the limits of a site's domains whose limit is 0. */
  void freeZeroLimits(Site site, long nowNanos) {
    for (DomainClaims domainClaims : site.domainClaims()) {
      if (domainClaims.limit().isZero()) {
        free(domainClaims, nowNanos);
      }
    }
  }

  private void free(DomainClaims domainClaims, long nowNanos) {
    if (domainClaims.limit().isSet()) {
      slowLookups.setCount(domainClaims, 0);
      domainClaims.limit().remove(nowNanos);
      memory.release(domainClaims);
      limited--;
      changes++;
      demand.unlimitDomain(zone, domainClaims.domain(), domainClaims.senderText());
    }
  }

  /**
   * Limits a domain to the claims that the zone holds, because its route lookup is slow. Does
   * nothing if the domain is limited already, or if too many claims wait for slow lookups.
   */
  void onSlowLookup(DomainClaims domainClaims, long nowNanos) {
    if (!domainClaims.limit().isSet() && slowLookups.size() < SLOW_LOOKUP_CLAIMS_MAX) {
      int claims = domainClaims.held();
      limit(domainClaims, claims, false, false, nowNanos);
      if (domainClaims.limit().isSet()) {
        slowLookups.setCount(domainClaims, claims);
      }
    }
  }

  /** Removes the limit of a domain if its slow route lookup was the reason. */
  void onLookupEnded(DomainClaims domainClaims, long nowNanos) {
    if (slowLookups.contains(domainClaims)) {
      free(domainClaims, nowNanos);
    }
  }

  /** Returns the number of claims that do not count because their route lookups are slow. */
  int slowLookupClaims() {
    return slowLookups.size();
  }

  /**
   * State of a site that its claims do not show.
   *
   * @param noConnections whether this node may have no connection to the site
   * @param paused whether all sources are paused for the site
   * @param zoneFull whether the site would get another connection if the zone had one
   */
  record DomainDemand(boolean noConnections, boolean paused, boolean zoneFull) {}

  /**
   * Called when claims have arrived at a site, or when its send permits are exhausted.
   *
   * @param newClaims claims that have arrived
   * @return claims to return to the queue
   */
  List<ActiveClaim> arrived(Site site, List<ActiveClaim> newClaims, long nowNanos) {
    List<ActiveClaim> surplus = new ArrayList<>(0);
    if (history(site).updatedNanos.filter(at -> nowNanos - at < UPDATE_NANOS).isEmpty()
        && shortOfSends(site)
        && site.claims() > usable(site)) {
      history(site).heldBackNanos = Optional.of(nowNanos);
      updateLimit(site, false, nowNanos, surplus);
    }
    if (limited > 0) {
      newClaims.forEach(activeClaim -> trim(site, activeClaim.domainClaims(), surplus));
    }
    return surplus;
  }

  /**
   * Limits the domains of a site whose sources are all paused. The caller removes the waiting
   * claims.
   */
  void onAllSourcesPaused(Site site, long nowNanos) {
    history(site).heldBackNanos = Optional.of(nowNanos);
    if (!site.route().fixed()) {
      updateLimit(site, true, nowNanos, new ArrayList<>(0));
    }
  }

  /**
   * Sets the limits of a site's domains to 0 because this node may have no connection to it. The
   * caller removes the waiting claims.
   */
  void onNoConnectionShare(Site site, long nowNanos) {
    site.domainClaims()
        .forEach(domainClaims -> limit(domainClaims, 0, isLarge(site), false, nowNanos));
  }

  /**
   * Reviews the limits of a site that has, or had, waiting claims.
   *
   * @param surplus receives the claims to return to the queue
   * @return time of the next review; empty if no domain of the site has claims or a limit
   */
  Optional<Long> review(Site site, DomainDemand state, long nowNanos, List<ActiveClaim> surplus) {
    boolean slow =
        !state.zoneFull() && !site.route().fixed() && site.longestWaitNanos(nowNanos) >= SLOW_NANOS;
    boolean paused = state.paused() && !site.route().fixed();
    long changesBefore = changes;
    if (slow || paused || shortOfSends(site)) {
      history(site).heldBackNanos = Optional.of(nowNanos);
    }
    if (state.noConnections()) {
      limitToZero(site, nowNanos, surplus);
    } else if (isHeldBack(site, nowNanos)) {
      updateLimit(site, paused, nowNanos, surplus);
    } else {
      free(site, nowNanos);
    }
    forget(site, nowNanos);
    if (site.domainClaims().isEmpty() && !site.hasWaiting()) {
      return Optional.empty();
    }
    History history = history(site);
    history.quietReviews =
        changes == changesBefore && surplus.isEmpty() ? history.quietReviews + 1 : 0;
    return Optional.of(nowNanos + (REVIEW_NANOS << Math.min(history.quietReviews, QUIET_MAX)));
  }

  /**
   * Removes and returns the waiting claims whose domains got no limit in a review, although their
   * site is held back. They would fill the zone's window. A fixed next hop has the window for
   * itself.
   */
  List<ActiveClaim> takeUnlimited(Site site, long nowNanos) {
    boolean heldBack = history(site).heldBackNanos.filter(at -> at == nowNanos).isPresent();
    return heldBack
            && !site.route().fixed()
            && site.domainClaims().stream().anyMatch(one -> !one.limit().isSet())
        ? site.takeIf(claim -> !claim.domainClaims().limit().isSet())
        : List.of();
  }

  private static boolean isLarge(Site site) {
    return site.domainClaims().size() > SMALL_SITE_DOMAINS_MAX;
  }

  private void forget(Site site, long nowNanos) {
    for (DomainClaims domainClaims : site.domainClaims()) {
      if (domainClaims.held() > 0) {
        domainClaims.limit().onHeld(nowNanos);
      } else if (domainClaims.limit().isUnused(nowNanos)) {
        free(domainClaims, nowNanos);
      }
    }
    site.removeDomains(one -> one.held() == 0 && !one.limit().isSet());
  }

  private void limitToZero(Site site, long nowNanos, List<ActiveClaim> surplus) {
    for (DomainClaims domainClaims : site.domainClaims()) {
      if (domainClaims.limit().isZero()
          && nowNanos - domainClaims.limit().sinceNanos() >= ZERO_LIMIT_NANOS) {
        free(domainClaims, nowNanos);
      } else if (domainClaims.held() > 0) {
        limit(domainClaims, 0, isLarge(site), false, nowNanos);
        trim(site, domainClaims, surplus);
      }
    }
  }

  private boolean isHeldBack(Site site, long nowNanos) {
    if (history(site).heldBackNanos.isEmpty()) {
      return false;
    }
    int relapses =
        site.domainClaims().stream().mapToInt(one -> one.limit().relapses()).max().orElse(0);
    return nowNanos - history(site).heldBackNanos.get()
        < DomainLimit.CALM_NANOS << Math.min(relapses, RELAPSES_MAX);
  }

  /**
   * Returns whether waiting claims lack send permits for a reason other than the zone's own rate.
   */
  private static boolean shortOfSends(Site site) {
    if (!site.hasWaiting()) {
      return false;
    }
    for (SiteSource siteSource : site.sources()) {
      if (siteSource.limits().perSecond() < Double.POSITIVE_INFINITY && siteSource.blocked()) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns whether the site lacks send permits, and all its rates are those of the whole cluster.
   */
  private static boolean waitsForSharedRate(Site site) {
    return shortOfSends(site)
        && site.sources().stream().anyMatch(one -> one.limits().warmUp().isEmpty())
        && site.binding().stream()
            .filter(throttle -> throttle.rate().isPresent())
            .allMatch(throttle -> throttle.per() != Throttle.Scope.SOURCE);
  }

  /**
   * Returns the number of claims that the site's own throttles allow within {@link #AHEAD_SECONDS}.
   */
  private static double usable(Site site) {
    double perSecond = 0;
    boolean any = false;
    boolean bySource = site.permitEntries().size() > 1;
    for (SiteSource siteSource : site.sources()) {
      double rate = siteSource.limits().perSecond();
      perSecond = bySource ? perSecond + rate : Math.max(perSecond, rate);
      any = true;
    }
    return any ? perSecond * AHEAD_SECONDS : Double.POSITIVE_INFINITY;
  }

  /** Updates the limit of each domain of a site and removes the claims above it. */
  private void updateLimit(Site site, boolean paused, long nowNanos, List<ActiveClaim> surplus) {
    history(site).updatedNanos = Optional.of(nowNanos);
    double share = usable(site) / Math.max(1, site.domainClaims().size());
    boolean sharedRate = waitsForSharedRate(site);
    boolean unthrottled = Double.isInfinite(share);
    for (DomainClaims domainClaims : site.domainClaims()) {
      double ahead =
          paused
              ? PAUSED_CLAIMS
              : unthrottled
                  ? Math.max(
                      domainClaims.endedPerSecond(nowNanos) * AHEAD_SECONDS,
                      2.0 * site.counts().proven() / site.domainClaims().size())
                  : share;
      int claims = Math.clamp((long) Math.ceil(ahead), 1, CLAIMS_MAX);
      limit(domainClaims, domainClaims.inProgress() + claims, isLarge(site), sharedRate, nowNanos);
      trim(site, domainClaims, surplus);
    }
  }

  /**
   * Sets the limit of a domain. A domain stays without a limit if there is no memory for it, or if
   * the zone wants no claims.
   */
  private void limit(
      DomainClaims domainClaims, int claims, boolean largeSite, boolean sharedRate, long nowNanos) {
    slowLookups.setCount(domainClaims, 0);
    if (!domainClaims.limit().isSet()) {
      if (wanted.orElse(0) == 0 || !memory.reserve(domainClaims, largeSite)) {
        return;
      }
      limited++;
    }
    if (domainClaims.limit().set(claims, sharedRate, nowNanos)) {
      changes++;
      demand.limitDomain(
          zone, domainClaims.domain(), domainClaims.senderText(), claims, sharedRate);
    }
  }

  private static void trim(Site site, DomainClaims domainClaims, List<ActiveClaim> surplus) {
    if (domainClaims.limit().isSet() && domainClaims.waiting() > 0) {
      int most =
          Math.min(
              domainClaims.waiting(),
              domainClaims.held() - domainClaims.limit().claims().orElseThrow());
      if (most > 0) {
        surplus.addAll(site.takeLast(domainClaims, most));
      }
    }
  }
}
