package io.mailraft.queue.selection;

import io.mailraft.api.log.ReplyCategory;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.queue.model.RestoreHold;
import io.mailraft.queue.query.MessageQuery.State;
import io.mailraft.queue.shard.OrderedDeliveryReader.Row;
import io.mailraft.queue.shard.claim.DeliveryAge;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.StoredTexts;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Number, ages and refusals of open deliveries by zone, domain, site, source and account.
 *
 * <p>Memory is bounded at any depth of the queue (I9): if a view has too many names, those with the
 * fewest deliveries are dropped. Not thread-safe while deliveries are added.
 */
public final class QueueTally {
  /** Number of the largest entries of a view that remain after entries were dropped. */
  static final int ENTRIES_KEPT = 2_000;

  private static final int REPLY_CHARS_MAX = 200;

  /** Upper bounds of the ages in minutes, except for the last one. */
  private static final long[] AGES_MINUTES = {5, 10, 20, 40, 80, 160, 320, 640, 1280};

  private final long nowMillis;
  private final List<String> missingShards;
  private final Function<StoredDelivery, String> receiverName;
  private final Set<By> cutViews = EnumSet.noneOf(By.class);
  private final Map<By, Map<Key, Group>> views = new EnumMap<>(By.class);
  private final Map<String, Backlog> backlogs = new HashMap<>();
  private long lastHoldMillis;

  /** Property by which deliveries are grouped. */
  public enum By {
    ZONE,
    DOMAIN,
    /** MX host of the last attempt, but see {@link QueueScans#tallyByReceiver}. */
    RECEIVER,
    /** Local address of the last attempt. */
    SOURCE,
    ACCOUNT
  }

  private record Key(String zone, State state, String name) implements Comparable<Key> {
    /** Keeps hash tables fast if a sender chooses names with the same hash. */
    @Override
    public int compareTo(Key other) {
      int order = name.compareTo(other.name);
      return order != 0 ? order : zone.compareTo(other.zone);
    }
  }

  /**
   * @param nowMillis time to which ages refer, Unix milliseconds
   * @param missingShards shards that cannot be read
   * @param receiverName returns the name of a delivery in the view by receiver
   */
  QueueTally(
      long nowMillis, List<String> missingShards, Function<StoredDelivery, String> receiverName) {
    this.receiverName = receiverName;
    this.missingShards = List.copyOf(missingShards);
    this.nowMillis = nowMillis;
    for (By by : By.values()) {
      views.put(by, new HashMap<>());
    }
  }

  /**
   * Deliveries whose last replies have the same category.
   *
   * @param reply one of these replies
   * @param account name of the account of all of them; empty if they have none, or several
   * @param senderDomain likewise
   */
  public record Refusals(
      ReplyCategory category, long count, String reply, String account, String senderDomain) {
    /** Returns these deliveries together with others of the same category. */
    public Refusals plus(Refusals other) {
      return new Refusals(
          category,
          count + other.count,
          reply,
          account.equals(other.account) ? account : "",
          senderDomain.equals(other.senderDomain) ? senderDomain : "");
    }
  }

  /** Deliveries with something in common. */
  public static final class Group {
    private final Map<State, Long> counts = new EnumMap<>(State.class);
    private final long[] ages = new long[AGES_MINUTES.length + 1];
    private final Map<ReplyCategory, Refusals> refusals = new EnumMap<>(ReplyCategory.class);
    private long count;
    private long oldestMillis = Long.MAX_VALUE;

    /** Deferred deliveries by category. Scheduled ones have none. */
    private final Map<ReplyCategory, Refusals> deferrals = new EnumMap<>(ReplyCategory.class);

    /** One delivery of each state. */
    private final Map<State, Example> examples = new EnumMap<>(State.class);

    /**
     * Candidate of a majority vote (Boyer and Moore). If most deliveries have the same zone, domain
     * and user, the last candidate is one of them.
     */
    private record Example(DeliveryId id, List<String> kind, long lead) {
      Example vote(Example other) {
        if (kind.equals(other.kind)) {
          return new Example(id, kind, lead + other.lead);
        }
        Example winner = lead >= other.lead ? this : other;
        return new Example(winner.id, winner.kind, Math.abs(lead - other.lead));
      }
    }

    private void add(State state, int age, long acceptedMillis, Row row, Refusals last) {
      StoredDelivery delivery = row.delivery();
      List<String> kind =
          List.of(delivery.getZone(), delivery.getDomain(), row.message().getEnvelope().getUser());
      examples.merge(state, new Example(row.id(), kind, 1), Example::vote);
      if (state == State.DEFERRED) {
        deferrals.merge(last.category(), last, Refusals::plus);
      }
      counts.merge(state, 1L, Long::sum);
      count++;
      ages[age]++;
      oldestMillis = Math.min(oldestMillis, acceptedMillis);
      if (delivery.getCategory() != ReplyCategory.REPLY_CATEGORY_UNSPECIFIED) {
        refusals.merge(last.category(), last, Refusals::plus);
      }
    }

    private void addAll(Group other) {
      other.counts.forEach((state, number) -> counts.merge(state, number, Long::sum));
      count += other.count;
      for (int i = 0; i < ages.length; i++) {
        ages[i] += other.ages[i];
      }
      oldestMillis = Math.min(oldestMillis, other.oldestMillis);
      other.examples.forEach((state, example) -> examples.merge(state, example, Example::vote));
      addAll(refusals, other.refusals);
      addAll(deferrals, other.deferrals);
    }

    private static void addAll(
        Map<ReplyCategory, Refusals> byCategory, Map<ReplyCategory, Refusals> others) {
      others.forEach((category, more) -> byCategory.merge(category, more, Refusals::plus));
    }

    /** Returns the number of all deliveries. */
    public long count() {
      return count;
    }

    /** Returns the number of deliveries in a state. */
    public long count(State state) {
      return counts.getOrDefault(state, 0L);
    }

    /**
     * Returns the number of deliveries by age: up to 5, 10, 20, 40, 80, 160, 320, 640 and 1280
     * minutes, and older.
     */
    public List<Long> ages() {
      return Arrays.stream(ages).boxed().toList();
    }

    /** Returns the time at which the oldest message was accepted, Unix milliseconds. */
    public long oldestMillis() {
      return oldestMillis == Long.MAX_VALUE ? 0 : oldestMillis;
    }

    /** Returns the number of deliveries whose last reply has a category. */
    public long refused(ReplyCategory category) {
      return Optional.ofNullable(refusals.get(category)).map(Refusals::count).orElse(0L);
    }

    /** Returns one of the last replies with a category; empty if there is none. */
    public String reply(ReplyCategory category) {
      return Optional.ofNullable(refusals.get(category)).map(Refusals::reply).orElse("");
    }

    /** Returns the deferred deliveries that were refused, by category. Scheduled ones are not. */
    public Stream<Refusals> deferrals() {
      return deferrals.values().stream()
          .filter(some -> some.category() != ReplyCategory.REPLY_CATEGORY_UNSPECIFIED);
    }

    /**
     * Largest part of a group that waits for the same reason.
     *
     * @param state {@code HELD}, {@code DEFERRED}, or {@code QUEUED} for queued and claimed
     *     deliveries
     * @param category category of the deferrals; unspecified for scheduled mail and other states
     * @param reply one of these deferrals
     * @param example a delivery in this state
     */
    public record Part(
        State state, long count, ReplyCategory category, String reply, DeliveryId example) {}

    /** Returns the largest part that waits for the same reason; empty if the group is empty. */
    public Optional<Part> largestPart() {
      ReplyCategory none = ReplyCategory.REPLY_CATEGORY_UNSPECIFIED;
      List<Part> parts = new ArrayList<>();
      Stream.of(State.QUEUED, State.ACTIVE)
          .flatMap(state -> Stream.ofNullable(examples.get(state)))
          .reduce(Example::vote)
          .map(Example::id)
          .ifPresent(id ->
              parts.add(
                  new Part(State.QUEUED, count(State.QUEUED) + count(State.ACTIVE), none, "", id)));
      Optional.ofNullable(examples.get(State.HELD))
          .map(Example::id)
          .ifPresent(id -> parts.add(new Part(State.HELD, count(State.HELD), none, "", id)));
      Optional.ofNullable(examples.get(State.DEFERRED))
          .map(Example::id)
          .ifPresent(id ->
              deferrals.forEach((category, some) ->
                  parts.add(new Part(State.DEFERRED, some.count(), category, some.reply(), id))));
      return parts.stream().max(Comparator.comparingLong(Part::count));
    }

    /** Returns the most frequent category of the last refusals, with one of the replies. */
    public Optional<Map.Entry<ReplyCategory, String>> reason() {
      return refusals.entrySet().stream()
          .max(Comparator.comparingLong(entry -> entry.getValue().count()))
          .map(entry -> Map.entry(entry.getKey(), entry.getValue().reply()));
    }
  }

  void add(Row row) {
    StoredDelivery delivery = row.delivery();
    State state = DeliverySelection.state(row);
    long accepted = row.message().getStampMillis();
    // The filters for the age use the same time.
    int age = age(nowMillis - RestoreHold.acceptedMillis(row.message()));
    String zone = delivery.getZone();
    if (state == State.HELD) {
      lastHoldMillis = Math.max(lastHoldMillis, delivery.getHeldMillis());
    } else {
      backlogs
          .computeIfAbsent(zone, _ -> new Backlog(nowMillis))
          .add(
              row.id(),
              delivery,
              Math.max(accepted, DeliveryAge.sendAtMillis(delivery, row.message().getEnvelope())));
    }
    String account = DeliverySelection.account(row.message()).orElse("");
    Refusals last =
        new Refusals(
            delivery.getCategory(),
            1,
            StoredTexts.shortened(delivery.getReply(), REPLY_CHARS_MAX),
            account,
            row.message().getEnvelope().getSenderDomain());
    for (By by : By.values()) {
      String name =
          switch (by) {
            case ZONE -> zone;
            case DOMAIN -> delivery.getDomain();
            case RECEIVER -> receiverName.apply(delivery);
            case SOURCE -> delivery.getSource();
            case ACCOUNT -> account;
          };
      Map<Key, Group> view = view(by);
      view.computeIfAbsent(new Key(zone, state, name), _ -> new Group())
          .add(state, age, accepted, row, last);
      if (view.size() > 2 * ENTRIES_KEPT) {
        dropSmall(view);
        cutViews.add(by);
      }
    }
  }

  private Map<Key, Group> view(By by) {
    return views.getOrDefault(by, Map.of());
  }

  private static int age(long millis) {
    int age = 0;
    while (age < AGES_MINUTES.length && millis > AGES_MINUTES[age] * 60_000) {
      age++;
    }
    return age;
  }

  /** Keeps the largest groups, and those with the most refused mail, which can be problems. */
  private static void dropSmall(Map<Key, Group> view) {
    Set<Key> kept = new HashSet<>(largest(view, Group::count, ENTRIES_KEPT));
    kept.addAll(
        largest(
            view, group -> group.deferrals().mapToLong(Refusals::count).sum(), ENTRIES_KEPT / 2));
    view.keySet().retainAll(kept);
  }

  private static List<Key> largest(Map<Key, Group> view, ToLongFunction<Group> size, int count) {
    return view.entrySet().stream()
        .map(entry -> Map.entry(entry.getKey(), size.applyAsLong(entry.getValue())))
        .filter(entry -> entry.getValue() > 0)
        .sorted(Map.Entry.<Key, Long>comparingByValue().reversed())
        .limit(count)
        .map(Map.Entry::getKey)
        .toList();
  }

  /** Returns whether entries of a view were dropped, so that its counts can be too low. */
  public boolean isCut(By by) {
    return cutViews.contains(by);
  }

  /** Returns the time at which a delivery was held last, Unix milliseconds; 0 if none is held. */
  public long lastHoldMillis() {
    return lastHoldMillis;
  }

  /** Returns the shards whose deliveries are missing, because no replica answered. */
  public List<String> missingShards() {
    return missingShards;
  }

  /** Returns the time to which the ages refer, Unix milliseconds. */
  public long nowMillis() {
    return nowMillis;
  }

  /**
   * Returns the groups of a view by name. The name is empty for deliveries without the property.
   *
   * @param zone only deliveries of this zone; empty: all
   * @param state only deliveries in this state; empty: all
   */
  public Map<String, Group> groups(By by, String zone, Optional<State> state) {
    Map<String, Group> groups = new HashMap<>();
    view(by)
        .forEach((key, group) -> {
          if ((zone.isEmpty() || key.zone().equals(zone))
              && (state.isEmpty() || key.state() == state.get())) {
            groups.computeIfAbsent(key.name(), _ -> new Group()).addAll(group);
          }
        });
    return groups;
  }

  /** Returns the backlog of each zone that has open deliveries which are not held. */
  public Map<String, Backlog> backlogs() {
    return Collections.unmodifiableMap(backlogs);
  }

  /** Returns all deliveries as one group. The parameters are those of {@link #groups}. */
  public Group total(String zone, Optional<State> state) {
    Group total = new Group();
    groups(By.ZONE, zone, state).values().forEach(total::addAll);
    return total;
  }
}
