package io.mailraft.queue.query;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.mailraft.queue.model.MessageEvent;
import io.mailraft.queue.model.OwnerFilter;
import io.mailraft.queue.shard.TimelineReader;
import io.mailraft.queue.shard.TimelineReader.EventRef;
import io.mailraft.queue.shard.TimelineReader.Position;
import io.mailraft.queue.shard.row.EventRow;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Reader of the events of messages from all shards in the order of time. A page is empty only if no
 * matching event remains. Thread-safe.
 *
 * <p>The caller must ensure that this node has all events of the range, with {@code
 * ReplicaFreshness.catchUpTo}. The range then never gets further events. So this reader can
 * remember the parts without matches, and a search that runs out of time continues in the next
 * call.
 */
public final class TimeOrderedEvents {
  /** Events that are read at a time. Each can have a message row of 16 KiB. */
  private static final int BATCH_EVENTS = 100;

  /** References of one shard that are read ahead. */
  private static final int READ_AHEAD = 256;

  private static final int PAGE_BYTES_MAX = 512 << 10;
  private static final int REMEMBERED_MAX = 1_000;

  private final Duration searchMax;

  /** By the start of a search: the place up to which no event matches. */
  private final Cache<Start, Place> searched =
      CacheBuilder.newBuilder().maximumSize(REMEMBERED_MAX).build();

  /**
   * @param searchMax time after which a call stops reading
   */
  public TimeOrderedEvents(Duration searchMax) {
    this.searchMax = searchMax;
  }

  /**
   * Place in the order of all events, which is the same on every node.
   *
   * @param millis timestamp of the log entry, Unix milliseconds
   */
  public record Place(long millis, int shard, Position position) implements Comparable<Place> {
    private static final Comparator<Place> ORDER =
        Comparator.comparingLong(Place::millis)
            .thenComparingInt(Place::shard)
            .thenComparing(Place::position);

    /** Returns the place before all events of a millisecond. */
    public static Place before(long millis) {
      return new Place(millis, -1, Position.START);
    }

    @Override
    public int compareTo(Place other) {
      return ORDER.compare(this, other);
    }
  }

  /** Event with its place. */
  public record Item(MessageEvent event, Place place) {
    /** Returns the id that the event has in webhooks. */
    public String id() {
      return StreamPage.id(event, place.shard());
    }

    /** Returns the size of the stored data. */
    public int storedBytes() {
      return event.message().envelope().getSerializedSize() + event.what().getSerializedSize();
    }
  }

  /**
   * Range of events. It contains neither of its ends.
   *
   * @param ascending whether the oldest event comes first
   */
  public record Range(Place from, Place to, boolean ascending) {
    private Comparator<Place> order() {
      return ascending ? Comparator.naturalOrder() : Comparator.reverseOrder();
    }
  }

  private record Start(
      OwnerFilter owner, Predicate<MessageEvent> filter, boolean ascending, Place from) {}

  private record Reference(Place place, EventRef event, short accountHash) {}

  /**
   * Returns the first matching events of a range. Returns nothing if the time is over before the
   * first match; an equal call then continues the search.
   *
   * @param filter selection of events; equal filters must select the same events
   * @param limit maximum number of events
   */
  public Optional<List<Item>> page(
      MessageHistory history, Range range, Predicate<MessageEvent> filter, int limit) {
    long startNanos = System.nanoTime();
    OwnerFilter owner = history.filter();
    Place known = searched.getIfPresent(new Start(owner, filter, range.ascending(), range.from()));
    Merge merge =
        new Merge(history, known == null ? range : new Range(known, range.to(), range.ascending()));
    List<Item> items = new ArrayList<>();
    long bytes = 0;
    do {
      for (Item item : merge.next()) {
        if (filter.test(item.event())) {
          items.add(item);
          bytes += item.storedBytes();
          if (items.size() == limit || bytes >= PAGE_BYTES_MAX) {
            return Optional.of(items);
          }
        }
      }
    } while (!merge.isComplete() && System.nanoTime() - startNanos < searchMax.toNanos());
    Place last = items.isEmpty() ? range.from() : items.getLast().place();
    searched.put(new Start(owner, filter, range.ascending(), last), merge.reached);
    return items.isEmpty() && !merge.isComplete() ? Optional.empty() : Optional.of(items);
  }

  /** Merge of the event streams of all shards. */
  private static final class Merge {
    /** Limit of the references that one batch passes, including those of other accounts. */
    private static final int BATCH_REFERENCES = 32 * BATCH_EVENTS;

    private final MessageHistory history;
    private final Range range;
    private final List<TimelineReader> readers;

    /** Shards that have further events in the range, by their next event. */
    private final PriorityQueue<ShardStream> open;

    /** Place up to which all events were returned. */
    private Place reached;

    Merge(MessageHistory history, Range range) {
      this.history = history;
      this.range = range;
      this.readers = history.shards();
      this.reached = range.from();
      this.open =
          new PriorityQueue<>(
              Comparator.comparing(stream -> stream.ahead.getFirst().place(), range.order()));
      for (int shard = 0; shard < readers.size(); shard++) {
        offer(new ShardStream(shard, readers.get(shard), range));
      }
    }

    private void offer(ShardStream stream) {
      if (stream.hasNext()) {
        open.add(stream);
      }
    }

    boolean isComplete() {
      return open.isEmpty();
    }

    /** Returns the next events that the caller may read. The result can be empty before the end. */
    List<Item> next() {
      OwnerFilter owner = history.filter();
      short accountHash = EventRow.hash(owner.owner().orElse(""));
      List<Reference> batch = new ArrayList<>();
      for (int i = 0; i < BATCH_REFERENCES && batch.size() < BATCH_EVENTS && !isComplete(); i++) {
        ShardStream stream = open.remove();
        Reference reference = stream.ahead.removeFirst();
        reached = reference.place();
        if (owner.all() || reference.accountHash() == accountHash) {
          batch.add(reference);
        }
        offer(stream);
      }
      if (isComplete() && range.order().compare(reached, range.to()) < 0) {
        reached = range.to();
      }
      Map<EventRef, MessageEvent> events = new HashMap<>();
      batch.stream()
          .collect(
              Collectors.groupingBy(
                  reference -> reference.place().shard(),
                  Collectors.mapping(Reference::event, Collectors.toList())))
          .forEach((shard, own) -> events.putAll(history.messageEvents(readers.get(shard), own)));
      return batch.stream()
          .flatMap(reference ->
              Optional.ofNullable(events.get(reference.event())).stream()
                  .map(event -> new Item(event, reference.place())))
          .toList();
    }
  }

  /** References to the events of one shard in a range. */
  private static final class ShardStream {
    private final int shard;
    private final TimelineReader reader;
    private final Range range;
    private final Deque<Reference> ahead = new ArrayDeque<>();

    /** Position at which the next read continues; empty after the last one. */
    private Optional<Position> next;

    ShardStream(int shard, TimelineReader reader, Range range) {
      this.shard = shard;
      this.reader = reader;
      this.range = range;
      long millis = range.from().millis();
      this.next =
          range.ascending()
              ? reader.positionAt(millis)
              : reader.positionAt(millis + 1).or(() -> Optional.of(Position.END));
    }

    boolean hasNext() {
      while (ahead.isEmpty() && next.isPresent()) {
        List<EventRow> rows = reader.streamRows(next.get(), range.ascending(), READ_AHEAD);
        next = Optional.empty();
        rows.forEach(this::add);
      }
      return !ahead.isEmpty();
    }

    private void add(EventRow row) {
      for (EventRow.Reference event :
          range.ascending() ? row.references() : row.references().reversed()) {
        Position position = new Position(row.index(), event.ordinal());
        Place place = new Place(row.stampMillis(), shard, position);
        boolean beforeEnd = range.order().compare(place, range.to()) < 0;
        next = beforeEnd ? Optional.of(position) : Optional.empty();
        if (beforeEnd && range.order().compare(place, range.from()) > 0) {
          ahead.add(
              new Reference(place, new EventRef(event.message(), position), event.accountHash()));
        }
      }
    }
  }
}
