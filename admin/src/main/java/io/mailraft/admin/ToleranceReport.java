package io.mailraft.admin;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;
import com.google.common.collect.Sets;
import io.mailraft.api.admin.FaultTolerance;
import io.mailraft.api.admin.GroupStatus;
import io.mailraft.api.admin.NodeStatus;
import io.mailraft.api.admin.StatusResponse;
import io.mailraft.api.admin.ZoneServer;
import io.mailraft.queue.health.FaultCause;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Further failures that a cluster survives, computed from its status. */
final class ToleranceReport {
  private static final Set<String> VOTING = Set.of("leader", "follower", "no leader", "leaving");

  /** Faults with which a node that answers cannot store mail. */
  private static final List<String> NOT_STORING =
      Stream.of(
              FaultCause.DISK_HUNG,
              FaultCause.DISK_FULL,
              FaultCause.STORAGE_FAILED,
              FaultCause.REPLICA_BEHIND)
          .map(FaultCause::label)
          .toList();

  private final StatusResponse status;

  /**
   * Nodes by rack, like {@code rack a}. A node without a rack has an entry like {@code node n1}.
   */
  private final Map<String, Set<String>> domains = new TreeMap<>();

  /** Nodes whose replica works, by group. */
  private final SetMultimap<String, String> working = HashMultimap.create();

  private ToleranceReport(StatusResponse status) {
    this.status = status;
    for (NodeStatus node : status.getNodesList()) {
      domains
          .computeIfAbsent(
              node.getRack().isEmpty() ? "node " + node.getName() : "rack " + node.getRack(),
              _ -> new HashSet<>())
          .add(node.getName());
      if (Collections.disjoint(node.getFaultsList(), NOT_STORING)) {
        node.getReplicasList().stream()
            .filter(replica -> VOTING.contains(replica.getState()))
            .forEach(replica -> working.put(replica.getGroup(), node.getName()));
      }
    }
  }

  /** Returns the tolerance for a status that has its nodes, groups and zones. */
  static FaultTolerance of(StatusResponse status) {
    return new ToleranceReport(status).report();
  }

  private FaultTolerance report() {
    int spare =
        status.getGroupsList().stream().mapToInt(group -> spare(group, Set.of())).min().orElse(-1);
    FaultTolerance.Builder report = FaultTolerance.newBuilder().setNodes(Math.max(-1, spare));
    if (spare < 0) {
      return report
          .setSummary(
              "Mail waits: too few working replicas of "
                  + String.join(", ", stoppedGroups(Set.of())))
          .build();
    }
    boolean survivesRacks =
        status.getNodesList().stream().anyMatch(node -> !node.getRack().isEmpty());
    for (Map.Entry<String, Set<String>> domain : domains.entrySet()) {
      List<String> stopped = new ArrayList<>(stoppedGroups(domain.getValue()));
      if (stopped.contains("control")) {
        stopped = new ArrayList<>(List.of("the whole cluster"));
      }
      stopped.addAll(
          zones(
              servers -> !servers.isEmpty() && domain.getValue().containsAll(servers),
              "all sources of zone "));
      survivesRacks &= stopped.isEmpty();
      // Without a spare node, the summary says enough about single nodes.
      if (!stopped.isEmpty() && (spare > 0 || domain.getKey().startsWith("rack "))) {
        report.addRisks(
            "The loss of " + domain.getKey() + " would stop " + String.join(", ", stopped));
      }
    }
    return report.setSummary(summary(spare, survivesRacks)).build();
  }

  private String summary(int spare, boolean survivesRacks) {
    if (spare == 0) {
      return "One more failure stops mail";
    }
    String racks = spare == 1 ? " or rack" : " or any one rack";
    List<String> exceptions = zones(servers -> servers.size() <= spare, "zone ");
    return "Survives the loss of any "
        + (spare == 1 ? "one node" : spare + " nodes")
        + (survivesRacks ? racks : "")
        + (exceptions.isEmpty() ? "" : ", except for the mail of " + String.join(", ", exceptions));
  }

  /** Returns by how many nodes a group would exceed its majority after a loss. */
  private int spare(GroupStatus group, Set<String> lost) {
    long voters =
        status.getNodesList().stream()
            .flatMap(node -> node.getReplicasList().stream())
            .filter(replica ->
                replica.getGroup().equals(group.getName()) && !replica.getState().equals("copying"))
            .count();
    return Sets.difference(working.get(group.getName()), lost).size() - (int) (voters / 2 + 1);
  }

  private List<String> stoppedGroups(Set<String> lost) {
    return status.getGroupsList().stream()
        .filter(group -> spare(group, lost) < 0)
        .map(GroupStatus::getName)
        .toList();
  }

  /** Returns the zones whose nodes match, each after a prefix. Omits suspended and removed ones. */
  private List<String> zones(Predicate<List<String>> matches, String prefix) {
    return status.getZonesList().stream()
        .filter(zone ->
            (zone.getServersCount() > 0 || zone.getUnserved())
                && matches.test(zone.getServersList().stream().map(ZoneServer::getNode).toList()))
        .map(zone -> prefix + zone.getName())
        .toList();
  }
}
