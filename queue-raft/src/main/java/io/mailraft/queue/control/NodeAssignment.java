package io.mailraft.queue.control;

import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.receiver.ReceiverActions;
import java.util.Map;
import java.util.Set;
import java.util.function.ToIntBiFunction;
import java.util.stream.Collectors;

/**
 * Current settings of the cluster, and the assignment of this node.
 *
 * @param version version of the cluster document that {@code settings} contains
 * @param settings the parsed cluster document
 * @param assignments assignments of all nodes, once every node has applied them
 * @param connections number of connections that this node can use now, by zone
 * @param targets suspended zones, domains, sites, sources and accounts
 * @param actions automatic actions for receivers
 * @param part returns the current share of this node in a connection limit, by counter and limit
 * @param notUnderstood settings of the document that this version does not know, one problem per
 *     line; empty if there are none
 */
public record NodeAssignment(
    long version,
    ClusterDocumentSettings settings,
    Assignments assignments,
    Map<String, Integer> connections,
    SuspendedTargets targets,
    ReceiverActions actions,
    ToIntBiFunction<String, Integer> part,
    String notUnderstood) {

  /** Returns the zones that no live node can serve, except suspended ones. */
  public Set<String> unservedZones() {
    return assignments.zones().entrySet().stream()
        .filter(zone -> zone.getValue().isEmpty() && !targets.zones().contains(zone.getKey()))
        .map(Map.Entry::getKey)
        .collect(Collectors.toSet());
  }
}
