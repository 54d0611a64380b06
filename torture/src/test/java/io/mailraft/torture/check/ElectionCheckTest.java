package io.mailraft.torture.check;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ElectionCheckTest {
  @TempDir private Path directory;

  private Path log(String node, String... lines) throws Exception {
    return Files.write(directory.resolve(node + ".err"), List.of(lines));
  }

  private static String line(String node, String group, String leader, int term, String reason) {
    return "2026-01-01T00:00:00.000Z INFO  o.a.r.s.RaftServer$Division %s@%s: change Leader from null to %s at term %d for %s, leader elected after 3ms"
        .formatted(node, group, leader, term, reason);
  }

  @Test
  void i1_two_leaders_in_a_term_are_found() throws Exception {
    Path one = log("n1", line("n1", "group-A", "n1", 4, "becomeLeader"));
    Path two = log("n2", line("n2", "group-A", "n2", 4, "becomeLeader"));
    assertThat(ElectionCheck.check(List.of(one, two)))
        .containsExactly(
            new CheckFailure(Check.LEADERS, "group-A had two leaders in term 4: n1 and n2"));
  }

  @Test
  void the_terms_of_a_new_cluster_begin_again() throws Exception {
    String first = line("n1", "group-A", "n1", 1, "becomeLeader");
    Path one = log("n1", first, ElectionCheck.NEW_CLUSTER);
    Path two = log("n2", ElectionCheck.NEW_CLUSTER, line("n2", "group-A", "n2", 1, "becomeLeader"));
    assertThat(ElectionCheck.check(List.of(one, two))).isEmpty();
    assertThat(ElectionCheck.check(List.of(log("n1", ElectionCheck.NEW_CLUSTER, first), two)))
        .hasSize(1);
  }

  @Test
  void other_terms_other_groups_and_remote_leaders_are_ignored() throws Exception {
    Path one =
        log(
            "n1",
            line("n1", "group-A", "n1", 4, "becomeLeader"),
            line("n1", "group-A", "n1", 4, "becomeLeader"),
            line("n1", "group-B", "n1", 5, "becomeLeader"));
    Path two =
        log(
            "n2",
            line("n2", "group-A", "n1", 4, "appendEntries"),
            line("n2", "group-A", "n2", 5, "becomeLeader"));
    assertThat(ElectionCheck.check(List.of(one, two))).isEmpty();
  }
}
