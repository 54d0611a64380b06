package io.mailraft.node.api;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static io.mailraft.node.rig.TestNode.account;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import io.mailraft.api.admin.Role;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.TestNode;
import jakarta.mail.Multipart;
import jakarta.mail.internet.MimeMessage;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Requests in the forms of Resend's libraries for Python 2.39, Ruby 1.10, PHP 1.10 with Laravel, Go
 * 3.16, Rust, Java and .NET, by their source code. Strict batches and webhooks are here too,
 * because they need settings.
 */
@InTier(Tier.CLUSTER)
final class ResendLibrariesTest {
  private static final String SECRET = "whsec_" + Base64.getEncoder().encodeToString(new byte[24]);
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Queue<Map<String, String>> WEBHOOKS = new ConcurrentLinkedQueue<>();

  private static HttpServer application;
  private static TestNode node;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    application = HttpServer.create(SmtpSink.loopback(0), 0);
    application.createContext(
        "/",
        exchange -> {
          Map<String, String> request =
              new HashMap<>(
                  Map.of("payload", new String(exchange.getRequestBody().readAllBytes(), UTF_8)));
          List.of("id", "timestamp", "signature")
              .forEach(
                  name -> request.put(name, exchange.getRequestHeaders().getFirst("svix-" + name)));
          WEBHOOKS.add(request);
          exchange.sendResponseHeaders(204, -1);
          exchange.close();
        });
    application.start();
    node =
        TestNode.in(directory)
            .smtp("name: first, hostname: relay.example.com, auth: { required: false }")
            .http("auth: { required: false, anyDomain: false }, anonymous: [send, read, operate]")
            .script(
                SinkScript.atRecipient(
                    "unknown@example.net", SinkAction.reply("550 5.1.1 No such user")))
            .start(
                """
                quotas: { senderDomains: { limited.example: { messages: 3/day } } }
                webhooks:
                  endpoints:
                    app: { url: "http://127.0.0.1:%d/", format: resend, secret: hook, tags: ["kind:hook"], allowedNetworks: [127.0.0.0/8] }
                """
                    .formatted(application.getAddress().getPort()));
    node.setSecret("hook", SECRET);
  }

  @AfterAll
  static void stop() throws IOException {
    node.close();
    application.stop(0);
  }

  /** Sends JSON that is written with single quotes. */
  private static JsonNode call(
      int status, String method, String path, String body, String... headers) throws IOException {
    HttpResponse<String> response =
        node.http().send(method, path, body.replace('\'', '"'), headers);
    assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
    JsonNode answer = JSON.readTree(response.body());
    assertThat(answer.path("statusCode").asInt(200))
        .as("Ruby reads only this status")
        .isEqualTo(status);
    return answer;
  }

  private static String email(String sender, String subject, String more) {
    return "{'from': '%s', 'to': ['bob@example.net'], 'subject': '%s', 'text': 'Hello'%s}"
        .formatted(sender, subject, more);
  }

  private static String send(String subject, String more) throws IOException {
    return call(200, "POST", "/emails", email("shop@example.com", subject, more))
        .get("id")
        .asText();
  }

  private static String arrived(String id) throws Exception {
    assertThat(node.outcomes(id)).containsExactly("delivered");
    return node.inbox().textsWith(id).getFirst();
  }

  private static byte[] attachment(String content, int index) throws Exception {
    Multipart parts =
        (Multipart)
            new MimeMessage(null, new ByteArrayInputStream(content.getBytes(UTF_8))).getContent();
    return parts.getBodyPart(index).getInputStream().readAllBytes();
  }

  static List<SdkField> fields() throws IOException {
    return SdkField.table("resend-fields.txt");
  }

  @ParameterizedTest
  @MethodSource("fields")
  void each_field_of_the_libraries_is_built_ignored_or_refused(SdkField field) throws Exception {
    field.check(
        Map.of(
            "from", "shop@example.com",
            "to", "ada@example.net",
            "text", "Hello",
            "tags[].name", "basic",
            "attachments[].filename", "a.bin",
            "attachments[].content", "AAAA"),
        fields -> {
          HttpResponse<String> response =
              node.http().send("POST", "/emails", SdkField.json(fields));
          JsonNode body = JSON.readTree(response.body());
          return body.has("id")
              ? SdkField.mail(node, node.http(), body.get("id").asText())
              : response.statusCode() + " " + body.get("message").asText();
        });
  }

  @Test
  void the_library_for_dotnet_gets_uuids_that_work_in_all_calls() throws Exception {
    String[] agent = {"User-Agent", "resend-sdk/0.5.0.0 dotnet/10.0.0"};
    String email = email("shop@example.com", "dotnet", ", 'scheduled_at': 'in 1 day'");

    String uuid = call(200, "POST", "/emails", email, agent).get("id").asText();
    JsonNode later = call(200, "POST", "/emails/batch", "[" + email + "]", agent).at("/data/0/id");

    for (String each : List.of(uuid, later.asText())) {
      assertThat(UUID.fromString(each)).hasToString(each);
    }
    String path = "/emails/" + uuid;
    String id = uuid.replace("-", "").substring(0, 18);
    assertThat(call(200, "GET", path, "").get("id").asText()).isEqualTo(id);
    assertThat(call(200, "GET", "/emails?before=" + uuid, "", agent).findValues("id"))
        .contains(later);
    assertThat(
            List.of(
                call(200, "GET", "/emails/" + id, "", agent),
                call(200, "PATCH", path, "{'scheduled_at': 'in 2 hours'}", agent),
                call(200, "POST", path + "/cancel", "", agent)))
        .map(answer -> answer.get("id").asText())
        .containsOnly(uuid);
    call(404, "GET", path.substring(0, path.length() - 1) + "1", "", agent);
  }

  @Test
  void the_header_that_replaces_a_topic_names_a_list() throws Exception {
    String email =
        email("shop@example.com", "list", ", 'headers': {'X-Mailraft-Unsubscribe-List': 'news'}");

    assertThat(call(400, "POST", "/emails", email).get("message").asText())
        .contains("unsubscribe.url");
  }

  @Test
  void a_state_has_all_fields_that_a_library_requires() throws Exception {
    // Rust fails without the fields that are no Option. The types of Python name the others.
    assertThat(call(200, "GET", "/emails/" + send("state", ""), "").fieldNames())
        .toIterable()
        .contains("id", "from", "to", "subject", "created_at", "bcc", "cc", "last_event")
        .contains("message_id", "html", "text", "reply_to");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 8_192, 300_000})
  void attachments_can_be_lists_of_bytes(int size) throws Exception {
    byte[] bytes = new byte[size];
    new Random(size).nextBytes(bytes);
    String list =
        IntStream.range(0, size)
            .mapToObj(i -> String.valueOf(Byte.toUnsignedInt(bytes[i])))
            .collect(Collectors.joining(",", "[", "]"));
    // A long string follows each list, because both are stored in one file.
    String forms =
        Stream.of(
                list,
                "'" + Base64.getEncoder().encodeToString(bytes) + "'",
                "{'type': 'Buffer', 'data': " + list + "}",
                "'"
                    + Base64.getMimeEncoder(60, new byte[] {'\n'})
                        .encodeToString(bytes)
                        .replace("\n", "\\n")
                    + "'")
            .map(content -> "{'filename': 'a.bin', 'content': " + content + "}")
            .collect(Collectors.joining(","));

    String content = arrived(send("bytes", ", 'attachments': [" + forms + "]"));

    for (int part = 1; part <= 4; part++) {
      assertThat(attachment(content, part)).as("part %d", part).isEqualTo(bytes);
    }
  }

  @Test
  void invalid_bytes_are_refused_and_bytes_belong_to_the_idempotent_request() throws Exception {
    for (String content : List.of("[256]", "[-1]", "[1.5]", "['a']", "[[1]]", "{'0': 1}")) {
      assertThat(
              call(
                      400,
                      "POST",
                      "/emails",
                      email(
                          "shop@example.com",
                          "invalid",
                          ", 'attachments': [{'content': " + content + "}]"))
                  .get("name")
                  .asText())
          .isEqualTo("invalid_attachment");
    }
    String request = email("shop@example.com", "once", ", 'attachments': [{'content': [%d]}]");
    assertThat(call(200, "POST", "/emails", request.formatted(1), "Idempotency-Key", "bytes"))
        .isEqualTo(call(200, "POST", "/emails", request.formatted(1), "Idempotency-Key", "bytes"));
    call(409, "POST", "/emails", request.formatted(2), "Idempotency-Key", "bytes");
  }

  @Test
  void the_bodies_of_rails_and_laravel_are_accepted() throws Exception {
    String rails =
        call(
                200,
                "POST",
                "/emails",
                "{'from': 'Shop <shop@example.com>', 'to': null, 'bcc': ['bob@example.net'], 'subject': null, 'headers': {}, 'html': '<img src=cid:1@host.mail>', 'attachments': [{'filename': 'a.png', 'content': [137, 80], 'content_id': '1@host.mail'}]}")
            .get("id")
            .asText();
    String laravel =
        call(
                200,
                "POST",
                "/emails",
                "{'bcc': [], 'cc': [], 'from': 'shop@example.com', 'headers': [], 'html': '<p>', 'reply_to': [], 'subject': 'S', 'tags': [], 'text': null, 'to': ['bob@example.net'], 'attachments': [{'content_type': 'text/calendar', 'content': 'BEGIN:VCALENDAR\\r\\nEND:VCALENDAR', 'filename': null}]}")
            .get("id")
            .asText();

    assertThat(arrived(rails)).contains("Content-ID: <1@host.mail>", "image/png");
    assertThat(attachment(arrived(laravel), 1))
        .asString(UTF_8)
        .isEqualTo("BEGIN:VCALENDAR\r\nEND:VCALENDAR");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "'id': '%s',", "'email_id': '%s',"})
  void scheduled_mail_has_its_time_as_date_and_can_be_updated(String repeatedId) throws Exception {
    ZonedDateTime due = ZonedDateTime.now(ZoneOffset.UTC).plusDays(30).withNano(0);
    String id = send("later", ", 'scheduled_at': '" + due.toInstant() + "'");
    String update = "{" + repeatedId.formatted(id) + "'scheduled_at': '%s'}";

    assertThat(
            call(200, "PATCH", "/emails/" + id, update.formatted(due.plusDays(1).toInstant()))
                .get("id")
                .asText())
        .isEqualTo(id);
    // Python sends a body with GET.
    assertThat(Instant.parse(call(200, "GET", "/emails/" + id, "{}").get("scheduled_at").asText()))
        .isCloseTo(due.plusDays(1).toInstant(), within(1, ChronoUnit.SECONDS));
    call(200, "PATCH", "/emails/" + id, update.formatted("0s"));
    Await.until(TIMEOUT, "the delivery", () -> node.message(id).contains("\"delivered\""));
    assertThat(arrived(id))
        .contains(
            "Date: "
                + due.format(DateTimeFormatter.ofPattern("EEE, d MMM yyyy HH:mm", Locale.ENGLISH)));
    call(409, "PATCH", "/emails/" + id, update.formatted("1h"));
  }

  @Test
  void the_list_has_pages_in_both_directions() throws Exception {
    List<String> ids = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      ids.addFirst(send("listed", ""));
      arrived(ids.getFirst());
    }

    assertThat(page("limit=2", true)).isEqualTo(ids.subList(0, 2));
    assertThat(page("limit=2&after=" + ids.get(1), true)).isEqualTo(ids.subList(2, 4));
    assertThat(page("limit=2&before=" + ids.get(4), true)).isEqualTo(ids.subList(2, 4));
    assertThat(page("before=" + ids.get(2), false)).isEqualTo(ids.subList(0, 2));
    call(400, "GET", "/emails?limit=101", "");
    call(400, "GET", "/emails?after=x", "");
  }

  private static List<String> page(String query, boolean hasMore) throws IOException {
    JsonNode page = call(200, "GET", "/emails?" + query, "");
    assertThat(page.get("has_more").asBoolean()).isEqualTo(hasMore);
    return page.get("data").findValuesAsText("id");
  }

  @Test
  void each_base_url_works_or_gives_an_error_that_all_libraries_see() throws Exception {
    String email = email("shop@example.com", "paths", "");
    for (String path : List.of("//emails", "/resend/emails", "/resend//emails")) {
      call(200, "POST", path, email);
    }
    for (String path :
        List.of("/resendemails", "/api/emails", "/v1/emails", "/contacts", "/emails/a/b")) {
      call(404, "POST", path, email);
    }
  }

  @Test
  void a_strict_batch_is_accepted_completely_or_not_at_all() throws Exception {
    node.setAccount(account("other", "reserved.example").addRoles(Role.READ));
    String valid = email("shop@example.com", "no part", "");
    String limited = email("shop@limited.example", "no part", "");
    String twice = email("shop@example.com", "twice", "");
    JsonNode first =
        call(200, "POST", "/emails/batch", "[" + twice + "]", "Idempotency-Key", "batch");

    call(
        403,
        "POST",
        "/emails/batch",
        List.of(valid, email("shop@reserved.example", "no part", "")).toString());
    call(429, "POST", "/emails/batch", Collections.nCopies(5, limited).toString());
    call(
        409, "POST", "/emails/batch", List.of(twice, valid).toString(), "Idempotency-Key", "batch");

    assertThat(call(200, "POST", "/emails/batch", "[" + twice + "]", "Idempotency-Key", "batch"))
        .isEqualTo(first);
    assertThat(call(200, "GET", "/emails?limit=100", "").findValuesAsText("subject"))
        .containsOnlyOnce("twice")
        .doesNotContain("no part");
    // The refused batch has not used the quota.
    assertThat(
            call(
                    200,
                    "POST",
                    "/emails/batch",
                    Collections.nCopies(3, limited.replace("no part", "all")).toString())
                .get("data"))
        .hasSize(3);
    assertThat(
            call(
                    200,
                    "POST",
                    "/emails/batch",
                    Collections.nCopies(100, twice.replace("twice", "many")).toString())
                .get("data")
                .findValuesAsText("id"))
        .doesNotHaveDuplicates()
        .hasSize(100);
  }

  @Test
  @Needs(Prerequisite.RESEND)
  void the_library_for_node_verifies_webhooks() throws Exception {
    String id =
        send("hook", ", 'cc': 'unknown@example.net', 'tags': [{'name': 'kind', 'value': 'hook'}]");
    Await.until(TIMEOUT, "three events", () -> WEBHOOKS.size() == 3);

    String events =
        ResendApiTest.run(
            "node",
            "-e",
            """
            const resend = new (require("resend").Resend)("re_123");
            for (const { payload, ...headers } of %s) {
              const { type, data } = resend.webhooks.verify({ payload, headers, webhookSecret: "%s" });
              console.log(type, data.email_id, data.to.join(), data.tags.kind, data.bounce?.type ?? "-");
            }\
            """
                .formatted(JSON.writeValueAsString(WEBHOOKS), SECRET));

    assertThat(events.lines())
        .containsExactlyInAnyOrder(
            "email.sent " + id + " bob@example.net,unknown@example.net hook -",
            "email.delivered " + id + " bob@example.net hook -",
            "email.bounced " + id + " unknown@example.net hook Permanent");
  }

  @Test
  void more_strict_batches_than_the_memory_holds_wait_for_each_other() throws Exception {
    // They are scheduled, so that they do not delay the mail of the other tests.
    String batch =
        Collections.nCopies(100, email("shop@example.com", "concurrent", ", 'scheduled_at': '30d'"))
            .toString();
    try (ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Future<JsonNode> answer :
          clients.invokeAll(
              Collections.<Callable<JsonNode>>nCopies(
                  12, () -> call(200, "POST", "/emails/batch", batch)))) {
        assertThat(answer.get().get("data")).hasSize(100);
      }
    }
  }
}
