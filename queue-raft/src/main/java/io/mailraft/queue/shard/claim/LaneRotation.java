package io.mailraft.queue.shard.claim;

import io.mailraft.queue.shard.row.Lane;
import io.mailraft.runtime.flow.FairQueue;
import io.mailraft.runtime.flow.Flow;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Order of the lanes with queued deliveries (I15). Guarded by the lock of the {@code
 * ClaimScheduler}, except {@link #any}.
 *
 * <p>Lanes that compete for the same room on the nodes form a group, in which their tenants take
 * turns: the lanes of a scope that every node has limited, or all other lanes of a zone. A limited
 * group for which no node has room is parked until that may have changed, and so is a suspended
 * lane. So blocked lanes neither delay other lanes nor cause repeated checks.
 */
public final class LaneRotation {
  /** Lanes that compete for the same room. */
  public static final class Group {
    private final Optional<LimitScope> scope;
    private final FairQueue<Lane> lanes = new FairQueue<>();

    /** Whether reassigned deliveries have used room since the last turn of a lane. */
    private boolean isOwedTurn;

    private Group(Optional<LimitScope> scope) {
      this.scope = scope;
    }

    /** Returns the lanes. Only {@link LaneRotation} adds and removes them. */
    public FairQueue<Lane> lanes() {
      return lanes;
    }
  }

  /** Groups of one zone. */
  public static final class Zone {
    /** Lanes that at least one node has not limited. */
    public final Group open = new Group(Optional.empty());

    /** Limited groups that are not parked. They take turns, too. */
    public final SequencedSet<Group> limited = new LinkedHashSet<>();
  }

  private final Map<String, Zone> zones = new LinkedHashMap<>();
  private final Map<LimitScope, Group> limited = new HashMap<>();

  /** Limited groups of senders, by the scope of their domain. */
  private final Map<LimitScope, Set<Group>> ofSenders = new HashMap<>();

  private final Map<Lane, Group> groups = new HashMap<>();
  private final Set<Lane> suspended = new HashSet<>();
  private int keptSuspended;
  private final Function<Lane, Optional<LimitScope>> limitOf;
  private final ToIntFunction<Flow> weights;

  /** Whether any lane is not parked. If not, there is no need to wake the planning thread. */
  private volatile boolean any;

  /**
   * @param limitOf returns the scope in which all nodes that can claim have limited a lane
   */
  public LaneRotation(Function<Lane, Optional<LimitScope>> limitOf, ToIntFunction<Flow> weights) {
    this.limitOf = limitOf;
    this.weights = weights;
  }

  /** Adds a lane to its group, unless it is in one already. */
  public void enter(Lane lane) {
    if (groups.containsKey(lane) || suspended.contains(lane)) {
      return;
    }
    Zone zone = zone(lane.zone());
    Optional<LimitScope> scope = limitOf.apply(lane);
    Group group =
        scope.isEmpty() ? zone.open : limited.computeIfAbsent(scope.get(), this::newGroup);
    group.lanes.add(lane, lane.flow(), weight(lane));
    groups.put(lane, group);
    scope.ifPresent(this::unpark);
    any = true;
  }

  private Group newGroup(LimitScope scope) {
    Group group = new Group(Optional.of(scope));
    if (!scope.sender().isEmpty()) {
      ofSenders.computeIfAbsent(scope.withoutSender(), _ -> new HashSet<>()).add(group);
    }
    return group;
  }

  private void removeGroup(LimitScope scope) {
    Group group = limited.remove(scope);
    ofSenders.computeIfPresent(
        scope.withoutSender(), (_, all) -> all.remove(group) && all.isEmpty() ? null : all);
  }

  /** Returns the weight of the tenant of a lane. */
  public int weight(Lane lane) {
    return weights.applyAsInt(lane.flow());
  }

  private Zone zone(String name) {
    return zones.computeIfAbsent(name, _ -> new Zone());
  }

  /** Counts the claims of a lane's turn, and moves the lane behind the others of its tenant. */
  public void onTurn(Group group, Lane lane, int claims) {
    group.lanes.onSent(lane.flow(), weight(lane), claims);
    group.lanes.moveLast(lane);
    if (claims > 0) {
      group.isOwedTurn = false;
    }
  }

  /** Called after {@link Reassignments} of a lane were proposed, outside of the rotation. */
  public void onReassigned(Lane lane) {
    competitors(lane).ifPresent(group -> group.isOwedTurn = true);
  }

  /**
   * Returns whether the rotation goes before the {@link Reassignments} of a lane. The two alternate
   * while another tenant or priority waits for the same room. Otherwise the backlog that a sick
   * node has returned would delay all other mail (I15).
   */
  public boolean isOwedTurn(Lane lane) {
    return competitors(lane).filter(group -> group.isOwedTurn).stream()
        .flatMap(group -> group.lanes.heads(2).stream())
        .map(Lane::flow)
        .anyMatch(other ->
            other.priority() != lane.flow().priority()
                || !other.sender().tenant().equals(lane.flow().sender().tenant()));
  }

  /** Returns the group to which a lane would belong, if it exists. */
  private Optional<Group> competitors(Lane lane) {
    Optional<LimitScope> scope = limitOf.apply(lane);
    return scope.isPresent()
        ? scope.map(limited::get)
        : Optional.ofNullable(zones.get(lane.zone())).map(zone -> zone.open);
  }

  /** Removes a lane that has no queued deliveries left. */
  public void leave(Lane lane) {
    Group group = groups.remove(lane);
    if (group != null && group.lanes.remove(lane) && group.lanes.isEmpty()) {
      group.scope.ifPresent(this::removeGroup);
      park(group);
    }
  }

  /** Moves a lane to another group if the limits have changed. Returns whether it was moved. */
  public boolean regroup(Group group, Lane lane) {
    boolean moves = !limitOf.apply(lane).equals(group.scope);
    if (moves) {
      leave(lane);
      enter(lane);
    }
    return moves;
  }

  /** Takes a lane out of its group until {@link #resumeAll}. */
  public void suspend(Lane lane) {
    leave(lane);
    suspended.add(lane);
  }

  /** Forgets suspended lanes whose mail is gone. Does nothing until their number has doubled. */
  public void dropSuspended(Predicate<Lane> isGone) {
    if (suspended.size() > 2 * keptSuspended) {
      suspended.removeIf(isGone);
      keptSuspended = suspended.size();
    }
  }

  /** Returns all suspended lanes to their groups, because a suspension has ended. */
  public void resumeAll() {
    List<Lane> resumed = List.copyOf(suspended);
    suspended.clear();
    keptSuspended = 0;
    resumed.forEach(this::enter);
  }

  /** Called when no node has room for a limited group. */
  public void park(Group group) {
    group.scope.ifPresent(scope -> zone(scope.zone()).limited.remove(group));
    any =
        zones.values().stream()
            .anyMatch(zone -> !zone.open.lanes.isEmpty() || !zone.limited.isEmpty());
  }

  /**
   * Returns all groups of the domain of a scope to the rotation, because a node may have room for
   * them.
   */
  public void unpark(LimitScope scope) {
    if (!limited.isEmpty()) {
      unpark(limited.get(scope.withoutSender()));
      // A node without a limit for a sender counts its claims for the domain.
      ofSenders.getOrDefault(scope.withoutSender(), Set.of()).forEach(this::unpark);
    }
  }

  private void unpark(@Nullable Group group) {
    if (group != null) {
      zone(group.scope.orElseThrow().zone()).limited.add(group);
      any = true;
    }
  }

  /** Returns all parked groups to the rotation, because the nodes or their requests changed. */
  public void unparkAll() {
    limited.values().forEach(this::unpark);
  }

  /**
   * Returns whether a new delivery of a lane would overtake other mail if it were claimed at once.
   */
  public boolean waits(Lane lane) {
    Zone zone = zones.get(lane.zone());
    return zone != null
        && (!zone.open.lanes.isEmpty()
            || !zone.limited.isEmpty()
            || groups.containsKey(lane)
            || suspended.contains(lane)
            || (!limited.isEmpty()
                && limitOf.apply(lane).filter(limited::containsKey).isPresent()));
  }

  public Map<String, Zone> zones() {
    return zones;
  }

  /** Returns whether any lane is not parked. Any thread can call this method. */
  public boolean any() {
    return any;
  }
}
