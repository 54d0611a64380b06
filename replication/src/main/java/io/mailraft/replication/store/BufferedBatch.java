package io.mailraft.replication.store;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Batch of a store. It collects the writes of one entry in memory, so that {@link #get} returns
 * them. However often an entry changes a key, the database gets at most two operations for it.
 *
 * <p>In a {@link Table.Removal#ONCE} table, puts and single deletes of a key must alternate in the
 * database. A batch can change such a key in four ways, and each is valid:
 *
 * <ul>
 *   <li>put: one put;
 *   <li>put, delete: nothing, because the row never reached the database;
 *   <li>delete: one single delete;
 *   <li>delete, put: one single delete, then one put.
 * </ul>
 */
final class BufferedBatch implements Batch {
  private final ReadView base;
  private final Map<Key, Change> changes = new HashMap<>();
  private boolean closed;

  BufferedBatch(ReadView base) {
    this.base = base;
  }

  @Override
  public Optional<byte[]> get(Table table, byte[] key) {
    Change change = changes.get(new Key(table, key));
    return change == null ? base.get(table, key) : Optional.ofNullable(change.value);
  }

  @Override
  public boolean contains(Table table, byte[] key) {
    Change change = changes.get(new Key(table, key));
    return change == null ? base.contains(table, key) : change.value != null;
  }

  @Override
  public void scan(Table table, byte[] from, byte[] to, Visitor visitor) {
    base.scan(table, from, to, visitor);
  }

  @Override
  public void scanDown(Table table, byte[] from, byte[] to, Visitor visitor) {
    base.scanDown(table, from, to, visitor);
  }

  @Override
  public void put(Table table, byte[] key, byte[] value) {
    checkOpen();
    changes.computeIfAbsent(new Key(table, key), _ -> new Change()).value = value;
  }

  @Override
  public void delete(Table table, byte[] key) {
    checkOpen();
    Key at = new Key(table, key);
    Change change = changes.get(at);
    if (change == null) {
      change = new Change();
      change.deletesExisting = true;
      changes.put(at, change);
    } else if (table.removal() == Table.Removal.ONCE) {
      if (change.value == null) {
        return;
      }
      change.value = null;
      if (!change.deletesExisting) {
        changes.remove(at);
      }
    } else {
      change.value = null;
      change.deletesExisting = true;
    }
  }

  /** Passes all changes to a sink, with each key once, and closes the batch. */
  void drain(Sink sink) {
    checkOpen();
    closed = true;
    changes.forEach((key, change) -> {
      byte[] value = change.value;
      boolean once = key.table.removal() == Table.Removal.ONCE;
      if (change.deletesExisting && (once || value == null)) {
        sink.remove(key.table, key.bytes);
      }
      if (value != null) {
        sink.put(key.table, key.bytes, value);
      }
    });
  }

  private void checkOpen() {
    if (closed) {
      throw new IllegalStateException("the batch is already committed");
    }
  }

  /** Receiver of the changes of a batch. */
  interface Sink {
    void put(Table table, byte[] key, byte[] value);

    /** Deletes a row of the database. A put of the same key can follow. */
    void remove(Table table, byte[] key);
  }

  /** Change of one key. */
  private static final class Change {
    /** Whether an existing row of the database is deleted. */
    private boolean deletesExisting;

    /** Value after the batch; null if the row does not exist then. */
    private byte @Nullable [] value;
  }

  /** Key of a table, for use in a map. */
  private static final class Key implements Comparable<Key> {
    private final Table table;
    private final byte[] bytes;
    private final int hash;

    Key(Table table, byte[] bytes) {
      this.table = table;
      this.bytes = bytes;
      this.hash = 31 * table.name().hashCode() + Arrays.hashCode(bytes);
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Key key
          && hash == key.hash
          && table.name().equals(key.table.name())
          && Arrays.equals(bytes, key.bytes);
    }

    @Override
    public int hashCode() {
      return hash;
    }

    /** Keeps the map fast if a sender chooses domains with the same hash. */
    @Override
    public int compareTo(Key other) {
      int order = Arrays.compareUnsigned(bytes, other.bytes);
      return order != 0 ? order : table.name().compareTo(other.table.name());
    }
  }
}
