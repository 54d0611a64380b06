package io.mailraft.replication.raft.group;

import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.RocksMemory;
import io.mailraft.replication.store.RocksStore;
import io.mailraft.replication.store.Store;
import io.mailraft.replication.store.StoreClosedException;
import io.mailraft.replication.store.StoreMemory;
import io.mailraft.replication.store.Table;
import io.mailraft.runtime.file.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Live database of one replica, in the directory {@code db}, and its replacement by a snapshot.
 *
 * <p>Reads go through {@link #get} and the scans. They block while the database is replaced, and
 * then read the new one.
 *
 * <p>Readers share a lock, which a replacement or {@link #close} takes exclusively. These wait for
 * all readers, including a flush and the copy for a snapshot.
 */
public final class ReplicaDatabase implements ReadView, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaDatabase.class);

  private final Path live;
  private final Path next;
  private final Path old;
  private final List<Table> tables;
  private final RocksMemory memory;
  private final Consumer<Throwable> onError;
  private final ReentrantReadWriteLock replacementLock = new ReentrantReadWriteLock();
  private @Nullable RocksStore store;

  /**
   * @param onError called with each error of reading or writing the database, on the thread that
   *     found it; the replica must stop
   */
  public ReplicaDatabase(
      Path root, List<Table> tables, RocksMemory memory, Consumer<Throwable> onError) {
    this.live = root.resolve("db");
    this.next = root.resolve("db.next");
    this.old = root.resolve("db.old");
    this.tables = List.copyOf(tables);
    this.memory = memory;
    this.onError = onError;
  }

  /**
   * Opens the database, or creates an empty one. Deletes the remains of an interrupted replacement.
   */
  public void open() throws IOException {
    DurableFiles.remove(next);
    DurableFiles.remove(old);
    store = RocksStore.open(live, tables, memory, onError);
  }

  /**
   * Replaces the database by a copy of a snapshot.
   *
   * <p>Crash safety: the snapshot itself does not change. At the next start, {@code
   * GroupStateMachine} calls this method again if the database is older than the newest snapshot.
   * The state after a crash in each step:
   *
   * <ol>
   *   <li>While {@code db.next} is created and verified: {@code db} is unchanged and in use. The
   *       start deletes {@code db.next}.
   *   <li>After {@code db} was renamed to {@code db.old}: there is no {@code db}. The start creates
   *       an empty one, which is older than the snapshot.
   *   <li>After {@code db.next} was renamed to {@code db}: the database is complete, because its
   *       files were synced before. The start deletes {@code db.old}.
   * </ol>
   *
   * @throws io.mailraft.replication.store.CorruptStoreException if a table of the snapshot is
   *     damaged; the database is unchanged, also for the next start
   */
  public void replaceBy(Path snapshot) throws IOException {
    LOG.info("replacing the database by a snapshot database={} snapshot={}", live, snapshot);
    DurableFiles.remove(next);
    DurableFiles.remove(old);
    copy(snapshot, next);
    // The snapshot came over the network, and most of it will not be read soon.
    try (RocksStore received = RocksStore.open(next, tables, memory, onError)) {
      received.verify();
    }
    DurableFiles.syncTree(next);
    replacementLock.writeLock().lock();
    try {
      close();
      if (Files.exists(live)) {
        Files.move(live, old);
      }
      Files.move(next, live);
      DurableFiles.sync(parent());
      store = RocksStore.open(live, tables, memory, onError);
    } finally {
      replacementLock.writeLock().unlock();
    }
    DurableFiles.remove(old);
  }

  /** Returns the database. For the apply thread. */
  public Store store() {
    RocksStore current = store;
    if (current == null) {
      throw new StoreClosedException("database " + live + " is not open");
    }
    return current;
  }

  /** Returns the state at this moment. It ends when a snapshot replaces the database. */
  Store.Frozen freeze() {
    replacementLock.readLock().lock();
    try {
      return store().freeze();
    } finally {
      replacementLock.readLock().unlock();
    }
  }

  /** Writes the memtables to disk, concurrently with the apply thread. */
  void flush() {
    keepOpenFor(RocksStore::flush);
  }

  /** Runs a task if the database is open. Closing or replacing the database waits for its end. */
  void keepOpenFor(Consumer<RocksStore> task) {
    replacementLock.readLock().lock();
    try {
      RocksStore current = store;
      if (current != null) {
        task.accept(current);
      }
    } finally {
      replacementLock.readLock().unlock();
    }
  }

  /**
   * Frees the space of deleted rows in tables with many deletions. Can take minutes. The database
   * may be replaced or closed meanwhile.
   */
  void compactTombstones() {
    runIfOpen(RocksStore::compactTombstones);
  }

  /** See {@link RocksStore#eraseDeleted}. */
  boolean eraseDeleted() {
    AtomicBoolean complete = new AtomicBoolean();
    runIfOpen(open -> complete.set(open.eraseDeleted()));
    return complete.get();
  }

  /** Merges small files if there are many. The database may be replaced or closed meanwhile. */
  void mergeSmallFiles() {
    runIfOpen(RocksStore::mergeSmallFiles);
  }

  private void runIfOpen(Consumer<RocksStore> maintenance) {
    RocksStore current;
    replacementLock.readLock().lock();
    try {
      current = store;
    } finally {
      replacementLock.readLock().unlock();
    }
    if (current != null) {
      maintenance.accept(current);
    }
  }

  /**
   * Returns the size of the database files, in bytes. It includes obsolete files that are not
   * deleted yet.
   */
  long fileBytes() {
    return LogMetrics.size(live);
  }

  /** Returns the native memory of the database; none while it is closed. */
  StoreMemory memory() {
    replacementLock.readLock().lock();
    try {
      RocksStore current = store;
      return current == null ? StoreMemory.NONE : current.memory();
    } finally {
      replacementLock.readLock().unlock();
    }
  }

  /** Returns the position of the last entry that the database contains. */
  public AppliedPosition applied() {
    replacementLock.readLock().lock();
    try {
      return store().applied();
    } finally {
      replacementLock.readLock().unlock();
    }
  }

  @Override
  public Optional<byte[]> get(Table table, byte[] key) {
    replacementLock.readLock().lock();
    try {
      return store().get(table, key);
    } finally {
      replacementLock.readLock().unlock();
    }
  }

  @Override
  public void scan(Table table, byte[] from, byte[] to, Visitor visitor) {
    replacementLock.readLock().lock();
    try {
      store().scan(table, from, to, visitor);
    } finally {
      replacementLock.readLock().unlock();
    }
  }

  @Override
  public void scanDown(Table table, byte[] from, byte[] to, Visitor visitor) {
    replacementLock.readLock().lock();
    try {
      store().scanDown(table, from, to, visitor);
    } finally {
      replacementLock.readLock().unlock();
    }
  }

  @Override
  public void close() {
    replacementLock.writeLock().lock();
    try {
      RocksStore current = store;
      store = null;
      if (current != null) {
        current.close();
      }
    } finally {
      replacementLock.writeLock().unlock();
    }
  }

  /** Copies a closed database or a snapshot, with hard links if possible. */
  public static void copy(Path from, Path to) throws IOException {
    Files.createDirectory(to);
    for (Path file : DurableFiles.list(from)) {
      String name = file.getFileName().toString();
      if (name.endsWith(".md5")) {
        continue;
      }
      // RocksDB never changes these files, so the copy can share them with the snapshot. It can
      // change all others.
      boolean shared = name.endsWith(".sst") || name.endsWith(".blob");
      if (!shared || !link(file, to.resolve(name))) {
        Files.copy(file, to.resolve(name));
      }
    }
    DurableFiles.syncTree(to);
  }

  private static boolean link(Path file, Path target) {
    try {
      Files.createLink(target, file);
      return true;
    } catch (UnsupportedOperationException | IOException e) {
      LOG.debug("cannot create a hard link, copying file={}", file, e);
      return false;
    }
  }

  private Path parent() {
    Path parent = live.getParent();
    if (parent == null) {
      throw new IllegalStateException(live + " has no parent");
    }
    return parent;
  }
}
