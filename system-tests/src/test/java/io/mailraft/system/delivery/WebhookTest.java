package io.mailraft.system.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.StandardWebhooks;
import io.mailraft.api.admin.ReadEventsRequest;
import io.mailraft.api.admin.WebhooksGrpc;
import io.mailraft.api.client.AdminClient;
import io.mailraft.api.client.AdminRefusedException;
import io.mailraft.api.client.UnreachableException;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.InTier;
import io.mailraft.harness.RunsAlone;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.CommandResult;
import io.mailraft.system.cluster.UsesThreeNodes;
import io.mailraft.testkit.WebhookReceiver;
import io.mailraft.testkit.WebhookReceiver.Answer;
import io.mailraft.testkit.WebhookReceiver.Received;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Webhooks of a cluster, and their commands. */
@UsesThreeNodes
class WebhookTest {
  private static final Pattern EVENT =
      Pattern.compile("\\{\"id\":\"([^\"]+)\",\"type\":\"([a-z-]+)\"");
  private static final int RECIPIENTS = 250;

  @TempDir private Path directory;

  /** Makes the node delete old events soon, although webhooks have not received them. */
  private static LocalCluster.Options withSmallHistory(LocalCluster.Options options) {
    return options.withSettings(
        "queue: { uploadTimeout: 1s, timeline: { keep: 1s, maxBytes: 1MiB } }\n");
  }

  private static String run(NodeProcess node, int status, String... command) {
    return CommandResult.expect(status, node, command);
  }

  private void apply(NodeProcess node, WebhookReceiver receiver, String keys, String more)
      throws IOException {
    Path secret = Files.writeString(directory.resolve("secret"), StandardWebhooks.newSecret());
    run(node, 0, "secret", "set", "shop", "-f", secret.toString());
    Path document =
        Files.writeString(
            directory.resolve("cluster.yaml"),
            run(node, 0, "config", "get")
                + """
                webhooks:
                  maxBytes: 1MiB
                  endpoints:
                    shop: { url: "%s", secret: shop, allowedNetworks: [127.0.0.0/8], %s }
                %s
                """
                    .formatted(receiver.url("/events"), keys, more));
    run(node, 0, "config", "apply", "-f", document.toString());
  }

  private static void post(NodeProcess node, String recipients) {
    try (HttpClient http = HttpClient.newHttpClient()) {
      HttpResponse<String> response =
          http.sendAsync(
                  HttpRequest.newBuilder(
                          URI.create("http://127.0.0.1:" + node.http().getPort() + "/v1/messages"))
                      .header("Content-Type", "application/json")
                      .POST(
                          HttpRequest.BodyPublishers.ofString(
                              "{\"from\":\"shop@example.com\",\"to\":["
                                  + recipients
                                  + "],\"subject\":\"x\",\"text\":\"x\"}"))
                      .build(),
                  HttpResponse.BodyHandlers.ofString())
              .join();
      assertThat(response.statusCode()).as(response.body()).isEqualTo(202);
    }
  }

  /** Submits messages with {@link #RECIPIENTS} recipients each. */
  private static void submit(NodeProcess node, int messages) {
    String recipients =
        IntStream.range(0, RECIPIENTS)
            .mapToObj(i -> "\"r%d@d%d.example\"".formatted(i, i % 5))
            .collect(Collectors.joining(","));
    for (int i = 0; i < messages; i++) {
      post(node, recipients);
    }
  }

  private static List<String> events(String body) {
    List<String> ids = new ArrayList<>();
    Matcher event = EVENT.matcher(body);
    while (event.find()) {
      ids.add(event.group(1));
    }
    return ids;
  }

  /** Position of an event, which its id contains. */
  private record Position(String shard, long index, int ordinal) {}

  private static Stream<Position> positions(Received request) {
    return events(request.body()).stream()
        .map(id -> id.split("[-.]", 4))
        .map(id -> new Position(id[1], Long.parseLong(id[2]), Integer.parseInt(id[3])));
  }

  private static Set<String> eventsSince(NodeProcess node, long millis, String... types) {
    Set<String> ids = new HashSet<>();
    try (AdminClient client = node.adminClient()) {
      client.stream(
          WebhooksGrpc.getReadEventsMethod(),
          ReadEventsRequest.newBuilder().setFromMillis(millis).addAllTypes(List.of(types)).build(),
          event -> ids.add(event.getId()));
    } catch (UnreachableException | AdminRefusedException e) {
      throw new AssertionError(e);
    }
    return ids;
  }

  /** The leader is killed while events are being sent. */
  private void killLeader(ClusterRun run, int messages) throws Exception {
    try (WebhookReceiver receiver = new WebhookReceiver()) {
      NodeProcess leader = run.cluster.awaitLeader("control", ClusterRun.TIMEOUT);
      apply(leader, receiver, "maxEventsPerRequest: 50", "");
      int expected = messages * (RECIPIENTS + 1);
      receiver.script(_ -> {
        if (receiver.requests().size() * 50 > expected / 3 && leader.isRunning()) {
          kill(leader);
        }
        return Answer.OK;
      });
      NodeProcess other =
          run.cluster.nodes().stream().filter(node -> node != leader).findFirst().orElseThrow();
      long begin = System.currentTimeMillis();
      submit(other, messages);
      Await.until(ClusterRun.TIMEOUT, "the leader is dead", () -> !leader.isRunning());
      // The node reads its own replica, which can be behind the third node until there is a leader.
      Await.until(
          ClusterRun.TIMEOUT,
          "the node has the events of all deliveries",
          () -> eventsSince(other, begin, "delivered").size() >= messages * RECIPIENTS);
      Set<String> all = eventsSince(other, begin);
      assertThat(all).hasSizeGreaterThanOrEqualTo(expected);
      Await.until(
          ClusterRun.TIMEOUT,
          "all events have arrived",
          () ->
              receiver.requests().stream()
                  .flatMap(request -> events(request.body()).stream())
                  .collect(Collectors.toSet())
                  .containsAll(all));
      Map<String, String> bodies = new HashMap<>();
      Set<String> repeated = new HashSet<>();
      Set<String> received = new HashSet<>();
      for (Received request : receiver.requests()) {
        String first = bodies.putIfAbsent(request.id(), request.body());
        if (first == null) {
          assertThat(events(request.body()))
              .allSatisfy(id -> assertThat(received.add(id)).isTrue());
        } else {
          assertThat(request.body()).isEqualTo(first);
          repeated.add(request.id());
        }
      }
      assertThat(receiver.requests().stream().flatMap(WebhookTest::positions).distinct())
          .as("log positions of each shard, in the order of their arrival")
          .satisfies(positions -> {
            // All messages can have the same shard.
            for (String shard : List.of("0", "1")) {
              assertThat(positions.stream().filter(at -> at.shard().equals(shard)))
                  .isSortedAccordingTo(
                      Comparator.comparingLong(Position::index)
                          .thenComparingInt(Position::ordinal));
            }
          });
      // The leader was killed before it got the response to its last request.
      assertThat(repeated).as("repeated batches").hasSize(1);
    }
  }

  @Test
  void the_commands_show_and_control_webhooks_and_zonemta_gets_its_form() throws Exception {
    SinkScript script =
        point ->
            point.stage() == SessionStage.RCPT && point.argument().endsWith("@gone.example")
                ? SinkAction.reply("550 5.1.1 No such user")
                : SinkAction.PROCEED;
    try (ClusterRun run =
            ClusterRun.start("webhook-commands", 1, script, WebhookTest::withSmallHistory);
        WebhookReceiver receiver = new WebhookReceiver()) {
      NodeProcess node = run.cluster.node("n1");
      apply(
          node,
          receiver,
          "events: [accepted, bounced]",
          "    bounces: { url: \"%s\", format: zonemta, allowedNetworks: [127.0.0.0/8] }"
              .formatted(receiver.url("/form")));
      assertThat(run(node, 0, "webhook", "test", "shop")).contains("has accepted the event");
      assertThat(run(node, 1, "webhook", "test", "none")).contains("has no webhook none");
      post(node, "\"a@gone.example\", \"b@ok.example\"");
      Await.until(ClusterRun.TIMEOUT, "the form", () -> forms(receiver).size() == 1);
      assertThat(forms(receiver).getFirst().body())
          .matches(
              "id=[0-9a-f]{18}&to=a%40gone.example&seq=001&returnPath=shop%40example.com"
                  + "&category=recipient&time=[0-9]{13}&response=550(\\+|%20)5.1.1(\\+|%20)No.*");
      assertThat(run(node, 0, "events", "--type", "bounced"))
          .containsOnlyOnce("bounced")
          .contains("<a@gone.example> 550 5.1.1 No such user");

      receiver.script(_ -> Answer.of(500));
      submit(node, 1);
      Await.until(
          ClusterRun.TIMEOUT,
          "the failure",
          () -> run(node, 0, "webhook", "list").contains("failing"));
      assertThat(run(node, 0, "status")).contains("WARNING   Webhook shop fails");
      Set<String> before = eventsSince(node, 1);
      Await.until(
          ClusterRun.TIMEOUT,
          "all events that the endpoint has missed so far are deleted",
          () -> {
            submit(node, 4);
            return Collections.disjoint(eventsSince(node, 1), before);
          });
      run.cluster.awaitDrained(ClusterRun.TIMEOUT);
      assertThat(run(node, 0, "webhook", "retry", "shop")).contains("is being repeated");
      // The node still has the deleted events in memory, and would send them without a gap. It
      // would after a kill, too, while it applies its log again up to their deletion.
      assertThat(node.stop(ClusterRun.TIMEOUT)).isZero();
      receiver.script(_ -> Answer.OK);
      node.start();
      run.cluster.awaitReady(node, ClusterRun.TIMEOUT);

      Await.until(
          ClusterRun.TIMEOUT,
          "the gap is reported",
          () ->
              receiver.requests().stream()
                  .anyMatch(request -> request.body().contains("\"type\":\"gap\",\"time\"")));
    }
  }

  private static List<Received> forms(WebhookReceiver receiver) {
    return receiver.requests().stream().filter(request -> request.path().equals("/form")).toList();
  }

  private static void kill(NodeProcess node) {
    try {
      node.kill();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Test
  @RunsAlone
  void a_killed_leader_loses_no_event_and_repeats_at_most_one_batch() throws Exception {
    try (ClusterRun run = ClusterRun.reuse("webhook", 3)) {
      killLeader(run, 4);
    }
  }

  @Test
  @InTier(Tier.VOLUME)
  @RunsAlone
  void a_killed_leader_loses_none_of_ten_thousand_events() throws Exception {
    try (ClusterRun run =
        ClusterRun.start("webhook", 3, SinkScript.OBEDIENT, options -> options.withShards(2))) {
      killLeader(run, 40);
    }
  }
}
