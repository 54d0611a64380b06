package io.mailraft.replication.store;

import java.util.List;
import java.util.Optional;

/** Read access to a state of a database. */
public interface ReadView {

  /**
   * Returns the value of a key, if it exists.
   *
   * @throws StoreException if the database cannot be read
   */
  Optional<byte[]> get(Table table, byte[] key);

  /**
   * Returns whether a key exists. Use this method for keys that usually do not exist: {@link #get}
   * is slow for them.
   *
   * @throws StoreException if the database cannot be read
   */
  default boolean contains(Table table, byte[] key) {
    return get(table, key).isPresent();
  }

  /**
   * Announces calls of {@link #get} for these keys. A view of a replica on another node reads all
   * of them now, with few requests, and returns them from memory. Other views ignore the call.
   *
   * @throws StoreException if the database cannot be read
   */
  default void prefetch(Table table, List<byte[]> keys) {}

  /**
   * Visits rows in ascending order of their keys, compared as unsigned bytes.
   *
   * @param from first key, inclusive
   * @param to last key, exclusive
   * @throws StoreException if the database cannot be read
   */
  void scan(Table table, byte[] from, byte[] to, Visitor visitor);

  /**
   * Visits rows in descending order of their keys.
   *
   * @param from lowest key, inclusive
   * @param to end of the range, exclusive; the scan starts at the key before it
   * @throws StoreException if the database cannot be read
   */
  void scanDown(Table table, byte[] from, byte[] to, Visitor visitor);

  /** Callback for the rows of a scan. */
  @FunctionalInterface
  interface Visitor {
    /** Called for each row. Returns false to end the scan. */
    boolean visit(byte[] key, byte[] value);
  }
}
