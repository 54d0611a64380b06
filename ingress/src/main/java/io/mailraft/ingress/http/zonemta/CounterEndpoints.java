package io.mailraft.ingress.http.zonemta;

import com.linecorp.armeria.common.HttpStatus;
import io.mailraft.config.address.MailDomain;
import io.mailraft.http.server.ApiException;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.http.submission.QueueAccess;
import io.mailraft.mail.InputException;
import io.mailraft.mail.InputException.Fault;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.shard.row.DeliveryCounts;
import io.mailraft.runtime.json.Json;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Calls for counters: GET /counter/zone/{zone}, /counter/domain/{domain}, /queue/{zone} and /zones.
 * The counters cover the mail that the client may read, and are exact at the log position that this
 * node has applied.
 */
record CounterEndpoints(QueueAccess access, ZoneNames zones, InstantSource clock) {
  void zone(HttpCall exchange) throws IOException, QueueException {
    counter(exchange, zone(exchange, zones.requireKnown(exchange, exchange.path("zone"))));
  }

  private DeliveryCounts zone(HttpCall exchange, String zone) throws ApiException {
    return access.zones(exchange).getOrDefault(zone, DeliveryCounts.ZERO);
  }

  void domain(HttpCall exchange) throws IOException {
    String parameter = exchange.path("domain");
    String domain =
        MailDomain.of(parameter)
            .orElseThrow(() ->
                new InputException(
                    Fault.INVALID_PARAMETER,
                    InputException.quoted(parameter) + " is not a domain such as example.com"));
    counter(exchange, access.domain(exchange, domain));
  }

  private static void counter(HttpCall exchange, DeliveryCounts counts) throws IOException {
    exchange.json(HttpStatus.OK, Json.of(new Counter(active(counts), counts.deferred())));
  }

  private static long active(DeliveryCounts counts) {
    return counts.queued() + counts.claimed();
  }

  /** GET /queue/{zone}, an older ZoneMTA call: counters of a zone and its domains. */
  void queue(HttpCall exchange) throws IOException, QueueException {
    String zone = zones.requireKnown(exchange, exchange.path("zone"));
    int limit = PageParameters.limit(exchange);
    String after = exchange.query("start").orElse("");
    Map<String, DeliveryCounts> domains = access.domains(exchange, zone, after, limit);
    DeliveryCounts counts = zone(exchange, zone);
    List<DomainQueue> rows = new ArrayList<>();
    domains.forEach(
        (domain, its) -> rows.add(new DomainQueue(domain, active(its), its.deferred())));
    exchange.json(
        HttpStatus.OK,
        Json.of(
            new ZoneQueue(
                clock.instant().toString(),
                active(counts),
                counts.deferred(),
                rows,
                rows.size() == limit ? rows.getLast().domain() : null)));
  }

  void zones(HttpCall exchange) throws IOException, QueueException {
    List<ZoneCounter> rows = new ArrayList<>();
    zones
        .counts(exchange)
        .forEach((name, counts) ->
            rows.add(new ZoneCounter(name, active(counts), counts.deferred(), counts.held())));
    exchange.json(HttpStatus.OK, Json.of(rows));
  }

  private record Counter(long active, long deferred) {}

  private record ZoneCounter(String name, long active, long deferred, long held) {}

  private record DomainQueue(String domain, long queued, long deferred) {}

  private record ZoneQueue(
      String time, long queued, long deferred, List<DomainQueue> domains, @Nullable String next) {}
}
