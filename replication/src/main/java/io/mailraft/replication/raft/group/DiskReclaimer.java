package io.mailraft.replication.raft.group;

import io.mailraft.replication.store.StoreException;
import java.io.IOException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the number of files of a group's database, and frees disk space that a drained queue no
 * longer needs.
 *
 * <p>This must happen even if the log is too short for a snapshot. If a full disk stops the intake
 * of mail, nothing else would free the space.
 *
 * <p>Small files are merged every minute, so that a new snapshot links few files.
 *
 * <p>Deleted rows need three steps. A flush writes the deletions to disk. Then tables with many
 * deletions are rewritten. Last, the newest snapshot is replaced if it holds much that the database
 * no longer contains, because it shares old files with the database. The last step comes a minute
 * after the others, or when they are done.
 *
 * <p>On a nearly full disk, all steps run at once, and the snapshot also serves to delete the log.
 */
final class DiskReclaimer {
  /** Minutes between two rounds. The flush comes a minute before the snapshot. */
  static final int ROUND_MINUTES = 5;

  /** A snapshot is replaced only if that frees this many bytes... */
  static final long GAIN_BYTES_MIN = 64L << 20;

  /**
   * ... and at least one part in this many of its size. Each new snapshot makes a node that is down
   * fetch the whole state.
   */
  private static final int GAIN_DIVISOR = 4;

  /** Smallest gain on a nearly full disk: more than the log segments that always remain. */
  private static final long URGENT_GAIN_BYTES_MIN = 24L << 20;

  private static final Logger LOG = LoggerFactory.getLogger(DiskReclaimer.class);

  private final String group;
  private final GroupStateMachine machine;
  private final Runnable snapshot;
  private int minutes;
  private long flushedIndex = -1;
  private long mergedIndex = -1;

  /** Held while files are rewritten. */
  private final Object fileLock = new Object();

  /** Applied index at the last compaction for a nearly full disk. Guarded by the file lock. */
  private long urgentIndex = -1;

  private final AtomicInteger runningTasks = new AtomicInteger();
  private final AtomicBoolean reclaiming = new AtomicBoolean();
  private boolean snapshotChecked = true;

  /**
   * @param snapshot requests a snapshot, if the group can take one now
   */
  DiskReclaimer(String group, GroupStateMachine machine, Runnable snapshot) {
    this.group = group;
    this.machine = machine;
    this.snapshot = snapshot;
  }

  /** Called once a minute, on one thread. */
  void everyMinute() {
    GroupStorage storage = machine.getStateMachineStorage();
    deleteOlderSnapshots();
    minutes = (minutes + 1) % ROUND_MINUTES;
    long applied = machine.appliedIndex().applied().index();
    if (minutes == ROUND_MINUTES - 1
        && applied > flushedIndex
        && reclaiming.compareAndSet(false, true)) {
      flushedIndex = applied;
      startReclaiming(this::compact);
    } else {
      snapshotChecked &= minutes != 0;
      checkSnapshot(storage);
      if (applied > mergedIndex && runningTasks.get() == 0) {
        mergedIndex = applied;
        startThread(() -> machine.database().mergeSmallFiles());
      }
    }
  }

  /** Called every few seconds while the disk is nearly full. Does not block. */
  void onDiskNearlyFull() {
    if (reclaiming.compareAndSet(false, true)) {
      startReclaiming(this::reclaimAll);
    }
  }

  /** Starts to rewrite all files of the database. The result says whether that was possible. */
  Future<Boolean> eraseDeleted() {
    FutureTask<Boolean> task = new FutureTask<>(() -> machine.database().eraseDeleted());
    startThread(task);
    return task;
  }

  private void reclaimAll() {
    deleteOlderSnapshots();
    GroupStorage storage = machine.getStateMachineStorage();
    long usedBytes = storage.logBytes() + storage.snapshotBytes() + machine.database().fileBytes();
    // A flush that finds no space would stop the node.
    long spareBytes =
        storage.root().toFile().getUsableSpace() - machine.storeMemory().memtableBytes();
    if (usedBytes < URGENT_GAIN_BYTES_MIN || spareBytes < URGENT_GAIN_BYTES_MIN) {
      return;
    }
    long applied = machine.appliedIndex().applied().index();
    if (applied > urgentIndex) {
      urgentIndex = applied;
      compact();
    }
    long outdatedBytes = Math.max(0, storage.snapshotBytes() - machine.database().fileBytes());
    if (storage.logBytes() + outdatedBytes >= URGENT_GAIN_BYTES_MIN) {
      snapshot.run(); // Without entries after the last snapshot, Ratis takes no new one.
    }
  }

  private void deleteOlderSnapshots() {
    try {
      machine.getStateMachineStorage().deleteOlder();
    } catch (IOException e) {
      LOG.warn("cannot delete an old snapshot group={} error=\"{}\"", group, e.toString());
    }
  }

  private void startReclaiming(Runnable task) {
    startThread(() -> {
      try {
        task.run();
      } finally {
        reclaiming.set(false);
      }
    });
  }

  /**
   * The maintenance thread must not wait for the disk, and a virtual thread would block its
   * carrier.
   */
  private void startThread(Runnable task) {
    runningTasks.incrementAndGet();
    Thread.ofPlatform().daemon().name("reclaim-" + group).start(() -> run(task));
  }

  private void run(Runnable task) {
    synchronized (fileLock) {
      try {
        task.run();
      } catch (StoreException e) {
        // The database has already reported disk errors to the replica.
        LOG.debug("cannot rewrite database files group={}", group, e);
      } finally {
        runningTasks.decrementAndGet();
      }
    }
  }

  /** Checks the snapshot once in each round, after the compaction has ended. */
  private void checkSnapshot(GroupStorage storage) {
    if (!snapshotChecked && runningTasks.get() == 0) {
      snapshotChecked = true;
      long snapshotBytes = storage.snapshotBytes();
      long gain = snapshotBytes - machine.database().fileBytes();
      if (gain >= Math.max(GAIN_BYTES_MIN, snapshotBytes / GAIN_DIVISOR)) {
        LOG.info("snapshot due to free disk space group={} bytes={}", group, gain);
        snapshot.run();
      }
    }
  }

  private void compact() {
    machine.database().flush();
    machine.database().mergeSmallFiles();
    machine.database().compactTombstones();
  }
}
