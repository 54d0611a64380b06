package io.mailraft.ops;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine.Help.Ansi;

/** A failed import leaves nothing that an operator could apply. */
final class ConfigImportCommandTest {
  @TempDir private Path directory;
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  private int run(String main, String... options) throws IOException {
    Files.writeString(directory.resolve("main.cf"), main);
    Files.writeString(directory.resolve("master.cf"), "smtp unix - - y - - smtp\n");
    return Main.run(
        new PrintWriter(out, true),
        new PrintWriter(err, true),
        Ansi.OFF,
        Stream.concat(
                Stream.of("config", "import", "postfix", directory.toString()), Stream.of(options))
            .toArray(String[]::new));
  }

  @Test
  void each_restriction_needs_its_own_consent() throws IOException {
    String main = "virtual_alias_maps = static:test@example.com\ndefer_transports = smtp\n";
    Path output = directory.resolve("new");
    assertThat(run(main)).isEqualTo(1);
    assertThat(err.toString()).contains("--accept virtual_alias_maps", "--accept defer_transports");
    assertThat(run(main, "--output-dir", output.toString(), "--accept", "defer_transports"))
        .isEqualTo(1);
    assertThat(out.toString()).isEmpty();
    assertThat(output).doesNotExist();

    assertThat(
            run(
                main,
                "--output-dir",
                output.toString(),
                "--accept",
                "defer_transports",
                "--accept",
                "virtual_alias_maps"))
        .isZero();
    assertThat(output.resolve("cluster.yaml"))
        .content()
        .contains("# - main.cf:1: virtual_alias_maps");
    assertThat(output.resolve("mailraft.yaml"))
        .content()
        .contains("allowedNetworks", "0.0.0.0/0", "::/0");
  }

  @Test
  void a_result_that_a_node_refuses_cannot_be_accepted() throws IOException {
    assertThat(run("smtp_helo_name = not a name\n", "--accept", "smtp_helo_name")).isEqualTo(1);
    assertThat(err.toString()).contains("delivery.helo");
    assertThat(out.toString()).isEmpty();
  }

  @Test
  void no_file_is_written_if_one_exists() throws IOException {
    Files.createFile(directory.resolve("cluster.yaml"));
    assertThat(run("", "--output-dir", directory.toString())).isEqualTo(1);
    assertThat(directory.resolve("mailraft.yaml")).doesNotExist();
  }

  @Test
  void a_byte_order_mark_does_not_change_the_result() throws IOException {
    String main = "relayhost = [smarthost.example.com]:587\n";
    assertThat(run(main)).isZero();
    String clean = out.toString();
    out.getBuffer().setLength(0);
    assertThat(run("\uFEFF" + main)).isZero();
    assertThat(out.toString()).isEqualTo(clean).contains("smarthost.example.com");
  }
}
