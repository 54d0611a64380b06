package io.mailraft.admin.call;

import io.mailraft.api.admin.Problem;
import io.mailraft.api.link.NodeProblem;
import io.mailraft.api.link.SitesAnswer;
import io.mailraft.runtime.health.HealthProblem;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Converts the findings of health checks for other nodes, and for the admin API. */
public final class HealthProblems {
  private HealthProblems() {}

  /** Returns the problems that other nodes cannot find themselves. */
  public static List<NodeProblem> ofNode(List<HealthProblem> found) {
    return found.stream().filter(HealthProblem::isOfNode).map(HealthProblems::message).toList();
  }

  /**
   * Returns the problems of all nodes. A problem of several nodes appears once, with their names.
   *
   * @param found findings of this node, which can be missing in the answers
   * @param namesNodes false if the cluster has only one node
   */
  public static List<Problem> merge(
      String self,
      List<HealthProblem> found,
      Map<String, SitesAnswer> answers,
      boolean namesNodes) {
    Map<String, List<NodeProblem>> byNode = new TreeMap<>();
    answers.forEach((node, answer) -> byNode.put(node, answer.getProblemsList()));
    byNode.put(self, ofNode(found));
    Map<NodeProblem, List<String>> nodes = new LinkedHashMap<>();
    byNode.forEach((node, problems) ->
        problems.forEach(each -> nodes.computeIfAbsent(each, _ -> new ArrayList<>()).add(node)));
    found.stream()
        .filter(each -> !each.isOfNode())
        .forEach(each -> nodes.put(message(each), List.of()));
    return nodes.entrySet().stream()
        .map(entry -> problem(entry.getKey(), namesNodes ? entry.getValue() : List.of()))
        .toList();
  }

  private static NodeProblem message(HealthProblem problem) {
    return NodeProblem.newBuilder()
        .setSeverity(problem.severity().label())
        .setKind(problem.kind().label())
        .setText(problem.text())
        .setCause(problem.cause())
        .setRemedy(problem.remedy())
        .build();
  }

  private static Problem problem(NodeProblem problem, List<String> nodes) {
    String names = (nodes.size() == 1 ? " (node " : " (nodes ") + String.join(", ", nodes) + ")";
    return Problem.newBuilder()
        .setSeverity(problem.getSeverity())
        .setKind(problem.getKind())
        .setText(problem.getText() + (nodes.isEmpty() ? "" : names))
        .setCause(problem.getCause())
        .setRemedy(problem.getRemedy())
        .setNode(nodes.size() == 1 ? nodes.getFirst() : "")
        .build();
  }
}
