package io.mailraft.ingress.http.mailgun;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.net.UrlEscapers;
import com.linecorp.armeria.common.HttpStatus;
import io.mailraft.events.format.MailgunEvents;
import io.mailraft.http.server.ApiException;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.http.submission.LongReads;
import io.mailraft.ingress.http.submission.QueueAccess;
import io.mailraft.ingress.http.v1.QueryParameters;
import io.mailraft.mail.InputException;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.query.MessageHistory;
import io.mailraft.queue.query.TimeOrderedEvents;
import io.mailraft.queue.query.TimeOrderedEvents.Item;
import io.mailraft.queue.query.TimeOrderedEvents.Place;
import io.mailraft.queue.query.TimeOrderedEvents.Range;
import io.mailraft.runtime.json.Json;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * GET /v3/{domain}/events: the events that the client may read, in the order of time. The domain
 * selects nothing, because it is not stored with a message.
 *
 * <p>Ghost stops at the first empty page, and later continues one second after the last timestamp.
 * So this list has timestamps in whole seconds, and contains a second either completely or not at
 * all.
 */
final class EventsEndpoint {
  /** Well below the 60 seconds that Ghost waits. */
  private static final Duration SEARCH_MAX = Duration.ofSeconds(10);

  /** The token of a page contains the filters, and must fit into a request line. */
  private static final int FILTER_BYTES_MAX = 1_000;

  /** Heap of an item besides the stored texts, in characters. */
  private static final int ITEM_CHARS = 1_000;

  private static final int SECOND = 1_000;

  private final QueueAccess access;
  private final InstantSource clock;
  private final TimeOrderedEvents events = new TimeOrderedEvents(SEARCH_MAX);

  EventsEndpoint(QueueAccess access, InstantSource clock) {
    this.access = access;
    this.clock = clock;
  }

  /**
   * Content of the token of a page. It has the query, because most clients do not repeat that.
   *
   * @param from place of the last event before the page
   */
  record Token(EventQuery query, Place from) {}

  void first(HttpCall exchange) throws IOException, QueueException {
    EventQuery query =
        EventQuery.of(QueryParameters.of(exchange, EventQuery.PARAMETERS.toArray(String[]::new)));
    if (Json.bytes(Json.of(query.filter())).length > FILTER_BYTES_MAX) {
      throw QueryParameters.invalid("the filters", "are too long; use fewer values");
    }
    long millis = query.ascending() ? query.firstSecond() * SECOND : completeEnd(query);
    answer(exchange, query, Place.before(millis));
  }

  /** Serves a further page. Its token replaces all parameters. */
  void next(HttpCall exchange) throws IOException, QueueException {
    Token token;
    try {
      token =
          Json.read(access.cursors().decrypt(exchange.path("token")).getBytes(UTF_8), Token.class);
    } catch (IllegalArgumentException | IOException e) {
      throw new InputException(
          InputException.Fault.INVALID_PARAMETER,
          "the page of events is unknown; use the URL in paging.next, or begin again",
          e);
    }
    if (!token.query().ascending()) {
      // Another node can have served the previous page.
      var _ = access.freshness().catchUpTo(token.from().millis() + 1);
    }
    answer(exchange, token.query(), token.from());
  }

  /** Returns the end of the last second of a query of which this node has all events. */
  private long completeEnd(EventQuery query) throws QueueException {
    long wanted = Math.min(query.lastSecond() + 1, clock.instant().getEpochSecond()) * SECOND;
    return wholeSecond(access.freshness().catchUpTo(wanted));
  }

  private static long wholeSecond(long millis) {
    return millis - millis % SECOND;
  }

  private void answer(HttpCall exchange, EventQuery query, Place from)
      throws IOException, QueueException {
    List<ObjectNode> items = new ArrayList<>();
    Place last = from;
    if (!query.filter().selectsNothing()) {
      long endMillis = query.ascending() ? completeEnd(query) : query.firstSecond() * SECOND;
      Range range = new Range(from, Place.before(endMillis), query.ascending());
      try (LongReads.Read read = access.beginRead(exchange)) {
        MessageHistory history = access.history(exchange, read);
        List<Item> page =
            events
                .page(history, range, query.filter(), query.limit())
                .orElseThrow(EventsEndpoint::unfinished);
        exchange.hold(page, item -> ITEM_CHARS + item.storedBytes());
        for (Item item : page) {
          last = item.place();
          items.add(
              MailgunEvents.item(
                  item.event(),
                  item.id(),
                  wholeSecond(last.millis()),
                  history.recipients(item.event(), 1)));
        }
      }
    }
    exchange.jsonStream(
        Json.of(
            Map.of(
                "items", items, "paging", Map.of("next", url(exchange, new Token(query, last))))));
  }

  private static ApiException unfinished() {
    return new ApiException(
        HttpStatus.SERVICE_UNAVAILABLE,
        "Busy",
        "the search has found no matching event within %d s; repeat the request to continue it"
            .formatted(SEARCH_MAX.toSeconds()),
        Optional.of(Duration.ofSeconds(1)));
  }

  private String url(HttpCall exchange, Token token) {
    return url(exchange, "events/" + access.cursors().encrypt(Json.text(Json.of(token))));
  }

  /** Returns the URL of a path below the domain of a request. */
  static String url(HttpCall exchange, String path) {
    boolean tls =
        !exchange.tls().isEmpty()
            || exchange.header("x-forwarded-proto").orElse("").equals("https");
    return "%s://%s/v3/%s/%s"
        .formatted(
            tls ? "https" : "http",
            exchange.header(":authority").or(() -> exchange.header("host")).orElse("localhost"),
            UrlEscapers.urlPathSegmentEscaper().escape(exchange.path("domain")),
            path);
  }
}
