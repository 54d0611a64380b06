package io.mailraft.events.webhook;

import io.mailraft.api.stored.EventKind;
import io.mailraft.config.hook.WebhookConfig;
import io.mailraft.events.format.EventJson;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.query.MessageHistory;
import io.mailraft.queue.query.StreamPage;
import io.mailraft.queue.replica.EventCursor;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/**
 * Reader of the event stream for one endpoint. Combines matching events to batches. One thread uses
 * and closes the reader.
 */
final class EventBatchReader implements AutoCloseable {

  /** Maximum time for which matching events wait for others while old events are read. */
  private static final Duration COLLECT_MAX = Duration.ofMillis(500);

  private final MessageHistory history;
  private final EventSelector selector;
  private final RequestFormat format;
  private final WebhookConfig endpoint;
  private final SharedEventReader.Subscription stream;

  /** Events of the last page that are not part of a batch yet. */
  private final Deque<StreamPage.Item> rest = new ArrayDeque<>();

  /** Lost events that the next batch reports. */
  private Optional<WebhookBatch.Lost> unreported;

  private EventCursor pageEnd;
  private EventCursor position;
  private long positionMillis;

  /**
   * @param position cursor before the first event
   * @param positionMillis time of the last event before the cursor; 0 if unknown
   * @param unreported lost events before the cursor that the first batch reports
   */
  EventBatchReader(
      MessageHistory history,
      SharedEventReader events,
      EventJson json,
      WebhookConfig endpoint,
      EventCursor position,
      long positionMillis,
      Optional<WebhookBatch.Lost> unreported) {
    this.unreported = unreported;
    this.history = history;
    this.selector =
        new EventSelector(
            endpoint.events(), endpoint.owner().map(WebhookConfig.Owner::accountId), history);
    this.format = new RequestFormat(json, history);
    this.endpoint = endpoint;
    this.position = position;
    this.pageEnd = position;
    this.positionMillis = positionMillis;
    this.stream = events.subscribe(endpoint, position);
  }

  /**
   * Returns the next batch; an empty one if no event matched before the timeout.
   *
   * @throws QueueException if this node's replica stops
   */
  WebhookBatch next(Duration wait) throws QueueException, InterruptedException {
    Collector collector = new Collector(unreported);
    unreported = Optional.empty();
    long start = System.nanoTime();
    while (true) {
      while (!rest.isEmpty()) {
        if (!collector.add(rest.getFirst())) {
          return collector.batch(true);
        }
        StreamPage.Item item = rest.removeFirst();
        position = item.cursor();
        positionMillis = Math.max(positionMillis, item.event().what().getStampMillis());
      }
      position = pageEnd;
      positionMillis = Math.max(positionMillis, stream.positionMillis());
      Duration left =
          (collector.isEmpty() ? wait : COLLECT_MAX).minusNanos(System.nanoTime() - start);
      if (!left.isPositive()) {
        return collector.batch(false);
      }
      StreamPage page = stream.next(collector.isEmpty() ? left : Duration.ZERO);
      if (page.idle() && !collector.isEmpty()) {
        return collector.batch(false);
      }
      stream.lostUntilMillis(position, page).ifPresent(millis -> collector.addGap(page, millis));
      rest.addAll(page.events());
      pageEnd = page.end();
    }
  }

  /**
   * Returns a batch that another node may have sent, with the same events. Returns nothing if some
   * of them were deleted, or are in a shard that cannot be read.
   *
   * @param end cursor after the last event of the batch
   * @param lost lost events that the batch reports
   */
  Optional<WebhookBatch> repeat(EventCursor end, Optional<WebhookBatch.Lost> lost)
      throws QueueException, InterruptedException {
    if (!history.isAvailable(position, end)) {
      return Optional.empty();
    }
    List<RequestFormat.Entry> entries = new ArrayList<>();
    long endMillis = positionMillis;
    EventCursor cursor = position;
    EventCursor after;
    do {
      after = cursor;
      StreamPage page = stream.between(after, end);
      if (lost.isEmpty() && stream.lostUntilMillis(after, page).isPresent()) {
        return Optional.empty();
      }
      for (StreamPage.Item item : page.events()) {
        encode(item).ifPresent(entries::add);
        endMillis = Math.max(endMillis, item.event().what().getStampMillis());
      }
      cursor = page.end();
    } while (!cursor.equals(after));
    return Optional.of(new WebhookBatch(entries, lost, end, endMillis, true));
  }

  private Optional<RequestFormat.Entry> encode(StreamPage.Item item) {
    // The endpoint has got the acceptance of restored mail from the cluster of the backup.
    boolean isRepeated =
        item.event().what().getKind() == EventKind.EVENT_ACCEPTED
            && item.event().message().envelope().getCounted();
    return !isRepeated
            && RequestFormat.includes(endpoint.format(), item.event())
            && selector.matches(item.event())
        ? Optional.of(format.encode(endpoint, item))
        : Optional.empty();
  }

  /** Events of the next batch. */
  private final class Collector {
    private final List<RequestFormat.Entry> entries = new ArrayList<>();
    private Optional<WebhookBatch.Lost> lost;
    private long bytes;

    Collector(Optional<WebhookBatch.Lost> lost) {
      this.lost = lost;
    }

    boolean isEmpty() {
      return entries.isEmpty() && lost.isEmpty();
    }

    /** Adds an event if it matches. Returns false if the batch has no room for it. */
    boolean add(StreamPage.Item item) {
      if (entries.size() >= endpoint.maxEventsPerRequest()) {
        return false;
      }
      Optional<RequestFormat.Entry> entry = encode(item);
      if (entry.isPresent()) {
        int size = entry.get().body().length;
        if (!entries.isEmpty() && bytes + size > endpoint.requestBytesMax()) {
          return false;
        }
        bytes += size;
        entries.add(entry.get());
      }
      return true;
    }

    /**
     * @param lastMillis time of the newest lost event; 0 if it is unknown
     */
    void addGap(StreamPage page, long lastMillis) {
      long until =
          lastMillis > 0
              ? lastMillis + 1
              : page.events().stream()
                  .mapToLong(item -> item.event().what().getStampMillis())
                  .min()
                  .orElse(positionMillis);
      WebhookBatch.Lost before = lost.orElse(new WebhookBatch.Lost(positionMillis, positionMillis));
      lost =
          Optional.of(
              new WebhookBatch.Lost(
                  Math.min(before.fromMillis(), until), Math.max(before.untilMillis(), until)));
    }

    WebhookBatch batch(boolean full) {
      return new WebhookBatch(entries, lost, position, positionMillis, full);
    }
  }

  @Override
  public void close() {
    stream.close();
  }
}
