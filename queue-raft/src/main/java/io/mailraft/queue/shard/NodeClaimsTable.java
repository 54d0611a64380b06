package io.mailraft.queue.shard;

import com.google.common.collect.Maps;
import io.mailraft.queue.control.Assignments.NodeWeight;
import io.mailraft.queue.shard.claim.ClaimSession;
import io.mailraft.queue.shard.claim.LimitScope;
import io.mailraft.queue.shard.claim.NodeClaims;
import io.mailraft.queue.shard.claim.Reassignments;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.runtime.flow.Priority;
import io.mailraft.runtime.flow.WeightedShares;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;

/**
 * Claims of all nodes, as seen by the leader of a shard. Selects the node for a claim. Guarded by
 * the lock of the {@link ClaimScheduler}.
 */
final class NodeClaimsTable implements Reassignments.Nodes {
  /**
   * Factor for the room of preferred nodes. With four claims per connection, such a node stays
   * ahead of an idle node until its connections are in use.
   */
  private static final double PREFERRED_WEIGHT = 4.0 / 3;

  /** Deliveries by which a node must be ahead of another one before it gets fewer claims. */
  private static final int LEAD_MAX = 4;

  /** Claims of a domain for each connection, with which a node that is ahead stays busy. */
  private static final int CLAIMS_PER_CONNECTION = 2;

  /** Weights of the nodes of a zone, and their claims for each domain. */
  private record Pool(Map<Integer, NodeWeight> nodes, WeightedShares<Integer> shares) {
    Map<Integer, Double> weights() {
      return Maps.transformValues(nodes, NodeWeight::weight);
    }
  }

  private final Map<String, Pool> pools = new HashMap<>();
  private final int self;
  private final Map<Integer, NodeClaims> nodeClaims = new HashMap<>();
  private final Map<Integer, ShardStateMachine.Fence> fences = new HashMap<>();
  private Map<Integer, Set<String>> overflowingZones = Map.of();
  private Map<Integer, Set<String>> unreachedZones = Map.of();
  private Set<Integer> preferred = Set.of();

  /**
   * @param self number of this node, which is preferred among equal nodes because its replica
   *     already has the rows
   */
  NodeClaimsTable(int self) {
    this.self = self;
  }

  /** Returns the claims of a node, and creates them if necessary. */
  NodeClaims of(int node) {
    return nodeClaims.computeIfAbsent(node, n -> new NodeClaims());
  }

  /** Returns the claims of all nodes by node number. */
  Map<Integer, NodeClaims> all() {
    return nodeClaims;
  }

  /** Returns the lease state of all nodes by node number. */
  Map<Integer, ShardStateMachine.Fence> fences() {
    return fences;
  }

  /** Removes all nodes and returns their open sessions. */
  Collection<ClaimSession> clear() {
    List<ClaimSession> open = new ArrayList<>();
    nodeClaims.values().forEach(holder -> holder.session.ifPresent(open::add));
    nodeClaims.clear();
    return open;
  }

  @Override
  public boolean mayClaim(int node) {
    return mayClaim(node, of(node));
  }

  private boolean mayClaim(int node, NodeClaims holder) {
    ShardStateMachine.Fence fence = fences.get(node);
    return holder.session.isPresent()
        && fence != null
        && fence.live()
        && fence.epoch() == holder.epoch;
  }

  /**
   * Sets for each node the zones whose receivers it does not reach. It gets claims of such a zone
   * only if no other node serves it. Returns whether the zones have changed.
   */
  boolean setUnreachedZones(Map<Integer, Set<String>> next) {
    boolean changed = !next.equals(unreachedZones);
    unreachedZones = Map.copyOf(next);
    return changed;
  }

  /** Like {@link #setUnreachedZones}, for {@link Reassignments#overflowingZones}. */
  boolean setOverflowingZones(Map<Integer, Set<String>> next) {
    boolean changed = !next.equals(overflowingZones);
    overflowingZones = Map.copyOf(next);
    return changed;
  }

  /** Sets the nodes whose room counts more in {@link #nextNode}. */
  void setPreferred(Set<Integer> next) {
    preferred = next;
  }

  /**
   * Sets the weights of the nodes by zone. A zone that no node serves keeps its last weights,
   * because its claims can resume before the next call.
   *
   * @return whether former weights have changed
   */
  boolean setWeights(Map<String, Map<Integer, NodeWeight>> next) {
    boolean changed =
        pools
            .entrySet()
            .removeIf(pool -> {
              Map<Integer, NodeWeight> fresh = next.get(pool.getKey());
              return fresh == null || (!fresh.isEmpty() && !fresh.equals(pool.getValue().nodes()));
            });
    next.forEach((zone, weights) -> {
      if (!weights.isEmpty()) {
        pools.computeIfAbsent(zone, _ -> new Pool(weights, new WeightedShares<>()));
      }
    });
    return changed;
  }

  /** Returns whether the claims of a lane are divided by the weights of the nodes. */
  boolean hasWeights(Lane lane) {
    return pools.containsKey(lane.zone());
  }

  /**
   * Returns the deliveries that are owed to each node that takes claims of a lane; empty if its
   * zone has no weights.
   */
  private Map<Integer, Double> owed(Lane lane) {
    Pool pool = pools.get(lane.zone());
    if (pool == null) {
      return Map.of();
    }
    Map<Integer, Double> owed = pool.shares().owed(lane.domain(), pool.weights());
    owed.keySet()
        .removeIf(
            node -> !nodeClaims.containsKey(node) || !isCandidate(Map.entry(node, of(node)), lane));
    return owed;
  }

  /** Takes back the count of a claim that its node has returned without an attempt. */
  void refundShare(int node, Lane lane) {
    Pool pool = pools.get(lane.zone());
    if (pool != null) {
      pool.shares().refund(lane.domain(), node, pool.weights(), heldByAll(lane));
    }
  }

  /** Counts a claim for the share of its node. */
  void countShare(int node, Lane lane) {
    Pool pool = pools.get(lane.zone());
    if (pool != null) {
      pool.shares().count(lane.domain(), node, pool.weights(), heldByAll(lane));
    }
  }

  private int heldByAll(Lane lane) {
    return nodeClaims.values().stream().mapToInt(holder -> holder.heldOfDomain(lane)).sum();
  }

  /**
   * Returns the room of a node for a lane. A node that is ahead of its share gets only what keeps
   * its connections busy. It gets nothing if a node that is behind waits for a rate that they
   * share.
   */
  private int roomWithinShare(int node, Lane lane, Map<Integer, Double> owed) {
    int room = of(node).room(lane);
    Double own = owed.get(node);
    Pool pool = pools.get(lane.zone());
    if (own == null || pool == null || lane.flow().priority() == Priority.HIGH) {
      return room;
    }
    int busy = CLAIMS_PER_CONNECTION * Objects.requireNonNull(pool.nodes().get(node)).connections();
    for (Map.Entry<Integer, Double> other : owed.entrySet()) {
      if (other.getValue() - own > LEAD_MAX) {
        if (of(other.getKey()).waitsForSharedRate(lane)) {
          return 0;
        }
        room = Math.min(room, busy - of(node).held(lane));
      }
    }
    return room;
  }

  private boolean isAvoided(int node, Lane lane) {
    return overflowingZones.getOrDefault(node, Set.of()).contains(lane.zone())
        || unreachedZones.getOrDefault(node, Set.of()).contains(lane.zone());
  }

  @Override
  public boolean isPassedOver(int node, Lane lane) {
    return isAvoided(node, lane)
        && nodeClaims.entrySet().stream()
            .anyMatch(other -> !isAvoided(other.getKey(), lane) && serves(other, lane));
  }

  private boolean serves(Map.Entry<Integer, NodeClaims> node, Lane lane) {
    return node.getValue().takes(lane.zone()) && mayClaim(node.getKey(), node.getValue());
  }

  private boolean isCandidate(Map.Entry<Integer, NodeClaims> node, Lane lane) {
    return serves(node, lane) && !isPassedOver(node.getKey(), lane);
  }

  @Override
  public int liveCount() {
    return (int) fences.values().stream().filter(ShardStateMachine.Fence::live).count();
  }

  @Override
  public boolean takes(int node, String zone) {
    return of(node).takes(zone);
  }

  @Override
  public int room(int node, Lane lane) {
    return of(node).room(lane);
  }

  /** Returns the node for the next claim of a lane; empty if no node has room. */
  Optional<Map.Entry<Integer, NodeClaims>> nextNode(Lane lane) {
    return nextNode(lane, Set.of());
  }

  /**
   * Returns the node that is furthest behind its share, or else has the most room for a lane. Room
   * is relative, so that nodes get mail in proportion to their demand.
   */
  Optional<Map.Entry<Integer, NodeClaims>> nextNode(Lane lane, Set<Integer> excluded) {
    Map<Integer, Double> owed = owed(lane);
    return nodeClaims.entrySet().stream()
        .filter(entry -> !excluded.contains(entry.getKey()) && isCandidate(entry, lane))
        .filter(entry -> roomWithinShare(entry.getKey(), lane, owed) > 0)
        .max(
            Comparator.<Map.Entry<Integer, NodeClaims>>comparingDouble(
                    entry -> owed.getOrDefault(entry.getKey(), 0.0))
                .thenComparingDouble(entry ->
                    entry.getValue().freePart(lane)
                        * (preferred.contains(entry.getKey()) ? PREFERRED_WEIGHT : 1))
                .thenComparing(entry -> entry.getKey() == self));
  }

  @Override
  public OptionalInt otherNode(Lane lane, Set<Integer> excluded) {
    Map<Integer, Double> owed = owed(lane);
    return nodeClaims.entrySet().stream()
        .filter(entry -> !excluded.contains(entry.getKey()))
        .filter(entry -> isCandidate(entry, lane))
        .max(
            Comparator.<Map.Entry<Integer, NodeClaims>, Boolean>comparing(
                    entry -> entry.getValue().room(lane) > 0)
                .thenComparingDouble(entry -> owed.getOrDefault(entry.getKey(), 0.0))
                .thenComparingInt(entry -> entry.getValue().room(lane)))
        .map(entry -> OptionalInt.of(entry.getKey()))
        .orElse(OptionalInt.empty());
  }

  /**
   * Returns the narrowest scope in which a node has limited a lane, if every node that takes claims
   * of its zone has limited it. Otherwise, and if there is no such node, the result is empty.
   */
  Optional<LimitScope> limitOf(Lane lane) {
    Optional<LimitScope> narrowest = Optional.empty();
    for (Map.Entry<Integer, NodeClaims> entry : nodeClaims.entrySet()) {
      if (isCandidate(entry, lane)) {
        Optional<LimitScope> scope = entry.getValue().limitOf(lane);
        if (scope.isEmpty()) {
          return scope;
        }
        narrowest = narrowest.filter(found -> !found.sender().isEmpty()).or(() -> scope);
      }
    }
    return narrowest;
  }

  /** Returns why no node takes the queued deliveries of a lane. */
  String waitCause(Lane lane) {
    if (nodeClaims.entrySet().stream().noneMatch(entry -> serves(entry, lane))) {
      return "no node delivers for zone " + lane.zone();
    }
    return limitOf(lane).isPresent()
        ? "the receiver of " + lane.domain() + " is throttled, slow or paused"
        : "the connections of zone " + lane.zone() + " are in use";
  }

  /** Returns whether no node has limited any lane. */
  boolean noLimits() {
    return nodeClaims.values().stream().allMatch(NodeClaims::hasNoLimits);
  }
}
