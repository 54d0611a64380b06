package io.mailraft.queue.shard;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import io.mailraft.api.log.NotificationRef;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.row.AgeHistogram;
import io.mailraft.queue.shard.row.DeliveryCounts;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.TestTimeout;
import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.Table;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;

/** Invariants of the rows of a shard, which must hold after every record. */
final class ShardInvariants {
  private static final byte[] END = {-1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1};

  private ShardInvariants() {}

  static void check(ReadView view, ShardStateMachine stateMachine) {
    i3_aVisibleMessageIsWhole(view);
    i4_anOpenDeliveryIsInOnePlace(view);
    i2_aMessageIsOpenAsLongAsADeliveryOrNotification(view);
    everyKeyHasAnAgeAndEveryAgeAKey(view);
    countersAreExact(view, stateMachine);
    operationsWaitForClaimsOnly(view, stateMachine);
    i2_eachClaimHasALiveLease(stateMachine);
    agesAreThoseOfTheRows(view, stateMachine);
  }

  private static void i2_eachClaimHasALiveLease(ShardStateMachine stateMachine) {
    stateMachine
        .claims()
        .forEach((delivery, owner) ->
            assertThat(stateMachine.fences())
                .as("I2: lease of the owner of %s", delivery)
                .containsEntry(owner.node(), new ShardStateMachine.Fence(owner.epoch(), true)));
  }

  private static void operationsWaitForClaimsOnly(ReadView view, ShardStateMachine stateMachine) {
    Set<DeliveryId> waiting = new HashSet<>();
    view.scan(
        ShardKeys.CLAIM_OPERATION,
        ShardKeys.FIRST,
        ShardKeys.end(),
        (key, value) -> waiting.add(ShardKeys.lastDelivery(key)));
    assertThat(stateMachine.claimsWithOperation().keySet()).isEqualTo(waiting);
    assertThat(stateMachine.claims().keySet()).as("claims with an operation").containsAll(waiting);
  }

  private static void agesAreThoseOfTheRows(ReadView view, ShardStateMachine stateMachine) {
    // A separate thread counts the deliveries that exist at the start.
    long end = System.nanoTime() + TestTimeout.MAX.toNanos();
    while (stateMachine.oldestDeliveryTracker().oldest().isEmpty() && System.nanoTime() - end < 0) {
      LockSupport.parkNanos(1_000_000);
    }
    assertThat(stateMachine.oldestDeliveryTracker().oldest())
        .as("the oldest waiting deliveries")
        .isEqualTo(new DeliveryAgeScan(view).read().map(AgeHistogram::oldest));
  }

  private static void i3_aVisibleMessageIsWhole(ReadView view) {
    view.scan(
        ShardKeys.MESSAGE,
        ShardKeys.FIRST,
        END,
        (key, value) -> {
          MessageId id = ShardKeys.lastMessage(key);
          StoredMessage message = parse(value);
          for (int chunk = 0; chunk < message.getChunks(); chunk++) {
            assertThat(view.get(ShardKeys.BODY, ShardKeys.body(id, chunk)))
                .as("I3: chunk %d of %s", chunk, id)
                .isPresent();
          }
          for (int seq = 1; seq <= message.getRecipients(); seq++) {
            assertThat(view.get(ShardKeys.DELIVERY, ShardKeys.delivery(new DeliveryId(id, seq))))
                .as("I3: delivery %d of %s", seq, id)
                .isPresent();
          }
          assertThat(view.get(ShardKeys.UPLOAD, key)).as("I3: %s is no upload", id).isEmpty();
          return true;
        });
    for (Table table : new Table[] {ShardKeys.READY, ShardKeys.CLAIM, ShardKeys.DUE}) {
      view.scan(
          table,
          ShardKeys.FIRST,
          END,
          (key, value) -> {
            MessageId id = ShardKeys.lastDelivery(key).message();
            assertThat(view.get(ShardKeys.MESSAGE, ShardKeys.message(id)))
                .as("I3: %s in %s is visible", id, table.name())
                .isPresent();
            return true;
          });
    }
  }

  private static void i4_anOpenDeliveryIsInOnePlace(ReadView view) {
    view.scan(
        ShardKeys.DELIVERY,
        ShardKeys.FIRST,
        END,
        (key, value) -> {
          DeliveryId delivery = ShardKeys.lastDelivery(key);
          StoredDelivery row = parseDelivery(value);
          Lane lane = Lane.of(row);
          int places = 0;
          places += view.get(ShardKeys.READY, ShardKeys.ready(lane, delivery)).isPresent() ? 1 : 0;
          places += view.get(ShardKeys.CLAIM, ShardKeys.delivery(delivery)).isPresent() ? 1 : 0;
          places +=
              view.get(ShardKeys.DUE, ShardKeys.due(row.getNextMillis(), delivery)).isPresent()
                  ? 1
                  : 0;
          places += row.getState() == DeliveryState.HELD ? 1 : 0;
          assertThat(places)
              .as("I4: places of %s, which is %s", delivery, row.getState())
              .isEqualTo(DeliveryTable.isOpen(row.getState()) ? 1 : 0);
          return true;
        });
  }

  private static void i2_aMessageIsOpenAsLongAsADeliveryOrNotification(ReadView view) {
    Map<MessageId, Integer> open = notifications(view);
    view.scan(
        ShardKeys.DELIVERY,
        ShardKeys.FIRST,
        END,
        (key, value) -> {
          boolean isOpen = DeliveryTable.isOpen(parseDelivery(value).getState());
          open.merge(ShardKeys.lastDelivery(key).message(), isOpen ? 1 : 0, Integer::sum);
          return true;
        });
    open.forEach((id, count) -> {
      boolean message = view.get(ShardKeys.MESSAGE, ShardKeys.message(id)).isPresent();
      boolean ended = view.get(ShardKeys.ENDED_MESSAGE, ShardKeys.message(id)).isPresent();
      assertThat(message).as("I2: %s has %d open items", id, count).isEqualTo(count > 0);
      assertThat(ended).as("I2: %s has %d open items", id, count).isEqualTo(count == 0);
    });
  }

  /**
   * Returns the number of open notifications of each message, after a check that their total is
   * stored with the message, and that no delivery is in two of them.
   */
  private static Map<MessageId, Integer> notifications(ReadView view) {
    Map<MessageId, Integer> open = new HashMap<>();
    Set<String> deliveries = new HashSet<>();
    view.scan(
        ShardKeys.NOTIFICATION,
        ShardKeys.millis(0),
        ShardKeys.millis(Long.MAX_VALUE),
        (key, value) -> {
          NotificationRef ref = ShardKeys.notification(key);
          MessageId id = MessageId.of(ref.getId());
          open.merge(id, 1, Integer::sum);
          NotificationTable.parse(id, value)
              .getSeqsList()
              .forEach(seq ->
                  assertThat(deliveries.add(ref.getKind() + " " + id + " " + seq))
                      .as("I2: delivery %d of %s is in one notification", seq, id)
                      .isTrue());
          return true;
        });
    open.forEach((id, count) ->
        assertThat(NotificationTable.find(id, view).getOpen())
            .as("I2: open notifications of %s", id)
            .isEqualTo(count));
    return open;
  }

  private static void everyKeyHasAnAgeAndEveryAgeAKey(ReadView view) {
    Set<String> keys = new HashSet<>();
    view.scan(
        ShardKeys.IDEMPOTENCY_KEY,
        ShardKeys.FIRST,
        END,
        (key, value) -> keys.add(HexFormat.of().formatHex(key)));
    Set<String> aged = new HashSet<>();
    view.scan(
        ShardKeys.IDEMPOTENCY_EXPIRY,
        ShardKeys.FIRST,
        END,
        (key, value) -> {
          assertThat(aged.add(HexFormat.of().formatHex(ShardKeys.lastKey(key))))
              .as("a key has one age")
              .isTrue();
          return true;
        });
    assertThat(aged).as("ages of keys").isEqualTo(keys);
  }

  private static void countersAreExact(ReadView view, ShardStateMachine stateMachine) {
    Map<Lane, DeliveryCounts> counted = new HashMap<>();
    view.scan(
        ShardKeys.DELIVERY,
        ShardKeys.FIRST,
        END,
        (key, value) -> {
          StoredDelivery row = parseDelivery(value);
          boolean claimed = view.get(ShardKeys.CLAIM, key).isPresent();
          DeliveryCounts one =
              switch (row.getState()) {
                case QUEUED ->
                    claimed ? new DeliveryCounts(0, 1, 0, 0) : new DeliveryCounts(1, 0, 0, 0);
                case DELIVERY_DEFERRED -> new DeliveryCounts(0, 0, 1, 0);
                case HELD -> new DeliveryCounts(0, 0, 0, 1);
                case END_DELIVERED,
                    END_BOUNCED,
                    END_EXPIRED,
                    END_CANCELLED,
                    END_SUPPRESSED,
                    DELIVERY_STATE_UNSPECIFIED,
                    UNRECOGNIZED ->
                    DeliveryCounts.ZERO;
              };
          if (!one.equals(DeliveryCounts.ZERO)) {
            // A claim stays in its lane if the delivery gets another priority.
            Lane lane =
                claimed
                    ? requireNonNull(stateMachine.claims().get(ShardKeys.lastDelivery(key))).lane()
                    : Lane.of(row);
            counted.merge(lane, one, DeliveryCounts::plus);
          }
          return true;
        });
    Map<Lane, DeliveryCounts> stored = new HashMap<>();
    new ShardReader(view)
        .forEachLane(
            ShardKeys.FIRST,
            ShardKeys.end(),
            (lane, row) -> stored.put(lane, ShardReader.countsOf(row)));
    assertThat(stored).as("rows of counters").isEqualTo(counted);
    Map<Lane, DeliveryCounts> active = new HashMap<>(counted);
    active.values().removeIf(counts -> counts.queued() == 0 && counts.claimed() == 0);
    assertThat(stateMachine.counters().lanes()).as("counters").isEqualTo(active);
    assertThat(stateMachine.counters().bytes())
        .as("memory of the lanes")
        .isEqualTo(active.keySet().stream().mapToLong(LaneMemory::bytes).sum());
    Map<String, DeliveryCounts> zones = new HashMap<>();
    counted.forEach((lane, counts) -> zones.merge(lane.zone(), counts, DeliveryCounts::plus));
    assertThat(stateMachine.counters().zones()).as("counters of zones").isEqualTo(zones);
  }

  /** Returns all rows as text, to compare replicas. */
  static Map<String, String> dump(ReadView view) {
    Map<String, String> rows = new TreeMap<>();
    for (Table table : ShardKeys.ALL) {
      view.scan(
          table,
          ShardKeys.FIRST,
          END,
          (key, value) -> {
            rows.put(
                table.name() + " " + HexFormat.of().formatHex(key),
                HexFormat.of().formatHex(value));
            return true;
          });
    }
    return rows;
  }

  private static StoredMessage parse(byte[] row) {
    try {
      return StoredMessage.parseFrom(row);
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  private static StoredDelivery parseDelivery(byte[] row) {
    try {
      return StoredDelivery.parseFrom(row);
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }
}
