package io.mailraft.ingress.http.v1.events;

import com.fasterxml.jackson.core.JsonGenerator;
import com.google.common.collect.ImmutableMultiset;
import com.google.common.collect.Multiset;
import com.linecorp.armeria.common.HttpStatus;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.events.format.EventJson;
import io.mailraft.http.server.ApiException;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.http.submission.HttpSubmissionContext;
import io.mailraft.ingress.http.submission.LongReads;
import io.mailraft.ingress.http.submission.QueueAccess;
import io.mailraft.ingress.http.v1.QueryParameters;
import io.mailraft.mail.InputException;
import io.mailraft.queue.model.EventPage;
import io.mailraft.queue.model.Flows;
import io.mailraft.queue.model.ListedDelivery;
import io.mailraft.queue.model.MessageEvent;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.MessagePage;
import io.mailraft.queue.model.MessageSummary;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.query.DeliveryStatus;
import io.mailraft.queue.query.MessageHistory;
import io.mailraft.queue.query.MessageQuery.State;
import io.mailraft.queue.query.WaitEstimates;
import io.mailraft.queue.query.WaitEstimates.Estimate;
import io.mailraft.runtime.json.Json;
import java.io.IOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Calls GET /v1/messages, /v1/messages/{id}, /v1/messages/{id}/events and /v1/estimate. */
record MessageEndpoints(QueueAccess access, HttpSubmissionContext context, EventJson events) {
  /** Usual deliveries of one page need no reservation of heap. */
  private static final int DELIVERIES_PAGE = 100;

  /** Deliveries of each found message whose states are counted. */
  private static final int COUNTED_MAX = 1_000;

  void message(HttpCall exchange) throws IOException {
    QueryParameters.of(exchange);
    MessageHistory history = access.history(exchange);
    MessageSummary message = find(exchange, history);
    Map<Integer, Estimate> estimates = estimates(exchange, message);
    exchange.jsonStream(json -> {
      json.writeStartObject();
      writeMessage(json, message, history.deliveries(message.id(), 1, 1));
      json.writeArrayFieldStart("deliveries");
      deliveries(exchange, json, message, history, estimates);
      json.writeEndArray();
      json.writeEndObject();
    });
  }

  /** Returns the estimates for the first deliveries of a message, by their numbers. */
  private Map<Integer, Estimate> estimates(HttpCall exchange, MessageSummary message)
      throws ApiException {
    Map<Integer, Estimate> found = new HashMap<>();
    try (LongReads.Read read = access.beginRead(exchange)) {
      WaitEstimates estimates = access.estimates(exchange, read);
      for (ListedDelivery listed :
          access.history(exchange, read).deliveries(message.id(), 1, DELIVERIES_PAGE)) {
        estimates.of(listed).ifPresent(estimate -> found.put(listed.seq(), estimate));
      }
    }
    return found;
  }

  void estimate(HttpCall exchange) throws IOException {
    String tag =
        QueryParameters.of(exchange, "tag")
            .filter("tag")
            .orElseThrow(() ->
                QueryParameters.invalid("tag", "is missing; example: /v1/estimate?tag=spring"));
    WaitEstimates.TagEstimate estimate;
    try (LongReads.Read read = access.beginRead(exchange)) {
      estimate = access.estimates(exchange, read).ofTag(tag);
    }
    exchange.json(
        HttpStatus.OK,
        json -> {
          json.writeStartObject();
          json.writeStringField("tag", tag);
          json.writeBooleanField("queued", estimate.queued());
          time(json, "estimatedEnd", estimate.end().map(Instant::toEpochMilli).orElse(0L));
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
    exchange.jsonStream(json -> {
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

  void search(HttpCall exchange) throws IOException, QueueException {
    SearchParameters parameters = new SearchParameters(exchange);
    MessagePage page;
    Map<MessageId, Multiset<String>> states = new HashMap<>();
    try (LongReads.Read read = access.beginRead(exchange)) {
      MessageHistory history = access.history(exchange, read);
      page =
          history.search(
              parameters.query(history.accounts()),
              parameters.cursor(access.cursors()),
              parameters.limit());
      if (page.messages().isEmpty() && parameters.cursor(access.cursors()).isEmpty()) {
        parameters.checkNames(
            exchange,
            access.names(read),
            access.readsAll(exchange),
            context.rights(exchange).usableZones());
      }
      if (parameters.countsStates()) {
        page.messages().forEach(match -> states.put(match.message().id(), states(match, history)));
      }
    }
    exchange.hold(
        page.messages(),
        match ->
            match.message().envelope().getSerializedSize()
                + match.deliveries().stream()
                    .mapToInt(listed -> listed.delivery().getSerializedSize())
                    .sum());
    exchange.jsonStream(json -> {
      json.writeStartObject();
      json.writeArrayFieldStart("messages");
      for (MessagePage.Match match : page.messages()) {
        json.writeStartObject();
        writeMessage(json, match.message(), match.deliveries());
        Multiset<String> counted = states.get(match.message().id());
        if (counted != null) {
          json.writeObjectFieldStart("states");
          for (Multiset.Entry<String> state : counted.entrySet()) {
            json.writeNumberField(state.getElement(), state.getCount());
          }
          json.writeEndObject();
        }
        json.writeArrayFieldStart("deliveries");
        for (ListedDelivery listed : match.deliveries()) {
          json.writeStartObject();
          delivery(json, listed);
          json.writeEndObject();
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

  /**
   * Counts the deliveries of a message by their state, also those that the search did not match.
   */
  private static Multiset<String> states(MessagePage.Match match, MessageHistory history) {
    List<ListedDelivery> deliveries =
        match.deliveries().size() < match.message().recipients()
            ? history.deliveries(match.message().id(), 1, COUNTED_MAX)
            : match.deliveries();
    return deliveries.stream()
        .map(listed -> DeliveryStatus.of(listed).stateName())
        .collect(ImmutableMultiset.toImmutableMultiset());
  }

  private static void writeMessage(
      JsonGenerator json, MessageSummary message, List<ListedDelivery> deliveries)
      throws IOException {
    json.writeStringField("id", message.id().toString());
    json.writeStringField("from", message.envelope().getSender());
    Json.writeText(json, "subject", message.envelope().getSubject());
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
        .filter(listed -> !listed.delivery().getCopy())
        .map(listed -> listed.delivery().getSendAtMillis())
        .filter(millis -> millis > 0)
        .findFirst()
        .map(millis -> envelope.toBuilder().setSendAtMillis(millis).build())
        .orElse(envelope);
  }

  /** Writes all deliveries, page by page, because a message can have many. */
  private void deliveries(
      HttpCall exchange,
      JsonGenerator json,
      MessageSummary message,
      MessageHistory history,
      Map<Integer, Estimate> estimates)
      throws IOException {
    int next = 1;
    while (next > 0) {
      List<ListedDelivery> page = history.deliveries(message.id(), next, DELIVERIES_PAGE);
      exchange.hold(page, listed -> listed.delivery().getSerializedSize());
      for (ListedDelivery listed : page) {
        json.writeStartObject();
        delivery(json, listed);
        Estimate estimate = estimates.get(listed.seq());
        if (estimate != null && State.of(listed) == State.QUEUED) {
          time(json, "estimated", estimate.time().map(Instant::toEpochMilli).orElse(0L));
          if (access.readsAll(exchange)) {
            json.writeNumberField("ahead", estimate.ahead());
          }
        }
        json.writeEndObject();
      }
      next = page.size() < DELIVERIES_PAGE ? 0 : page.getLast().seq() + 1;
    }
  }

  private static void delivery(JsonGenerator json, ListedDelivery listed) throws IOException {
    StoredDelivery row = listed.delivery();
    DeliveryStatus status = DeliveryStatus.of(listed);
    json.writeNumberField("seq", listed.seq());
    json.writeStringField("recipient", row.getAddress());
    if (row.getCopy()) {
      json.writeBooleanField("copy", true);
    }
    json.writeStringField("zone", row.getZone());
    json.writeStringField("state", status.stateName());
    if (status.lateBounce()) {
      json.writeBooleanField("lateBounce", true);
    }
    if (status.complained()) {
      json.writeBooleanField("complained", true);
    }
    json.writeStringField("priority", Flows.priority(row.getPriority()).text());
    json.writeNumberField("attempts", row.getAttempts());
    time(json, "last", row.getLastMillis());
    time(json, "next", row.getNextMillis());
    Json.writeText(json, "reply", status.reply());
    Json.writeText(json, "category", status.category());
  }

  private static void time(JsonGenerator json, String name, long millis) throws IOException {
    if (millis > 0) {
      json.writeStringField(name, EventJson.time(millis));
    }
  }
}
