package io.mailraft.ingress.http.zonemta;

import com.linecorp.armeria.common.HttpStatus;
import io.mailraft.ingress.http.server.ApiException;
import io.mailraft.ingress.http.submission.QueueAccess;
import io.mailraft.mail.InputException;
import io.mailraft.queue.shard.row.DeliveryCounts;
import io.mailraft.router.Router;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * Names of all known zones: those of the cluster document, and those that still have open
 * deliveries.
 */
final class ZoneNames {
  private final QueueAccess access;
  private final Supplier<Router> router;

  ZoneNames(QueueAccess access, Supplier<Router> router) {
    this.access = access;
    this.router = router;
  }

  /** Returns the counters of zones with open deliveries. */
  Map<String, DeliveryCounts> counts() {
    return access.zones();
  }

  /** Returns all names in sorted order. */
  Set<String> names(Map<String, DeliveryCounts> counts) {
    Set<String> names = new TreeSet<>(router.get().zones());
    names.addAll(counts.keySet());
    return names;
  }

  /**
   * Returns the name if the zone exists.
   *
   * @throws ApiException if it does not exist
   */
  String requireKnown(String zone) throws ApiException {
    if (!names(counts()).contains(zone)) {
      throw new ApiException(
          HttpStatus.NOT_FOUND,
          "NotFound",
          "unknown zone " + InputException.quoted(zone) + "; GET /zones lists all zones");
    }
    return zone;
  }
}
