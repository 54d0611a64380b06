package io.mailraft.queue.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.Entry;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.TrimTimelines;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.EventKind;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.api.stored.StoredEvent;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.EndedRow;
import io.mailraft.queue.shard.row.EventRow;
import io.mailraft.queue.shard.row.HistoryTotals;
import io.mailraft.queue.shard.row.SearchRow;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.store.ReadView;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Invariants of the rows of timelines, search index and event stream, which must hold after every
 * record.
 */
final class TimelineInvariants {
  private static final byte[] END = {-1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1};

  private Map<MessageId, StoredMessage> kept = new TreeMap<>();

  /** Position of an event. */
  private record EventPosition(long index, int ordinal) {}

  void check(ReadView view, Entry entry, long index) {
    Map<MessageId, StoredMessage> now = messages(view);
    eventsAreInOrderAndEndOnce(view, now);
    searchFindsWhatIsKeptAndNothingElse(view, now);
    theStreamNamesEveryEventFromItsStart(view, now);
    bytesAreExact(view);
    timelinesGoOnlyWhenTheLeaderSaysSo(now, entry, index);
    kept = now;
  }

  /** Returns open messages, and ended ones with a timeline. */
  private static Map<MessageId, StoredMessage> messages(ReadView view) {
    Map<MessageId, StoredMessage> found = new TreeMap<>();
    view.scan(
        ShardKeys.MESSAGE,
        ShardKeys.FIRST,
        END,
        (key, value) -> {
          MessageId id = ShardKeys.lastMessage(key);
          found.put(id, MessageTable.find(id, view).orElseThrow());
          return true;
        });
    view.scan(
        ShardKeys.ENDED_MESSAGE,
        ShardKeys.FIRST,
        END,
        (key, value) -> {
          MessageId id = ShardKeys.lastMessage(key);
          StoredMessage ended = EndedRow.parse(id, value);
          byte[] byEnd = ShardKeys.timed(ended.getEndedMillis(), id);
          byte[] expiry =
              ShardKeys.expiry(TimelineTable.account(ended), ended.getEndedMillis(), key);
          assertThat(view.get(ShardKeys.TIMELINE_EXPIRY, expiry).isPresent())
              .as("%s has a timeline", id)
              .isEqualTo(!EndedRow.isBare(ended));
          assertThat(view.get(ShardKeys.ENDED_EXPIRY, byEnd).isPresent())
              .as("%s has none", id)
              .isEqualTo(EndedRow.isBare(ended));
          if (!EndedRow.isBare(ended)) {
            found.put(id, ended);
          }
          return true;
        });
    return found;
  }

  private static void eventsAreInOrderAndEndOnce(ReadView view, Map<MessageId, StoredMessage> now) {
    Map<MessageId, List<StoredEvent>> timelines = new TreeMap<>();
    view.scan(
        ShardKeys.EVENT,
        ShardKeys.FIRST,
        END,
        (key, value) -> {
          MessageId id = new MessageId(java.nio.ByteBuffer.wrap(key).getLong(), key[8] & 0xff);
          timelines.computeIfAbsent(id, _ -> new ArrayList<>()).add(TimelineTable.parse(id, value));
          return true;
        });
    timelines.remove(MessageId.CLUSTER);
    assertThat(now.keySet()).as("messages of events").containsAll(timelines.keySet());
    List<String> partlyRemoved = new ArrayList<>();
    now.forEach((id, message) -> {
      List<StoredEvent> events = timelines.getOrDefault(id, List.of());
      assertThat(events)
          .isSortedAccordingTo((a, b) -> Long.compare(a.getStampMillis(), b.getStampMillis()));
      if (message.getEndedMillis() > 0 && events.size() < eventsOnce(view, id, message)) {
        partlyRemoved.add(TimelineTable.account(message));
        return;
      }
      for (int seq = 1; seq <= message.getRecipients(); seq++) {
        checkDelivery(view, new DeliveryId(id, seq), events);
      }
    });
    // A timeline is removed from its oldest event on, perhaps by several records.
    assertThat(partlyRemoved)
        .as("accounts of the messages whose timeline is partly removed")
        .doesNotHaveDuplicates();
  }

  /** Returns the total number of events that the deliveries of a message had. */
  private static int eventsOnce(ReadView view, MessageId id, StoredMessage message) {
    int events = 0;
    for (int seq = 1; seq <= message.getRecipients(); seq++) {
      events += DeliveryTable.find(new DeliveryId(id, seq), view).orElseThrow().getEvents();
    }
    return events;
  }

  private static void checkDelivery(ReadView view, DeliveryId delivery, List<StoredEvent> all) {
    StoredDelivery row = DeliveryTable.find(delivery, view).orElseThrow();
    List<StoredEvent> complete =
        all.stream().filter(event -> event.getSeq() == delivery.seq()).toList();
    assertThat(complete).as("events of %s", delivery).hasSize(row.getEvents());
    // Reports arrive at any time, also after the end.
    List<StoredEvent> events = complete.stream().filter(event -> !isReport(event)).toList();
    List<StoredEvent> ends = events.stream().filter(TimelineInvariants::isEnd).toList();
    if (DeliveryTable.isOpen(row.getState())) {
      assertThat(ends).as("ends of %s", delivery).isEmpty();
    } else if (row.getLastMillis() == 0) {
      assertThat(events).as("events of %s, which was restored after its end", delivery).isEmpty();
    } else {
      assertThat(ends).as("ends of %s", delivery).hasSize(1);
      assertThat(events.getLast()).as("end of %s", delivery).isEqualTo(ends.getFirst());
      assertThat(ends.getFirst().getKind()).isEqualTo(TimelineTable.kind(row.getState()));
      assertThat(ends.getFirst().getStampMillis()).isEqualTo(row.getLastMillis());
    }
    // A delivery that was deferred from the start has no event yet.
    List<StoredEvent> moves =
        events.stream().filter(event -> event.getKind() != EventKind.EVENT_PRIORITIZED).toList();
    // A delivery that is released before its time is deferred again.
    if (row.getState() == DeliveryState.DELIVERY_DEFERRED
        && !moves.isEmpty()
        && moves.getLast().getKind() != EventKind.EVENT_RELEASED) {
      assertThat(moves.getLast().getKind())
          .isIn(EventKind.EVENT_DEFERRED, EventKind.EVENT_RESCHEDULED, EventKind.EVENT_REROUTED);
      assertThat(moves.getLast().getNextMillis()).isEqualTo(row.getNextMillis());
    }
    long attempts = events.stream().filter(event -> event.getNumber() > 0).count();
    assertThat(attempts).as("attempts of %s", delivery).isEqualTo(row.getAttempts());
  }

  private static boolean isReport(StoredEvent event) {
    return event.getKind() == EventKind.EVENT_BOUNCE_REPORTED
        || event.getKind() == EventKind.EVENT_COMPLAINED
        || event.getKind() == EventKind.EVENT_INCIDENT
        || event.getKind() == EventKind.EVENT_REPORT_RECEIVED;
  }

  private static boolean isEnd(StoredEvent event) {
    return switch (event.getKind()) {
      case EVENT_DELIVERED, EVENT_BOUNCED, EVENT_EXPIRED, EVENT_CANCELLED, EVENT_SUPPRESSED -> true;
      case EVENT_ACCEPTED,
          EVENT_DEFERRED,
          EVENT_HELD,
          EVENT_RELEASED,
          EVENT_RETRIED,
          EVENT_REROUTED,
          EVENT_RESCHEDULED,
          EVENT_NOTIFIED,
          EVENT_CLUSTER,
          EVENT_BOUNCE_REPORTED,
          EVENT_COMPLAINED,
          EVENT_REPORT_RECEIVED,
          EVENT_INCIDENT,
          EVENT_PRIORITIZED,
          EVENT_UNSUBSCRIBED,
          EVENT_KIND_UNSPECIFIED,
          UNRECOGNIZED ->
          false;
    };
  }

  private static void searchFindsWhatIsKeptAndNothingElse(
      ReadView view, Map<MessageId, StoredMessage> now) {
    TreeSet<String> wanted = new TreeSet<>();
    now.forEach((id, message) -> {
      List<StoredDelivery> deliveries = new ArrayList<>();
      for (int seq = 1; seq <= message.getRecipients(); seq++) {
        deliveries.add(DeliveryTable.find(new DeliveryId(id, seq), view).orElseThrow());
      }
      SearchRow.keys(id, message, deliveries)
          .forEach(key -> wanted.add(HexFormat.of().formatHex(key)));
    });
    TreeSet<String> found = new TreeSet<>();
    view.scan(
        ShardKeys.SEARCH_INDEX,
        ShardKeys.FIRST,
        END,
        (key, value) -> found.add(HexFormat.of().formatHex(key)));
    assertThat(found).as("rows of search").isEqualTo(wanted);
  }

  private static void theStreamNamesEveryEventFromItsStart(
      ReadView view, Map<MessageId, StoredMessage> now) {
    long start = HistoryTotals.read(view).getFeedStart();
    Map<MessageId, TreeSet<String>> named = new TreeMap<>();
    view.scan(
        ShardKeys.EVENT_STREAM,
        ShardKeys.millis(start),
        END,
        (key, value) -> {
          EventRow row = EventRow.parse(key, value);
          for (EventRow.Reference event : row.references()) {
            MessageId id = event.message();
            String account =
                view.get(ShardKeys.EVENT, ShardKeys.event(id, row.index(), event.ordinal()))
                    .filter(_ -> id.equals(MessageId.CLUSTER))
                    .map(found -> TimelineTable.parse(id, found).getCluster().getAccountId())
                    .or(() -> Optional.ofNullable(now.get(id)).map(TimelineTable::account))
                    .orElseThrow(() -> new AssertionError("deleted event in the stream: " + event));
            assertThat(event.accountHash()).isEqualTo(EventRow.hash(account));
            named
                .computeIfAbsent(id, _ -> new TreeSet<>())
                .add(new EventPosition(row.index(), event.ordinal()).toString());
          }
          return true;
        });
    now.forEach((id, message) -> {
      TreeSet<String> places = named.getOrDefault(id, new TreeSet<>());
      if (message.getIndex() >= start) {
        assertThat(places)
            .as("acceptance of %s", id)
            .contains(new EventPosition(message.getIndex(), message.getOrdinal()).toString());
      }
      view.scan(
          ShardKeys.EVENT,
          ShardKeys.eventFirst(id),
          ShardKeys.eventEnd(id),
          (key, value) -> {
            EventPosition position =
                new EventPosition(ShardKeys.eventIndex(key), ShardKeys.eventOrdinal(key));
            if (position.index() >= start) {
              assertThat(places).as("event of %s", id).contains(position.toString());
            }
            return true;
          });
    });
  }

  private static void bytesAreExact(ReadView view) {
    long[] bytes = {0};
    for (var table :
        List.of(
            ShardKeys.EVENT,
            ShardKeys.EVENT_STREAM,
            ShardKeys.SEARCH_INDEX,
            ShardKeys.TIMELINE_EXPIRY)) {
      view.scan(
          table,
          ShardKeys.FIRST,
          END,
          (key, value) -> {
            bytes[0] += key.length + value.length;
            return true;
          });
    }
    view.scan(
        ShardKeys.ENDED_MESSAGE,
        ShardKeys.FIRST,
        END,
        (key, value) -> {
          boolean bare = EndedRow.isBare(EndedRow.parse(ShardKeys.lastMessage(key), value));
          bytes[0] += bare ? 0 : key.length + value.length;
          return true;
        });
    view.scan(
        ShardKeys.DELIVERY,
        ShardKeys.FIRST,
        END,
        (key, value) -> {
          Optional<StoredDelivery> row = DeliveryTable.find(ShardKeys.lastDelivery(key), view);
          boolean open = DeliveryTable.isOpen(row.orElseThrow().getState());
          bytes[0] += open ? 0 : key.length + value.length;
          return true;
        });
    assertThat(HistoryTotals.read(view).getBytes()).as("bytes of timelines").isEqualTo(bytes[0]);
    view.scan(
        ShardKeys.EVENT_STREAM,
        ShardKeys.FIRST,
        END,
        (key, value) -> {
          bytes[0] -= key.length + value.length;
          return true;
        });
    HistoryTotals.scan(
        view,
        (account, history) -> {
          bytes[0] -= history.getBytes();
          List<Long> ends = new ArrayList<>();
          view.scan(
              ShardKeys.TIMELINE_EXPIRY,
              ShardKeys.account(account),
              ShardKeys.expiry(account, -1, ShardKeys.NONE),
              (key, _) -> ends.add(ShardKeys.expiryMillis(key)));
          assertThat(history.getEnded()).as("ended messages of %s", account).isEqualTo(ends.size());
          assertThat(ends).allMatch(millis -> millis >= history.getOldestMillis());
        });
    assertThat(bytes[0]).as("bytes of no account").isZero();
  }

  private void timelinesGoOnlyWhenTheLeaderSaysSo(
      Map<MessageId, StoredMessage> now, Entry entry, long index) {
    Map<String, Long> before = new TreeMap<>();
    for (Record record : entry.getRecordsList()) {
      for (TrimTimelines trim : record.getTrimHistory().getTimelinesList()) {
        before.merge(trim.getAccount(), trim.getBeforeMillis(), Math::max);
      }
    }
    for (Map.Entry<MessageId, StoredMessage> was : kept.entrySet()) {
      if (!now.containsKey(was.getKey())) {
        assertThat(was.getValue().getEndedMillis())
            .as("end of %s, which was removed by record %d", was.getKey(), index)
            .isPositive()
            .isLessThan(before.getOrDefault(TimelineTable.account(was.getValue()), 0L));
      }
    }
  }
}
