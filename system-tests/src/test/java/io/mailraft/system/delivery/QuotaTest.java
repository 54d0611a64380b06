package io.mailraft.system.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.api.admin.QuotaRequest;
import io.mailraft.api.admin.QuotaUse;
import io.mailraft.api.client.AdminClient;
import io.mailraft.api.client.AdminRefusedException;
import io.mailraft.api.client.UnreachableException;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.demo.cluster.SmtpClientSession.Submitted;
import io.mailraft.demo.cluster.TestMessage;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.CommandResult;
import io.mailraft.system.cluster.UsesThreeNodes;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Quotas apply to the whole cluster, and clients can use them completely. */
@UsesThreeNodes
public class QuotaTest {
  private static final int MESSAGES = 61;
  private static final int RECIPIENTS = 20;
  private static final int CLIENTS = 3;
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(30);
  private static final byte[] CONTENT =
      "Subject: quota\r\n\r\nbody\r\n".getBytes(StandardCharsets.US_ASCII);

  /** Part of the settings of the clusters that test classes share. */
  public static final String QUOTAS =
      """
      quotas:
        accounts: { shop: { recipients: %d/day }, single: { messages: 1/day } }
        senderDomains: { q.example: { messages: [%d/day, 1000000/hour] } }
      """
          .formatted(RECIPIENTS, MESSAGES);

  private final AtomicInteger accepted = new AtomicInteger();
  private final AtomicInteger inDoubt = new AtomicInteger();
  private final AtomicInteger serial = new AtomicInteger();

  private static LocalDate today() {
    return LocalDate.now(ZoneOffset.UTC);
  }

  /**
   * Submits messages until the quota is exceeded. After a connection error, continues with the next
   * node.
   */
  private void submitUntilRefused(List<NodeProcess> nodes, int first) throws Exception {
    for (int node = first; ; node++) {
      try (SmtpClientSession session =
          SmtpClientSession.open(nodes.get(node % nodes.size()).smtp(), CALL_TIMEOUT)) {
        while (true) {
          TestMessage testMessage =
              TestMessage.withContent(
                  "q" + serial.incrementAndGet(),
                  "a@q.example",
                  List.of("b@other.example"),
                  CONTENT);
          switch (session.submit(testMessage)) {
            case Submitted.Accepted yes -> accepted.incrementAndGet();
            case Submitted.Refused no when no.reply().code() == 450 -> {
              assertThat(no.reply().text())
                  .startsWith(
                      "4.7.1 The sender domain's quota of "
                          + MESSAGES
                          + " messages per day is exceeded");
              return;
            }
            case Submitted.Refused no -> inDoubt.incrementAndGet();
            case Submitted.Broken broken -> {
              inDoubt.addAndGet(broken.afterDot() ? 1 : 0);
              throw broken.cause();
            }
          }
        }
      } catch (IOException e) {
        TimeUnit.MILLISECONDS.sleep(50); // The node was killed. Wait before trying the next one.
      }
    }
  }

  private void startClients(
      ExecutorService threads, List<NodeProcess> nodes, List<Future<?>> clients) {
    for (int client = 0; client < CLIENTS * nodes.size(); client++) {
      int first = client;
      clients.add(
          threads.submit(() -> {
            submitUntilRefused(nodes, first);
            return null;
          }));
    }
  }

  private static HttpResponse<String> post(HttpClient http, NodeProcess node) throws Exception {
    return http.send(
        HttpRequest.newBuilder(
                URI.create("http://127.0.0.1:" + node.http().getPort() + "/send-raw"))
            .timeout(CALL_TIMEOUT)
            .header("Content-Type", "message/rfc822")
            .header("X-Authenticated-User", "shop")
            .POST(
                HttpRequest.BodyPublishers.ofString(
                    "From: a@http.example\r\nTo: b@other.example, c@other.example\r\n\r\nbody\r\n"))
            .build(),
        BodyHandlers.ofString());
  }

  private static HttpResponse<String> postOnce(
      HttpClient http, NodeProcess node, String key, String subject) throws Exception {
    return http.send(
        HttpRequest.newBuilder(
                URI.create("http://127.0.0.1:" + node.http().getPort() + "/v1/messages"))
            .timeout(CALL_TIMEOUT)
            .header("Content-Type", "application/json")
            .header("X-Authenticated-User", "single")
            .header("Idempotency-Key", key)
            .POST(
                HttpRequest.BodyPublishers.ofString(
                    "{\"from\": \"a@http.example\", \"to\": \"b@other.example\", \"subject\": \""
                        + subject
                        + "\", \"text\": \"body\"}"))
            .build(),
        BodyHandlers.ofString());
  }

  private static List<QuotaUse> uses(NodeProcess node, String name) {
    try (AdminClient client = node.adminClient()) {
      return client
          .call(
              ClusterGrpc.getQuotaMethod(),
              QuotaRequest.newBuilder().setName(name).build(),
              CALL_TIMEOUT)
          .getUsesList();
    } catch (UnreachableException e) {
      return List.of(); // The caller tries again.
    } catch (AdminRefusedException e) {
      throw new AssertionError("the account or domain is valid", e);
    }
  }

  private static String command(NodeProcess node, String... arguments) {
    return CommandResult.expect(0, node, arguments);
  }

  @Test
  void clients_of_all_nodes_together_can_use_exactly_the_quota() throws Exception {
    LocalDate day = today();
    try (ClusterRun run = ClusterRun.reuse("quota", 3);
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
        HttpClient http = HttpClient.newHttpClient()) {
      List<NodeProcess> nodes = run.cluster.nodes();
      List<Future<?>> clients = new ArrayList<>();
      startClients(threads, nodes, clients);
      AtomicInteger posted = new AtomicInteger();
      for (NodeProcess node : nodes) {
        clients.add(
            threads.submit(() -> {
              HttpResponse<String> answer = post(http, node);
              for (; answer.statusCode() == 200; answer = post(http, node)) {
                posted.incrementAndGet();
              }
              assertThat(answer.statusCode()).as(answer.body()).isEqualTo(429);
              assertThat(answer.body()).contains("OverQuota", "quota of " + RECIPIENTS);
              assertThat(answer.headers().firstValue("Retry-After"))
                  .hasValueSatisfying(
                      seconds -> assertThat(Integer.parseInt(seconds)).isBetween(1, 86_400));
              return null;
            }));
      }
      for (Future<?> client : clients) {
        client.get(ClusterRun.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      }
      assumeTrue(today().equals(day), "the day changed during the test");
      assertThat(inDoubt.get()).isZero();
      assertThat(accepted.get()).isEqualTo(MESSAGES);
      assertThat(posted.get()).isEqualTo(RECIPIENTS / 2);
      for (NodeProcess node : nodes) {
        Await.until(
            ClusterRun.TIMEOUT,
            node.id() + " reports a completely used quota",
            () ->
                uses(node, "q.example").stream()
                    .anyMatch(use -> use.getUsed() == MESSAGES && use.getLimit() == MESSAGES));
      }
      assertThat(command(nodes.getLast(), "quota", "shop"))
          .containsPattern("account +shop +recipients/day +20 +20 +20");
      assertThat(command(nodes.getLast(), "quota")).contains("q.example", "messages/hour");
      var _ = CommandResult.expect(1, nodes.getLast(), "quota", "nobody");
      assertThat(command(nodes.getLast(), "quota", "--output", "json"))
          .contains("\"period\": \"day\"");
    }
  }

  @Test
  void a_repeated_request_gets_the_first_response_after_the_quota_is_used_up() throws Exception {
    LocalDate day = today();
    try (ClusterRun run = ClusterRun.reuse("quota-repeats", 3);
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
        HttpClient http = HttpClient.newHttpClient()) {
      List<NodeProcess> nodes = run.cluster.nodes();
      List<Future<HttpResponse<String>>> repeats = new ArrayList<>();
      for (int i = 0; i < 4 * nodes.size(); i++) {
        NodeProcess node = nodes.get(i % nodes.size());
        repeats.add(threads.submit(() -> postOnce(http, node, "one", "first")));
      }
      Set<String> answers = new HashSet<>();
      for (Future<HttpResponse<String>> repeat : repeats) {
        HttpResponse<String> answer = repeat.get(ClusterRun.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        // After the quota is charged and before the shard's leader knows the first request, a
        // repetition gets 429.
        assertThat(answer.statusCode()).as(answer.body()).isIn(202, 429);
        if (answer.statusCode() == 202) {
          answers.add(answer.body());
        }
      }
      assertThat(answers).hasSize(1);
      for (NodeProcess node : nodes) {
        HttpResponse<String> other = postOnce(http, node, "two", "second");
        HttpResponse<String> repeat = postOnce(http, node, "one", "first");
        HttpResponse<String> changed = postOnce(http, node, "one", "changed");
        assumeTrue(today().equals(day), "the day changed during the test");
        assertThat(other.statusCode()).as(other.body()).isEqualTo(429);
        assertThat(repeat.statusCode()).as(repeat.body()).isEqualTo(202);
        assertThat(answers).contains(repeat.body());
        assertThat(changed.statusCode()).as(changed.body()).isEqualTo(422);
      }
      run.cluster.awaitDrained(ClusterRun.TIMEOUT);
      assertThat(run.messages()).isOne();
    }
  }

  @Test
  @InTier(Tier.ZONES)
  void a_quota_is_not_exceeded_if_the_control_leader_is_killed() throws Exception {
    LocalDate day = today();
    try (ClusterRun run =
            // The shared cluster has counted the messages of the other tests.
            ClusterRun.start(
                "quota-killed",
                3,
                SinkScript.OBEDIENT,
                options -> options.withSettings(ClusterRun.QUICK_RETRY + QUOTAS));
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<?>> clients = new ArrayList<>();
      NodeProcess leader = run.cluster.awaitLeader("control", ClusterRun.TIMEOUT);
      startClients(threads, run.cluster.nodes(), clients);
      Await.until(
          ClusterRun.TIMEOUT, "some messages are accepted", () -> accepted.get() >= MESSAGES / 4);
      leader.kill();
      for (Future<?> client : clients) {
        client.get(2 * ClusterRun.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      }
      assumeTrue(today().equals(day), "the day changed during the test");
      System.err.println(accepted + " accepted, " + inDoubt + " in doubt, of " + MESSAGES);
      assertThat(accepted.get()).isBetween(MESSAGES / 2, MESSAGES);
      leader.start();
      run.cluster.awaitReady(leader, ClusterRun.TIMEOUT);
      int before = accepted.get();
      submitUntilRefused(List.of(leader), 0);
      assertThat(accepted.get()).isBetween(before, MESSAGES);
    }
  }
}
