package io.mailraft.queue.statistics;

import com.google.protobuf.ByteString;
import io.mailraft.api.admin.SampleStatistics;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.log.EntryChange;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.TrimCounts;
import io.mailraft.api.stored.StoredCountPositions;
import io.mailraft.api.stored.StoredCountRound;
import io.mailraft.api.stored.StoredCounts;
import io.mailraft.api.stored.StoredTallies;
import io.mailraft.api.stored.Tally;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.queue.selection.ShardProposer;
import io.mailraft.queue.shard.row.CountJournal;
import io.mailraft.queue.shard.row.Counts;
import io.mailraft.queue.shard.row.Counts.Counter;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.raft.RaftGroupHandle;
import io.mailraft.replication.store.ReadView;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;

/**
 * Task of the control leader that moves counts from the journals of the shards to the statistics.
 *
 * <p>Each write also replaces the positions in the journals, on the condition that they have not
 * changed since they were read. So each event counts exactly once, even if two nodes believe that
 * they lead. Rows of the journals are deleted only after that write.
 *
 * <p>With thousands of accounts, the views need several writes. The positions then name the rows of
 * this round, and the number of views that contain them. Any leader can continue the round.
 */
public final class StatisticsCollector {
  /** Interval of {@link #collectIfLeading}. */
  public static final Duration INTERVAL = Duration.ofSeconds(2);

  /** Not in backups, because the log indexes of a restored cluster differ. */
  private static final Namespace<StoredCountPositions> POSITIONS =
      Namespace.of(
          "statistics-positions", StoredCountPositions.parser(), EntryBackup.BACKUP_OMITTED);

  private static final String KEY = "shards";
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  /**
   * Limit of the average write rate, because the control group also renews the leases. After a
   * larger write, the task skips runs.
   */
  private static final int BYTES_PER_INTERVAL = 64 << 10;

  /** Runs between two searches for days to sum up or to delete. */
  private static final int RUNS_PER_TIDY = 300;

  /** Rows of a shard after which a run writes what it has read. */
  private static final int ROWS_MAX = 500_000;

  /** Time after midnight by which the journals on this node have the last results of a day. */
  private static final Duration DAY_END_DELAY = Duration.ofSeconds(5);

  /** Part of a write that is left for the positions, with a round in 256 shards. */
  private static final int POSITIONS_BYTES_MAX = 8 << 10;

  private final KeyValueStore entries;
  private final CountStore store;
  private final List<RaftGroupHandle> shards;
  private final ShardProposer proposer;
  private final WarmUpResults.Reviewer warmUps;
  private final InstantSource clock;

  /** By shard: log index before which this node knows that the journal has no rows. */
  private final Map<Integer, Long> trimmed = new HashMap<>();

  /** Bytes written, minus {@link #BYTES_PER_INTERVAL} for each run since. */
  private long recentBytes;

  private int runsUntilTidy;

  /**
   * @param shards groups of the shards on this node; can grow
   */
  public StatisticsCollector(
      KeyValueStore entries,
      List<RaftGroupHandle> shards,
      ShardProposer proposer,
      WarmUpResults.Reviewer warmUps,
      InstantSource clock) {
    this.entries = entries;
    this.store = new CountStore(entries);
    this.shards = shards;
    this.proposer = proposer;
    this.warmUps = warmUps;
    this.clock = clock;
  }

  /** Counts of one hour, in all views. */
  private static final class Hour {
    private final Map<View, CountTable> tables = new LinkedHashMap<>();

    Hour() {
      View.STORED.forEach(view -> tables.put(view, new CountTable(view)));
    }

    void add(Tally tally) {
      Counts counts = Counts.of(tally.getCounts());
      long accepted = counts.get(Counter.ACCEPTED);
      ByteString afterAcceptance =
          accepted == 0
              ? tally.getCounts()
              : counts.add(Counter.ACCEPTED, -accepted).toByteString();
      tables.forEach((view, table) -> {
        ByteString added = view.countsAcceptance() ? tally.getCounts() : afterAcceptance;
        if (!added.isEmpty()) {
          view.names(tally).forEach(name -> table.add(name, tally.getAccount(), added));
        }
      });
    }
  }

  /**
   * Adds the oldest hour of the journals to the statistics, and sums up or deletes old entries.
   * After the end of a day, decides about the warm-ups. Has no effect unless this node leads the
   * control group.
   */
  public synchronized void collectIfLeading() throws QueueException {
    recentBytes = Math.max(0, recentBytes - BYTES_PER_INTERVAL);
    if (!entries.leading() || recentBytes > 0) {
      return;
    }
    if (--runsUntilTidy < 0 && !tidy()) {
      runsUntilTidy = RUNS_PER_TIDY;
    }
    long day = (clock.millis() - DAY_END_DELAY.toMillis()) / CountStore.DAY_MILLIS;
    OptionalLong hour = collect();
    if (day == today() && hour.orElse(Long.MAX_VALUE) >= day * CountStore.DAY_HOURS) {
      warmUps.review(day);
    }
    trim();
  }

  /**
   * Returns for each shard the log index before which the statistics contain its events.
   *
   * @param control state of the control group
   */
  public static IntToLongFunction countedBefore(ReadView control) {
    List<Long> next = unchanged(POSITIONS.get(control, KEY)).getNextIndexesList();
    return shard -> shard < next.size() ? next.get(shard) : 0;
  }

  /**
   * Waits until the statistics contain all events that this node has now, or until the timeout.
   * Does not wait if the control group has no leader.
   */
  public void awaitCounted(RaftGroupHandle control, Duration timeout) throws InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    List<Long> ends = shards.stream().map(shard -> shard.applied().index()).toList();
    while (control.leader().isPresent()
        && System.nanoTime() - deadline < 0
        && IntStream.range(0, ends.size())
            .anyMatch(shard -> hasUncounted(shard, ends.get(shard)))) {
      Thread.sleep(POLL_INTERVAL); // Another node may collect, and the wait is rare.
    }
  }

  private boolean hasUncounted(int shard, long lastIndex) {
    AtomicBoolean found = new AtomicBoolean();
    if (isReadable(shard)) {
      CountJournal.read(
          shards.get(shard).view(),
          nextIndexes(positions()).get(shard),
          (index, _) -> {
            found.set(index <= lastIndex);
            return false;
          });
    }
    return found.get();
  }

  private Optional<Row<StoredCountPositions>> positions() {
    return entries.get(POSITIONS, KEY);
  }

  private List<Long> nextIndexes(Optional<Row<StoredCountPositions>> positions) {
    List<Long> next =
        new ArrayList<>(positions.map(row -> row.value().getNextIndexesList()).orElse(List.of()));
    while (next.size() < shards.size()) {
      next.add(0L);
    }
    return next;
  }

  /** Returns the oldest hour that the journals had; empty if all of their rows were counted. */
  private OptionalLong collect() throws QueueException {
    Optional<Row<StoredCountPositions>> positions = positions();
    List<Long> next = nextIndexes(positions);
    Optional<StoredCountRound> round =
        positions
            .map(Row::value)
            .filter(StoredCountPositions::hasRound)
            .map(StoredCountPositions::getRound);
    SortedMap<Long, List<Integer>> shardsByHour =
        round.map(open -> shardsOf(open, next)).orElseGet(() -> shardsByFirstHour(next));
    if (shardsByHour.isEmpty()) {
      return OptionalLong.empty();
    }
    long hour = shardsByHour.firstKey();
    if (round.isPresent()
        && !shardsByHour.firstEntry().getValue().stream()
            .allMatch(shard -> hasRowsBefore(shard, round.get().getEndIndexes(shard)))) {
      return OptionalLong.of(hour);
    }
    Optional<WarmUpResults> results = warmUps.results(hour / CountStore.DAY_HOURS);
    Hour counts = new Hour();
    WitnessTable witnesses = store.witnesses(hour);
    for (int shard : shardsByHour.firstEntry().getValue()) {
      int[] rows = {0};
      long end = round.map(open -> open.getEndIndexes(shard)).orElse(Long.MAX_VALUE);
      // An interrupted read could end within an entry, so its exception ends this run.
      CountJournal.read(
          shards.get(shard).view(),
          next.get(shard),
          (index, row) -> {
            if (hourOf(row) != hour
                || index >= end
                || (++rows[0] > ROWS_MAX && index >= next.get(shard))) {
              return false;
            }
            row.getTalliesList().forEach(counts::add);
            row.getTalliesList().forEach(tally -> witnesses.add(tally, row.getStampMillis()));
            results.ifPresent(
                day -> row.getTalliesList().forEach(tally -> day.add(shard, index, tally)));
            next.set(shard, index + 1);
            return true;
          });
    }
    for (List<EntryChange> changes : results.map(day -> day.writes(next)).orElse(List.of())) {
      recentBytes += bytes(changes);
      if (!entries.write(changes)) {
        return OptionalLong.of(hour);
      }
    }
    List<List<EntryChange>> views = changes(hour, counts);
    // Without their witnesses, the repeated events of a mailbox would count for the rules.
    witnesses.change().ifPresent(views.getFirst()::add);
    int from = round.map(StoredCountRound::getViews).orElse(0);
    int to = from + countFitting(views.subList(from, views.size()));
    StoredCountPositions.Builder after = StoredCountPositions.newBuilder();
    if (to == views.size()) {
      after.addAllNextIndexes(next);
    } else {
      after
          .addAllNextIndexes(nextIndexes(positions))
          .setRound(
              StoredCountRound.newBuilder().setHour(hour).addAllEndIndexes(next).setViews(to));
    }
    var _ = write(positions, after.build(), flat(views.subList(from, to)));
    return OptionalLong.of(hour);
  }

  /**
   * Returns the shards by the hour of their next row. If no replica of a shard answers, its rows
   * are counted later (I14).
   */
  private SortedMap<Long, List<Integer>> shardsByFirstHour(List<Long> next) {
    SortedMap<Long, List<Integer>> shardsByHour = new TreeMap<>();
    for (int shard : IntStream.range(0, next.size()).filter(this::isReadable).toArray()) {
      CountJournal.read(
          shards.get(shard).view(),
          next.get(shard),
          (_, row) -> {
            shardsByHour.computeIfAbsent(hourOf(row), _ -> new ArrayList<>()).add(shard);
            return false;
          });
    }
    return shardsByHour;
  }

  /** Returns the hour of a round with the shards that have rows in it. */
  private static SortedMap<Long, List<Integer>> shardsOf(StoredCountRound round, List<Long> next) {
    List<Integer> numbers =
        IntStream.range(0, round.getEndIndexesCount())
            .filter(shard -> round.getEndIndexes(shard) > next.get(shard))
            .boxed()
            .toList();
    return new TreeMap<>(Map.of(round.getHour(), numbers));
  }

  private boolean isReadable(int shard) {
    return shard < shards.size() && shards.get(shard).isReadable();
  }

  /** The replica of a new leader can lag behind the rows with which a round began. */
  private boolean hasRowsBefore(int shard, long index) {
    return isReadable(shard) && shards.get(shard).applied().index() >= index - 1;
  }

  /** Returns the number of the first views whose changes fit into one write. */
  private static int countFitting(List<List<EntryChange>> views) {
    long bytes = POSITIONS_BYTES_MAX;
    for (int i = 0; i < views.size(); i++) {
      bytes += bytes(views.get(i));
      if (bytes > KeyValueStore.WRITE_MAX) {
        return i;
      }
    }
    return views.size();
  }

  private static List<EntryChange> flat(List<List<EntryChange>> views) {
    return views.stream().flatMap(List::stream).toList();
  }

  private static long hourOf(StoredTallies row) {
    return row.getStampMillis() / CountStore.HOUR_MILLIS;
  }

  private long today() {
    return clock.millis() / CountStore.DAY_MILLIS;
  }

  /** Returns the changes that add counts to an hour, for each view in its order. */
  private List<List<EntryChange>> changes(long hour, Hour counts) {
    long day = hour / CountStore.DAY_HOURS;
    boolean hasHours = day >= today() - CountStore.HOURS_KEPT_DAYS;
    List<List<EntryChange>> views = new ArrayList<>();
    counts.tables.forEach((view, table) -> {
      List<EntryChange> changes = new ArrayList<>();
      views.add(changes);
      if (!hasHours) {
        changes.add(dayChange(view, day, table));
        return;
      }
      if (!table.isEmpty()) {
        Optional<Row<StoredCounts>> before = store.hour(view, hour);
        before.ifPresent(row -> table.add(row.value()));
        changes.add(put(CountStore.hourKey(view, hour), table, before));
      }
      // The sum of the day is outdated.
      store.day(view, day).ifPresent(row -> changes.add(row.deletion()));
    });
    return views;
  }

  /** Returns the change that stores the sum of a day and some further counts. */
  private EntryChange dayChange(View view, long day, CountTable further) {
    store.wholeDay(view, day).forEach(row -> further.add(row.value()));
    return put(CountStore.dayKey(view, day), further, store.day(view, day));
  }

  /** Returns as many missing sums of a day as fit into one write. The total is the last one. */
  private List<EntryChange> missingSums(long day) {
    List<List<EntryChange>> views =
        View.STORED.stream()
            .filter(view -> store.day(view, day).isEmpty())
            .map(view -> List.of(dayChange(view, day, new CountTable(view))))
            .toList();
    return flat(views.subList(0, countFitting(views)));
  }

  private static EntryChange put(String key, CountTable table, Optional<Row<StoredCounts>> before) {
    return CountStore.NAMESPACE.put(key, table.stored(), before.map(Row::revision).orElse(0L));
  }

  /**
   * Writes changes, unless another node has written since the positions were read.
   *
   * @param positions entry that was read before the entries that are changed
   */
  private boolean write(
      Optional<Row<StoredCountPositions>> positions,
      StoredCountPositions after,
      List<EntryChange> changes)
      throws QueueException {
    List<EntryChange> all = new ArrayList<>(changes);
    all.add(positionsChange(positions, after));
    recentBytes += bytes(all);
    return entries.write(all);
  }

  private static EntryChange positionsChange(
      Optional<Row<StoredCountPositions>> positions, StoredCountPositions after) {
    return POSITIONS.put(KEY, after, positions.map(Row::revision).orElse(0L));
  }

  private static StoredCountPositions unchanged(Optional<Row<StoredCountPositions>> positions) {
    return positions.map(Row::value).orElseGet(StoredCountPositions::getDefaultInstance);
  }

  private static long bytes(List<EntryChange> changes) {
    return changes.stream().mapToLong(EntryChange::getSerializedSize).sum();
  }

  /** Deletes the counted rows of the shards that have a leader. */
  private void trim() throws QueueException {
    List<Long> next = nextIndexes(positions());
    for (int shard = 0; shard < Math.min(next.size(), shards.size()); shard++) {
      long from = trimmed.getOrDefault(shard, 0L);
      if (from < next.get(shard) && shards.get(shard).leader().isPresent()) {
        Record trim =
            Record.newBuilder()
                .setTrimCounts(
                    TrimCounts.newBuilder().setFromIndex(from).setBeforeIndex(next.get(shard)))
                .build();
        boolean more;
        do {
          more =
              proposer.decide(shard, trim) instanceof ApplyResult.Accepted(long _, long rows)
                  && rows == CountJournal.TRIMMED_MAX;
        } while (more);
        trimmed.put(shard, next.get(shard));
      }
    }
  }

  /**
   * Sums up one day that has ended, or deletes its old entries. Returns false if nothing is due.
   */
  private boolean tidy() throws QueueException {
    Optional<Row<StoredCountPositions>> positions = positions();
    long today = today();
    for (Map.Entry<Long, Boolean> found : store.days().headMap(today).entrySet()) {
      long day = found.getKey();
      List<EntryChange> changes = new ArrayList<>();
      if (store.day(View.TOTAL, day).isEmpty()) {
        changes.addAll(missingSums(day));
      } else if (found.getValue() && day < today - CountStore.HOURS_KEPT_DAYS) {
        View.STORED.forEach(
            view -> store.hours(view, day).forEach(row -> changes.add(row.deletion())));
      } else if (day < today - CountStore.DAYS_KEPT) {
        View.STORED.forEach(
            view -> store.day(view, day).ifPresent(row -> changes.add(row.deletion())));
      }
      if (!changes.isEmpty()) {
        var _ = write(positions, unchanged(positions), changes);
        return true;
      }
    }
    List<EntryChange> outdated =
        WitnessTable.outdated(entries, clock.millis() / CountStore.HOUR_MILLIS);
    return !outdated.isEmpty() && write(positions, unchanged(positions), outdated);
  }

  /**
   * Adds invented counts, and marks the statistics as samples. Any node can call this method.
   *
   * @throws IllegalArgumentException if the cluster has counted real mail, or a sample is invalid
   * @throws QueueException if no majority commits the counts in time
   */
  public synchronized void addSamples(List<SampleStatistics> samples) throws QueueException {
    SortedMap<Long, List<SampleStatistics>> byHour = new TreeMap<>();
    for (SampleStatistics sample : samples) {
      if (sample.getTimeMillis() < 0 || sample.getTimeMillis() > clock.millis()) {
        throw new IllegalArgumentException("time_millis: must be in the past");
      }
      byHour
          .computeIfAbsent(sample.getTimeMillis() / CountStore.HOUR_MILLIS, _ -> new ArrayList<>())
          .add(sample);
    }
    if (nextIndexes(positions()).stream().anyMatch(index -> index > 0)
        || (!store.isSample() && !store.days().isEmpty())) {
      throw new IllegalArgumentException(
          "this cluster has counted real mail; samples need a new one");
    }
    entries.put(CountStore.NAMESPACE, CountStore.SAMPLE, StoredCounts.getDefaultInstance());
    while (!byHour.isEmpty()) {
      byHour.headMap(writeFirstHours(byHour) + 1).clear();
    }
    runsUntilTidy = 0;
  }

  /**
   * Adds as many hours of samples as fit into one write, because each write waits for a majority.
   * Returns the last of these hours.
   */
  private long writeFirstHours(SortedMap<Long, List<SampleStatistics>> byHour)
      throws QueueException {
    AtomicLong lastHour = new AtomicLong();
    entries.commit(() -> {
      Optional<Row<StoredCountPositions>> positions = positions();
      // Otherwise the leader could store the sum of a day that lacks these hours.
      List<EntryChange> all =
          new ArrayList<>(List.of(positionsChange(positions, unchanged(positions))));
      Set<String> keys = new HashSet<>();
      long bytes = bytes(all);
      for (Map.Entry<Long, List<SampleStatistics>> hour : byHour.entrySet()) {
        Hour counts = new Hour();
        hour.getValue().forEach(sample -> counts.add(CountMessages.tally(sample)));
        List<EntryChange> changes = flat(changes(hour.getKey(), counts));
        bytes += bytes(changes);
        // Hours can share the entries of their day. The later hour must read the changed
        // entries.
        boolean overlaps = changes.stream().map(EntryChange::getKey).anyMatch(keys::contains);
        if (overlaps || (bytes > KeyValueStore.WRITE_MAX && !keys.isEmpty())) {
          break;
        }
        changes.forEach(change -> keys.add(change.getKey()));
        all.addAll(changes);
        lastHour.set(hour.getKey());
      }
      return all;
    });
    return lastHour.get();
  }
}
