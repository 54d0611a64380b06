package io.mailraft.system.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.FreePorts;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.Tier;
import io.mailraft.testkit.DkimVerifier;
import io.mailraft.testkit.PebbleProcess;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * From the settings of a new node to a signed message, with the commands that the setup prints, and
 * on to three nodes as in docs/operate/nodes.md.
 */
@InTier(Tier.INTEROP)
class SetupTest {
  private static final Pattern API_KEY = Pattern.compile("mr_\\w+");
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String HOST = "mail.example.com";

  /** Ports that all machines use, each on its own address. */
  private record Ports(
      int raft, int local, int console, int admin, int acme, int smtp, int smtps, int https) {}

  private final Queue<SmtpSink.Received> received = new ConcurrentLinkedQueue<>();

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path directory;

  private Ports ports;
  private PebbleProcess pebble;

  private static String line(String output, String start) {
    return output.lines().filter(each -> each.startsWith(start)).findFirst().orElseThrow();
  }

  @Test
  @Needs({Prerequisite.PEBBLE, Prerequisite.CURL, Prerequisite.SWAKS, Prerequisite.DKIM_VERIFIERS})
  void an_interrupted_setup_continues_and_no_client_gets_an_error_while_two_nodes_join()
      throws Exception {
    Iterator<Integer> free = FreePorts.free(8).iterator();
    ports =
        new Ports(
            free.next(),
            free.next(),
            free.next(),
            free.next(),
            free.next(),
            free.next(),
            free.next(),
            free.next());
    try (var authority =
            PebbleProcess.start(directory.resolve("pebble"), ports.acme(), Duration.ofDays(90));
        var sink =
            SmtpSink.start(SmtpSink.Options.of(received::add).withKeep(SmtpSink.Keep.CONTENT));
        var n1 = new SetupMachine(directory.resolve("n1"), "127.0.0.1", HOST);
        var n2 = new SetupMachine(directory.resolve("n2"), "127.0.0.2", "mail2.example.com");
        var n3 = new SetupMachine(directory.resolve("n3"), "127.0.0.3", "mail3.example.com")) {
      pebble = authority;
      String key = setUpFirstNode(n1, sink);
      received.clear();
      try (var clients = new VerifyingClients(pebble.root(), "app", key)) {
        grow(n1, n2, n3, clients);
      }

      n3.powerOff();
      assertThat(n1.quick(1, "node can-stop")).contains("Mail would stop without n1");
    }
  }

  private String settings(SetupMachine machine) {
    return """
    smtp: { listen: "ADDRESS:%d" }
    http: { listen: "ADDRESS:%d" }
    admin: { listen: "ADDRESS:%d" }
    acmeListener: { listen: "ADDRESS:%d" }
    node: { authorities: "%s" }
    dns: { servers: ["127.0.0.1:%d"] }
    """
        .replace("ADDRESS", machine.address)
        .formatted(
            ports.local(),
            ports.console(),
            ports.admin(),
            ports.acme(),
            pebble.authority(),
            pebble.dns().port());
  }

  private String listeners(SetupMachine machine) {
    return " --hostname %s --listen %s --smtp-port %d --smtps-port %d --https-port %d"
        .formatted(machine.host, machine.address, ports.smtp(), ports.smtps(), ports.https());
  }

  /** Returns the API key. */
  private String setUpFirstNode(SetupMachine n1, SmtpSink sink) throws Exception {
    String settings =
        settings(n1)
            + """
            cluster: { peers: { n1: "127.0.0.1:%d" } }
            zones: { default: { host: 127.0.0.1, port: %d } }
            """
                .formatted(ports.raft(), sink.port());
    Files.writeString(n1.directory.resolve("mailraft.yaml"), settings);
    String acme = " --accept-terms --acme-directory " + pebble.url("/dir");
    String options = listeners(n1) + " --domain example.com";

    assertThat(n1.mailraft(2, "setup" + options)).contains("--accept-terms");
    try (var _ = new ServerSocket(ports.smtp(), 1, InetAddress.getLoopbackAddress())) {
      assertThat(n1.mailraft(1, "setup" + options + acme)).contains("with --smtp-port");
    }
    assertThat(n1.directory.resolve("conf.d")).doesNotExist();

    Process first = n1.start("first", "setup --wait 5m" + options + acme);
    n1.awaitOutput(first, "first", "Start the node");
    n1.start("node.log", "start");
    n1.awaitOutput(first, "first", "DKIM, DMARC ...");
    first.destroyForcibly().waitFor();

    pebble.dns().address(HOST, "127.0.0.1").mx("example.com", 10, HOST);
    assertThat(n1.mailraft(1, "setup" + acme))
        .contains("PASS  certificate", "without a DKIM signature")
        .doesNotContain("mr_");
    long orders = pebble.requests(PebbleProcess.NEW_ORDER);
    Map<String, String> records = new HashMap<>();
    n1.text("first")
        .lines()
        .map(each -> each.split(" +", 4))
        .filter(cells -> cells.length == 4 && cells[1].equals("TXT"))
        .forEach(cells -> records.put(cells[2], cells[3]));
    // With a smarthost, its operator provides the SPF record.
    records.put("example.com", "v=spf1 ip4:198.51.100.7 ~all");
    records.forEach(pebble.dns()::txt);
    String ready = n1.mailraft(0, "setup --to ada@example.net");
    assertThat(ready).contains("PASS  way out").doesNotContain("Wrote", "Added");

    String trust =
        " --cacert %s --resolve %s:%d:127.0.0.1 --noproxy '*'"
            .formatted(pebble.root(), HOST, ports.https());
    n1.shell(line(ready, "  curl ") + " --fail" + trust);
    n1.shell(line(ready, "  swaks ").replace(HOST, "127.0.0.1"));
    Await.until(TIMEOUT, "both messages have arrived", () -> received.size() == 2);
    assertThat(received).extracting(SmtpSink.Received::helo).containsOnly(HOST);
    assertThat(
            DkimVerifier.errors(
                records, received.stream().map(SmtpSink.Received::content).toList()))
        .isEmpty();

    String curl = "curl -so /dev/null -w '%{http_code} '" + trust + " ";
    String https = "https://" + HOST + ":" + ports.https();
    String key = line(ready, "  password").strip().split(" +", 3)[1];
    String calls =
        String.join(
            ";",
            curl + https + "/v1/messages",
            curl + https + "/v1/admin/status -u app:" + key,
            curl + "http://127.0.0.1:" + ports.console());
    assertThat(n1.shell(calls)).isEqualTo("401 404 200 ");
    assertThat(n1.mailraft(0, "setup")).contains("Bearer $KEY").doesNotContain("mr_", "Added");
    String added = n1.quick(0, "account key add app --role manage");
    String manager = API_KEY.matcher(added).results().findFirst().orElseThrow().group();
    String list = curl + https + "/v1/messages -u app:";
    assertThat(n1.shell(list + key + ";" + list + manager))
        .as("the first key can only send")
        .isEqualTo("403 200 ");
    assertThat(pebble.requests(PebbleProcess.NEW_ORDER)).isEqualTo(orders);
    assertThat(n1.directory.resolve("mailraft.yaml")).hasContent(settings);
    return key;
  }

  private void grow(SetupMachine n1, SetupMachine n2, SetupMachine n3, VerifyingClients clients)
      throws Exception {
    addClients(n1, clients);
    String document = n1.quick(0, "config get");
    assertThat(document).doesNotContain("acme");
    assertThat(n1.quick(0, "node can-stop")).contains("n1 is the only node");

    String token = n1.mailraft(0, "node token --address 127.0.0.11:" + ports.raft());
    assertThat(token).doesNotContain("restart");
    assertThat(n1.directory.resolve("mailraft.yaml.joined")).hasContent("n1");
    join(n2, token);
    addClients(n2, clients);

    String file = "conf.d/zz-setup.yaml";
    String before = n2.text(file);
    assertThat(n2.mailraft(1, "setup --smtps-port 0"))
        .contains("Nothing was changed", "Mail would stop without n2", "--force");
    assertThat(n2.text(file)).isEqualTo(before);
    assertThat(n2.mailraft(1, "setup --smtps-port 0 --force")).contains("Wrote", "Stop the node");
    Files.writeString(n2.directory.resolve(file), before);

    join(n3, n1.quick(0, "node token"));
    addClients(n3, clients);
    Await.until(TIMEOUT, "a node is spare", () -> n1.quick("node can-stop").status() == 0);
    assertThat(n1.quick(0, "config get")).isEqualTo(document);
    assertThat(n1.quick(0, "status")).doesNotContain("restart");

    n2.quick(0, "config apply --patch {\"zones\":{\"default\":{\"connections\":3}}}");
    // As it is kept in git.
    Path older =
        Files.write(
            directory.resolve("older.yaml"),
            document.lines().filter(each -> !each.startsWith("version:")).toList());
    assertThat(n3.quick(0, "config apply --file " + older)).contains("connections");
    assertThat(n1.quick(0, "certificate renew --force")).contains(n1.host, n2.host, n3.host);
    clients.expectNoError();

    List<String> accepted = clients.finish();
    Await.until(TIMEOUT, "all mail has arrived", () -> received.size() >= accepted.size());
    assertThat(received.stream().flatMap(message -> message.recipients().stream()))
        .containsExactlyInAnyOrderElementsOf(accepted);
  }

  private void join(SetupMachine machine, String tokenOutput) throws Exception {
    Files.writeString(machine.directory.resolve("mailraft.yaml"), settings(machine));
    Path token =
        Files.writeString(directory.resolve("token"), tokenOutput.lines().toList().getLast());
    pebble.dns().address(machine.host, machine.address);
    machine.mailraft(
        0,
        "node join --token-file %s --address %s:%d"
            .formatted(token, machine.address, ports.raft()));
    // Without systemd, the setup leaves the start to the operator.
    assertThat(machine.mailraft(1, "setup" + listeners(machine))).contains("Start the node");
    machine.awaitOutput(machine.start("node.log", "start"), "node.log", " ready: ");
    assertThat(machine.mailraft(0, "setup")).contains("PASS  certificate").doesNotContain("Wrote");
  }

  private void addClients(SetupMachine machine, VerifyingClients clients) throws Exception {
    clients.add(
        machine.host,
        new InetSocketAddress(machine.address, ports.smtp()),
        new InetSocketAddress(machine.address, ports.https()));
    clients.expectNoError();
  }
}
