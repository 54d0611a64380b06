package io.mailraft.queue.control;

import com.google.common.base.Splitter;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.mailraft.api.log.EntryChange;
import io.mailraft.api.log.WriteEntries;
import io.mailraft.api.stored.StoredEntry;
import io.mailraft.queue.raft.ApplyException;
import io.mailraft.queue.raft.ApplyResult;
import io.mailraft.queue.store.AppliedPosition;
import io.mailraft.queue.store.Batch;
import io.mailraft.queue.store.ReadView;
import io.mailraft.queue.store.Table;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Part of the control state machine that stores the entries of the key-value store.
 *
 * <p>The key of a row is the namespace, a zero byte, and the key of the entry. Values are not kept
 * in memory.
 */
public final class KeyValueTable {
  static final Table TABLE = new Table("key-value", Table.Removal.ANY, false);

  private final List<Listener> listeners = new CopyOnWriteArrayList<>();

  /** Keys that the current log entry has changed, by namespace. */
  private final Map<String, TreeSet<String>> changed = new LinkedHashMap<>();

  /**
   * Entry of the key-value store.
   *
   * @param key unique in its namespace
   * @param revision log index of the last write
   * @param writtenMillis time of the last write by the clock of the log, Unix milliseconds
   */
  public record Row(String key, ByteString value, long revision, long writtenMillis) {}

  /** Listener for changes. Called on the apply thread; must not block. */
  public interface Listener {
    /** Called after entries of a namespace were written or deleted. */
    void onChange(String namespace, List<String> keys);

    /** Called after a snapshot has replaced all entries. */
    void onReplaced();
  }

  KeyValueTable() {}

  void addListener(Listener listener) {
    listeners.add(listener);
  }

  /** Called after the database was opened or replaced. */
  void load() {
    changed.clear();
    listeners.forEach(Listener::onReplaced);
  }

  /** Writes all changes, or none if a condition is not met. */
  ApplyResult write(WriteEntries record, AppliedPosition at, Batch batch) {
    boolean deletesOnly = record.getChangesList().stream().allMatch(EntryChange::getDelete);
    Optional<ApplyResult> refused = Optional.empty();
    for (EntryChange change : record.getChangesList()) {
      Optional<StoredEntry> row = row(batch, change.getNamespace(), change.getKey());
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
      changed.forEach(
          (namespace, keys) ->
              listeners.forEach(listener -> listener.onChange(namespace, List.copyOf(keys))));
      changed.clear();
    }
  }

  void abandoned() {
    changed.clear();
  }

  /** Returns the entry with a key. */
  public static Optional<Row> get(ReadView view, String namespace, String key) {
    return row(view, namespace, key).map(row -> toRow(key, row));
  }

  /**
   * Returns entries in the order of their keys, compared as UTF-8 bytes.
   *
   * @param prefix only keys that begin with this text
   * @param after only keys after this one; empty: from the first one
   */
  public static List<Row> list(
      ReadView view, String namespace, String prefix, String after, int limit) {
    byte[] start = rowKey(namespace, prefix);
    byte[] from = start;
    if (!after.isEmpty() && compare(rowKey(namespace, after), start) >= 0) {
      byte[] last = rowKey(namespace, after);
      from = java.util.Arrays.copyOf(last, last.length + 1);
    }
    // 0xff does not occur in UTF-8, so this is after every key with the prefix.
    byte[] to = java.util.Arrays.copyOf(start, start.length + 1);
    to[start.length] = (byte) 0xff;
    int skipped = rowKey(namespace, "").length;
    List<Row> rows = new ArrayList<>();
    view.scan(
        TABLE,
        from,
        to,
        (key, value) -> {
          String name = new String(key, skipped, key.length - skipped, StandardCharsets.UTF_8);
          rows.add(toRow(name, parse(value)));
          return rows.size() < limit;
        });
    return rows;
  }

  /**
   * Returns the next entries of all namespaces, as changes that create them.
   *
   * @param after last entry of the previous call; empty: from the first one
   * @param bytes size of the values after which the list ends
   */
  public static List<EntryChange> export(ReadView view, Optional<EntryChange> after, long bytes) {
    byte[] from =
        after
            .map(last -> rowKey(last.getNamespace(), last.getKey()))
            .map(last -> java.util.Arrays.copyOf(last, last.length + 1))
            .orElse(new byte[0]);
    List<EntryChange> entries = new ArrayList<>();
    AtomicLong total = new AtomicLong();
    view.scan(
        TABLE,
        from,
        new byte[] {(byte) 0xff},
        (key, value) -> {
          List<String> names =
              Splitter.on('\0').limit(2).splitToList(new String(key, StandardCharsets.UTF_8));
          ByteString content = parse(value).getValue();
          entries.add(
              EntryChange.newBuilder()
                  .setNamespace(names.get(0))
                  .setKey(names.get(1))
                  .setValue(content)
                  .build());
          return total.addAndGet(key.length + content.size()) < bytes;
        });
    return entries;
  }

  private static int compare(byte[] one, byte[] other) {
    return java.util.Arrays.compareUnsigned(one, other);
  }

  private static Optional<StoredEntry> row(ReadView view, String namespace, String key) {
    return view.get(TABLE, rowKey(namespace, key)).map(KeyValueTable::parse);
  }

  private static Row toRow(String key, StoredEntry row) {
    return new Row(key, row.getValue(), row.getRevision(), row.getStampMillis());
  }

  private static StoredEntry parse(byte[] value) {
    try {
      return StoredEntry.parseFrom(value);
    } catch (InvalidProtocolBufferException e) {
      throw new ApplyException("cannot parse an entry of the key-value store", e);
    }
  }

  private static byte[] rowKey(String namespace, String key) {
    return (namespace + '\0' + key).getBytes(StandardCharsets.UTF_8);
  }
}
