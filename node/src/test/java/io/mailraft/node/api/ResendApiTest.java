package io.mailraft.node.api;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.node.rig.SendApiCase;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Calls of Resend's API with the official library for Node.js. */
@Needs(Prerequisite.RESEND)
class ResendApiTest extends SendApiCase {

  /** Runs a program that must succeed, and returns its output. */
  static String run(String... command) throws Exception {
    return run(Map.of(), command);
  }

  private static String run(Map<String, String> environment, String... command) throws Exception {
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().putAll(environment);
    builder.environment().put("RESEND_API_KEY", "re_123");
    Process process = builder.start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }

  /** Returns the results of calls of the library, each with data and error. */
  private static JsonNode calls(String... calls) throws Exception {
    String script =
        """
        const { Resend } = require("resend");
        const resend = new Resend();
        (async () => {
          const results = [];
          const id = () => results[0].data.id;
          for (const call of [%s]) results.push(await call());
          console.log(JSON.stringify(results));
        })();
        """
            .formatted("() => " + String.join(", () => ", calls));
    Map<String, String> environment = Map.of("RESEND_BASE_URL", node.http().url() + "/");
    return new ObjectMapper().readTree(run(environment, "node", "-e", script));
  }

  @Test
  void an_email_is_sent_and_its_state_returned() throws Exception {
    JsonNode results =
        calls(
            """
            resend.emails.send({
              from: "Shop <shop@example.com>", to: ["ada@example.net"], cc: "bob@example.net",
              replyTo: "help@example.com", subject: "by resend", html: "<p>Hello</p>",
              tags: [{ name: "category", value: "order" }], headers: { "X-Entity-Ref-ID": "17" },
              attachments: [{ filename: "a.txt", content: Buffer.from("inside"), contentType: "text/plain" }],
            })\
            """,
            "resend.emails.get(id())");
    assertThat(results.at("/0/error").isNull()).as(results.toString()).isTrue();
    Await.until(TIMEOUT, "the email", () -> arrived("Subject: by resend").size() == 1);
    assertThat(arrived("Subject: by resend").getFirst())
        .contains("Reply-To: help@example.com", "X-Entity-Ref-ID: 17", "Cc: bob@example.net")
        .containsAnyOf("inside", "aW5zaWRl");
    JsonNode email = results.at("/1/data");
    assertThat(email.get("object").asText()).isEqualTo("email");
    assertThat(email.get("subject").asText()).isEqualTo("by resend");
    assertThat(email.at("/tags/0/value").asText()).isEqualTo("order");
    assertThat(email.get("to")).hasSize(2);
    String id = email.get("id").asText();
    HttpResponse<String> answer = checked("get", "/emails/{id}", get("/emails/" + id));
    assertThat(answer.statusCode()).isEqualTo(200);
    Await.until(TIMEOUT, "its end", () -> lastEvent(id).equals("delivered"));
  }

  private static String lastEvent(String id) {
    try {
      return new ObjectMapper().readTree(get("/emails/" + id).body()).get("last_event").asText();
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void a_scheduled_email_is_cancelled_once_only() throws Exception {
    JsonNode results =
        calls(
            """
            resend.emails.send({
              from: "shop@example.com", to: "ada@example.net", subject: "later", text: "Hello",
              scheduledAt: new Date(Date.now() + 86400000).toISOString(),
            })\
            """,
            "resend.emails.get(id())",
            "resend.emails.cancel(id())",
            "resend.emails.get(id())",
            "resend.emails.list({ limit: 1 })",
            "resend.emails.update({ id: id(), scheduledAt: '1h' })");
    assertThat(results.at("/4/data/data/0/id")).isEqualTo(results.at("/0/data/id"));
    assertThat(results.at("/5/error/statusCode").asInt()).isEqualTo(409);
    checked("get", "/emails", get("/emails"));
    assertThat(results.at("/1/data/last_event").asText()).isEqualTo("scheduled");
    assertThat(results.at("/1/data/scheduled_at").asText()).isNotEmpty();
    assertThat(results.at("/2/data/object").asText()).isEqualTo("email");
    assertThat(results.at("/3/data/last_event").asText()).isEqualTo("canceled");
  }

  @Test
  void a_batch_is_sent_completely_or_not_at_all() throws Exception {
    String valid = "{ from: 'shop@example.com', to: 'ada@example.net', subject: '%s', text: 'a' }";
    String batch = "resend.batch.send([" + valid + ", { from: 'shop@example.com' }]%s)";
    JsonNode results =
        calls(
            batch.formatted("in no batch", ""),
            batch.formatted("in a batch", ", { batchValidation: 'permissive' }"),
            "resend.batch.send([" + valid.formatted("in a batch") + "], { idempotencyKey: 'b' })",
            "resend.batch.send([" + valid.formatted("in a batch") + "], { idempotencyKey: 'b' })");
    assertThat(results.at("/0/error/name").asText()).isEqualTo("missing_required_field");
    assertThat(results.at("/1/data/data")).hasSize(1);
    assertThat(results.at("/1/data/errors/0/index").asInt()).isEqualTo(1);
    assertThat(results.at("/2/data/data/0/id")).isEqualTo(results.at("/3/data/data/0/id"));
    Await.until(TIMEOUT, "two emails", () -> arrived("Subject: in a batch").size() == 2);
    assertThat(arrived("Subject: in no batch")).isEmpty();
  }

  @Test
  void errors_have_the_names_of_resend() throws Exception {
    String email =
        "resend.emails.send({ from: 'shop@example.com', to: 'a@example.net', text: 'a'%s})";
    JsonNode results =
        calls(
            "resend.emails.send({ to: 'ada@example.net', text: 'a' })",
            "resend.emails.send({ from: 'shop@example.com', text: 'a' })",
            "resend.emails.get('0000000000000000ff')",
            email.formatted(", attachments: [{ path: 'https://example.com/a.pdf' }]"),
            email.formatted(", scheduledAt: 'tomorrow at 9am'"),
            "resend.apiKeys.list()",
            "resend.emails.send({ from: 'a@example.com', to: 'b@example.net', text: '1' },"
                + " { idempotencyKey: 'k' })",
            "resend.emails.send({ from: 'a@example.com', to: 'b@example.net', text: '2' },"
                + " { idempotencyKey: 'k' })");
    assertThat(
            List.of(0, 1, 2, 3, 4, 5, 7).stream()
                .map(index -> results.at("/" + index + "/error/name").asText()))
        .containsExactly(
            "missing_required_field",
            "missing_required_field",
            "not_found",
            "invalid_attachment",
            "validation_error",
            "not_found",
            "invalid_idempotent_request");
  }
}
