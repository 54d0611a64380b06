package io.mailraft.queue.recovery;

import io.mailraft.queue.control.ClusterDocument;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.control.DocumentHistory;
import io.mailraft.queue.model.QueueSettings;
import io.mailraft.queue.replica.NodeReplicas;
import io.mailraft.queue.replica.ShardFactory;
import io.mailraft.queue.shard.Shard;
import io.mailraft.queue.shard.row.DeliveryCounts;
import io.mailraft.replication.raft.GroupSpec;
import io.mailraft.replication.raft.host.RaftHost;
import io.mailraft.replication.raft.host.SalvagedReplica;
import io.mailraft.replication.raft.member.CurrentMembers;
import io.mailraft.replication.raft.member.MemberList;
import io.mailraft.replication.raft.member.StorageMembership;
import io.mailraft.replication.raft.member.StorageReplacement;
import io.mailraft.runtime.task.PeriodicTasks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Queue of a stopped node. */
public final class StoppedQueue {
  private static final Logger LOG = LoggerFactory.getLogger(StoppedQueue.class);
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  private StoppedQueue() {}

  /**
   * Checks that this build can read the queue in a data directory. Changes no file.
   *
   * @throws IOException if a build with other formats has written it
   */
  public static void checkBaseline(Path dataDirectory) throws IOException {
    StorageMembership.checkBaseline(NodeReplicas.directory(dataDirectory));
  }

  /** Returns whether a node has stored a queue in a data directory. Changes no file. */
  public static boolean exists(Path dataDirectory) {
    return StorageReplacement.hasStorage(NodeReplicas.directory(dataDirectory));
  }

  /** Returns the directory of the queue; empty if the node was never started. */
  public static Optional<Path> directory(QueueSettings settings) {
    return Optional.of(NodeReplicas.directory(settings)).filter(Files::exists);
  }

  /** Returns whether the other nodes have removed this node, so that its data is not needed. */
  public static boolean isRemoved(QueueSettings settings) throws IOException {
    return members(settings).isRemoved(settings.node().id());
  }

  /** Returns the members with which the node would start. Changes no file. */
  public static MemberList members(QueueSettings settings) throws IOException {
    try (CurrentMembers members =
        CurrentMembers.open(
            NodeReplicas.directory(settings), NodeReplicas.firstMembers(settings))) {
      return members.list();
    }
  }

  /** Returns the number of shards with which the node would start. Changes no file. */
  public static int shards(QueueSettings settings) throws IOException {
    return NodeReplicas.shards(settings, members(settings));
  }

  /**
   * Returns the readable versions of the cluster document, oldest first. Changes no file of the
   * node.
   */
  public static List<ClusterDocument> documents(QueueSettings settings) throws IOException {
    MemberList members = members(settings);
    Optional<Path> control =
        SalvagedReplica.find(
            NodeReplicas.directory(settings), settings.cluster().name(), "control", members);
    if (control.isEmpty()) {
      return List.of();
    }
    try (SalvagedReplica replica =
        new SalvagedReplica(
            control.get(),
            ShardFactory.group(new ControlStateMachine()),
            members,
            problem -> LOG.debug("cannot read the control group: {}", problem))) {
      return new DocumentHistory(replica.read()).all();
    }
  }

  /**
   * Returns the number of open deliveries of a node that is the only one of its cluster. Opens the
   * queue for some seconds, and delivers nothing. No process may use the data directory.
   *
   * @throws IOException if there are other nodes, or the data or the Raft port of the node cannot
   *     be used
   */
  public static long openDeliveries(QueueSettings settings, InstantSource clock)
      throws IOException, InterruptedException {
    ControlStateMachine control = new ControlStateMachine();
    CurrentMembers members = NodeReplicas.members(settings);
    ShardFactory factory = ShardFactory.ofIdleNode(settings, clock, control);
    List<Shard> shards =
        IntStream.range(0, NodeReplicas.shards(settings, members.list()))
            .mapToObj(factory::create)
            .toList();
    List<GroupSpec> groups = NodeReplicas.specs(control, shards);
    if (members.list().present().size() > 1) {
      members.close();
      throw new IOException(
          NodeReplicas.directory(settings)
              + " belongs to a cluster of several nodes; run \"mailraft node remove\" there first, or"
              + " move it away");
    }
    long end = System.nanoTime() + TIMEOUT.toNanos();
    try (RaftHost host =
        new RaftHost(
            NodeReplicas.hostSettings(settings, members, clock),
            members,
            groups,
            port -> port,
            new PeriodicTasks())) {
      shards.forEach(shard -> shard.bind(host.group("shard-" + shard.number())));
      host.start();
      for (GroupSpec group : groups) {
        // The end of the log is applied only after the node has elected itself.
        while (!host.group(group.name()).leading()) {
          if (System.nanoTime() - end >= 0) {
            throw new IOException("the queue of this node could not be opened within " + TIMEOUT);
          }
          TimeUnit.MILLISECONDS.sleep(50); // Polling is good enough for a command that runs once.
        }
      }
      long deliveries =
          shards.stream()
              .flatMap(shard -> shard.zones().values().stream())
              .mapToLong(DeliveryCounts::total)
              .sum();
      // Before the databases, so that their tasks do not report them as closed.
      shards.forEach(Shard::close);
      return deliveries;
    }
  }
}
