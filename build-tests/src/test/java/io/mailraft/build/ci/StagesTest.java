package io.mailraft.build.ci;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.Tier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Selection and results of the stages of {@code .ci/run}. The stages only print their commands. */
@Needs({Prerequisite.GIT, Prerequisite.ROOT, Prerequisite.SHELL})
class StagesTest {
  private static final Path ROOT = Path.of(System.getProperty("mailraft.root"));
  private static final String COMMIT =
      "git add -A && git -c user.name=a -c user.email=a@example.com commit --allow-empty -qm a";

  private static final String PRINTING_STAGES =
      """
      source .ci/run
      for each in find_jdk need_{debian,conda,test_programs,ghost,container_engine} install_conda test_packages; do
        eval "$each() { echo installs; }"
      done
      for each in lint_scripts stage_{workflows,docs,torture,packages,upgrade,arm64,year,chart,bare}; do eval "$each() { :; }"; done
      run_tests() { echo "runs $*"; test ! -e "target/$stage-fails"; echo ends; }
      """;

  @TempDir Path clone;

  @BeforeEach
  void createRepository() throws Exception {
    Files.copy(ROOT.resolve(".ci/run"), Files.createDirectory(clone.resolve(".ci")).resolve("run"));
    shell(0, "mkdir target && echo target >.gitignore && git init -q && " + COMMIT);
  }

  private String shell(int status, String script) throws Exception {
    ProcessBuilder builder =
        new ProcessBuilder("env", "--default-signal=INT", "bash", "-c", script)
            .directory(clone.toFile());
    // In a hook of git, these variables name the real repository.
    builder.environment().keySet().removeIf(name -> name.startsWith("GIT_"));
    Process process = builder.redirectErrorStream(true).start();
    String output = process.inputReader().readAllAsString();
    assertThat(process.waitFor()).as(output).isEqualTo(status);
    return output;
  }

  private String run(int status, String arguments) throws Exception {
    return shell(status, PRINTING_STAGES + "main " + arguments);
  }

  private static List<String> find(String pattern, String output) {
    return Pattern.compile(pattern).matcher(output).results().map(each -> each.group(1)).toList();
  }

  private List<String> stagesOfLong(int status) throws Exception {
    return find("stage (\\S+)\n", run(status, "long"));
  }

  private List<String> stagesWithResult() throws Exception {
    return find("(\\S+) +passed", run(1, "results"));
  }

  @Test
  void the_command_of_the_readme_runs_before_any_installation() throws Exception {
    String command = find("\n(mvn .*?) +#", Files.readString(ROOT.resolve("README.md"))).getFirst();

    assertThat(run(0, "")).startsWith("\n.ci/run: stage default\nruns " + command + "\n");
  }

  @Test
  void long_runs_each_tier_once() throws Exception {
    String tiers = "default," + String.join(",", find("(?:-Dtier=|-P)(\\S+)", run(0, "long")));

    assertThat(tiers.split(",", -1))
        .containsExactlyInAnyOrderElementsOf(Stream.of(Tier.values()).map(Tier::label).toList());
  }

  @Test
  void long_continues_with_the_stages_that_have_not_passed() throws Exception {
    List<String> all = run(0, "list long").lines().toList();
    Path fault = Files.createFile(clone.resolve("target/zones-fails"));
    assertThat(stagesOfLong(1)).isEqualTo(all);
    assertThat(run(1, "results")).containsPattern("zones +FAILED").containsPattern("bare +passed");

    Files.delete(fault);
    assertThat(stagesOfLong(0)).containsExactly("zones");
    assertThat(stagesOfLong(0)).isEmpty();
    run(0, "results");
  }

  @Test
  void results_belong_to_the_files_whether_or_not_they_are_committed() throws Exception {
    shell(0, "echo 1 >New.java");
    run(0, "default zones");
    shell(0, COMMIT);
    assertThat(stagesWithResult()).containsExactly("default", "zones");

    for (String change :
        List.of(
            "echo 2 >New.java",
            "rm New.java",
            "chmod +x New.java",
            "git mv New.java Other.java",
            "touch Other.java",
            "mkdir admin && touch admin/icon.svg")) {
      shell(0, change);
      assertThat(stagesWithResult()).as(change).isEmpty();
      shell(0, "git reset -q --hard && git clean -qfd");
    }
    assertThat(stagesWithResult()).containsExactly("default", "zones");
  }

  @Test
  void a_page_is_an_input_only_of_the_stages_that_read_it() throws Exception {
    shell(0, "mkdir docs && echo '\"../docs/patches.md\"' >PatchesTest.java");
    run(0, "default zones ratis-bugs packages");

    shell(0, "touch README.md ./docs/other.md ./docs/picture.png");
    assertThat(stagesWithResult()).containsExactly("zones", "ratis-bugs", "packages");

    shell(0, "touch ./docs/patches.md");
    assertThat(stagesWithResult()).containsExactly("zones", "packages");
  }

  @Test
  void the_page_of_a_class_that_is_not_listed_is_an_input_of_all_stages() throws Exception {
    shell(0, "mkdir docs && echo '\"new.md\"' >NewTest.java");
    run(0, "zones");

    shell(0, "touch ./docs/new.md");
    assertThat(stagesWithResult()).isEmpty();
  }

  @Test
  void an_interrupt_ends_the_run_even_if_the_program_of_the_stage_handles_it() throws Exception {
    String interrupted = "run_tests() { kill -INT $$; return 130; }\n";

    assertThat(shell(130, PRINTING_STAGES + interrupted + "main default docs"))
        .doesNotContain("stage docs");
    assertThat(run(1, "results")).containsPattern("default +not run");
  }

  @Test
  void a_stage_has_no_result_if_its_inputs_change_while_it_runs() throws Exception {
    shell(0, PRINTING_STAGES + "run_tests() { touch New.java; }\nmain default zones");
    assertThat(stagesWithResult()).containsExactly("zones");

    Files.delete(clone.resolve("New.java"));
    assertThat(stagesWithResult()).isEmpty();
  }
}
