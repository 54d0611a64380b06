package io.mailraft.system.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.HttpCalls;
import io.mailraft.system.cluster.HttpCalls.Answer;
import io.mailraft.system.cluster.HttpCalls.Count;
import io.mailraft.system.cluster.UsesThreeNodes;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.Socket;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * HTTP API of ZoneMTA on a cluster of three nodes. Every node must answer for the whole cluster.
 */
@UsesThreeNodes
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ZoneMtaApiTest {
  private static final String UNKNOWN = "0199c5d0a1b0010000";

  private final ClusterRun run;
  private final List<NodeProcess> nodes;
  private final List<HttpCalls> calls;

  ZoneMtaApiTest() throws Exception {
    SinkScript script =
        point ->
            point.stage() == SessionStage.RCPT && point.argument().endsWith("later.example")
                ? SinkAction.reply("450 4.2.1 Come back later")
                : SinkAction.PROCEED;
    run = ClusterRun.reuse("zonemta-api", 3, script);
    nodes = run.cluster.nodes();
    calls = nodes.stream().map(HttpCalls::new).toList();
  }

  @AfterAll
  void stop() throws IOException {
    calls.forEach(HttpCalls::close);
    run.close();
  }

  private static String accepted(Answer answer) {
    assertThat(answer.status()).as("%s", answer).isEqualTo(200);
    return answer.text("id");
  }

  private void awaitCount(String path, Count expected) throws Exception {
    for (HttpCalls any : calls) {
      Await.until(
          ClusterRun.TIMEOUT,
          path + " is " + expected,
          () -> {
            try {
              return any.count(path).equals(expected);
            } catch (IOException e) {
              return false;
            }
          });
    }
  }

  private static void assertError(Answer answer, int status, String code, String text) {
    assertThat(answer.status()).as("%s", answer).isEqualTo(status);
    assertThat(answer.type()).startsWith("application/json");
    assertThat(answer.text("code")).as("%s", answer).isEqualTo(code);
    assertThat(answer.text("error")).contains(text);
  }

  @Test
  @Order(1)
  void i3_an_interrupted_upload_leaves_no_visible_message() throws Exception {
    NodeProcess node = nodes.getFirst();
    String header = "From: a@a.example\r\nTo: r@later.example\r\nSubject: broken\r\n\r\n";
    // More than one log record can hold, so that chunks of the body are committed.
    String body = ("x".repeat(70) + "\r\n").repeat(3 << 20 >> 6);
    String json = "{\"from\": \"a@a.example\", \"to\": \"r@later.example\", \"text\": \"";
    List<String> uploads =
        List.of(
            head("/send-raw", HttpCalls.MAIL, "Content-Length: 8000000"),
            head("/send-raw", HttpCalls.MAIL, "Content-Length: 8000000") + header,
            head("/send-raw", HttpCalls.MAIL, "Content-Length: 8000000") + header + body,
            head("/send-raw", HttpCalls.MAIL, "Transfer-Encoding: chunked") + chunk(header),
            head("/send-raw", HttpCalls.MAIL, "Transfer-Encoding: chunked")
                + chunk(header)
                + chunk(body),
            head("/send-raw", HttpCalls.MAIL, "Transfer-Encoding: chunked")
                + chunk(header + body)
                + "0\r\n",
            head("/send", HttpCalls.JSON, "Content-Length: 8000000") + json + "x".repeat(3 << 20),
            head("/send", HttpCalls.JSON, "Transfer-Encoding: chunked") + chunk(json + "whole\"}"));
    for (String upload : uploads) {
      try (Socket socket =
          new Socket(node.http().getAddress().getHostAddress(), node.http().getPort())) {
        OutputStream out = socket.getOutputStream();
        out.write(upload.getBytes(StandardCharsets.US_ASCII));
        out.flush();
        // The client disconnects with FIN or RST.
        socket.setSoLinger(upload.length() % 2 == 0, 0);
      }
    }
    String id = accepted(calls.getFirst().send(json.replace('"', '\'') + "whole'}"));
    awaitCount("zone/default", new Count(0, 1));
    assertThat(calls.getLast().list("deferred/default", 10)).hasSize(1);
    assertThat(calls.getLast().delete("/message/" + id + "/1").status()).isEqualTo(200);
    awaitCount("zone/default", new Count(0, 0));
    assertThat(run.messages()).isZero();
  }

  private static String head(String path, String type, String length) {
    return "POST "
        + path
        + " HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: "
        + type
        + "\r\n"
        + length
        + "\r\n\r\n";
  }

  private static String chunk(String content) {
    return Integer.toHexString(content.length()) + "\r\n" + content + "\r\n";
  }

  @Test
  @Order(2)
  void every_node_shows_and_changes_all_messages_of_the_cluster() throws Exception {
    List<String> ids = new ArrayList<>();
    for (HttpCalls any : calls) {
      ids.add(
          accepted(
              any.send(
                  "{'from': 'a@a.example', 'to': ['1@later.example', '2@later.example'],"
                      + " 'text': 'hello'}")));
    }
    awaitCount("zone/default", new Count(0, 6));
    awaitCount("domain/later.example", new Count(0, 6));
    for (HttpCalls any : calls) {
      for (String id : ids) {
        Answer shown = any.get("/message/" + id);
        assertThat(shown.status()).isEqualTo(200);
        assertThat(shown.object().getAsJsonArray("messages")).hasSize(2);
        assertThat(any.get("/fetch/" + id + "?body=yes").body()).isEqualTo("hello\r\n");
      }
      for (int limit : new int[] {1, 2, 5, 6, 1000}) {
        assertThat(any.list("deferred/default", limit)).as("pages of %d", limit).hasSize(6);
      }
      Answer secondPage = any.get("/queued/deferred/default?start=4");
      assertThat(secondPage.object().getAsJsonArray("list")).hasSize(2);
      assertThat(any.get("/queued/active/default").body()).isEqualTo("{\"list\":[]}\n");
    }
    for (int i = 0; i < 3; i++) {
      HttpCalls other = calls.get((i + 1) % 3);
      assertThat(other.delete("/message/" + ids.get(i) + "/001").body())
          .isEqualTo("{\"success\":true}\n");
      // The change is visible on the node that has received the request.
      assertThat(other.get("/message/" + ids.get(i)).body()).doesNotContain("\"seq\":\"001\"");
      assertError(other.delete("/message/" + ids.get(i) + "/001"), 404, "NotFound", "no open");
      assertThat(other.put("/message/" + ids.get(i) + "/2").status()).isEqualTo(200);
    }
    awaitAttempts(ids, 2);
    for (String id : ids) {
      assertThat(calls.getFirst().delete("/message/" + id + "/002").status()).isEqualTo(200);
    }
    awaitCount("zone/default", new Count(0, 0));
    for (String id : ids) {
      assertError(calls.getFirst().get("/message/" + id), 404, "NotFound", "finished");
    }
  }

  private void awaitAttempts(List<String> ids, int attempts) throws Exception {
    Await.until(
        ClusterRun.TIMEOUT,
        "all deliveries were attempted again",
        () -> {
          try {
            for (String id : ids) {
              if (!calls
                  .getFirst()
                  .get("/message/" + id)
                  .body()
                  .contains("\"count\":" + attempts)) {
                return false;
              }
            }
            return true;
          } catch (IOException e) {
            return false;
          }
        });
  }

  @Test
  @Order(3)
  void counters_are_exact_after_random_operations() throws Exception {
    Random random = new Random(5);
    TreeMap<String, Integer> deferred = new TreeMap<>();
    List<String[]> open = new ArrayList<>();
    for (int i = 0; i < 80; i++) {
      HttpCalls any = calls.get(random.nextInt(3));
      if (open.isEmpty() || random.nextInt(10) < 7) {
        List<String> to = new ArrayList<>();
        for (int seq = random.nextInt(4); seq >= 0; seq--) {
          to.add(random.nextInt(5) + (random.nextBoolean() ? ".later.example" : ".now.example"));
        }
        StringBuilder list = new StringBuilder();
        for (int seq = 0; seq < to.size(); seq++) {
          list.append(seq == 0 ? "'" : ", '")
              .append(seq)
              .append('@')
              .append(to.get(seq))
              .append("'");
        }
        String id =
            accepted(any.send("{'from': 'a@a.example', 'to': [" + list + "], 'text': 't'}"));
        for (int seq = 0; seq < to.size(); seq++) {
          if (to.get(seq).endsWith("later.example")) {
            deferred.merge(to.get(seq), 1, Integer::sum);
            open.add(new String[] {id, Integer.toHexString(seq + 1), to.get(seq)});
          }
        }
      } else {
        String[] delivery = open.remove(random.nextInt(open.size()));
        String path = "/message/" + delivery[0] + "/" + delivery[1];
        if (random.nextBoolean()) {
          assertThat(any.put(path).status()).isEqualTo(200);
          open.add(delivery);
        } else {
          cancel(any, path);
          deferred.merge(delivery[2], -1, Integer::sum);
        }
      }
    }
    awaitCount("zone/default", new Count(0, open.size()));
    for (var domain : deferred.entrySet()) {
      awaitCount("domain/" + domain.getKey(), new Count(0, domain.getValue()));
    }
    awaitCount("domain/1.now.example", new Count(0, 0));
    for (HttpCalls any : calls) {
      Set<String> seen = new HashSet<>();
      for (JsonObject row : any.list("deferred/default", 7)) {
        seen.add(row.get("id").getAsString() + row.get("recipient").getAsString());
      }
      assertThat(seen).hasSize(open.size());
    }
    run.assertReplicasEqual();
  }

  /**
   * Cancels a delivery. During an attempt the answer is 409, and the cancellation follows the
   * deferral.
   */
  private static void cancel(HttpCalls any, String path) throws Exception {
    Answer answer = any.delete(path);
    if (answer.status() != 200) {
      assertError(answer, 409, "Active", "cancelled only if this attempt fails temporarily");
    }
  }

  @Test
  @Order(4)
  void errors_have_the_documented_status_and_code() throws Exception {
    HttpCalls any = calls.get(1);
    for (String path :
        List.of("/message/" + UNKNOWN, "/fetch/" + UNKNOWN, "/message/x", "/fetch/%C3%A9")) {
      assertError(any.get(path), 404, "NotFound", "open message ");
    }
    for (String path :
        List.of("/counter/zone/nowhere", "/queue/nowhere", "/queued/active/nowhere")) {
      assertError(any.get(path), 404, "NotFound", "unknown zone 'nowhere'");
    }
    assertError(any.get("/queued/held/default"), 404, "NotFound", "unknown list 'held'");
    assertError(any.delete("/message/" + UNKNOWN + "/001"), 404, "NotFound", UNKNOWN);
    assertError(any.put("/message/" + UNKNOWN + "/001"), 404, "NotFound", UNKNOWN);
    assertError(any.get("/nothing"), 404, "NotFound", "");
    assertError(any.get("/send"), 405, "MethodNotAllowed", "");
    assertError(any.get("/counter/domain/a..b"), 400, "InvalidParameter", "is not a domain");
    assertError(any.get("/queued/active/default?limit=1001"), 400, "InvalidParameter", "1 to 1000");
    assertError(any.get("/queued/active/default?start=x"), 400, "InvalidParameter", "start");
    assertError(
        any.send("{'from': 'a@a.example',"), 400, "InvalidContent", "the body is not valid JSON");
    assertError(
        any.send("{'from': 'a@a.example', 'text': 'x'}"), 400, "NoRecipients", "set to, cc, bcc");
    assertError(
        any.send("{'from': 'a@a.example', 'to': 'r@', 'text': 'x'}"), 400, "InvalidField", "to: ");
    assertError(
        any.send("{'from': 'a@a.example', 'to': 'r@b.example', 'attachments': [{'path': '/x'}]}"),
        400,
        "InvalidField",
        "attachments[0].path: files and URLs are not supported");
    assertError(any.post("/send-raw", HttpCalls.MAIL, new byte[0]), 400, "InvalidContent", "empty");
    assertError(
        any.post("/send", "text/plain", new byte[1]),
        415,
        "UnsupportedMediaType",
        "application/json");
    assertError(
        any.send(
            "POST",
            "/send",
            BodyPublishers.ofString("{}"),
            "Content-Type",
            HttpCalls.JSON,
            "X-Originating-IP",
            "nowhere"),
        400,
        "InvalidParameter",
        "X-Originating-IP");
    // Content-Length above the limit is rejected before the body is read.
    for (String call : List.of("/send", "/send-raw")) {
      String type = call.equals("/send") ? HttpCalls.JSON : HttpCalls.MAIL;
      assertThat(firstLine(head(call, type, "Content-Length: 2000000000"))).contains(" 413 ");
    }
    awaitCount("domain/b.example", new Count(0, 0));
  }

  private String firstLine(String request) throws IOException {
    NodeProcess node = nodes.getFirst();
    try (Socket socket =
        new Socket(node.http().getAddress().getHostAddress(), node.http().getPort())) {
      socket.setSoTimeout(Math.toIntExact(ClusterRun.TIMEOUT.toMillis()));
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      socket.getOutputStream().flush();
      return new BufferedReader(
              new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII))
          .readLine();
    }
  }
}
