package io.mailraft.queue.control;

import io.mailraft.config.receiver.ReceiverActions;
import io.mailraft.replication.raft.member.MemberList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * State of the control group, as applied by one replica. Immutable.
 *
 * @param index log index of the state
 * @param nodes every node that ever joined, by name
 * @param document the cluster document
 * @param targets suspended zones, domains, sites, sources and accounts
 * @param actions automatic actions for receivers
 * @param drains draining nodes by name
 * @param members members of the cluster; {@link MemberList#NONE} if they were never changed
 * @param former removed nodes. Their numbers are not used again, and their last claims can still
 *     have to be returned
 * @param turn number of the current turn. It selects the nodes that can use a limit that is too
 *     small for all nodes, and grows with the timestamps of the log
 * @param isRestoring whether a restore has begun and is incomplete
 */
public record ClusterState(
    long index,
    Map<String, NodeRecord> nodes,
    ClusterDocument document,
    SuspendedTargets targets,
    AutomaticActionState actions,
    Map<String, NodeDrain> drains,
    MemberList members,
    List<NodeRecord> former,
    long turn,
    boolean isRestoring) {

  /** Creates a state without automatic actions and draining nodes. */
  public ClusterState(
      long index,
      Map<String, NodeRecord> nodes,
      ClusterDocument document,
      SuspendedTargets targets,
      long turn) {
    this(
        index,
        nodes,
        document,
        targets,
        AutomaticActionState.NONE,
        Map.of(),
        MemberList.NONE,
        List.of(),
        turn,
        false);
  }

  /** Creates a state without suspensions. */
  public ClusterState(long index, Map<String, NodeRecord> nodes, ClusterDocument document) {
    this(index, nodes, document, SuspendedTargets.NONE, 0);
  }

  /** Returns whether the states differ only in the turn. */
  boolean differsOnlyInTurn(ClusterState other) {
    return turn != other.turn
        && nodes.equals(other.nodes)
        && document.equals(other.document)
        && targets == other.targets
        && actions.equals(other.actions)
        && drains.equals(other.drains)
        && members.equals(other.members)
        && former.equals(other.former)
        && isRestoring == other.isRestoring;
  }

  /** Returns the automatic actions that have an effect. No mail leaves a suspended zone (I10). */
  public ReceiverActions effectiveActions() {
    return actions.active().keeping(targets.zones());
  }

  /** Returns the same state with these draining nodes. */
  public ClusterState with(NodeDrains next) {
    return new ClusterState(
        index,
        nodes,
        document,
        targets,
        actions,
        next.active(nodes, members),
        members,
        former,
        turn,
        isRestoring);
  }

  /**
   * Returns the highest format level that every node supports, including nodes without a lease; 0
   * if there are no nodes.
   */
  public int level() {
    return nodes.values().stream().mapToInt(node -> node.addresses().getLevel()).min().orElse(0);
  }

  /** Returns all nodes that have a number: the present and the removed ones. */
  public Stream<NodeRecord> numbered() {
    return Stream.concat(nodes.values().stream(), former.stream());
  }

  /** Returns the names of the nodes with a valid lease. */
  public List<String> liveNames() {
    return nodes.values().stream().filter(NodeRecord::live).map(NodeRecord::name).toList();
  }

  /** Returns the node with a name; empty if it never joined. */
  public Optional<NodeRecord> node(String name) {
    return Optional.ofNullable(nodes.get(name));
  }
}
