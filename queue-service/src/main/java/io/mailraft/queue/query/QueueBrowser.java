package io.mailraft.queue.query;

import io.mailraft.api.stored.StoredClaim;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.queue.model.DeliveryPage;
import io.mailraft.queue.model.ListedDelivery;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.OpenMessage;
import io.mailraft.queue.model.OwnerFilter;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.queue.replica.MessageContent;
import io.mailraft.queue.replica.NodeReplicas;
import io.mailraft.queue.shard.PageBuilder;
import io.mailraft.queue.shard.Shard;
import io.mailraft.queue.shard.ShardReader;
import io.mailraft.queue.shard.TimelineReader;
import io.mailraft.queue.shard.row.DeliveryCounts;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.raft.RaftGroupHandle;
import io.mailraft.replication.store.ReadView;
import io.mailraft.runtime.flow.Sender;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * Read access to the queue of the whole cluster, through this node's replicas.
 *
 * <p>The results reflect the log position that this node has applied, which is slightly behind the
 * leader. Lookups of a recently accepted message wait until this node has applied it. Thread-safe.
 * Calls read the disk.
 */
public final class QueueBrowser {
  /** Maximum number of rows of one page. */
  public static final int PAGE_MAX = 1000;

  /**
   * Maximum number of rows that are read for one page, including skipped rows and rows of other
   * zones. Reading them takes about half a second.
   */
  private static final int ROWS_MAX = 500_000;

  /**
   * Maximum number of rows that are read for one page if a filter is set. Each row then needs a
   * read of its message, too.
   */
  private static final int FILTERED_ROWS_MAX = 100_000;

  /** Maximum number of rows that a numeric {@code start} can skip. */
  public static final long SKIP_MAX = 100_000_000;

  /** Minimum number of lanes that are compared to find the domains with the most deliveries. */
  private static final int LANES_COMPARED = 1_000;

  /** Maximum age of a message id for which a lookup waits: this replica may not have it yet. */
  private static final Duration RECENT = Duration.ofSeconds(10);

  private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(1);

  private final NodeReplicas replicas;
  private final InstantSource clock;
  private final OwnerFilter filter;
  private final ReadMeter meter;

  /**
   * @param filter selection of the messages that the caller may access
   */
  public QueueBrowser(
      NodeReplicas replicas, InstantSource clock, OwnerFilter filter, ReadMeter meter) {
    this.replicas = replicas;
    this.clock = clock;
    this.filter = filter;
    this.meter = meter;
  }

  /** Returns a browser like this one with another selection of messages. */
  QueueBrowser withFilter(OwnerFilter other) {
    return new QueueBrowser(replicas, clock, other, meter);
  }

  /** Lists of deliveries. */
  public enum State {
    /** Claimed deliveries, then queued ones. */
    ACTIVE,
    /** Deferred deliveries, ordered by the time of their next attempt. */
    DEFERRED
  }

  /**
   * Returns an open message.
   *
   * @return empty if the message is unknown or has ended
   */
  public Optional<OpenMessage> message(MessageId id) {
    if (id.shard() >= replicas.shards().size()) {
      return Optional.empty();
    }
    Shard shard = replicas.shards().get(id.shard());
    return awaitRecent(id, () -> find(shard, id))
        .map(message ->
            new OpenMessage(
                id,
                message.getEnvelope(),
                message.getBodyBytes(),
                OwnerFilter.ownDeliveries(message)));
  }

  private Optional<StoredMessage> find(Shard shard, MessageId id) {
    return shard
        .message(id)
        .filter(message -> includes(message) && filter.endedMillis(message) == 0);
  }

  private boolean includes(StoredMessage message) {
    return filter.includes(message.getEnvelope());
  }

  /** Returns whether the caller may access a delivery of a message that it may access. */
  public boolean includes(PageBuilder.Row row) {
    return filter.includes(row.delivery());
  }

  /**
   * Compares the time in the id, at which the upload began, with the wall clock. After a restart,
   * ids can be ahead of the clock.
   */
  private boolean isRecent(MessageId id) {
    return id.millis() > clock.millis() - RECENT.toMillis();
  }

  /**
   * Looks up a message, and repeats this while the message may have been accepted and not applied
   * by this node.
   *
   * @param find the lookup. It applies the filter. Otherwise the response time would reveal whether
   *     a message of another owner exists.
   */
  private Optional<StoredMessage> awaitRecent(
      MessageId id, Supplier<Optional<StoredMessage>> find) {
    RaftGroupHandle group = group(replicas.shards().get(id.shard()));
    long end = System.nanoTime() + CATCH_UP_TIMEOUT.toNanos();
    while (true) {
      long next = group.applied().index() + 1;
      Optional<StoredMessage> found = find.get();
      long left = end - System.nanoTime();
      if (found.isPresent() || left <= 0 || !isRecent(id)) {
        return found;
      }
      try {
        group.awaitApplied(next).get(left, TimeUnit.NANOSECONDS);
      } catch (TimeoutException | ExecutionException e) {
        return find.get();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return found;
      }
    }
  }

  /**
   * Returns the content of an open message.
   *
   * @throws QueueException if the message is unknown or has ended
   */
  public MessageContent content(MessageId id) throws QueueException {
    if (id.shard() >= replicas.shards().size()) {
      throw new QueueException(Reason.UNKNOWN, "message " + id + ": unknown shard " + id.shard());
    }
    Shard shard = replicas.shards().get(id.shard());
    return new MessageContent(
        shard,
        id,
        find(shard, id)
            .orElseThrow(() -> new QueueException(Reason.UNKNOWN, "no open message " + id)));
  }

  /**
   * Returns deliveries of a message by sequence number, including ended ones.
   *
   * @param fromSeq first sequence number
   * @param limit maximum number of deliveries, 1 to {@link #PAGE_MAX}
   */
  public List<ListedDelivery> deliveries(MessageId id, int fromSeq, int limit) {
    if (!exists(id)) {
      return List.of();
    }
    return rows(replicas.shards().get(id.shard())).deliveries(id, fromSeq, limit).stream()
        .filter(this::includes)
        .map(PageBuilder.Row::listed)
        .toList();
  }

  /** Returns the claim of a delivery, as applied by this node; empty if it is not claimed. */
  public Optional<StoredClaim> claim(MessageId id, int seq) {
    return exists(id)
        ? rows(replicas.shards().get(id.shard())).claim(new DeliveryId(id, seq))
        : Optional.empty();
  }

  /**
   * Returns whether the caller may access a message, open or ended. Without a filter the result is
   * true for every id of an existing shard, even if there is no such message.
   */
  public boolean exists(MessageId id) {
    if (id.shard() >= replicas.shards().size()) {
      return false;
    }
    return filter.all() || known(id).isPresent();
  }

  /**
   * Like {@link #exists}, but waits for a message that was accepted a moment ago and that this node
   * has not applied yet.
   */
  public boolean awaitExists(MessageId id) {
    if (id.shard() >= replicas.shards().size()) {
      return false;
    }
    return awaitRecent(id, () -> known(id)).isPresent() || exists(id);
  }

  /** Returns a message, open or ended; empty if its timeline was removed. */
  private Optional<StoredMessage> known(MessageId id) {
    return new TimelineReader(view(id.shard())).message(id).filter(this::includes);
  }

  /**
   * Returns a page of the deliveries of a zone in a state. A page can be short or empty although
   * more pages follow, because the number of rows that are read for one page is limited.
   *
   * @param start empty for the first page; {@link DeliveryPage#next} of the previous page; or a
   *     number of rows to skip. The cost of skipping grows with that number
   * @param limit maximum number of rows, 1 to {@link #PAGE_MAX}
   * @throws IllegalArgumentException if {@code start} has another format
   */
  public DeliveryPage page(State state, String zone, String start, int limit) {
    int rowsMax = filter.all() ? ROWS_MAX : FILTERED_ROWS_MAX;
    return page(state, zone, start, limit, rowsMax);
  }

  /** Returns a page, with a limit on the number of rows that are read. */
  DeliveryPage page(State state, String zone, String start, int limit, int rowsMax) {
    ListCursor cursor = ListCursor.parse(start);
    List<ListCursor.Range> ranges = ListCursor.ranges(state, replicas.shards().size());
    int index = ranges.indexOf(cursor.range().orElse(ranges.getFirst()));
    if (index < 0) {
      throw new IllegalArgumentException("start: '" + start + "' is a value of another list");
    }
    PageBuilder page = new PageBuilder(cursor.skip(), limit, rowsMax, filter);
    byte[] from = cursor.key();
    Optional<String> next = Optional.empty();
    for (; index < ranges.size() && next.isEmpty(); index++) {
      ListCursor.Range range = ranges.get(index);
      ShardReader rows = rows(replicas.shards().get(range.shard()));
      Optional<byte[]> rest =
          switch (range.kind()) {
            case CLAIMED -> rows.claimed(zone, from, page);
            case QUEUED -> rows.queued(zone, from, page);
            case DEFERRED -> rows.deferred(zone, from, page);
          };
      next = rest.map(key -> new ListCursor(Optional.of(range), key, page.skip()).format());
      from = ShardReader.first();
    }
    return new DeliveryPage(page.rows().stream().map(PageBuilder.Row::listed).toList(), next);
  }

  /**
   * Returns exact counts of the caller's deliveries in all zones that have open ones. With a
   * filter, the counters of all lanes are read.
   */
  public Map<String, DeliveryCounts> zones() {
    Map<String, DeliveryCounts> sum = new TreeMap<>();
    for (Shard shard : replicas.shards()) {
      Map<String, DeliveryCounts> zones =
          filter.all() ? shard.zones() : rows(shard).zonesOf(filter.owner().orElse(""));
      zones.forEach((zone, counts) -> sum.merge(zone, counts, DeliveryCounts::plus));
    }
    return sum;
  }

  /** Returns the senders of all open deliveries, whatever the filter is. Reads all lanes. */
  public Set<Sender> senders() {
    Set<Sender> senders = new HashSet<>();
    for (Shard shard : readableShards()) {
      rows(shard)
          .forEachLane(
              ShardKeys.FIRST, ShardKeys.end(), (lane, _) -> senders.add(lane.flow().sender()));
    }
    return senders;
  }

  /** Returns the shards for counts, which must also work while no replica of a shard answers. */
  private List<Shard> readableShards() {
    return replicas.shards().stream().filter(shard -> group(shard).isReadable()).toList();
  }

  /** Returns exact delivery counts of a zone. */
  public DeliveryCounts zone(String zone) {
    return zones().getOrDefault(zone, DeliveryCounts.ZERO);
  }

  /** Returns exact delivery counts of a recipient domain, summed over all zones. */
  public DeliveryCounts domain(String domain) {
    DeliveryCounts sum = DeliveryCounts.ZERO;
    for (Shard shard : readableShards()) {
      for (String zone : shard.zones().keySet()) {
        sum = sum.plus(shard.domain(zone, domain));
      }
    }
    return sum;
  }

  /**
   * Returns exact delivery counts of the recipient domains of a zone, ordered by name.
   *
   * @param after last domain of the previous page; empty for the first page
   * @param limit maximum number of domains, 1 to {@link #PAGE_MAX}
   */
  public Map<String, DeliveryCounts> domains(String zone, String after, int limit) {
    TreeMap<String, DeliveryCounts> sum = new TreeMap<>(Comparator.naturalOrder());
    for (Shard shard : readableShards()) {
      rows(shard)
          .domains(zone, after, limit)
          .forEach((domain, counts) -> sum.merge(domain, counts, DeliveryCounts::plus));
    }
    List<String> behind = new ArrayList<>(sum.keySet());
    behind.stream().skip(limit).forEach(sum::remove);
    return sum;
  }

  /**
   * Domains with many deliveries.
   *
   * @param domains exact counts by domain
   * @param count number of all domains with deliveries. Above 1,000, domains count once for each
   *     zone and shard
   */
  public record LargestDomains(Map<String, DeliveryCounts> domains, int count) {}

  /**
   * Returns the recipient domains with the most deliveries. Reads the counters of all lanes from
   * the databases. The cost grows with the number of domains, but memory use does not.
   *
   * @param zone only deliveries of this zone; empty: all
   * @param size value by which domains are compared; those with 0 are left out
   * @param limit number of domains that are certainly included if there are so many. The result can
   *     have more
   */
  public LargestDomains largestDomains(
      String zone, ToLongFunction<DeliveryCounts> size, int limit) {
    record Candidate(String domain, long size) {}
    PriorityQueue<Candidate> largest =
        new PriorityQueue<>(Comparator.comparingLong(Candidate::size));
    int compared = Math.max(LANES_COMPARED, 4 * limit);
    int[] lanes = {0};
    Predicate<Lane> inZone = lane -> zone.isEmpty() || lane.zone().equals(zone);
    for (Shard shard : readableShards()) {
      shard.forEachDomain((lane, counts) -> {
        long deliveries = size.applyAsLong(counts);
        if (deliveries > 0 && inZone.test(lane)) {
          lanes[0]++;
          if (largest.size() < compared || deliveries > largest.element().size()) {
            largest.add(new Candidate(lane.domain(), deliveries));
            if (largest.size() > compared) {
              largest.remove();
            }
          }
        }
      });
    }
    Map<String, DeliveryCounts> domains = new HashMap<>();
    largest.forEach(candidate -> domains.put(candidate.domain(), DeliveryCounts.ZERO));
    for (Shard shard : readableShards()) {
      shard.forEachDomain((lane, counts) -> {
        if (inZone.test(lane)) {
          domains.computeIfPresent(lane.domain(), (_, sum) -> sum.plus(counts));
        }
      });
    }
    return new LargestDomains(domains, lanes[0] <= compared ? domains.size() : lanes[0]);
  }

  private ShardReader rows(Shard shard) {
    return new ShardReader(view(shard.number()));
  }

  /** Returns the part of a domain's queued deliveries that one shard has, above 0 and at most 1. */
  double shareOfShard(int number, Lane lane) {
    if (replicas.shards().size() == 1) {
      return 1;
    }
    long all = 0;
    long own = 0;
    for (Shard shard : replicas.shards()) {
      long queued = rows(shard).domain(lane.zone(), lane.domain()).queued();
      all += queued;
      own += shard.number() == number ? queued : 0;
    }
    return own == 0 ? 1 : (double) own / all;
  }

  /** Returns the rows of a shard, for one call. */
  ReadView view(int shard) {
    return new MeteredView(replicas.groups().get(shard + 1).view(), meter);
  }

  private RaftGroupHandle group(Shard shard) {
    return replicas.groups().get(shard.number() + 1);
  }
}
