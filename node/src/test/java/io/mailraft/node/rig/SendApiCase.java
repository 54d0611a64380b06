package io.mailraft.node.rig;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServiceConfig;
import io.mailraft.ingress.http.v1.OpenApi;
import java.lang.reflect.Field;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;

/**
 * Base class for tests of the send API. All responses are checked against the node's OpenAPI
 * document.
 */
public abstract class SendApiCase {
  private static final Pattern ID = Pattern.compile("\"id\":\"([0-9a-f]{18})\"");
  public static final String MESSAGES = "/v1/messages";
  public static final String BATCH = "/v1/messages/batch";

  public static TestNode node;
  public static OpenApi openApi;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    node =
        TestNode.in(directory)
            .http("maxMessageBytes: 1048576, anonymous: [send, read, operate], trustRouting: true")
            .start("zones: { default: { $SINK }, other: { $SINK } }\n");
    openApi = OpenApi.parse(get("/v1/openapi.json").body());
  }

  @AfterAll
  static void stop() throws Exception {
    node.close();
  }

  /** Returns the registered calls of the HTTP listener, such as {@code get /v1/messages}. */
  public static Set<String> registeredCalls() throws ReflectiveOperationException {
    Object servers = ((Optional<?>) field(node.instance(), "http")).orElseThrow();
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

  public static HttpResponse<String> get(String path) {
    return node.http().get(path);
  }

  public static HttpResponse<String> post(String path, String body, String... headers) {
    return checked("post", path, node.http().send("POST", path, body, headers));
  }

  public static HttpResponse<String> send(String method, String path, String body) {
    return node.http().send(method, path, body);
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

  public static List<String> arrived(String mark) {
    return node.inbox().textsWith(mark);
  }

  public static String message(String subject, String more) {
    return """
    {"from": "Shop <shop@example.com>", "to": "ada@example.net", "subject": "%s",
     "text": "Hello"%s}\
    """
        .formatted(subject, more);
  }
}
