package io.mailraft.ops.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.ConfigLoader;
import io.mailraft.ops.Main;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine.Help.Ansi;

/** {@code mailraft init}. */
class InitCommandTest {
  @TempDir private Path directory;
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  private int run(String... args) {
    return Main.run(new PrintWriter(out, true), new PrintWriter(err, true), Ansi.OFF, args);
  }

  @Test
  void the_file_spells_out_the_defaults() throws Exception {
    Path node = directory.resolve("new/node");
    assertThat(run("init", node.toString())).as(err.toString()).isZero();
    assertThat(out.toString()).contains("mailraft start -d " + node);
    assertThat(ConfigLoader.load(node.resolve("mailraft.yaml")))
        .usingRecursiveComparison()
        // The text has the keys that the file names, also those with default values.
        .ignoringFields("documentYaml")
        .isEqualTo(ConfigLoader.defaults());
  }

  @Test
  void an_existing_file_is_kept() throws Exception {
    Path file = Files.writeString(directory.resolve("mailraft.yaml"), "node: { id: n7 }");
    assertThat(run("init", directory.toString())).isEqualTo(1);
    assertThat(err.toString())
        .isEqualTo("mailraft: " + file + " exists already; nothing was changed\n");
    assertThat(file).hasContent("node: { id: n7 }");
  }
}
