package io.mailraft.system.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.FreePorts;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.NodeLauncher;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.Tier;
import io.mailraft.ops.Main;
import io.mailraft.torture.faults.FakeClock;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine.Help.Ansi;

/** A second machine joins a cluster that began as one node on loopback without certificates. */
@InTier(Tier.CLUSTER)
class NodeJoinTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final Path SCRIPT = Path.of(System.getProperty("mailraft.root"), "mailraft");

  @TempDir private Path directory = Path.of("");
  private final List<Process> processes = new ArrayList<>();
  private List<Integer> ports = List.of();
  private Map<String, String> environment = Map.of();
  private SmtpSink sink;
  private FakeDnsServer dns;

  @BeforeEach
  void start() throws Exception {
    ports = FreePorts.free(9);
    sink = SmtpSink.start(SmtpSink.Options.of(received -> {}));
    dns = FakeDnsServer.start();
  }

  @AfterEach
  void stop() throws Exception {
    processes.forEach(Process::destroy);
    for (Process process : processes) {
      if (!process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
        process.destroyForcibly();
      }
    }
    sink.close();
    dns.close();
  }

  /** Writes the settings of a node, with three ports for clients. */
  private void settings(String node, int firstPort, String more) throws IOException {
    Files.createDirectories(directory.resolve(node));
    Files.writeString(
        directory.resolve(node + "/mailraft.yaml"),
        """
        smtp: { listen: "127.0.0.1:%d" }
        http: { listen: "127.0.0.1:%d" }
        admin: { listen: "127.0.0.1:%d" }
        zones: { default: { host: 127.0.0.1, port: %d } }
        dns: { servers: ["127.0.0.1:%d"] }
        %s
        """
            .formatted(
                ports.get(firstPort),
                ports.get(firstPort + 1),
                ports.get(firstPort + 2),
                sink.port(),
                dns.port(),
                more));
  }

  private Process script(String node, String... args) throws IOException {
    List<String> command = new ArrayList<>(List.of(SCRIPT.toString()));
    command.addAll(List.of(args));
    command.addAll(List.of("-d", directory.resolve(node).toString()));
    File log = directory.resolve(node + ".log").toFile();
    ProcessBuilder builder = NodeLauncher.script().launch(directory.resolve(node), List.of());
    builder.environment().putAll(environment);
    Process process =
        builder
            .command(command)
            .redirectErrorStream(true)
            .redirectOutput(log)
            .redirectInput(new File("/dev/null"))
            .start();
    processes.add(process);
    return process;
  }

  private String log(String node) {
    try {
      return Files.readString(directory.resolve(node + ".log"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Process startNode(String node) throws Exception {
    Process process = script(node, "start");
    Await.until(TIMEOUT, node + " is ready", () -> log(node).contains(" ready: "));
    return process;
  }

  /** Runs {@code node join}, and returns its output. */
  private String join(String token, int exitStatus) throws Exception {
    return awaitJoin(startJoin(token), exitStatus);
  }

  private Process startJoin(String token) throws IOException {
    Path file = Files.writeString(directory.resolve("token"), token + "\n");
    return script(
        "n2",
        "node",
        "join",
        "--token-file",
        file.toString(),
        "--address",
        "127.0.0.1:" + ports.get(8));
  }

  private String awaitJoin(Process process, int exitStatus) throws InterruptedException {
    assertThat(process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
    assertThat(process.exitValue()).as(log("n2")).isEqualTo(exitStatus);
    return log("n2");
  }

  private String command(String node, StringWriter notes, String... args) {
    StringWriter out = new StringWriter();
    List<String> all = new ArrayList<>(List.of(args));
    all.addAll(List.of("-d", directory.resolve(node).toString(), "--timeout", "60s"));
    Main.run(
        new PrintWriter(out, true),
        new PrintWriter(notes, true),
        Ansi.OFF,
        all.toArray(String[]::new));
    return out.toString().strip();
  }

  @Test
  void a_machine_joins_with_a_token_and_delivers_mail() throws Exception {
    settings(
        "n1",
        0,
        "cluster: { leaseTerm: 6s, peers: { n1: \"127.0.0.1:%d\" } }".formatted(ports.get(6)));
    Process first = startNode("n1");
    StringWriter notes = new StringWriter();
    assertThat(command("n1", notes, "node", "token")).isEmpty();
    assertThat(notes.toString()).contains("other machines cannot reach n1 at 127.0.0.1:");
    String address = "127.0.0.1:" + ports.get(7);
    try (var _ = new ServerSocket(ports.get(7), 1, InetAddress.getLoopbackAddress())) {
      assertThat(command("n1", notes, "node", "token", "--address", address)).isNotEmpty();
      assertThat(notes.toString()).contains("First restart n1");
    }
    assertThat(command("n1", notes, "node", "rotate-keys")).isEmpty();
    assertThat(notes.toString()).contains("restart it first");
    StringWriter later = new StringWriter();
    String token = command("n1", later, "node", "token", "--address", address);
    assertThat(later.toString()).contains("node join").doesNotContain("restart");

    settings("n2", 3, "");
    first.destroy();
    assertThat(first.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();

    assertThat(failure("n2", 2, "node", "join", token))
        .contains("must not be an argument")
        .doesNotContain(token);

    // "systemctl restart" returns before the first node listens again.
    Process early = startJoin(token);
    Await.until(TIMEOUT, "the join has tried n1", () -> log("n2").contains("Connection refused"));
    first = startNode("n1");
    assertThat(awaitJoin(early, 0))
        .contains("waiting up to 120 s", "this machine is node n2 of cluster mailraft, with n1");
    assertThat(join(token, 74)).contains("this machine is already node n2 of cluster mailraft");
    Process second = startNode("n2");
    assertThat(command("n2", notes, "config", "get", "--effective").lines())
        .anyMatch(line -> line.contains("leaseTerm") && line.contains("6s"));

    HttpRequest message =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + ports.get(4) + "/v1/messages"))
            .header("Content-Type", "application/json")
            .POST(
                HttpRequest.BodyPublishers.ofString(
                    "{\"from\": \"a@example.com\", \"to\": \"b@example.net\", \"text\": \"x\"}"))
            .build();
    try (HttpClient client = HttpClient.newHttpClient()) {
      assertThat(client.send(message, BodyHandlers.ofString()).statusCode()).isEqualTo(202);
    }
    Await.until(TIMEOUT, "the sink has the message", () -> sink.messages() == 1);
    assertThat(command("n1", notes, "audit")).contains("join node").doesNotContain(token);

    second.destroy();
    assertThat(second.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
    assertThat(failure("n2", 74, "node", "rejoin")).contains("node recover --without n2");
    assertThat(directory.resolve("n2/data/raft.old-1")).doesNotExist();

    first.destroy();
    assertThat(first.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
    // A disk that is not mounted: neither node may start a new cluster.
    for (String node : List.of("n1", "n2")) {
      Files.move(directory.resolve(node + "/data"), directory.resolve(node + "/unmounted"));
      assertThat(failure(node, 78, "start"))
          .contains("this machine is node " + node, "node join --replace " + node);
    }
  }

  @Test
  @InTier(Tier.MEMBERS)
  @Needs(Prerequisite.FAKETIME)
  void nodes_that_were_killed_just_after_a_join_renew_their_expired_certificates()
      throws Exception {
    settings("n1", 0, "cluster: { peers: { n1: \"127.0.0.1:%d\" } }".formatted(ports.get(6)));
    settings("n2", 3, "");
    Process first = startNode("n1");
    String token =
        command(
            "n1", new StringWriter(), "node", "token", "--address", "127.0.0.1:" + ports.get(7));
    var _ = join(token, 0);
    for (Process node : List.of(startNode("n2"), first)) {
      assertThat(node.destroyForcibly().waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
    }

    try (FakeClock clock = FakeClock.create(directory.resolve("clock"))) {
      clock.jump(Duration.ofDays(100));
      environment = clock.environment();
      var _ = script("n1", "start");
      var _ = script("n2", "start");
      // With libfaketime, a start takes several times as long.
      Await.until(TIMEOUT.multipliedBy(3), "n2 is ready", () -> log("n2").contains(" ready: "));
      assertThat(log("n2")).contains("certificate of this node issued");
    }
  }

  /** Runs a command that must end with an exit status, and returns its output. */
  private String failure(String node, int exitStatus, String... args) throws Exception {
    Process process = script(node, args);
    assertThat(process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).as(log(node)).isTrue();
    assertThat(process.exitValue()).as(log(node)).isEqualTo(exitStatus);
    return log(node);
  }
}
