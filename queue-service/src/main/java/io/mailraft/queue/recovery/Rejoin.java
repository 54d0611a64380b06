package io.mailraft.queue.recovery;

import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.model.QueueSettings;
import io.mailraft.queue.replica.NodeReplicas;
import io.mailraft.queue.replica.ShardFactory;
import io.mailraft.replication.raft.host.RaftRejoin;
import io.mailraft.replication.raft.member.CurrentMembers;
import io.mailraft.replication.raft.member.StorageRegistration;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Recovery of a node whose replicas are lost or damaged. The node keeps its identity, gets empty
 * replicas, and copies their content from the other nodes.
 *
 * <p>The high-water mark of message ids and the outcome journal are kept. Message ids therefore
 * continue after that mark, and unconfirmed outcomes are still reported.
 *
 * <p>A rejoin is a command of its own, because the node must not vote meanwhile, and Ratis cannot
 * change the election settings of a running server.
 */
public final class Rejoin {
  /** Longest wait for the other nodes, for example until a container has its network. */
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(10);

  private Rejoin() {}

  /**
   * Returns whether the node has no replicas although it had some before, as the other nodes know.
   * The first start of a cluster waits some seconds here, because no other node answers.
   */
  public static boolean isNeeded(QueueSettings settings, InstantSource clock)
      throws IOException, InterruptedException {
    try (CurrentMembers members = members(settings)) {
      members.checkMember(settings.node().id());
      return RaftRejoin.isNeeded(
          NodeReplicas.hostSettings(settings, members, clock), members, ANSWER_TIMEOUT);
    }
  }

  /**
   * Moves this node's replicas to another directory. No process may use the data directory.
   *
   * @return the new directory; empty if there were no replicas, or if an earlier call moved them
   * @throws IOException if the other nodes are no majority; nothing is moved then
   * @throws io.mailraft.replication.raft.member.RemovedNodeException if this node has left the
   *     cluster
   */
  public static Optional<Path> moveAside(QueueSettings settings) throws IOException {
    members(settings).checkMember(settings.node().id());
    List<String> nodes = nodes(settings);
    if (nodes.size() == 1) {
      throw new IOException(
          "cannot rejoin: this node is the only one of its cluster, so there is no copy of its"
              + " data; restore a backup");
    }
    if (nodes.size() == 2) {
      throw new IOException(
          "cannot rejoin: "
              + StorageRegistration.repairAdvice(settings.node().id(), nodes, Optional.empty()));
    }
    return RaftRejoin.moveAside(NodeReplicas.directory(settings));
  }

  /** Returns the names of the nodes of the cluster as last known to this node, sorted. */
  public static List<String> nodes(QueueSettings settings) throws IOException {
    return List.copyOf(members(settings).addresses().keySet());
  }

  private static CurrentMembers members(QueueSettings settings) throws IOException {
    return CurrentMembers.recover(
        NodeReplicas.directory(settings), NodeReplicas.firstMembers(settings));
  }

  /**
   * Copies the replicas from the other nodes. The node can be started after this method returns.
   *
   * @param progress receives lines of text for the operator about the progress
   * @throws IOException if this node cannot use its disk or its address
   */
  public static void catchUp(QueueSettings settings, InstantSource clock, Consumer<String> progress)
      throws IOException, InterruptedException {
    ControlStateMachine control = new ControlStateMachine();
    ShardFactory shards = ShardFactory.ofIdleNode(settings, clock, control);
    CurrentMembers members = members(settings);
    RaftRejoin.catchUp(
        NodeReplicas.hostSettings(settings, members, clock),
        members,
        ShardFactory.group(control),
        names ->
            names.stream()
                .map(name -> ShardFactory.group(shards.create(ShardFactory.number(name))))
                .toList(),
        progress);
  }
}
