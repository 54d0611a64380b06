package io.mailraft.ingress.http.resend;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonToken;
import com.google.common.collect.Comparators;
import com.linecorp.armeria.common.HttpStatus;
import io.mailraft.api.log.Envelope;
import io.mailraft.http.json.JsonReader;
import io.mailraft.http.server.ApiException;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.http.submission.ApiClient;
import io.mailraft.ingress.http.submission.HttpSubmissionContext;
import io.mailraft.ingress.http.submission.LongReads;
import io.mailraft.ingress.http.submission.QueueAccess;
import io.mailraft.ingress.http.submission.RefusalLog;
import io.mailraft.ingress.http.submission.RequestPreconditions;
import io.mailraft.ingress.http.v1.IdempotencyKeyHeader;
import io.mailraft.ingress.http.v1.MessageSubmitter;
import io.mailraft.ingress.http.v1.QueryParameters;
import io.mailraft.mail.InputException;
import io.mailraft.mail.spool.Spool;
import io.mailraft.mail.spool.SpoolFile;
import io.mailraft.queue.model.ListedDelivery;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.MessagePage;
import io.mailraft.queue.model.MessageSummary;
import io.mailraft.queue.model.Operation;
import io.mailraft.queue.model.OperationRequest;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.operation.MessageOperations;
import io.mailraft.queue.query.DeliveryStatus;
import io.mailraft.queue.query.MessageHistory;
import io.mailraft.queue.query.MessageQuery;
import io.mailraft.queue.query.MessageQuery.State;
import io.mailraft.runtime.json.Json;
import io.mailraft.runtime.memory.HeapReservation;
import io.mailraft.runtime.task.Turn;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** The calls for single emails: send, get, list, update and cancel. */
record EmailEndpoints(
    HttpSubmissionContext context, MessageSubmitter submitter, QueueAccess access, Spool spools) {
  private static final int LIST_DEFAULT = 20;
  private static final int LIST_MAX = 100;

  /** Resend accepts no more in to, cc and bcc. */
  private static final int LISTED_RECIPIENTS_MAX = 150;

  /** Pages of the search that one list may read. */
  private static final int PAGES_MAX = 50;

  private static final int UPDATE_BYTES_MAX = 4 << 10;

  void send(HttpCall exchange, RefusalLog log) throws IOException, QueueException {
    RequestPreconditions.json(exchange, context);
    ApiClient client = RequestPreconditions.sender(exchange, context, log);
    Optional<IdempotencyKeyHeader> key = IdempotencyKeyHeader.of(exchange, client);
    MessageSubmitter.Submitted submitted;
    try (HeapReservation heap = context.heap().share(exchange.clientName())) {
      submitted = submitter.submit(exchange.body(), client, key, heap, log);
      log.onAccepted();
    }
    // The response follows the return of submit: a majority now has the message on disk (I1).
    String id = ResendIds.ofMessage(exchange, submitted.submission().id());
    exchange.json(HttpStatus.OK, Json.of(Map.of("id", id)));
  }

  void get(HttpCall exchange) throws IOException {
    MessageHistory history = access.history(exchange);
    MessageId id = id(exchange);
    MessageSummary message =
        history.message(id).orElseThrow(() -> QueueAccess.notFound(id.toString()));
    List<ListedDelivery> deliveries;
    try (LongReads.Read read = access.beginRead(exchange)) {
      deliveries = access.history(exchange, read).deliveries(id, 1, MessageHistory.PAGE_MAX);
    }
    exchange.hold(deliveries, listed -> listed.delivery().getSerializedSize());
    exchange.jsonStream(json -> write(exchange, json, message, deliveries));
  }

  void list(HttpCall exchange) throws IOException {
    QueryParameters parameters = QueryParameters.of(exchange, "limit", "after", "before");
    int limit = parameters.text("limit").isPresent() ? parameters.limit() : LIST_DEFAULT;
    Optional<MessageId> after = cursor(parameters, "after");
    Optional<MessageId> before = cursor(parameters, "before");
    if (limit > LIST_MAX) {
      throw QueryParameters.invalid("limit", "must be at most " + LIST_MAX);
    }
    if (after.isPresent() && before.isPresent()) {
      throw QueryParameters.invalid("before", "cannot be used together with after");
    }
    List<MessagePage.Match> found;
    Map<MessageSummary, List<ListedDelivery>> shown = new LinkedHashMap<>();
    try (LongReads.Read read = access.beginRead(exchange)) {
      MessageHistory history = access.history(exchange, read);
      found = search(history, after, before, limit + 1);
      int count = Math.min(limit, found.size());
      for (MessagePage.Match match :
          before.isPresent()
              ? found.subList(found.size() - count, found.size())
              : found.subList(0, count)) {
        // A match has only its first deliveries.
        shown.put(
            match.message(), history.deliveries(match.message().id(), 1, LISTED_RECIPIENTS_MAX));
      }
    }
    exchange.hold(
        List.copyOf(shown.entrySet()),
        row ->
            row.getKey().envelope().getSerializedSize()
                + row.getValue().stream()
                    .mapToInt(listed -> listed.delivery().getSerializedSize())
                    .sum());
    exchange.jsonStream(json -> {
      json.writeStartObject();
      json.writeStringField("object", "list");
      json.writeBooleanField("has_more", found.size() > limit);
      json.writeArrayFieldStart("data");
      for (Map.Entry<MessageSummary, List<ListedDelivery>> row : shown.entrySet()) {
        write(exchange, json, row.getKey(), row.getValue());
      }
      json.writeEndArray();
      json.writeEndObject();
    });
  }

  private static Optional<MessageId> cursor(QueryParameters parameters, String name)
      throws InputException {
    Optional<String> text = parameters.text(name);
    try {
      return text.map(ResendIds::message);
    } catch (IllegalArgumentException e) {
      throw QueryParameters.invalid(name, "is not the id of an email", e);
    }
  }

  /**
   * Returns the messages that are closest to a cursor, newest first. Very old ones can be missing.
   */
  private static List<MessagePage.Match> search(
      MessageHistory history, Optional<MessageId> after, Optional<MessageId> before, int count)
      throws InputException {
    MessageQuery query =
        new MessageQuery(
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            List.of(),
            Optional.empty(),
            Optional.empty(),
            before.map(MessageId::millis).orElse(0L),
            after
                .map(id -> Math.min(MessageQuery.MILLIS_END, id.millis() + 1))
                .orElse(MessageQuery.MILLIS_END));
    List<MessagePage.Match> found = new ArrayList<>();
    Optional<MessageId> next = Optional.empty();
    for (int pages = 0; pages < PAGES_MAX; pages++) {
      MessagePage page = history.search(query, next, before.isPresent() ? LIST_MAX : count);
      for (MessagePage.Match match : page.messages()) {
        MessageId id = match.message().id();
        if (after.filter(cursor -> id.compareTo(cursor) >= 0).isEmpty()
            && before.filter(cursor -> id.compareTo(cursor) <= 0).isEmpty()) {
          found.add(match);
        }
      }
      next = page.next();
      if (before.isPresent()) {
        // The search begins with the newest message, so the closest ones come last.
        found.subList(0, Math.max(0, found.size() - count)).clear();
      } else if (found.size() >= count) {
        return found.subList(0, count);
      }
      if (next.isEmpty()) {
        return found;
      }
    }
    if (before.isPresent()) {
      throw QueryParameters.invalid("before", "the search is too long; use GET /v1/messages");
    }
    return found;
  }

  void update(HttpCall exchange) throws IOException, QueueException {
    RequestPreconditions.json(exchange, context);
    MessageId id = changeable(exchange, "reschedule");
    Instant sendAt = scheduledAt(exchange);
    Results results = new Results();
    access
        .operations(exchange)
        .reschedule(id, 0, sendAt, "rescheduled by " + client(exchange), results::add);
    if (!results.kinds.contains(MessageOperations.Result.DONE)) {
      throw new ApiException(
          HttpStatus.CONFLICT,
          "Ended",
          "the email cannot be rescheduled: it is not scheduled any more");
    }
    confirm(exchange, id);
  }

  private Instant scheduledAt(HttpCall exchange) throws IOException {
    Instant now = context.clock().instant();
    Optional<Instant> given = Optional.empty();
    try (HeapReservation heap = context.heap().share(exchange.clientName());
        SpoolFile spool = spools.begin();
        JsonReader reader = new JsonReader(exchange.body(), spool, heap, UPDATE_BYTES_MAX)) {
      if (reader.next() != JsonToken.START_OBJECT) {
        throw new InputException(
            InputException.Fault.INVALID_CONTENT, "the body must be an object with scheduled_at");
      }
      while (reader.next() != JsonToken.END_OBJECT) {
        String field = reader.name();
        reader.next();
        switch (field) {
          case "scheduled_at" -> given = Optional.of(ResendFields.scheduledAt(reader, now));
          // Libraries repeat the id of the path.
          case "id", "email_id" -> {
            var _ = reader.text();
          }
          default -> throw reader.invalid("cannot be changed; only scheduled_at can");
        }
      }
      reader.end();
    }
    return Comparators.max(
        now, given.orElseThrow(() -> InputException.field("scheduled_at", "is missing")));
  }

  /** Results of an operation for the deliveries of a message. */
  private static final class Results {
    private final Set<MessageOperations.Result> kinds =
        EnumSet.noneOf(MessageOperations.Result.class);
    private final Turn turn = new Turn();

    void add(MessageOperations.Changed row) {
      // An operation that changes nothing never waits for the log.
      turn.spend(row.row().delivery().getSerializedSize());
      kinds.add(row.result());
    }
  }

  private MessageId changeable(HttpCall exchange, String action)
      throws IOException, QueueException {
    MessageId id = id(exchange);
    if (!access.canChange(exchange, id, action)) {
      throw QueueAccess.notFound(id.toString());
    }
    return id;
  }

  private String client(HttpCall exchange) throws IOException {
    return ApiClient.of(exchange, context.trusted()).describe();
  }

  private static void confirm(HttpCall exchange, MessageId id) throws IOException {
    String text = ResendIds.ofMessage(exchange, id);
    exchange.json(HttpStatus.OK, Json.of(Json.object().put("object", "email").put("id", text)));
  }

  private static MessageId id(HttpCall exchange) throws ApiException {
    String text = exchange.path("id");
    try {
      return ResendIds.message(text);
    } catch (IllegalArgumentException e) {
      ApiException unknown = QueueAccess.notFound(text);
      unknown.initCause(e);
      throw unknown;
    }
  }

  private void write(
      HttpCall exchange,
      JsonGenerator json,
      MessageSummary message,
      List<ListedDelivery> deliveries)
      throws IOException {
    Envelope envelope = message.envelope();
    long sendAt =
        deliveries.stream()
            .mapToLong(listed -> listed.delivery().getSendAtMillis())
            .filter(millis -> millis > 0)
            .findFirst()
            .orElse(envelope.getSendAtMillis());
    json.writeStartObject();
    json.writeStringField("object", "email");
    json.writeStringField("id", ResendIds.ofMessage(exchange, message.id()));
    json.writeArrayFieldStart("to");
    for (ListedDelivery listed : deliveries) {
      json.writeString(listed.delivery().getAddress());
    }
    json.writeEndArray();
    json.writeStringField("from", envelope.getSender());
    json.writeStringField("created_at", time(envelope.getAcceptedMillis()));
    json.writeStringField("subject", envelope.getSubject());
    json.writeStringField("message_id", envelope.getMessageId());
    // The content is not read, and the envelope does not tell cc and bcc from to.
    for (String unknown : List.of("html", "text", "cc", "bcc", "reply_to")) {
      json.writeNullField(unknown);
    }
    json.writeStringField("last_event", lastEvent(deliveries, sendAt));
    if (sendAt > 0) {
      json.writeStringField("scheduled_at", time(sendAt));
    } else {
      json.writeNullField("scheduled_at");
    }
    json.writeArrayFieldStart("tags");
    for (String tag : envelope.getTagsList()) {
      int colon = tag.indexOf(':');
      json.writeStartObject();
      json.writeStringField("name", colon < 0 ? tag : tag.substring(0, colon));
      json.writeStringField("value", colon < 0 ? "" : tag.substring(colon + 1));
      json.writeEndObject();
    }
    json.writeEndArray();
    json.writeEndObject();
  }

  private static String time(long millis) {
    return Instant.ofEpochMilli(millis).toString();
  }

  /** Returns Resend's name for the state of a message: of open deliveries, if there are any. */
  private String lastEvent(List<ListedDelivery> deliveries, long sendAtMillis) {
    Set<State> states =
        deliveries.stream()
            .map(State::of)
            .collect(Collectors.toCollection(() -> EnumSet.noneOf(State.class)));
    boolean attempted = deliveries.stream().anyMatch(row -> row.delivery().getAttempts() > 0);
    if (states.contains(State.DEFERRED)) {
      return sendAtMillis > context.clock().millis() && !attempted
          ? "scheduled"
          : "delivery_delayed";
    }
    if (states.contains(State.QUEUED)
        || states.contains(State.ACTIVE)
        || states.contains(State.HELD)) {
      return "queued";
    }
    if (states.contains(State.BOUNCED)) {
      return "bounced";
    }
    if (states.contains(State.EXPIRED)) {
      return "failed";
    }
    if (states.contains(State.SUPPRESSED)) {
      return "suppressed";
    }
    if (deliveries.stream().map(DeliveryStatus::of).anyMatch(DeliveryStatus::complained)) {
      return "complained";
    }
    return states.contains(State.CANCELLED) ? "canceled" : "delivered";
  }

  void cancel(HttpCall exchange) throws IOException, QueueException {
    MessageId id = changeable(exchange, "cancel");
    Results results = new Results();
    access
        .operations(exchange)
        .apply(
            new OperationRequest(Operation.CANCEL, "cancelled by " + client(exchange)),
            id,
            0,
            results::add);
    if (!results.kinds.contains(MessageOperations.Result.DONE)) {
      // Clients of this API take any success to mean that the recipients get no mail.
      throw !results.kinds.contains(MessageOperations.Result.PENDING)
          ? new ApiException(
              HttpStatus.CONFLICT,
              "Ended",
              "the email cannot be cancelled: it was sent, or has failed")
          : new ApiException(
              HttpStatus.CONFLICT,
              "Active",
              "the email is being sent; it is cancelled only if this attempt fails temporarily");
    }
    confirm(exchange, id);
  }
}
