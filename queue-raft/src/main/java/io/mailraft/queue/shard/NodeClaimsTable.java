package io.mailraft.queue.shard;

import io.mailraft.queue.shard.claim.ClaimSession;
import io.mailraft.queue.shard.claim.LimitScope;
import io.mailraft.queue.shard.claim.NodeClaims;
import io.mailraft.queue.shard.claim.Reassignments;
import io.mailraft.queue.shard.row.Lane;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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

  /** Sets the nodes whose room counts more in {@link #nodeWithMostRoom}. */
  void setPreferred(Set<Integer> next) {
    preferred = next;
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
  public boolean takes(int node, String zone) {
    return of(node).takes(zone);
  }

  @Override
  public int room(int node, Lane lane) {
    return of(node).room(lane);
  }

  /** Returns the node with the most room for a lane; empty if no node has room. */
  Optional<Map.Entry<Integer, NodeClaims>> nodeWithMostRoom(Lane lane) {
    return nodeWithMostRoom(lane, Set.of());
  }

  /**
   * Returns the node with the most room for a lane that is not excluded. Room is relative, so that
   * nodes get mail in proportion to their demand.
   */
  Optional<Map.Entry<Integer, NodeClaims>> nodeWithMostRoom(Lane lane, Set<Integer> excluded) {
    return nodeClaims.entrySet().stream()
        .filter(entry -> !excluded.contains(entry.getKey()) && isCandidate(entry, lane))
        .filter(entry -> entry.getValue().room(lane) > 0)
        .max(
            Comparator.<Map.Entry<Integer, NodeClaims>>comparingDouble(
                    entry ->
                        entry.getValue().freePart(lane)
                            * (preferred.contains(entry.getKey()) ? PREFERRED_WEIGHT : 1))
                .thenComparing(entry -> entry.getKey() == self));
  }

  @Override
  public OptionalInt otherNode(Lane lane, Set<Integer> excluded) {
    return nodeClaims.entrySet().stream()
        .filter(entry -> !excluded.contains(entry.getKey()))
        .filter(entry -> isCandidate(entry, lane))
        .max(Comparator.comparingInt(entry -> entry.getValue().room(lane)))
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
        ? "the site of " + lane.domain() + " is throttled, slow or paused"
        : "the connections of zone " + lane.zone() + " are in use";
  }

  /** Returns whether no node has limited any lane. */
  boolean noLimits() {
    return nodeClaims.values().stream().allMatch(NodeClaims::hasNoLimits);
  }
}
