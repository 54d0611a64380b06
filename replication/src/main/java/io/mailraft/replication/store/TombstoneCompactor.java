package io.mailraft.replication.store;

import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;
import org.rocksdb.TableProperties;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compactor that rewrites tables of a database in which most rows were deleted, to free their
 * space.
 *
 * <p>RocksDB does this gradually while more is written. Without writes, deleted rows would keep
 * their space permanently. A table is rewritten only if two thirds of its rows are deleted, so that
 * less is written than was deleted. There must also be enough free space, because a snapshot can
 * keep the old files.
 */
final class TombstoneCompactor implements AutoCloseable {
  /** Maintenance task on the files of a database. */
  interface Task {
    void run() throws RocksDBException;
  }

  private static final Logger LOG = LoggerFactory.getLogger(TombstoneCompactor.class);

  /** Smaller tables are not worth it, because all tables are flushed before each one. */
  private static final long BYTES_MIN = 16L << 20;

  /** Minimum free space after a task. */
  static final long FREE_BYTES_MIN = 64L << 20;

  private final RocksDB database;
  private final Path directory;
  private final List<Table> tables;
  private final List<ColumnFamilyHandle> handles;
  private final CompactRangeOptions options;
  private boolean closed;

  /**
   * @param directory directory of the database
   * @param handles column families; the first one is not a table
   */
  TombstoneCompactor(
      RocksDB database, Path directory, List<Table> tables, List<ColumnFamilyHandle> handles) {
    this.database = database;
    this.directory = directory;
    this.tables = tables;
    this.handles = handles;
    this.options =
        new CompactRangeOptions()
            .setExclusiveManualCompaction(false)
            .setBottommostLevelCompaction(
                CompactRangeOptions.BottommostLevelCompaction.kForceOptimized)
            .setCanceled(false);
  }

  /**
   * Rewrites all tables that are worth it. Takes as long as reading and writing them.
   *
   * @throws RocksDBException if a file cannot be read, or if a write fails for another reason than
   *     a full disk
   */
  void run() throws RocksDBException {
    for (int i = 0; i < tables.size(); i++) {
      if (tables.get(i).queue()) {
        // RocksDB compacts queue tables immediately.
        continue;
      }
      ColumnFamilyHandle handle = handles.get(i + 1);
      long bytes = fileBytes(handle);
      Collection<TableProperties> files = database.getPropertiesOfAllTables(handle).values();
      long deletions = files.stream().mapToLong(TableProperties::getNumDeletions).sum();
      long puts = files.stream().mapToLong(TableProperties::getNumEntries).sum() - deletions;
      if (bytes < BYTES_MIN || 3 * deletions < 2 * puts) {
        continue;
      }
      long neededBytes = bytes * Math.max(0, puts - deletions) / Math.max(1, puts);
      if (directory.toFile().getUsableSpace() < neededBytes + FREE_BYTES_MIN) {
        LOG.info(
            "not enough free disk space for a compaction directory={} table={}",
            directory,
            tables.get(i).name());
      } else if (!rewrite(handle)) {
        return;
      }
    }
  }

  /**
   * Rewrites all tables and blob files, so that no file has a deleted row. Returns false if the
   * disk has no space for the copy of a table, or the database is closing.
   *
   * @throws RocksDBException as for {@link #run}
   */
  boolean rewriteAll() throws RocksDBException {
    boolean complete = true;
    for (ColumnFamilyHandle handle : handles.subList(1, 1 + tables.size())) {
      long bytes = fileBytes(handle);
      // The copy must leave space for new mail.
      complete &=
          bytes == 0
              || (directory.toFile().getUsableSpace() > 2 * bytes + FREE_BYTES_MIN
                  && rewriteWithBlobs(handle));
    }
    return complete;
  }

  /** A usual compaction keeps the newer blob files, as long as one of their values is in use. */
  private boolean rewriteWithBlobs(ColumnFamilyHandle handle) throws RocksDBException {
    if (bytes(handle, "total-blob-file-size") == 0) {
      return rewrite(handle);
    }
    setBlobCutoff(handle, 1);
    try {
      return rewrite(handle);
    } finally {
      setBlobCutoff(handle, RocksOptions.BLOB_AGE_CUTOFF);
    }
  }

  private void setBlobCutoff(ColumnFamilyHandle handle, double part) throws RocksDBException {
    database.setOptions(
        handle,
        MutableColumnFamilyOptions.builder().setBlobGarbageCollectionAgeCutoff(part).build());
  }

  private long fileBytes(ColumnFamilyHandle handle) throws RocksDBException {
    return bytes(handle, "total-sst-files-size") + bytes(handle, "total-blob-file-size");
  }

  private long bytes(ColumnFamilyHandle handle, String property) throws RocksDBException {
    return database.getLongProperty(handle, "rocksdb." + property);
  }

  /** Rewrites a table. Returns false if the other tables must be skipped. */
  private boolean rewrite(ColumnFamilyHandle handle) throws RocksDBException {
    try {
      database.compactRange(handle, null, null, options);
      return true;
    } catch (RocksDBException e) {
      if (!isHarmless(e)) {
        throw e;
      }
      LOG.info("compaction ended early directory={} error=\"{}\"", directory, e.getMessage());
      return false;
    }
  }

  /**
   * Returns whether an error only means that the database is closing or the disk is full. The old
   * files are unchanged then.
   */
  static boolean isHarmless(RocksDBException e) {
    Status status = e.getStatus();
    if (status == null) {
      return false;
    }
    return switch (status.getCode()) {
      // The Java API has no code for a compaction that is too large for the disk.
      case Incomplete, Aborted, Undefined -> true;
      default -> status.getSubCode() == Status.SubCode.NoSpace;
    };
  }

  /** Cancels the current run and all later ones. Thread-safe. */
  synchronized void cancel() {
    if (!closed) {
      options.setCanceled(true);
    }
  }

  /** Releases the options. Must not be called during a run. */
  @Override
  public synchronized void close() {
    closed = true;
    options.close();
  }
}
