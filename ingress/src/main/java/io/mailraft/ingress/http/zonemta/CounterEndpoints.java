package io.mailraft.ingress.http.zonemta;

import com.fasterxml.jackson.core.JsonGenerator;
import com.linecorp.armeria.common.HttpStatus;
import io.mailraft.ingress.http.server.HttpCall;
import io.mailraft.ingress.http.submission.QueueAccess;
import io.mailraft.mail.InputException;
import io.mailraft.mail.InputException.Fault;
import io.mailraft.queue.shard.row.DeliveryCounts;
import io.mailraft.router.EmailAddresses;
import java.io.IOException;
import java.time.InstantSource;
import java.util.Map;

/**
 * Calls for counters: GET /counter/zone/{zone}, /counter/domain/{domain}, /queue/{zone} and /zones.
 * The counters are in memory and exact at the log position that this node has applied.
 */
final class CounterEndpoints {
  private final QueueAccess access;
  private final ZoneNames zones;
  private final InstantSource clock;

  CounterEndpoints(QueueAccess access, ZoneNames zones, InstantSource clock) {
    this.access = access;
    this.zones = zones;
    this.clock = clock;
  }

  void zone(HttpCall exchange) throws IOException {
    counter(exchange, zone(zones.requireKnown(exchange.path("zone"))));
  }

  private DeliveryCounts zone(String zone) {
    return zones.counts().getOrDefault(zone, DeliveryCounts.ZERO);
  }

  void domain(HttpCall exchange) throws IOException {
    String parameter = exchange.path("domain");
    String domain =
        EmailAddresses.domain(parameter)
            .orElseThrow(
                () ->
                    new InputException(
                        Fault.INVALID_PARAMETER,
                        InputException.quoted(parameter) + " is not a domain such as example.com"));
    counter(exchange, access.domain(exchange, domain));
  }

  private static void counter(HttpCall exchange, DeliveryCounts counts) throws IOException {
    exchange.json(
        HttpStatus.OK,
        json -> {
          json.writeStartObject();
          writeCounts(json, "active", counts);
          json.writeEndObject();
        });
  }

  private static void writeCounts(JsonGenerator json, String active, DeliveryCounts counts)
      throws IOException {
    json.writeNumberField(active, counts.queued() + counts.claimed());
    json.writeNumberField("deferred", counts.deferred());
  }

  /** GET /queue/{zone}, an older ZoneMTA call: counters of a zone and its domains. */
  void queue(HttpCall exchange) throws IOException {
    String zone = zones.requireKnown(exchange.path("zone"));
    int limit = PageParameters.limit(exchange);
    String after = exchange.query("start").orElse("");
    Map<String, DeliveryCounts> domains = access.domains(exchange, zone, after, limit);
    DeliveryCounts counts = zone(zone);
    exchange.json(
        HttpStatus.OK,
        json -> {
          json.writeStartObject();
          json.writeStringField("time", clock.instant().toString());
          writeCounts(json, "queued", counts);
          json.writeArrayFieldStart("domains");
          String last = "";
          for (Map.Entry<String, DeliveryCounts> domain : domains.entrySet()) {
            json.writeStartObject();
            json.writeStringField("domain", domain.getKey());
            writeCounts(json, "queued", domain.getValue());
            json.writeEndObject();
            last = domain.getKey();
          }
          json.writeEndArray();
          if (domains.size() == limit) {
            json.writeStringField("next", last);
          }
          json.writeEndObject();
        });
  }

  void zones(HttpCall exchange) throws IOException {
    Map<String, DeliveryCounts> deliveryCounts = zones.counts();
    exchange.json(
        HttpStatus.OK,
        json -> {
          json.writeStartArray();
          for (String name : zones.names(deliveryCounts)) {
            DeliveryCounts counts = deliveryCounts.getOrDefault(name, DeliveryCounts.ZERO);
            json.writeStartObject();
            json.writeStringField("name", name);
            writeCounts(json, "active", counts);
            json.writeNumberField("held", counts.held());
            json.writeEndObject();
          }
          json.writeEndArray();
        });
  }
}
