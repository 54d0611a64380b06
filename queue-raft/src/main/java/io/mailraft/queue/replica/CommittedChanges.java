package io.mailraft.queue.replica;

import com.google.protobuf.ByteString;
import io.mailraft.api.log.EntryChange;
import io.mailraft.api.stored.StoredEntry;
import io.mailraft.queue.control.KeyValueTable;
import io.mailraft.queue.control.Namespace;
import io.mailraft.replication.store.ReadView;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Entries of the key-value store and the cluster document that one call has changed, with their old
 * and new values. Only commits on the thread of the call count. Thread-safe.
 *
 * <p>Each write has the revision of the old value as its condition, so the old value is exact, also
 * while other calls change the same entry.
 *
 * <p>No other code is called under the lock of this class.
 */
public final class CommittedChanges {
  /** Entries of a namespace whose values are kept. Further ones are only counted. */
  public static final int KEPT_MAX = 100;

  private static final ScopedValue<CommittedChanges> CURRENT = ScopedValue.newInstance();

  private final Map<String, Map<String, Entry>> kept = new LinkedHashMap<>();
  private final Map<String, Long> omitted = new HashMap<>();
  private final Map<List<String>, ByteString> implied = new HashMap<>();
  private Optional<Document> document = Optional.empty();

  /** Entry before the first write and after the last one. A value is empty without an entry. */
  public record Entry(
      String namespace, String key, Optional<ByteString> before, Optional<ByteString> after) {
    private boolean isChanged() {
      return !before.equals(after);
    }
  }

  /** Versions of the cluster document before and after a change. */
  public record Document(Version before, Version after) {}

  /** Text of the cluster document, and the zones that receive the mail of removed ones. */
  public record Version(String yaml, Map<String, String> reroutes) {}

  /** Code that can commit changes. */
  @FunctionalInterface
  public interface Call<E extends Exception> {
    /** Runs the code. */
    void run() throws E;
  }

  /** Runs code, and adds the changes that it commits. */
  public <E extends Exception> void record(Call<E> call) throws E {
    ScopedValue.where(CURRENT, this)
        .<Boolean, E>call(() -> {
          call.run();
          return true;
        });
  }

  /** Returns the changes of the call that this thread runs; empty if they are not recorded. */
  public static Optional<CommittedChanges> current() {
    return CURRENT.isBound() ? Optional.of(CURRENT.get()) : Optional.empty();
  }

  /**
   * Names the value that applies without an entry. It is the old value if the current call creates
   * this entry.
   */
  public static <T> void imply(Namespace<T> namespace, String key, T value) {
    current().ifPresent(call -> call.imply(namespace.put(key, value, 0)));
  }

  private synchronized void imply(EntryChange entry) {
    implied.put(List.of(entry.getNamespace(), entry.getKey()), entry.getValue());
  }

  /** Returns what a write changes if its conditions are met. Call before it is proposed. */
  static List<Entry> of(List<EntryChange> write, ReadView view) {
    List<Entry> entries = new ArrayList<>(write.size());
    for (EntryChange change : write) {
      entries.add(
          new Entry(
              change.getNamespace(),
              change.getKey(),
              KeyValueTable.find(view, change.getNamespace(), change.getKey())
                  .filter(stored -> stored.getRevision() == change.getRevision())
                  .map(StoredEntry::getValue),
              change.getDelete() ? Optional.empty() : Optional.of(change.getValue())));
    }
    return entries;
  }

  /** Adds a committed write of an entry. */
  public synchronized void add(Entry written) {
    Optional<ByteString> fallback =
        Optional.ofNullable(implied.remove(List.of(written.namespace(), written.key())));
    Entry entry =
        new Entry(
            written.namespace(),
            written.key(),
            written.before().or(() -> fallback),
            written.after());
    if (!entry.isChanged()) {
      return;
    }
    Map<String, Entry> entries =
        kept.computeIfAbsent(entry.namespace(), _ -> new LinkedHashMap<>());
    if (entries.size() < KEPT_MAX || entries.containsKey(entry.key())) {
      entries.merge(
          entry.key(),
          entry,
          (first, last) -> new Entry(first.namespace(), first.key(), first.before(), last.after()));
    } else {
      omitted.merge(entry.namespace(), 1L, Long::sum);
    }
  }

  /** Adds a committed version of the cluster document. */
  public synchronized void add(Document change) {
    document = Optional.of(new Document(document.orElse(change).before(), change.after()));
  }

  /** Returns the kept entries whose values differ, by namespace in the order of the writes. */
  public synchronized List<Entry> entries() {
    return kept.values().stream()
        .flatMap(entries -> entries.values().stream())
        .filter(Entry::isChanged)
        .toList();
  }

  /** Returns the number of changes in a namespace that {@link #entries} lacks. */
  public synchronized long omitted(String namespace) {
    return omitted.getOrDefault(namespace, 0L);
  }

  /** Returns the change of the cluster document; empty if it was not replaced. */
  public synchronized Optional<Document> document() {
    return document;
  }
}
