package io.mailraft.torture;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.cluster.NodeLauncher;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NodeBuildsTest {
  private static final List<String> MEMBERS = List.of("n1", "n2", "n3");
  private static final NodeLauncher THIS = (config, options) -> new ProcessBuilder("this");
  private static final NodeLauncher OLDER = (config, options) -> new ProcessBuilder("older");

  private final NodeBuilds builds = new NodeBuilds(THIS, Optional.of(OLDER), MEMBERS);

  private String started(String node) {
    return builds.launch(Path.of("/x", node + ".yaml"), List.of()).command().getFirst();
  }

  private static String run(int status, String... arguments) {
    StringWriter text = new StringWriter();
    PrintWriter out = new PrintWriter(text, true);
    assertThat(TortureMain.run(out, out, arguments)).as("%s", text).isEqualTo(status);
    return text.toString();
  }

  @Test
  void one_of_the_first_members_keeps_the_older_build_until_the_end() {
    assertThat(started("n1")).isEqualTo("older");
    assertThat(builds.change("n1")).isTrue();
    assertThat(started("n1")).isEqualTo("this");
    assertThat(builds.change("n2")).isTrue();
    assertThat(builds.change("n3")).isFalse();
    assertThat(started("n3")).isEqualTo("older");
    // A node that joined later does not count.
    assertThat(builds.change("n4")).isTrue();
    assertThat(builds.change("n4")).isTrue();
    assertThat(started("n4")).isEqualTo("older");
    assertThat(builds.change("n3")).isFalse();
    assertThat(builds.change("n2")).isTrue();
    assertThat(started("n2")).isEqualTo("older");
    assertThat(builds.change("n3")).isTrue();
    builds.allowLast();
    assertThat(builds.change("n2")).isTrue();
  }

  @Test
  void the_last_member_with_the_older_build_does_not_leave() {
    assertThat(builds.change("n1")).isTrue();
    assertThat(builds.leave("n2")).isTrue();
    assertThat(builds.leave("n3")).isFalse();
    assertThat(builds.change("n3")).isFalse();
    builds.joined("n2");
    assertThat(builds.leave("n3")).isTrue();
    assertThat(new NodeBuilds(THIS, Optional.empty(), List.of("n1")).leave("n1")).isTrue();
  }

  @Test
  void upgrades_need_an_older_build(@TempDir Path empty) {
    assertThat(run(2, "--plan", "--faults", "upgrade")).contains("add --other DIR");
    assertThat(run(2, "--plan", "--faults", "upgrade", "--other", empty.toString()))
        .contains("no program mailraft in " + empty);
  }
}
