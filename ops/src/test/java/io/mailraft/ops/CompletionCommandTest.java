package io.mailraft.ops;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine.Help.Ansi;

class CompletionCommandTest {
  private static String script(String shell) {
    StringWriter text = new StringWriter();
    PrintWriter out = new PrintWriter(text, true);
    assertThat(Main.run(out, out, Ansi.OFF, "completion", shell)).isZero();
    return text.toString();
  }

  private static String run(String... command) throws Exception {
    // Without a terminal, bash complains that no completion is in progress.
    Process process =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }

  /** Completes the last word, as bash does when the Tab key is pressed. */
  private static List<String> complete(Path script, String... words) throws Exception {
    String array = "'" + String.join("' '", words) + "'";
    String program =
        """
        source %s
        COMP_WORDS=(%s); COMP_CWORD=%d; COMP_LINE="${COMP_WORDS[*]}"; COMP_POINT=${#COMP_LINE}
        $(complete -p mailraft | sed 's/.*-F \\([^ ]*\\).*/\\1/') mailraft "${COMP_WORDS[COMP_CWORD]}"
        printf '%%s\\n' "${COMPREPLY[@]}"
        """
            .formatted(script, array, words.length - 1);
    return run("bash", "--norc", "-c", program).lines().map(String::strip).toList();
  }

  @Test
  @Needs(Prerequisite.SHELL)
  void bash_completes_commands_and_options(@TempDir Path directory) throws Exception {
    Path script = Files.writeString(directory.resolve("completion"), script("bash"));
    assertThat(complete(script, "mailraft", "to")).containsExactly("top");
    assertThat(complete(script, "mailraft", "config", ""))
        .contains("apply", "rollback")
        .doesNotContain("status");
    assertThat(complete(script, "mailraft", "top", "--on")).containsExactly("--once");
    assertThat(complete(script, "mailraft", "completion", "")).contains("bash", "fish");
  }

  @Test
  @Needs(Prerequisite.FISH)
  void fish_gets_all_commands_with_their_descriptions(@TempDir Path directory) throws Exception {
    String text = script("fish");
    assertThat(text)
        .contains("-a top -d 'Shows the rates", "-l once -d 'Print once", "-a rollback")
        .doesNotContain("${");
    Path script = Files.writeString(directory.resolve("mailraft.fish"), text);
    assertThat(run("fish", "-c", "source " + script + "; complete -C 'mailraft config roll'"))
        .startsWith("rollback");
  }
}
