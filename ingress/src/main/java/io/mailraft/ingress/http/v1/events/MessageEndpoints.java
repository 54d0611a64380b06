package io.mailraft.ingress.http.v1.events;

import com.fasterxml.jackson.core.JsonGenerator;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.ingress.http.server.ApiException;
import io.mailraft.ingress.http.server.HttpCall;
import io.mailraft.ingress.http.submission.LongReads;
import io.mailraft.ingress.http.submission.QueueAccess;
import io.mailraft.ingress.http.v1.QueryParameters;
import io.mailraft.mail.InputException;
import io.mailraft.queue.model.EventPage;
import io.mailraft.queue.model.ListedDelivery;
import io.mailraft.queue.model.MessageEvent;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.MessagePage;
import io.mailraft.queue.model.MessageSummary;
import io.mailraft.queue.model.ReplyCategories;
import io.mailraft.queue.query.MessageHistory;
import io.mailraft.queue.query.MessageQuery.State;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Calls GET /v1/messages, /v1/messages/{id} and /v1/messages/{id}/events. */
final class MessageEndpoints {
  /** Usual deliveries of one page need no reservation of heap. */
  private static final int DELIVERIES_PAGE = 100;

  private final QueueAccess access;
  private final EventJson events;

  MessageEndpoints(QueueAccess access, EventJson events) {
    this.access = access;
    this.events = events;
  }

  void message(HttpCall exchange) throws IOException {
    QueryParameters.of(exchange);
    MessageHistory history = access.history(exchange);
    MessageSummary message = find(exchange, history);
    exchange.jsonStream(
        json -> {
          json.writeStartObject();
          writeMessage(json, message, history.deliveries(message.id(), 1, 1));
          json.writeArrayFieldStart("deliveries");
          deliveries(exchange, json, message, history);
          json.writeEndArray();
          json.writeEndObject();
        });
  }

  void events(HttpCall exchange) throws IOException {
    QueryParameters parameters = QueryParameters.of(exchange, "cursor", "limit");
    MessageSummary message = find(exchange, access.history(exchange));
    EventPage page;
    try (LongReads.Read read = access.beginRead(exchange)) {
      page = page(message, parameters, access.history(exchange, read));
    }
    exchange.hold(
        page.events(), event -> event.what().getSerializedSize() + event.recipient().length());
    exchange.jsonStream(
        json -> {
          json.writeStartObject();
          json.writeStringField("id", message.id().toString());
          json.writeArrayFieldStart("events");
          for (MessageEvent event : page.events()) {
            events.write(json, event);
          }
          json.writeEndArray();
          next(json, page.next());
          json.writeEndObject();
        });
  }

  private static EventPage page(
      MessageSummary message, QueryParameters parameters, MessageHistory history)
      throws InputException {
    int limit = parameters.limit();
    String cursor = parameters.text("cursor").orElse("");
    try {
      return history.events(message.id(), cursor, limit);
    } catch (IllegalArgumentException e) {
      throw QueryParameters.invalid(
          "cursor", "must be the value of next from the previous page", e);
    }
  }

  void search(HttpCall exchange) throws IOException {
    SearchParameters parameters = new SearchParameters(exchange);
    MessagePage page;
    try (LongReads.Read read = access.beginRead(exchange)) {
      page =
          access
              .history(exchange, read)
              .search(parameters.query(), parameters.cursor(access.cursors()), parameters.limit());
    }
    exchange.hold(
        page.messages(),
        match ->
            match.message().envelope().getSerializedSize()
                + match.deliveries().stream()
                    .mapToInt(listed -> listed.delivery().getSerializedSize())
                    .sum());
    exchange.jsonStream(
        json -> {
          json.writeStartObject();
          json.writeArrayFieldStart("messages");
          for (MessagePage.Match match : page.messages()) {
            json.writeStartObject();
            writeMessage(json, match.message(), match.deliveries());
            json.writeArrayFieldStart("deliveries");
            for (ListedDelivery listed : match.deliveries()) {
              delivery(json, listed);
            }
            json.writeEndArray();
            json.writeEndObject();
          }
          json.writeEndArray();
          next(json, page.next().map(MessageId::toString).map(access.cursors()::encrypt));
          json.writeEndObject();
        });
  }

  private static void next(JsonGenerator json, Optional<String> next) throws IOException {
    if (next.isPresent()) {
      json.writeStringField("next", next.get());
    }
  }

  private static MessageSummary find(HttpCall exchange, MessageHistory history)
      throws ApiException {
    String text = exchange.path("id");
    Optional<MessageSummary> found;
    try {
      found = history.message(MessageId.parse(text));
    } catch (IllegalArgumentException e) {
      ApiException exception = QueueAccess.notFound(text);
      exception.initCause(e);
      throw exception;
    }
    return found.orElseThrow(() -> QueueAccess.notFound(text));
  }

  private static void writeMessage(
      JsonGenerator json, MessageSummary message, List<ListedDelivery> deliveries)
      throws IOException {
    json.writeStringField("id", message.id().toString());
    json.writeStringField("from", message.envelope().getSender());
    EventJson.text(json, "subject", message.envelope().getSubject());
    json.writeStringField("accepted", EventJson.time(message.envelope().getAcceptedMillis()));
    if (message.endedMillis().isPresent()) {
      json.writeStringField("ended", EventJson.time(message.endedMillis().getAsLong()));
    }
    json.writeNumberField("size", message.contentBytes());
    json.writeNumberField("recipients", message.recipients());
    EventJson.writeSubmission(json, withSendAt(message.envelope(), deliveries));
    EventJson.writeClientData(json, message.envelope());
  }

  /** Returns the envelope with the time of the first attempt, if it was changed later. */
  private static Envelope withSendAt(Envelope envelope, List<ListedDelivery> deliveries) {
    return deliveries.stream()
        .map(listed -> listed.delivery().getSendAtMillis())
        .filter(millis -> millis > 0)
        .findFirst()
        .map(millis -> envelope.toBuilder().setSendAtMillis(millis).build())
        .orElse(envelope);
  }

  /** Writes all deliveries, page by page, because a message can have many. */
  private static void deliveries(
      HttpCall exchange, JsonGenerator json, MessageSummary message, MessageHistory history)
      throws IOException {
    int next = 1;
    while (next > 0) {
      List<ListedDelivery> page = history.deliveries(message.id(), next, DELIVERIES_PAGE);
      exchange.hold(page, listed -> listed.delivery().getSerializedSize());
      for (ListedDelivery listed : page) {
        delivery(json, listed);
      }
      next = page.size() < DELIVERIES_PAGE ? 0 : page.getLast().seq() + 1;
    }
  }

  private static void delivery(JsonGenerator json, ListedDelivery listed) throws IOException {
    StoredDelivery row = listed.delivery();
    json.writeStartObject();
    json.writeNumberField("seq", listed.seq());
    json.writeStringField("recipient", row.getAddress());
    json.writeStringField("zone", row.getZone());
    json.writeStringField("state", SearchParameters.name(State.of(listed)));
    json.writeNumberField("attempts", row.getAttempts());
    time(json, "last", row.getLastMillis());
    time(json, "next", row.getNextMillis());
    EventJson.text(json, "reply", row.getReply());
    EventJson.text(json, "category", ReplyCategories.name(row.getCategory()));
    json.writeEndObject();
  }

  private static void time(JsonGenerator json, String name, long millis) throws IOException {
    if (millis > 0) {
      json.writeStringField(name, EventJson.time(millis));
    }
  }
}
