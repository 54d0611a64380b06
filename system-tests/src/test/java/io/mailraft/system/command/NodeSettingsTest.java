package io.mailraft.system.command;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.mailraft.demo.FreePorts;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.NodeLauncher;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.ops.Main;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine.Help.Ansi;

/** A node that is started with {@code -d} and {@code --sink}, and whose settings change. */
@InTier(Tier.CLUSTER)
class NodeSettingsTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final Path SCRIPT = Path.of(System.getProperty("mailraft.root"), "mailraft");

  private static Path directory;
  private static List<Integer> ports = List.of();
  private static SmtpSink sink;
  private static Process node;

  @BeforeAll
  static void start(@TempDir Path empty) throws Exception {
    directory = empty;
    ports = FreePorts.free(4);
    sink = SmtpSink.start(SmtpSink.Options.of(received -> {}));
    settings("");
    node = script("log", "start", "-d", directory.toString(), "--sink", "127.0.0.1:" + sink.port());
    // The signal hits each phase of the start.
    Await.until(TIMEOUT, "the script has become the JVM", NodeSettingsTest::isJvm);
    Await.until(
        TIMEOUT,
        "the node is ready",
        () -> {
          hangUp();
          return text("log.out").contains(" ready: ");
        });
  }

  private static boolean isJvm() {
    return node.info().command().filter(program -> program.endsWith("/java")).isPresent();
  }

  /** Sends SIGHUP to the node. */
  @SuppressWarnings("restricted")
  private static void hangUp() {
    Linker linker = Linker.nativeLinker();
    MethodHandle kill =
        linker.downcallHandle(
            linker.defaultLookup().findOrThrow("kill"),
            FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT));
    assertThat(node.isAlive()).as("the node runs").isTrue();
    assertThatCode(() -> kill.invoke((int) node.pid(), 1)).doesNotThrowAnyException();
  }

  @Test
  void sighup_reads_unchanged_files_and_names_what_needs_a_restart() throws Exception {
    String line = "changed settings need a restart of this node: log.subjects\n";
    settings("log: { subjects: true }\n");
    Await.until(TIMEOUT, "the log names the setting", () -> text("log.err").contains(line));
    int before = text("log.err").length();
    hangUp();
    Await.until(
        TIMEOUT,
        "the log names the setting again",
        () -> text("log.err").substring(before).contains(line));
    assertThat(text("log.err").substring(before)).contains("signal=SIGHUP");
    settings("");
  }

  @AfterAll
  static void stop() throws Exception {
    node.destroy();
    if (!node.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
      node.destroyForcibly();
    }
    sink.close();
  }

  private static void settings(String more) throws IOException {
    // The node does not have the address of the pool, so without the sink the mail would wait.
    String text =
        """
        cluster: { peers: { n1: "127.0.0.1:%d" } }
        smtp: { listen: "127.0.0.1:%d" }
        http: { listen: "127.0.0.1:%d" }
        admin: { listen: "127.0.0.1:%d" }
        zones: { default: { pool: [ { address: 192.0.2.1 } ] } }
        """
            .formatted(ports.toArray());
    Path file = Files.writeString(directory.resolve("new"), text + more);
    Files.move(file, directory.resolve("mailraft.yaml"), StandardCopyOption.ATOMIC_MOVE);
  }

  private static Process script(String output, String... args) throws IOException {
    List<String> command = new ArrayList<>(List.of(SCRIPT.toString()));
    command.addAll(List.of(args));
    return NodeLauncher.script()
        .launch(directory, List.of())
        .command(command)
        .redirectOutput(directory.resolve(output + ".out").toFile())
        .redirectError(directory.resolve(output + ".err").toFile())
        .redirectInput(new File("/dev/null"))
        .start();
  }

  private static String text(String file) {
    try {
      return Files.readString(directory.resolve(file));
    } catch (IOException e) {
      return "";
    }
  }

  private static String command(String... args) {
    StringWriter out = new StringWriter();
    List<String> all = new ArrayList<>(List.of(args));
    all.addAll(List.of("-d", directory.toString()));
    Main.run(
        new PrintWriter(out, true),
        new PrintWriter(out, true),
        Ansi.OFF,
        all.toArray(String[]::new));
    return out.toString();
  }

  @Test
  void all_mail_goes_to_the_sink_whatever_the_cluster_document_says() throws Exception {
    String notice = "all mail is sent to 127.0.0.1:" + sink.port() + " (--sink)";
    assertThat(text("log.out")).contains(notice);
    assertThat(command("status")).contains("INFO      " + notice).doesNotContain("UNSERVED");
    HttpRequest message =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + ports.get(2) + "/v1/messages"))
            .header("Content-Type", "application/json")
            .POST(
                HttpRequest.BodyPublishers.ofString(
                    "{\"from\": \"a@example.com\", \"to\": \"b@example.net\", \"text\": \"x\"}"))
            .build();
    try (HttpClient client = HttpClient.newHttpClient()) {
      assertThat(client.send(message, BodyHandlers.ofString()).statusCode()).isEqualTo(202);
    }
    Await.until(TIMEOUT, "the sink has the message", () -> sink.messages() == 1);
  }

  @Test
  void changed_settings_are_applied_or_named() throws Exception {
    settings("node: { addresses: [127.0.0.5] }\ndns: { timeout: 7s }\n");
    Await.until(TIMEOUT, "the address is announced", () -> command("status").contains("127.0.0.5"));
    Await.until(
        TIMEOUT,
        "the log names the other setting",
        () ->
            text("log.err")
                .contains("changed settings need a restart of this node: dns.timeout\n"));
    assertThat(command("config", "get", "--effective"))
        .containsPattern("node.addresses +" + directory + "/mailraft.yaml:6 +\\[127.0.0.5]")
        .containsPattern("dns.timeout +default +5s");

    settings("node: { adresses: [127.0.0.6] }\n");
    Await.until(
        TIMEOUT, "the error is logged", () -> text("log.err").contains("did you mean addresses?"));
    assertThat(command("status")).contains("127.0.0.5");
    settings("");
    Await.until(TIMEOUT, "the address is removed", () -> !command("status").contains("127.0.0.5"));
  }

  @Test
  void the_command_that_config_check_names_applies_an_edited_key_of_the_cluster_document()
      throws Exception {
    settings("mailerDaemon: { name: \"Ann's $relay\" }\n");
    assertThat(script("check", "config", "check", "-d", directory.toString()).waitFor())
        .isEqualTo(78);
    Await.until(
        TIMEOUT,
        "the reload fails",
        () -> text("log.err").contains("reload failed: mailerDaemon.name"));
    String message = text("check.err");
    assertThat(message)
        .endsWith(
            "run: mailraft config apply --patch '{mailerDaemon: {name: \"Ann'\\''s $relay\"}}' -d "
                + directory
                + "\n");
    assertThat(command("config", "apply", "--patch", "{mailerDaemon: {name: \"Ann's $relay\"}}"))
        .contains("applied");
    assertThat(command("config", "get")).contains("Ann's $relay", "192.0.2.1");

    settings("");
    Await.until(
        TIMEOUT,
        "the removal is a problem",
        () -> command("status").contains("--patch '{mailerDaemon: null}' -d " + directory));
    assertThat(command("config", "apply", "--patch", "{mailerDaemon: null}")).contains("applied");
    assertThat(command("config", "get")).doesNotContain("mailerDaemon");
  }

  private static String greeting() {
    try (Socket client = new Socket(InetAddress.getLoopbackAddress(), ports.get(1));
        BufferedReader in =
            new BufferedReader(
                new InputStreamReader(client.getInputStream(), StandardCharsets.US_ASCII))) {
      return String.valueOf(in.readLine());
    } catch (IOException e) {
      return e.toString();
    }
  }

  @Test
  void a_changed_allow_list_applies_to_new_connections() throws Exception {
    assertThat(greeting()).startsWith("220 ");
    Path fragment = Files.createDirectory(directory.resolve("conf.d")).resolve("allow.yaml");
    Files.writeString(fragment, "smtp: { allow: [192.0.2.0/24] }\n");
    Await.until(TIMEOUT, "clients on loopback are refused", () -> !greeting().startsWith("220 "));
    Files.delete(fragment);
    Await.until(TIMEOUT, "clients on loopback are accepted", () -> greeting().startsWith("220 "));
  }

  @Test
  void a_second_node_on_the_same_ports_names_the_setting_to_change() throws Exception {
    Path other = Files.createDirectory(directory.resolve("other"));
    Files.copy(directory.resolve("mailraft.yaml"), other.resolve("mailraft.yaml"));
    Process second = script("second", "start", "-d", other.toString());
    assertThat(second.waitFor()).isNotZero();
    assertThat(text("second.err"))
        .contains(
            "cannot bind 127.0.0.1:" + ports.get(0) + ": address in use; change cluster.peers.n1");
  }

  private static int edit(String editor) throws Exception {
    ProcessBuilder builder =
        NodeLauncher.script()
            .launch(directory, List.of())
            .command(SCRIPT.toString(), "config", "edit", "-d", directory.toString())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("edit.out").toFile());
    builder.environment().put("VISUAL", editor);
    builder
        .environment()
        .merge("MAILRAFT_JAVA_OPTS", " -Djava.io.tmpdir=" + directory, String::concat);
    return builder.start().waitFor();
  }

  private static String keptEdit() throws IOException {
    String output = text("edit.out").strip();
    return Files.readString(Path.of(output.substring(output.lastIndexOf("apply -f ") + 9)));
  }

  @Test
  void config_edit_applies_an_edit_and_keeps_one_that_fails() throws Exception {
    assertThat(edit("echo 'suppression: { complaints: 9d }  # why' >>"))
        .as(text("edit.out"))
        .isZero();
    assertThat(text("edit.out")).contains("+suppression: { complaints: 9d }  # why", "applied");

    assertThat(edit("echo 'zoens: {}' >>")).isEqualTo(2);
    assertThat(text("edit.out")).contains("did you mean zones?");
    assertThat(keptEdit()).contains("# why\nzoens: {}");

    // Somebody else applies a version while the editor is open, which also loses the key "version".
    String editor =
        "f() { sed s/9d/8d/ \"$1\" | '%s' config apply -f - -d '%s'; sed -i '/^version/d; s/9d/7d/' \"$1\"; }; f"
            .formatted(SCRIPT, directory);
    assertThat(edit(editor)).isEqualTo(1);
    assertThat(keptEdit()).contains("7d");
    assertThat(command("config", "get")).contains("suppression: { complaints: 8d }  # why");
  }
}
