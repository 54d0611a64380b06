package io.mailraft.system.fault;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.FreePorts;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.CommandResult;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Unsubscriptions on three nodes, after the timeline has expired and without a majority. */
@InTier(Tier.MEMBERS)
class UnsubscribeFaultTest {
  private static final Pattern KEY = Pattern.compile("HTTP Bearer +(\\S+)");
  private static final Pattern ID = Pattern.compile("\"id\":\"(\\w+)\"");
  private static final Pattern LINK =
      Pattern.compile("List-Unsubscribe: <https://unsubscribe.example.com(/.+)>");
  private static final String SETTINGS =
      """
      unsubscribe: { url: "https://unsubscribe.example.com" }
      queue: { timeline: { keep: 1s } }
      """;

  private final BlockingQueue<SmtpSink.Received> received = new LinkedBlockingQueue<>();
  private final Map<NodeProcess, Integer> ports = new HashMap<>();
  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  @AfterEach
  void closeClient() {
    client.shutdownNow();
  }

  @Test
  void i14_any_node_answers_after_the_timeline_has_expired_but_only_with_a_majority()
      throws Exception {
    try (SmtpSink sink = SmtpSink.start(SmtpSink.Options.of(received::add));
        LocalCluster cluster =
            LocalCluster.create(LocalCluster.Options.of(3, sink.port()).withSettings(SETTINGS))) {
      for (NodeProcess node : cluster.nodes()) {
        ports.put(node, FreePorts.free(1).getFirst());
        Files.writeString(
            node.configFile(),
            "\nunsubscribeListener: { listen: \"127.0.0.1:%d\" }\n".formatted(ports.get(node)),
            StandardOpenOption.APPEND);
      }
      cluster.startAll(ClusterRun.TIMEOUT);
      NodeProcess first = cluster.node("n1");
      String shop = addAccount(first, "shop");
      String other = addAccount(first, "other");
      String id = send(first, shop, "ada@example.net");
      String link = nextLink();
      Await.until(
          ClusterRun.TIMEOUT,
          "the timeline is deleted",
          () ->
              !call(first, shop, "GET", "/v1/messages/" + id + "/events", "").contains("accepted"));

      Stream<String> shopEvents = events(first, shop);
      Stream<String> otherEvents = events(first, other);
      NodeProcess leader = cluster.awaitLeader("control", ClusterRun.TIMEOUT);
      List<NodeProcess> followers =
          cluster.nodes().stream().filter(node -> !node.equals(leader)).toList();
      for (NodeProcess node : cluster.nodes()) {
        Await.until(
            ClusterRun.TIMEOUT, "the node has the key", () -> click(node, "GET", link) == 200);
        assertThat(click(node, "POST", link)).isEqualTo(200);
      }
      assertThat(untilNextMessage(shopEvents, first, shop))
          .filteredOn(line -> line.contains("\"type\":\"unsubscribed\""))
          .singleElement()
          .asString()
          .contains(
              "\"account\":\"shop\"",
              "\"message\":\"" + id,
              "\"recipient\":\"ada@example.net\"",
              "\"list\":\"news\"")
          .doesNotContain("\"from\"");
      String unused = nextLink();
      assertThat(untilNextMessage(otherEvents, first, other))
          .noneMatch(line -> line.contains("ada@"));
      assertThat(CommandResult.expect(0, first, "suppression", "list", "--account", "shop"))
          .contains("ada@example.net", "news");

      for (NodeProcess follower : followers) {
        follower.pause();
      }
      try {
        assertThat(click(leader, "POST", link)).as("with an entry in the replica").isEqualTo(503);
        assertThat(click(leader, "POST", unused)).isEqualTo(503);
      } finally {
        for (NodeProcess follower : followers) {
          follower.resume();
        }
      }
      Await.until(
          ClusterRun.TIMEOUT, "the majority is back", () -> click(leader, "POST", unused) == 200);
      assertThat(
              CommandResult.expect(
                  0,
                  first,
                  "suppression",
                  "remove",
                  "bob@example.net",
                  "--account",
                  "shop",
                  "--list",
                  "news"))
          .contains("1 entry removed");
    }
  }

  private static String addAccount(NodeProcess node, String name) throws Exception {
    Matcher key =
        KEY.matcher(
            CommandResult.expect(
                0, node, "account", "add", name, "--generate", "--role", "manage"));
    assertThat(key.find()).isTrue();
    return "Bearer " + key.group(1);
  }

  private String call(NodeProcess node, String login, String method, String path, String body) {
    HttpRequest request =
        request(node, login, path)
            .header("Content-Type", "application/json")
            .method(method, BodyPublishers.ofString(body))
            .build();
    return client.sendAsync(request, BodyHandlers.ofString()).join().body();
  }

  private static HttpRequest.Builder request(NodeProcess node, String login, String path) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + node.http().getPort() + path))
        .header("Authorization", login);
  }

  private String send(NodeProcess node, String login, String to) {
    String message =
        "{'from': 'news@example.com', 'to': '%s', 'text': 'Hello', 'unsubscribeList': 'news'}"
            .formatted(to);
    Matcher id = ID.matcher(call(node, login, "POST", "/v1/messages", message.replace('\'', '"')));
    assertThat(id.find()).isTrue();
    return id.group(1);
  }

  private String nextLink() throws Exception {
    Await.until(ClusterRun.TIMEOUT, "a message", () -> !received.isEmpty());
    Matcher link = LINK.matcher(new String(received.take().content(), UTF_8));
    assertThat(link.find()).isTrue();
    return link.group(1);
  }

  private int click(NodeProcess node, String method, String link) {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + ports.get(node) + link))
            .method(method, BodyPublishers.ofString("List-Unsubscribe=One-Click"))
            .build();
    return client.sendAsync(request, BodyHandlers.discarding()).join().statusCode();
  }

  /** Opens the event stream of an account. */
  private Stream<String> events(NodeProcess node, String login) {
    return client
        .sendAsync(request(node, login, "/v1/events").build(), BodyHandlers.ofLines())
        .join()
        .body();
  }

  /** Sends a message, and returns the lines of a stream before its delivery. */
  private List<String> untilNextMessage(Stream<String> events, NodeProcess node, String login) {
    String id = send(node, login, "bob@example.net");
    try (events) {
      return events
          .takeWhile(line -> !(line.contains(id) && line.contains("\"type\":\"delivered\"")))
          .toList();
    }
  }
}
