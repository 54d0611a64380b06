package io.mailraft.demo.cluster;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class AppendHistoryTest {
  private final AppendHistory history = new AppendHistory();

  @TempDir Path directory;

  private List<String> violationsAfter(String text) throws IOException {
    history.read(Files.writeString(directory.resolve("trace"), text, CREATE, APPEND));
    return history.violations();
  }

  @Test
  void i8_each_term_of_each_group_has_one_leader() throws IOException {
    assertThat(violationsAfter("\na 4 n1;\na 4 n1;\nb 4 n2;\na 5 n2;")).isEmpty();
    assertThat(violationsAfter("\na 4 n2;"))
        .containsExactly("a had two leaders in term 4: n1 and n2");
  }

  @Test
  void i8_a_line_is_checked_as_soon_as_it_is_complete() throws IOException {
    assertThat(violationsAfter("\na 1 n1 1 6 500 1 7 123;\na 2 n2 1 7 12")).isEmpty();
    assertThat(violationsAfter("4;")).containsExactly("a had two contents for entry 7 of term 1");
  }

  @Test
  void the_incomplete_line_of_a_killed_node_is_skipped() throws IOException {
    assertThat(violationsAfter("\na 1 n1 1 7 12\na 2 n2 1 7 123 2 8 9;")).isEmpty();
    assertThat(history.entries()).isEqualTo(2);
  }

  @Test
  void a_new_cluster_has_its_own_terms() throws IOException {
    assertThat(violationsAfter("\na 1 n1 1 1 5;")).isEmpty();
    history.onNewCluster();
    assertThat(violationsAfter("\na 1 n2 1 1 6;")).isEmpty();
    assertThat(violationsAfter("\na 1 n1;")).hasSize(1);
  }
}
