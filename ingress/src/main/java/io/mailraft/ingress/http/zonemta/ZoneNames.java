package io.mailraft.ingress.http.zonemta;

import com.linecorp.armeria.common.HttpStatus;
import io.mailraft.config.problem.UnknownName;
import io.mailraft.http.server.ApiException;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.http.submission.HttpSubmissionContext;
import io.mailraft.ingress.http.submission.QueueAccess;
import io.mailraft.mail.InputException;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.shard.row.DeliveryCounts;
import io.mailraft.router.Router;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Zones that a client may know: those of the cluster document that it can use, and those in which
 * it still has open deliveries.
 */
record ZoneNames(QueueAccess access, HttpSubmissionContext context, Supplier<Router> router) {
  /** Returns the counters of the client's deliveries in all of its zones, sorted by name. */
  Map<String, DeliveryCounts> counts(HttpCall exchange) throws ApiException, QueueException {
    Map<String, DeliveryCounts> counts = new TreeMap<>(access.zones(exchange));
    configured(exchange).forEach(zone -> counts.putIfAbsent(zone, DeliveryCounts.ZERO));
    return counts;
  }

  private List<String> configured(HttpCall exchange) throws QueueException {
    Predicate<String> usable =
        access.readsAll(exchange) ? _ -> true : context.rights(exchange).usableZones();
    return router.get().zones().stream().filter(usable).toList();
  }

  /**
   * Returns the name if the client has this zone.
   *
   * @throws ApiException if the zone does not exist, or belongs to other accounts
   */
  String requireKnown(HttpCall exchange, String zone) throws ApiException, QueueException {
    List<String> configured = configured(exchange);
    if (!configured.contains(zone) && !access.zones(exchange).containsKey(zone)) {
      throw new ApiException(
          HttpStatus.NOT_FOUND,
          "NotFound",
          "unknown zone "
              + InputException.quoted(zone)
              + UnknownName.hint(zone, configured).orElse("; GET /zones lists all zones"));
    }
    return zone;
  }
}
