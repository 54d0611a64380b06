package io.mailraft.replication.raft.member;

import com.google.protobuf.ByteString;
import io.mailraft.api.member.StorageMark;
import io.mailraft.api.member.StorageMarks;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Detector of old copies and clones of this node's storage (I1). Thread-safe.
 *
 * <p>The node writes a new mark at each start, and every few seconds. The other nodes get a mark
 * only after it is on disk, and keep the newest one. So if another node has a mark that this
 * storage lacks, the storage was set back, or another copy of it has run. Each mark names its
 * process, so a copy cannot catch up by running alone.
 *
 * <p>The lock is held while the file of the marks is written. Comparisons of marks do not take it.
 * A platform thread writes the marks, and waits only for the local disk.
 */
public final class StorageHistory {
  /** Time between two calls of {@link #review}. */
  public static final Duration INTERVAL = Duration.ofSeconds(1);

  static final int REVIEWS_PER_MARK = 5;

  /** Number of processes whose marks are kept. Older marks of other nodes prove nothing. */
  static final int PROCESSES_MAX = 32;

  private final String self;
  private final Path file;
  private final Consumer<String> onOutdated;
  private final Map<String, StorageMark> others = new ConcurrentHashMap<>();
  private volatile List<StorageMark> own = List.of();

  /** Marks of the other nodes from the file. They are older than each answer to this process. */
  private volatile Map<String, StorageMark> othersAtStart = Map.of();

  /** Whether another node has started since the last write. */
  private volatile boolean hasNewProcess;

  /** Nodes that have a mark which this storage lacks. */
  private final Set<String> witnesses = ConcurrentHashMap.newKeySet();

  private volatile boolean isStarting = true;
  private volatile boolean hasMetOldCopy;
  private int reviews;
  private boolean isOpen;

  /**
   * @param directory directory of the logs and databases
   * @param onOutdated gets the name of a node that knows a later state of this storage; must not
   *     block
   */
  public StorageHistory(String self, Path directory, Consumer<String> onOutdated) {
    this.self = self;
    this.file = directory.resolve("marks");
    this.onOutdated = onOutdated;
  }

  /** Reads the marks, and writes the first one of this process. */
  public synchronized void open(long storage) throws IOException {
    StorageMarks stored = StorageMarks.parseFrom(ChecksumFile.read(file).orElse(ByteString.EMPTY));
    othersAtStart = stored.getOthersMap();
    others.putAll(othersAtStart);
    List<StorageMark> next = new ArrayList<>(stored.getOwnList());
    next.add(
        StorageMark.newBuilder()
            .setStorage(storage)
            .setProcess(new SecureRandom().nextLong())
            .setCount(next.isEmpty() ? 0 : next.getLast().getCount() + 1)
            .build());
    write(next.subList(Math.max(0, next.size() - PROCESSES_MAX), next.size()));
    isOpen = true;
  }

  /**
   * Writes a new mark if one is due. A node that knows no other writes none. Waits for the disk.
   */
  public synchronized void review() throws IOException {
    reviews++;
    isStarting = false;
    if (isOpen && !others.isEmpty() && (hasNewProcess || reviews >= REVIEWS_PER_MARK)) {
      List<StorageMark> next = new ArrayList<>(own);
      StorageMark last = next.removeLast();
      next.add(last.toBuilder().setCount(last.getCount() + 1).build());
      write(next);
    }
  }

  private void write(List<StorageMark> next) throws IOException {
    hasNewProcess = false;
    reviews = 0;
    ChecksumFile.write(file, marks(next).toByteString());
    own = List.copyOf(next);
  }

  /** Returns the marks for another node. Does not block. */
  public StorageMarks marks() {
    return marks(own);
  }

  /** Returns whether an old copy of another node was running when this node started. */
  public boolean hasMetOldCopy() {
    return hasMetOldCopy;
  }

  private StorageMarks marks(List<StorageMark> history) {
    return StorageMarks.newBuilder().addAllOwn(history).putAllOthers(others).build();
  }

  /**
   * Compares the marks of a calling node. They are not kept, because a clone can call from any
   * address. Does not block.
   *
   * @return false if the caller is an old copy or a clone
   */
  boolean onRequest(String node, StorageMarks marks) {
    boolean isCurrent = !lacks(marks.getOwnList(), others.get(node));
    if (isCurrent && knowsBetter(marks)) {
      onOutdated.accept(node);
    }
    return isCurrent;
  }

  /**
   * Compares and keeps the marks of the node that answers at the address of a member. Answers can
   * arrive in any order, so one that lacks the mark of another answer proves no old copy. Does not
   * block.
   */
  public void onAnswer(String node, StorageMarks marks) {
    // Before the file is read, it can have a later mark.
    if (own.isEmpty() || node.equals(self) || marks.getOwnCount() == 0) {
      return;
    }
    checkOwn(node, marks);
    StorageMark newest = marks.getOwnList().getLast();
    StorageMark before = others.get(node);
    if (isStarting && lacks(marks.getOwnList(), othersAtStart.get(node))) {
      hasMetOldCopy = true;
    }
    StorageMark kept =
        others.merge(node, newest, (known, _) -> lacks(marks.getOwnList(), known) ? known : newest);
    if (before == null || before.getProcess() != kept.getProcess()) {
      hasNewProcess = true;
    }
  }

  /**
   * Copies of a whole cluster that have run elsewhere contradict the originals, and the originals
   * contradict them. One such node must not stop the running ones.
   */
  private void checkOwn(String node, StorageMarks marks) {
    if (!knowsBetter(marks)) {
      witnesses.remove(node);
      return;
    }
    witnesses.add(node);
    if (isStarting
        || !lacks(marks.getOwnList(), others.get(node))
        || witnesses.size() > (others.size() + 1) / 2) {
      onOutdated.accept(node);
    }
  }

  private boolean knowsBetter(StorageMarks marks) {
    return lacks(own, marks.getOthersMap().get(self));
  }

  private static boolean lacks(List<StorageMark> history, @Nullable StorageMark known) {
    if (known == null
        || history.isEmpty()
        || history.getLast().getStorage() != known.getStorage()) {
      return false;
    }
    boolean isForgotten =
        history.size() == PROCESSES_MAX && known.getCount() < history.getFirst().getCount();
    return !isForgotten
        && history.stream()
            .noneMatch(mark ->
                mark.getProcess() == known.getProcess() && mark.getCount() >= known.getCount());
  }

  /** Saves the marks of the other nodes. Nothing is written afterwards. */
  public synchronized void close() throws IOException {
    if (isOpen) {
      isOpen = false;
      write(own);
    }
  }
}
