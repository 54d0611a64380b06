package io.mailraft.node.feedback;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.mailraft.api.admin.AutomaticAction;
import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.api.admin.ListWarmUpsRequest;
import io.mailraft.api.admin.Role;
import io.mailraft.api.admin.StatusRequest;
import io.mailraft.api.admin.WarmUpStatus;
import io.mailraft.api.admin.WarmUpsGrpc;
import io.mailraft.api.client.AdminException;
import io.mailraft.demo.SessionPoint;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.TestNode;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Warm-ups over several days, on a node whose clock jumps. */
@InTier(Tier.CLUSTER)
class WarmUpTest {
  private static final String LARGE = "*.large.example";
  private static final String OTHER = "other";

  private final LocalDate first = LocalDate.now(ZoneOffset.UTC).plusDays(1);
  private final AtomicReference<Duration> offset = new AtomicReference<>(Duration.ZERO);
  private final AtomicInteger mailboxes = new AtomicInteger();
  @TempDir private Path directory;
  private final Queue<String> recipients = new ConcurrentLinkedQueue<>();
  private SmtpSink sink;
  private TestNode node;

  private void start(String warmUp) throws Exception {
    jumpTo(0);
    sink =
        SmtpSink.start(
            SmtpSink.Options.of(message -> recipients.addAll(message.recipients()))
                .withScript(WarmUpTest::reply));
    node =
        TestNode.in(directory)
            .clock(() -> Instant.now().plus(offset.get()))
            .start(
                """
                zones:
                  default: { host: mx.small.example, %1$s }
                  large: { host: mx.large.example, recipientDomains: [large.example], %1$s }
                receivers: { "mx:*.large.example": { maxRecipientsPerTransaction: 100 } }
                """
                    .formatted(
                        "port: %d, pool: [{ node: n1, warmup: %s }]"
                            .formatted(sink.port(), warmUp)));
    node.dns().address("mx.large.example", "127.0.0.1").address("mx.small.example", "127.0.0.1");
  }

  private static SinkAction reply(SessionPoint point) {
    return point.stage() == SessionStage.RCPT && point.argument().contains("unknown")
        ? SinkAction.reply("550 5.1.1 No such user")
        : SinkAction.PROCEED;
  }

  @AfterEach
  void stop() throws Exception {
    node.close();
    sink.close();
  }

  /** Sets the clock to noon of a day of the warm-up, from 0. */
  private void jumpTo(int day) {
    offset.set(
        Duration.between(
            Instant.now(), first.plusDays(day).atTime(12, 0).toInstant(ZoneOffset.UTC)));
  }

  /** Submits a message to new mailboxes, and returns its id. */
  private String send(String name, String domain, int count) {
    String to =
        IntStream.range(0, count)
            .mapToObj(_ -> "\"%s%d@%s\"".formatted(name, mailboxes.incrementAndGet(), domain))
            .collect(Collectors.joining(","));
    HttpResponse<String> answer =
        node.http()
            .post(
                "/v1/messages",
                """
                {"from": "shop@example.com", "to": [%s], "subject": "Hello", "text": "Hello"}\
                """
                    .formatted(to));
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(202);
    return answer.body().replaceFirst("(?s).*?\"id\": ?\"([^\"]+)\".*", "$1");
  }

  private WarmUpStatus status(String receiver) {
    try {
      return node
          .admin()
          .call(
              WarmUpsGrpc.getListWarmUpsMethod(), ListWarmUpsRequest.getDefaultInstance(), TIMEOUT)
          .getWarmUpsList()
          .stream()
          .filter(status -> status.getReceiver().equals(receiver))
          .findFirst()
          .orElse(WarmUpStatus.getDefaultInstance());
    } catch (AdminException e) {
      throw new AssertionError(e);
    }
  }

  private String problems() {
    return node.http().as("ann").get("/v1/admin/problems").body();
  }

  private WarmUpStatus await(String receiver, Predicate<WarmUpStatus> condition) throws Exception {
    Await.until(TIMEOUT, "the state of " + receiver, () -> condition.test(status(receiver)));
    return status(receiver);
  }

  private WarmUpStatus decided(String receiver, int day) throws Exception {
    jumpTo(day);
    return await(receiver, status -> status.getDay().equals(first.plusDays(day).toString()));
  }

  private HttpResponse<String> change(String action, String fields) throws Exception {
    return node.http()
        .as("ann")
        .post("/v1/admin/warmups/" + action, "{\"source\": \"n1\", %s}".formatted(fields));
  }

  private long arrived(String domain) {
    return recipients.stream().filter(recipient -> recipient.endsWith(domain)).count();
  }

  @Test
  void each_receiver_has_a_limit_that_follows_its_results() throws Exception {
    start("{ target: 200 }");
    var _ = send("user", "large.example", 25);
    var _ = send("user", "small.example", 2);
    var _ = send("user", "tiny.example", 1);
    var _ = await(LARGE, status -> status.getSent() == 25);
    var _ = await(OTHER, status -> status.getSent() == 3);
    assertThat(status(LARGE).getExpectedEnd()).isEqualTo(first.plusDays(2).toString());

    // Days on which the cluster does not run change nothing.
    node.stop();
    jumpTo(3);
    node.start();
    WarmUpStatus advanced = decided(LARGE, 3);
    assertThat(advanced.getLimit()).isEqualTo(100);
    assertThat(advanced.getReason())
        .isEqualTo("on " + first + ", 25 of 50 sends were used, with good results");
    WarmUpStatus unused = decided(OTHER, 3);
    assertThat(unused.getLimit()).isEqualTo(50);
    assertThat(unused.getReason()).endsWith("the next step needs 25 on one day");
    assertThat(unused.getExpectedEnd()).isEmpty();

    var _ = send("unknown", "large.example", 10);
    var _ = await(LARGE, status -> status.getSent() == 10);
    WarmUpStatus lowered = decided(LARGE, 4);
    assertThat(lowered.getLimit()).isEqualTo(50);
    assertThat(lowered.getReason()).endsWith("10 permanent failures with 10 messages sent");
    assertThat(node.http().get("/metrics").body()).contains("mailraft_warmups_lowered 1");
  }

  @Test
  void rate_limits_of_a_new_address_do_not_slow_down_an_established_one() throws Exception {
    Map<Long, String> names = new ConcurrentHashMap<>();
    SinkScript script =
        point -> {
          if (point.stage() == SessionStage.EHLO) {
            names.put(point.connection(), point.argument());
          }
          return point.stage() == SessionStage.RCPT
                  && names.getOrDefault(point.connection(), "").equals("new.example")
              ? SinkAction.reply(
                  "451 4.7.28 Unusual rate of mail from your IP address, rate limited")
              : SinkAction.PROCEED;
        };
    sink =
        SmtpSink.start(
            SmtpSink.Options.of(message -> recipients.addAll(message.recipients()))
                .withScript(script));
    node =
        TestNode.in(directory)
            .node("addresses: [127.0.0.11, 127.0.0.12]")
            .start(
                """
                delivery: { retry: [1s] }
                zones:
                  default:
                    host: 127.0.0.1
                    port: %d
                    pool:
                      - { address: 127.0.0.11, name: old.example }
                      - { address: 127.0.0.12, name: new.example, weight: 9, warmup: { perDay: [5000, 5000] } }
                """
                    .formatted(sink.port()));
    for (int i = 0; i < 30; i++) {
      var _ = send("user", "large.example", 5);
    }
    Await.until(TIMEOUT, "an action starts", () -> !actions().isEmpty());

    assertThat(actions())
        .extracting(AutomaticAction::getAction, AutomaticAction::getSource)
        .containsExactly(tuple("pause_source", "127.0.0.12"));
    Await.until(TIMEOUT, "all mail arrives", () -> arrived("large.example") == 150);
  }

  private List<AutomaticAction> actions() {
    try {
      return node.admin()
          .call(ClusterGrpc.getStatusMethod(), StatusRequest.getDefaultInstance(), TIMEOUT)
          .getActionsList();
    } catch (AdminException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void i7_a_fixed_schedule_limits_each_day_and_an_operator_holds_and_sets_its_steps()
      throws Exception {
    start("{ perDay: [1, 2, 3, 4] }");
    var _ = node.setAccount(TestNode.account("ann").addRoles(Role.ADMIN));
    String waiting = send("user", "large.example", 7);
    var _ = await(LARGE, status -> status.getSent() == 1);
    assertThat(node.http().as("ann").get("/v1/admin/messages/" + waiting + "/why").body())
        .contains(
            "1 sends are used or planned for *.large.example; step 1 of 4 (fixed schedule;"
                + " expected end: "
                + first.plusDays(3));
    Await.until(
        TIMEOUT,
        "the waiting mail is a problem",
        () -> problems().contains("Mail of zone large to *.large.example waits for a warm-up"));
    assertThat(problems()).doesNotContain("zone default");

    assertThat(change("hold", "\"receiver\": \"other\", \"reason\": \"spam\"").body())
        .contains("held by ann: spam");
    assertThat(decided(OTHER, 1).getLimit()).isOne();
    assertThat(await(LARGE, status -> status.getSent() == 2).getExpectedEnd())
        .isEqualTo(first.plusDays(3).toString());
    assertThat(arrived("large.example")).isEqualTo(3);

    assertThat(change("set", "\"step\": 5").statusCode()).isEqualTo(400);
    assertThat(change("set", "\"step\": 1, \"receiver\": \"x\"").statusCode()).isEqualTo(404);
    assertThat(change("set", "\"step\": 4").statusCode()).isEqualTo(200);
    assertThat(node.http().as("ann").get("/v1/admin/audit").body())
        .contains("set warm-up", "source n1, step 4");
    var _ = await(LARGE, status -> status.getSent() == 4);
    assertThat(arrived("large.example")).isEqualTo(5);

    assertThat(decided(LARGE, 2).getState()).isEqualTo("complete");
    Await.until(TIMEOUT, "the rest arrives", () -> arrived("large.example") == 7);
    assertThat(problems()).doesNotContain("warm-up");
    assertThat(status(OTHER).getState()).isEqualTo("held");
    assertThat(change("release", "\"reason\": \"\"").statusCode()).isEqualTo(200);
    assertThat(status(OTHER).getLimit()).isEqualTo(4);
    assertThat(change("set", "\"complete\": true").statusCode()).isEqualTo(200);
    assertThat(status(OTHER).getState()).isEqualTo("complete");
  }
}
