package io.mailraft.torture.check;

import io.mailraft.api.admin.GroupStatus;
import io.mailraft.api.admin.StatusResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Check that all replicas have caught up after a fault. A node reports a lag only when it has
 * lasted for 10 s, so a status without a sick node is no proof. Not thread-safe.
 */
public final class CatchUpCheck {
  /** Under load, the indexes are never equal. A node that has caught up is within this time. */
  private static final Duration LAG_MAX = Duration.ofMillis(2_500);

  /** Highest commit index of each group at {@link #sampledNanos}. */
  private final Map<String, Long> committed = new HashMap<>();

  private long sampledNanos;

  /**
   * Returns a text for each replica that has not applied a recently committed entry. Call it
   * repeatedly: a replica that keeps up reaches the indexes of an earlier call.
   *
   * @param statuses the status that each member has returned, by its name
   * @param requestedNanos time before the requests
   */
  public List<String> lagging(Map<String, StatusResponse> statuses, long requestedNanos) {
    if (committed.isEmpty() || requestedNanos - sampledNanos > LAG_MAX.toNanos()) {
      sampledNanos = requestedNanos;
      for (StatusResponse status : statuses.values()) {
        for (GroupStatus group : status.getGroupsList()) {
          committed.merge(group.getName(), group.getCommitIndex(), Math::max);
        }
      }
    }
    List<String> lagging = new ArrayList<>();
    statuses.forEach((member, status) -> {
      for (GroupStatus group : status.getGroupsList()) {
        long missing = committed.getOrDefault(group.getName(), 0L) - group.getAppliedIndex();
        if (missing > 0 && group.getReplicasList().contains(member)) {
          lagging.add("%s is %d entries behind in %s".formatted(member, missing, group.getName()));
        }
      }
    });
    return lagging;
  }
}
