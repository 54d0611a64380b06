package io.mailraft.queue.shard;

import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.config.receiver.ReceiverSettings;
import io.mailraft.config.receiver.RetrySchedule;
import io.mailraft.config.zone.ReceiverResolver;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.queue.shard.row.Lane;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Limits for the waiting time of deliveries, by zone and domain. The MX hosts of a domain are not
 * known here, so {@code mx:} entries only extend the time. Not thread-safe.
 */
public final class ExpirySettings {
  private final ClusterDocumentSettings document;
  private final ReceiverSettings node;
  private final Map<String, ReceiverResolver> zones = new HashMap<>();

  /**
   * @param document settings of the cluster
   * @param node settings of this node, for keys that the document does not have
   */
  public ExpirySettings(ClusterDocumentSettings document, ReceiverSettings node) {
    this.document = document;
    this.node = node;
  }

  /** Returns the age from which a delivery counts as delayed. */
  Duration delayAfter() {
    return document.notifications().delayAfter();
  }

  /** Returns the shortest {@code expireAfter} of all receivers. */
  Duration shortest() {
    Duration byDefault = node.get(ReceiverKey.EXPIRE_AFTER);
    return document
        .expireAfterMin()
        .filter(shortest -> shortest.compareTo(byDefault) < 0)
        .orElse(byDefault);
  }

  /** Returns the age at which a delivery of a lane expires if it cannot be attempted. */
  public Duration expireAfter(Lane lane) {
    return zone(lane).withoutHosts(lane.domain(), node).get(ReceiverKey.EXPIRE_AFTER);
  }

  /** Returns the retry schedule of a lane. */
  RetrySchedule retry(Lane lane) {
    return zone(lane).longestRetry(lane.domain(), node);
  }

  private ReceiverResolver zone(Lane lane) {
    return zones.computeIfAbsent(
        lane.zone(),
        name ->
            // Mail of a removed zone waits until the zone exists again.
            document.receivers(
                Optional.ofNullable(document.zones().get(name))
                    .orElseGet(() -> new ZoneConfig(name, 1, Optional.empty(), 25))));
  }
}
