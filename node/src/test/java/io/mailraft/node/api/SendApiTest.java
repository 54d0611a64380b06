package io.mailraft.node.api;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.api.admin.ResumeRequest;
import io.mailraft.api.admin.SuspendRequest;
import io.mailraft.api.admin.Target;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.SendApiCase;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Send API over HTTP: single messages, their status, and the API documents. */
@InTier(Tier.CLUSTER)
class SendApiTest extends SendApiCase {
  private static final Pattern LINK = Pattern.compile("(?:src|href)=\"([^\"]+)\"");

  @Test
  void a_message_is_accepted_with_its_id_and_delivered() throws Exception {
    HttpResponse<String> answer = post(MESSAGES, message("first of all", ""));
    assertThat(answer.statusCode()).isEqualTo(202);
    assertThat(answer.body())
        .isEqualTo(
            "{\"id\":\""
                + id(answer)
                + "\",\"from\":\"shop@example.com\","
                + "\"to\":[\"ada@example.net\"]}\n");
    Await.until(TIMEOUT, "the message", () -> arrived("Subject: first of all").size() == 1);
  }

  @Test
  void a_repeat_with_its_key_has_the_same_answer_and_is_sent_once() throws Exception {
    String body = message("only once", "");
    HttpResponse<String> first = post(MESSAGES, body, "Idempotency-Key", "once");
    List<HttpResponse<String>> repeats = new ArrayList<>();
    for (String same :
        List.of(
            body,
            body.replace("\"Hello\"", "  \"\\u0048ello\"  "),
            "{\"text\": \"Hello\", \"subject\": \"only once\", \"to\": \"ada@example.net\","
                + " \"from\": \"Shop <shop@example.com>\"}")) {
      repeats.add(post(MESSAGES, same, "Idempotency-Key", "once"));
    }
    assertThat(repeats)
        .allSatisfy(repeat -> {
          assertThat(repeat.statusCode()).isEqualTo(202);
          assertThat(repeat.body()).isEqualTo(first.body());
        });
    HttpResponse<String> other =
        post(MESSAGES, message("another one", ""), "Idempotency-Key", "once");
    assertThat(other.statusCode()).isEqualTo(422);
    assertThat(other.body()).contains("\"code\":\"IdempotencyKeyReused\"");
    HttpResponse<String> account =
        post(MESSAGES, body, "Idempotency-Key", "once", "X-Authenticated-User", "another");
    assertThat(id(account)).isNotEqualTo(id(first));
    Await.until(TIMEOUT, "both", () -> arrived("Subject: only once").size() == 2);
    post(MESSAGES, message("after them", ""));
    Await.until(TIMEOUT, "one more", () -> arrived("Subject: after them").size() == 1);
    assertThat(arrived("Subject: only once")).hasSize(2);
    assertThat(arrived("Subject: another one")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {" ", "a\tb"})
  void a_key_that_is_none_is_refused(String key) throws Exception {
    HttpResponse<String> answer = post(MESSAGES, message("no key", ""), "Idempotency-Key", key);
    assertThat(answer.statusCode()).isEqualTo(400);
    assertThat(answer.body())
        .contains("Idempotency-Key: must be 1 to 255 printable ASCII characters");
  }

  @Test
  void a_message_for_later_is_deferred_until_then() throws Exception {
    Instant later = Instant.now().plus(300, ChronoUnit.DAYS).truncatedTo(ChronoUnit.SECONDS);
    HttpResponse<String> answer =
        post(MESSAGES, message("much later", ", \"sendAt\": \"" + later + "\""));
    assertThat(answer.statusCode()).isEqualTo(202);
    assertThat(answer.body()).contains("\"sendAt\":\"" + later + "\"");
    assertThat(get("/queued/deferred/default").body()).contains(id(answer));
    Instant soon = Instant.now().plusMillis(700);
    post(MESSAGES, message("a bit later", ", \"sendAt\": \"" + soon + "\""));
    Await.until(TIMEOUT, "retry time", () -> arrived("Subject: a bit later").size() == 1);
    assertThat(Instant.now()).isAfterOrEqualTo(soon);
    post(MESSAGES, message("late already", ", \"sendAt\": \"2001-01-01T00:00:00+01:00\""));
    Await.until(TIMEOUT, "it at once", () -> arrived("Subject: late already").size() == 1);
    assertThat(arrived("Subject: much later")).isEmpty();
  }

  @Test
  void a_suspended_account_is_refused_before_its_body_is_read() throws Exception {
    Target shop = Target.newBuilder().setAccount("shop:").build();
    SuspendRequest suspend =
        SuspendRequest.newBuilder().setTarget(shop).setAuthor("ann").setReason("test").build();
    assertThat(
            node.admin()
                .call(ClusterGrpc.getSuspendMethod(), suspend, Duration.ofSeconds(30))
                .getChanged())
        .isTrue();
    for (String path : List.of(MESSAGES, BATCH, "/send")) {
      // Nobody has read the body, or the error would be about its syntax.
      HttpResponse<String> answer = post(path, "{", "X-Authenticated-User", "shop");
      assertThat(answer.statusCode()).as(path).isEqualTo(429);
      assertThat(answer.body()).contains("AccountSuspended");
      assertThat(answer.headers().firstValue("Retry-After")).isPresent();
    }
    ResumeRequest resume =
        ResumeRequest.newBuilder().setTarget(shop).setAuthor("ann").setReason("test").build();
    assertThat(
            node.admin()
                .call(ClusterGrpc.getResumeMethod(), resume, Duration.ofSeconds(30))
                .getChanged())
        .isTrue();
    assertThat(post(MESSAGES, message("resumed", ""), "X-Authenticated-User", "shop").statusCode())
        .isEqualTo(202);
  }

  @Test
  void a_named_zone_is_used_and_terms_are_kept() throws Exception {
    String later = Instant.now().plus(1, ChronoUnit.DAYS).toString();
    HttpResponse<String> answer =
        post(
            MESSAGES,
            message(
                "with terms",
                ", \"zone\": \"other\", \"tags\": [\"a\", \"b c\"], \"metadata\":"
                    + " {\"order\": 17, \"of\": [true, null, {\"x\": \"y\"}]}, \"sendAt\": \""
                    + later
                    + "\""));
    assertThat(get("/queued/deferred/other").body()).contains(id(answer));
  }

  @Test
  void what_is_wrong_with_a_field_is_told_with_its_path() throws Exception {
    Map<String, String> wrong =
        Map.of(
            "\"sendAt\": \"tomorrow\"",
            "sendAt",
            "\"sendAt\": \"2999-01-01T00:00:00Z\"",
            "sendAt",
            "\"tags\": [\"a\", \"a\"]",
            "tags[1]",
            "\"tags\": [\"" + "x".repeat(514) + "\"]",
            "tags[0]",
            "\"metadata\": {\"x\": \"" + "y".repeat(4090) + "\"}",
            "metadata",
            "\"metadata\": [1]",
            "metadata",
            "\"zone\": \"nowhere\"",
            "zone",
            "\"headers\": {\"X-A\\r\\nBcc\": \"c@example.com\"}",
            "headers.X-A??Bcc",
            "\"cc\": [\"fine@example.net\", \"not fine\"]",
            "cc[1]",
            "\"colour\": \"red\"",
            "colour");
    for (Map.Entry<String, String> one : wrong.entrySet()) {
      HttpResponse<String> answer =
          post(MESSAGES, message("wrong", ", " + one.getKey()), "Idempotency-Key", "wrong");
      assertThat(answer.statusCode()).as(one.getKey()).isEqualTo(400);
      assertThat(answer.body())
          .contains("\"path\":\"" + one.getValue() + "\"")
          .contains("\"code\":\"InvalidField\"")
          .contains("\"instance\":\"/v1/messages\"");
    }
    // A refused request does not use up its idempotency key.
    assertThat(post(MESSAGES, message("right", ""), "Idempotency-Key", "wrong").statusCode())
        .isEqualTo(202);
  }

  @Test
  void fields_that_would_be_lost_are_refused() throws Exception {
    Map<String, String> reasons =
        Map.of(
            "\"attachments\": [{\"filename\": \"a.pdf\"}]",
            "attachments[0].content: is missing",
            "\"attachments\": [{\"filename\": \"a.pdf\", \"content\": null}]",
            "attachments[0].content: is missing",
            "\"data\": {\"name\": \"Ada\"}",
            "data: only batches have this field; use POST /v1/messages/batch");
    for (Map.Entry<String, String> each : reasons.entrySet()) {
      HttpResponse<String> answer = post(MESSAGES, message("lost", ", " + each.getKey()));
      assertThat(answer.statusCode()).as(each.getKey()).isEqualTo(400);
      assertThat(answer.body()).contains(each.getValue());
    }
    String empty = ", \"attachments\": [{\"filename\": \"a.txt\", \"content\": \"\"}]";
    assertThat(post(MESSAGES, message("with an empty file", empty)).statusCode()).isEqualTo(202);
    assertThat(get("/v1/emails").body()).contains("/v1/openapi.json lists all calls");
  }

  @Test
  void attachments_are_base64_unless_their_encoding_says_otherwise() throws Exception {
    String attachments =
        ", \"attachments\": [{\"filename\": \"a.bin\", \"content\": \"AAECAw==\"},"
            + " {\"filename\": \"b.txt\", \"content\": \"in plain text\", \"encoding\": \"%s\"}]";
    for (String encoding : List.of("utf8", "utf-8", "text")) {
      String subject = "with attachments " + encoding;
      post(MESSAGES, message(subject, attachments.formatted(encoding)));
      Await.until(
          TIMEOUT, "the message", () -> arrived("Subject: " + subject + "\r\n").size() == 1);
      assertThat(arrived("Subject: " + subject + "\r\n").getFirst())
          .contains("\r\nAAECAw==\r\n")
          .containsAnyOf("in plain text", "aW4gcGxhaW4gdGV4dA==");
    }
    HttpResponse<String> invalid =
        post(MESSAGES, message("invalid", attachments.formatted("base64").replace("plain", "%")));
    assertThat(invalid.statusCode()).isEqualTo(400);
    assertThat(invalid.body())
        .contains("\"path\":\"attachments[1].content\"")
        .contains("is not valid base64; for text, add");
    String zoneMta = message("as in Nodemailer", attachments.formatted("utf8"));
    node.http()
        .send(
            node.http()
                .request("/send")
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(zoneMta))
                .build());
    Await.until(TIMEOUT, "the message", () -> arrived("Subject: as in Nodemailer").size() == 1);
    // The text AAECAw== itself, in base64.
    assertThat(arrived("Subject: as in Nodemailer").getFirst()).contains("QUFFQ0F3PT0=");
  }

  @Test
  void whatever_the_server_itself_refuses_is_a_problem_document_too() throws Exception {
    HttpResponse<String> nowhere = get("/v1/nowhere");
    assertThat(nowhere.statusCode()).isEqualTo(404);
    assertThat(nowhere.headers().firstValue("content-type")).hasValue("application/problem+json");
    assertThat(nowhere.body()).contains("\"status\":404").contains("\"instance\":\"/v1/nowhere\"");
    HttpRequest put =
        node.http().request(BATCH).PUT(HttpRequest.BodyPublishers.ofString("{}")).build();
    HttpResponse<String> notAllowed = node.http().send(put);
    assertThat(notAllowed.statusCode()).isEqualTo(405);
    assertThat(notAllowed.body()).contains("\"code\":\"MethodNotAllowed\"");
    HttpRequest text =
        node.http()
            .request(MESSAGES)
            .header("Content-Type", "text/plain")
            .POST(HttpRequest.BodyPublishers.ofString("hello"))
            .build();
    HttpResponse<String> type = checked("post", MESSAGES, node.http().send(text));
    assertThat(type.statusCode()).isEqualTo(415);
    HttpResponse<String> large =
        post(MESSAGES, message("large", ", \"html\": \"" + "x".repeat(1_100_000) + "\""));
    assertThat(large.statusCode()).isEqualTo(413);
    String refused = "/v1/refused-submissions";
    assertThat(checked("get", refused, get(refused + "?limit=1")).body())
        .contains("413 TooLarge", "\"recipients\":1");
    assertThat(checked("get", refused, get(refused + "?address=ada")).statusCode()).isEqualTo(400);
    HttpResponse<String> none = post(MESSAGES, "{\"from\": ");
    assertThat(none.statusCode()).isEqualTo(400);
    // Errors of the ZoneMTA API keep the format of ZoneMTA.
    assertThat(get("/nowhere").body()).startsWith("{\"error\":");
  }

  @Test
  void what_is_told_of_a_message_is_as_the_document_says() throws Exception {
    String later = Instant.now().plus(2, ChronoUnit.DAYS).toString();
    String terms = ", \"tags\": [\"told\"], \"metadata\": {\"order\": 17}";
    String waiting =
        id(post(MESSAGES, message("told later", terms + ", \"sendAt\": \"" + later + "\"")));
    String sent = id(post(MESSAGES, message("told now", terms)));
    Await.until(TIMEOUT, "the message", () -> arrived("Subject: told now").size() == 1);
    for (String id : List.of(waiting, sent)) {
      HttpResponse<String> message = get(MESSAGES + "/{id}", id, "");
      assertThat(message.body())
          .contains("\"tags\":[\"told\"],\"metadata\":{\"order\":17}")
          .contains("\"seq\":1,\"recipient\":\"ada@example.net\"");
      assertThat(get(MESSAGES + "/{id}/events", id, "").body()).contains("\"type\":\"accepted\"");
    }
    assertThat(get(MESSAGES + "/{id}", waiting, "").body())
        .contains("\"state\":\"deferred\"")
        .contains("\"sendAt\":\"");
    Await.until(TIMEOUT, "its end", () -> endedAs(sent, "delivered"));
    assertThat(get(MESSAGES + "/{id}/events", sent, "").body()).contains("\"type\":\"delivered\"");
    assertThat(get(MESSAGES, "", "?tag=told").body()).contains(waiting).contains(sent);
    assertThat(get(MESSAGES, "", "?state=none").statusCode()).isEqualTo(400);
    assertThat(get(MESSAGES + "/{id}", "0".repeat(18), "").statusCode()).isEqualTo(404);
  }

  private static HttpResponse<String> change(String method, String id, String more, String body)
      throws Exception {
    HttpResponse<String> answer = send(method, MESSAGES + "/" + id + more, body);
    return checked(method.toLowerCase(Locale.ROOT), MESSAGES + "/{id}" + more, answer);
  }

  @Test
  void a_scheduled_message_can_be_cancelled_rescheduled_and_sent_now() throws Exception {
    Instant later = Instant.now().plus(3, ChronoUnit.DAYS).truncatedTo(ChronoUnit.SECONDS);
    String scheduled = ", \"sendAt\": \"" + later + "\"";
    String cancelled = id(post(MESSAGES, message("cancelled by the client", scheduled)));
    assertThat(change("DELETE", cancelled, "", "").body())
        .isEqualTo("{\"id\":\"" + cancelled + "\",\"changed\":1,\"unchanged\":0}\n");
    assertThat(get(MESSAGES + "/" + cancelled).body()).contains("\"state\":\"cancelled\"");
    assertThat(change("DELETE", cancelled, "", "").statusCode()).as("repeated").isEqualTo(200);
    assertThat(change("POST", cancelled, "/retry", "").body()).contains("\"code\":\"Ended\"");

    String moved = id(post(MESSAGES, message("moved by the client", scheduled)));
    Instant evenLater = later.plus(1, ChronoUnit.DAYS);
    assertThat(change("PATCH", moved, "", "{\"sendAt\": \"" + evenLater + "\"}").body())
        .contains("\"changed\":1", "\"sendAt\":\"" + evenLater + "\"");
    assertThat(get(MESSAGES + "/{id}", moved, "").body())
        .contains("\"sendAt\":\"" + evenLater + "\"", "\"next\":\"" + evenLater + "\"")
        .doesNotContain(later.toString());
    String example =
        openApi
            .operation("patch " + MESSAGES + "/{id}")
            .at("/requestBody/content/application~1json/example")
            .toString();
    assertThat(change("PATCH", moved, "", example).body()).contains("\"changed\":1");
    Instant soon = Instant.now().plusMillis(300);
    change("PATCH", moved, "", "{\"sendAt\": \"" + soon + "\"}");
    Await.until(TIMEOUT, "the new time", () -> arrived("Subject: moved by the client").size() == 1);
    assertThat(Instant.now()).isAfterOrEqualTo(soon);
    Await.until(TIMEOUT, "its end", () -> endedAs(moved, "delivered"));
    assertThat(get(MESSAGES + "/{id}/events", moved, "").body())
        .contains("\"type\":\"rescheduled\"");
    HttpResponse<String> tooLate =
        change("PATCH", moved, "", "{\"sendAt\": \"" + evenLater + "\"}");
    assertThat(tooLate.statusCode()).isEqualTo(409);
    assertThat(tooLate.body()).contains("\"code\":\"Ended\"");

    String hurried = id(post(MESSAGES, message("hurried by the client", scheduled)));
    assertThat(change("POST", hurried, "/retry", "").body()).contains("\"code\":\"Scheduled\"");
    assertThat(change("PATCH", hurried, "", "{\"sendAt\": \"" + Instant.EPOCH + "\"}").body())
        .contains("\"changed\":1");
    Await.until(TIMEOUT, "it at once", () -> arrived("Subject: hurried by the client").size() == 1);
    assertThat(arrived("Subject: cancelled by the client")).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          DELETE | /v1/messages/{id}          | 202 | "changed":0,"unchanged":0,"pending":1
          DELETE | /message/{id}/001          | 409 | cancelled only if this attempt fails temporarily
          POST   | /emails/{id}/cancel | 409 | cancelled only if this attempt fails temporarily
          """)
  void a_cancellation_during_an_attempt_applies_after_it_and_is_not_reported_as_done(
      String method, String path, int status, String text) throws Exception {
    CompletableFuture<Void> attempt = new CompletableFuture<>();
    CompletableFuture<SinkAction> reply = new CompletableFuture<>();
    node.inbox()
        .setScript(point -> {
          if (point.stage() != SessionStage.RCPT || !point.argument().startsWith("slow@")) {
            return SinkAction.PROCEED;
          }
          attempt.complete(null);
          return reply.join();
        });
    String id = id(post(MESSAGES, message("attempted", "").replace("ada@", "slow@")));
    try {
      Await.until(TIMEOUT, "the attempt", attempt::isDone);

      HttpResponse<String> answer =
          checked(
              method.toLowerCase(Locale.ROOT),
              path.replace("001", "{seq}"),
              send(method, path.replace("{id}", id), ""));

      assertThat(answer.statusCode()).as(answer.body()).isEqualTo(status);
      assertThat(answer.body()).contains(text);
    } finally {
      reply.complete(SinkAction.reply("451 4.3.0 later"));
      node.inbox().setScript(SinkScript.OBEDIENT);
    }
    Await.until(TIMEOUT, "the cancellation", () -> endedAs(id, "cancelled"));
  }

  @Test
  void the_zonemta_api_sends_a_scheduled_delivery_now() throws Exception {
    String later = ", \"sendAt\": \"" + Instant.now().plus(3, ChronoUnit.DAYS) + "\"";
    String id = id(post(MESSAGES, message("hurried as in ZoneMTA", later)));
    assertThat(send("PUT", "/message/" + id + "/001", "").body()).contains("\"success\":true");
    Await.until(TIMEOUT, "it at once", () -> arrived("Subject: hurried as in ZoneMTA").size() == 1);
  }

  @Test
  void a_wrong_change_is_rejected() throws Exception {
    String later = Instant.now().plus(3, ChronoUnit.DAYS).toString();
    String id = id(post(MESSAGES, message("never moved", ", \"sendAt\": \"" + later + "\"")));
    Map<String, String> wrong =
        Map.of(
            "{}", "sendAt: is missing",
            "{\"sendAt\": null}", "sendAt: must be a string",
            "{\"sendAt\": \"soon\"}", "is neither a time such as",
            "{\"subject\": \"new\"}", "subject: cannot be changed; only sendAt can",
            "[]", "the body must be an object such as");
    for (Map.Entry<String, String> one : wrong.entrySet()) {
      HttpResponse<String> answer = change("PATCH", id, "", one.getKey());
      assertThat(answer.statusCode()).as(one.getKey()).isEqualTo(400);
      assertThat(answer.body()).contains(one.getValue());
    }
    for (String unknown : List.of("0".repeat(18), "none")) {
      assertThat(change("DELETE", unknown, "", "").statusCode()).isEqualTo(404);
      assertThat(change("POST", unknown, "/retry", "").statusCode()).isEqualTo(404);
    }
  }

  @Test
  void messages_are_found_by_words_of_their_subject() throws Exception {
    String id = id(post(MESSAGES, message("Große Rechnung 4711-a", "")));
    Await.until(TIMEOUT, "the message", () -> endedAs(id, "delivered"));
    for (String found : List.of("rechnung", "4711%20RECHNUNG", "gro%C3%9Fe", "4711-A")) {
      assertThat(get(MESSAGES, "", "?subject=" + found).body()).as(found).contains(id);
    }
    assertThat(get(MESSAGES, "", "?subject=4711&recipient=ada@example.net").body())
        .contains("\"subject\":\"Große Rechnung 4711-a\"");
    assertThat(get(MESSAGES, "", "?subject=rech").body()).contains("\"messages\":[]");
    assertThat(get(MESSAGES, "", "?subject=!").statusCode()).isEqualTo(400);
    assertThat(get(MESSAGES + "/{id}/events", id, "").body())
        .contains("\"subject\":\"Große Rechnung 4711-a\"");
  }

  @Test
  void a_wrong_search_is_rejected_with_a_correct_example() throws Exception {
    Map<String, String> wrong =
        Map.of(
            "?q=foo",
            "unknown query parameter 'q'; this call has recipient, sender,",
            "?recipient=slow.example",
            "or @ and a domain: recipient=@slow.example",
            "?recipient=",
            "recipient has no value",
            "?sender=ada",
            "such as shop@example.com, or <> for the null sender",
            "?tag=a&tag=b",
            "tag must not be repeated",
            "?to=ada@example.net",
            "unknown query parameter 'to'",
            "?after=yesterday",
            "after must be a time such as after=2026-01-31T10:00:00Z");
    for (Map.Entry<String, String> one : wrong.entrySet()) {
      HttpResponse<String> answer = get(MESSAGES, "", one.getKey());
      assertThat(answer.statusCode()).as(one.getKey()).isEqualTo(400);
      assertThat(answer.body()).contains(one.getValue()).contains("InvalidParameter");
    }
    String id = id(post(MESSAGES, message("found by time", ", \"tags\": [\"by time\"]")));
    assertThat(get(MESSAGES, "", "?tag=by%20time&after=2001-01-01T00:00:00Z").body()).contains(id);
    assertThat(get(MESSAGES, "", "?tag=by%20time&before=2001-01-01T00:00:00Z").body())
        .doesNotContain(id);
    assertThat(post(MESSAGES + "?sendAt=now", message("with a query", "")).body())
        .contains("this call has no query parameters");
  }

  @Test
  void the_statistics_have_times_as_the_document_describes() throws Exception {
    var _ = id(post(MESSAGES, message("counted", "")));
    String query = "?by=receiver&step=hour";
    Await.until(
        TIMEOUT, "the counts", () -> get("/v1/statistics" + query).body().contains("\"rows\":[{"));
    assertThat(openApi.checked("get", "/v1/statistics", get("/v1/statistics" + query)).body())
        .containsPattern("\"after\":\"[-0-9]+T..:00:00Z\"")
        .containsPattern("\"time\":\"[-0-9]+T..:00:00Z\"");
  }

  private static boolean endedAs(String id, String state) {
    try {
      return get(MESSAGES + "/" + id).body().contains("\"state\":\"" + state + "\"");
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  private static HttpResponse<String> get(String path, String id, String query) throws Exception {
    return checked("get", path, get(path.replace("{id}", id) + query));
  }

  @Test
  void the_page_and_all_that_it_loads_come_from_the_node() throws Exception {
    HttpResponse<String> page = get("/docs");
    assertThat(page.statusCode()).isEqualTo(200);
    assertThat(page.headers().firstValue("content-security-policy").orElse(""))
        .contains("default-src 'none'")
        .contains("script-src 'self'")
        .doesNotContain("http");
    Matcher links = LINK.matcher(page.body());
    int loaded = 0;
    while (links.find()) {
      assertThat(links.group(1)).startsWith("/docs/");
      assertThat(get(links.group(1)).statusCode()).as(links.group(1)).isEqualTo(200);
      loaded++;
    }
    assertThat(loaded).isEqualTo(4);
    assertThat(get("/docs/page.js").body()).contains("/v1/openapi.json");
    assertThat(openApi.document().get("openapi").asText()).isEqualTo("3.1.0");
  }

  @Test
  void a_domain_is_checked() throws Exception {
    String path = "/v1/domains/{domain}/check";
    HttpResponse<String> answer =
        checked("get", path, get(path.replace("{domain}", "Example.com")));
    assertThat(answer.body())
        .startsWith("{\"domain\":\"example.com\",\"failed\":true,")
        .contains("mail of example.com is not signed");
    for (String invalid : List.of("example", "a%20b.com")) {
      HttpResponse<String> refused = checked("get", path, get(path.replace("{domain}", invalid)));
      assertThat(refused.statusCode()).isEqualTo(400);
      assertThat(refused.body()).contains("is not a domain such as example.com");
    }
  }

  @Test
  void the_document_contains_every_call_and_its_examples_are_valid() throws Exception {
    Set<String> calls = registeredCalls();
    calls.removeIf(call -> call.matches("get (/|/docs.*|/console/.*)|\\w+ /resend/.*"));
    assertThat(openApi.operations().keySet()).isEqualTo(calls);
    assertThat(openApi.checkExamples()).isGreaterThan(calls.size());
    assertThat(openApi.closedObjects()).isEmpty();
    assertThat(openApi.operations().values())
        .allSatisfy(operation -> {
          assertThat(operation.get("tags")).hasSize(1);
          assertThat(operation.path("operationId").asText()).isNotEmpty();
        });
  }

  @Test
  void the_document_lists_the_query_parameters_of_each_search() throws Exception {
    for (String path : List.of(MESSAGES, MESSAGES + "/{id}/events", "/v1/events")) {
      List<String> names = new ArrayList<>();
      openApi
          .operation("get " + path)
          .get("parameters")
          .forEach(parameter -> {
            if (parameter.get("in").asText().equals("query")) {
              names.add(parameter.get("name").asText());
            }
          });
      assertThat(get(path, "0".repeat(18), "?unknown=1").body())
          .contains("this call has " + String.join(", ", names) + "\"");
    }
  }
}
