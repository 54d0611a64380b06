package io.mailraft.node.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.linecorp.armeria.client.grpc.GrpcClients;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServerReflectionResponse;
import io.grpc.stub.StreamObserver;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.ingress.http.v1.OpenApi;
import io.mailraft.node.rig.HttpCaller;
import io.mailraft.node.rig.TestNode;
import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Admin API as JSON for accounts, and the standard gRPC services of the admin port. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class AdminApiTest {
  /** Hash of "secret" with the lowest cost. */
  private static final String HASH = "$2b$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW";

  private TestNode node;
  private String token;
  private OpenApi openApi;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    Path users = directory.resolve("users");
    Files.writeString(
        users,
        "sender:%1$s\nreader:%1$s:read\nreader2:%1$s:read\noperator:%1$s:read,operate\n"
            .formatted(HASH));
    node =
        TestNode.in(directory)
            .http("anonymous: [send, read, operate]")
            .start("access: { usersFile: '%s' }\n".formatted(users));
    token = Files.readString(directory.resolve("data/admin.token")).strip();
    openApi = OpenApi.parse(call("sender", "GET", "/v1/openapi.json", "").body());
  }

  @AfterAll
  void stop() throws Exception {
    node.close();
  }

  private HttpResponse<String> call(String account, String method, String path, String body)
      throws Exception {
    return http(account).send(method, path, body);
  }

  private HttpCaller http(String account) {
    return account.isEmpty() ? node.http() : node.http().as(account, "secret");
  }

  private void assertProblem(HttpResponse<String> answer, int status, String code, String detail) {
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(status);
    assertThat(answer.headers().firstValue("content-type")).hasValue("application/problem+json");
    assertThat(answer.body()).contains("\"code\":\"" + code + "\"").contains(detail);
  }

  @Test
  void the_status_is_json_that_the_document_describes() throws Exception {
    String path = "/v1/admin/status";
    HttpResponse<String> answer = openApi.checked("get", path, call("reader", "GET", path, ""));
    assertThat(answer.statusCode()).isEqualTo(200);
    JsonNode status = new ObjectMapper().readTree(answer.body());
    assertThat(status.get("ready").asBoolean()).isTrue();
    assertThat(status.at("/nodes/0/epoch").isNumber()).isTrue();
    assertThat(status.at("/zones/0/deferred").isNumber()).isTrue();
    assertThat(status.get("suspensions").isArray()).isTrue();
  }

  @Test
  void calls_need_an_account_with_the_role() throws Exception {
    HttpResponse<String> anonymous = call("", "GET", "/v1/admin/status", "");
    assertProblem(anonymous, 401, "Unauthenticated", "requires an account");
    openApi.checked("get", "/v1/admin/status", anonymous);
    assertProblem(
        call("sender", "GET", "/v1/admin/status", ""), 403, "PermissionDenied", "role read");
    assertProblem(
        call("reader", "POST", "/v1/admin/suspensions", "{}"),
        403,
        "PermissionDenied",
        "role operate");
    assertProblem(
        call("operator", "DELETE", "/v1/admin/secrets/relay", ""),
        403,
        "PermissionDenied",
        "role admin");
  }

  @Test
  void a_change_has_the_account_as_author() throws Exception {
    String body =
        """
        {"target": {"domain": "example.net"},
         "author": "somebody else", "reason": "100 %% + \\u00e4"}\
        """
            .replace("%%", "%");
    HttpResponse<String> answer =
        openApi.checked(
            "post",
            "/v1/admin/suspensions",
            call("operator", "POST", "/v1/admin/suspensions", body));
    JsonNode suspension = new ObjectMapper().readTree(answer.body()).get("suspension");
    assertThat(suspension.get("author").asText()).isEqualTo("operator");
    assertThat(suspension.get("reason").asText()).isEqualTo("100 % + \u00e4");
    assertThat(suspension.get("sinceMillis").asLong()).isPositive();
  }

  @Test
  void a_request_without_a_valid_target_or_operation_gets_the_valid_ones() throws Exception {
    assertProblem(
        call("operator", "POST", "/v1/admin/suspensions", "{\"reason\": \"x\"}"),
        400,
        "InvalidArgument",
        "zone, domain, receiver, source and account");
    String path = "/v1/admin/messages/" + "0".repeat(18) + "/operations";
    assertProblem(
        call("operator", "POST", path, "{\"operation\": \"resume\", \"reason\": \"x\"}"),
        400,
        "InvalidArgument",
        "hold, release, retry, move, prioritize, bounce, cancel");
  }

  @Test
  void the_parameters_of_a_selection_are_described() throws Exception {
    String path = "/v1/admin/queue";
    String query =
        "?selection.olderThan=2h&selection.domains=a.example&selection.domains=b.example";
    openApi.checked("get", path, call("reader", "GET", path + query, ""));
    for (String name : List.of("olderThan", "older_than")) {
      assertProblem(
          call("reader", "GET", path + "?selection." + name + "=soon", ""),
          400,
          "InvalidArgument",
          "soon");
    }
    assertProblem(
        call("reader", "GET", path + "?selection.colour=red", ""),
        400,
        "InvalidArgument",
        "no parameter selection.colour");
    assertThat(call("reader", "GET", "/v1/openapi.json", "").body())
        .contains("\"selection.olderThan\"", "\"selection.domains\"");
  }

  @Test
  void operators_read_the_audit_log_without_requests() throws Exception {
    String suspension =
        """
        {"target": {"domain": "audited.example"}, "reason": "test"}\
        """;
    assertThat(call("operator", "POST", "/v1/admin/suspensions", suspension).statusCode())
        .isEqualTo(200);
    String path = "/v1/admin/audit";
    JsonNode entry =
        new ObjectMapper()
            .readTree(call("operator", "GET", path + "?text=audited.example", "").body())
            .at("/entries/0");
    assertThat(entry.get("action").asText()).isEqualTo("suspend");
    assertThat(entry.get("target").asText()).isEqualTo("domain audited.example");
    assertThat(entry.get("detail").asText()).isEmpty();
    assertThat(call("reader", "GET", path, "").statusCode()).isEqualTo(403);
  }

  @Test
  void the_next_of_a_page_is_the_cursor_of_the_following_one() throws Exception {
    for (String domain : List.of("first.example", "second.example")) {
      String body = "{\"target\": {\"domain\": \"%s\"}, \"reason\": \"paged\"}".formatted(domain);
      assertThat(call("operator", "POST", "/v1/admin/suspensions", body).statusCode())
          .isEqualTo(200);
    }
    String path = "/v1/admin/audit?text=paged&limit=1&cursor=";
    JsonNode first = new ObjectMapper().readTree(call("operator", "GET", path, "").body());
    JsonNode last =
        new ObjectMapper()
            .readTree(call("operator", "GET", path + first.get("next").asText(), "").body());
    assertThat(first.findValuesAsText("target")).containsExactly("domain second.example");
    assertThat(last.findValuesAsText("target")).containsExactly("domain first.example");
    assertThat(last.get("next").asText()).isEmpty();
  }

  @Test
  void invalid_requests_are_rejected_with_the_reason() throws Exception {
    String why = "/v1/admin/messages/%s/why";
    assertProblem(call("reader", "GET", why.formatted("x"), ""), 400, "InvalidArgument", "x");
    assertProblem(
        call("reader", "GET", why.formatted("0".repeat(18)), ""), 404, "NotFound", "0000");
    assertProblem(
        call("reader", "GET", "/v1/admin/status?zone=bulk", ""),
        400,
        "InvalidArgument",
        "no parameter zone");
    assertProblem(
        call(
            "reader",
            "GET",
            "/v1/admin/deliveries/by-recipient?recipient=a@example.com&limit=many",
            ""),
        400,
        "InvalidArgument",
        "many");
    for (String body : List.of("{", "[]", "{\"colour\": \"red\"}", "{\"recipients\": {}}")) {
      assertProblem(
          call("reader", "POST", "/v1/admin/route", body),
          400,
          "InvalidArgument",
          "invalid request");
    }
    assertThat(call("reader", "PUT", "/v1/admin/status", "{}").statusCode()).isEqualTo(405);
    assertThat(call("reader", "POST", "/v1/admin/route", " ".repeat(9 << 20)).statusCode())
        .isEqualTo(413);
  }

  @Test
  void the_http_listener_has_no_grpc() throws Exception {
    assertThat(call("operator", "POST", "/mailraft.admin.v1.Cluster/Status", "{}").statusCode())
        .isEqualTo(404);
  }

  private <T> T stub(Class<T> type) {
    return GrpcClients.builder("http://" + node.config().admin().listen() + "/")
        .setHeader("authorization", "Bearer " + token)
        .build(type);
  }

  @Test
  void the_admin_port_has_a_health_service() {
    HealthGrpc.HealthBlockingStub health = stub(HealthGrpc.HealthBlockingStub.class);
    for (String service : List.of("", "mailraft.admin.v1.Cluster")) {
      assertThat(
              health.check(HealthCheckRequest.newBuilder().setService(service).build()).getStatus())
          .isEqualTo(ServingStatus.SERVING);
    }
    assertThatThrownBy(
            () -> health.check(HealthCheckRequest.newBuilder().setService("other").build()))
        .hasMessageContaining("NOT_FOUND");
  }

  @Test
  void the_admin_port_lists_its_services() throws Exception {
    CompletableFuture<List<String>> services = new CompletableFuture<>();
    StreamObserver<ServerReflectionRequest> requests =
        stub(ServerReflectionGrpc.ServerReflectionStub.class)
            .serverReflectionInfo(
                new StreamObserver<>() {
                  private final List<String> names = new ArrayList<>();

                  @Override
                  public void onNext(ServerReflectionResponse response) {
                    response
                        .getListServicesResponse()
                        .getServiceList()
                        .forEach(service -> names.add(service.getName()));
                  }

                  @Override
                  public void onError(Throwable error) {
                    services.completeExceptionally(error);
                  }

                  @Override
                  public void onCompleted() {
                    services.complete(names);
                  }
                });
    requests.onNext(ServerReflectionRequest.newBuilder().setListServices("").build());
    requests.onCompleted();
    assertThat(services.get(20, TimeUnit.SECONDS))
        .contains(
            "mailraft.admin.v1.Cluster", "mailraft.admin.v1.Webhooks", "grpc.health.v1.Health");
  }

  @Test
  void each_stream_gets_live_updates_for_its_own_account() throws Exception {
    // Streams share responses for a short time.
    assertThat(firstLiveEvent("reader")).contains("\"name\":\"reader\"");
    assertThat(firstLiveEvent("reader2")).contains("\"name\":\"reader2\"");
  }

  @Test
  void live_calls_have_the_parameters_of_other_calls() throws Exception {
    String call = "/v1/admin/queue?by=zone&selection.tags=first&selection.tags=other";
    assertThat(firstLiveEvent("reader", call)).contains("\"status\":200", "\"rows\":[");
    assertThat(firstLiveEvent("reader", "/v1/admin/queue?selection.colour=red"))
        .contains("\"status\":400", "no parameter");
  }

  private String firstLiveEvent(String account) throws Exception {
    return firstLiveEvent(account, "/v1/admin/whoami");
  }

  private String firstLiveEvent(String account, String call) throws Exception {
    String query = "call=" + URLEncoder.encode(call, StandardCharsets.UTF_8);
    HttpRequest request = http(account).request("/v1/admin/live?" + query).GET().build();
    try (Stream<String> lines =
        node.http().client().send(request, HttpResponse.BodyHandlers.ofLines()).body()) {
      return lines.filter(line -> line.startsWith("data:")).findFirst().orElseThrow();
    }
  }

  @Test
  void i13_a_body_with_very_many_or_deeply_nested_values_is_refused_before_it_is_parsed()
      throws Exception {
    String path = "/v1/admin/suspensions";
    String many = "{\"a\":[" + "{},".repeat(100_000) + "{}]}";
    assertProblem(
        call("sender", "POST", path, many), 400, "InvalidArgument", "more than 100000 values");
    String deep = "{\"a\":" + "[".repeat(40) + "]".repeat(40) + "}";
    assertProblem(call("sender", "POST", path, deep), 400, "InvalidArgument", "levels of nesting");
    String text = "{\"reason\":\"\\\"" + "[,".repeat(100_001) + "\"}";
    assertProblem(call("sender", "POST", path, text), 403, "PermissionDenied", "role");
  }
}
