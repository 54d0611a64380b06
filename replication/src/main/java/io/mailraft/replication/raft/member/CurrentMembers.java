package io.mailraft.replication.raft.member;

import io.mailraft.config.value.HostPort;
import io.mailraft.replication.raft.ApplyException;
import io.mailraft.replication.raft.RaftHostSettings;
import io.mailraft.replication.store.CorruptStoreException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Members of the cluster as known to this node. Thread-safe.
 *
 * <p>The members come from the settings until they are changed for the first time. From then on the
 * control group stores them. This class keeps the newest known list in the file {@value #NAME},
 * because a node must know the other nodes before it can open its groups. An old list in the file
 * does no harm: the other nodes send the current one.
 *
 * <p>If a new cluster has more nodes than replicas of a shard, the file is written before the first
 * start. Its version is 0: the addresses come from the settings, and only the placement counts. So
 * a changed setting has no effect on existing replicas.
 *
 * <p>Nodes with new addresses must find each other before the control group can store anything. So
 * the file {@value #MOVED} has the addresses that the operator or the moved nodes have named.
 */
public final class CurrentMembers implements AutoCloseable {
  public static final String NAME = "nodes";
  private static final String MOVED = "addresses";

  private static final Logger LOG = LoggerFactory.getLogger(CurrentMembers.class);

  private final Path file;
  private final List<Consumer<MemberList>> listeners = new CopyOnWriteArrayList<>();
  private final ExecutorService thread =
      Executors.newSingleThreadExecutor(Thread.ofVirtual().name("members").factory());
  private volatile MemberList replicated;
  private volatile MemberList moved = MemberList.NONE;

  /** The replicated list with the addresses of the moved nodes. */
  private volatile MemberList list;

  private CurrentMembers(Path file, MemberList list) {
    this.file = file;
    this.replicated = list;
    this.list = list;
  }

  /**
   * Reads the stored members.
   *
   * @param directory directory of the logs and databases; may be missing
   * @param first members of a new cluster according to the settings, which are used if no list is
   *     stored
   * @throws CorruptStoreException if the file is damaged
   */
  public static CurrentMembers open(Path directory, MemberList first) throws IOException {
    Path file = directory.resolve(NAME);
    Optional<MemberList> stored = read(file);
    // Without the file, the cluster has started with a replica of each shard on each node.
    MemberList initial = StorageMembership.hasGroups(directory) ? first.everywhere() : first;
    CurrentMembers members =
        new CurrentMembers(
            file,
            stored
                .map(found -> found.version() > 0 ? found : first.with(found.placement()))
                .orElse(initial));
    members.moved = read(directory.resolve(MOVED)).orElse(MemberList.NONE);
    members.list = members.withMoves(members.replicated);
    return members;
  }

  /**
   * Reads the stored members to repair a node. If the file is damaged, the nodes of the settings
   * are used, and the other nodes send the current list.
   */
  public static CurrentMembers recover(Path directory, MemberList first) throws IOException {
    try {
      return open(directory, first);
    } catch (CorruptStoreException | ApplyException damaged) {
      LOG.warn("cannot read the members of the cluster, using cluster.peers", damaged);
      return new CurrentMembers(directory.resolve(NAME), first);
    }
  }

  /** Copies the stored members to another directory, unless they are missing or damaged. */
  public static void copy(Path from, Path to) throws IOException {
    CurrentMembers members = recover(from, MemberList.NONE);
    if (isStored(members.replicated)) {
      write(to.resolve(NAME), members.replicated);
    }
    if (isStored(members.moved)) {
      write(to.resolve(MOVED), members.moved);
    }
  }

  private static boolean isStored(MemberList members) {
    return members.version() > 0 || !members.placement().shards().isEmpty();
  }

  /**
   * Writes the placement of a new cluster to the file. Call this method before a group is opened.
   */
  public void saveFirst() throws IOException {
    MemberList first = replicated;
    if (first.version() == 0 && isStored(first) && !Files.exists(file)) {
      write(file, first);
    }
  }

  /** Uses the nodes of the settings until the control group has another list. */
  public static CurrentMembers of(RaftHostSettings settings) {
    return new CurrentMembers(settings.directory().resolve(NAME), MemberList.of(settings.peers()));
  }

  private static Optional<MemberList> read(Path file) throws IOException {
    return ChecksumFile.read(file).map(MemberList::parse);
  }

  /**
   * Checks that this node may start.
   *
   * @throws RemovedNodeException if the node was removed from the cluster
   */
  public void checkMember(String node) {
    if (list.isRemoved(node)) {
      throw new RemovedNodeException(node);
    }
  }

  /** Returns the newest known list. */
  public MemberList list() {
    return list;
  }

  /** Returns the Raft addresses of the nodes that belong to the cluster, sorted by name. */
  public Map<String, HostPort> addresses() {
    return list.addresses();
  }

  /**
   * Takes over a list of the control group, or of another node, if it is newer. Does not block. The
   * file and the listeners follow later.
   */
  public synchronized void update(MemberList next) {
    if (next.version() <= list.version()) {
      return;
    }
    replicated = next;
    publish(file, next);
  }

  private void publish(Path changedFile, MemberList content) {
    MemberList next = withMoves(replicated);
    list = next;
    run(() -> {
      try {
        write(changedFile, content);
      } catch (IOException e) {
        throw new UncheckedIOException("cannot write " + changedFile, e);
      }
      listeners.forEach(listener -> listener.accept(next));
    });
  }

  /** Returns the newest known list, without the addresses that the control group lacks. */
  public MemberList replicated() {
    return replicated;
  }

  /** Returns a list with the addresses of the moved nodes. */
  public MemberList withMoves(MemberList other) {
    return other.withAddressesOf(moved);
  }

  /**
   * Sets new addresses on a stopped node. On return they are on disk. The address of another node
   * is used only until that node names its own, so a mistake does not spread.
   *
   * @param addresses addresses by the name of a member
   */
  public synchronized void move(String self, Map<String, HostPort> addresses, long nowMillis)
      throws IOException {
    for (Member member : list.present()) {
      HostPort next = addresses.get(member.name());
      if (next != null) {
        moved =
            moved.with(
                member.name().equals(self)
                    ? member.movedTo(next, nowMillis)
                    : member.expectedAt(next));
      }
    }
    write(file.resolveSibling(MOVED), moved);
    list = withMoves(replicated);
  }

  /** Takes over the address that an authenticated node names as its own. Does not block. */
  synchronized void onAnnounced(Member node) {
    // Without any move, the settings of each node decide.
    boolean hasMoved = node.moves() > 0 || moved.member(node.name()).isPresent();
    if (hasMoved
        && list.member(node.name())
            .filter(known -> !known.withAddressOf(node).equals(known))
            .isPresent()) {
      moved = moved.with(node);
      publish(file.resolveSibling(MOVED), moved);
    }
  }

  /**
   * Adds a listener for changes. Calls it soon with the current list, then with each newer one, on
   * one thread.
   */
  public void onChange(Consumer<MemberList> listener) {
    run(() -> {
      listeners.add(listener);
      listener.accept(list);
    });
  }

  /** Waits until the newest known list is on disk. Listeners must not call this method. */
  public void save() throws IOException {
    try {
      thread
          .submit(() -> {
            if (isStored(replicated)) {
              write(file, replicated);
            }
            return file;
          })
          .get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while writing " + file);
    } catch (ExecutionException e) {
      throw new IOException("cannot write " + file + ": " + e.getCause(), e);
    }
  }

  private void run(Runnable task) {
    try {
      thread.execute(task);
    } catch (RejectedExecutionException e) {
      LOG.debug("node is closing, members not updated", e);
    }
  }

  /** Writes a list to the file. On return it is on disk. */
  public static void write(Path file, MemberList next) throws IOException {
    ChecksumFile.write(file, next.stored().toByteString());
  }

  @Override
  public void close() {
    thread.shutdown();
  }
}
