package io.mailraft.queue.cluster;

import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.CurrentSettings;
import io.mailraft.queue.control.Assignments;
import io.mailraft.queue.control.ClusterState;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.control.NodeDrain;
import io.mailraft.queue.control.NodeDrains;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.queue.health.HealthReports;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.replication.raft.member.Member;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiPredicate;

/**
 * Drains of nodes. A draining node gets no new claims and leads no group, but still stores mail and
 * accepts it from clients. The drain is replicated and survives restarts (I10). Thread-safe.
 * Changes block until they are committed and this node has applied them.
 *
 * <p>The node keeps accepting mail because clients with a fixed server would fail otherwise.
 */
public final class Drains {
  private final KeyValueStore entries;
  private final ControlStateMachine stateMachine;
  private final CurrentSettings document;
  private final HealthReports health;
  private final InstantSource clock;

  /**
   * @param document returns the current cluster document; empty until this node has read one
   */
  public Drains(
      KeyValueStore entries,
      ControlStateMachine stateMachine,
      CurrentSettings document,
      HealthReports health,
      InstantSource clock) {
    this.entries = entries;
    this.stateMachine = stateMachine;
    this.document = document;
    this.health = health;
    this.clock = clock;
  }

  /**
   * Drains a node.
   *
   * @param untilRestart whether the drain ends when the node starts again
   * @param force also drain the last node that delivers for a zone
   * @return false if the node already drains; its drain is unchanged then
   * @throws QueueException if the node is unknown, if mail of a zone would wait, or if the result
   *     is unknown after the timeout
   */
  public boolean drain(
      String node, String author, String reason, boolean untilRestart, boolean force)
      throws QueueException {
    NodeRecord target = known(node);
    NodeDrain drain =
        new NodeDrain(author, reason, clock.millis(), untilRestart ? target.incarnation() : 0);
    return entries
        .update(
            NodeDrains.NAMESPACE,
            NodeDrains.KEY,
            current -> {
              NodeDrains before = current.orElse(NodeDrains.NONE);
              ClusterState state = stateMachine.current().with(before);
              if (state.drains().containsKey(node)) {
                return current;
              }
              Optional<String> refusal =
                  force ? Optional.empty() : refusal(state, before, node, drain);
              if (refusal.isPresent()) {
                throw new QueueException(Reason.INVALID, refusal.get());
              }
              return Optional.of(before.with(node, drain));
            })
        .changed();
  }

  /**
   * Ends the drain of a node.
   *
   * @return false if the node did not drain
   * @throws QueueException if the node is unknown or being removed, or the result is unknown after
   *     the timeout
   */
  public boolean end(String node) throws QueueException {
    ClusterState state = stateMachine.current();
    boolean drained = state.drains().containsKey(known(node).name());
    if (state.members().names(Member.State.REMOVING).contains(node)) {
      throw new QueueException(
          Reason.INVALID,
          "node " + node + " is being removed from the cluster, so it cannot deliver again");
    }
    var _ =
        entries.update(
            NodeDrains.NAMESPACE,
            NodeDrains.KEY,
            current -> current.map(all -> all.without(node)).filter(rest -> !rest.all().isEmpty()));
    return drained;
  }

  private NodeRecord known(String node) throws QueueException {
    ClusterState state = stateMachine.current();
    return state
        .node(node)
        .orElseThrow(() ->
            new QueueException(
                Reason.UNKNOWN,
                "unknown node "
                    + node
                    + "; the nodes are "
                    + String.join(", ", new TreeSet<>(state.nodes().keySet()))));
  }

  /** Returns why mail would wait if a node did not deliver; empty if it would not. */
  Optional<String> refusal(String node) {
    NodeDrains before = entries.value(NodeDrains.NAMESPACE, NodeDrains.KEY).orElse(NodeDrains.NONE);
    return refusal(stateMachine.current().with(before), before, node, new NodeDrain("", "", 0, 0));
  }

  private Optional<String> refusal(
      ClusterState state, NodeDrains before, String node, NodeDrain drain) {
    Optional<ClusterDocumentSettings> settings = document.get();
    if (settings.isEmpty()) {
      return Optional.of("this node has not read the cluster document yet; try again");
    }
    Assignments now = Assignments.of(state, settings.get());
    Assignments after = Assignments.of(state.with(before.with(node, drain)), settings.get());
    Optional<String> unserved = lostZones(now, after, (_, _) -> true);
    if (unserved.isPresent()) {
      return Optional.of(
          "no other live node delivers for "
              + unserved.get()
              + ", so this mail would wait; start another node that owns an address of the zone,"
              + " or use --force");
    }
    return lostZones(
            now, after, (other, zone) -> health.unreachedZones(other, Set.of(zone)).isEmpty())
        .map(zones ->
            "the other nodes that deliver for "
                + zones
                + " are sick, so this mail would wait; see \"mailraft status\", or use --force");
  }

  /**
   * Returns a text like "zones bulk, codes" for the zones that a change leaves without a usable
   * node; empty if it leaves no such zone.
   *
   * @param isUsable tests the name of a node and the name of a zone
   */
  private static Optional<String> lostZones(
      Assignments before, Assignments after, BiPredicate<String, String> isUsable) {
    BiPredicate<Assignments, String> isServed =
        (assignments, zone) ->
            assignments.zones().getOrDefault(zone, List.of()).stream()
                .anyMatch(share -> isUsable.test(share.node(), zone));
    List<String> zones =
        before.zones().keySet().stream()
            .filter(zone -> isServed.test(before, zone) && !isServed.test(after, zone))
            .sorted()
            .toList();
    return zones.isEmpty()
        ? Optional.empty()
        : Optional.of((zones.size() == 1 ? "zone " : "zones ") + String.join(", ", zones));
  }
}
