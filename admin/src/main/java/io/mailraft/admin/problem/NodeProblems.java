package io.mailraft.admin.problem;

import io.mailraft.admin.call.NodeQuestions;
import io.mailraft.api.link.Fault;
import io.mailraft.queue.QueueAdministration;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.queue.health.FaultCause;
import io.mailraft.replication.raft.member.Member;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Field;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.health.Problem.Severity;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Set;

/** Finds nodes that are down, sick, or not ready. */
final class NodeProblems {
  /** A node that is only busy can need more than a second. */
  static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(4);

  /** Faults with which a node accepts or delivers no mail at all. */
  private static final Set<FaultCause> STOPPING_FAULTS =
      Set.of(FaultCause.DISK_FULL, FaultCause.DISK_HUNG, FaultCause.STALLED, FaultCause.NO_DNS);

  private NodeProblems() {}

  static void find(QueueAdministration queue, NodeQuestions.Answers answers, ProblemSearch search) {
    boolean known = queue.groups().getFirst().leader().isPresent();
    Collection<NodeRecord> records = queue.cluster().nodes().values();
    for (Member member : queue.members().present()) {
      String node = member.name();
      List<Fault> faults = queue.health().reports().faults(node);
      if (!faults.isEmpty()) {
        faults.forEach(fault -> search.add(sick(queue, node, fault)));
      } else if (known
          && records.stream().noneMatch(each -> each.live() && each.name().equals(node))) {
        search.add(
            warning(Kind.NODE_DOWN, node, "is down")
                .withCause("it has stopped answering the other nodes")
                .withRemedy(
                    "start it; if it has lost its data, its log names the command that repairs it"));
      } else if (answers.missing().contains(node)) {
        search.add(
            warning(Kind.NODE_NOT_READY, node, "does not answer")
                .withCause("no answer within " + ANSWER_TIMEOUT.toSeconds() + " s")
                .withRemedy("check the node and its network"));
      }
    }
    if (search.has(Kind.NO_MAJORITY) || search.has(Kind.ELECTION)) {
      return;
    }
    answers
        .sites()
        .forEach((node, answer) -> {
          if (!answer.getNotReady().isEmpty() && queue.health().reports().faults(node).isEmpty()) {
            search.add(
                warning(Kind.NODE_NOT_READY, node, "is not ready")
                    .withCause(answer.getNotReady())
                    .withRemedy("wait; if it lasts, see the log of the node"));
          }
        });
  }

  private static Problem warning(Kind kind, String node, String state) {
    return Problem.warning(kind, "Node " + node + " " + state).with(Field.NODE, node);
  }

  /** Returns the problem of a sick node. It is critical if the fault stops mail on all nodes. */
  private static Problem sick(QueueAdministration queue, String node, Fault fault) {
    boolean stopsMail =
        STOPPING_FAULTS.stream()
            .anyMatch(cause -> cause.label().equals(fault.getCause()) && allHave(queue, cause));
    String text = "Node " + node + " is sick: " + fault.getCause();
    return Problem.of(Kind.NODE_SICK, stopsMail ? Severity.CRITICAL : Severity.WARNING, text)
        .withCause(fault.getDetail())
        .withRemedy(fault.getRemedy())
        .withSince(fault.getSinceMillis())
        .with(Field.NODE, node);
  }

  static boolean allHave(QueueAdministration queue, FaultCause cause) {
    return queue.members().present().stream()
        .allMatch(member -> queue.health().reports().has(member.name(), cause));
  }
}
