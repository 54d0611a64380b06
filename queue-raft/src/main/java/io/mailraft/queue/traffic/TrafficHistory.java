package io.mailraft.queue.traffic;

import io.mailraft.api.link.RecentResults;
import io.mailraft.api.link.ResultCount;
import io.mailraft.api.local.CountedPosition;
import io.mailraft.api.local.HostTraffic;
import io.mailraft.api.local.MissedMinutes;
import io.mailraft.api.local.SavedTraffic;
import io.mailraft.api.local.ZoneTraffic;
import io.mailraft.api.log.ReplyCategory;
import io.mailraft.replication.store.AppliedPosition;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Results of the deliveries of the last hour, by minute, zone and remote host. Thread-safe.
 *
 * <p>Times are those of the log, so all nodes have the same counts.
 */
public final class TrafficHistory {
  /** Number of minutes that are kept. */
  public static final int MINUTES_MAX = 60;

  /** Maximum number of zones. The mail of further ones counts under an empty name. */
  private static final int ZONES_MAX = 200;

  /** Maximum number of pairs of zone and host. The least recently used one is removed. */
  static final int HOSTS_MAX = 500;

  /** Time for which a zone without results stays in the file. No mail is retried for longer. */
  private static final Duration IDLE_KEPT = Duration.ofDays(60);

  private static final int MISSED_MAX = 50;
  private static final int SOURCES_MAX = 8;
  static final int REPLY_CHARS_MAX = 300;

  /** Refusals that concern single recipients or messages, and not the mail of this cluster. */
  private static final Set<ReplyCategory> INDIVIDUAL =
      EnumSet.of(
          ReplyCategory.RECIPIENT_UNKNOWN,
          ReplyCategory.MAILBOX_FULL,
          ReplyCategory.INACTIVE,
          ReplyCategory.GREYLISTED,
          ReplyCategory.MESSAGE_TOO_LARGE);

  /** Number of results from which the state of a site is judged, unless they are too old. */
  private static final int JUDGED_RESULTS = 20;

  /** Longest time from which the state of a site is judged. It ends with the last result. */
  private static final int JUDGED_MINUTES = 10;

  private static final int RESULTS = 4;

  /** Counter of a host for the refusals that are not individual. */
  private static final int REFUSED = 4;

  private static final int HOST_RESULTS = 5;
  private static final int HOUR = 60;

  /** The last 60 minutes are parts of two hours. */
  private static final int HOURS = 2;

  /** Categories are counted by ten minutes, and the last hour is a part of seven such periods. */
  private static final int CATEGORY_MINUTES = 10;

  private static final int CATEGORY_PERIODS = 7;

  /** Room for categories of later versions. */
  private static final int CATEGORIES = 32;

  /** What happened to a delivery. */
  public enum Result {
    ACCEPTED(0),
    DELIVERED(1),
    DEFERRED(2),
    BOUNCED(3);

    /** Position of the counter, also in the file. */
    private final int counter;

    Result(int counter) {
      this.counter = counter;
    }

    /** Returns the number for other nodes. */
    int number() {
      return counter;
    }

    private static Result of(int number) {
      return Arrays.stream(values())
          .filter(result -> result.counter == number)
          .findFirst()
          .orElseThrow(() -> new IllegalArgumentException("unknown result " + number));
    }
  }

  /**
   * Number of deliveries with each result in one minute.
   *
   * @param incomplete whether some results of the minute are unknown
   */
  public record Minute(
      long accepted, long delivered, long deferred, long bounced, boolean incomplete) {}

  /**
   * Recent results of the mail of a zone to a remote host.
   *
   * @param delivered deliveries in the last minute, like the next two
   * @param categories refusals of about the last hour
   * @param lastRefusal empty if there was none
   * @param sources local addresses that were used
   * @param lastMillis time of the last result
   */
  public record HostResults(
      String zone,
      String host,
      int delivered,
      int deferred,
      int bounced,
      Map<ReplyCategory, Long> categories,
      String lastRefusal,
      List<String> sources,
      long lastMillis) {}

  /**
   * Last results of the mail of a zone to a site, which show whether the site accepts it.
   *
   * @param refused deliveries that were deferred or bounced, except for reasons that concern a
   *     single recipient or message. One refused connection can defer many deliveries.
   * @param sinceMillis minute from which the site has refused more than it accepted; 0: it has not
   * @param source local address of all these refusals; empty if there are several, or none is known
   * @param lastMillis time of the last result
   */
  public record LastResults(
      long delivered, long refused, long sinceMillis, String source, long lastMillis) {}

  /**
   * End of the deliveries of a zone.
   *
   * @param millis time since which it has certainly delivered no mail, Unix milliseconds
   * @param recent deliveries in about the ten minutes before, as an exponentially decaying sum
   */
  public record LastDelivery(long millis, double recent) {
    private static final double DECAY_MILLIS = 600_000;

    private LastDelivery plus(LastDelivery next) {
      long passed = Math.max(0, next.millis - millis);
      return new LastDelivery(
          millis + passed, recent * Math.exp(-passed / DECAY_MILLIS) + next.recent);
    }
  }

  private record ZoneHost(String zone, String host) {}

  /** Counts of one host. */
  private static final class Host {
    private final CountRing minutes = new CountRing(HOURS, HOUR, HOST_RESULTS);
    private final CountRing categories = new CountRing(CATEGORY_PERIODS, 1, CATEGORIES);
    private final Set<String> sources = new LinkedHashSet<>(2);

    /** Time of the last refusal by local address, the newest last. */
    private final SequencedMap<String, Long> refusedSources = new LinkedHashMap<>(2);

    private String lastRefusal = "";
    private long lastMillis;
  }

  private final Map<String, CountRing> zones = new HashMap<>();

  /** Last delivery of each of these zones, also if it is older than an hour. */
  private final Map<String, LastDelivery> lastDeliveries = new HashMap<>();

  private final Map<ZoneHost, Host> hosts =
      new LinkedHashMap<>(16, 0.75f, true) {
        @Override
        protected boolean removeEldestEntry(Map.Entry<ZoneHost, Host> eldest) {
          return size() > HOSTS_MAX;
        }
      };
  private final Map<Integer, CountedPosition> positions = new HashMap<>();
  private final Deque<MissedMinutes> missed = new ArrayDeque<>();
  private long sinceMillis;
  private long lastMinute;

  /** Creates a history without results. */
  public TrafficHistory() {}

  TrafficHistory(SavedTraffic saved) {
    sinceMillis = saved.getSinceMillis();
    saved.getPositionsList().forEach(position -> positions.put(position.getShard(), position));
    missed.addAll(saved.getMissedList());
    for (ZoneTraffic each : saved.getZonesList()) {
      zone(each.getZone()).load(each.getMinutesList());
      lastDeliveries.put(
          each.getZone(), new LastDelivery(each.getDeliveredMillis(), each.getRecentDeliveries()));
    }
    for (HostTraffic each : saved.getHostsList()) {
      Host host =
          hosts.computeIfAbsent(new ZoneHost(each.getZone(), each.getHost()), _ -> new Host());
      host.minutes.load(each.getMinutesList());
      host.categories.load(each.getCategoriesList());
      host.sources.addAll(each.getSourcesList());
      host.refusedSources.putAll(each.getRefusedSourcesMap());
      host.lastRefusal = each.getLastRefusal();
      host.lastMillis = each.getLastMillis();
    }
  }

  /** Returns the recorder for the state machine of a shard. */
  public TrafficRecorder recorder(int shard) {
    return new TrafficRecorder(this, shard);
  }

  /** Continues at the position of a database. What it contains and was not counted is unknown. */
  synchronized void load(int shard, AppliedPosition applied) {
    CountedPosition counted = positions.get(shard);
    if (counted == null) {
      sinceMillis = Math.max(sinceMillis, applied.stampMillis());
    } else if (applied.index() > counted.getIndex()) {
      miss(minute(counted.getStampMillis()), minute(applied.stampMillis()));
    } else {
      return;
    }
    positions.put(shard, position(shard, applied));
  }

  private void miss(long first, long last) {
    missed.add(MissedMinutes.newBuilder().setFirst(first).setLast(last).build());
    if (missed.size() > MISSED_MAX) {
      long end = missed.remove().getLast();
      sinceMillis = Math.max(sinceMillis, TimeUnit.MINUTES.toMillis(end + 1));
    }
  }

  private static CountedPosition position(int shard, AppliedPosition at) {
    return CountedPosition.newBuilder()
        .setShard(shard)
        .setIndex(at.index())
        .setStampMillis(at.stampMillis())
        .build();
  }

  /** Starts a log entry. Returns false if its results are counted already. */
  synchronized boolean begin(int shard, AppliedPosition at) {
    CountedPosition counted = positions.get(shard);
    // The time tells whether the position belongs to another log, whose files were deleted.
    if (counted != null
        && at.index() <= counted.getIndex()
        && at.stampMillis() <= counted.getStampMillis()) {
      return false;
    }
    positions.put(shard, position(shard, at));
    lastMinute = Math.max(lastMinute, minute(at.stampMillis()));
    return true;
  }

  /** Returns the log index up to which the results of a shard are counted; -1 if none are. */
  public synchronized long countedIndex(int shard) {
    CountedPosition counted = positions.get(shard);
    return counted == null ? -1 : counted.getIndex();
  }

  /** Counts results of a shard of which this node has no replica. */
  public synchronized void add(int shard, RecentResults results) {
    CountedPosition counted = positions.get(shard);
    long stampMillis = results.getStampMillis();
    if (counted == null) {
      sinceMillis = Math.max(sinceMillis, stampMillis);
    } else if (results.getLast() <= counted.getIndex() || results.getAfter() < counted.getIndex()) {
      return; // Counted already.
    } else if (results.getAfter() > counted.getIndex()) {
      miss(minute(counted.getStampMillis()), minute(stampMillis));
    }
    positions.put(
        shard,
        CountedPosition.newBuilder()
            .setShard(shard)
            .setIndex(results.getLast())
            .setStampMillis(stampMillis)
            .build());
    lastMinute = Math.max(lastMinute, minute(stampMillis));
    for (ResultCount each : results.getCountsList()) {
      for (int i = 0; i < each.getCount(); i++) {
        count(
            each.getZone(),
            Result.of(each.getResult()),
            each.getHost(),
            each.getSource(),
            each.getCategory(),
            each.getReply(),
            stampMillis);
      }
    }
  }

  private static long minute(long millis) {
    return TimeUnit.MILLISECONDS.toMinutes(millis);
  }

  /** Returns the name under which the mail of a zone counts. */
  private String countedName(String zone) {
    return zones.size() < ZONES_MAX || zones.containsKey(zone) ? zone : "";
  }

  private CountRing zone(String name) {
    return zones.computeIfAbsent(countedName(name), _ -> new CountRing(HOURS, HOUR, RESULTS));
  }

  synchronized void count(String zone, Result result, long stampMillis) {
    zone(zone).add(minute(stampMillis), result.counter);
    if (result == Result.DELIVERED) {
      lastDeliveries.merge(countedName(zone), new LastDelivery(stampMillis, 1), LastDelivery::plus);
    }
  }

  /** Returns the time of the last delivery of a zone that this node has counted; 0 if none. */
  public synchronized long deliveredMillis(String zone) {
    LastDelivery last = lastDeliveries.get(countedName(zone));
    return last == null ? 0 : last.millis();
  }

  /** Returns the last delivery of a zone, or the end of the last results that this node missed. */
  public synchronized LastDelivery lastDelivery(String zone) {
    LastDelivery counted = lastDeliveries.getOrDefault(countedName(zone), new LastDelivery(0, 0));
    long missedUntil = missed.stream().mapToLong(each -> each.getLast() + 1).max().orElse(0);
    long knownMillis = Math.max(sinceMillis, TimeUnit.MINUTES.toMillis(missedUntil));
    return new LastDelivery(Math.max(counted.millis(), knownMillis), counted.recent());
  }

  /**
   * Counts the result of an attempt.
   *
   * @param host name and address of the remote host; empty if there was none
   * @param category number of the category; 0 if the host has refused nothing
   */
  synchronized void count(
      String zone,
      Result result,
      String host,
      String source,
      int category,
      String reply,
      long stampMillis) {
    count(zone, result, stampMillis);
    if (host.isEmpty()) {
      return;
    }
    int address = host.indexOf(" [");
    ZoneHost key = new ZoneHost(zone, address < 0 ? host : host.substring(0, address));
    Host counts = hosts.computeIfAbsent(key, _ -> new Host());
    counts.minutes.add(minute(stampMillis), result.counter);
    counts.lastMillis = stampMillis;
    if (!source.isEmpty() && counts.sources.size() < SOURCES_MAX) {
      counts.sources.add(source);
    }
    if (category > 0 && !isIndividual(ReplyCategory.forNumber(category))) {
      counts.minutes.add(minute(stampMillis), REFUSED);
      counts.refusedSources.putLast(source, stampMillis);
      if (counts.refusedSources.size() > SOURCES_MAX) {
        counts.refusedSources.pollFirstEntry();
      }
    }
    if (category > 0) {
      counts.categories.add(
          minute(stampMillis) / CATEGORY_MINUTES,
          category < CATEGORIES ? category : ReplyCategory.OTHER_VALUE);
      counts.lastRefusal =
          reply.length() > REPLY_CHARS_MAX ? reply.substring(0, REPLY_CHARS_MAX) : reply;
    }
  }

  /**
   * Returns whether refusals of a category concern single recipients or messages, and not the mail
   * of this cluster.
   */
  public static boolean isIndividual(@Nullable ReplyCategory category) {
    return category != null && INDIVIDUAL.contains(category);
  }

  /** Returns the last results of the mail of a zone to a site with some hosts. */
  public synchronized LastResults lastResults(String zone, Set<String> names) {
    List<Host> site =
        hosts.entrySet().stream()
            .filter(each -> each.getKey().zone().equals(zone))
            .filter(each -> names.contains(each.getKey().host()))
            .map(Map.Entry::getValue)
            .toList();
    List<CountRing> counts = site.stream().map(host -> host.minutes).toList();
    long lastMillis = site.stream().mapToLong(host -> host.lastMillis).max().orElse(0);
    long last = minute(lastMillis);
    long delivered = 0;
    long refused = 0;
    long first = last + 1;
    while (first > last + 1 - JUDGED_MINUTES && delivered + refused < JUDGED_RESULTS) {
      first--;
      delivered += sum(counts, first, Result.DELIVERED.counter);
      refused += sum(counts, first, REFUSED);
    }
    long fromMillis = TimeUnit.MINUTES.toMillis(first);
    Set<String> sources =
        site.stream()
            .flatMap(host -> host.refusedSources.entrySet().stream())
            .filter(source -> source.getValue() >= fromMillis)
            .map(Map.Entry::getKey)
            .collect(Collectors.toSet());
    return new LastResults(
        delivered,
        refused,
        refusingSince(counts, last),
        sources.size() == 1 ? sources.iterator().next() : "",
        lastMillis);
  }

  /** Returns the first minute after the last one in which most mail was accepted. */
  private static long refusingSince(List<CountRing> counts, long last) {
    long since = 0;
    for (long minute = last; minute > last - MINUTES_MAX; minute--) {
      long refused = sum(counts, minute, REFUSED);
      if (refused > 0 && refused >= sum(counts, minute, Result.DELIVERED.counter)) {
        since = minute;
      } else if (sum(counts, minute, Result.DELIVERED.counter) > 0) {
        break;
      }
    }
    return TimeUnit.MINUTES.toMillis(since);
  }

  /** Returns the time from which results are known, in Unix milliseconds; 0 if all are known. */
  public synchronized long sinceMillis() {
    return sinceMillis;
  }

  /**
   * Returns the results of consecutive minutes.
   *
   * @param zone only this zone; empty for all
   * @param first first minute since the epoch
   */
  public synchronized List<Minute> minutes(Optional<String> zone, long first, int count) {
    return minutes(
        zones.entrySet().stream()
            .filter(each -> zone.isEmpty() || zone.get().equals(each.getKey()))
            .map(Map.Entry::getValue)
            .toList(),
        first,
        count);
  }

  /**
   * Returns the results of consecutive minutes at some hosts. The acceptance of messages belongs to
   * no host.
   *
   * @param included selects zones and hosts
   * @param first first minute since the epoch
   */
  public synchronized List<Minute> hostMinutes(
      BiPredicate<String, String> included, long first, int count) {
    return minutes(
        hosts.entrySet().stream()
            .filter(each -> included.test(each.getKey().zone(), each.getKey().host()))
            .map(each -> each.getValue().minutes)
            .toList(),
        first,
        count);
  }

  private List<Minute> minutes(List<CountRing> counts, long first, int count) {
    List<Minute> minutes = new ArrayList<>(count);
    for (long minute = first; minute < first + count; minute++) {
      minutes.add(
          new Minute(
              sum(counts, minute, Result.ACCEPTED.counter),
              sum(counts, minute, Result.DELIVERED.counter),
              sum(counts, minute, Result.DEFERRED.counter),
              sum(counts, minute, Result.BOUNCED.counter),
              isMissed(minute)));
    }
    return minutes;
  }

  private static long sum(List<CountRing> counts, long minute, int counter) {
    long sum = 0;
    for (CountRing each : counts) {
      sum += each.get(minute, counter);
    }
    return sum;
  }

  private boolean isMissed(long minute) {
    return minute < minute(sinceMillis)
        || missed.stream().anyMatch(each -> minute >= each.getFirst() && minute <= each.getLast());
  }

  /** Returns the results of hosts with a result since a time. */
  public synchronized List<HostResults> hosts(long fromMillis, long nowMillis) {
    List<HostResults> results = new ArrayList<>();
    hosts.forEach((key, host) -> {
      if (host.lastMillis >= fromMillis) {
        results.add(
            new HostResults(
                key.zone(),
                key.host(),
                perMinute(host, Result.DELIVERED, nowMillis),
                perMinute(host, Result.DEFERRED, nowMillis),
                perMinute(host, Result.BOUNCED, nowMillis),
                categories(host, nowMillis),
                host.lastRefusal,
                List.copyOf(host.sources),
                host.lastMillis));
      }
    });
    return results;
  }

  /** Returns the results of the last 60 s, as if those of the minute before were equally spread. */
  private static int perMinute(Host host, Result result, long nowMillis) {
    long minute = minute(nowMillis);
    double passed = (nowMillis - TimeUnit.MINUTES.toMillis(minute)) / 60_000.0;
    int before = host.minutes.get(minute - 1, result.counter);
    return host.minutes.get(minute, result.counter) + (int) Math.round(before * (1 - passed));
  }

  private static Map<ReplyCategory, Long> categories(Host host, long nowMillis) {
    Map<ReplyCategory, Long> categories = new EnumMap<>(ReplyCategory.class);
    long last = minute(nowMillis) / CATEGORY_MINUTES;
    for (int category = 1; category < CATEGORIES; category++) {
      long sum = 0;
      for (long period = last - CATEGORY_PERIODS + 1; period <= last; period++) {
        sum += host.categories.get(period, category);
      }
      if (sum > 0) {
        ReplyCategory known = ReplyCategory.forNumber(category);
        categories.merge(known == null ? ReplyCategory.OTHER : known, sum, Long::sum);
      }
    }
    return categories;
  }

  /** Returns the content of the file. */
  synchronized SavedTraffic save() {
    long first = Math.max(0, lastMinute - MINUTES_MAX);
    SavedTraffic.Builder saved =
        SavedTraffic.newBuilder().setSinceMillis(sinceMillis).addAllPositions(positions.values());
    missed.stream().filter(each -> each.getLast() >= first).forEach(saved::addMissed);
    zones.forEach((name, counts) -> {
      ZoneTraffic zone =
          ZoneTraffic.newBuilder()
              .setZone(name)
              .addAllMinutes(counts.save(first))
              .setDeliveredMillis(lastDelivery(name).millis())
              .setRecentDeliveries(lastDelivery(name).recent())
              .build();
      if (zone.getMinutesCount() > 0
          || TimeUnit.MINUTES.toMillis(first) - zone.getDeliveredMillis() < IDLE_KEPT.toMillis()) {
        saved.addZones(zone);
      }
    });
    hosts.forEach((key, host) -> {
      HostTraffic.Builder traffic =
          HostTraffic.newBuilder()
              .setZone(key.zone())
              .setHost(key.host())
              .addAllMinutes(host.minutes.save(first))
              .addAllCategories(host.categories.save(first / CATEGORY_MINUTES))
              .addAllSources(host.sources)
              .putAllRefusedSources(host.refusedSources)
              .setLastRefusal(host.lastRefusal)
              .setLastMillis(host.lastMillis);
      if (traffic.getMinutesCount() > 0) {
        saved.addHosts(traffic);
      }
    });
    return saved.build();
  }
}
