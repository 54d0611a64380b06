package io.mailraft.queue.shard;

import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.TimelineReader.Source;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.SearchRow;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.raft.Rows;
import io.mailraft.replication.store.ReadView;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Reader of the deliveries of one shard in the order of their ids, which is about the order in
 * which their messages were accepted. Each call reads a bounded number of rows.
 *
 * <p>The queue changes between two calls. A delivery keeps its place, so it is neither read twice
 * nor left out.
 */
public final class OrderedDeliveryReader {
  /** Maximum number of messages in one page. */
  private static final int MESSAGES_MAX = 500;

  /**
   * Number of rows of ended messages that a scan skips before it searches the next open message.
   */
  private static final int SKIPPED_MAX = 32;

  private static final MessageId LAST = new MessageId(-1, 255);

  private final ReadView view;

  /** Creates a reader of the state that a group has applied. */
  public OrderedDeliveryReader(ReadView view) {
    this.view = view;
  }

  /** Returns the position before all deliveries. */
  public static DeliveryId first() {
    return new DeliveryId(new MessageId(0, 0), 0);
  }

  /**
   * Delivery with its message.
   *
   * @param claimed whether a node has claimed the delivery
   */
  public record Row(
      DeliveryId id, StoredMessage message, StoredDelivery delivery, boolean claimed) {}

  /**
   * Part of the deliveries.
   *
   * @param next first position that was not read; empty at the end
   */
  public record Page(List<Row> rows, Optional<DeliveryId> next) {}

  private record Message(MessageId id, StoredMessage row) {}

  /**
   * Returns the open deliveries of all messages.
   *
   * @param from first position
   * @param limit maximum number of deliveries, at least 1
   */
  public Page open(DeliveryId from, int limit) {
    List<Message> messages = new ArrayList<>();
    view.scan(
        ShardKeys.MESSAGE,
        ShardKeys.message(from.message()),
        ShardKeys.message(LAST),
        (key, value) -> {
          messages.add(message(ShardKeys.lastMessage(key), value));
          return messages.size() < MESSAGES_MAX;
        });
    if (messages.isEmpty()) {
      return new Page(List.of(), Optional.empty());
    }
    Merge merge = new Merge(messages, limit);
    DeliveryId start =
        from.message().equals(messages.getFirst().id())
            ? from
            : new DeliveryId(messages.getFirst().id(), 0);
    for (Optional<DeliveryId> at = Optional.of(start); at.isPresent(); at = merge.jump) {
      merge.jump = Optional.empty();
      merge.skipped = 0;
      view.scan(
          ShardKeys.DELIVERY,
          ShardKeys.delivery(at.get()),
          ShardKeys.delivery(new DeliveryId(messages.getLast().id(), Integer.MAX_VALUE)),
          merge);
    }
    Optional<DeliveryId> next =
        merge.next.or(() ->
            messages.size() < MESSAGES_MAX
                ? Optional.empty()
                : Optional.of(new DeliveryId(messages.getLast().id(), Integer.MAX_VALUE)));
    return new Page(withClaims(merge.rows), next);
  }

  /** Join of messages and deliveries, which are both sorted by id. */
  private static final class Merge implements ReadView.Visitor {
    private final List<Message> messages;
    private final int limit;
    private final List<Row> rows = new ArrayList<>();
    private int current;
    private int skipped;

    /** Position at which the scan continues, because many rows before it are not needed. */
    private Optional<DeliveryId> jump = Optional.empty();

    /** Position after the last row, if the limit was reached. */
    private Optional<DeliveryId> next = Optional.empty();

    Merge(List<Message> messages, int limit) {
      this.messages = messages;
      this.limit = limit;
    }

    @Override
    public boolean visit(byte[] key, byte[] value) {
      DeliveryId id = ShardKeys.lastDelivery(key);
      while (messages.get(current).id().compareTo(id.message()) < 0) {
        current++; // The scan ends with the last message.
      }
      Message message = messages.get(current);
      if (!message.id().equals(id.message())) {
        if (++skipped > SKIPPED_MAX) {
          jump = Optional.of(new DeliveryId(message.id(), 0));
          return false;
        }
        return true;
      }
      StoredDelivery delivery = ShardReader.parse(id, value);
      if (DeliveryTable.isOpen(delivery.getState())) {
        rows.add(new Row(id, message.row(), delivery, false));
        if (rows.size() >= limit) {
          next = Optional.of(after(id));
          return false;
        }
      }
      return true;
    }
  }

  private static DeliveryId after(DeliveryId id) {
    return new DeliveryId(id.message(), id.seq() + 1);
  }

  /** Adds the claims. They are few, so that one scan is faster than a read for each delivery. */
  private List<Row> withClaims(List<Row> rows) {
    if (rows.isEmpty()) {
      return rows;
    }
    Set<DeliveryId> claimed = new HashSet<>();
    view.scan(
        ShardKeys.CLAIM,
        ShardKeys.delivery(rows.getFirst().id()),
        ShardKeys.delivery(after(rows.getLast().id())),
        (key, value) -> claimed.add(ShardKeys.lastDelivery(key)));
    if (!claimed.isEmpty()) {
      rows.replaceAll(row ->
          claimed.contains(row.id())
              ? new Row(row.id(), row.message(), row.delivery(), true)
              : row);
    }
    return rows;
  }

  /**
   * Returns deliveries, open or ended, of the messages that any of the indexes contains.
   *
   * @param from first position
   * @param limit maximum number of index rows and of deliveries, at least 1
   */
  public Page indexed(List<Source> sources, DeliveryId from, int limit) {
    TreeSet<DeliveryId> candidates = new TreeSet<>();
    Optional<DeliveryId> horizon = Optional.empty();
    for (Source source : sources) {
      List<DeliveryId> found = candidates(source, from, limit);
      candidates.addAll(found);
      if (found.size() >= limit) {
        DeliveryId last = found.getLast();
        horizon = Optional.of(horizon.filter(id -> id.compareTo(last) < 0).orElse(last));
      }
    }
    List<Row> rows = new ArrayList<>();
    int read = 0;
    for (DeliveryId candidate : candidates) {
      if (horizon.isPresent() && candidate.compareTo(horizon.get()) > 0) {
        break; // Another index can have more rows before this one.
      }
      Optional<StoredMessage> message = new TimelineReader(view).message(candidate.message());
      if (message.isPresent()) {
        int seq =
            candidate.seq() == 0 && candidate.message().equals(from.message())
                ? Math.max(1, from.seq())
                : Math.max(1, candidate.seq());
        int most = candidate.seq() == 0 ? Math.max(1, limit - rows.size()) : 1;
        List<PageBuilder.Row> deliveries =
            new ShardReader(view).deliveries(candidate.message(), seq, most);
        for (PageBuilder.Row row : deliveries) {
          if (candidate.seq() == 0 || row.id().seq() == candidate.seq()) {
            rows.add(new Row(row.id(), message.get(), row.delivery(), row.claimed()));
          }
        }
        if (candidate.seq() == 0 && deliveries.size() >= most) {
          return new Page(rows, Optional.of(after(deliveries.getLast().id())));
        }
      }
      if (++read >= limit) {
        return new Page(rows, Optional.of(behind(candidate)));
      }
    }
    return new Page(rows, horizon.map(OrderedDeliveryReader::behind));
  }

  /** Returns the position behind a candidate; a candidate without a number is a whole message. */
  private static DeliveryId behind(DeliveryId candidate) {
    return candidate.seq() == 0
        ? new DeliveryId(candidate.message(), Integer.MAX_VALUE)
        : after(candidate);
  }

  /**
   * Returns the rows of an index in the order of their ids. The number of a delivery is 0 if the
   * index contains the whole message.
   */
  private List<DeliveryId> candidates(Source source, DeliveryId from, int limit) {
    return switch (source) {
      case Source.Open() -> messages(ShardKeys.MESSAGE, from, limit);
      case Source.Ended() -> messages(ShardKeys.ENDED_MESSAGE, from, limit);
      case Source.Message(MessageId id) ->
          id.compareTo(from.message()) > 0 || startsWithin(id, from)
              ? List.of(new DeliveryId(id, 0))
              : List.of();
      case Source.Sender(String address) -> rows(SearchRow.Kind.SENDER, address, from, limit);
      case Source.Recipient(String address) -> rows(SearchRow.Kind.RECIPIENT, address, from, limit);
      case Source.WithMessageId(String value) ->
          rows(SearchRow.Kind.MESSAGE_ID, value, from, limit);
      case Source.Tag(String tag) -> rows(SearchRow.Kind.TAG, tag, from, limit);
      case Source.SubjectWord(String word) -> rows(SearchRow.Kind.SUBJECT_WORD, word, from, limit);
    };
  }

  /** Returns whether a message can have deliveries at or behind a position in it. */
  private static boolean startsWithin(MessageId id, DeliveryId from) {
    return id.equals(from.message()) && from.seq() < Integer.MAX_VALUE;
  }

  private List<DeliveryId> messages(
      io.mailraft.replication.store.Table table, DeliveryId from, int limit) {
    List<DeliveryId> found = new ArrayList<>();
    view.scan(
        table,
        ShardKeys.message(from.message()),
        ShardKeys.message(LAST),
        (key, value) -> {
          MessageId id = ShardKeys.lastMessage(key);
          if (!id.equals(from.message()) || startsWithin(id, from)) {
            found.add(new DeliveryId(id, 0));
          }
          return found.size() < limit;
        });
    return found;
  }

  private List<DeliveryId> rows(SearchRow.Kind kind, String value, DeliveryId from, int limit) {
    List<DeliveryId> found = new ArrayList<>();
    view.scan(
        ShardKeys.SEARCH_INDEX,
        SearchRow.key(kind, value, from.message(), 0),
        SearchRow.key(kind, value, LAST, 0),
        (key, none) -> {
          DeliveryId id = ShardKeys.lastDelivery(key);
          boolean behindStart =
              !id.message().equals(from.message())
                  || (id.seq() == 0 ? startsWithin(id.message(), from) : id.seq() >= from.seq());
          if (behindStart) {
            found.add(id);
          }
          return found.size() < limit;
        });
    return found;
  }

  private static Message message(MessageId id, byte[] value) {
    return new Message(id, Rows.parse(StoredMessage.parser(), value, "row of message", id));
  }
}
