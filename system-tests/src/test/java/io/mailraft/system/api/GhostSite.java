package io.mailraft.system.api;

import static io.mailraft.system.cluster.ClusterRun.TIMEOUT;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.io.Closer;
import io.mailraft.demo.FreePorts;
import io.mailraft.demo.cluster.Await;
import io.mailraft.testkit.LoopbackNamespace;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.CookieManager;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/** Ghost in a namespace with only loopback, its database, and a client of its admin API. */
final class GhostSite implements AutoCloseable {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Path LOG = Path.of("target", "surefire-reports", "ghost.log");

  private final HttpClient http =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .cookieHandler(new CookieManager())
          .build();
  private final String url;
  private final int port;
  private final Path directory;
  private final Closer resources = Closer.create();

  /** Prepares a site with its data in a directory. */
  GhostSite(Path directory) throws IOException {
    this.directory = directory;
    port = FreePorts.free(1).getFirst();
    url = "http://127.0.0.1:" + port;
    Files.createDirectories(LOG.getParent());
    resources.register(http::shutdownNow);
  }

  /** Starts Ghost with a node in place of Mailgun, and logs in as the owner of the site. */
  void start(int nodePort, String apiKey) throws Exception {
    Path installation = Path.of(Objects.requireNonNull(System.getenv("MAILRAFT_GHOST")));
    Path content = directory.resolve("content");
    copy(installation.resolve("content"), content);
    Path socket = startDatabase();
    LoopbackNamespace namespace = LoopbackNamespace.create(List.of(nodePort), List.of(port));
    resources.register(namespace::close);
    ProcessBuilder builder = namespace.command("node", "index.js").directory(installation.toFile());
    Map<String, String> settings = builder.environment();
    settings.put("NODE_ENV", "production");
    settings.put("url", url);
    settings.put("server__port", String.valueOf(port));
    settings.put("paths__contentPath", content.toString());
    settings.put("database__client", "mysql2");
    settings.put("database__connection__socketPath", socket.toString());
    settings.put("database__connection__user", "root");
    settings.put("database__connection__database", "ghost");
    settings.put("logging__transports", "[\"stdout\"]");
    settings.put("privacy__useTinfoil", "true");
    settings.put("security__staffDeviceVerification", "false");
    settings.put("mail__transport", "stub");
    settings.put("mail__from", "news@example.com");
    settings.put("bulkEmail__mailgun__baseUrl", "http://127.0.0.1:" + nodePort);
    settings.put("bulkEmail__mailgun__apiKey", apiKey);
    settings.put("bulkEmail__mailgun__domain", "example.com");
    startProcess(builder, LOG, "Ghost booted");
    setUp();
  }

  /** Starts an empty MySQL, and returns its socket. */
  private Path startDatabase() throws Exception {
    Path log = LOG.resolveSibling("mysqld.log");
    Path socket = directory.resolve("mysqld.socket");
    String data = "--datadir=" + directory.resolve("mysql");
    Process initialization =
        new ProcessBuilder("mysqld", "--no-defaults", "--user=root", data, "--initialize-insecure")
            .redirectErrorStream(true)
            .start();
    String output = initialization.inputReader().readAllAsString();
    assertThat(initialization.waitFor()).as(output).isZero();
    startProcess(
        new ProcessBuilder(
            "mysqld",
            "--no-defaults",
            "--user=root",
            data,
            "--socket=" + socket,
            "--skip-networking",
            "--mysqlx=OFF",
            "--skip-log-bin",
            "--innodb-flush-log-at-trx-commit=0"),
        log,
        "ready for connections");
    return socket;
  }

  /** Starts a server, and waits until it has logged a text. */
  private void startProcess(ProcessBuilder builder, Path log, String text) throws Exception {
    Process process = builder.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    resources.register(() -> process.destroyForcibly().onExit().join());
    Await.until(
        TIMEOUT.multipliedBy(2),
        log + " contains " + text,
        () -> read(log).contains(text) || !process.isAlive());
    assertThat(process.isAlive()).as(read(log)).isTrue();
  }

  private static void copy(Path source, Path target) throws IOException {
    try (Stream<Path> files = Files.walk(source)) {
      for (Path file : files.toList()) {
        Files.copy(file, target.resolve(source.relativize(file)));
      }
    }
  }

  String log() {
    return read(LOG);
  }

  private static String read(Path log) {
    try {
      return Files.readString(log, ISO_8859_1);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void setUp() throws IOException {
    String password = "correct horse battery";
    call(
        "POST",
        "authentication/setup/",
        "{'setup': [{'name': 'Owner', 'email': 'owner@example.com', 'password': '%s', 'blogTitle': 'Bücher, Café'}]}"
            .formatted(password));
    call(
        "POST",
        "session/",
        "{'username': 'owner@example.com', 'password': '%s'}".formatted(password));
  }

  /** Adds members, and returns the UUID of each address. */
  Map<String, String> importMembers(List<String> addresses) throws Exception {
    String form =
        """
        --boundary\r
        Content-Disposition: form-data; name="membersfile"; filename="members.csv"\r
        Content-Type: text/csv\r
        \r
        email
        %s\r
        --boundary--\r
        """
            .formatted(String.join("\n", addresses));
    send("POST", "members/upload/", "multipart/form-data; boundary=boundary", form);
    Await.until(
        TIMEOUT.multipliedBy(3),
        "Ghost has imported the members",
        () -> get("members/?limit=1").at("/meta/pagination/total").asInt() == addresses.size());
    Map<String, String> uuids = new HashMap<>();
    for (int page = 1; page <= Math.ceilDiv(addresses.size(), 100); page++) {
      for (JsonNode member : get("members/?limit=100&order=email&page=" + page).get("members")) {
        uuids.put(member.get("email").asText(), member.get("uuid").asText());
      }
    }
    return uuids;
  }

  /** Publishes a post as a newsletter to the members that match a filter, and returns its id. */
  String publish(String title, String html, String filter) throws IOException {
    JsonNode post =
        call(
                "POST",
                "posts/?source=html",
                "{'posts': [{'title': '%s', 'html': '%s'}]}".formatted(title, html))
            .at("/posts/0");
    return call(
            "PUT",
            "posts/%s/?newsletter=default-newsletter&email_segment=%s"
                .formatted(post.get("id").asText(), filter),
            "{'posts': [{'status': 'published', 'updated_at': '%s'}]}"
                .formatted(post.get("updated_at").asText()))
        .at("/posts/0/email/id")
        .asText();
  }

  /** Returns the state and the counts of a newsletter. */
  JsonNode newsletter(String id) {
    return get("emails/" + id + "/").at("/emails/0");
  }

  JsonNode member(String address) {
    return get("members/?filter=email:%27" + address + "%27").at("/members/0");
  }

  JsonNode get(String path) {
    try {
      return call("GET", path, "");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Sends JSON that is written with single quotes. */
  private JsonNode call(String method, String path, String json) throws IOException {
    String body = send(method, path, "application/json", json.replace('\'', '"'));
    return body.startsWith("{") ? JSON.readTree(body) : JSON.missingNode();
  }

  private String send(String method, String path, String type, String body) throws IOException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(url + "/ghost/api/admin/" + path))
            .timeout(TIMEOUT.multipliedBy(3))
            .headers("Origin", url, "Content-Type", type)
            .method(method, BodyPublishers.ofString(body))
            .build();
    try {
      HttpResponse<String> response = http.send(request, BodyHandlers.ofString());
      assertThat(response.statusCode()).as("%s: %s", path, response.body()).isBetween(200, 204);
      return response.body();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted during " + request, e);
    }
  }

  @Override
  public void close() throws IOException {
    resources.close();
  }
}
