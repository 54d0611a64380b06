package io.mailraft.system.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.CommandResult;
import io.mailraft.system.cluster.UsesThreeNodes;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/**
 * The leader is killed during many POST requests with idempotency keys. Each request is repeated on
 * the other nodes. Every message must arrive once, and all responses to a request must be equal.
 *
 * <p>The sink defers all mail until the last request, because claims of a killed node could be
 * delivered twice (I6), which this test does not check.
 */
@UsesThreeNodes
class IdempotencyKeyTest {
  private static final int CLIENTS = 16;
  private static final Duration CALL_TIME_MAX = Duration.ofSeconds(30);

  private final AtomicBoolean rejectsMail = new AtomicBoolean(true);
  private final Set<String> recipients = ConcurrentHashMap.newKeySet();
  private final AtomicInteger answered = new AtomicInteger();
  private final AtomicInteger lost = new AtomicInteger();

  @Test
  void i2_200_requests_are_delivered_once_although_the_leader_is_killed() throws Exception {
    posts(200);
  }

  @Test
  @InTier(Tier.VOLUME)
  void i2_2000_requests_are_delivered_once_although_the_leader_is_killed() throws Exception {
    posts(2_000);
  }

  private SinkAction sink(SessionStage stage, String argument) {
    if (stage != SessionStage.RCPT) {
      return SinkAction.PROCEED;
    }
    if (rejectsMail.get()) {
      return SinkAction.reply("451 4.3.2 Not now");
    }
    recipients.add(argument);
    return SinkAction.PROCEED;
  }

  private void posts(int count) throws Exception {
    try (ClusterRun run =
            ClusterRun.reuse("repeated-posts", 3, point -> sink(point.stage(), point.argument()));
        HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<Integer>> posting = new ArrayList<>();
      for (int client = 0; client < CLIENTS; client++) {
        int first = client;
        posting.add(
            clients.submit(() -> {
              int posts = 0;
              for (int n = first; n < count; n += CLIENTS) {
                post(http, run.cluster.nodes(), n);
                posts++;
              }
              return posts;
            }));
      }
      Await.until(
          ClusterRun.TIMEOUT,
          "a third of the requests are answered",
          () -> answered.get() > count / 3);
      NodeProcess leader = run.leader();
      leader.kill();
      int posted = 0;
      for (Future<Integer> posts : posting) {
        posted += posts.get(180, TimeUnit.SECONDS);
      }
      assertThat(posted).isEqualTo(count);
      assertThat(lost.get()).as("requests that the killed node did not answer").isPositive();
      assertThat(run.messages()).isZero();
      rejectsMail.set(false);
      run.cluster.startAll(ClusterRun.TIMEOUT);
      Await.until(
          ClusterRun.TIMEOUT,
          "all messages have arrived",
          () -> {
            var _ = CommandResult.of(leader, "message", "retry", "--reason", "test", "--yes");
            return run.messages() >= count;
          });
      run.cluster.awaitDrained(ClusterRun.TIMEOUT);
      assertThat(run.messages()).isEqualTo(count);
      assertThat(recipients).hasSize(count);
      run.assertReplicasEqual();
    }
  }

  /** Posts a message to one node, and then again to each other node. */
  private void post(HttpClient http, List<NodeProcess> nodes, int number) throws Exception {
    Set<String> answers = new HashSet<>();
    for (int i = 0; i < nodes.size(); i++) {
      NodeProcess node = nodes.get((number + i) % nodes.size());
      Optional<String> answer = post(http, node.http(), number);
      answer.ifPresent(answers::add);
      lost.addAndGet(answer.isPresent() ? 0 : 1);
    }
    assertThat(answers).as("different responses to request %d", number).hasSize(1);
    answered.incrementAndGet();
  }

  /** Returns the response, or empty if the node was killed. Repeats the request after a 503. */
  private static Optional<String> post(HttpClient http, InetSocketAddress node, int number)
      throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + node.getPort() + "/v1/messages"))
            .timeout(CALL_TIME_MAX)
            .header("Content-Type", "application/json")
            .header("Idempotency-Key", "post " + number)
            .POST(
                HttpRequest.BodyPublishers.ofString(
                    """
                    {"from": "sender@example.com", "to": "r%d@d%d.later.example", "subject": "%d",
                     "text": "Hello"}\
                    """
                        .formatted(number, number % 7, number)))
            .build();
    List<String> answers = new ArrayList<>();
    Await.until(
        ClusterRun.TIMEOUT,
        "response to request " + number,
        () -> answered(http, request, answers));
    return answers.stream().findFirst();
  }

  /** Sends the request once. Returns false if it must be repeated. Adds a response to the list. */
  private static boolean answered(HttpClient http, HttpRequest request, List<String> answers)
      throws InterruptedException {
    try {
      HttpResponse<String> answer = http.send(request, HttpResponse.BodyHandlers.ofString());
      if (answer.statusCode() == 503) {
        return false;
      }
      assertThat(answer.statusCode()).as(answer.body()).isEqualTo(202);
      answers.add(answer.body());
      return true;
    } catch (IOException e) {
      return true; // The node was killed.
    }
  }
}
