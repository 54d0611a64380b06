package io.mailraft.admin;

import io.mailraft.admin.call.NodeQuestions;
import io.mailraft.api.admin.NodeDrain;
import io.mailraft.api.link.ClaimsQuestion;
import io.mailraft.api.link.NodeAnswer;
import io.mailraft.api.link.NodeQuestion;
import io.mailraft.queue.Queue;
import io.mailraft.queue.control.ClusterState;
import io.mailraft.queue.control.NodeRecord;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Progress of the draining nodes, for the status. */
final class DrainProgress {
  private final Queue queue;
  private final NodeQuestions nodes;

  DrainProgress(Queue queue) {
    this.queue = queue;
    this.nodes = new NodeQuestions(queue);
  }

  /** Returns the draining nodes by name. Asks each of them for its claims. */
  Map<String, NodeDrain> list() {
    ClusterState state = queue.cluster();
    NodeQuestion question =
        NodeQuestion.newBuilder().setClaims(ClaimsQuestion.getDefaultInstance()).build();
    Map<String, NodeAnswer> answers = nodes.ask(state.drains().keySet(), question).byNode();
    Map<String, NodeDrain> drains = new TreeMap<>();
    state
        .drains()
        .forEach(
            (node, drain) -> {
              Optional<Integer> claims =
                  Optional.ofNullable(answers.get(node))
                      .map(answer -> answer.getClaims().getClaims());
              drains.put(node, message(drain, claims, isLive(state, node), leads(node)));
            });
    return drains;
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
  private static NodeDrain message(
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
        .setDone(!leads && (!live || claims.equals(Optional.of(0))))
        .build();
  }
}
