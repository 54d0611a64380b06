package io.mailraft.queue.control;

import com.google.protobuf.ByteString;
import io.mailraft.api.log.EntryChange;
import io.mailraft.api.log.WriteEntries;
import io.mailraft.replication.raft.ApplyException;
import io.mailraft.replication.store.ReadView;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Copy in memory of a namespace of the key-value store. The control state machine publishes the
 * copy with the other state of the cluster, because the assignments of the nodes depend on it.
 *
 * @param <K> type of the parsed keys
 * @param <V> type of the parsed values
 * @param <S> type of the published state
 */
final class CachedEntries<K, V, S> {

  private final Namespace<V> namespace;
  private final Function<String, Optional<K>> keyParser;

  private final Function<Map<K, V>, S> publisher;
  private final Map<K, V> all = new HashMap<>();
  private S current;

  /**
   * @param keyParser parser of a key; returns nothing for keys that a newer version has written
   * @param publisher returns the state for a map of all values by key, which it must copy
   */
  CachedEntries(
      Namespace<V> namespace,
      Function<String, Optional<K>> keyParser,
      Function<Map<K, V>, S> publisher) {
    this.namespace = namespace;
    this.keyParser = keyParser;

    this.publisher = publisher;
    this.current = publisher.apply(all);
  }

  /** Reads all entries, after the database was opened or replaced. */
  void load(ReadView view) {
    all.clear();
    namespace.all(view, "").forEach(row -> put(row.key(), row.bytes()));
    current = publisher.apply(all);
  }

  /** Follows a write of the key-value store. Returns whether the state has changed. */
  boolean apply(WriteEntries record) {
    boolean changed = false;
    for (EntryChange change : record.getChangesList()) {
      if (change.getNamespace().equals(namespace.name())) {
        changed = true;
        if (change.getDelete()) {
          keyParser.apply(change.getKey()).ifPresent(all::remove);
        } else {
          put(change.getKey(), change.getValue());
        }
      }
    }
    if (changed) {
      current = publisher.apply(all);
    }
    return changed;
  }

  private void put(String key, ByteString value) {
    try {
      keyParser.apply(key).ifPresent(parsed -> all.put(parsed, namespace.parse(key, value)));
    } catch (UnreadableEntryException e) {
      throw new ApplyException(String.valueOf(e.getMessage()), e);
    }
  }

  S current() {
    return current;
  }
}
