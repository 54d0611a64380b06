package io.mailraft.queue.shard.claim;

import io.mailraft.api.link.DomainLimit;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.runtime.flow.Priority;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Claims of one node, as seen by the leader of a shard: its session, the claims that it requests,
 * and the claims that it holds. Guarded by the lock of the {@code ClaimScheduler}.
 *
 * <p>Claims and proposed claims are counted under any epoch. Each counts for one limit: that of its
 * sender, its domain or its zone. Claims of limited lanes do not count towards the maximum of their
 * zone. Otherwise mail that cannot be sent at the moment would block mail that can.
 */
public final class NodeClaims {
  /**
   * Highest limit with {@link #headroom}. Under a higher one, claims end often. Urgent mail then
   * follows the room, so that it does not use up the permits of one node.
   */
  private static final int SMALL_LIMIT = 2;

  public Optional<ClaimSession> session = Optional.empty();
  public long ticket;
  public long epoch;

  private Map<String, Integer> wanted = Map.of();
  private final Map<LimitScope, Integer> limits = new HashMap<>();

  /** Limited scopes whose claims wait for a rate of the whole cluster. */
  private final Set<LimitScope> sharedRates = new HashSet<>();

  /** Number of claims by scope. That of a domain is without the claims of senders with a limit. */
  private final Map<LimitScope, Integer> held = new HashMap<>();

  /** Number of claims by domain, with those of all senders. */
  private final Map<LimitScope, Integer> heldByDomain = new HashMap<>();

  /** Claims with the priority high, by domain. */
  private final Map<LimitScope, Integer> urgent = new HashMap<>();

  private int senderLimits;

  /** Number of claims by zone, without limited lanes. */
  private final Map<String, Integer> unlimited = new HashMap<>();

  /**
   * Sets the maximum number of claims by zone. Returns whether the node now takes claims of a zone
   * of which it took none before.
   */
  public boolean setWanted(Map<String, Integer> next) {
    Map<String, Integer> before = wanted;
    wanted = Map.copyOf(next);
    return next.keySet().stream()
        .anyMatch(zone -> takes(zone) && before.getOrDefault(zone, 0) <= 0);
  }

  /**
   * Returns whether the node takes claims of a zone. It takes none of zones that it does not serve.
   */
  public boolean takes(String zone) {
    return wanted.getOrDefault(zone, 0) > 0;
  }

  /** Updates the limits of lanes. */
  public void updateLimits(List<DomainLimit> changes) {
    for (DomainLimit change : changes) {
      LimitScope scope = LimitScope.of(change);
      if (change.getSharedRate()) {
        sharedRates.add(scope);
      } else {
        sharedRates.remove(scope);
      }
      if (change.getFree()) {
        free(scope);
      } else if (limits.put(scope, change.getClaims()) == null) {
        senderLimits += scope.sender().isEmpty() ? 0 : 1;
        addAbove(scope, -held(scope));
      }
    }
  }

  private void free(LimitScope scope) {
    if (limits.remove(scope) != null) {
      senderLimits -= scope.sender().isEmpty() ? 0 : 1;
      addAbove(scope, held(scope));
    }
  }

  public void clearLimits() {
    List.copyOf(limits.keySet()).forEach(this::free);
    sharedRates.clear();
  }

  /**
   * Returns the scope whose limit applies to a lane; empty if only the maximum of its zone does.
   */
  public Optional<LimitScope> limitOf(Lane lane) {
    if (limits.isEmpty()) {
      return Optional.empty();
    }
    if (senderLimits > 0 && limits.containsKey(LimitScope.ofSender(lane))) {
      return Optional.of(LimitScope.ofSender(lane));
    }
    return Optional.of(LimitScope.ofDomain(lane)).filter(limits::containsKey);
  }

  /** Returns whether the node holds claims of a lane that wait for a rate of the whole cluster. */
  public boolean waitsForSharedRate(Lane lane) {
    return limitOf(lane)
        .filter(scope -> sharedRates.contains(scope) && held(scope) > 0)
        .isPresent();
  }

  /** Returns the claims that count for the same limit as a lane, or else for its domain. */
  public int held(Lane lane) {
    return held(limitOf(lane).orElseGet(() -> LimitScope.ofDomain(lane)));
  }

  /** Returns the claims of all senders for the zone and domain of a lane. */
  public int heldOfDomain(Lane lane) {
    return heldByDomain.getOrDefault(LimitScope.ofDomain(lane), 0);
  }

  public boolean hasNoLimits() {
    return limits.isEmpty();
  }

  /** Returns how many more claims of unlimited lanes of a zone the node has room for. */
  int room(String zone) {
    return wanted.getOrDefault(zone, 0) - unlimited.getOrDefault(zone, 0);
  }

  /** Returns how many more claims of a lane the node has room for. */
  public int room(Lane lane) {
    Optional<LimitScope> scope = limitOf(lane);
    if (scope.isEmpty()) {
      return room(lane.zone());
    }
    // A limit can be left over from a time before the zone was suspended or moved to other nodes.
    int limit = takes(lane.zone()) ? limits.getOrDefault(scope.get(), 0) : 0;
    int room = limit - held(scope.get());
    return limit > 0 && limit <= SMALL_LIMIT ? Math.max(headroom(lane), room) : room;
  }

  /**
   * Returns the claims that a lane may get above the limit of its domain. Otherwise urgent mail
   * would wait for claims that are at the end of a long line, if many domains have the same site.
   */
  private int headroom(Lane lane) {
    return lane.flow().priority() == Priority.HIGH && !urgent.containsKey(LimitScope.ofDomain(lane))
        ? 1
        : 0;
  }

  /** Returns {@link #room(Lane)} as a part of the limit that applies: at most 1. */
  public double freePart(Lane lane) {
    int limit = limitOf(lane).map(limits::get).orElseGet(() -> wanted.getOrDefault(lane.zone(), 0));
    return (double) room(lane) / Math.max(1, limit);
  }

  /** Changes the number of claims that the node holds in a lane. */
  public void addClaims(Lane lane, int change) {
    add(LimitScope.ofSender(lane), change);
    addTo(heldByDomain, LimitScope.ofDomain(lane), change);
    if (lane.flow().priority() == Priority.HIGH) {
      addTo(urgent, LimitScope.ofDomain(lane), change);
    }
  }

  private static void addTo(Map<LimitScope, Integer> counts, LimitScope scope, int change) {
    if (counts.merge(scope, change, Integer::sum) == 0) {
      counts.remove(scope);
    }
  }

  private void add(LimitScope scope, int change) {
    addTo(held, scope, change);
    if (!limits.containsKey(scope)) {
      addAbove(scope, change);
    }
  }

  /** Counts claims of a sender for its domain, and those of a domain for its zone. */
  private void addAbove(LimitScope scope, int change) {
    if (scope.sender().isEmpty()) {
      unlimited.merge(scope.zone(), change, Integer::sum);
    } else {
      add(scope.withoutSender(), change);
    }
  }

  private int held(LimitScope scope) {
    return held.getOrDefault(scope, 0);
  }
}
