package io.mailraft.ingress.http.v1.events;

import com.linecorp.armeria.common.MediaType;
import io.mailraft.api.EventNames;
import io.mailraft.events.format.EventJson;
import io.mailraft.http.server.BlockingCalls;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.http.submission.LongReads;
import io.mailraft.ingress.http.submission.QueueAccess;
import io.mailraft.ingress.http.v1.QueryParameters;
import io.mailraft.mail.InputException;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.query.EventStream;
import io.mailraft.queue.query.GapDetector;
import io.mailraft.queue.query.MessageHistory;
import io.mailraft.queue.query.StreamPage;
import io.mailraft.queue.replica.EventCursor;
import io.mailraft.runtime.json.Json;
import io.mailraft.security.account.Account;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * GET /v1/events: all events as a stream of server-sent events.
 *
 * <p>The id of an event is the log position after it in each shard, which is the same on every
 * node. A client that reconnects with this id, to any node, continues after that event.
 *
 * @param streamMax time after which a stream ends. The client reconnects, and its account and
 *     rights are checked again
 */
record EventStreamEndpoint(QueueAccess access, EventJson events, Duration streamMax)
    implements BlockingCalls.Call {
  private static final MediaType EVENTS = MediaType.create("text", "event-stream");
  private static final int PAGE_SIZE = 200;

  /** Interval of keep-alive comments, which prevent proxies from closing the connection. */
  private static final Duration KEEP_ALIVE_INTERVAL = Duration.ofSeconds(15);

  private static final String PREAMBLE = "retry: 1000\n\n";
  private static final String GAP = "event: gap\ndata: {}\n\n";

  @Override
  public void serve(HttpCall exchange) throws IOException, QueueException {
    try (LongReads.Read read = access.beginRead(exchange)) {
      serve(exchange, read);
    }
  }

  private void serve(HttpCall exchange, LongReads.Read read) throws IOException, QueueException {
    MessageHistory history = access.history(exchange, read);
    EventCursor cursor = startCursor(exchange, history);
    GapDetector gaps = history.gaps(cursor);
    try (EventStream stream = history.follow(cursor);
        OutputStream out = exchange.stream(EVENTS, OptionalLong.empty())) {
      write(out, PREAMBLE);
      out.flush();
      long start = System.nanoTime();
      long lastWrite = start;
      while (System.nanoTime() - start < streamMax.toNanos()) {
        Duration left = streamMax.minusNanos(System.nanoTime() - start);
        StreamPage page =
            stream.next(
                PAGE_SIZE, left.compareTo(KEEP_ALIVE_INTERVAL) < 0 ? left : KEEP_ALIVE_INTERVAL);
        boolean gap = gaps.check(cursor, page).isPresent();
        cursor = page.end();
        read.endPage();
        if (!Account.isCurrent(exchange.context())) {
          return; // The client reconnects, and its credentials are checked again.
        }
        if (gap) {
          write(out, GAP);
        }
        for (StreamPage.Item item : page.events()) {
          write(out, text(item));
        }
        // The stream can be silent although events occur, if the client may not read their
        // messages.
        boolean keepAliveDue = System.nanoTime() - lastWrite >= KEEP_ALIVE_INTERVAL.toNanos();
        if (page.events().isEmpty() && (page.idle() || keepAliveDue)) {
          // With its id, a quiet client does not fall behind the start of the stream.
          write(out, ": nothing happened\nid: " + cursor + "\n\n");
          lastWrite = System.nanoTime();
        } else if (!page.events().isEmpty()) {
          lastWrite = System.nanoTime();
        }
        out.flush();
      }
    } catch (InterruptedException e) {
      // The node is stopping, or another client needs the permit. The response ends normally, and
      // the client reconnects.
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Returns the position after the last event that the client has received, or else the current end
   * of the log.
   */
  private static EventCursor startCursor(HttpCall exchange, MessageHistory history)
      throws InputException {
    Optional<String> lastEventId = exchange.header("last-event-id").filter(text -> !text.isEmpty());
    Optional<String> after = QueryParameters.of(exchange, "after").text("after");
    try {
      return lastEventId.or(() -> after).map(EventCursor::parse).orElseGet(history::now);
    } catch (IllegalArgumentException e) {
      throw new InputException(
          InputException.Fault.INVALID_PARAMETER,
          (lastEventId.isPresent() ? "Last-Event-ID: " : "after: ") + e.getMessage(),
          e);
    }
  }

  private String text(StreamPage.Item item) throws IOException {
    String data = Json.text(json -> events.write(json, item.event()));
    return "id: "
        + item.cursor()
        + "\nevent: "
        + EventNames.of(item.event().what())
        + "\ndata: "
        // A line break would end the data field. JSON strings contain none.
        + data.replace('\n', ' ').replace('\r', ' ')
        + "\n\n";
  }

  private static void write(OutputStream out, String text) throws IOException {
    out.write(text.getBytes(StandardCharsets.UTF_8));
  }
}
