package io.mailraft.system.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.NodeLauncher;
import io.mailraft.ops.Main;
import io.mailraft.system.cluster.CommandResult;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Help.Ansi;

/**
 * Directory of a node, with a loopback address and a host name, and the commands that run there.
 */
final class SetupMachine implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final String SCRIPT = System.getProperty("mailraft.root") + "/mailraft";

  final Path directory;
  final String address;
  final String host;
  private final List<Process> processes = new ArrayList<>();

  SetupMachine(Path directory, String address, String host) throws IOException {
    this.directory = Files.createDirectories(directory);
    this.address = address;
    this.host = host;
  }

  private List<String> arguments(String words) {
    return Stream.concat(Stream.of(words.split(" ", -1)), Stream.of("-d", "" + directory)).toList();
  }

  /** Starts the script {@code mailraft}. Its output goes to the file {@code log}. */
  Process start(String log, String words) throws IOException {
    return start(log, Stream.concat(Stream.of(SCRIPT), arguments(words).stream()).toList());
  }

  private Process start(String log, List<String> command) throws IOException {
    ProcessBuilder builder =
        NodeLauncher.script()
            .launch(directory, List.of())
            .command(command)
            .redirectInput(new File("/dev/null"))
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve(log).toFile());
    builder.environment().put("HOME", directory.toString());
    processes.add(builder.start());
    return processes.getLast();
  }

  /** Runs the script, which must end with a status, and returns its output. */
  String mailraft(int status, String words) throws Exception {
    return awaitExit(start("output", words), "output", status);
  }

  String shell(String line) throws Exception {
    return awaitExit(start("output", List.of("bash", "-c", line)), "output", 0);
  }

  /** Runs a command for operators in this process, which saves the start of a JVM. */
  CommandResult quick(String words) {
    StringWriter text = new StringWriter();
    PrintWriter out = new PrintWriter(text, true);
    int status =
        Main.run(out, out, Ansi.OFF, arguments(words + " --timeout 60s").toArray(String[]::new));
    return new CommandResult(status, text.toString());
  }

  String quick(int status, String words) {
    CommandResult result = quick(words);
    assertThat(result.status()).as("%s: %s", words, result.text()).isEqualTo(status);
    return result.text();
  }

  private String awaitExit(Process process, String log, int status) throws Exception {
    assertThat(process.waitFor(TIMEOUT)).as(() -> text(log)).isTrue();
    assertThat(process.exitValue()).as(() -> text(log)).isEqualTo(status);
    return text(log);
  }

  void awaitOutput(Process process, String log, String part) throws Exception {
    Await.until(TIMEOUT, part, () -> text(log).contains(part) || !process.isAlive());
    assertThat(text(log)).contains(part);
  }

  String text(String file) {
    try {
      return Files.readString(directory.resolve(file));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Kills all processes of this machine. */
  void powerOff() {
    processes.forEach(process -> process.destroyForcibly().onExit().join());
  }

  @Override
  public void close() {
    powerOff();
  }
}
