package io.mailraft.system.overload;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.HttpCalls;
import io.mailraft.system.cluster.HttpCalls.Answer;
import io.mailraft.system.cluster.HttpCalls.Count;
import io.mailraft.system.overload.InvalidRequests.Body;
import java.io.IOException;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Sends 1,000 invalid requests to one node, and valid ones that try to add header fields. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class InvalidRequestsTest {
  private static final int BODIES = 1_000;
  private static final Pattern FIELD_NAME = Pattern.compile("(?m)^[!-9;-~]+:");

  private final Queue<SmtpSink.Received> received = new ConcurrentLinkedQueue<>();
  private final ClusterRun run;
  private final LocalCluster cluster;
  private final NodeProcess node;
  private final HttpCalls calls;

  InvalidRequestsTest() throws Exception {
    run = ClusterRun.reuse("invalid-requests", 1, SinkScript.OBEDIENT, received::add);
    cluster = run.cluster;
    node = cluster.node("n1");
    calls = new HttpCalls(node);
  }

  @AfterAll
  void stop() throws IOException {
    calls.close();
    run.close();
  }

  @BeforeEach
  void forgetMessages() {
    received.clear();
  }

  /**
   * Posts to {@code /v1/messages}, always with the same idempotency key. A rejected request must
   * not use the key.
   */
  private Answer postOnce(byte[] body) throws Exception {
    return calls.send(
        "POST",
        "/v1/messages",
        BodyPublishers.ofByteArray(body),
        "Content-Type",
        HttpCalls.JSON,
        "Idempotency-Key",
        "invalid");
  }

  @Test
  void invalid_requests_are_rejected_with_the_json_path_and_queue_nothing() throws Exception {
    SoftAssertions all = new SoftAssertions();
    int problems = 0;
    for (int seed = 0; seed < BODIES; seed++) {
      Body body = InvalidRequests.of(seed);
      Answer answer = calls.post(body.path(), body.type(), body.bytes());
      all.assertThat(answer.status()).as("%d: %s: %s", seed, body.defect(), answer).isIn(400, 413);
      all.assertThat(answer.text("error"))
          .as("%d: %s", seed, body.defect())
          .startsWith(body.errorStart());
      all.assertThat(answer.text("code")).as("%d: %s", seed, body.defect()).matches("[A-Za-z]+");
      if (body.path().equals("/send")) {
        Answer problem = postOnce(body.bytes());
        String what = seed + ": " + body.defect() + ": " + problem;
        all.assertThat(problem.status()).as(what).isIn(400, 413);
        all.assertThat(problem.type()).as(what).isEqualTo("application/problem+json");
        all.assertThat(problem.number("status")).as(what).isEqualTo(problem.status());
        all.assertThat(problem.text("instance")).as(what).isEqualTo("/v1/messages");
        all.assertThat(problem.text("detail")).as(what).startsWith(body.errorStart());
        all.assertThat(problem.text("code")).as(what).isEqualTo(answer.text("code"));
        problems++;
      }
    }
    assertThat(problems).isGreaterThan(BODIES / 2);
    all.assertAll();
    Answer compressed =
        calls.send(
            "POST",
            "/send",
            BodyPublishers.ofByteArray(new byte[1000]),
            "Content-Type",
            HttpCalls.JSON,
            "Content-Encoding",
            "gzip");
    assertThat(compressed.status()).as("%s", compressed).isEqualTo(415);
    assertThat(calls.count("zone/default")).isEqualTo(new Count(0, 0));
    assertThat(node.isAlive()).isTrue();
    assertThat(cluster.httpStatus(node, "/healthz")).isEqualTo(200);
    assertThat(received).isEmpty();

    // The valid message from which the requests were derived is accepted.
    byte[] valid = InvalidRequests.VALID.getBytes(StandardCharsets.UTF_8);
    Answer accepted = calls.post("/send", HttpCalls.JSON, valid);
    assertThat(accepted.status()).as("%s", accepted).isEqualTo(200);
    Answer first = postOnce(valid);
    assertThat(first.status()).as("%s", first).isEqualTo(202);
    cluster.awaitDrained(ClusterRun.TIMEOUT);
    assertThat(received).hasSize(2);
    assertThat(Files.readString(node.errorLog()))
        .doesNotContain("internal error")
        .doesNotContain("OutOfMemory");
  }

  @Test
  void accepted_texts_cannot_add_a_header_field() throws Exception {
    List<String> expected =
        fieldNames(delivered(InvalidRequests.VALID.getBytes(StandardCharsets.UTF_8)));
    assertThat(expected).contains("Subject:", "X-One:", "X-Two:", "List-Help:");
    for (String characters : InvalidRequests.SUSPICIOUS) {
      String message = delivered(InvalidRequests.injection(characters));
      assertThat(message).as(characters).contains("injected");
      assertThat(fieldNames(message)).as(characters).isEqualTo(expected);
      assertThat(message.replace("\r\n", "")).as(characters).doesNotContain("\r", "\n", "\0");
    }
  }

  /** Submits a message and returns it as the sink received it. */
  private String delivered(byte[] json) throws Exception {
    Answer accepted = calls.post("/send", HttpCalls.JSON, json);
    assertThat(accepted.status()).as("%s", accepted).isEqualTo(200);
    cluster.awaitDrained(ClusterRun.TIMEOUT);
    assertThat(received).hasSize(1);
    return new String(received.remove().content(), StandardCharsets.ISO_8859_1);
  }

  /** Returns the names of all fields in the header of the message and of its parts. */
  private static List<String> fieldNames(String message) {
    return FIELD_NAME.matcher(message).results().map(MatchResult::group).toList();
  }
}
