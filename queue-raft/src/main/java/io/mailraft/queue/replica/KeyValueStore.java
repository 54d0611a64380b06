package io.mailraft.queue.replica;

import com.google.protobuf.ByteString;
import io.mailraft.api.log.EntryChange;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.WriteEntries;
import io.mailraft.config.value.TextForm;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.control.KeyValueTable;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.queue.raft.ApplyResult;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.UnaryOperator;

/**
 * Replicated key-value store in the control group, for small state of the cluster that changes
 * rarely (I10).
 *
 * <p>Reads use the replica of this node and block only for its database. They can be older than
 * writes of other nodes. Writes block until they are committed and this node has applied them.
 * Thread-safe.
 */
public final class KeyValueStore {
  /** Maximum length of a value, in bytes. */
  public static final int VALUE_MAX = 256 << 10;

  /** Maximum length of a key, in bytes. */
  public static final int KEY_MAX = 512;

  /** Maximum size of all values of one write, in bytes. */
  public static final int WRITE_MAX = 1 << 20;

  /** Long enough for an election, and shorter than the timeout of the operator's command. */
  private static final Duration TIMEOUT = Duration.ofSeconds(8);

  /** Attempts of {@link #update} while other writers change the same entry. */
  private static final int ATTEMPTS = 20;

  private static final TextForm NAMESPACE = TextForm.of("a-z0-9-", 1, 64);

  private final LeaderClient client;
  private final ControlStateMachine stateMachine;

  public KeyValueStore(LeaderClient client, ControlStateMachine stateMachine) {
    this.client = client;
    this.stateMachine = stateMachine;
  }

  /**
   * Change of one entry. The conditions of all changes of a write are checked together.
   *
   * @param value new value; empty deletes the entry
   * @param revision revision that the entry must have; 0: the entry must not exist
   */
  public record Change(String namespace, String key, Optional<ByteString> value, long revision) {}

  /** Returns the entry with a key. */
  public Optional<KeyValueTable.Row> get(String namespace, String key) {
    return KeyValueTable.get(client.group().view(), namespace, key);
  }

  /**
   * Returns entries in the order of their keys, compared as UTF-8 bytes.
   *
   * @param prefix only keys that begin with this text
   * @param after only keys after this one; empty: from the first one
   * @param limit maximum number of entries, at least 1
   */
  public List<KeyValueTable.Row> list(String namespace, String prefix, String after, int limit) {
    return KeyValueTable.list(client.group().view(), namespace, prefix, after, limit);
  }

  /**
   * Writes all changes, or none if a condition is not met. If all changes are deletions, entries
   * that do not exist any more count as deleted by this write.
   *
   * @return false if a condition was not met
   * @throws QueueException if the result is unknown after the timeout, in which case the change may
   *     still be applied later; or if a node of the cluster is too old
   * @throws IllegalArgumentException if a key or value is too long
   */
  public boolean write(List<Change> changes) throws QueueException {
    WriteEntries.Builder record =
        WriteEntries.newBuilder().setToken(ThreadLocalRandom.current().nextLong());
    for (Change change : changes) {
      record.addChanges(
          EntryChange.newBuilder()
              .setNamespace(change.namespace())
              .setKey(change.key())
              .setValue(change.value().orElse(ByteString.EMPTY))
              .setDelete(change.value().isEmpty())
              .setRevision(change.revision()));
    }
    WriteEntries write = record.build();
    check(write);
    return switch (client.decide(Record.newBuilder().setWriteEntries(write).build(), TIMEOUT)) {
      case ApplyResult.Accepted _ -> true;
      case ApplyResult.Refused _ -> false;
    };
  }

  /**
   * Checks the names and sizes of a write.
   *
   * @throws IllegalArgumentException if the record must not enter the log
   */
  static void check(WriteEntries write) {
    long bytes = 0;
    for (EntryChange change : write.getChangesList()) {
      if (!NAMESPACE.matches(change.getNamespace())) {
        throw new IllegalArgumentException(
            "invalid namespace of the key-value store: " + change.getNamespace());
      }
      check("key", change.getKeyBytes().size(), KEY_MAX);
      check("value", change.getValue().size(), VALUE_MAX);
      bytes += change.getValue().size();
    }
    check("write", bytes, WRITE_MAX);
  }

  private static void check(String what, long bytes, long limit) {
    if (bytes > limit) {
      throw new IllegalArgumentException(
          what + " of the key-value store has " + bytes + " bytes; the limit is " + limit);
    }
  }

  /**
   * Replaces the value of an entry by a function of the current value. The function is called again
   * if another writer changes the entry at the same time.
   *
   * @param change returns the new value, or empty to delete the entry; gets an empty value if there
   *     is no entry
   * @throws QueueException as for {@link #write}
   */
  public void update(String namespace, String key, UnaryOperator<Optional<ByteString>> change)
      throws QueueException {
    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
      Optional<KeyValueTable.Row> current = get(namespace, key);
      Optional<ByteString> value = current.map(KeyValueTable.Row::value);
      Optional<ByteString> next = change.apply(value);
      if (next.equals(value)
          || write(
              List.of(
                  new Change(
                      namespace,
                      key,
                      next,
                      current.map(KeyValueTable.Row::revision).orElse(0L))))) {
        return;
      }
    }
    throw new QueueException(
        Reason.BUSY, "entry " + key + " of " + namespace + " changes too often; try again");
  }

  /** Writes an entry, whatever its current value is. */
  public void put(String namespace, String key, ByteString value) throws QueueException {
    update(namespace, key, current -> Optional.of(value));
  }

  /** Deletes an entry. Has no effect if there is none. */
  public void delete(String namespace, String key) throws QueueException {
    update(namespace, key, current -> Optional.empty());
  }

  /**
   * Adds a listener for changes that this node has applied. The listener is called on the apply
   * thread and must not block.
   */
  public void onChange(KeyValueTable.Listener listener) {
    stateMachine.onEntries(listener);
  }

  /**
   * Returns whether this node leads the control group. Tasks that one node does for the whole
   * cluster run on this node. During a leader change, two nodes can return true for a moment, so
   * the writes of such tasks need conditions.
   */
  public boolean leading() {
    return client.group().leading();
  }
}
