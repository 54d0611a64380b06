package io.mailraft.ingress.http.zonemta;

import com.google.common.base.CharMatcher;
import com.linecorp.armeria.common.HttpStatus;
import io.mailraft.http.server.ApiException;
import io.mailraft.http.server.BlockingCalls;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.http.submission.LongReads;
import io.mailraft.ingress.http.submission.QueueAccess;
import io.mailraft.mail.InputException;
import io.mailraft.mail.InputException.Fault;
import io.mailraft.queue.model.DeliveryPage;
import io.mailraft.queue.model.ListedDelivery;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.query.QueueBrowser.State;
import java.io.IOException;

/** GET /queued/{type}/{zone}: lists the deliveries of a zone, page by page. */
record QueuedEndpoint(QueueAccess access, ZoneNames zones) implements BlockingCalls.Call {
  @Override
  public void serve(HttpCall exchange) throws IOException, QueueException {
    String type = exchange.path("type");
    State state =
        switch (type) {
          case "active", "queued" -> State.ACTIVE;
          case "deferred" -> State.DEFERRED;
          default ->
              throw new ApiException(
                  HttpStatus.NOT_FOUND,
                  "NotFound",
                  "unknown list " + InputException.quoted(type) + "; use active or deferred");
        };
    String zone = zones.requireKnown(exchange, exchange.path("zone"));
    DeliveryPage page = page(exchange, state, zone);
    exchange.hold(page.rows(), listed -> listed.delivery().getSerializedSize());
    exchange.jsonStream(json -> {
      json.writeStartObject();
      json.writeArrayFieldStart("list");
      for (ListedDelivery row : page.rows()) {
        json.writeStartObject();
        json.writeStringField("id", row.id().toString());
        json.writeStringField("zone", row.delivery().getZone());
        json.writeStringField("recipient", row.delivery().getAddress());
        json.writeEndObject();
      }
      json.writeEndArray();
      if (page.next().isPresent()) {
        json.writeStringField("next", access.cursors().encrypt(page.next().get()));
      }
      json.writeEndObject();
    });
  }

  private String position(String start) throws InputException {
    if (CharMatcher.inRange('0', '9').matchesAllOf(start)) {
      return start;
    }
    try {
      return access.cursors().decrypt(start);
    } catch (IllegalArgumentException e) {
      throw new InputException(
          Fault.INVALID_PARAMETER,
          "start: must be a number of rows to skip, or the value of next from the previous page",
          e);
    }
  }

  private DeliveryPage page(HttpCall exchange, State state, String zone) throws IOException {
    int limit = PageParameters.limit(exchange);
    String start = position(exchange.query("start").orElse(""));
    try (LongReads.Read read = access.beginRead(exchange)) {
      return access.browser(exchange, read).page(state, zone, start, limit);
    } catch (IllegalArgumentException e) {
      throw new InputException(Fault.INVALID_PARAMETER, String.valueOf(e.getMessage()), e);
    }
  }
}
