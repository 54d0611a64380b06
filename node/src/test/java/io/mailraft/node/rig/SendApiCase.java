package io.mailraft.node.rig;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServiceConfig;
import io.mailraft.api.AdminTokenFiles;
import io.mailraft.api.client.AdminClient;
import io.mailraft.config.ConfigLoader;
import io.mailraft.config.ConfigSources;
import io.mailraft.config.LoadedConfig;
import io.mailraft.ingress.http.v1.OpenApi;
import io.mailraft.node.Node;
import io.mailraft.node.log.LoggingSetup;
import io.mailraft.testkit.FreePorts;
import io.mailraft.testkit.SinkScript;
import io.mailraft.testkit.SmtpSink;
import java.lang.reflect.Field;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;

/**
 * Node with an SMTP sink, for tests of the send API. All responses are checked against the node's
 * OpenAPI document.
 */
public abstract class SendApiCase {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Pattern ID = Pattern.compile("\"id\":\"([0-9a-f]{18})\"");
  public static final String MESSAGES = "/v1/messages";
  public static final String BATCH = "/v1/messages/batch";

  private static final List<String> ARRIVED = new CopyOnWriteArrayList<>();
  public static HttpClient client;
  private static SmtpSink sink;
  public static volatile SinkScript script = SinkScript.OBEDIENT;
  private static Node node;
  public static AdminClient admin;
  public static String base;
  public static int smtpPort;
  public static OpenApi openApi;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    sink =
        SmtpSink.start(
            SmtpSink.Options.of(
                    received -> ARRIVED.add(new String(received.content(), StandardCharsets.UTF_8)))
                .withScript(point -> script.at(point)));
    List<Integer> ports = FreePorts.free(4);
    Path file = directory.resolve("mailraft.yaml");
    Files.writeString(
        file,
        """
        node: { dataDir: "%s" }
        cluster: { peers: { n1: "127.0.0.1:%d" } }
        smtp: { listen: "127.0.0.1:%d", maxMessageBytes: 1048576 }
        http: { listen: "127.0.0.1:%d", anonymous: [send, read, operate], trustRouting: true }
        admin: { listen: "127.0.0.1:%d" }
        dns: { servers: ["127.0.0.1:9"] }
        zones:
          default: { host: 127.0.0.1, port: %d }
          other: { host: 127.0.0.1, port: %d }
        """
            .formatted(
                directory.resolve("data"),
                ports.get(0),
                ports.get(1),
                ports.get(2),
                ports.get(3),
                sink.port(),
                sink.port()));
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
    base = "http://127.0.0.1:" + ports.get(2);
    smtpPort = ports.get(1);
    admin =
        AdminClient.of(
            "127.0.0.1",
            ports.get(3),
            Optional.of(AdminTokenFiles.inDataDirectory(directory.resolve("data"))));
    openApi = OpenApi.parse(get("/v1/openapi.json").body());
  }

  @AfterAll
  static void stop() throws Exception {
    admin.close();
    node.close();
    sink.close();
    client.close();
  }

  /** Returns the registered calls of the HTTP listener, such as {@code get /v1/messages}. */
  public static Set<String> registeredCalls() throws ReflectiveOperationException {
    Object servers = ((Optional<?>) field(node, "http")).orElseThrow();
    Set<String> calls = new TreeSet<>();
    for (ServiceConfig service : ((Server) field(servers, "http")).serviceConfigs()) {
      String path = service.route().patternString().replaceAll(":(?:[a-z_]+\\.)?([a-z_]+)", "{$1}");
      Set<HttpMethod> methods = service.route().methods();
      // Health checks and metrics are registered for all methods.
      (methods.size() > 1 ? Set.of(HttpMethod.GET) : methods)
          .forEach(method -> calls.add(method.name().toLowerCase(Locale.ROOT) + " " + path));
    }
    return calls;
  }

  private static Object field(Object of, String name) throws ReflectiveOperationException {
    Field field = of.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field.get(of);
  }

  public static HttpResponse<String> get(String path) throws Exception {
    return client.send(
        HttpRequest.newBuilder(URI.create(base + path)).timeout(TIMEOUT).build(),
        HttpResponse.BodyHandlers.ofString());
  }

  public static HttpResponse<String> post(String path, String body, String... headers)
      throws Exception {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(base + path))
            .timeout(TIMEOUT)
            .header("Content-Type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString(body));
    if (headers.length > 0) {
      request.headers(headers);
    }
    return checked(
        "post", path, client.send(request.build(), HttpResponse.BodyHandlers.ofString()));
  }

  public static HttpResponse<String> send(String method, String path, String body)
      throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(base + path))
            .timeout(TIMEOUT)
            .header("Content-Type", "application/json")
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .build();
    return client.send(request, HttpResponse.BodyHandlers.ofString());
  }

  public static HttpResponse<String> checked(
      String method, String path, HttpResponse<String> answer) {
    return openApi.checked(method, path, answer);
  }

  public static String id(HttpResponse<String> answer) {
    Matcher matcher = ID.matcher(answer.body());
    assertThat(matcher.find()).as(answer.body()).isTrue();
    return matcher.group(1);
  }

  public static void await(String what, BooleanSupplier condition) {
    long end = System.nanoTime() + TIMEOUT.toNanos();
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime() - end).as("time left for: " + what).isNegative();
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
    }
  }

  public static List<String> arrived(String mark) {
    return ARRIVED.stream().filter(content -> content.contains(mark)).toList();
  }

  public static String message(String subject, String more) {
    return """
    {"from": "Shop <shop@example.com>", "to": "ada@example.net", "subject": "%s",
     "text": "Hello"%s}\
    """
        .formatted(subject, more);
  }
}
