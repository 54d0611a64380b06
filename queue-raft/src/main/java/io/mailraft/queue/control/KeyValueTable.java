package io.mailraft.queue.control;

import com.google.common.base.Splitter;
import io.mailraft.api.log.EntryChange;
import io.mailraft.api.log.WriteEntries;
import io.mailraft.api.stored.StoredEntry;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.raft.Rows;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.Table;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiPredicate;

/**
 * Part of the control state machine that stores the entries of the key-value store.
 *
 * <p>The key of a row is the namespace, a zero byte, and the key of the entry. Values are not kept
 * in memory.
 */
public final class KeyValueTable {
  static final Table TABLE = new Table("key-value", Table.Removal.ANY, false);

  /** Listeners by namespace. */
  private final Map<String, List<Listener>> listeners = new ConcurrentHashMap<>();

  /** Keys that the current log entry has changed, by namespace. */
  private final Map<String, TreeSet<String>> changed = new LinkedHashMap<>();

  /** Listener for changes of a namespace. Called on the apply thread; must not block. */
  public interface Listener {
    /** Called after entries were written or deleted. */
    void onChange(List<String> keys);

    /** Called after a snapshot has replaced all entries. */
    void onReplaced();
  }

  KeyValueTable() {}

  void addListener(String namespace, Listener listener) {
    listeners.computeIfAbsent(namespace, _ -> new CopyOnWriteArrayList<>()).add(listener);
  }

  /** Called after the database was opened or replaced. */
  void load() {
    changed.clear();
    listeners.values().stream().flatMap(List::stream).forEach(Listener::onReplaced);
  }

  /** Writes all changes, or none if a condition is not met. */
  ApplyResult write(WriteEntries record, AppliedPosition at, Batch batch) {
    boolean deletesOnly = record.getChangesList().stream().allMatch(EntryChange::getDelete);
    Optional<ApplyResult> refused = Optional.empty();
    for (EntryChange change : record.getChangesList()) {
      Optional<StoredEntry> row = find(batch, change.getNamespace(), change.getKey());
      if (row.isPresent() && row.get().getToken() == record.getToken()) {
        return new ApplyResult.Accepted(at.index(), 0); // This record was applied before.
      }
      long revision = row.map(StoredEntry::getRevision).orElse(0L);
      // Deletions leave no token, so a repeated record with nothing else finds no entries.
      boolean isMet = revision == change.getRevision() || (deletesOnly && row.isEmpty());
      if (!isMet && refused.isEmpty()) {
        refused =
            Optional.of(
                new ApplyResult.Refused(
                    at.index(),
                    "entry %s of %s has revision %d, not %d"
                        .formatted(
                            change.getKey(),
                            change.getNamespace(),
                            revision,
                            change.getRevision())));
      }
    }
    if (refused.isPresent()) {
      return refused.get();
    }
    for (EntryChange change : record.getChangesList()) {
      byte[] key = rowKey(change.getNamespace(), change.getKey());
      if (change.getDelete()) {
        batch.delete(TABLE, key);
      } else {
        batch.put(
            TABLE,
            key,
            StoredEntry.newBuilder()
                .setValue(change.getValue())
                .setRevision(at.index())
                .setStampMillis(at.stampMillis())
                .setToken(record.getToken())
                .setBackupValue(change.getBackupValue())
                .build()
                .toByteArray());
      }
      changed
          .computeIfAbsent(change.getNamespace(), namespace -> new TreeSet<>())
          .add(change.getKey());
    }
    return new ApplyResult.Accepted(at.index(), record.getChangesCount());
  }

  void applied() {
    if (!changed.isEmpty()) {
      changed.forEach((namespace, keys) ->
          listeners
              .getOrDefault(namespace, List.of())
              .forEach(listener -> listener.onChange(List.copyOf(keys))));
      changed.clear();
    }
  }

  void abandoned() {
    changed.clear();
  }

  /** Returns the entry with a key. */
  public static Optional<StoredEntry> find(ReadView view, String namespace, String key) {
    return view.get(TABLE, rowKey(namespace, key)).map(KeyValueTable::parse);
  }

  /** Returns whether the namespace with a name has an entry. */
  public static boolean hasEntries(ReadView view, String namespace) {
    AtomicBoolean found = new AtomicBoolean();
    scan(view, namespace, "", "", (_, _) -> found.getAndSet(true));
    return found.get();
  }

  /** Returns a change with the condition that its entry is still as in a state. */
  public static EntryChange overwriting(ReadView view, EntryChange change) {
    long revision =
        find(view, change.getNamespace(), change.getKey()).map(StoredEntry::getRevision).orElse(0L);
    return change.toBuilder().setRevision(revision).build();
  }

  /**
   * Visits entries in the order of their keys, until the visitor returns false.
   *
   * @param prefix only keys that begin with this text
   * @param after only keys after this one; empty: from the first one
   */
  static void scan(
      ReadView view,
      String namespace,
      String prefix,
      String after,
      BiPredicate<String, StoredEntry> visitor) {
    byte[] start = rowKey(namespace, prefix);
    byte[] next = rowKey(namespace, after + '\0');
    // 0xff does not occur in UTF-8, so this is after every key with the prefix.
    byte[] to = Arrays.copyOf(start, start.length + 1);
    to[start.length] = (byte) 0xff;
    int skipped = rowKey(namespace, "").length;
    view.scan(
        TABLE,
        !after.isEmpty() && Arrays.compareUnsigned(next, start) > 0 ? next : start,
        to,
        (key, value) ->
            visitor.test(
                new String(key, skipped, key.length - skipped, StandardCharsets.UTF_8),
                parse(value)));
  }

  /**
   * Returns the next entries of all namespaces, as changes that create them.
   *
   * @param after last entry of the previous call; empty: from the first one
   * @param bytes size of the values after which the list ends
   */
  public static List<EntryChange> export(ReadView view, Optional<EntryChange> after, long bytes) {
    byte[] from =
        after.map(last -> rowKey(last.getNamespace(), last.getKey() + '\0')).orElse(new byte[0]);
    List<EntryChange> entries = new ArrayList<>();
    AtomicLong total = new AtomicLong();
    view.scan(
        TABLE,
        from,
        new byte[] {(byte) 0xff},
        (key, value) -> {
          List<String> names =
              Splitter.on('\0').limit(2).splitToList(new String(key, StandardCharsets.UTF_8));
          StoredEntry stored = parse(value);
          entries.add(
              EntryChange.newBuilder()
                  .setNamespace(names.get(0))
                  .setKey(names.get(1))
                  .setValue(stored.getValue())
                  .setBackupValue(stored.getBackupValue())
                  .build());
          return total.addAndGet(key.length + stored.getValue().size()) < bytes;
        });
    return entries;
  }

  private static StoredEntry parse(byte[] value) {
    return Rows.parse(StoredEntry.parser(), value, "an entry of the key-value store");
  }

  private static byte[] rowKey(String namespace, String key) {
    return (namespace + '\0' + key).getBytes(StandardCharsets.UTF_8);
  }
}
