package io.mailraft.queue.shard.claim;

import io.mailraft.api.link.DomainLimit;
import io.mailraft.queue.shard.row.Lane;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Claims of one node, as seen by the leader of a shard: its session, the claims that it requests,
 * and the claims that it holds. Guarded by the lock of the {@code ClaimScheduler}.
 *
 * <p>Claims and proposed claims are counted by lane, under any epoch. Claims of limited lanes do
 * not count towards the maximum of their zone. Otherwise mail that cannot be sent at the moment
 * would block mail that can.
 */
public final class NodeClaims {
  public Optional<ClaimSession> session = Optional.empty();
  public long ticket;
  public long epoch;

  private Map<String, Integer> wanted = Map.of();
  private final Map<Lane, Integer> limits = new HashMap<>();
  private final Map<Lane, Integer> held = new HashMap<>();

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
      Lane lane = new Lane(change.getZone(), change.getDomain());
      if (change.getFree()) {
        if (limits.remove(lane) != null) {
          unlimited.merge(lane.zone(), held(lane), Integer::sum);
        }
      } else if (limits.put(lane, change.getClaims()) == null) {
        unlimited.merge(lane.zone(), -held(lane), Integer::sum);
      }
    }
  }

  public void clearLimits() {
    limits.keySet().forEach(lane -> unlimited.merge(lane.zone(), held(lane), Integer::sum));
    limits.clear();
  }

  public boolean isLimited(Lane lane) {
    return !limits.isEmpty() && limits.containsKey(lane);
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
    Integer limit = limits.isEmpty() ? null : limits.get(lane);
    if (limit == null) {
      return room(lane.zone());
    }
    // A limit can be left over from a time before the zone was suspended or moved to other nodes.
    return takes(lane.zone()) ? limit - held(lane) : 0;
  }

  /** Changes the number of claims that the node holds in a lane. */
  public void addClaims(Lane lane, int change) {
    int now = held.merge(lane, change, Integer::sum);
    if (now == 0) {
      held.remove(lane);
    }
    if (!isLimited(lane)) {
      unlimited.merge(lane.zone(), change, Integer::sum);
    }
  }

  private int held(Lane lane) {
    return held.getOrDefault(lane, 0);
  }
}
