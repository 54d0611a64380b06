package io.mailraft.queue.shard;

import io.mailraft.api.log.DeliveryOperation;
import io.mailraft.api.stored.StoredClaim;
import io.mailraft.api.stored.StoredCounter;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.row.DeliveryCounts;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.raft.Rows;
import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.Table;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/**
 * Paged lists of the deliveries of one shard, for the API and the command line. Reads only.
 *
 * <p>The queue changes between two reads. A delivery that changes its state meanwhile can be listed
 * twice or not at all.
 */
public final class ShardReader {

  /**
   * Maximum number of rows in one scan. While a scan runs, a replica that closes a frozen state or
   * its database has to wait, and the apply thread waits with it.
   */
  private static final int SCAN_MAX = 2_000;

  /** The same for the small rows of lanes. */
  static final int LANES_PER_SCAN = 8_000;

  private final ReadView view;

  /** Creates a reader of the state that a group has applied. */
  public ShardReader(ReadView view) {
    this.view = view;
  }

  /** Returns the start position of a list. */
  public static byte[] first() {
    return ShardKeys.FIRST;
  }

  /** Announces reads of deliveries and their messages, as {@link ReadView#prefetch}. */
  public void prefetch(Collection<DeliveryId> deliveries) {
    view.prefetch(
        ShardKeys.MESSAGE,
        deliveries.stream().map(DeliveryId::message).distinct().map(ShardKeys::message).toList());
    view.prefetch(ShardKeys.DELIVERY, deliveries.stream().map(ShardKeys::delivery).toList());
  }

  /** Returns an open message. */
  public Optional<StoredMessage> message(MessageId id) {
    return MessageTable.find(id, view);
  }

  /** Returns a delivery that is open or whose timeline is kept. */
  public Optional<StoredDelivery> delivery(DeliveryId id) {
    return DeliveryTable.find(id, view);
  }

  /**
   * Returns the deliveries of a message by sequence number, including ended ones.
   *
   * @param fromSeq first sequence number
   * @param limit maximum number of deliveries
   */
  public List<PageBuilder.Row> deliveries(MessageId message, int fromSeq, int limit) {
    List<PageBuilder.Row> found = new ArrayList<>();
    view.scan(
        ShardKeys.DELIVERY,
        ShardKeys.delivery(new DeliveryId(message, fromSeq)),
        ShardKeys.delivery(new DeliveryId(message, Integer.MAX_VALUE)),
        (key, value) -> {
          DeliveryId id = ShardKeys.lastDelivery(key);
          found.add(new PageBuilder.Row(id, parse(id, value), false));
          return found.size() < limit;
        });
    view.prefetch(
        ShardKeys.CLAIM, found.stream().map(row -> ShardKeys.delivery(row.id())).toList());
    found.replaceAll(row -> new PageBuilder.Row(row.id(), row.delivery(), claimed(row.id())));
    return found;
  }

  /** Returns the claim of a delivery; empty if it is not claimed. */
  public Optional<StoredClaim> claim(DeliveryId delivery) {
    return view.get(ShardKeys.CLAIM, ShardKeys.delivery(delivery)).map(ShardReader::claimOf);
  }

  /**
   * Returns the operations that wait for the end of a claim. The capacity of the nodes bounds their
   * number. Call it before reading the deliveries: then an operation that applies between the two
   * reads appears in at least one of them.
   */
  public Map<DeliveryId, DeliveryOperation> pendingOperations() {
    return pendingOperations(ShardKeys.FIRST, ShardKeys.end());
  }

  /** Returns the {@linkplain #pendingOperations() pending operations} of a part of a message. */
  public Map<DeliveryId, DeliveryOperation> pendingOperations(
      MessageId message, int fromSeq, int limit) {
    int toSeq = (int) Math.min(Integer.MAX_VALUE, (long) fromSeq + limit);
    return pendingOperations(
        ShardKeys.delivery(new DeliveryId(message, fromSeq)),
        ShardKeys.delivery(new DeliveryId(message, toSeq)));
  }

  private Map<DeliveryId, DeliveryOperation> pendingOperations(byte[] from, byte[] to) {
    Map<DeliveryId, DeliveryOperation> found = new HashMap<>();
    view.scan(
        ShardKeys.CLAIM_OPERATION,
        from,
        to,
        (key, value) -> {
          DeliveryId id = ShardKeys.lastDelivery(key);
          found.put(
              id, Rows.parse(DeliveryOperation.parser(), value, "the operation for delivery", id));
          return true;
        });
    return found;
  }

  /** Returns whether a delivery is claimed. */
  public boolean claimed(DeliveryId delivery) {
    return view.get(ShardKeys.CLAIM, ShardKeys.delivery(delivery)).isPresent();
  }

  /**
   * Lists the claimed deliveries of a zone by message. The cost grows with the number of claims of
   * all zones, which the capacity of the nodes bounds.
   *
   * @param from {@link #first}, or the end of the previous page
   * @return start of the next page; empty at the end of the list
   */
  public Optional<byte[]> claimed(String zone, byte[] from, PageBuilder page) {
    return list(
        ShardKeys.CLAIM,
        from,
        ShardKeys.end(),
        value -> claimOf(value).getZone().equals(zone),
        true,
        page);
  }

  /**
   * Lists the queued deliveries of a zone by lane, then by message. Claimed deliveries are left
   * out.
   *
   * @param from {@link #first}, or the end of the previous page
   * @return start of the next page; empty at the end of the list
   */
  public Optional<byte[]> queued(String zone, byte[] from, PageBuilder page) {
    byte[] start = zonePrefix(zone, (byte) 0);
    return list(
        ShardKeys.READY,
        Arrays.compareUnsigned(from, start) > 0 ? from : start,
        zonePrefix(zone, (byte) 1),
        value -> true,
        false,
        page);
  }

  /**
   * Lists the deferred deliveries of a zone by the time of their next attempt. Skips deliveries of
   * other zones that are due earlier.
   *
   * @param from {@link #first}, or the end of the previous page
   * @return start of the next page; empty at the end of the list
   */
  public Optional<byte[]> deferred(String zone, byte[] from, PageBuilder page) {
    byte[] prefix = zonePrefix(zone, (byte) 0);
    return list(
        ShardKeys.DUE, from, ShardKeys.end(), value -> startsWith(value, prefix), false, page);
  }

  /**
   * Fills a page. Deliveries that change their state between the two reads are left out.
   *
   * @return the key after the last row of a full page, so that the position reveals nothing about
   *     rows that the filter excludes
   */
  private Optional<byte[]> list(
      Table table,
      byte[] from,
      byte[] to,
      Predicate<byte[]> wanted,
      boolean claimed,
      PageBuilder page) {
    byte[] at = from;
    while (!page.ended()) {
      Range range = scan(table, at, to, wanted, page);
      List<DeliveryId> ids = range.wanted().stream().map(ShardKeys::lastDelivery).toList();
      if (page.filtered()) {
        prefetch(ids);
      } else {
        view.prefetch(ShardKeys.DELIVERY, ids.stream().map(ShardKeys::delivery).toList());
      }
      for (int i = 0; i < range.wanted().size(); i++) {
        byte[] key = range.wanted().get(i);
        DeliveryId id = ids.get(i);
        if (page.filtered() && (!page.includes(id, view) || page.skips())) {
          continue;
        }
        DeliveryTable.find(id, view)
            .ifPresent(row -> page.rows().add(new PageBuilder.Row(id, row, claimed)));
        boolean last = i == range.wanted().size() - 1 && range.rest().isEmpty();
        if (page.full() && !last) {
          return Optional.of(ShardKeys.after(key));
        }
      }
      if (range.rest().isEmpty()) {
        return Optional.empty();
      }
      at = range.rest().get();
    }
    return Optional.of(at);
  }

  /**
   * Result of one scan.
   *
   * @param wanted keys of the rows that belong on the page
   * @param rest start of the next scan; empty at the end of the list
   */
  private record Range(List<byte[]> wanted, Optional<byte[]> rest) {}

  private Range scan(
      Table table, byte[] from, byte[] to, Predicate<byte[]> wanted, PageBuilder page) {
    int limit = Math.min(page.scanLimit(), SCAN_MAX);
    List<byte[]> keys = new ArrayList<>();
    List<byte[]> rest = new ArrayList<>(1);
    int[] scanned = {0};
    view.scan(
        table,
        from,
        to,
        (key, value) -> {
          if (scanned[0] == limit || keys.size() == page.keys()) {
            rest.add(key);
            return false;
          }
          scanned[0]++;
          if (wanted.test(value) && (page.filtered() || !page.skips())) {
            keys.add(key);
          }
          return true;
        });
    page.addScanned(scanned[0]);
    return new Range(keys, rest.stream().findFirst());
  }

  /**
   * Returns the number of open deliveries of the domains of a zone, sorted by domain.
   *
   * @param after last domain of the previous page; empty for the first page
   * @param limit maximum number of domains
   */
  public Map<String, DeliveryCounts> domains(String zone, String after, int limit) {
    byte[] start = after.isEmpty() ? zonePrefix(zone, (byte) 0) : ShardKeys.domainEnd(zone, after);
    Map<String, DeliveryCounts> found = new LinkedHashMap<>();
    view.scan(
        ShardKeys.COUNTER,
        start,
        zonePrefix(zone, (byte) 1),
        (key, value) -> {
          String domain = ShardKeys.lane(key).domain();
          if (found.size() == limit && !found.containsKey(domain)) {
            return false;
          }
          found.merge(domain, countsOf(value), DeliveryCounts::plus);
          return true;
        });
    return found;
  }

  /** Returns the number of open deliveries of a lane. */
  DeliveryCounts lane(Lane lane) {
    return view.get(ShardKeys.COUNTER, ShardKeys.lane(lane))
        .map(ShardReader::countsOf)
        .orElse(DeliveryCounts.ZERO);
  }

  /** Returns the number of open deliveries from a zone to a domain. */
  public DeliveryCounts domain(String zone, String domain) {
    DeliveryCounts[] sum = {DeliveryCounts.ZERO};
    forEachLane(
        ShardKeys.domainFirst(zone, domain),
        ShardKeys.domainEnd(zone, domain),
        (_, row) -> sum[0] = sum[0].plus(countsOf(row)));
    return sum[0];
  }

  /**
   * Visits each domain of each zone that has open deliveries once, with one of its lanes and the
   * numbers of all of them.
   */
  void forEachDomain(BiConsumer<Lane, DeliveryCounts> visitor) {
    Map<Lane, DeliveryCounts> last = new HashMap<>(2);
    forEachLane(
        ShardKeys.FIRST,
        ShardKeys.end(),
        (lane, row) -> {
          Lane domain = new Lane(lane.zone(), lane.domain());
          if (!last.containsKey(domain)) {
            last.forEach(visitor);
            last.clear();
          }
          last.merge(domain, countsOf(row), DeliveryCounts::plus);
        });
    last.forEach(visitor);
  }

  /**
   * Returns the numbers of the open deliveries of an account by zone.
   *
   * @param account its id; empty for mail without an account
   */
  public Map<String, DeliveryCounts> zonesOf(String account) {
    Map<String, DeliveryCounts> zones = new HashMap<>();
    forEachLane(
        ShardKeys.FIRST,
        ShardKeys.end(),
        (lane, row) -> {
          if (lane.flow().sender().owner().equals(account)) {
            zones.merge(lane.zone(), countsOf(row), DeliveryCounts::plus);
          }
        });
    return zones;
  }

  /** Visits the lanes with open deliveries between two keys of {@link ShardKeys#COUNTER}. */
  public void forEachLane(byte[] from, byte[] to, BiConsumer<Lane, StoredCounter> visitor) {
    byte[][] next = {from};
    int[] scanned = {0};
    do {
      scanned[0] = 0;
      view.scan(
          ShardKeys.COUNTER,
          next[0],
          to,
          (key, value) -> {
            visitor.accept(ShardKeys.lane(key), counterOf(value));
            next[0] = ShardKeys.after(key);
            return ++scanned[0] < LANES_PER_SCAN;
          });
    } while (scanned[0] == LANES_PER_SCAN);
  }

  /** Returns whether a delivery is open. */
  public static boolean isOpen(StoredDelivery row) {
    return DeliveryTable.isOpen(row.getState());
  }

  /** Returns whether a delivery waits for its first attempt, unless a node has claimed it. */
  public static boolean isReschedulable(StoredDelivery row) {
    return DeliveryTable.isReschedulable(row);
  }

  private static byte[] zonePrefix(String zone, byte last) {
    byte[] name = zone.getBytes(StandardCharsets.UTF_8);
    byte[] prefix = Arrays.copyOf(name, name.length + 1);
    prefix[name.length] = last;
    return prefix;
  }

  private static boolean startsWith(byte[] value, byte[] prefix) {
    return value.length >= prefix.length
        && Arrays.equals(value, 0, prefix.length, prefix, 0, prefix.length);
  }

  static StoredDelivery parse(DeliveryId id, byte[] value) {
    return Rows.parse(StoredDelivery.parser(), value, "row of delivery", id);
  }

  static StoredClaim claimOf(byte[] value) {
    return Rows.parse(StoredClaim.parser(), value, "a claim row");
  }

  private static DeliveryCounts countsOf(byte[] value) {
    return countsOf(counterOf(value));
  }

  static DeliveryCounts countsOf(StoredCounter row) {
    return new DeliveryCounts(row.getQueued(), row.getClaimed(), row.getDeferred(), row.getHeld());
  }

  private static StoredCounter counterOf(byte[] value) {
    return Rows.parse(StoredCounter.parser(), value, "a counter row");
  }
}
