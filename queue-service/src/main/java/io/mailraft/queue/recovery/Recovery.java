package io.mailraft.queue.recovery;

import io.mailraft.api.log.EntryChange;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.WriteEntries;
import io.mailraft.config.value.HostPort;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.control.KeyValueTable;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.queue.control.SuspendedTargets;
import io.mailraft.queue.control.Suspension;
import io.mailraft.queue.control.SuspensionTarget;
import io.mailraft.queue.model.QueueSettings;
import io.mailraft.queue.replica.NodeReplicas;
import io.mailraft.queue.replica.ShardFactory;
import io.mailraft.queue.shard.Shard;
import io.mailraft.queue.shard.row.DeliveryCounts;
import io.mailraft.replication.raft.host.RaftRecovery;
import io.mailraft.replication.raft.member.CurrentMembers;
import io.mailraft.replication.raft.member.MemberList;
import io.mailraft.replication.raft.member.RemovedNodeException;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Continuation of a cluster by one stopped node, after the loss of a majority. The node becomes the
 * only member, with all entries of its logs, and the other nodes are removed.
 *
 * <p>{@link #open} prepares everything and changes nothing that a start would not change. {@link
 * #complete} puts the result in place. The mark of message ids and the outcome journal are kept, so
 * ids continue after it, and the node still reports deliveries that it completed.
 */
public final class Recovery implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Recovery.class);
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);

  private final String node;
  private final InstantSource clock;
  private final ControlStateMachine control;
  private final List<Shard> shards;
  private final MemberList members;
  private final RaftRecovery storage;

  private Recovery(
      String node,
      InstantSource clock,
      ControlStateMachine control,
      List<Shard> shards,
      MemberList members,
      RaftRecovery storage) {
    this.node = node;
    this.clock = clock;
    this.control = control;
    this.shards = shards;
    this.members = members;
    this.storage = storage;
  }

  /**
   * Last entry in the log of a group.
   *
   * @param time time of the leader when it wrote the entry; empty if there is none
   */
  public record NewestEntry(String group, Optional<Instant> time, long term, long index) {}

  /**
   * Reads the data of this node. No process may use the data directory.
   *
   * @throws RemovedNodeException if this node was removed from the cluster
   * @throws IOException if its data is incomplete, or a file cannot be read or written
   */
  public static Recovery open(QueueSettings settings, InstantSource clock) throws IOException {
    ControlStateMachine control = new ControlStateMachine();
    ShardFactory factory = ShardFactory.ofIdleNode(settings, clock, control);
    String node = settings.node().id();
    try (CurrentMembers known = NodeReplicas.members(settings)) {
      List<Shard> shards =
          IntStream.range(0, NodeReplicas.shards(settings, known.list()))
              .mapToObj(factory::create)
              .toList();
      RaftRecovery storage =
          RaftRecovery.open(
              NodeReplicas.hostSettings(settings, known, clock),
              NodeReplicas.specs(control, shards),
              known.list());
      MemberList stored = control.current().members();
      Recovery recovery =
          new Recovery(
              node,
              clock,
              control,
              shards,
              stored.version() > known.list().version() ? known.withMoves(stored) : known.list(),
              storage);
      boolean usable = false;
      try {
        recovery.check();
        usable = true;
        return recovery;
      } finally {
        if (!usable) {
          recovery.close();
        }
      }
    }
  }

  private void check() throws IOException {
    if (members.isRemoved(node)) {
      throw new RemovedNodeException(node);
    }
    for (NewestEntry entry : newestEntries()) {
      if (entry.index() < 0) {
        throw new IOException("node " + node + " has not copied any data of " + entry.group());
      }
    }
  }

  /** Returns the addresses of the other members by name, sorted; none after a recovery. */
  public Map<String, HostPort> others() {
    Map<String, HostPort> others = new TreeMap<>(members.addresses());
    others.remove(node);
    return others;
  }

  /**
   * Returns the other members whose Raft port accepts connections, sorted. Blocks for up to {@link
   * #CONNECT_TIMEOUT}.
   */
  public Set<String> runningNodes() {
    Set<String> running = new ConcurrentSkipListSet<>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      others()
          .forEach((name, address) ->
              threads.execute(() -> {
                try (Socket socket = new Socket()) {
                  socket.connect(address.toSocketAddress(), (int) CONNECT_TIMEOUT.toMillis());
                  running.add(name);
                } catch (IOException e) {
                  LOG.debug("node does not answer node={}", name, e);
                }
              }));
    }
    return running;
  }

  /** Returns the last entry of each group, the control group first. */
  public List<NewestEntry> newestEntries() {
    List<NewestEntry> newest = new ArrayList<>();
    storage
        .ends()
        .forEach((group, end) ->
            newest.add(
                new NewestEntry(
                    group,
                    Optional.of(end.stampMillis())
                        .filter(millis -> millis > 0)
                        .map(Instant::ofEpochMilli),
                    end.term(),
                    end.index())));
    return newest;
  }

  /** Returns the shards whose mail is lost, because this node has no replica of them, sorted. */
  public Set<String> lostShards() {
    return storage.lost();
  }

  /** Returns the number of deliveries that have not reached a final state. */
  public long openDeliveries() {
    return shards.stream()
        .flatMap(shard -> shard.zones().values().stream())
        .mapToLong(DeliveryCounts::total)
        .sum();
  }

  /**
   * Makes this node the only member of the cluster. It can be started after this method returns.
   *
   * @param suspend whether to suspend all zones with open deliveries
   * @param author operator who suspends them
   * @return directory with the previous data, which is not needed any more
   */
  public Path complete(boolean suspend, String author) throws IOException {
    MemberList next = members.continuedBy(node, clock.millis());
    int number = control.current().node(node).map(NodeRecord::number).orElse(-1);
    Map<String, List<Record>> last = new TreeMap<>();
    List<EntryChange> changes = new ArrayList<>();
    changes.add(ControlStateMachine.MEMBERS.put(ControlStateMachine.MEMBERS_KEY, next, 0));
    if (suspend) {
      zones().stream()
          .filter(zone -> !control.current().targets().zones().contains(zone))
          .forEach(zone -> changes.add(suspension(zone, author)));
    }
    last.put("control", List.of(write(changes)));
    long index = RaftRecovery.nextIndex(newestEntries().getFirst().index(), members);
    for (Shard shard : shards) {
      String group = "shard-" + shard.number();
      last.put(
          group,
          lostShards().contains(group)
              ? List.of(Shard.eventsLostBefore(index))
              : shard.endLeases(number));
    }
    return storage.complete(next, index, group -> last.getOrDefault(group, List.of()));
  }

  private Record write(List<EntryChange> changes) {
    WriteEntries.Builder write =
        WriteEntries.newBuilder().setToken(ThreadLocalRandom.current().nextLong());
    changes.forEach(
        change -> write.addChanges(KeyValueTable.overwriting(storage.view("control"), change)));
    return Record.newBuilder().setWriteEntries(write).build();
  }

  /** Returns the names of the zones with open deliveries. */
  public Collection<String> zones() {
    Set<String> zones = new TreeSet<>();
    for (Shard shard : shards) {
      shard
          .zones()
          .forEach((zone, counts) -> {
            if (counts.total() > 0) {
              zones.add(zone);
            }
          });
    }
    return zones;
  }

  private EntryChange suspension(String zone, String author) {
    return SuspendedTargets.NAMESPACE.put(
        new SuspensionTarget(SuspensionTarget.Kind.ZONE, zone).key(),
        new Suspension(author, "recovery from the loss of a majority", clock.millis()),
        0);
  }

  /** Deletes everything that was prepared, unless it is in place. */
  @Override
  public void close() throws IOException {
    shards.forEach(Shard::close);
    storage.close();
  }
}
