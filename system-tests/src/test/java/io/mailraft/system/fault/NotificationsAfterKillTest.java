package io.mailraft.system.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.demo.cluster.TestMessage;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The leader is killed while it writes notifications about failed deliveries. */
@InTier(Tier.VOLUME)
class NotificationsAfterKillTest {
  private static final int MESSAGES = 600;
  private static final int SESSIONS = 6;
  private static final Pattern MESSAGE_ID = Pattern.compile("(?m)^Message-ID: (\\S+)");

  /** Message-IDs of the notifications to each sender. A repeated delivery has the same id. */
  private final Map<String, Set<String>> notifications = new ConcurrentHashMap<>();

  private void received(SmtpSink.Received received) {
    if (received.mailFrom().isEmpty()) {
      Matcher id = MESSAGE_ID.matcher(new String(received.content(), StandardCharsets.US_ASCII));
      assertThat(id.find()).isTrue();
      notifications
          .computeIfAbsent(received.recipients().getFirst(), _ -> ConcurrentHashMap.newKeySet())
          .add(id.group(1));
    }
  }

  @Test
  void i2_each_failed_delivery_is_reported_once_if_leaders_are_killed() throws Exception {
    try (SmtpSink sink =
            SmtpSink.start(
                SmtpSink.Options.of(this::received)
                    .withScript(point ->
                        point.stage() == SessionStage.RCPT && point.argument().startsWith("unknown")
                            ? SinkAction.reply("550 5.1.1 No such user")
                            : SinkAction.PROCEED));
        LocalCluster cluster =
            LocalCluster.create(
                LocalCluster.Options.of(3, sink.port()).withSettings(ClusterRun.QUICK_RETRY));
        ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor()) {
      cluster.startAll(ClusterRun.TIMEOUT);
      List<InetSocketAddress> listeners = List.copyOf(cluster.smtp().values());
      Set<String> accepted = ConcurrentHashMap.newKeySet();
      List<Future<?>> sessions = new ArrayList<>();
      for (int session = 0; session < SESSIONS; session++) {
        int first = session;
        sessions.add(
            clients.submit(() -> {
              for (int number = first; number < MESSAGES; number += SESSIONS) {
                submit(number, listeners, accepted);
              }
            }));
      }
      for (int before : new int[] {MESSAGES / 6, MESSAGES / 3}) {
        Await.until(
            ClusterRun.TIMEOUT, before + " notifications", () -> notifications.size() >= before);
        NodeProcess leader = cluster.awaitLeader(ClusterRun.SHARD, ClusterRun.TIMEOUT);
        leader.kill();
        cluster.startAll(ClusterRun.TIMEOUT);
      }
      for (Future<?> session : sessions) {
        session.get();
      }
      Await.until(
          ClusterRun.TIMEOUT,
          "a notification to each sender",
          () -> notifications.keySet().containsAll(accepted));
      cluster.awaitDrained(ClusterRun.TIMEOUT);
      assertThat(accepted).hasSizeGreaterThan(MESSAGES / 2);
      assertThat(notifications).allSatisfy((sender, ids) -> assertThat(ids).hasSize(1));
    }
  }

  /**
   * Submits a message to one known and one unknown recipient, only once: a message without a reply
   * may be stored or not.
   */
  private static void submit(int number, List<InetSocketAddress> listeners, Set<String> accepted) {
    String sender = "s" + number + "@sender.example";
    TestMessage message =
        TestMessage.withContent(
            String.valueOf(number),
            sender,
            List.of("unknown@a.example", "friend@b.example"),
            "Subject: test\r\n\r\nBody\r\n".getBytes(StandardCharsets.US_ASCII));
    InetSocketAddress listener = listeners.get(number % listeners.size());
    try (SmtpClientSession session = SmtpClientSession.open(listener, ClusterRun.TIMEOUT)) {
      if (session.submit(message) instanceof SmtpClientSession.Submitted.Accepted) {
        accepted.add(sender);
      }
    } catch (IOException e) {
      // The node is down. The next message goes to another one.
    }
  }
}
