package io.mailraft.queue.shard.claim;

import io.mailraft.queue.shard.row.Lane;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Rotation of the lanes with queued deliveries, by zone. Guarded by the lock of the {@code
 * ClaimScheduler}, except {@link #any}.
 *
 * <p>Lanes that every node has limited have a separate rotation. A lane for which no node has room
 * is parked until that may have changed. So blocked lanes neither delay other lanes nor cause
 * repeated checks.
 */
public final class LaneRotation {

  /** Rotation of one zone. */
  public static final class Zone {
    /** Lanes that at least one node has not limited. */
    public final ArrayDeque<Lane> open = new ArrayDeque<>();

    /** Lanes that all nodes have limited. */
    public final ArrayDeque<Lane> limited = new ArrayDeque<>();

    boolean isEmpty() {
      return open.isEmpty() && limited.isEmpty();
    }
  }

  private final Map<String, Zone> zones = new LinkedHashMap<>();
  private final Set<Lane> active = new HashSet<>();
  private final Set<Lane> parked = new HashSet<>();
  private final Predicate<Lane> isLimited;

  /**
   * Whether any lane is in the rotation. If not, there is nothing to plan and no need to wake the
   * planning thread.
   */
  private volatile boolean any;

  /**
   * @param isLimited returns whether all nodes that can claim have limited a lane
   */
  public LaneRotation(Predicate<Lane> isLimited) {
    this.isLimited = isLimited;
  }

  /** Adds a lane to the rotation, unless it is in it already. */
  public void enter(Lane lane) {
    if (active.add(lane)) {
      parked.remove(lane);
      any = true;
      Zone zone = zones.computeIfAbsent(lane.zone(), name -> new Zone());
      (isLimited.test(lane) ? zone.limited : zone.open).add(lane);
    }
  }

  /** Called when a lane that was removed from the rotation has no queued deliveries left. */
  public void leave(Lane lane) {
    active.remove(lane);
    any = !active.isEmpty();
  }

  /**
   * Called when a lane that was removed from the rotation has queued deliveries, but no node has
   * room for them.
   */
  public void park(Lane lane) {
    leave(lane);
    parked.add(lane);
  }

  /** Returns a parked lane to the rotation, because a node may have room for it. */
  public void unpark(Lane lane) {
    if (!parked.isEmpty() && parked.remove(lane)) {
      enter(lane);
    }
  }

  /** Returns all parked lanes to the rotation, because the nodes or their requests changed. */
  public void unparkAll() {
    if (!parked.isEmpty()) {
      List.copyOf(parked).forEach(this::unpark);
    }
  }

  /** Returns whether the lane is parked, or any lane of its zone is in the rotation. */
  public boolean waits(Lane lane) {
    Zone zone = zones.get(lane.zone());
    return (zone != null && !zone.isEmpty()) || parked.contains(lane);
  }

  public Map<String, Zone> zones() {
    return zones;
  }

  /** Returns whether any lane is in the rotation. Any thread can call this method. */
  public boolean any() {
    return any;
  }
}
