package io.mailraft.system.delivery;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.mailraft.api.admin.DeliveryStatistics;
import io.mailraft.api.admin.GetStatisticsRequest;
import io.mailraft.api.admin.StatisticsGrpc;
import io.mailraft.api.client.AdminClient;
import io.mailraft.api.client.AdminException;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LoadClient;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.CommandResult;
import io.mailraft.system.cluster.HttpCalls;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Statistics and delivery log of three nodes whose leaders are killed. */
@Needs({Prerequisite.JQ, Prerequisite.SHELL})
class LastingRecordTest {
  private static final int MESSAGES = 900;
  private static final List<String> COUNTED =
      List.of("accepted", "delivered", "deferred", "bounced");

  @Test
  void i16_statistics_and_log_have_each_event_after_crashes() throws Exception {
    AtomicInteger recipients = new AtomicInteger();
    SinkScript script =
        point ->
            switch (point.stage() == SessionStage.RCPT ? recipients.incrementAndGet() % 20 : -1) {
              case 5 -> SinkAction.reply("452 4.2.2 Mailbox full");
              case 15 -> SinkAction.reply("550 5.1.1 No such user");
              default -> SinkAction.PROCEED;
            };
    try (ClusterRun run =
        ClusterRun.start(
            "lasting record",
            3,
            script,
            options ->
                options
                    .withShards(2)
                    .withSettings(ClusterRun.QUICK_RETRY + "deliveryLog: { enabled: true }\n"))) {
      for (String group : List.of("control", ClusterRun.SHARD)) {
        NodeProcess leader = run.cluster.awaitLeader(group, ClusterRun.TIMEOUT);
        long before = statistics(leader).getDelivered();
        try (LoadClient load = run.load(MESSAGES, group.charAt(0))) {
          Await.until(
              ClusterRun.TIMEOUT,
              "some mail is counted",
              () -> statistics(leader).getDelivered() > before);
          leader.kill();
          leader.start();
          load.await(ClusterRun.TIMEOUT);
        }
        run.cluster.awaitReady(leader, ClusterRun.TIMEOUT);
      }
      NodeProcess node = run.cluster.node("n2");
      List<JsonObject> events = new ArrayList<>();
      // Notifications about bounces can follow after the queue was empty.
      Await.until(
          ClusterRun.TIMEOUT,
          "all nodes count the events of the stream, and the logs have them",
          () -> {
            events.clear();
            CommandResult.expect(0, node, "events", "--output", "json")
                .lines()
                .map(LastingRecordTest::event)
                .forEach(events::add);
            List<Long> counts = COUNTED.stream().map(type -> count(events, type)).toList();
            return counts.get(0) == counts.get(1) + counts.get(3)
                && run.cluster.nodes().stream()
                    .map(LastingRecordTest::statistics)
                    .allMatch(sum ->
                        counts.equals(
                            List.of(
                                sum.getAccepted(),
                                sum.getDelivered(),
                                sum.getDeferred(),
                                sum.getBounced())))
                && logged(run)
                    .containsAll(
                        events.stream().map(event -> event.get("id").getAsString()).toList());
          });
      DeliveryStatistics sum = statistics(node);
      assertThat(sum.getDelivered()).isGreaterThan(MESSAGES);
      assertThat(sum.getBouncesMap())
          .containsExactly(Map.entry("recipient_unknown", sum.getBounced()));
      assertThat(sum.getDeferralsMap()).containsKey("mailbox_full");
      assertThat(sum.getTimesList().stream().mapToLong(Long::longValue).sum())
          .isEqualTo(sum.getDelivered());
      run.assertReplicasEqual();

      JsonObject first =
          events.stream()
              .filter(event -> event.get("type").getAsString().equals("delivered"))
              .findFirst()
              .orElseThrow();
      String messageId = first.get("messageId").getAsString();
      assertThat(CommandResult.expect(0, node, "log", "search", messageId))
          .contains(first.get("recipient").getAsString(), "accepted", "delivered");
      try (HttpCalls http = new HttpCalls(node)) {
        assertThat(http.get("/v1/messages?messageId=" + URLEncoder.encode(messageId, UTF_8)).body())
            .contains(first.get("message").getAsString());
        assertThat(http.get("/metrics").body())
            .contains(
                "mailraft_receiver_outcomes_total{outcome=\"delivered\",receiver=\"127.0.0.1:"
                    + run.sinkPort());
      }
      assertThat(CommandResult.expect(1, node, "log", "search", "nobody@example.net"))
          .contains("No event matches");
      run.cluster.node("n3").kill();
      assertThat(CommandResult.expect(1, node, "log", "search", messageId))
          .contains("the files of n3 could not be searched");
    }
  }

  private static JsonObject event(String line) {
    return JsonParser.parseString(line).getAsJsonObject();
  }

  private static long count(List<JsonObject> events, String type) {
    return events.stream()
        .filter(event -> event.get("type").getAsString().equals(type))
        .mapToLong(event -> event.has("recipients") ? event.get("recipients").getAsLong() : 1)
        .sum();
  }

  private static DeliveryStatistics statistics(NodeProcess node) {
    try (AdminClient client = node.adminClient()) {
      return client
          .call(
              StatisticsGrpc.getGetStatisticsMethod(),
              GetStatisticsRequest.getDefaultInstance(),
              ClusterRun.TIMEOUT)
          .getTotal()
          .getSum();
    } catch (AdminException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Returns the ids in the files of all nodes, as other programs read them. */
  private static Set<String> logged(ClusterRun run) throws InterruptedException {
    try {
      Process jq =
          new ProcessBuilder(
                  "sh", "-c", "find . -name 'deliveries-*' -exec zcat -f {} + | jq -r .id")
              .directory(run.cluster.directory().toFile())
              .start();
      Set<String> ids =
          new String(jq.getInputStream().readAllBytes(), UTF_8).lines().collect(Collectors.toSet());
      return jq.waitFor() == 0 ? ids : Set.of();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
