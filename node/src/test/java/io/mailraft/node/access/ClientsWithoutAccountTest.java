package io.mailraft.node.access;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mailraft.demo.FreePorts;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.demo.compose.NodeCredentials;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.TestNode;
import io.mailraft.testkit.ExternalAddress;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What clients can do without an account, by default and with the settings for containers. */
@InTier(Tier.CLUSTER)
class ClientsWithoutAccountTest {
  private static final Path PACKAGING =
      Path.of(System.getProperty("mailraft.root", ".."), "packaging");
  private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");
  private static final InetAddress PROXY = InetAddress.ofLiteral("127.0.0.2");
  private static final String READ = "GET /v1/messages";

  /** Request that is invalid (415) if the client may send. */
  private static final String SEND = "POST /send";

  @TempDir private Path directory;

  private TestNode startWithHttp(String keys) throws Exception {
    return TestNode.in(directory).http("allow: [0.0.0.0/0], " + keys).start();
  }

  /** Sends a request from an address of this machine to loopback, and returns its status. */
  private static int status(InetAddress from, int port, String request, String... headers)
      throws IOException {
    try (Socket socket = new Socket(LOOPBACK, port, from, 0)) {
      socket.setSoTimeout((int) TIMEOUT.toMillis());
      StringBuilder text = new StringBuilder(request + " HTTP/1.1\r\nHost: 127.0.0.1\r\n");
      for (String header : headers) {
        text.append(header).append("\r\n");
      }
      socket.getOutputStream().write((text + "Content-Length: 0\r\n\r\n").getBytes(US_ASCII));
      String line =
          new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII)).readLine();
      return Integer.parseInt(line.split(" ", -1)[1]);
    }
  }

  @Test
  void i12_by_default_only_clients_on_loopback_have_http_rights() throws Exception {
    try (TestNode node = startWithHttp("proxies: [127.0.0.2]")) {
      int http = node.http().port();
      assertThat(status(LOOPBACK, http, READ)).isEqualTo(200);
      assertThat(status(LOOPBACK, http, SEND)).isEqualTo(415);
      for (String request : List.of(READ, SEND)) {
        assertThat(status(PROXY, http, request)).isEqualTo(403);
        assertThat(status(PROXY, http, request, "X-Forwarded-For: 127.0.0.1")).isEqualTo(403);
        assertThat(status(LOOPBACK, http, request, "X-Forwarded-For: 192.0.2.7")).isEqualTo(403);
        assertThat(status(LOOPBACK, http, request, "Forwarded: for=192.0.2.7")).isEqualTo(403);
      }
      Optional<InetAddress> beyond = ExternalAddress.find();
      assumeTrue(beyond.isPresent(), "this machine has no address beyond loopback");
      assertThat(status(beyond.get(), http, READ)).isEqualTo(403);
      assertThat(status(beyond.get(), http, SEND)).isEqualTo(403);
    }
  }

  @Test
  void i12_rights_that_the_settings_name_apply_to_all_allowed_clients() throws Exception {
    try (TestNode node = startWithHttp("proxies: [127.0.0.2], anonymous: [send]")) {
      int http = node.http().port();
      assertThat(status(PROXY, http, SEND, "X-Forwarded-For: 192.0.2.7")).isEqualTo(415);
      assertThat(status(PROXY, http, READ, "X-Forwarded-For: 192.0.2.7")).isEqualTo(403);
    }
  }

  /** Runs curl as a user of this machine, and returns the bodies, each with its status. */
  private static String curl(String user, String... arguments) throws Exception {
    List<String> command = new ArrayList<>(List.of("runuser", "-u", user, "--", "curl", "-sSg"));
    command.addAll(List.of("--noproxy", "*", "--max-time", "60", "-w", "status=%{http_code}\n"));
    command.addAll(List.of(arguments));
    Process curl = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(curl.getInputStream().readAllBytes(), US_ASCII);
    assertThat(curl.waitFor()).as(output).isZero();
    return output;
  }

  @Test
  @Needs({Prerequisite.ROOT, Prerequisite.CURL})
  void i12_by_default_other_local_users_can_send_but_not_read() throws Exception {
    int port = FreePorts.free(1).getFirst();
    String settings =
        """
        node: { dataDir: "%s" }
        cluster: { peers: { n1: "127.0.0.1:%d" }, shards: 1 }
        admin: { $LISTEN }
        smtp: { $LISTEN }
        http: { listen: "[::]:%d", allow: [127.0.0.0/8, "::1"] }
        zones: { default: { $SINK } }
        """
            .formatted(directory.resolve("data"), FreePorts.free(1).getFirst(), port);
    try (TestNode node = TestNode.in(directory).open(settings).start()) {
      String url = node.http().url();
      String mail =
          "{'from': 'a@example.com', 'to': 'b@example.net', 'text': 'reset', 'sendAt': '1d'}";
      String id = Provider.json(node.http().post("/v1/messages", mail)).get("id").asText();
      assertThat(curl("nobody", "--json", mail.replace('\'', '"'), url + "/v1/messages"))
          .contains("status=202");
      for (String base : List.of(url, "http://[::1]:" + port)) {
        for (String version : List.of("--http1.1", "--http2", "--http2-prior-knowledge")) {
          String fetch = base + "/fetch/" + id;
          assertThat(curl("root", version, fetch)).contains("reset", "status=200");
          assertThat(curl("nobody", version, fetch))
              .contains("only root and the user of the node", "status=403");
        }
      }
      assertThat(curl("nobody", url + "/v1/events")).contains("status=403");
      // All these requests use one connection.
      String[] reads =
          Stream.of(
                  "/v1/messages",
                  "/v1/messages/" + id,
                  "/v1/suppressions",
                  "/message/" + id,
                  "/queued/deferred/default",
                  "/counter/zone/default",
                  "/zones",
                  "/suppressionlist",
                  "/emails",
                  "/emails/" + id,
                  "/v3/example.com/events",
                  "/v2/email/suppression/addresses")
              .map(path -> url + path)
              .toArray(String[]::new);
      assertThat(curl("nobody", reads).split("status=403", -1)).hasSize(reads.length + 1);
      assertThat(curl("root", reads).split("status=200", -1)).hasSize(reads.length + 1);
    }
  }

  @Test
  @Needs({Prerequisite.ROOT, Prerequisite.CURL})
  void i12_rights_that_the_settings_name_apply_to_all_local_users() throws Exception {
    try (TestNode node = startWithHttp("loopbackRights: [read]")) {
      assertThat(curl("nobody", node.http().url() + "/v1/messages")).contains("status=200");
    }
  }

  /**
   * Only addresses, paths and the number of nodes differ from the file. {@code packaging/test}
   * checks the same for the Helm chart.
   */
  @Test
  void i12_the_settings_for_compose_require_accounts() throws Exception {
    NodeCredentials.main(new String[] {directory.toString(), "127.0.0.1"});
    List<Integer> ports = FreePorts.free(4);
    int smtp = ports.get(0);
    int http = ports.get(1);
    int metrics = ports.get(2);
    int raft = ports.get(3);
    String settings =
        Files.readString(PACKAGING.resolve("compose/mailraft.yaml"))
            .replaceAll("/run/secrets|/var/lib/mailraft", directory.toString())
            .replaceAll("(?s)peers:.*?\n  tls:", "peers: { n1: '127.0.0.1:" + raft + "' }\n  tls:")
            .replace("0.0.0.0:2525", "127.0.0.1:" + smtp)
            .replace("0.0.0.0:8080", "127.0.0.1:" + http)
            .replace("0.0.0.0:9464", "127.0.0.1:" + metrics)
            .replace("10.0.0.0/8", "127.0.0.0/8");
    try (TestNode node = TestNode.in(directory).open(settings + "admin: { $LISTEN }\n").start();
        SmtpClientSession session = node.smtp().connect()) {
      assertThat(session.command("MAIL FROM:<a@example.com>").code()).isEqualTo(530);
      assertThat(status(LOOPBACK, http, READ)).isEqualTo(401);
      assertThat(status(LOOPBACK, http, SEND)).isEqualTo(401);
      for (String path : List.of("/healthz", "/readyz", "/metrics")) {
        assertThat(status(LOOPBACK, metrics, "GET " + path)).as(path).isEqualTo(200);
      }
    }
  }

  @Test
  void the_credentials_for_compose_are_created_once_and_lack_the_key_of_the_authority()
      throws IOException {
    String[] arguments = {directory.resolve("credentials").toString(), "n1", "n2"};
    NodeCredentials.main(arguments);
    Path key = Path.of(arguments[0], "secrets.key");
    String first = Files.readString(key);
    NodeCredentials.main(arguments);
    assertThat(key).hasContent(first);
    assertThat(key.resolveSibling("").toFile().list())
        .containsExactlyInAnyOrder("ca.crt", "node.crt", "node.key", "secrets.key");
  }
}
