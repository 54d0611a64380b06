package io.mailraft.torture.check;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import io.mailraft.testkit.cluster.NodeProcess;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Checks that no term of a group had two leaders. Two leaders in a term mean that a voter voted
 * twice, or that a candidate won without a majority.
 *
 * <p>Each node logs when it becomes leader, because the torture test starts it with the log
 * settings {@link #SETTINGS}. The log also contains leaders that were active for a moment only,
 * which status queries would miss.
 */
public final class ElectionCheck {
  /** Log settings of the nodes: the default ones, and leader changes in addition. */
  public static final String SETTINGS = "nodes-logback.xml";

  private static final Pattern BECAME_LEADER =
      Pattern.compile(
          " (?<node>[a-z0-9]+)@(?<group>[^ :]+): change Leader from \\S+ to \\k<node>"
              + " at term (?<term>\\d+) for becomeLeader");

  /** Line that separates the logs of two clusters. The terms of each cluster begin at 1. */
  static final String NEW_CLUSTER = "torture: the following lines belong to a new cluster";

  private record Term(int cluster, String group, long number) {}

  private ElectionCheck() {}

  /** Marks the end of a cluster in the logs of its stopped nodes, and of all possible members. */
  public static void markNewCluster(List<NodeProcess> nodes) throws IOException {
    for (NodeProcess node : nodes) {
      Files.writeString(node.errorLog(), "\n" + NEW_CLUSTER + "\n", CREATE, APPEND);
    }
  }

  /** Returns a finding for each term with two leaders. */
  public static List<CheckFailure> findings(List<NodeProcess> nodes) throws IOException {
    List<Path> logs = new ArrayList<>();
    for (NodeProcess node : nodes) {
      if (Files.exists(node.errorLog())) {
        logs.add(node.errorLog());
      }
    }
    return check(logs);
  }

  static List<CheckFailure> check(List<Path> logs) throws IOException {
    Map<Term, String> leaders = new HashMap<>();
    List<CheckFailure> findings = new ArrayList<>();
    for (Path log : logs) {
      try (BufferedReader reader = Files.newBufferedReader(log, StandardCharsets.ISO_8859_1)) {
        int cluster = 0;
        for (String line = reader.readLine(); line != null; line = reader.readLine()) {
          Matcher matcher = BECAME_LEADER.matcher(line);
          if (matcher.find()) {
            addLeader(cluster, matcher, leaders, findings);
          } else if (line.equals(NEW_CLUSTER)) {
            cluster++;
          }
        }
      }
    }
    return findings;
  }

  private static void addLeader(
      int cluster, Matcher matcher, Map<Term, String> leaders, List<CheckFailure> findings) {
    Term term = new Term(cluster, matcher.group("group"), Long.parseLong(matcher.group("term")));
    String previous = leaders.putIfAbsent(term, matcher.group("node"));
    if (previous != null && !previous.equals(matcher.group("node"))) {
      findings.add(
          new CheckFailure(
              Check.LEADERS,
              "%s had two leaders in term %d: %s and %s"
                  .formatted(term.group(), term.number(), previous, matcher.group("node"))));
    }
  }
}
