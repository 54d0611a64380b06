package io.mailraft.replication.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.rocksdb.AbstractNativeReference;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.IndexType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.TablePropertiesCollectorFactory;

/**
 * Settings of one database, and the native objects that hold them. Close them after the database.
 *
 * <p>The settings suit a queue. Rows exist only for a short time, so write buffers are as large as
 * the node's memory budget allows. In queue tables, a file with many deletions is compacted
 * immediately, so that scans need not skip deleted rows.
 *
 * <p>Other tables are not compacted in this way, because their rows are not deleted in the order of
 * the keys. Each delivery from a deep queue would then write tens of kilobytes.
 */
final class RocksOptions implements AutoCloseable {
  /** Values of at least this size go to a blob file, if the table has blob files. */
  static final long BLOB_BYTES_MIN = 4 << 10;

  private static final long BLOB_FILE_BYTES = 64L << 20;

  /** Part of the blob files that a compaction rewrites: the oldest ones. */
  static final double BLOB_AGE_CUTOFF = 0.5;

  /** Size of the files that compaction creates. */
  static final long TABLE_FILE_BYTES = 16L << 20;

  private static final long WRITE_BUFFER_BYTES_MIN = 1L << 20;
  private static final long WRITE_BUFFER_BYTES_MAX = 64L << 20;

  /** Small, so that a table with few writes uses little of the budget. */
  private static final long ARENA_BLOCK_BYTES = 64 << 10;

  private static final int OPEN_FILES_MAX = 512;
  private static final long LOG_FILE_BYTES = 1 << 20;
  private static final long MANIFEST_BYTES = 16L << 20;
  private static final int METADATA_BLOCK_BYTES = 4 << 10;
  private static final int BLOOM_BITS = 10;

  /**
   * A file is compacted if this many of {@link #DELETIONS_WINDOW} successive rows are deletions.
   */
  private static final long DELETIONS_MAX = 64;

  private static final long DELETIONS_WINDOW = 256;

  private static final double DELETIONS_RATIO = 0.5;

  /** Format of the table files. A later library may use a newer one by default. */
  private static final int TABLE_FORMAT = 6;

  private final List<AbstractNativeReference> natives = new ArrayList<>();
  private final DBOptions database;
  private final List<ColumnFamilyDescriptor> families = new ArrayList<>();

  RocksOptions(List<Table> tables, RocksMemory memory) {
    database = keep(new DBOptions());
    database
        .setCreateIfMissing(true)
        .setCreateMissingColumnFamilies(true)
        .setAtomicFlush(true)
        .setParanoidChecks(true)
        .setWriteBufferManager(memory.buffers())
        .setMaxBackgroundJobs(2)
        .setMaxSubcompactions(1)
        .setMaxOpenFiles(OPEN_FILES_MAX)
        .setMaxManifestFileSize(MANIFEST_BYTES)
        .setKeepLogFileNum(2)
        .setMaxLogFileSize(LOG_FILE_BYTES)
        .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
        .setStatsDumpPeriodSec(0)
        .setStatsPersistPeriodSec(0);
    BlockBasedTableConfig format =
        new BlockBasedTableConfig()
            .setBlockCache(memory.cache())
            // The last release must be able to read these files after a rollback.
            .setFormatVersion(TABLE_FORMAT)
            // Partitioned indexes and filters. Those of a large file have a MiB and more in one
            // piece. They would be read, checked and decompressed again each time the small cache
            // has evicted them.
            .setIndexType(IndexType.kTwoLevelIndexSearch)
            .setPartitionFilters(true)
            .setMetadataBlockSize(METADATA_BLOCK_BYTES)
            .setCacheIndexAndFilterBlocks(true)
            .setCacheIndexAndFilterBlocksWithHighPriority(true)
            .setPinL0FilterAndIndexBlocksInCache(true)
            .setPinTopLevelIndexAndFilter(true)
            .setFilterPolicy(keep(new BloomFilter(BLOOM_BITS, false)))
            .setWholeKeyFiltering(true);
    TablePropertiesCollectorFactory deletionCollector =
        keep(
            TablePropertiesCollectorFactory.NewCompactOnDeletionCollectorFactory(
                DELETIONS_WINDOW, DELETIONS_MAX, DELETIONS_RATIO));
    long writeBufferBytes =
        Math.clamp(memory.activeBufferBytes(), WRITE_BUFFER_BYTES_MIN, WRITE_BUFFER_BYTES_MAX);
    families.add(
        new ColumnFamilyDescriptor(
            RocksDB.DEFAULT_COLUMN_FAMILY, family(format, List.of(), writeBufferBytes)));
    for (Table table : tables) {
      ColumnFamilyOptions family =
          family(format, table.queue() ? List.of(deletionCollector) : List.of(), writeBufferBytes);
      if (table.blobs()) {
        family
            .setEnableBlobFiles(true)
            .setMinBlobSize(BLOB_BYTES_MIN)
            .setBlobFileSize(BLOB_FILE_BYTES)
            .setEnableBlobGarbageCollection(true)
            .setBlobGarbageCollectionAgeCutoff(BLOB_AGE_CUTOFF)
            .setBlobGarbageCollectionForceThreshold(0.5);
      }
      families.add(new ColumnFamilyDescriptor(table.name().getBytes(UTF_8), family));
    }
  }

  /** Returns the settings of the database itself. */
  DBOptions database() {
    return database;
  }

  /** Lets the database work although some of its files are damaged or missing. */
  void tolerateDamage() {
    database.setParanoidChecks(false).setAvoidFlushDuringShutdown(true);
    families.forEach(family -> family.getOptions().setDisableAutoCompactions(true));
  }

  /**
   * Returns the column families: first that of the applied position, then the tables in their
   * order.
   */
  List<ColumnFamilyDescriptor> families() {
    return families;
  }

  /** Returns the settings of the column family with the applied position. */
  ColumnFamilyOptions positionFamily() {
    return families.getFirst().getOptions();
  }

  /** Returns the tables of a database that are not among the known ones; none if it is new. */
  static List<Table> unknownTables(Path directory, List<Table> known) throws RocksDBException {
    if (!Files.exists(directory.resolve("CURRENT"))) {
      return List.of();
    }
    try (Options listOptions = new Options()) {
      return RocksDB.listColumnFamilies(listOptions, directory.toString()).stream()
          .filter(name -> !Arrays.equals(name, RocksDB.DEFAULT_COLUMN_FAMILY))
          .map(name -> new String(name, UTF_8))
          .filter(name -> known.stream().noneMatch(table -> table.name().equals(name)))
          .map(name -> new Table(name, Table.Removal.ANY, false))
          .toList();
    }
  }

  private ColumnFamilyOptions family(
      BlockBasedTableConfig format,
      List<TablePropertiesCollectorFactory> collectors,
      long writeBufferBytes) {
    // Only Options accepts a collector of table properties. The settings of a family can be created
    // from it.
    try (Options carrier = new Options()) {
      carrier.setTablePropertiesCollectorFactory(collectors);
      ColumnFamilyOptions family = keep(new ColumnFamilyOptions(carrier));
      family
          .setTableFormatConfig(format)
          .setWriteBufferSize(writeBufferBytes)
          .setArenaBlockSize(ARENA_BLOCK_BYTES)
          .setMaxWriteBufferNumber(3)
          .setTargetFileSizeBase(TABLE_FILE_BYTES)
          .setCompressionType(CompressionType.LZ4_COMPRESSION)
          .setLevelCompactionDynamicLevelBytes(true);
      return family;
    }
  }

  private <T extends AbstractNativeReference> T keep(T reference) {
    natives.add(reference);
    return reference;
  }

  @Override
  public void close() {
    natives.reversed().forEach(AbstractNativeReference::close);
  }
}
