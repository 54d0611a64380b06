package io.mailraft.queue.statistics;

import com.google.common.collect.Lists;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.log.EntryChange;
import io.mailraft.api.stored.StoredWarmUpDay;
import io.mailraft.api.stored.Tally;
import io.mailraft.api.stored.Witness;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.zone.WarmUp;
import io.mailraft.config.zone.WarmUpKey;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.queue.shard.row.Counts;
import io.mailraft.queue.shard.row.Counts.Counter;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Results that one run of the {@link StatisticsCollector} adds to a day of the warm-ups. The views
 * of the statistics cannot replace them: they do not combine source, receiver and account, and know
 * no mailboxes.
 *
 * <p>The entries do not fit into the write of the statistics, so they are written before it. Each
 * has its own positions in the journals, by which a repeated run counts nothing twice.
 */
public final class WarmUpResults {
  /** Not in backups, because the log indexes of a restored cluster differ. */
  public static final Namespace<StoredWarmUpDay> NAMESPACE =
      Namespace.of("warm-up-days", StoredWarmUpDay.parser(), EntryBackup.BACKUP_OMITTED);

  /** Entries of one write. Each has at most a few KiB. */
  public static final int WRITTEN_MAX = 100;

  private final KeyValueStore entries;
  private final ClusterDocumentSettings settings;
  private final Map<String, WarmUp> warmUps;
  private final long day;
  private final Map<WarmUpKey, Entry> changed = new HashMap<>();

  /** Owner of the warm-ups, for which the collector gathers the results. */
  public interface Reviewer {
    /** Returns an empty addition to the results of a day; nothing before the document is read. */
    Optional<WarmUpResults> results(long day);

    /** Decides about the steps. All results before the given day are collected. */
    void review(long today) throws QueueException;
  }

  private record Entry(long revision, List<Long> nextIndexes, WarmUpDay results) {}

  public WarmUpResults(KeyValueStore entries, ClusterDocumentSettings settings, long day) {
    this.entries = entries;
    this.settings = settings;
    this.warmUps = settings.warmUps();
    this.day = day;
  }

  /** Returns the key of an entry. Keys are in the order of the days. */
  public static String key(long day, WarmUpKey key) {
    return LocalDate.ofEpochDay(day) + " " + key.counter();
  }

  public static long dayOf(String key) {
    return LocalDate.parse(key.substring(0, key.indexOf(' '))).toEpochDay();
  }

  public static Optional<WarmUpKey> warmUpOf(String key) {
    return WarmUpKey.ofCounter(key.substring(key.indexOf(' ') + 1));
  }

  /** Adds a tally from the journal of a shard, if its source has a warm-up. */
  public void add(int shard, long index, Tally tally) {
    if (!warmUps.containsKey(tally.getSource())) {
      return;
    }
    String receiver = settings.warmUpReceiver(tally.getZone(), tally.getReceiver());
    Entry entry = entry(new WarmUpKey(tally.getSource(), receiver));
    if (shard < entry.nextIndexes().size() && index < entry.nextIndexes().get(shard)) {
      return;
    }
    entry
        .results()
        .addSent(tally.getAccount(), Counts.of(tally.getCounts()).get(Counter.DELIVERED));
    for (Witness witness : tally.getWitnessesList()) {
      // The owner of a domain can create mailboxes, and list hosts of a large receiver as its own.
      boolean byDomain =
          receiver.equals(WarmUp.OTHER)
              || (!witness.getHost().isEmpty()
                  && !settings.warmUpReceiver(tally.getZone(), witness.getHost()).equals(receiver));
      entry.results().add(tally.getAccount(), witness, byDomain);
    }
  }

  /** Records the pause of a source at a site. One small receiver does not speak for the others. */
  public void addPause(String source, String zone, String site) {
    String receiver = settings.warmUpReceiver(zone, site);
    WarmUpKey key = new WarmUpKey(source, receiver);
    if (warmUps.containsKey(source)
        && !receiver.equals(WarmUp.OTHER)
        && entries.value(NAMESPACE, key(day, key)).filter(StoredWarmUpDay::getPaused).isEmpty()) {
      entry(key).results().markPaused();
    }
  }

  private Entry entry(WarmUpKey key) {
    return changed.computeIfAbsent(
        key,
        _ -> {
          Optional<Row<StoredWarmUpDay>> row = entries.get(NAMESPACE, key(day, key));
          StoredWarmUpDay stored = row.map(Row::value).orElse(StoredWarmUpDay.getDefaultInstance());
          return new Entry(
              row.map(Row::revision).orElse(0L),
              stored.getNextIndexesList(),
              new WarmUpDay(stored));
        });
  }

  /**
   * Returns the writes that store the results.
   *
   * @param next for each shard, the log index before which its journal was read
   */
  public List<List<EntryChange>> writes(List<Long> next) {
    List<EntryChange> changes = new ArrayList<>();
    changed.forEach((key, entry) -> {
      StoredWarmUpDay.Builder stored = entry.results().stored();
      List<Long> before = entry.nextIndexes();
      for (int shard = 0; shard < Math.max(before.size(), next.size()); shard++) {
        stored.addNextIndexes(Math.max(index(before, shard), index(next, shard)));
      }
      changes.add(NAMESPACE.put(key(day, key), stored.build(), entry.revision()));
    });
    return Lists.partition(changes, WRITTEN_MAX);
  }

  private static long index(List<Long> indexes, int shard) {
    return shard < indexes.size() ? indexes.get(shard) : 0;
  }
}
