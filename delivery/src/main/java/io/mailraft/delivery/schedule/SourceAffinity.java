package io.mailraft.delivery.schedule;

import io.mailraft.config.zone.ZonePool;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.route.Source;
import io.mailraft.delivery.route.SourcePool;
import io.mailraft.delivery.schedule.claim.ActiveClaim;
import io.mailraft.delivery.schedule.limit.SendPermitQueues;
import io.mailraft.runtime.text.AsciiCase;
import java.util.Optional;

/**
 * Assignment of claims to sources by pool hash, greylisting and warm-up. Guarded by the zone's
 * lock.
 */
final class SourceAffinity {
  private final SiteRegistry sites;
  private final SourcePool pool;
  private final SendPermitQueues queues;

  SourceAffinity(SiteRegistry sites, SourcePool pool, SendPermitQueues queues) {
    this.sites = sites;
    this.pool = pool;
    this.queues = queues;
  }

  private ZonePool.PoolHash hash() {
    return sites.plan().config().pool().hash();
  }

  private static String sender(Claim claim) {
    return AsciiCase.lower(claim.message().sender());
  }

  /** Returns the source that a claim must use if another node owns it and can get the claim. */
  Optional<String> ownerOfSource(Claim claim) {
    if (claim.others() != Claim.OtherSources.ALL) {
      return Optional.empty();
    }
    if (claim.lastSource().isPresent()) {
      String last = claim.lastSource().get();
      return pool.named(last).isPresent()
          ? Optional.empty()
          : pool.namedElsewhere(last).map(Source::text);
    }
    return switch (hash()) {
      case NONE -> Optional.empty();
      case SENDER -> pool.preferredElsewhere(sender(claim)).map(Source::text);
      case RECIPIENT_DOMAIN -> pool.preferredElsewhere(claim.domain()).map(Source::text);
    };
  }

  /** Returns whether other nodes have sources of the zone. */
  boolean otherNodesHaveSources() {
    return pool.hasElsewhere();
  }

  /** Returns whether another node may send a claim that this node cannot send. */
  boolean otherNodeMayTry(Claim claim) {
    return claim.others() != Claim.OtherSources.NONE && otherNodesHaveSources();
  }

  /** Returns the source to which a claim is pinned; empty if it may use any source. */
  Optional<SiteSource> pin(Site site, ActiveClaim activeClaim, long nowNanos) {
    if (!activeClaim.refusedSources().isEmpty()) {
      return otherSource(site, activeClaim, nowNanos);
    }
    Claim claim = activeClaim.claim();
    ZonePool.PoolHash hash = hash();
    if (pool.sources().size() <= 1
        || (hash == ZonePool.PoolHash.NONE && claim.lastSource().isEmpty())) {
      return Optional.empty();
    }
    Optional<SiteSource> last =
        claim
            .lastSource()
            .flatMap(pool::named)
            .map(source -> sites.siteSource(site, source))
            .filter(siteSource -> eligible(siteSource, nowNanos));
    if (last.isPresent()) {
      return last;
    }
    return switch (hash) {
      case NONE -> Optional.empty();
      case SENDER -> preferred(site, sender(claim), nowNanos);
      case RECIPIENT_DOMAIN -> preferred(site, claim.domain(), nowNanos);
    };
  }

  /** Returns a source from which a claim was not refused yet; empty if there is none. */
  Optional<SiteSource> otherSource(Site site, ActiveClaim activeClaim, long nowNanos) {
    return pool.sources().stream()
        .filter(source -> !activeClaim.refusedSources().contains(source))
        .map(source -> sites.siteSource(site, source))
        .filter(siteSource -> eligible(siteSource, nowNanos))
        .findFirst();
  }

  private Optional<SiteSource> preferred(Site site, String key, long nowNanos) {
    for (Source source : pool.ranked(key)) {
      SiteSource siteSource = sites.siteSource(site, source);
      if (eligible(siteSource, nowNanos)) {
        return Optional.of(siteSource);
      }
    }
    return Optional.empty();
  }

  /**
   * Returns whether claims can be pinned to a source: it is usable and has sends left for the day.
   */
  boolean eligible(SiteSource siteSource, long nowNanos) {
    return siteSource.usable(nowNanos) && !dailySendsExhausted(siteSource);
  }

  /** Returns whether the warm-up of a source has no sends left for the day. */
  private boolean dailySendsExhausted(SiteSource siteSource) {
    return siteSource.siteLimits.warmUp().filter(queues::spent).isPresent();
  }

  /** Returns whether every usable source has exhausted its warm-up for the day. */
  boolean warmUpExhausted(Site site, long nowNanos) {
    boolean any = false;
    for (Source source : pool.sources()) {
      SiteSource siteSource = sites.siteSource(site, source);
      if (siteSource.usable(nowNanos)) {
        if (!dailySendsExhausted(siteSource)) {
          return false;
        }
        any = true;
      }
    }
    return any;
  }
}
