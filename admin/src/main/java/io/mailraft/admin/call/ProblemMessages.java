package io.mailraft.admin.call;

import com.google.common.base.Ascii;
import com.google.common.base.Enums;
import io.mailraft.api.link.NodeProblem;
import io.mailraft.api.link.SitesAnswer;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Field;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.health.Problem.Severity;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Converts problems for other nodes, and for the admin API. */
public final class ProblemMessages {
  private ProblemMessages() {}

  /** Returns the problems that other nodes cannot find themselves. */
  public static List<NodeProblem> ofNode(List<Problem> found) {
    return found.stream().filter(Problem::isOfNode).map(ProblemMessages::message).toList();
  }

  /**
   * Returns the problems of all nodes. A problem of several nodes appears once, with their names.
   *
   * @param found findings of this node, which can be missing in the answers
   * @param namesNodes false if the cluster has only one node
   */
  public static List<Problem> merge(
      String self, List<Problem> found, Map<String, SitesAnswer> answers, boolean namesNodes) {
    Map<String, List<NodeProblem>> byNode = new TreeMap<>();
    answers.forEach((node, answer) -> byNode.put(node, answer.getProblemsList()));
    byNode.put(self, ofNode(found));
    Map<NodeProblem, List<String>> nodes = new LinkedHashMap<>();
    byNode.forEach((node, problems) ->
        problems.forEach(each -> nodes.computeIfAbsent(each, _ -> new ArrayList<>()).add(node)));
    List<Problem> all = new ArrayList<>();
    nodes.forEach((each, names) -> all.add(problem(each, namesNodes ? names : List.of())));
    found.stream().filter(each -> !each.isOfNode()).forEach(all::add);
    return all;
  }

  private static NodeProblem message(Problem problem) {
    return NodeProblem.newBuilder()
        .setSeverity(problem.severity().label())
        .setKind(problem.kind().label())
        .setText(problem.text())
        .setCause(problem.cause())
        .setRemedy(problem.remedy())
        .build();
  }

  /** A newer node can use names that this node does not know. */
  private static Problem problem(NodeProblem problem, List<String> nodes) {
    String names = (nodes.size() == 1 ? " (node " : " (nodes ") + String.join(", ", nodes) + ")";
    return Problem.ofNode(
            named(problem.getKind(), Kind.NOTICE),
            named(problem.getSeverity(), Severity.WARNING),
            problem.getText() + (nodes.isEmpty() ? "" : names))
        .withCause(problem.getCause())
        .withRemedy(problem.getRemedy())
        .with(Field.NODE, nodes.size() == 1 ? nodes.getFirst() : "");
  }

  private static <E extends Enum<E>> E named(String label, E unknown) {
    String name = Ascii.toUpperCase(label).replace('-', '_');
    return Enums.getIfPresent(unknown.getDeclaringClass(), name).or(unknown);
  }

  /** Returns the message of the admin API. */
  public static io.mailraft.api.admin.Problem of(Problem problem) {
    return io.mailraft.api.admin.Problem.newBuilder()
        .setSeverity(problem.severity().label())
        .setKind(problem.kind().label())
        .setText(problem.text())
        .setCause(problem.cause())
        .setRemedy(problem.remedy())
        .setSinceMillis(problem.sinceMillis())
        .setDeliveries(problem.deliveries())
        .setZone(problem.get(Field.ZONE))
        .setReceiver(problem.get(Field.RECEIVER))
        .setSource(problem.get(Field.SOURCE))
        .setDomain(problem.get(Field.DOMAIN))
        .setNode(problem.get(Field.NODE))
        .setAccount(problem.get(Field.ACCOUNT))
        .setAction(problem.get(Field.ACTION))
        .setActionId(problem.get(Field.ACTION_ID))
        .setSenderDomain(problem.get(Field.SENDER_DOMAIN))
        .setCategory(problem.get(Field.CATEGORY))
        .build();
  }
}
