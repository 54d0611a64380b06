package io.mailraft.node.rig;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mailraft.api.AdminTokenFiles;
import io.mailraft.api.admin.AccountsGrpc;
import io.mailraft.api.admin.AddDkimKeyRequest;
import io.mailraft.api.admin.DkimKeysGrpc;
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
import io.mailraft.testkit.FreePorts;
import io.mailraft.testkit.SmtpSink;
import io.mailraft.testkit.cluster.Await;
import io.mailraft.testkit.cluster.SmtpClientSession;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;

/** Node with the name relay.example.com, whose zones and further settings the test chooses. */
public final class RelayNode implements AutoCloseable {
  public static final Duration TIMEOUT = Duration.ofSeconds(60);

  private static final Pattern STATE = Pattern.compile("\"state\":\"(\\w+)\"");

  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final List<Integer> ports = FreePorts.free(5);
  private final List<String> logins = new CopyOnWriteArrayList<>();
  private final Node node;
  private final AdminClient admin;

  /**
   * @param secondListener further keys of the second SMTP listener, separated by commas
   * @param settings further settings, with the zones
   */
  public RelayNode(Path directory, String secondListener, String settings) throws Exception {
    this(
        directory,
        "auth: { required: false, anyDomain: false }, anonymous: [send, read, operate]",
        secondListener,
        settings);
  }

  /**
   * @param httpListener further keys of the HTTP listener, separated by commas
   */
  RelayNode(Path directory, String httpListener, String secondListener, String settings)
      throws Exception {
    Path data = directory.resolve("data");
    Path file =
        Files.writeString(
            directory.resolve("mailraft.yaml"),
            """
    cluster: { peers: { n1: "127.0.0.1:%d" } }
    admin: { listen: "127.0.0.1:%d" }
    http: { listen: "127.0.0.1:%d", HTTP }
    smtp:
      - { name: first, listen: "127.0.0.1:%d", hostname: relay.example.com, auth: { required: false } }
      - { name: second, listen: "127.0.0.1:%d", hostname: relay.example.com,
    """
                    .formatted(ports.toArray())
                    .replace("HTTP", httpListener)
                + "      %s }\nnode: { dataDir: \"%s\" }\ndns: { servers: [\"127.0.0.1:9\"] }\n"
                    .formatted(secondListener, data)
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
            "127.0.0.1", ports.get(1), Optional.of(AdminTokenFiles.inDataDirectory(data)));
  }

  public int port() {
    return ports.get(3);
  }

  public int secondPort() {
    return ports.get(4);
  }

  public AdminClient admin() {
    return admin;
  }

  /** Returns the base URL of the HTTP listener. */
  public String url() {
    return "http://127.0.0.1:" + ports.get(2);
  }

  public void secret(String name, String value) throws Exception {
    var _ =
        admin.call(
            SecretsGrpc.getSetSecretMethod(),
            SetSecretRequest.newBuilder()
                .setName(name)
                .setValue(ByteString.copyFromUtf8(value))
                .build(),
            TIMEOUT);
  }

  /** Adds an account that can send and read. Without domains, it can use all. */
  public void account(String name, String password, String... domains) throws Exception {
    var _ =
        admin.call(
            AccountsGrpc.getSetAccountMethod(),
            SetAccountRequest.newBuilder()
                .setAccount(SigningNode.account(name, domains).addRoles(Role.READ))
                .setPassword(password)
                .build(),
            TIMEOUT);
    logins.add(
        "Basic " + Base64.getEncoder().encodeToString((name + ":" + password).getBytes(UTF_8)));
  }

  /** Imports a DKIM key, and returns the text of its DNS record. */
  public String key(String domain, String selector, String privateKey) throws Exception {
    return admin
        .call(
            DkimKeysGrpc.getAddDkimKeyMethod(),
            AddDkimKeyRequest.newBuilder()
                .setDomain(domain)
                .setSelector(selector)
                .setPrivateKey(privateKey)
                .build(),
            TIMEOUT)
        .getRecordText();
  }

  /**
   * Sends an HTTP request with JSON.
   *
   * @param headers names and values in turn
   */
  public HttpResponse<String> http(String method, String path, String body, String... headers) {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(url() + path))
            .timeout(TIMEOUT)
            .header("Content-Type", "application/json")
            .method(method, HttpRequest.BodyPublishers.ofString(body));
    for (int i = 0; i < headers.length; i += 2) {
      request.header(headers[i], headers[i + 1]);
    }
    return client.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString()).join();
  }

  /** Returns a message with its deliveries as JSON. */
  public String message(String id) {
    HttpResponse<String> response = http("GET", "/v1/messages/" + id, "");
    for (String login : logins) {
      response =
          response.statusCode() == 200
              ? response
              : http("GET", "/v1/messages/" + id, "", "Authorization", login);
    }
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    return response.body();
  }

  /**
   * Sends a message that the node must accept, and returns its id.
   *
   * @param content one character for each byte, not dot-stuffed
   */
  public String send(String sender, String parameters, String recipient, String content)
      throws IOException {
    try (SmtpClientSession session = SmtpClientSession.open(SmtpSink.loopback(port()), TIMEOUT)) {
      for (String command :
          List.of(
              "MAIL FROM:<" + sender + "> " + parameters, "RCPT TO:<" + recipient + ">", "DATA")) {
        assertThat(session.command(command).code()).as(command).isLessThan(400);
      }
      session.content(content.getBytes(ISO_8859_1));
      return SigningNode.id(session.command("."));
    }
  }

  /**
   * Waits for the first attempt of a message.
   *
   * @return results of its recipients: delivered, deferred, bounced, held or discarded
   */
  public SortedSet<String> outcomes(String id) throws InterruptedException, TimeoutException {
    SortedSet<String> states = new TreeSet<>();
    Await.until(
        TIMEOUT,
        "the node has tried " + id,
        () -> {
          states.clear();
          STATE
              .matcher(message(id))
              .results()
              .forEach(state -> states.add(state.group(1).replace("cancelled", "discarded")));
          return !states.isEmpty() && !states.contains("queued") && !states.contains("claimed");
        });
    return states;
  }

  @Override
  public void close() throws IOException {
    admin.close();
    client.close();
    node.close();
  }
}
