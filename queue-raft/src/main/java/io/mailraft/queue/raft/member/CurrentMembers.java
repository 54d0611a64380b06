package io.mailraft.queue.raft.member;

import com.google.protobuf.ByteString;
import io.mailraft.config.value.HostPort;
import io.mailraft.queue.raft.ApplyException;
import io.mailraft.queue.raft.RaftHostSettings;
import io.mailraft.queue.store.CorruptStoreException;
import io.mailraft.runtime.file.DurableFiles;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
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
import java.util.zip.CRC32C;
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
 */
public final class CurrentMembers implements AutoCloseable {
  public static final String NAME = "nodes";

  private static final Logger LOG = LoggerFactory.getLogger(CurrentMembers.class);

  private final Path file;
  private final List<Consumer<MemberList>> listeners = new CopyOnWriteArrayList<>();
  private final ExecutorService thread =
      Executors.newSingleThreadExecutor(Thread.ofVirtual().name("members").factory());
  private volatile MemberList list;

  private CurrentMembers(Path file, MemberList list) {
    this.file = file;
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
    if (stored.isPresent()) {
      return new CurrentMembers(
          file, stored.get().version() > 0 ? stored.get() : first.with(stored.get().placement()));
    }
    // Without the file, the cluster has started with a replica of each shard on each node.
    return new CurrentMembers(
        file, StorageMembership.hasGroups(directory) ? first.everywhere() : first);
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
    MemberList stored = recover(from, MemberList.NONE).list();
    if (isStored(stored)) {
      write(to.resolve(NAME), stored);
    }
  }

  private static boolean isStored(MemberList members) {
    return members.version() > 0 || !members.placement().shards().isEmpty();
  }

  /**
   * Writes the placement of a new cluster to the file. Call this method before a group is opened.
   */
  public void saveFirst() throws IOException {
    MemberList first = list;
    if (first.version() == 0 && isStored(first) && !Files.exists(file)) {
      write(file, first);
    }
  }

  /** Uses the nodes of the settings until the control group has another list. */
  public static CurrentMembers of(RaftHostSettings settings) {
    return new CurrentMembers(settings.directory().resolve(NAME), MemberList.of(settings.peers()));
  }

  private static Optional<MemberList> read(Path file) throws IOException {
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    byte[] bytes = DurableFiles.read(file);
    if (bytes.length > Integer.BYTES) {
      ByteString value = ByteString.copyFrom(bytes, Integer.BYTES, bytes.length - Integer.BYTES);
      if (ByteBuffer.wrap(bytes).getInt() == checksum(value)) {
        return Optional.of(MemberList.parse(value));
      }
    }
    throw new CorruptStoreException(file, "wrong checksum");
  }

  private static int checksum(ByteString value) {
    CRC32C crc = new CRC32C();
    crc.update(value.asReadOnlyByteBuffer());
    return (int) crc.getValue();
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
    list = next;
    run(
        () -> {
          try {
            write(file, next);
          } catch (IOException e) {
            throw new UncheckedIOException("cannot write " + file, e);
          }
          listeners.forEach(listener -> listener.accept(next));
        });
  }

  /**
   * Adds a listener for changes. Calls it soon with the current list, then with each newer one, on
   * one thread.
   */
  public void onChange(Consumer<MemberList> listener) {
    run(
        () -> {
          listeners.add(listener);
          listener.accept(list);
        });
  }

  /** Waits until the newest known list is on disk. Listeners must not call this method. */
  public void save() throws IOException {
    try {
      thread
          .submit(
              () -> {
                write(file, list);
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
    ByteString value = next.stored().toByteString();
    ByteBuffer content = ByteBuffer.allocate(Integer.BYTES + value.size());
    content.putInt(checksum(value));
    value.copyTo(content);
    DurableFiles.replace(file, content.flip());
  }

  @Override
  public void close() {
    thread.shutdown();
  }
}
