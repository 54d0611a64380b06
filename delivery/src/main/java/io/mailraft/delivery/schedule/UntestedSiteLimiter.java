package io.mailraft.delivery.schedule;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.schedule.limit.ConnectionCharge;
import io.mailraft.runtime.flow.FairQueue;
import io.mailraft.runtime.flow.Flow;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;

/**
 * Reserve of a zone's connections that silent hosts cannot take. Guarded by the zone's lock.
 *
 * <p>Connections to sites without a recent transaction leave an eighth of the limit free. The
 * reserve is for other sites, and for senders that have no such connection yet (I15).
 */
final class UntestedSiteLimiter {
  private static final int RESERVE_DIVISOR = 8;
  private static final int SENDERS_CHECKED_MAX = 8;
  private static final long SILENT_NANOS = TimeUnit.SECONDS.toNanos(5);

  private record Use(List<Flow> flows, long sinceNanos) {}

  private final FairQueue<Site> waiting = new FairQueue<>();
  private final SequencedMap<ConnectionCharge, Use> uses = new LinkedHashMap<>();
  private final Multiset<Flow> flows = HashMultiset.create();

  /** Returns whether a connection to an untested site may be opened. */
  boolean hasRoom(Site site, int zoneConnectionsMax) {
    return uses.size() < max(zoneConnectionsMax)
        || site.nextClaims().stream().anyMatch(claim -> !flows.contains(claim.flow()));
  }

  static int max(int zoneConnectionsMax) {
    return Math.max(1, zoneConnectionsMax - Math.ceilDiv(zoneConnectionsMax, RESERVE_DIVISOR));
  }

  /** Returns the sites that wait for room. */
  FairQueue<Site> waiting() {
    return waiting;
  }

  /** Returns the first waiting site that has room now. */
  Optional<Site> next(int zoneConnectionsMax) {
    return waiting.isEmpty()
        ? Optional.empty()
        : waiting.heads(SENDERS_CHECKED_MAX).stream()
            .filter(site -> hasRoom(site, zoneConnectionsMax))
            .findFirst();
  }

  /** Returns whether all counted connections have waited for their hosts for seconds. */
  boolean isBlocked(long nowNanos) {
    return !uses.isEmpty() && nowNanos - uses.lastEntry().getValue().sinceNanos() >= SILENT_NANOS;
  }

  void add(ConnectionCharge charge, Site site, long nowNanos) {
    Use use = new Use(site.nextClaims().stream().map(Claim::flow).toList(), nowNanos);
    uses.put(charge, use);
    flows.addAll(use.flows());
  }

  /** Removes a connection that has completed a transaction, is idle or is closed. */
  void remove(ConnectionCharge charge) {
    Use use = uses.remove(charge);
    if (use != null) {
      use.flows().forEach(flows::remove);
    }
  }
}
