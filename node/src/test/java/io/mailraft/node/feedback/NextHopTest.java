package io.mailraft.node.feedback;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import io.mailraft.api.admin.QueueAdminGrpc;
import io.mailraft.api.admin.WhyRequest;
import io.mailraft.api.client.AdminException;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.TestNode;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Limits and outages of a provider. */
@InTier(Tier.CLUSTER)
final class NextHopTest {
  private static final String FAILING = "mailraft_zones_refused 1";

  @TempDir private Path directory;
  private volatile SinkScript script = SinkScript.OBEDIENT;
  private int recipients;

  private SmtpSink sink(String address, int port) throws IOException {
    return SmtpSink.start(
        SmtpSink.Options.of(_ -> {})
            .withListen(new InetSocketAddress(address, port))
            .withScript(point -> script.at(point)));
  }

  private static String zone(SmtpSink sink, String keys) {
    return "zones: { default: { host: 127.0.0.1, port: %d, %s } }\n".formatted(sink.port(), keys);
  }

  private List<String> send(TestNode node, int count) throws IOException {
    List<String> ids = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      ids.add(
          node.smtp()
              .submit("", "", "r" + recipients++ + "@example.net", "From: a@example.com\r\n\r\n"));
    }
    return ids;
  }

  private void expect(TestNode node, int count, String state) throws Exception {
    for (String id : send(node, count)) {
      assertThat(node.outcomes(id)).as(node.timeline(id)).containsExactly(state);
    }
  }

  private static void awaitMessages(SmtpSink sink, int count) throws Exception {
    Await.until(TestNode.TIMEOUT, count + " messages", () -> sink.messages() == count);
  }

  @ParameterizedTest
  @CsvSource({"MAIL, 550 5.7.1 Account suspended", "DOT, 554 5.2.0 Please call customer service"})
  void mail_waits_for_a_host_that_suddenly_refuses_everything(SessionStage stage, String reply)
      throws Exception {
    try (SmtpSink sink = sink("127.0.0.1", 0);
        TestNode node = TestNode.in(directory).start(zone(sink, ""))) {
      expect(node, 1, "delivered");
      CountDownLatch submitted = new CountDownLatch(1);
      script =
          point -> {
            Uninterruptibles.awaitUninterruptibly(submitted);
            return SinkScript.at(stage, SinkAction.reply(reply)).at(point);
          };
      List<String> ids = send(node, 5);
      submitted.countDown();
      for (String id : ids) {
        assertThat(node.outcomes(id)).containsExactly("deferred");
      }
      Await.until(
          TestNode.TIMEOUT, "alert", () -> node.http().get("/metrics").body().contains(FAILING));
      script = SinkScript.OBEDIENT;
      expect(node, 1, "delivered");
      awaitMessages(sink, 7);
      assertThat(node.http().get("/metrics").body()).doesNotContain(FAILING);
    }
  }

  @Test
  void a_single_refused_message_waits_until_the_host_accepts_another_one() throws Exception {
    try (SmtpSink sink = sink("127.0.0.1", 0);
        TestNode node = TestNode.in(directory).start(zone(sink, ""))) {
      script = SinkScript.atRecipient("r0@example.net", SinkAction.reply("554 Computer says no"));
      String id = send(node, 1).getFirst();
      assertThat(node.outcomes(id)).containsExactly("deferred");
      assertThat(why(node, id)).contains("Waiting for next hop 127.0.0.1", "Computer says no");
      node.awaitProblem("accepts no mail, so the mail waits: 554 Computer says no");
      node.stop();
      node.start();
      assertThat(retried(node, id)).containsExactly("deferred");

      script = SinkScript.at(SessionStage.RCPT, SinkAction.reply("550 5.1.1 User unknown"));
      expect(node, 1, "bounced");
      script = SinkScript.atRecipient("r0@example.net", SinkAction.reply("554 Computer says no"));
      expect(node, 1, "delivered");
      assertThat(retried(node, id)).containsExactly("bounced");
      assertThat(node.message(id)).contains("\"554 Computer says no\"");
    }
  }

  @Test
  void refused_mail_bounces_after_a_day_and_does_not_suppress_its_recipient() throws Exception {
    AtomicReference<Duration> passed = new AtomicReference<>(Duration.ZERO);
    try (SmtpSink sink = sink("127.0.0.1", 0);
        TestNode node =
            TestNode.in(directory)
                .clock(() -> Instant.now().plus(passed.get()))
                .start(zone(sink, "") + "delivery: { retry: [3d] }\n")) {
      SinkScript disabled =
          SinkScript.at(SessionStage.RCPT, SinkAction.reply("550 Your account does not exist"));
      script = disabled;
      String id = send(node, 1).getFirst();
      assertThat(node.outcomes(id)).containsExactly("deferred");
      script = SinkScript.at(SessionStage.MAIL, SinkAction.reply("451 4.3.0 Local error"));
      assertThat(retried(node, id)).containsExactly("deferred");
      script = disabled;
      passed.set(Duration.ofHours(23));
      assertThat(retried(node, id)).containsExactly("deferred");
      passed.set(Duration.ofHours(24).plusMinutes(1));
      node.awaitTimeline(id, "bounced");
      assertThat(node.message(id)).contains("\"550 Your account does not exist\"", "\"policy\"");
      assertThat(node.http().get("/v1/suppressions.csv").body()).doesNotContain("r0@");
    }
  }

  private static Set<String> retried(TestNode node, String id) throws Exception {
    node.retry(id);
    return node.outcomes(id);
  }

  @Test
  void i7_a_daily_limit_does_not_space_messages_and_changed_limits_apply_at_once()
      throws Exception {
    try (SmtpSink sink = sink("127.0.0.1", 0);
        TestNode node =
            TestNode.in(directory).clock(startingAtNoon()).start(zone(sink, "dailyLimit: 3"))) {
      List<String> ids = send(node, 7);
      awaitMessages(sink, 3);
      awaitReason(node, ids, "dailyLimit of zone default: 3 sends");
      node.apply(zone(sink, "dailyLimit: 100, rate: 1/hour"));
      awaitReason(node, ids, "the next message leaves in 3");
      assertThat(sink.messages()).isLessThanOrEqualTo(4);
      node.apply(zone(sink, "dailyLimit: 100, rate: 10/second"));
      awaitMessages(sink, 7);
    }
  }

  private static InstantSource startingAtNoon() {
    return InstantSource.offset(
        InstantSource.system(), Duration.between(LocalTime.now(ZoneOffset.UTC), LocalTime.NOON));
  }

  private static void awaitReason(TestNode node, List<String> ids, String text) throws Exception {
    Supplier<String> reasons =
        () -> ids.stream().map(id -> why(node, id)).collect(Collectors.joining());
    try {
      Await.until(TestNode.TIMEOUT, text, () -> reasons.get().contains(text));
    } catch (TimeoutException e) {
      throw new AssertionError(reasons.get(), e);
    }
  }

  private static String why(TestNode node, String id) {
    try {
      return node.admin()
          .call(
              QueueAdminGrpc.getWhyMethod(),
              WhyRequest.newBuilder().setId(id).build(),
              TestNode.TIMEOUT)
          .toString();
    } catch (AdminException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void a_list_of_hosts_is_used_in_its_order() throws Exception {
    try (SmtpSink second = sink("127.0.0.1", 0);
        TestNode node =
            TestNode.in(directory)
                .start(zone(second, "").replace("127.0.0.1", "[127.0.0.12, 127.0.0.1]"))) {
      try (SmtpSink first = sink("127.0.0.12", second.port())) {
        expect(node, 10, "delivered");
        assertThat(first.messages()).isEqualTo(10);
      }
      expect(node, 10, "delivered");
      assertThat(second.messages()).isEqualTo(10);
    }
  }
}
