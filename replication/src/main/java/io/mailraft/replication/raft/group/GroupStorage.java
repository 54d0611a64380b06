package io.mailraft.replication.raft.group;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import io.mailraft.replication.raft.GroupMetrics;
import io.mailraft.replication.raft.ratis.IncomingSnapshots;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Store;
import io.mailraft.runtime.file.DurableFiles;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.SnapshotRetentionPolicy;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.impl.FileListSnapshotInfo;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Snapshots of one replica: directories {@code sm/<term>_<index>/}, each a copy of the database at
 * that index.
 *
 * <p>Crash safety: a local snapshot is created as {@code sm.next}, synced and renamed. So a
 * directory with a final name is complete. Ratis receives a snapshot of the leader in {@code tmp/}.
 * It then renames the old {@code sm}, and moves the new one into place, in two steps and without a
 * sync. {@link #syncReceived} syncs the files just before. A crash between the two steps leaves no
 * {@code sm}, but the database is unchanged. The database is never older than the last local
 * snapshot, because a snapshot flushes it; see {@code GroupStateMachine}. The remains of an aborted
 * transfer in {@code tmp/} are deleted during the next transfer ({@link IncomingSnapshots}) or at
 * the next start.
 *
 * <p>Only the newest snapshot is kept, and older ones that a lagging node has read recently.
 *
 * <p>The lock of this object is held while the copy for the next snapshot is made, renamed or
 * deleted. It is taken after the lock of {@link ReplicaDatabase}.
 */
public final class GroupStorage implements StateMachineStorage {
  private static final Logger LOG = LoggerFactory.getLogger(GroupStorage.class);
  private static final Pattern NAME = Pattern.compile("(\\d+)_(\\d+)");
  private static final Pattern SEGMENT = Pattern.compile("log_(?:inprogress_)?(\\d+)(?:-\\d+)?");

  /** A snapshot whose files were requested within this time is not deleted. */
  private static final Duration READ_PAUSE_MAX = Duration.ofSeconds(60);

  private @Nullable Path root;
  private final List<Snapshot> older = new ArrayList<>();
  private volatile @Nullable Snapshot latest;

  /** Position of the complete copy in {@code sm.next}; null if there is none. */
  private @Nullable TermIndex prepared;

  /** Snapshot on disk. It records when Ratis last read its list of files. */
  private static final class Snapshot extends FileListSnapshotInfo {
    private final Path directory;
    private volatile long readNanos;
    private volatile boolean read;

    Snapshot(Path directory, List<FileInfo> files, TermIndex at) {
      super(files, at);
      this.directory = directory;
    }

    @Override
    public List<FileInfo> getFiles() {
      readNanos = System.nanoTime();
      read = true;
      return super.getFiles();
    }

    boolean isBeingRead() {
      return read && System.nanoTime() - readNanos < READ_PAUSE_MAX.toNanos();
    }
  }

  @Override
  public void init(RaftStorage raftStorage) throws IOException {
    init(raftStorage.getStorageDir().getRoot().toPath().toAbsolutePath());
  }

  /**
   * Finds the snapshots of a replica, and deletes incomplete ones.
   *
   * @param directory absolute path of the replica
   */
  public void init(Path directory) throws IOException {
    root = directory;
    Files.createDirectories(snapshots());
    for (Path leftover : DurableFiles.list(root())) {
      if (leftover.getFileName().toString().startsWith("sm.")) {
        LOG.info("deleting files of an interrupted snapshot directory={}", leftover);
        DurableFiles.remove(leftover);
      }
    }
    for (Path leftover : DurableFiles.list(received())) {
      LOG.info("deleting incomplete snapshot directory={}", leftover);
      DurableFiles.remove(leftover);
    }
    load();
  }

  /** Finds the newest complete snapshot on disk, and deletes incomplete ones. */
  void load() throws IOException {
    List<Snapshot> found = new ArrayList<>();
    for (Path directory : DurableFiles.list(snapshots())) {
      Matcher name = NAME.matcher(directory.getFileName().toString());
      if (name.matches() && isComplete(directory)) {
        found.add(
            read(
                directory,
                TermIndex.valueOf(Long.parseLong(name.group(1)), Long.parseLong(name.group(2)))));
      } else {
        LOG.warn("deleting incomplete snapshot directory={}", directory);
        DurableFiles.remove(directory);
      }
    }
    found.sort(Comparator.comparingLong(Snapshot::getIndex));
    latest = found.isEmpty() ? null : found.removeLast();
    synchronized (older) {
      older.clear();
      older.addAll(found);
    }
  }

  /** Takes a snapshot of a database that nothing writes to, unless the newest is as recent. */
  public void take(Store store) throws IOException {
    prepare(store);
    publish(Long.MAX_VALUE);
  }

  /**
   * Copies the database for {@link #publish}, unless the newest snapshot is as recent. Waits for a
   * sync of each table, so the apply thread must not call it. The copy is outside of {@code sm},
   * because Ratis can replace that directory at any time.
   */
  synchronized void prepare(Store store) throws IOException {
    discardPrepared();
    if (store.applied().index() <= latestIndex()) {
      return;
    }
    DurableFiles.remove(next());
    AppliedPosition at = store.checkpoint(next());
    syncCopied(next());
    prepared = TermIndex.valueOf(at.term(), at.index());
  }

  synchronized boolean isPrepared() {
    return prepared != null;
  }

  /**
   * Makes the prepared copy the newest snapshot. Waits for one sync. Does nothing if there is no
   * copy, or a more recent snapshot was installed meanwhile.
   *
   * @param indexMax highest index that the snapshot may have
   * @return index of the new snapshot; empty if there is none
   */
  synchronized OptionalLong publish(long indexMax) throws IOException {
    TermIndex at = prepared;
    if (at == null || at.getIndex() <= latestIndex() || at.getIndex() > indexMax) {
      return OptionalLong.empty();
    }
    Snapshot before = latest;
    Path target = snapshots().resolve(at.getTerm() + "_" + at.getIndex());
    Files.move(next(), target);
    prepared = null;
    // Ratis deletes log entries only after this method has returned. So a crash up to here leaves
    // the older snapshot and its log.
    DurableFiles.sync(snapshots());
    latest = read(target, at);
    LOG.info("snapshot taken directory={}", target);
    if (before != null) {
      synchronized (older) {
        older.add(before);
      }
    }
    return OptionalLong.of(at.getIndex());
  }

  /** Deletes a prepared copy that was not published. */
  synchronized void discardPrepared() {
    if (prepared == null) {
      return;
    }
    prepared = null;
    try {
      DurableFiles.remove(next());
    } catch (IOException e) {
      LOG.warn("cannot delete an unused snapshot directory={} error=\"{}\"", next(), e.toString());
    }
  }

  private long latestIndex() {
    Snapshot newest = latest;
    return newest == null ? AppliedPosition.START.index() : newest.getIndex();
  }

  /**
   * Syncs the files that belong to the copy alone. Tables and blobs are hard links to files of the
   * database, which synced them before it referred to them.
   */
  private static void syncCopied(Path copy) throws IOException {
    for (Path file : DurableFiles.list(copy)) {
      String name = file.getFileName().toString();
      if (!name.endsWith(".sst") && !name.endsWith(".blob")) {
        DurableFiles.sync(file);
      }
    }
    DurableFiles.sync(copy);
  }

  /** Returns size and time of the newest snapshot, if there is one. */
  Optional<GroupMetrics.SnapshotStatus> snapshotStatus() {
    Optional<Path> newest = directory();
    try {
      return newest.isEmpty()
          ? Optional.empty()
          : Optional.of(
              new GroupMetrics.SnapshotStatus(
                  LogMetrics.size(newest.get()),
                  // CURRENT is written when a snapshot is taken or received. Tables can be older,
                  // because they are shared.
                  Files.getLastModifiedTime(newest.get().resolve("CURRENT")).toInstant()));
    } catch (IOException e) {
      return Optional.empty(); // Replaced by a newer one just now.
    }
  }

  /** Returns the size of the newest snapshot's files, in bytes. */
  long snapshotBytes() {
    return directory().map(LogMetrics::size).orElse(0L);
  }

  /** Returns the size of the log's files, in bytes. */
  long logBytes() {
    Path directory = root;
    return directory == null ? 0 : LogMetrics.size(directory.resolve("current"));
  }

  /** Syncs the files of a received snapshot, before Ratis moves them into place. */
  void syncReceived() throws IOException {
    for (Path received : DurableFiles.list(received())) {
      DurableFiles.syncTree(received);
    }
  }

  /** Deletes the files of aborted snapshot transfers. */
  public void deleteAborted() {
    if (root == null) {
      return;
    }
    try {
      IncomingSnapshots.deleteAborted(received());
    } catch (NoSuchFileException e) {
      LOG.debug("the transfer was completed just now", e);
    } catch (IOException e) {
      LOG.warn(
          "cannot delete aborted snapshot transfers directory={} error=\"{}\"",
          received(),
          e.toString());
    }
  }

  /** Returns whether another node has read the newest snapshot recently. */
  boolean isBeingRead() {
    Snapshot newest = latest;
    return newest != null && newest.isBeingRead();
  }

  /** Returns the directory of the newest snapshot, if there is one. */
  public Optional<Path> directory() {
    return Optional.ofNullable(latest).map(snapshot -> snapshot.directory);
  }

  /** Returns the directory of the replica. */
  Path root() {
    Path directory = root;
    if (directory == null) {
      throw new IllegalStateException("storage is not initialized");
    }
    return directory;
  }

  /** Returns the first index of the log on disk; empty if there is no log. */
  Optional<Long> logStart() throws IOException {
    return DurableFiles.list(root().resolve("current")).stream()
        .map(file -> SEGMENT.matcher(file.getFileName().toString()))
        .filter(Matcher::matches)
        .map(name -> Long.valueOf(name.group(1)))
        .min(Comparator.naturalOrder());
  }

  @Override
  public @Nullable SnapshotInfo getLatestSnapshot() {
    return latest;
  }

  @Override
  public void format() {
    // Ratis clears the directories itself.
  }

  @Override
  public void cleanupOldSnapshots(SnapshotRetentionPolicy policy) throws IOException {
    deleteOlder();
  }

  /** Deletes all snapshots except the newest and those that a lagging node is reading. */
  void deleteOlder() throws IOException {
    List<Snapshot> unused;
    synchronized (older) {
      unused = older.stream().filter(snapshot -> !snapshot.isBeingRead()).toList();
      older.removeAll(unused);
    }
    for (Snapshot snapshot : unused) {
      DurableFiles.remove(snapshot.directory);
    }
  }

  @Override
  public File getSnapshotDir() {
    return snapshots().toFile();
  }

  @Override
  public File getTmpDir() {
    return received().toFile();
  }

  private Path snapshots() {
    return root().resolve("sm");
  }

  private Path next() {
    return root().resolve("sm.next");
  }

  private Path received() {
    return root().resolve("tmp");
  }

  private static boolean isComplete(Path directory) throws IOException {
    Path current = directory.resolve("CURRENT");
    if (!Files.isRegularFile(current)) {
      return false;
    }
    // readString would throw an exception that does not report the damage.
    String manifest = new String(Files.readAllBytes(current), US_ASCII).strip();
    return Pattern.matches("MANIFEST-\\d+", manifest)
        && Files.isRegularFile(directory.resolve(manifest));
  }

  private static Snapshot read(Path directory, TermIndex at) throws IOException {
    List<FileInfo> files = new ArrayList<>();
    for (Path file : DurableFiles.list(directory)) {
      // Ratis adds a digest file for each file that it receives.
      if (!file.getFileName().toString().endsWith(".md5")) {
        files.add(withoutDigest(file));
      }
    }
    return new Snapshot(directory, files, at);
  }

  /** Returns a file without a digest. Ratis then computes the digest while it sends the file. */
  private static FileInfo withoutDigest(Path file) {
    return new FileInfo(file, null);
  }
}
