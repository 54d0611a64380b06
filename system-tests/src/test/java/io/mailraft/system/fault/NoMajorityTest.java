package io.mailraft.system.fault;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import io.mailraft.demo.SessionPoint;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.demo.cluster.TestMessage;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.CommandResult;
import io.mailraft.system.cluster.HttpCalls;
import io.mailraft.system.cluster.HttpCalls.Answer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** One node of two is running, and it was not the leader. */
@InTier(Tier.CLUSTER)
class NoMajorityTest {
  private static final String SETTINGS =
      """
      delivery: { helo: "${node}.example", retry: [1h] }
      queue: { submitTimeout: 10s }
      log: { messages: true }
      """;

  private final AtomicBoolean defersMail = new AtomicBoolean(true);

  private SinkAction sink(SessionPoint point) {
    return defersMail.get() && point.stage() == SessionStage.RCPT
        ? SinkAction.reply("450 4.2.1 Come back later")
        : SinkAction.PROCEED;
  }

  @Test
  void i1_without_a_majority_mail_is_refused_and_stored_messages_can_be_read() throws Exception {
    try (ClusterRun run =
        ClusterRun.start("no-majority", 2, this::sink, options -> options.withSettings(SETTINGS))) {
      NodeProcess remaining = run.follower();
      NodeProcess leader = run.leader();
      run.accepted(remaining, TestMessage.of(12, 2, 1000, 1));
      try (HttpCalls http = new HttpCalls(remaining);
          ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
        Await.until(
            ClusterRun.TIMEOUT, "the message is deferred", () -> deferred(http).size() == 1);
        String stored = "/message/" + deferred(http).getFirst().get("id").getAsString();
        // A node that started long before its peer has logged the time without a leader.
        Await.until(
            ClusterRun.TIMEOUT, "no refusal is open in the log", () -> !logsRefusal(remaining));
        int earlierLines = lines(remaining).size();
        leader.kill();

        Future<Answer> posted =
            threads.submit(
                () -> http.send("{'from': 'a@a.example', 'to': 'none@b.example', 'text': 'x'}"));
        Future<Answer> cancelled = threads.submit(() -> http.delete(stored + "/001"));
        assertSmtpRefusal(run, remaining);
        Answer refused = posted.get();
        assertThat(refused.status()).as("%s", refused).isEqualTo(503);
        assertThat(refused.text("code")).isEqualTo("NoMajority");
        assertThat(refused.text("error")).contains("try again later");
        assertThat(refused.retryAfter()).matches("[1-9][0-9]*");
        assertThat(cancelled.get().status()).as("%s", cancelled.get()).isEqualTo(503);
        assertThat(deferred(http)).hasSize(1);
        assertThat(http.get(stored).status()).isEqualTo(200);
        assertThat(http.get("/healthz").status()).isEqualTo(200);
        Await.until(
            ClusterRun.TIMEOUT,
            "the node reports that it is not ready",
            () -> run.cluster.httpStatus(remaining, "/readyz") == 503);
        assertThat(ClusterRun.problems(remaining).getFirst().getKind()).isEqualTo("no-majority");
        assertRefusalsAreLogged(remaining, earlierLines);
        assertThat(CommandResult.expect(0, remaining, "why", "none@b.example"))
            .contains("503 NoMajority", "no answer from " + leader.id());
      }

      run.cluster.startAll(ClusterRun.TIMEOUT);
      defersMail.set(false);
      var _ = CommandResult.of(remaining, "message", "retry", "--reason", "test", "--yes");
      run.accepted(remaining, TestMessage.of(12, 3, 1000, 1));
      assertThat(run.settle().acceptedMessages()).isEqualTo(2);
      run.assertReplicasEqual();
      assertThat(CommandResult.expect(0, leader, "why", "None@b.example"))
          .contains(" " + remaining.id() + " ", "<a@a.example>", "503 NoMajority")
          .doesNotContain("no answer");
    }
  }

  private static List<JsonObject> deferred(HttpCalls http) throws InterruptedException {
    try {
      return http.list("deferred/default", 10);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void assertSmtpRefusal(ClusterRun run, NodeProcess node) throws IOException {
    // No leader has the message in its log, so it must not be delivered.
    TestMessage refused = TestMessage.of(12, 1, 1000, 2);
    run.deliveryLedger.planned(refused);
    try (SmtpClientSession session = run.session(node)) {
      assertThat(session.submit(refused))
          .isInstanceOfSatisfying(
              SmtpClientSession.Submitted.Refused.class,
              answer -> {
                assertThat(answer.reply().code()).isEqualTo(451);
                assertThat(answer.reply().text()).startsWith("4.3.0 ");
              });
    }
  }

  private static boolean logsRefusal(NodeProcess node) {
    return lines(node).reversed().stream()
        .filter(line -> line.contains(" AcceptanceLog "))
        .findFirst()
        .filter(line -> line.contains("mail is refused"))
        .isPresent();
  }

  private static void assertRefusalsAreLogged(NodeProcess node, int earlierLines) throws Exception {
    // The message log is written by a thread of its own.
    Await.until(
        ClusterRun.TIMEOUT,
        "the refused messages are logged",
        () ->
            lines(node).stream().filter(line -> line.contains(" refused listener=")).count() == 2);
    assertThat(lines(node).stream().skip(earlierLines))
        .as("one line for the cause, one for each message, and no stack traces")
        .filteredOn(line -> line.contains("refused") || line.startsWith("\t"))
        .satisfiesExactlyInAnyOrder(
            line -> assertThat(line).contains(" ERROR AcceptanceLog mail is refused reason="),
            line -> assertThat(line).contains(" refused listener=api", "\"503 NoMajority: "),
            line -> assertThat(line).contains(" refused listener=feeder", "\"451 4.3.0 "));
  }

  private static List<String> lines(NodeProcess node) {
    try {
      return Files.readAllLines(node.errorLog());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
