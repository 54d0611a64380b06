package io.mailraft.system.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.ops.Main;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Help.Ansi;

/**
 * Exit status and output of a command that ran in this process.
 *
 * @param text standard output and errors
 */
public record CommandResult(int status, String text) {

  /** Runs a command with the admin API of a node. */
  public static CommandResult of(NodeProcess node, String... command) {
    List<String> words = new ArrayList<>(List.of(command));
    words.addAll(node.serverOptions());
    StringWriter text = new StringWriter();
    PrintWriter out = new PrintWriter(text, true);
    int status = Main.run(out, out, Ansi.OFF, words.toArray(String[]::new));
    return new CommandResult(status, text.toString());
  }

  /** Runs a command that must end with this exit status, and returns its output. */
  public static String expect(int status, NodeProcess node, String... command) {
    CommandResult result = of(node, command);
    assertThat(result.status())
        .as("%s: %s", String.join(" ", command), result.text())
        .isEqualTo(status);
    return result.text();
  }

  /** Like {@link #expect}, for a command that the script runs on the machine of a node. */
  public static String expectLocal(int status, NodeProcess node, String... command)
      throws Exception {
    Path output = Files.createTempFile(node.configFile().getParent(), "command-", ".out");
    Process process =
        node.operate(command).redirectErrorStream(true).redirectOutput(output.toFile()).start();
    try {
      assertThat(process.waitFor(ClusterRun.TIMEOUT)).as("end of %s", List.of(command)).isTrue();
    } finally {
      process.destroyForcibly();
    }
    String text = Files.readString(output);
    assertThat(process.exitValue()).as("%s: %s", String.join(" ", command), text).isEqualTo(status);
    return text;
  }
}
