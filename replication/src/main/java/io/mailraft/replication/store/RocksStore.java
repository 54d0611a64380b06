package io.mailraft.replication.store;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Checkpoint;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;
import org.rocksdb.Status;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * Store in a RocksDB database without a write-ahead log.
 *
 * <p>Crash safety: only {@link #commit} writes. It writes one native batch over all column
 * families, with the applied position in it. An atomic flush writes all column families to disk in
 * the state after the same batch. So after a crash of the process or machine, the database opens in
 * the complete state after an earlier batch, and knows its position.
 *
 * <p>Every use of the database holds a read lock, and closing holds the write lock. A native call
 * on a closed database would crash the process.
 */
public final class RocksStore implements Store {
  private static final byte[] POSITION_KEY = {'p'};
  private static final int BLOB_MAGIC = 0x378f2400;
  private static final int BLOB_HEADER_BYTES = 30;
  private static final int BLOB_FOOTER_BYTES = 32;

  /** Approximate memory of a row in a memtable, in addition to its key and value. */
  private static final long ROW_OVERHEAD_BYTES = 32;

  private final Path directory;
  private final Consumer<Throwable> onError;
  private final RocksOptions options;
  private final RocksDB database;
  private final List<ColumnFamilyHandle> handles;
  private final Map<String, ColumnFamilyHandle> tables = new HashMap<>();
  private final WriteOptions withoutWal = new WriteOptions().setDisableWAL(true);
  private final FlushOptions inBackground =
      new FlushOptions().setWaitForFlush(false).setAllowWriteStall(true);
  private final FlushPolicy.Usage bufferUsage;
  private final ReadOptions latestOptions = new ReadOptions();
  private final WriteBatch writes = new WriteBatch();
  private final TombstoneCompactor tombstoneCompactor;
  private final SmallFileCompactor smallFileCompactor;
  private final Set<RocksFrozen> frozen = new HashSet<>();
  private final ReentrantReadWriteLock closeLock = new ReentrantReadWriteLock();
  private boolean closed;
  private volatile boolean closing;
  private volatile AppliedPosition applied = AppliedPosition.START;

  private RocksStore(
      Path directory,
      Consumer<Throwable> onError,
      RocksOptions options,
      FlushPolicy flushPolicy,
      RocksDB database,
      List<Table> tables,
      List<ColumnFamilyHandle> handles) {
    this.directory = directory;
    this.onError = onError;
    this.options = options;
    this.bufferUsage = flushPolicy.new Usage();
    this.database = database;
    this.handles = handles;
    for (int i = 0; i < tables.size(); i++) {
      this.tables.put(tables.get(i).name(), handles.get(i + 1));
    }
    this.tombstoneCompactor = new TombstoneCompactor(database, directory, tables, handles);
    this.smallFileCompactor = new SmallFileCompactor(database, directory, handles, () -> closing);
  }

  /**
   * Opens the database in a directory, or creates it.
   *
   * @param tables tables that this version uses; missing ones are created. The database can have
   *     further tables of a later version, if they are empty
   * @throws StoreException if the database cannot be read, or has rows in an unknown table
   */
  public static RocksStore open(Path directory, List<Table> tables, RocksMemory memory) {
    return open(directory, tables, memory, error -> {});
  }

  /**
   * Opens the database in a directory, or creates it.
   *
   * @param onError called with each read or write error because of the disk or of damage, on the
   *     thread that found it, before the exception is thrown
   */
  public static RocksStore open(
      Path directory, List<Table> tables, RocksMemory memory, Consumer<Throwable> onError) {
    return open(directory, tables, memory, onError, false);
  }

  /** Opens a temporary copy of a database that can be damaged. Only reads of damaged rows fail. */
  public static RocksStore openDamaged(Path directory, List<Table> tables, RocksMemory memory) {
    return open(directory, tables, memory, error -> {}, true);
  }

  private static RocksStore open(
      Path directory,
      List<Table> tables,
      RocksMemory memory,
      Consumer<Throwable> onError,
      boolean toleratesDamage) {
    List<Table> unknown;
    try {
      unknown = RocksOptions.unknownTables(directory, tables);
    } catch (RocksDBException e) {
      throw RocksErrors.of(directory, "cannot be opened", e);
    }
    // RocksDB opens a database only with all of its column families.
    RocksOptions options =
        new RocksOptions(Stream.concat(tables.stream(), unknown.stream()).toList(), memory);
    if (toleratesDamage) {
      options.tolerateDamage();
    }
    try {
      Files.createDirectories(directory);
      List<ColumnFamilyHandle> handles = new ArrayList<>();
      RocksDB database =
          RocksDB.open(options.database(), directory.toString(), options.families(), handles);
      RocksStore store =
          new RocksStore(
              directory, onError, options, memory.flushPolicy(), database, tables, handles);
      try {
        if (!toleratesDamage) {
          store.checkFiles();
        }
        store.applied = store.position(store.latestOptions);
        store.checkEmpty(unknown, handles.subList(1 + tables.size(), handles.size()));
        return store;
      } catch (StoreException | IOException e) {
        store.close();
        throw e;
      }
    } catch (RocksDBException e) {
      options.close();
      throw RocksErrors.of(directory, "cannot be opened", e);
    } catch (IOException e) {
      options.close();
      throw new StoreException("cannot create database " + directory + ": " + e, e);
    }
  }

  /**
   * Checks the tables of a later version. That version writes to them only after it has raised the
   * format level, so the applied position names it.
   */
  private void checkEmpty(List<Table> unknown, List<ColumnFamilyHandle> families) {
    for (int i = 0; i < unknown.size(); i++) {
      try (RocksIterator rows = database.newIterator(families.get(i))) {
        rows.seekToFirst();
        rows.status();
        if (rows.isValid()) {
          String version = applied.format().version();
          throw new StoreException(
              "database %s has rows in the unknown table %s; start %s"
                  .formatted(
                      directory,
                      unknown.get(i).name(),
                      version.isEmpty()
                          ? "the version that wrote them"
                          : "version " + version + " or newer"));
        }
      } catch (RocksDBException e) {
        throw RocksErrors.of(directory, "cannot be opened", e);
      }
    }
  }

  /**
   * Checks the files that the database refers to. RocksDB itself detects a missing or truncated
   * blob file only when it reads a value from it, which can be days later.
   */
  private void checkFiles() throws IOException {
    try {
      // A compaction could delete a listed file before it is checked.
      database.disableFileDeletions();
      for (String name : database.getLiveFiles(false).files) {
        Path file = directory.resolve(name.startsWith("/") ? name.substring(1) : name);
        if (!Files.isRegularFile(file)) {
          throw new CorruptStoreException(
              file, Files.exists(file) ? "it is not a file" : "the file is missing");
        }
        if (name.endsWith(".blob") && !isWholeBlobFile(file)) {
          throw new CorruptStoreException(file, "its header or its footer is invalid");
        }
      }
      database.enableFileDeletions();
    } catch (RocksDBException e) {
      throw RocksErrors.of(directory, "cannot be opened", e);
    }
  }

  /**
   * Returns whether a blob file has its header and its footer, which start with the same number.
   */
  private static boolean isWholeBlobFile(Path file) throws IOException {
    try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
      if (in.length() < BLOB_HEADER_BYTES + BLOB_FOOTER_BYTES) {
        return false;
      }
      int header = in.readInt();
      in.seek(in.length() - BLOB_FOOTER_BYTES);
      return header == BLOB_MAGIC && in.readInt() == BLOB_MAGIC;
    }
  }

  @Override
  public AppliedPosition applied() {
    return applied;
  }

  @Override
  public Optional<byte[]> get(Table table, byte[] key) {
    return get(latestOptions, table, key);
  }

  /** Does not copy the value. {@code keyExists} of RocksDB is faster, but hides read errors. */
  @Override
  public boolean contains(Table table, byte[] key) {
    closeLock.readLock().lock();
    try {
      checkOpen();
      return database.get(handle(table), latestOptions, key, new byte[0]) != RocksDB.NOT_FOUND;
    } catch (RocksDBException e) {
      throw translateError("cannot be read in table " + table.name(), e);
    } finally {
      closeLock.readLock().unlock();
    }
  }

  @Override
  public void scan(Table table, byte[] from, byte[] to, Visitor visitor) {
    scan(null, table, from, to, false, visitor);
  }

  @Override
  public void scanDown(Table table, byte[] from, byte[] to, Visitor visitor) {
    scan(null, table, from, to, true, visitor);
  }

  @Override
  public Batch begin() {
    return new BufferedBatch(this);
  }

  @Override
  public void commit(Batch batch, AppliedPosition position) {
    if (!(batch instanceof BufferedBatch bufferedBatch)) {
      throw new IllegalArgumentException("the batch belongs to another store");
    }
    closeLock.readLock().lock();
    try {
      checkOpen();
      writes.clear();
      bufferedBatch.drain(new NativeSink());
      writes.put(handles.getFirst(), POSITION_KEY, position.toBytes());
      database.write(withoutWal, writes);
      applied = position;
      startFlushIfDue();
    } catch (RocksDBException e) {
      throw translateError("cannot be written", e);
    } finally {
      closeLock.readLock().unlock();
    }
  }

  /** Starts no flush while one runs, so that a slow disk gets fewer and larger ones. */
  private void startFlushIfDue() throws RocksDBException {
    // Each commit writes the position once, so its column family shows each flush.
    ColumnFamilyHandle positions = handles.getFirst();
    if (database.getLongProperty(positions, "rocksdb.num-entries-active-mem-table") <= 1) {
      bufferUsage.clear();
    }
    // RocksDB counts whole blocks, which makes many nearly empty tables look large.
    bufferUsage.add(writes.getDataSize() + writes.count() * ROW_OVERHEAD_BYTES);
    if (!bufferUsage.isFlushDue()
        || database.getLongProperty(positions, "rocksdb.num-immutable-mem-table") > 0) {
      return;
    }
    try {
      database.flush(inBackground, handles);
      bufferUsage.clear();
    } catch (RocksDBException e) {
      // RocksDB refuses while it has stopped the writes. The next commit tries again.
      if (e.getStatus() == null || e.getStatus().getCode() != Status.Code.TryAgain) {
        throw e;
      }
    }
  }

  @Override
  public Frozen freeze() {
    closeLock.readLock().lock();
    try {
      checkOpen();
      RocksFrozen made = new RocksFrozen(database.getSnapshot());
      synchronized (frozen) {
        frozen.add(made);
      }
      return made;
    } finally {
      closeLock.readLock().unlock();
    }
  }

  /**
   * Reads all tables on disk and verifies their checksums. Takes as long as reading them. Values in
   * blob files are verified only when they are read.
   *
   * @throws CorruptStoreException if a table is damaged
   */
  public void verify() {
    closeLock.readLock().lock();
    try {
      checkOpen();
      database.verifyChecksum();
    } catch (RocksDBException e) {
      throw translateError("cannot be read", e);
    } finally {
      closeLock.readLock().unlock();
    }
  }

  /** Returns the native memory of the database. */
  public StoreMemory memory() {
    closeLock.readLock().lock();
    try {
      return closed ? StoreMemory.NONE : StoreMemory.of(database);
    } finally {
      closeLock.readLock().unlock();
    }
  }

  /** Writes the memtables to disk. Commits are possible meanwhile. */
  public void flush() {
    try (FlushOptions flush = new FlushOptions().setWaitForFlush(true)) {
      runMaintenance("cannot be written", () -> database.flush(flush, handles));
    }
  }

  /**
   * Frees the space of deleted rows in tables with many deletions. Closing the store cancels this.
   */
  public void compactTombstones() {
    runMaintenance("cannot be compacted", tombstoneCompactor::run);
  }

  /**
   * Rewrites all files without their deleted rows. Returns false if the disk has no space for that,
   * or the store is closing.
   */
  public boolean eraseDeleted() {
    flush();
    AtomicBoolean complete = new AtomicBoolean();
    runMaintenance("cannot be compacted", () -> complete.set(tombstoneCompactor.rewriteAll()));
    return complete.get();
  }

  /** Merges small files if there are many. Closing the store ends this early. */
  public void mergeSmallFiles() {
    runMaintenance("cannot be compacted", smallFileCompactor::merge);
  }

  private void runMaintenance(String errorText, TombstoneCompactor.Task task) {
    closeLock.readLock().lock();
    try {
      checkOpen();
      task.run();
    } catch (RocksDBException e) {
      throw translateError(errorText, e);
    } finally {
      closeLock.readLock().unlock();
    }
  }

  @Override
  public AppliedPosition checkpoint(Path target) {
    closeLock.readLock().lock();
    try {
      checkOpen();
      try (Checkpoint checkpoint = Checkpoint.create(database)) {
        // RocksDB flushes, creates the copy under another name, syncs and renames it. After an
        // error it deletes the copy.
        checkpoint.createCheckpoint(target.toString());
      }
      // The copy has the state of the last atomic flush, so only the copy knows its position.
      try (Options reading = new Options(options.database(), options.positionFamily());
          RocksDB copy = RocksDB.openReadOnly(reading, target.toString())) {
        return position(copy.get(POSITION_KEY));
      }
    } catch (RocksDBException e) {
      throw RocksErrors.of(directory, "cannot be copied to " + target, e);
    } finally {
      closeLock.readLock().unlock();
    }
  }

  /**
   * Flushes and closes the database and all frozen states. Scans in progress end soon with {@link
   * StoreClosedException}.
   */
  @Override
  public void close() {
    closing = true;
    tombstoneCompactor.cancel();
    closeLock.writeLock().lock();
    try {
      if (closed) {
        return;
      }
      closed = true;
      List.copyOf(frozen).forEach(RocksFrozen::release);
      writes.close();
      latestOptions.close();
      withoutWal.close();
      inBackground.close();
      bufferUsage.close();
      tombstoneCompactor.close();
      handles.forEach(ColumnFamilyHandle::close);
      database.close();
      options.close();
    } finally {
      closeLock.writeLock().unlock();
    }
  }

  private Optional<byte[]> get(ReadOptions readOptions, Table table, byte[] key) {
    closeLock.readLock().lock();
    try {
      checkOpen();
      return Optional.ofNullable(database.get(handle(table), readOptions, key));
    } catch (RocksDBException e) {
      throw translateError("cannot be read in table " + table.name(), e);
    } finally {
      closeLock.readLock().unlock();
    }
  }

  private void scan(
      @Nullable Snapshot snapshot,
      Table table,
      byte[] from,
      byte[] to,
      boolean descending,
      Visitor visitor) {
    closeLock.readLock().lock();
    try (Slice lowerBound = new Slice(from);
        Slice upperBound = new Slice(to);
        ReadOptions rangeOptions =
            new ReadOptions().setIterateLowerBound(lowerBound).setIterateUpperBound(upperBound)) {
      checkOpen();
      if (snapshot != null) {
        rangeOptions.setSnapshot(snapshot);
      }
      try (RocksIterator rows = database.newIterator(handle(table), rangeOptions)) {
        if (descending) {
          rows.seekToLast();
        } else {
          rows.seek(from);
        }
        while (rows.isValid()) {
          if (closing) {
            throw closed();
          }
          if (!visitor.visit(rows.key(), rows.value())) {
            return;
          }
          if (descending) {
            rows.prev();
          } else {
            rows.next();
          }
        }
        rows.status();
      }
    } catch (RocksDBException e) {
      throw translateError("cannot be read in table " + table.name(), e);
    } finally {
      closeLock.readLock().unlock();
    }
  }

  private AppliedPosition position(ReadOptions readOptions) {
    try {
      return position(database.get(handles.getFirst(), readOptions, POSITION_KEY));
    } catch (RocksDBException e) {
      throw translateError("cannot be read (applied position)", e);
    }
  }

  private AppliedPosition position(byte @Nullable [] value) {
    try {
      return value == null ? AppliedPosition.START : AppliedPosition.of(value);
    } catch (IllegalArgumentException e) {
      throw new StoreException("database " + directory + " has " + e.getMessage(), e);
    }
  }

  private ColumnFamilyHandle handle(Table table) {
    ColumnFamilyHandle handle = tables.get(table.name());
    if (handle == null) {
      throw new IllegalArgumentException("the store was opened without table " + table.name());
    }
    return handle;
  }

  private void checkOpen() {
    if (closed) {
      throw closed();
    }
  }

  private StoreClosedException closed() {
    return new StoreClosedException("database " + directory + " is closed");
  }

  private StoreException translateError(String what, RocksDBException e) {
    StoreException exception = RocksErrors.of(directory, what, e);
    onError.accept(exception);
    return exception;
  }

  /** Adds the changes of a batch to the native batch. */
  private final class NativeSink implements BufferedBatch.Sink {
    @Override
    public void put(Table table, byte[] key, byte[] value) {
      try {
        writes.put(handle(table), key, value);
      } catch (RocksDBException e) {
        throw translateError("cannot be written in table " + table.name(), e);
      }
    }

    @Override
    public void remove(Table table, byte[] key) {
      try {
        switch (table.removal()) {
          case ONCE -> writes.singleDelete(handle(table), key);
          case ANY -> writes.delete(handle(table), key);
        }
      } catch (RocksDBException e) {
        throw translateError("cannot be written in table " + table.name(), e);
      }
    }
  }

  /**
   * State at a RocksDB snapshot.
   *
   * <p>Its reads hold their own lock, which is taken before that of the store. So closing the state
   * waits only for its own reads. Otherwise it would wait for all reads of the store, and commits
   * would wait for it.
   */
  private final class RocksFrozen implements Frozen {
    private final ReentrantReadWriteLock reads = new ReentrantReadWriteLock();
    private final Snapshot snapshot;
    private final ReadOptions readOptions;
    private final AppliedPosition position;
    private boolean released;

    RocksFrozen(Snapshot snapshot) {
      this.snapshot = snapshot;
      this.readOptions = new ReadOptions().setSnapshot(snapshot);
      this.position = position(readOptions);
    }

    @Override
    public AppliedPosition applied() {
      return position;
    }

    @Override
    public Optional<byte[]> get(Table table, byte[] key) {
      begin();
      try {
        checkFrozen();
        return RocksStore.this.get(readOptions, table, key);
      } finally {
        end();
      }
    }

    @Override
    public void scan(Table table, byte[] from, byte[] to, Visitor visitor) {
      scan(table, from, to, false, visitor);
    }

    @Override
    public void scanDown(Table table, byte[] from, byte[] to, Visitor visitor) {
      scan(table, from, to, true, visitor);
    }

    private void scan(Table table, byte[] from, byte[] to, boolean descending, Visitor visitor) {
      begin();
      try {
        checkFrozen();
        RocksStore.this.scan(snapshot, table, from, to, descending, visitor);
      } finally {
        end();
      }
    }

    private void begin() {
      reads.readLock().lock();
      closeLock.readLock().lock();
    }

    private void end() {
      closeLock.readLock().unlock();
      reads.readLock().unlock();
    }

    /** Waits for reads of this state, then releases its files. */
    @Override
    public void close() {
      reads.writeLock().lock();
      closeLock.readLock().lock();
      try {
        release();
      } finally {
        closeLock.readLock().unlock();
        reads.writeLock().unlock();
      }
    }

    /**
     * Releases the snapshot. The caller must exclude reads of this state, by its lock or by that of
     * the store.
     */
    private void release() {
      if (!released) {
        released = true;
        synchronized (frozen) {
          frozen.remove(this);
        }
        readOptions.close();
        database.releaseSnapshot(snapshot);
      }
    }

    private void checkFrozen() {
      if (released) {
        throw new StoreClosedException("the frozen state of database " + directory + " is closed");
      }
    }
  }
}
