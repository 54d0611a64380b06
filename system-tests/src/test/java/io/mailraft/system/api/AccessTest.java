package io.mailraft.system.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.mailraft.demo.PeerCertificate;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.ops.Main;
import io.mailraft.system.cluster.ClusterRun;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyPairGenerator;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine.Help.Ansi;

/** Authentication of clients, and the HTTP hook that checks each message. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Needs(Prerequisite.CURL)
class AccessTest {
  /** Line that {@code htpasswd -B} wrote for the password s3cret. */
  private static final String ALICE =
      "alice:$2y$05$LVOJL3wPNy7l55qskustIeKhj0YwEXmem35R0XMykR7tfwHRvMKNe";

  private static final Pattern ID = Pattern.compile("\"id\":\"([0-9a-f]{18})\"");
  private static final String DEFER_RESPONSE =
      """
      {"deferDelivery": 3600000, "rewriteFrom": "bounces@sender.example",
       "dkim": {"keys": {"domainName": "sender.example", "keySelector": "s1",
                         "privateKey": "%s"}}}
      """
          .formatted(privateKey());

  private static String privateKey() {
    try {
      byte[] key =
          KeyPairGenerator.getInstance("Ed25519").generateKeyPair().getPrivate().getEncoded();
      return "-----BEGIN PRIVATE KEY-----"
          + Base64.getEncoder().encodeToString(key)
          + "-----END PRIVATE KEY-----";
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  private final Queue<SmtpSink.Received> received = new ConcurrentLinkedQueue<>();
  private final Queue<String> hookRequests = new ConcurrentLinkedQueue<>();
  private Path directory;
  private SmtpSink sink;
  private HttpServer hookServer;
  private LocalCluster cluster;
  private NodeProcess node;
  private PeerCertificate certificate;

  @BeforeAll
  void start(@TempDir Path temporary) throws Exception {
    directory = temporary;
    sink = SmtpSink.start(SmtpSink.Options.of(received::add));
    hookServer = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    hookServer.createContext("/config", this::answer);
    hookServer.start();
    certificate = PeerCertificate.make(directory.resolve("tls"), List.of("127.0.0.1"));
    Path users = directory.resolve("users");
    cluster =
        LocalCluster.create(
            LocalCluster.Options.of(1, sink.port())
                .withSettings(
                    """
                    access: { usersFile: "%s" }
                    hooks:
                      http:
                        app: { url: "http://127.0.0.1:%d/config", format: zonemta, events: [sender] }
                    """
                        .formatted(users, hookServer.getAddress().getPort())));
    node = cluster.node("n1");
    String closed =
        ": { auth: { required: true, allowPlaintext: false }, tls: { certificate: \"%s\", key: \"%s\" }, "
            .formatted(certificate.certificate(), certificate.key());
    Files.writeString(
        node.configFile(),
        Files.readString(node.configFile())
            .replace("smtp: { ", "smtp" + closed)
            .replace("http: { ", "http" + closed));
    Files.writeString(users, ALICE + "\n");
    // Not with startAll, which requests /readyz without TLS.
    node.start();
    node.awaitReadyLine(ClusterRun.TIMEOUT);
  }

  @AfterAll
  void stop() throws IOException {
    if (cluster != null) {
      cluster.close();
    }
    if (hookServer != null) {
      hookServer.stop(0);
    }
    if (sink != null) {
      sink.close();
    }
  }

  private void answer(HttpExchange exchange) throws IOException {
    String form = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
    hookRequests.add(form);
    String text =
        form.startsWith("from=refused")
            ? "{\"error\": \"Not you\", \"code\": 554}"
            : form.startsWith("from=busy")
                ? "{\"error\": \"Not now\", \"code\": 421}"
                : form.startsWith("from=later") ? DEFER_RESPONSE : "{}";
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    exchange.sendResponseHeaders(200, bytes.length);
    exchange.getResponseBody().write(bytes);
    exchange.close();
  }

  private record CommandResult(int status, String output) {}

  private CommandResult run(String... command) throws Exception {
    Path outputFile = directory.resolve("printed");
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(outputFile.toFile())
            .start();
    if (!process.waitFor(ClusterRun.TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
      process.destroyForcibly();
      throw new IllegalStateException(command[0] + " did not exit");
    }
    return new CommandResult(process.exitValue(), Files.readString(outputFile));
  }

  private CommandResult curl(String path, String... more) throws Exception {
    List<String> command = new ArrayList<>(List.of("curl", "-sS", "--noproxy", "*", "--cacert"));
    command.add(certificate.authority().toString());
    command.addAll(List.of(more));
    command.add("https://127.0.0.1:" + node.http().getPort() + path);
    return run(command.toArray(String[]::new));
  }

  private CommandResult send(String from, String... more) throws Exception {
    List<String> words =
        new ArrayList<>(List.of("-u", "alice:s3cret", "-H", "Content-Type: application/json"));
    words.addAll(List.of(more));
    words.addAll(
        List.of(
            "-d",
            "{\"from\":\""
                + from
                + "\",\"to\":\"b@dest.example\",\"subject\":\"x\",\"text\":\"y\"}"));
    return curl("/send", words.toArray(String[]::new));
  }

  private SmtpSink.Received arrived(String from) throws Exception {
    Await.until(
        ClusterRun.TIMEOUT,
        "mail from " + from + " has arrived",
        () -> received.stream().anyMatch(mail -> mail.mailFrom().equals(from)));
    return received.stream().filter(mail -> mail.mailFrom().equals(from)).findFirst().orElseThrow();
  }

  private static String text(SmtpSink.Received mail) {
    return new String(mail.content(), StandardCharsets.ISO_8859_1);
  }

  @Test
  @Needs(Prerequisite.SWAKS)
  void the_received_header_names_the_account_and_the_tls_version() throws Exception {
    CommandResult result =
        run(
            "swaks",
            "--server",
            "127.0.0.1:" + node.smtp().getPort(),
            "--from",
            "smtp@sender.example",
            "--to",
            "b@dest.example",
            "--tls",
            "--auth",
            "PLAIN",
            "--auth-user",
            "alice",
            "--auth-password",
            "s3cret");
    assertThat(result.status()).as(result.output()).isZero();
    assertThat(text(arrived("smtp@sender.example")))
        .contains("with ESMTPSA (version=TLSv1.3 cipher=TLS_")
        .contains(" (listener ")
        .doesNotContain("alice");
    assertThat(hookRequests).anyMatch(form -> form.contains("transtype=ESMTPSA&user=alice"));
  }

  @Test
  void a_message_by_http_belongs_to_the_authenticated_account() throws Exception {
    CommandResult result =
        send(
            "http@sender.example",
            "-H",
            "X-Authenticated-User: boss",
            "-H",
            "X-Originating-IP: 192.0.2.7");
    assertThat(result.output()).contains("\"response\":\"Message queued as ");
    assertThat(text(arrived("http@sender.example")))
        .contains(" (listener api)")
        .doesNotContain("alice");
    assertThat(hookRequests)
        .contains(
            "from=http%40sender.example&origin=127.0.0.1&originhost=%5B127.0.0.1%5D"
                + "&transhost=%5B127.0.0.1%5D&transtype=HTTP&user=alice");
  }

  @Test
  void requests_without_an_account_are_rejected() throws Exception {
    for (String path :
        List.of(
            "/send",
            "/zones",
            "/counter/zone/default",
            "/v1/messages",
            "/docs",
            "/fetch/x",
            "/metrics")) {
      assertThat(curl(path, "-o", "/dev/null", "-w", "%{http_code}").output())
          .as(path)
          .isEqualTo("401");
    }
    assertThat(curl("/healthz").output()).isEqualTo("alive\n");
    assertThat(curl("/readyz").output()).isEqualTo("ready\n");
    assertThat(curl("/zones", "-H", "Authorization: Bearer alice.s3cret").status()).isZero();
  }

  @Test
  void a_repeated_request_does_not_call_the_hook_again() throws Exception {
    List<String> ids = new ArrayList<>();
    for (int i = 0; i < 2; i++) {
      CommandResult result =
          curl(
              "/v1/messages",
              "-u",
              "alice:s3cret",
              "-H",
              "Content-Type: application/json",
              "-H",
              "Idempotency-Key: whole",
              "-d",
              "{\"raw\": \"From: raw@sender.example\\nTo: b@dest.example\\n\\nHello\\n\"}");
      Matcher id = ID.matcher(result.output());
      assertThat(id.find()).as(result.output()).isTrue();
      ids.add(id.group(1));
    }
    assertThat(ids.getFirst()).isEqualTo(ids.getLast());
    assertThat(hookRequests.stream().filter(form -> form.startsWith("from=raw%40"))).hasSize(1);
  }

  @Test
  void the_hook_can_reject_and_defer_messages_and_its_private_keys_stay_secret() throws Exception {
    CommandResult refused = send("refused@sender.example", "-w", "%{http_code}");
    assertThat(refused.output()).contains("\"error\":\"Not you\"").endsWith("403");
    CommandResult busy = send("busy@sender.example", "-w", "%{http_code} %header{retry-after}");
    assertThat(busy.output()).contains("\"error\":\"Not now\"").containsPattern("503 [0-9]+$");
    CommandResult later = send("later@sender.example");
    Matcher id = ID.matcher(later.output());
    assertThat(id.find()).as(later.output()).isTrue();
    String message = curl("/message/" + id.group(1), "-u", "alice:s3cret").output();
    assertThat(message)
        .contains("\"from\":\"bounces@sender.example\"")
        .contains("\"keys\":[{\"domainName\":\"sender.example\",\"keySelector\":\"s1\"}]")
        .contains("\"status\":\"DEFERRED\"")
        .doesNotContain("BEGIN PRIVATE KEY");
    assertThat(Files.readString(node.errorLog())).doesNotContain("BEGIN PRIVATE KEY");
  }

  /**
   * Runs {@code mailraft status} with this token file, checks the exit status, and returns the
   * output.
   */
  private String status(Path tokenFile, int expected) {
    return status(tokenFile, node.admin().getPort(), expected);
  }

  private String status(Path tokenFile, int port, int expected) {
    return run("status", tokenFile, port, expected);
  }

  private static String run(String command, Path tokenFile, int port, int expected) {
    StringWriter text = new StringWriter();
    PrintWriter out = new PrintWriter(text, true);
    int code =
        Main.run(
            out,
            out,
            Ansi.OFF,
            command,
            "--server",
            "127.0.0.1:" + port,
            "--token-file",
            tokenFile.toString());
    assertThat(code).as(text.toString()).isEqualTo(expected);
    return text.toString();
  }

  @Test
  void commands_need_the_admin_token_of_the_node() throws Exception {
    Path token = node.dataDirectory().resolve("admin.token");
    assertThat(status(token, 0)).contains("seen from n1");
    Path missing = directory.resolve("missing.token");
    assertThat(status(missing, 3)).contains(missing.toString(), "MAILRAFT_TOKEN_FILE");
    Path wrong = Files.writeString(directory.resolve("wrong.token"), "0".repeat(64));
    assertThat(status(wrong, 3)).contains("rejected the token in " + wrong, "MAILRAFT_TOKEN_FILE");
    assertThat(run("events", wrong, node.admin().getPort(), 3)).contains("rejected the token in");
    // The default token files of the commands. The home of the node is the directory of the
    // cluster.
    for (String name : List.of("admin-127.0.0.1-%d.token", "admin-%d.token")) {
      assertThat(
              node.errorLog()
                  .resolveSibling(".mailraft")
                  .resolve(name.formatted(node.admin().getPort())))
          .hasSameTextualContentAs(token);
    }
  }

  /** Accepts HTTP/2 connections as another user, and prints what it receives. */
  private static final String IMPOSTOR =
      """
      import socket, sys
      s = socket.socket()
      s.bind(('127.0.0.1', 0))
      s.listen()
      print(s.getsockname()[1], flush=True)
      c = s.accept()[0]
      c.sendall(bytes(3) + b'\\x04' + bytes(5))
      while True:
          data = c.recv(65536)
          if not data:
              break
          print(data, flush=True)
      """;

  @Test
  @Needs({Prerequisite.ROOT, Prerequisite.PYTHON})
  void the_admin_token_is_not_sent_to_a_process_of_another_user() throws Exception {
    Path token = node.dataDirectory().resolve("admin.token");
    Process impostor =
        new ProcessBuilder("runuser", "-u", "nobody", "--", "python3", "-c", IMPOSTOR)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    try (BufferedReader received = impostor.inputReader(StandardCharsets.US_ASCII)) {
      int port = Integer.parseInt(received.readLine());
      assertThat(status(token, port, 3)).contains("is not the node of " + token, "user id 65534");
      assertThat(received.lines())
          .isNotEmpty()
          .noneMatch(line -> line.contains("Bearer") || line.contains("authorization"));
    } finally {
      impostor.destroyForcibly().waitFor();
    }
  }

  @Test
  void only_the_user_of_the_node_can_read_its_data() throws Exception {
    try (Stream<Path> files = Files.walk(node.dataDirectory())) {
      assertThat(files)
          .isNotEmpty()
          .allSatisfy(file ->
              assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                  .as(file.toString())
                  .endsWith("------"));
    }
  }
}
