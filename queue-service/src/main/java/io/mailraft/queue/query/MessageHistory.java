package io.mailraft.queue.query;

import io.mailraft.api.admin.GroupRepliesRequest;
import io.mailraft.api.admin.GroupRepliesResponse;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.stored.StoredEventMark;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.queue.model.AccountDirectory;
import io.mailraft.queue.model.EventPage;
import io.mailraft.queue.model.ListedDelivery;
import io.mailraft.queue.model.MessageEvent;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.MessagePage;
import io.mailraft.queue.model.MessageSummary;
import io.mailraft.queue.model.OwnerFilter;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.EventCursor;
import io.mailraft.queue.replica.NodeReplicas;
import io.mailraft.queue.shard.TimelineReader;
import io.mailraft.queue.shard.TimelineReader.Position;
import io.mailraft.queue.shard.TimelineReader.Range;
import io.mailraft.replication.raft.RaftGroupHandle;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Read access to the history of all messages in the cluster: timelines, search and event stream.
 * Reads this node's replicas.
 *
 * <p>An ended message is found as long as its timeline is stored. Thread-safe. Each call reads a
 * bounded number of rows from disk.
 */
public final class MessageHistory {
  /** Maximum number of rows of one page. */
  public static final int PAGE_MAX = 1000;

  /** Size of the rows at which a page of the event stream ends. Each reader holds one page. */
  private static final int STREAM_PAGE_BYTES_MAX = 256 << 10;

  private static final Duration APPLY_TIMEOUT = Duration.ofSeconds(10);

  private final NodeReplicas replicas;
  private final QueueBrowser browser;
  private final OwnerFilter filter;
  private final Supplier<String> origin;

  /**
   * @param filter selection of the messages that the caller may access
   * @param origin returns the {@link EventCursor#origin} of this cluster
   */
  public MessageHistory(
      NodeReplicas replicas, QueueBrowser browser, OwnerFilter filter, Supplier<String> origin) {
    this.origin = origin;
    this.replicas = replicas;
    this.browser = browser;
    this.filter = filter;
  }

  /** Returns the history of the account with an id, whatever the filter of this view. */
  public MessageHistory ofAccount(String account) {
    OwnerFilter own = OwnerFilter.of(account);
    return new MessageHistory(replicas, browser.withFilter(own), own, origin);
  }

  /**
   * Returns a message, open or ended. If the message was accepted within the last seconds, this
   * method waits until this replica has applied it.
   */
  public Optional<MessageSummary> message(MessageId id) {
    Optional<MessageSummary> kept = find(id);
    if (kept.isEmpty()) {
      // Waits for the message. It may have ended during the wait, so the result is not used.
      var _ = browser.message(id);
      return find(id);
    }
    return kept;
  }

  private Optional<MessageSummary> find(MessageId id) {
    return id.shard() < replicas.shards().size() ? find(shard(id.shard()), id) : Optional.empty();
  }

  Optional<MessageSummary> find(TimelineReader shard, MessageId id) {
    return stored(shard, id).map(stored -> summary(id, stored));
  }

  private Optional<StoredMessage> stored(TimelineReader shard, MessageId id) {
    return shard.message(id).filter(message -> filter.includes(message.getEnvelope()));
  }

  private MessageSummary summary(MessageId id, StoredMessage message) {
    long endedMillis = filter.endedMillis(message);
    return new MessageSummary(
        id,
        message.getEnvelope(),
        message.getBodyBytes(),
        OwnerFilter.ownDeliveries(message),
        endedMillis == 0 ? OptionalLong.empty() : OptionalLong.of(endedMillis));
  }

  /**
   * Returns deliveries of a message by sequence number.
   *
   * @param fromSeq first sequence number
   * @param limit maximum number of deliveries, 1 to {@link #PAGE_MAX}
   */
  public List<ListedDelivery> deliveries(MessageId id, int fromSeq, int limit) {
    return browser.deliveries(id, fromSeq, limit);
  }

  /**
   * Returns the recipient of an event, or the first recipients of its whole message without blind
   * copies. Returns none if the timeline was deleted meanwhile.
   */
  public List<String> recipients(MessageEvent event, int limit) {
    return event.recipient().isEmpty()
        ? deliveries(event.message().id(), 1, limit).stream()
            .filter(listed -> !listed.delivery().getCopy())
            .map(listed -> listed.delivery().getAddress())
            .toList()
        : List.of(event.recipient());
  }

  /**
   * Returns events of a message in timeline order.
   *
   * @param after {@link MessageEvent#position} of the last known event; empty to begin with the
   *     first
   * @param limit maximum number of events, 1 to {@link #PAGE_MAX}
   * @throws IllegalArgumentException if {@code after} has another format
   */
  public EventPage events(MessageId id, String after, int limit) {
    Position from = after.isEmpty() ? Position.START : EventCursor.parse(after).of(0);
    if (id.shard() >= replicas.shards().size()) {
      return new EventPage(List.of(), Optional.empty());
    }
    TimelineReader shard = shard(id.shard());
    Optional<StoredMessage> stored = stored(shard, id);
    if (stored.isEmpty()) {
      return new EventPage(List.of(), Optional.empty());
    }
    MessageSummary message = summary(id, stored.get());
    List<TimelineReader.Event> found = includedEvents(shard, id, stored.get(), from, limit);
    shard.prefetchRecipients(found);
    Map<Integer, String> recipients = new HashMap<>();
    List<MessageEvent> events =
        found.stream()
            .map(event ->
                event(
                    message,
                    event,
                    seq -> recipients.computeIfAbsent(seq, to -> shard.recipient(id, to))))
            .toList();
    return new EventPage(
        events,
        events.size() < limit ? Optional.empty() : Optional.of(events.getLast().position()));
  }

  /** Reads further pages in the place of the events of blind copies, so that no gap shows them. */
  private List<TimelineReader.Event> includedEvents(
      TimelineReader shard, MessageId id, StoredMessage message, Position after, int limit) {
    List<TimelineReader.Event> included = new ArrayList<>();
    List<TimelineReader.Event> page = shard.events(id, message, after, limit);
    while (true) {
      page.stream()
          .filter(event -> filter.includes(message, event.details().getSeq()))
          .limit(limit - included.size())
          .forEach(included::add);
      if (page.size() < limit || included.size() == limit) {
        return included;
      }
      page = shard.events(id, message, page.getLast().position(), limit);
    }
  }

  private static MessageEvent event(
      MessageSummary message, TimelineReader.Event event, IntFunction<String> recipients) {
    return new MessageEvent(
        message,
        EventCursor.format(event.position()),
        event.details().getSeq() == 0 && message.recipients() != 1
            ? ""
            : recipients.apply(Math.max(1, event.details().getSeq())),
        event.details());
  }

  private static MessageEvent clusterEvent(TimelineReader.Event event) {
    MessageSummary none =
        new MessageSummary(
            MessageId.CLUSTER, Envelope.getDefaultInstance(), 0, 0, OptionalLong.empty());
    return new MessageEvent(none, EventCursor.format(event.position()), "", event.details());
  }

  /**
   * Returns a page of matching messages, newest first.
   *
   * @param start {@link MessagePage#next} of the previous page; empty for the first page
   * @param limit maximum number of messages, 1 to {@link #PAGE_MAX}
   */
  public MessagePage search(MessageQuery query, Optional<MessageId> start, int limit) {
    return new MessageSearch(this, shards(), query, limit).page(start);
  }

  /**
   * Returns the refusals of a period, grouped by similar replies. Includes those of blind copies,
   * so the result is for operators.
   *
   * @param time duration after which the search ends with a cursor
   * @throws IllegalArgumentException if the request is invalid; the message names the field
   */
  public GroupRepliesResponse replies(GroupRepliesRequest request, Duration time) {
    return new ReplySearch(this, shards(), request).run(time);
  }

  OwnerFilter filter() {
    return filter;
  }

  List<TimelineReader> shards() {
    return IntStream.range(0, replicas.shards().size()).mapToObj(this::shard).toList();
  }

  /** Returns the cursor after the last event that this node has applied. */
  public EventCursor now() {
    return new EventCursor(
        replicas.shards().stream()
            .map(shard -> new Position(group(shard.number()).applied().index() + 1, -1))
            .toList(),
        origin.get());
  }

  /**
   * Returns a page of the event stream, as far as this node has applied it.
   *
   * @param after cursor of the last known event
   * @param limit maximum number of events
   * @param first number of the shard to begin with. Callers rotate this number. Otherwise a slow
   *     reader would read only events of one busy shard
   */
  StreamPage stream(EventCursor after, int limit, int first) {
    String own = origin.get();
    if (after.origin().equals(own)) {
      return stream(after, Optional.empty(), limit, first);
    }
    // Positions of another cluster mean nothing here, and its last events are lost.
    StreamPage page =
        stream(new EventCursor(List.of(Position.START), own), Optional.empty(), limit, first);
    return new StreamPage(page.events(), page.end(), page.gap() || !after.isStart(), false);
  }

  private StreamPage stream(EventCursor after, Optional<EventCursor> end, int limit, int first) {
    List<StreamPage.Item> items = new ArrayList<>();
    EventCursor cursor = after;
    boolean gap = false;
    int remaining = limit;
    int bytes = 0;
    int shards = replicas.shards().size();
    for (int i = 0; i < shards && remaining > 0; i++) {
      int number = (first + i) % shards;
      Position last = end.map(cursors -> cursors.of(number)).orElse(Position.END);
      // The position in a skipped shard is kept, so its events follow when a replica answers again.
      if (end.isPresent() ? last.compareTo(cursor.of(number)) <= 0 : !group(number).isReadable()) {
        continue;
      }
      TimelineReader shard = shard(number);
      Range range = shard.readStream(cursor.of(number), last, remaining, filter);
      remaining -= range.references().size();
      List<StreamEvent> events = read(shard, range.references());
      // A timeline can be deleted between the reads of the stream and of its events.
      gap |=
          range.gap()
              || (events.stream().anyMatch(read -> read.event().isEmpty())
                  && shard.hasGap(after.of(number), filter));
      Set<MessageId> counted = new HashSet<>();
      for (StreamEvent read : events) {
        MessageId id = read.reference().message();
        cursor = cursor.with(number, read.reference().position());
        if (read.excluded()) {
          continue;
        }
        if (read.event().isPresent()) {
          TimelineReader.Event event = read.event().get();
          MessageEvent listed =
              id.equals(MessageId.CLUSTER)
                  ? clusterEvent(event)
                  : event(
                      summary(id, read.message().orElseThrow()),
                      event,
                      seq -> shard.recipient(id, seq));
          items.add(new StreamPage.Item(listed, number, cursor));
          // The events of a message share its envelope.
          bytes +=
              (counted.add(id) ? listed.message().envelope().getSerializedSize() : 0)
                  + listed.what().getSerializedSize();
          if (bytes >= STREAM_PAGE_BYTES_MAX) {
            return new StreamPage(items, cursor, gap, false);
          }
        }
      }
      cursor = cursor.with(number, range.end());
    }
    return new StreamPage(items, cursor, gap, false);
  }

  /**
   * Event of the stream.
   *
   * @param excluded whether the caller may not access the event
   */
  private record StreamEvent(
      TimelineReader.EventRef reference,
      boolean excluded,
      Optional<StoredMessage> message,
      Optional<TimelineReader.Event> event) {}

  private List<StreamEvent> read(TimelineReader shard, List<TimelineReader.EventRef> references) {
    shard.prefetch(references);
    Map<MessageId, Optional<StoredMessage>> messages = new HashMap<>();
    List<StreamEvent> events = new ArrayList<>(references.size());
    for (TimelineReader.EventRef reference : references) {
      if (reference.message().equals(MessageId.CLUSTER)) {
        Optional<TimelineReader.Event> event =
            shard
                .clusterEvent(reference)
                .filter(found -> filter.includes(found.details().getCluster()));
        events.add(new StreamEvent(reference, event.isEmpty(), Optional.empty(), event));
        continue;
      }
      Optional<StoredMessage> message =
          messages.computeIfAbsent(reference.message(), shard::message);
      boolean excluded = message.filter(found -> !filter.includes(found.getEnvelope())).isPresent();
      Optional<TimelineReader.Event> event =
          excluded ? Optional.empty() : message.flatMap(found -> shard.event(reference, found));
      boolean hiddenCopy =
          event.isPresent()
              && !filter.includes(message.orElseThrow(), event.get().details().getSeq());
      events.add(new StreamEvent(reference, excluded || hiddenCopy, message, event));
    }
    shard.prefetchRecipients(events.stream().flatMap(read -> read.event().stream()).toList());
    return events;
  }

  /** Returns those events of messages that still exist, and that the caller may access. */
  Map<TimelineReader.EventRef, MessageEvent> messageEvents(
      TimelineReader shard, List<TimelineReader.EventRef> references) {
    Map<TimelineReader.EventRef, MessageEvent> events = new HashMap<>();
    for (StreamEvent read : read(shard, references)) {
      if (!read.excluded() && read.message().isPresent() && read.event().isPresent()) {
        MessageId id = read.reference().message();
        events.put(
            read.reference(),
            event(
                summary(id, read.message().get()),
                read.event().get(),
                seq -> shard.recipient(id, seq)));
      }
    }
    return events;
  }

  /**
   * Returns the cursor before the events from a time on. The times are those of the leaders that
   * wrote the events.
   */
  public EventCursor at(Instant time) {
    EventCursor now = now();
    for (int number = 0; number < replicas.shards().size(); number++) {
      Optional<Position> position =
          group(number).isReadable()
              ? shard(number).positionAt(time.toEpochMilli())
              : Optional.empty();
      if (position.isPresent()) {
        now = now.with(number, position.get());
      }
    }
    return now;
  }

  /**
   * Like {@link #at}, but returns the lowest such cursor. A reader reaches it even if a shard has
   * no later event.
   */
  public EventCursor lowestAt(Instant time) {
    EventCursor cursor = at(time);
    for (int number = 0; number < cursor.shards().size(); number++) {
      if (group(number).isReadable()) {
        cursor = cursor.with(number, shard(number).lastEventBefore(cursor.of(number).index()));
      }
    }
    return cursor;
  }

  /** Returns the time from which no event was deleted; empty if none was deleted. */
  public Optional<Instant> deletedUntil() {
    return lastDeleted(shard -> shard.lastDeleted(filter)).values().stream()
        .map(StoredEventMark::getMillis)
        .filter(millis -> millis > 0)
        .max(Long::compare)
        .map(millis -> Instant.ofEpochMilli(millis + 1));
  }

  private Map<Integer, StoredEventMark> lastDeleted(
      Function<TimelineReader, StoredEventMark> read) {
    return IntStream.range(0, replicas.shards().size())
        .filter(number -> group(number).isReadable())
        .boxed()
        .collect(Collectors.toMap(number -> number, number -> read.apply(shard(number))));
  }

  /** Returns a detector for a reader of all events of this view that starts at a cursor. */
  public GapDetector gaps(EventCursor start) {
    return new GapDetector(() -> lastDeleted(shard -> shard.lastDeleted(filter)), origin, start);
  }

  /**
   * Returns a detector for a reader that needs only the events of some accounts.
   *
   * @param accounts selects ids; the empty id stands for events without an account
   */
  public GapDetector gaps(EventCursor start, Predicate<String> accounts) {
    return new GapDetector(() -> lastDeleted(shard -> shard.lastDeleted(accounts)), origin, start);
  }

  /**
   * Returns a page of the events between two cursors. The last page ends where it starts. If this
   * node has not applied the events yet, this method waits for them.
   *
   * @param after cursor before the first event, or {@link StreamPage#end} of the previous page
   * @param end cursor after the last event
   * @param limit maximum number of events
   * @throws QueueException if this node does not apply the events in time
   */
  public StreamPage between(EventCursor after, EventCursor end, int limit)
      throws QueueException, InterruptedException {
    for (int number = 0; number < replicas.shards().size(); number++) {
      if (end.of(number).compareTo(after.of(number)) > 0) {
        awaitApplied(number, end.of(number).index());
      }
    }
    return stream(after, Optional.of(end), limit, 0);
  }

  /** Returns false if {@link #between} would wait for a shard without a majority. */
  public boolean isAvailable(EventCursor after, EventCursor end) {
    return replicas.availability().out().stream()
        .filter(shard -> end.of(shard).compareTo(after.of(shard)) > 0)
        .allMatch(shard ->
            group(shard).isReadable() && group(shard).applied().index() >= end.of(shard).index());
  }

  private void awaitApplied(int shard, long index) throws QueueException, InterruptedException {
    try {
      var _ = group(shard).awaitApplied(index).get(APPLY_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw new QueueException(
          QueueException.Reason.BUSY,
          "shard " + shard + " has not applied its log up to index " + index,
          e);
    }
  }

  /** Returns a reader of the event stream that starts after a cursor and waits for new events. */
  public EventStream follow(EventCursor after) {
    return new EventStream(this, replicas.shardGroups(), after);
  }

  private TimelineReader shard(int number) {
    return new TimelineReader(browser.view(number));
  }

  private RaftGroupHandle group(int shard) {
    return replicas.groups().get(shard + 1);
  }

  /** Returns the accounts of the cluster. */
  public AccountDirectory accounts() {
    return replicas.accounts();
  }
}
