package io.mailraft.replication.store;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompactionOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.LevelMetaData;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileMetaData;
import org.rocksdb.Status;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compactor that merges adjacent small files of a table.
 *
 * <p>Each flush creates a file for each table with new rows. RocksDB merges files if their key
 * ranges overlap. If rows arrive in the order of their keys, as with keys that start with a time,
 * the files never overlap. RocksDB then moves them to the last level unchanged. With a flush every
 * five minutes and a retention of a week, a table would have two thousand files. Each must be
 * opened, linked by every snapshot, and sent to nodes that fetch the state.
 *
 * <p>A file is merged only with files of similar size, and only while it is small. So each row is
 * rewritten only a few times. The size of a file includes its share of the blob files, because
 * RocksDB may copy those too.
 */
final class SmallFileCompactor {
  private static final Logger LOG = LoggerFactory.getLogger(SmallFileCompactor.class);

  /** Minimum number of files to merge. Fewer are left until there are more. */
  private static final int FILES_MIN = 8;

  /** Approximate size of one merge, so that closing the database does not wait long. */
  private static final long MERGE_BYTES = 2 * RocksOptions.TABLE_FILE_BYTES;

  /**
   * Size from which on a file is not small. The minimum number of small files always fits into one
   * merge.
   */
  private static final long SMALL_BYTES = MERGE_BYTES / FILES_MIN;

  private final RocksDB database;
  private final Path directory;
  private final List<ColumnFamilyHandle> handles;
  private final BooleanSupplier closing;

  /**
   * @param directory directory of the database
   * @param closing whether the database is closing, so that the merge must end early
   */
  SmallFileCompactor(
      RocksDB database, Path directory, List<ColumnFamilyHandle> handles, BooleanSupplier closing) {
    this.database = database;
    this.directory = directory;
    this.handles = handles;
    this.closing = closing;
  }

  /**
   * Merges small files of all tables. For one thread at a time.
   *
   * @throws RocksDBException if a file cannot be read, or if a write fails for another reason than
   *     a full disk
   */
  void merge() throws RocksDBException {
    try (CompactionOptions options = new CompactionOptions()) {
      options
          .setCompression(
              CompressionType.DISABLE_COMPRESSION_OPTION) // Keeps the compression of the table.
          .setOutputFileSizeLimit(RocksOptions.TABLE_FILE_BYTES);
      for (ColumnFamilyHandle handle : handles) {
        double blobFactor = blobFactor(handle);
        for (LevelMetaData level : database.getColumnFamilyMetaData(handle).levels()) {
          // Files of level 0 overlap, or RocksDB will move them soon.
          if (level.level() > 0) {
            for (List<SstFileMetaData> adjacent : adjacent(level.files(), blobFactor)) {
              merge(handle, level.level(), adjacent, options, blobFactor);
            }
          }
        }
      }
    }
  }

  /**
   * Returns the size of the table files with their blob files, relative to the size of the table
   * files alone.
   */
  private double blobFactor(ColumnFamilyHandle handle) throws RocksDBException {
    long files = database.getLongProperty(handle, "rocksdb.total-sst-files-size");
    long blobs = database.getLongProperty(handle, "rocksdb.total-blob-file-size");
    return 1 + (double) blobs / Math.max(1, files);
  }

  private void merge(
      ColumnFamilyHandle handle,
      int level,
      List<SstFileMetaData> adjacent,
      CompactionOptions options,
      double blobFactor)
      throws RocksDBException {
    double bytes = bytes(adjacent) * blobFactor;
    if (closing.getAsBoolean()
        || directory.toFile().getUsableSpace() < bytes + TombstoneCompactor.FREE_BYTES_MIN) {
      return;
    }
    List<String> names = adjacent.stream().map(SstFileMetaData::fileName).toList();
    try {
      database.compactFiles(options, handle, names, level, -1, null);
    } catch (RocksDBException e) {
      if (!TombstoneCompactor.isHarmless(e) && !isFileMissing(e)) {
        throw e;
      }
      LOG.debug(
          "cannot merge small files count={} directory={} error=\"{}\"",
          names.size(),
          directory,
          e.getMessage());
    }
  }

  /** Returns whether RocksDB has merged one of the files meanwhile. */
  private static boolean isFileMissing(RocksDBException e) {
    return e.getStatus() != null && e.getStatus().getCode() == Status.Code.InvalidArgument;
  }

  /** Returns groups of adjacent small files of a level. */
  private static List<List<SstFileMetaData>> adjacent(
      List<SstFileMetaData> files, double blobFactor) {
    List<List<SstFileMetaData>> groups = new ArrayList<>();
    List<SstFileMetaData> group = new ArrayList<>();
    double bytes = 0;
    for (SstFileMetaData file : files) {
      double fileBytes = file.size() * blobFactor;
      boolean isSmall = fileBytes < SMALL_BYTES && !file.beingCompacted();
      if (!isSmall || bytes >= MERGE_BYTES) {
        groups.add(group);
        group = new ArrayList<>();
        bytes = 0;
      }
      if (isSmall) {
        group.add(file);
        bytes += fileBytes;
      }
    }
    groups.add(group);
    groups.forEach(SmallFileCompactor::removeLarger);
    groups.removeIf(adjacent -> adjacent.size() < FILES_MIN);
    return groups;
  }

  /**
   * Removes leading files that are larger than all files after them together. Otherwise they would
   * be rewritten for each few new files.
   */
  private static void removeLarger(List<SstFileMetaData> group) {
    while (!group.isEmpty() && 2 * group.getFirst().size() > bytes(group)) {
      group.removeFirst();
    }
  }

  private static long bytes(List<SstFileMetaData> files) {
    return files.stream().mapToLong(SstFileMetaData::size).sum();
  }
}
