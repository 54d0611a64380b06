package io.mailraft.queue.shard;

import com.google.common.collect.Comparators;
import io.mailraft.api.stored.EventKind;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.api.stored.StoredEvent;
import io.mailraft.api.stored.StoredEventMark;
import io.mailraft.api.stored.StoredHistory;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.OwnerFilter;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.EndedRow;
import io.mailraft.queue.shard.row.EventRow;
import io.mailraft.queue.shard.row.HistoryTotals;
import io.mailraft.queue.shard.row.SearchRow;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.Table;
import io.mailraft.runtime.text.AsciiCase;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Reader of the timelines, the event stream and the search index of one shard, for the API and the
 * command line. Reads only; each call reads a bounded number of rows.
 */
public final class TimelineReader {
  /** Events of other accounts that a read of the stream skips, for each event of its limit. */
  private static final int SKIPPED_PER_EVENT = 32;

  private final ReadView view;

  /** Creates a reader of the state that a group has applied. */
  public TimelineReader(ReadView view) {
    this.view = view;
  }

  /**
   * Position of an event in the log of a shard.
   *
   * @param index log index of an entry
   * @param ordinal number of an event in the entry, from 0; -1 for the position before the first
   *     event
   */
  public record Position(long index, int ordinal) implements Comparable<Position> {
    /** Position before all events. */
    public static final Position START = new Position(0, -1);

    /** Position after all events. */
    public static final Position END = new Position(Long.MAX_VALUE - 1, Integer.MAX_VALUE - 1);

    /** Returns a stored position; {@link #START} if it is not set. */
    public static Position of(StoredEventMark mark) {
      return mark.getIndex() == 0 ? START : new Position(mark.getIndex(), mark.getOrdinal());
    }

    @Override
    public int compareTo(Position other) {
      int byIndex = Long.compare(index, other.index);
      return byIndex != 0 ? byIndex : Integer.compare(ordinal, other.ordinal);
    }
  }

  /** Event and its position. */
  public record Event(MessageId message, Position position, StoredEvent details) {}

  /**
   * Range of the event stream.
   *
   * @param references positions and messages of the events
   * @param end start of the next range
   * @param gap whether events after the requested start were removed, in this range or later
   */
  public record Range(List<EventRef> references, Position end, boolean gap) {}

  /** Reference to an event, as stored in the event stream. */
  public record EventRef(MessageId message, Position position) {}

  /**
   * Search result.
   *
   * @param seq number of the matching delivery; 0 if the whole message matches
   */
  public record Found(MessageId message, int seq) {}

  /** Index that a search reads. */
  public sealed interface Source {
    /** Open messages. */
    record Open() implements Source {}

    /** Ended messages whose timeline is kept. */
    record Ended() implements Source {}

    /** Messages of a sender. */
    record Sender(String address) implements Source {}

    /** Messages to a recipient. */
    record Recipient(String address) implements Source {}

    /** Messages with a tag. */
    record Tag(String tag) implements Source {}

    /** Messages with a word in the subject. */
    record SubjectWord(String word) implements Source {}

    /** Messages with a Message-ID, without its angle brackets. */
    record WithMessageId(String value) implements Source {}

    /** A single message, which may be unknown. */
    record Message(MessageId id) implements Source {}

    /** Returns the index of the longest word, because long words are rare. */
    static Source ofSubject(List<String> words) {
      return new SubjectWord(Collections.max(words, Comparator.comparingInt(String::length)));
    }
  }

  /** Announces reads of messages, as {@link ReadView#prefetch}. */
  public void prefetchMessages(Collection<MessageId> ids) {
    List<byte[]> keys = ids.stream().distinct().map(ShardKeys::message).toList();
    view.prefetch(ShardKeys.MESSAGE, keys);
    view.prefetch(ShardKeys.ENDED_MESSAGE, keys);
  }

  /** Announces reads of events and their messages, as {@link ReadView#prefetch}. */
  public void prefetch(List<EventRef> references) {
    prefetchMessages(references.stream().map(EventRef::message).toList());
    view.prefetch(
        ShardKeys.EVENT,
        references.stream()
            .map(event ->
                ShardKeys.event(
                    event.message(), event.position().index(), event.position().ordinal()))
            .toList());
  }

  /** Announces reads of the recipients of events, as {@link ReadView#prefetch}. */
  public void prefetchRecipients(List<Event> events) {
    view.prefetch(
        ShardKeys.DELIVERY,
        events.stream()
            .filter(event -> !event.message().equals(MessageId.CLUSTER))
            .map(event -> new DeliveryId(event.message(), Math.max(1, event.details().getSeq())))
            .distinct()
            .map(ShardKeys::delivery)
            .toList());
  }

  /** Returns the recipient of a delivery; empty if its timeline was removed. */
  public String recipient(MessageId id, int seq) {
    return delivery(id, seq).map(StoredDelivery::getAddress).orElse("");
  }

  /** Returns a delivery; empty if its timeline was removed. */
  public Optional<StoredDelivery> delivery(MessageId id, int seq) {
    return DeliveryTable.find(new DeliveryId(id, seq), view);
  }

  /**
   * Returns the stored events of all messages, those of the newest message first. The acceptance of
   * a message is not among them.
   *
   * @param bound position before which the result starts
   * @param limit maximum number of events
   */
  public List<Event> eventsBefore(EventRef bound, int limit) {
    List<Event> found = new ArrayList<>();
    view.scanDown(
        ShardKeys.EVENT,
        ShardKeys.eventEnd(MessageId.CLUSTER),
        ShardKeys.event(bound.message(), bound.position().index(), bound.position().ordinal()),
        (key, value) -> {
          MessageId id = ShardKeys.lastMessage(Arrays.copyOf(key, MessageId.BYTES));
          Position position = new Position(ShardKeys.eventIndex(key), ShardKeys.eventOrdinal(key));
          found.add(new Event(id, position, TimelineTable.parse(id, value)));
          return found.size() < limit;
        });
    return found;
  }

  /** Returns an open message, or an ended one whose timeline is kept. */
  public Optional<StoredMessage> message(MessageId id) {
    return MessageTable.find(id, view)
        .or(() -> TimelineTable.findEnded(id, view).filter(ended -> !EndedRow.isBare(ended)));
  }

  /**
   * Returns the events of a message in order.
   *
   * @param after position after which the result starts
   * @param limit maximum number of events
   */
  public List<Event> events(MessageId id, StoredMessage stored, Position after, int limit) {
    List<Event> found = new ArrayList<>();
    Position accepted = accepted(stored);
    if (accepted.compareTo(after) > 0) {
      found.add(new Event(id, accepted, acceptance(stored)));
    }
    if (found.size() < limit) {
      view.scan(
          ShardKeys.EVENT,
          ShardKeys.after(ShardKeys.event(id, after.index(), after.ordinal())),
          ShardKeys.eventEnd(id),
          (key, value) -> {
            Position position =
                new Position(ShardKeys.eventIndex(key), ShardKeys.eventOrdinal(key));
            if (position.compareTo(after) > 0) {
              found.add(new Event(id, position, TimelineTable.parse(id, value)));
            }
            return found.size() < limit;
          });
    }
    return found;
  }

  /** Returns an event of the event stream; empty if its timeline was removed. */
  public Optional<Event> event(EventRef reference, StoredMessage stored) {
    Position position = reference.position();
    if (accepted(stored).equals(position)) {
      return Optional.of(new Event(reference.message(), position, acceptance(stored)));
    }
    return view.get(
            ShardKeys.EVENT,
            ShardKeys.event(reference.message(), position.index(), position.ordinal()))
        .map(row ->
            new Event(
                reference.message(), position, TimelineTable.parse(reference.message(), row)));
  }

  /** Returns an event without a message; empty if it was removed. */
  public Optional<Event> clusterEvent(EventRef reference) {
    Position position = reference.position();
    return view.get(
            ShardKeys.EVENT,
            ShardKeys.event(MessageId.CLUSTER, position.index(), position.ordinal()))
        .map(row ->
            new Event(MessageId.CLUSTER, position, TimelineTable.parse(MessageId.CLUSTER, row)));
  }

  private static Position accepted(StoredMessage stored) {
    return new Position(stored.getIndex(), stored.getOrdinal());
  }

  private static StoredEvent acceptance(StoredMessage stored) {
    return StoredEvent.newBuilder()
        .setKind(EventKind.EVENT_ACCEPTED)
        .setStampMillis(stored.getEnvelope().getAcceptedMillis())
        .build();
  }

  /**
   * Returns a range of the event stream.
   *
   * @param after position after which the range starts
   * @param last position of the last event that the range can contain
   * @param limit maximum number of events
   * @param filter events that the caller needs; the range can contain a few others
   */
  public Range readStream(Position after, Position last, int limit, OwnerFilter filter) {
    StoredHistory history = HistoryTotals.read(view);
    Position begin = Comparators.max(after, new Position(history.getFeedStart(), -1));
    short accountHash = EventRow.hash(filter.owner().orElse(""));
    List<EventRef> references = new ArrayList<>();
    Position[] end = {begin};
    long[] skippable = {(long) limit * SKIPPED_PER_EVENT};
    BooleanSupplier hasRoom = () -> references.size() < limit && skippable[0] > 0;
    view.scan(
        ShardKeys.EVENT_STREAM,
        EventRow.key(begin.index(), Math.max(0, begin.ordinal())),
        ShardKeys.millis(last.index() + 1),
        (key, value) -> {
          EventRow row = EventRow.parse(key, value);
          for (EventRow.Reference event : row.references()) {
            Position position = new Position(row.index(), event.ordinal());
            if (position.compareTo(begin) > 0
                && position.compareTo(last) <= 0
                && hasRoom.getAsBoolean()) {
              end[0] = position;
              if (filter.all() || event.accountHash() == accountHash) {
                references.add(new EventRef(event.message(), position));
              } else {
                skippable[0]--;
              }
            }
          }
          return hasRoom.getAsBoolean();
        });
    if (hasRoom.getAsBoolean()) {
      // The last events can be deleted ones. A reader must pass them, or its gap would never end.
      end[0] = Comparators.max(end[0], Comparators.min(last, Position.of(history.getDeleted())));
    }
    return new Range(references, end[0], hasGap(after, filter));
  }

  /**
   * Returns the rows of the event stream after or before a position, the nearest one first.
   *
   * @param start position before a log entry, or that of an event whose whole row the caller has
   * @param events number of events from which no further row is added
   */
  public List<EventRow> streamRows(Position start, boolean ascending, int events) {
    List<EventRow> rows = new ArrayList<>();
    int[] left = {events};
    ReadView.Visitor visitor =
        (key, value) -> {
          rows.add(EventRow.parse(key, value));
          left[0] -= rows.getLast().references().size();
          return left[0] > 0;
        };
    byte[] key = EventRow.key(start.index(), Math.max(0, start.ordinal()));
    if (ascending) {
      byte[] from = start.ordinal() < 0 ? key : ShardKeys.after(key);
      view.scan(ShardKeys.EVENT_STREAM, from, ShardKeys.millis(-1), visitor);
    } else {
      view.scanDown(ShardKeys.EVENT_STREAM, ShardKeys.FIRST, key, visitor);
    }
    return rows;
  }

  /**
   * Returns whether events after a position were deleted. Call it after the read of the events. A
   * client that starts from the beginning misses nothing that is still stored.
   */
  public boolean hasGap(Position after, OwnerFilter filter) {
    return after.compareTo(Position.START) > 0
        && after.compareTo(Position.of(lastDeleted(filter))) < 0;
  }

  /**
   * Returns the newest deleted event of the owners that a filter selects. Events that left the
   * stream because of their age count for all owners.
   */
  public StoredEventMark lastDeleted(OwnerFilter filter) {
    if (filter.all()) {
      return HistoryTotals.read(view).getDeleted();
    }
    // In this order, because the row of an account is removed when the totals cover it.
    StoredEventMark own = HistoryTotals.read(view, filter.owner().orElse("")).getDeleted();
    return HistoryTotals.later(own, HistoryTotals.read(view).getFeedDeleted());
  }

  /**
   * Like {@link #lastDeleted(OwnerFilter)}, but reads the rows of all accounts.
   *
   * @param accounts selects ids; the empty id stands for events without an account
   */
  public StoredEventMark lastDeleted(Predicate<String> accounts) {
    StoredEventMark[] last = {StoredEventMark.getDefaultInstance()};
    HistoryTotals.scan(
        view,
        (account, history) -> {
          if (accounts.test(account)) {
            last[0] = HistoryTotals.later(last[0], history.getDeleted());
          }
        });
    return HistoryTotals.later(last[0], HistoryTotals.read(view).getFeedDeleted());
  }

  /** Returns the position of the last event before a log index, or else the start of the stream. */
  public Position lastEventBefore(long index) {
    Position[] last = {streamStart()};
    view.scanDown(
        ShardKeys.EVENT_STREAM,
        ShardKeys.millis(Math.min(last[0].index(), index)),
        ShardKeys.millis(index),
        (key, value) -> {
          EventRow row = EventRow.parse(key, value);
          last[0] = new Position(row.index(), row.references().getLast().ordinal());
          return false;
        });
    return last[0];
  }

  /** Returns the position before the first event at or after a time; empty if there is none. */
  public Optional<Position> positionAt(long millis) {
    long[] last = {-1};
    view.scanDown(
        ShardKeys.EVENT_STREAM,
        ShardKeys.FIRST,
        ShardKeys.millis(-1),
        (key, value) -> {
          last[0] = EventRow.stampMillis(value) < millis ? -1 : ShardKeys.firstMillis(key);
          return false;
        });
    if (last[0] < 0) {
      return Optional.empty();
    }
    // Timestamps never decrease, so a binary search finds the row.
    long low = streamStart().index();
    long high = last[0];
    while (low < high) {
      long middle = (low + high) >>> 1;
      long[] row = {high, Long.MAX_VALUE};
      view.scan(
          ShardKeys.EVENT_STREAM,
          ShardKeys.millis(middle),
          ShardKeys.millis(high + 1),
          (key, value) -> {
            row[0] = ShardKeys.firstMillis(key);
            row[1] = EventRow.stampMillis(value);
            return false;
          });
      if (row[1] >= millis) {
        high = middle;
      } else {
        low = row[0] + 1;
      }
    }
    return Optional.of(new Position(low, -1));
  }

  /** Returns the position before the first event that the stream still contains. */
  private Position streamStart() {
    return new Position(HistoryTotals.read(view).getFeedStart(), -1);
  }

  /**
   * Returns the messages of an index, newest first.
   *
   * @param from smallest message id, inclusive
   * @param before largest message id, exclusive
   * @param limit maximum number of results
   */
  public List<Found> find(Source source, MessageId from, MessageId before, int limit) {
    return switch (source) {
      case Source.Open() -> table(ShardKeys.MESSAGE, from, before, limit);
      case Source.Ended() -> table(ShardKeys.ENDED_MESSAGE, from, before, limit);
      case Source.Sender(String address) ->
          find(SearchRow.Kind.SENDER, address, from, before, limit);
      case Source.Recipient(String address) ->
          find(SearchRow.Kind.RECIPIENT, address, from, before, limit);
      case Source.Tag(String tag) -> find(SearchRow.Kind.TAG, tag, from, before, limit);
      case Source.SubjectWord(String word) ->
          find(SearchRow.Kind.SUBJECT_WORD, word, from, before, limit);
      case Source.WithMessageId(String value) ->
          find(SearchRow.Kind.MESSAGE_ID, value, from, before, limit);
      case Source.Message(MessageId id) ->
          id.compareTo(from) >= 0 && id.compareTo(before) < 0
              ? List.of(new Found(id, 0))
              : List.of();
    };
  }

  private List<Found> table(Table table, MessageId from, MessageId before, int limit) {
    List<Found> found = new ArrayList<>();
    view.scanDown(
        table,
        ShardKeys.message(from),
        ShardKeys.message(before),
        (key, value) -> {
          found.add(new Found(ShardKeys.lastMessage(key), 0));
          return found.size() < limit;
        });
    return found;
  }

  private List<Found> find(
      SearchRow.Kind kind, String value, MessageId from, MessageId before, int limit) {
    List<Found> found = new ArrayList<>();
    view.scanDown(
        ShardKeys.SEARCH_INDEX,
        SearchRow.key(kind, value, from, 0),
        SearchRow.key(kind, value, before, 0),
        (key, none) -> {
          byte[] tail = Arrays.copyOfRange(key, key.length - MessageId.BYTES - 4, key.length);
          int seq = ByteBuffer.wrap(tail).getInt(MessageId.BYTES);
          found.add(new Found(ShardKeys.lastDelivery(tail).message(), seq));
          return found.size() < limit;
        });
    return found;
  }

  /** Returns whether two tags, domains or ids are equal for a search. */
  public static boolean same(String one, String other) {
    return AsciiCase.equal(one, other);
  }
}
