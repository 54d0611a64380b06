package io.mailraft.admin;

import io.mailraft.admin.call.NodeQuestions;
import io.mailraft.api.admin.NodeDrain;
import io.mailraft.api.link.ClaimsQuestion;
import io.mailraft.api.link.Fault;
import io.mailraft.api.link.NodeAnswer;
import io.mailraft.api.link.NodeQuestion;
import io.mailraft.queue.QueueAdministration;
import io.mailraft.queue.control.ClusterState;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.queue.health.FaultCause;
import io.mailraft.queue.model.GroupState;
import io.mailraft.replication.raft.member.Member;
import io.mailraft.runtime.shell.ShellCommand;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** Progress of the draining nodes, and whether a node can be stopped. */
final class DrainProgress {
  private final QueueAdministration queue;
  private final NodeQuestions nodes;

  DrainProgress(QueueAdministration queue) {
    this.queue = queue;
    this.nodes = new NodeQuestions(queue);
  }

  /** Returns the draining nodes by name. If there are any, asks all nodes for their claims. */
  Map<String, NodeDrain> list() {
    ClusterState state = queue.cluster();
    if (state.drains().isEmpty()) {
      return Map.of();
    }
    Map<String, NodeAnswer> answers = askForClaims();
    Map<String, NodeDrain> drains = new TreeMap<>();
    state
        .drains()
        .forEach((node, drain) -> {
          Optional<Integer> claims =
              Optional.ofNullable(answers.get(node)).map(answer -> answer.getClaims().getClaims());
          drains.put(
              node,
              message(drain, claims, isLive(state, node), leads(node))
                  .setStopObstacle(stopObstacle(node, answers, state.drains().keySet()))
                  .build());
        });
    return Collections.unmodifiableMap(drains);
  }

  private Map<String, NodeAnswer> askForClaims() {
    return nodes
        .ask(NodeQuestion.newBuilder().setClaims(ClaimsQuestion.getDefaultInstance()).build())
        .byNode();
  }

  /** Returns why a group would have no majority without a node, which need not drain. */
  String stopObstacle(String node) {
    return stopObstacle(node, askForClaims(), queue.cluster().drains().keySet());
  }

  /**
   * Returns why a group would have no majority without a node; empty if all would have one. Other
   * draining nodes do not count, because their operators may stop them at any time.
   *
   * @param answers answers of the live nodes
   */
  private String stopObstacle(String node, Map<String, NodeAnswer> answers, Set<String> draining) {
    for (GroupState group : queue.groups()) {
      List<String> replicas = queue.members().replicas(group.name());
      if (!replicas.contains(node)) {
        continue;
      }
      if (group.leader().isEmpty()) {
        return group.name() + " has no leader";
      }
      List<String> others = replicas.stream().filter(other -> !other.equals(node)).toList();
      List<String> missing =
          others.stream()
              .flatMap(other ->
                  absence(other, answers, draining).map(why -> "; " + other + why).stream())
              .toList();
      int left = others.size() - missing.size();
      if (left <= replicas.size() / 2) {
        return "%d of the %d nodes of %s would be left, which is no majority%s"
            .formatted(left, replicas.size(), group.name(), String.join("", missing));
      }
    }
    return "";
  }

  /** Returns why a node would not help to store mail; empty if it would. */
  private Optional<String> absence(
      String node, Map<String, NodeAnswer> answers, Set<String> draining) {
    NodeAnswer answer = answers.get(node);
    if (answer == null) {
      if (queue.members().member(node).filter(DrainProgress::isJoining).isPresent()) {
        return Optional.of(
            " has not completed its join: start it, or run "
                + ShellCommand.inQuotes("mailraft node remove %s", node));
      }
      // A node with a sick disk runs, but gives up its lease.
      List<String> causes =
          queue.health().reports().faults(node).stream().map(Fault::getCause).toList();
      return Optional.of(
          causes.isEmpty() ? " is not live" : " is sick: " + String.join(", ", causes));
    }
    if (queue.health().reports().has(node, FaultCause.RECORD_FAILED)) {
      return Optional.of(" has a stopped replica");
    }
    if (draining.contains(node)) {
      return Optional.of(" drains too");
    }
    String reason = answer.getClaims().getNotReady();
    return reason.isEmpty() ? Optional.empty() : Optional.of(" is not ready: " + reason);
  }

  private static boolean isJoining(Member member) {
    return member.state() == Member.State.JOINING;
  }

  private static boolean isLive(ClusterState state, String node) {
    return state.node(node).filter(NodeRecord::live).isPresent();
  }

  private boolean leads(String node) {
    return queue.groups().stream().anyMatch(group -> group.leader().equals(Optional.of(node)));
  }

  /**
   * @param claims claims of the node; empty if it did not answer
   * @param live whether the node holds a lease, without which it has no claims
   */
  private static NodeDrain.Builder message(
      io.mailraft.queue.control.NodeDrain drain,
      Optional<Integer> claims,
      boolean live,
      boolean leads) {
    return NodeDrain.newBuilder()
        .setAuthor(drain.author())
        .setReason(drain.reason())
        .setSinceMillis(drain.sinceMillis())
        .setUntilRestart(drain.incarnation() != 0)
        .setDeliveries(claims.orElse(0))
        .setDone(!leads && (!live || claims.equals(Optional.of(0))));
  }
}
