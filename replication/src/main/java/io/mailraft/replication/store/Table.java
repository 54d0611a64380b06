package io.mailraft.replication.store;

/**
 * Column family.
 *
 * @param name name in the database
 * @param removal how keys are written and deleted
 * @param blobs whether large values go to blob files
 * @param queue whether rows are deleted at the start of the key range, where scans begin. A file
 *     with many deletions is then compacted immediately, so that scans need not skip deleted rows.
 *     If deletions are spread over the whole table, that would rewrite all of it repeatedly.
 */
public record Table(String name, Removal removal, boolean blobs, boolean queue) {

  /** Creates a table that is not a queue. */
  public Table(String name, Removal removal, boolean blobs) {
    this(name, removal, blobs, false);
  }

  /** Returns a table whose rows are written once and deleted from the front. */
  public static Table queue(String name) {
    return new Table(name, Removal.ONCE, false, true);
  }

  /** How the keys of a table are written and deleted. */
  public enum Removal {
    /**
     * A key is put once, then deleted once, before it can be put again. Uses SingleDelete, so that
     * both operations vanish when the memtable is flushed.
     */
    ONCE,
    /** A key can be overwritten. Uses Delete. */
    ANY
  }
}
