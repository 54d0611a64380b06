package io.mailraft.node.rig;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mailraft.api.AdminTokenFiles;
import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.AccountsGrpc;
import io.mailraft.api.admin.AddDkimKeyRequest;
import io.mailraft.api.admin.ApplyDocumentRequest;
import io.mailraft.api.admin.DkimKeyInfo;
import io.mailraft.api.admin.DkimKeysGrpc;
import io.mailraft.api.admin.DocumentsGrpc;
import io.mailraft.api.admin.GetDocumentRequest;
import io.mailraft.api.admin.RemoveAccountRequest;
import io.mailraft.api.admin.Role;
import io.mailraft.api.admin.SecretsGrpc;
import io.mailraft.api.admin.SetAccountRequest;
import io.mailraft.api.admin.SetSecretRequest;
import io.mailraft.api.client.AdminClient;
import io.mailraft.config.ConfigLoader;
import io.mailraft.config.ConfigSources;
import io.mailraft.config.LoadedConfig;
import io.mailraft.node.Node;
import io.mailraft.node.log.LoggingSetup;
import io.mailraft.testkit.DkimVerifier;
import io.mailraft.testkit.FreePorts;
import io.mailraft.testkit.SinkAction;
import io.mailraft.testkit.SmtpSink;
import io.mailraft.testkit.SmtpSink.Received;
import io.mailraft.testkit.cluster.Await;
import io.mailraft.testkit.cluster.SmtpClientSession;
import io.mailraft.testkit.cluster.SmtpClientSession.Reply;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** Node with DKIM keys, accounts and all kinds of listeners, and a sink for its mail. */
public final class SigningNode implements AutoCloseable {
  public static final Duration TIMEOUT = Duration.ofSeconds(60);
  public static final String PASSWORD = "correct horse";
  private static final Pattern SIGNER = Pattern.compile("(?m)^\\td=([^;]+);");

  /** Listeners. The ordinal is the index of the port. */
  public enum Port {
    RAFT,
    ADMIN,
    HTTP,
    /** Trusts clients without an account, and accepts XCLIENT. */
    OPEN,
    /** Does not allow reserved domains to clients without an account. */
    STRICT,
    REPORTS,
    METRICS
  }

  final AdminClient admin;
  private final List<Received> received = new CopyOnWriteArrayList<>();
  private final Map<String, String> records = new HashMap<>();
  private final HttpClient client = HttpClient.newHttpClient();
  private final List<Integer> ports = FreePorts.free(Port.values().length);
  private final SmtpSink sink;
  private final Node node;

  /**
   * @param settings further settings; the zone {@code returned} has mail to returned.example
   */
  public SigningNode(Path directory, String settings) throws Exception {
    sink =
        SmtpSink.start(
            SmtpSink.Options.of(received::add)
                .withScript(
                    point ->
                        point.argument().startsWith("unknown@")
                            ? SinkAction.reply("550 5.1.1 No such user")
                            : SinkAction.PROCEED));
    Path data = directory.resolve("data");
    Path file =
        Files.writeString(
            directory.resolve("mailraft.yaml"),
            """
            cluster: { peers: { n1: "127.0.0.1:%d" } }
            admin: { listen: "127.0.0.1:%d" }
            http: { listen: "127.0.0.1:%d" }
            smtp:
              - name: open
                listen: "127.0.0.1:%d"
                allow: [127.0.0.1]
                xclient: [127.0.0.1]
                auth: { required: false, allowPlaintext: true }
              - { name: strict, listen: "127.0.0.1:%d", auth: { anyDomain: false } }
            reportListener: { listen: "127.0.0.1:%d" }
            metrics: { listen: "127.0.0.1:%d" }
            """
                    .formatted(ports.toArray())
                + """
                node: { dataDir: "%s" }
                dns: { servers: ["127.0.0.1:9"] }
                zones:
                  default: { host: 127.0.0.1, port: %d }
                  returned: { host: 127.0.0.1, port: %d, recipientDomains: [returned.example] }
                  plain: { host: 127.0.0.1, port: %d }
                """
                    .formatted(data, sink.port(), sink.port(), sink.port())
                + settings);
    LoadedConfig loaded = ConfigLoader.load(ConfigSources.of(Optional.of(file)));
    node =
        new Node(
            loaded,
            Optional.empty(),
            directory,
            InstantSource.system(),
            LoggingSetup.apply(loaded.config().log()),
            _ -> {});
    node.start();
    admin =
        AdminClient.of(
            "127.0.0.1", port(Port.ADMIN), Optional.of(AdminTokenFiles.inDataDirectory(data)));
  }

  private int port(Port port) {
    return ports.get(List.of(Port.values()).indexOf(port));
  }

  public void secret(String name, String value) throws Exception {
    SetSecretRequest request =
        SetSecretRequest.newBuilder()
            .setName(name)
            .setValue(ByteString.copyFromUtf8(value))
            .build();
    var _ = admin.call(SecretsGrpc.getSetSecretMethod(), request, TIMEOUT);
  }

  /** Imports a key with the selector s1 for each domain. */
  public void keys(String... domains) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
    generator.initialize(2048);
    String pem =
        "-----BEGIN PRIVATE KEY-----\n"
            + Base64.getMimeEncoder()
                .encodeToString(generator.generateKeyPair().getPrivate().getEncoded())
            + "\n-----END PRIVATE KEY-----\n";
    for (String domain : domains) {
      AddDkimKeyRequest request =
          AddDkimKeyRequest.newBuilder()
              .setDomain(domain)
              .setSelector("s1")
              .setPrivateKey(pem)
              .build();
      DkimKeyInfo key = admin.call(DkimKeysGrpc.getAddDkimKeyMethod(), request, TIMEOUT);
      records.put("s1._domainkey." + domain, key.getRecordText());
    }
  }

  public static AccountInfo.Builder account(String name, String... domains) {
    return AccountInfo.newBuilder()
        .setName(name)
        .addRoles(Role.SEND)
        .addAllDomains(List.of(domains));
  }

  public AccountInfo set(AccountInfo.Builder account) throws Exception {
    SetAccountRequest request =
        SetAccountRequest.newBuilder().setAccount(account).setPassword(PASSWORD).build();
    return admin.call(AccountsGrpc.getSetAccountMethod(), request, TIMEOUT);
  }

  public void remove(String account) throws Exception {
    var _ =
        admin.call(
            AccountsGrpc.getRemoveAccountMethod(),
            RemoveAccountRequest.newBuilder().setName(account).build(),
            TIMEOUT);
  }

  /** Returns the text of the cluster document. */
  public String document() throws Exception {
    return admin
        .call(
            DocumentsGrpc.getGetDocumentMethod(), GetDocumentRequest.getDefaultInstance(), TIMEOUT)
        .getYaml();
  }

  public void apply(String document) throws Exception {
    var _ =
        admin.call(
            DocumentsGrpc.getApplyDocumentMethod(),
            ApplyDocumentRequest.newBuilder().setYaml(document).setAuthor("test").build(),
            TIMEOUT);
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
  }

  /**
   * Opens a session.
   *
   * @param login name for AUTH; empty for none
   */
  public SmtpClientSession connect(Port port, String login) throws IOException {
    SmtpClientSession session = SmtpClientSession.open(SmtpSink.loopback(port(port)), TIMEOUT);
    if (!login.isEmpty()) {
      Reply reply = session.command("AUTH PLAIN " + base64("\0" + login + "\0" + PASSWORD));
      assertThat(reply.code()).as("login of %s: %s", login, reply).isEqualTo(235);
    }
    return session;
  }

  /** Sends a message in a session of its own, and returns the last reply. */
  public Reply send(Port port, String login, String sender, String recipient, String header)
      throws IOException {
    try (SmtpClientSession session = connect(port, login)) {
      return send(session, "<" + sender + ">", recipient, header);
    }
  }

  /**
   * Sends a message, and returns the last reply.
   *
   * @param path reverse path in brackets, with parameters
   */
  public static Reply send(SmtpClientSession session, String path, String recipient, String header)
      throws IOException {
    for (String command : List.of("MAIL FROM:" + path, "RCPT TO:<" + recipient + ">", "DATA")) {
      Reply reply = session.command(command);
      if (reply.code() >= 400) {
        return reply;
      }
    }
    session.content((header + "\r\n\r\nPay now\r\n").getBytes(UTF_8));
    return session.command(".");
  }

  /**
   * Sends an HTTP request.
   *
   * @param login name of the account; empty for none
   * @param body JSON with single quotes, or a message; empty for GET
   */
  public HttpResponse<String> http(String login, String path, String body) {
    HttpRequest.Builder request = request(path);
    if (!body.isEmpty()) {
      request
          .header("Content-Type", path.equals("/send-raw") ? "message/rfc822" : "application/json")
          .POST(BodyPublishers.ofString(body.replace('\'', '"')));
    }
    return send(login, request);
  }

  public HttpResponse<String> delete(String login, String path) {
    return send(login, request(path).DELETE());
  }

  public HttpResponse<String> patch(String login, String path, String json) {
    return send(
        login,
        request(path)
            .header("Content-Type", "application/json")
            .method("PATCH", BodyPublishers.ofString(json)));
  }

  public HttpResponse<String> postCsv(String login, String path, String csv) {
    return send(
        login, request(path).header("Content-Type", "text/csv").POST(BodyPublishers.ofString(csv)));
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port(Port.HTTP) + path));
  }

  private HttpResponse<String> send(String login, HttpRequest.Builder request) {
    if (!login.isEmpty()) {
      request.header("Authorization", "Basic " + base64(login + ":" + PASSWORD));
    }
    return client.sendAsync(request.build(), BodyHandlers.ofString()).join();
  }

  /** Sends a GET request without an account. */
  public HttpResponse<String> get(Port port, String path) {
    URI uri = URI.create("http://127.0.0.1:" + port(port) + path);
    return client.sendAsync(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString()).join();
  }

  /** Waits for the message that contains a text, or whose id is the text. */
  public Received arrived(String mark) throws Exception {
    Await.until(TIMEOUT, "a message with " + mark, () -> find(mark).isPresent());
    return find(mark).orElseThrow();
  }

  /** Waits for the first message to a recipient. */
  public Received arrivedAt(String recipient) throws Exception {
    Predicate<Received> matches = message -> message.recipients().contains(recipient);
    Await.until(TIMEOUT, "a message to " + recipient, () -> received.stream().anyMatch(matches));
    return received.stream().filter(matches).findFirst().orElseThrow();
  }

  private Optional<Received> find(String mark) {
    return received.stream()
        .filter(message -> new String(message.content(), ISO_8859_1).contains(mark))
        .findFirst();
  }

  /** Returns the id in the reply to an accepted message. */
  public static String id(Reply reply) {
    assertThat(reply.code()).as("%s", reply).isEqualTo(250);
    return reply.text().substring(reply.text().lastIndexOf(' ') + 1).strip();
  }

  /** Returns the domains that have signed an accepted message. */
  public List<String> signers(Reply reply) throws Exception {
    return signers(arrived(id(reply)));
  }

  /** Returns the domains that have signed a message. Independent programs verify the signatures. */
  public List<String> signers(Received message) throws Exception {
    String content = new String(message.content(), ISO_8859_1);
    List<String> domains = new ArrayList<>();
    SIGNER
        .matcher(content.substring(0, content.indexOf("\r\n\r\n")))
        .results()
        .forEach(found -> domains.add(found.group(1)));
    if (!domains.isEmpty()) {
      assertThat(DkimVerifier.errors(records, List.of(message.content()))).isEmpty();
    }
    return domains;
  }

  /** Waits until the timeline of an accepted message has a text. */
  public void awaitTimeline(Reply reply, String text) throws Exception {
    String path = "/v1/messages/" + id(reply) + "/events";
    Await.until(TIMEOUT, text, () -> http("auditor", path, "").body().contains(text));
  }

  @Override
  public void close() throws IOException {
    admin.close();
    client.close();
    node.close();
    sink.close();
  }
}
