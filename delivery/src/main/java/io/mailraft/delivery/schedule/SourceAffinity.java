package io.mailraft.delivery.schedule;

import io.mailraft.config.zone.ZonePool;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.route.Source;
import io.mailraft.delivery.route.SourcePool;
import io.mailraft.delivery.schedule.claim.ActiveClaim;
import io.mailraft.runtime.text.AsciiCase;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Assignment of claims to sources by pool hash, greylisting and warm-up. Guarded by the zone's
 * lock.
 */
final class SourceAffinity {
  private final ZonePlan plan;
  private final SourcePool pool;
  private final SiteSources sources;

  SourceAffinity(ZonePlan plan, SiteSources sources) {
    this.plan = plan;
    this.pool = plan.pool();
    this.sources = sources;
  }

  private ZonePool.PoolHash hash() {
    return plan.config().pool().hash();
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
  Optional<SiteSource> pin(Site site, ActiveClaim activeClaim) {
    if (!activeClaim.refusedSources().isEmpty()) {
      return otherSource(site, activeClaim);
    }
    Claim claim = activeClaim.claim();
    ZonePool.PoolHash hash = hash();
    if (pool.sources().size() <= 1
        || (hash == ZonePool.PoolHash.NONE && claim.lastSource().isEmpty())) {
      return Optional.empty();
    }
    Predicate<Source> eligible = source -> sources.eligible(site, source);
    Optional<String> key =
        switch (hash) {
          case NONE -> Optional.empty();
          case SENDER -> Optional.of(sender(claim));
          case RECIPIENT_DOMAIN -> Optional.of(claim.domain());
        };
    return claim
        .lastSource()
        .flatMap(pool::named)
        .filter(eligible)
        .or(() -> key.flatMap(one -> pool.preferred(one, eligible)))
        .map(source -> sources.of(site, source));
  }

  /** Returns the next source in turn from which a claim was not refused; empty if there is none. */
  Optional<SiteSource> otherSource(Site site, ActiveClaim activeClaim) {
    Predicate<Source> untried = source -> !activeClaim.refusedSources().contains(source);
    return pool.rotations().stream()
        .map(rotation -> rotation.at(site.destination().receiver()))
        .flatMap(credits -> credits.next(1, untried, one -> sources.eligible(site, one)).stream())
        .findFirst()
        .map(source -> sources.of(site, source));
  }
}
