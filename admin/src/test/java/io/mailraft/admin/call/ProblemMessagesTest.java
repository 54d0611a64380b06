package io.mailraft.admin.call;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Ascii;
import io.mailraft.api.link.NodeProblem;
import io.mailraft.api.link.SitesAnswer;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Field;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.health.Problem.Severity;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The problems of all nodes in one list. */
class ProblemMessagesTest {
  @Test
  void each_problem_appears_once_with_its_nodes() {
    Problem shared = Problem.ofNode(Kind.FILE, Severity.WARNING, "Shared");
    Problem other = Problem.ofNode(Kind.FILE, Severity.WARNING, "Other");
    Problem backup = Problem.of(Kind.BACKUP, Severity.INFO, "Backup");
    SitesAnswer answer =
        SitesAnswer.newBuilder()
            .addAllProblems(ProblemMessages.ofNode(List.of(shared, other, backup)))
            .build();
    assertThat(ProblemMessages.merge("n1", List.of(shared, backup), Map.of("n2", answer), true))
        .extracting(Problem::text)
        .containsExactly("Shared (nodes n1, n2)", "Other (node n2)", "Backup");
  }

  @Test
  void each_kind_and_severity_reaches_other_nodes() {
    for (Kind kind : Kind.values()) {
      for (Severity severity : Severity.values()) {
        Problem sent = Problem.ofNode(kind, severity, "Text").withCause("why").withRemedy("how");
        assertThat(received(ProblemMessages.ofNode(List.of(sent)).getFirst()))
            .isEqualTo(sent.with(Field.NODE, ""));
      }
    }
  }

  @Test
  void an_unknown_kind_of_a_newer_node_is_a_notice_with_its_severity() {
    Problem problem =
        received(
            NodeProblem.newBuilder()
                .setKind("later")
                .setSeverity("critical")
                .setText("New")
                .build());
    assertThat(problem)
        .extracting(Problem::kind, Problem::severity, Problem::text)
        .containsExactly(Kind.NOTICE, Severity.CRITICAL, "New");
  }

  @Test
  void the_admin_api_shows_each_field_under_its_name() {
    for (Field field : Field.values()) {
      Problem problem = Problem.warning(Kind.NODE_DOWN, "Text").with(field, "value");
      assertThat(ProblemMessages.of(problem).toString())
          .contains("kind: \"node-down\"", "\n" + Ascii.toLowerCase(field.name()) + ": \"value\"");
    }
  }

  private static Problem received(NodeProblem problem) {
    SitesAnswer answer = SitesAnswer.newBuilder().addProblems(problem).build();
    return ProblemMessages.merge("n1", List.of(), Map.of("n2", answer), false).getFirst();
  }
}
