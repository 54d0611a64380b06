package io.mailraft.ingress.http.zonemta;

import com.fasterxml.jackson.core.JsonToken;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.QueryParams;
import io.mailraft.api.admin.Suppression;
import io.mailraft.http.json.JsonReader;
import io.mailraft.http.server.ApiException;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.http.submission.HttpSubmissionContext;
import io.mailraft.ingress.http.submission.SuppressionAccess;
import io.mailraft.mail.InputException;
import io.mailraft.mail.InputException.Fault;
import io.mailraft.mail.spool.Spool;
import io.mailraft.mail.spool.SpoolFile;
import io.mailraft.policy.suppression.SuppressionList;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.SuppressionEntry;
import io.mailraft.runtime.json.Json;
import io.mailraft.runtime.memory.HeapReservation;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * GET, POST and DELETE /suppressionlist. ZoneMTA has one list for all mail. Here, the calls concern
 * the entries of the client's account, or those for all mail if the client has no account. Entries
 * for one list are omitted, because the format cannot show their scope.
 */
record SuppressionListEndpoints(
    HttpSubmissionContext context, Spool spools, SuppressionAccess access) {
  private static final int BODY_BYTES_MAX = 16 << 10;
  private static final int TEXT_CHARS_MAX = 1_000;

  void list(HttpCall exchange) throws IOException {
    Optional<String> account = Optional.of(access.writable(exchange, Optional.empty()));
    exchange.jsonStream(json -> {
      json.writeStartObject();
      json.writeArrayFieldStart("suppressed");
      String next = "";
      do {
        SuppressionList.Page page = access.list().list(account, next, SuppressionList.EXPORT_PAGE);
        for (SuppressionEntry entry : page.entries()) {
          if (!entry.list().isEmpty()) {
            continue;
          }
          json.writeStartObject();
          json.writeStringField("id", entry.address());
          json.writeStringField(
              "created", Instant.ofEpochMilli(entry.toProto().getSinceMillis()).toString());
          json.writeStringField(kind(entry.address()), entry.address());
          json.writeEndObject();
        }
        next = page.next();
      } while (!next.isEmpty());
      json.writeEndArray();
      json.writeEndObject();
    });
  }

  private static String kind(String address) {
    return address.indexOf('@') < 0 ? "domain" : "address";
  }

  void add(HttpCall exchange) throws IOException, QueueException {
    Map<String, String> parameters = parameters(exchange);
    String address =
        Optional.ofNullable(parameters.get("address"))
            .or(() -> Optional.ofNullable(parameters.get("domain")))
            .orElseThrow(
                () -> new InputException(Fault.INVALID_FIELD, "No address or domain defined"));
    Suppression entry =
        Suppression.newBuilder()
            .setAddress(address)
            .setAccount(access.writable(exchange, Optional.empty()))
            .setSource(SuppressionAccess.source(exchange, context.trusted()))
            .build();
    SuppressionList.Changed changed = access.add(exchange, List.of(entry));
    SuppressionAccess.refuseProtected(changed, address);
    if (!changed.problems().isEmpty()) {
      throw new InputException(
          Fault.INVALID_FIELD, InputException.quoted(address) + " " + changed.problems().get(0));
    }
    String stored = access.list().find(entry).map(SuppressionEntry::address).orElseThrow();
    exchange.json(
        HttpStatus.OK,
        Json.of(Map.of("suppressed", Json.object().put("id", stored).put(kind(stored), stored))));
  }

  void remove(HttpCall exchange) throws IOException, QueueException {
    String id = parameters(exchange).getOrDefault("id", "");
    SuppressionList.Changed changed =
        access.remove(
            exchange,
            List.of(
                Suppression.newBuilder()
                    .setAddress(id)
                    .setAccount(access.writable(exchange, Optional.empty()))
                    .setSource(SuppressionAccess.source(exchange, context.trusted()))
                    .build()));
    SuppressionAccess.refuseProtected(changed, id);
    if (changed.count() == 0) {
      throw new ApiException(
          HttpStatus.NOT_FOUND,
          "NotFound",
          "no entry has the id " + InputException.quoted(id) + "; ids are addresses or domains");
    }
    exchange.json(HttpStatus.OK, Json.of(Map.of("deleted", id)));
  }

  /** Returns the parameters of the query and of the body, which is a form or JSON, as ZoneMTA. */
  private Map<String, String> parameters(HttpCall exchange) throws IOException {
    Map<String, String> parameters = new HashMap<>();
    for (String name : exchange.queryNames()) {
      parameters.put(name, exchange.query(name).orElse(""));
    }
    byte[] body = exchange.body().readNBytes(BODY_BYTES_MAX);
    if (exchange.contentType().filter(type -> type.is(MediaType.FORM_DATA)).isPresent()) {
      QueryParams.fromQueryString(new String(body, StandardCharsets.UTF_8))
          .forEach(field -> parameters.put(field.getKey(), field.getValue()));
    } else if (body.length > 0) {
      readJson(exchange, body, parameters);
    }
    return parameters;
  }

  private void readJson(HttpCall exchange, byte[] body, Map<String, String> parameters)
      throws IOException {
    try (HeapReservation heap = context.heap().share(exchange.clientName());
        SpoolFile spool = spools.begin();
        JsonReader reader =
            new JsonReader(new ByteArrayInputStream(body), spool, heap, BODY_BYTES_MAX)) {
      if (reader.next() != JsonToken.START_OBJECT) {
        throw new InputException(Fault.INVALID_CONTENT, "the body must be a JSON object");
      }
      while (reader.next() != JsonToken.END_OBJECT) {
        String name = reader.name();
        reader.next();
        parameters.put(name, reader.text().string(TEXT_CHARS_MAX));
      }
      reader.end();
    }
  }
}
