package io.mailraft.node.feedback;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.admin.ActionSelection;
import io.mailraft.api.admin.AutomaticAction;
import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.api.admin.EndActionsRequest;
import io.mailraft.api.admin.EndActionsResponse;
import io.mailraft.api.admin.QueueAdminGrpc;
import io.mailraft.api.admin.ResumeRequest;
import io.mailraft.api.admin.StatusRequest;
import io.mailraft.api.admin.Target;
import io.mailraft.api.admin.WhyRequest;
import io.mailraft.api.admin.ZoneStatus;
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
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.InstantSource;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Automatic actions of one node, with receivers that refuse mail. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RefusingReceiverTest {
  private static final String BUSY = "451 4.3.2 System not accepting network messages";
  private static final String LIMITED = "127.0.2.21";
  private static final String BLOCKING = "127.0.2.22";
  private static final String CLOSED = "127.0.2.23";
  private static final String OPEN = "127.0.2.24";
  private static final String WARMING = "127.0.2.25";
  private static final String SHARED = "127.0.2.27";
  private static final String NEW_ADDRESS = "127.0.2.26";

  private final AtomicBoolean blocks = new AtomicBoolean(true);
  private final AtomicBoolean hostedBlocks = new AtomicBoolean(true);
  private final AtomicInteger receivedByShared = new AtomicInteger();
  private final AtomicBoolean limits = new AtomicBoolean(true);
  private final AtomicInteger askedAtLimited = new AtomicInteger();
  private final AtomicInteger receivedByLimited = new AtomicInteger();
  private final AtomicInteger receivedByBlocking = new AtomicInteger();
  private final AtomicInteger receivedByClosed = new AtomicInteger();
  private final AtomicInteger receivedByWarming = new AtomicInteger();
  private final Queue<String> openRecipients = new ConcurrentLinkedQueue<>();
  private List<SmtpSink> sinks = List.of();
  private TestNode node;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    sinks =
        List.of(
            sink(LIMITED, receivedByLimited, this::limited),
            sink(
                BLOCKING,
                receivedByBlocking,
                point ->
                    point.stage() == SessionStage.MAIL && blocks.get()
                        ? SinkAction.reply("554 5.7.1 Client host blocked using zen.spamhaus.org")
                        : SinkAction.PROCEED),
            sink(
                CLOSED,
                receivedByClosed,
                point ->
                    point.stage() == SessionStage.RCPT
                        ? SinkAction.reply(BUSY)
                        : SinkAction.PROCEED),
            sink(WARMING, receivedByWarming, SinkScript.OBEDIENT),
            sink(OPEN, openRecipients),
            sink(
                SHARED,
                receivedByShared,
                point ->
                    point.stage() == SessionStage.RCPT
                            && point.argument().endsWith("@hosted.example")
                            && hostedBlocks.get()
                        ? SinkAction.reply("554 5.7.1 Client host blocked using zen.spamhaus.org")
                        : SinkAction.PROCEED));
    node =
        TestNode.in(directory)
            .node("addresses: [127.0.0.1, %s]".formatted(NEW_ADDRESS))
            .start(
                """
                delivery: { retry: [1s] }
                zones:
                  limited: { host: %s, port: %d, recipientDomains: [limited.example] }
                  blocking: { host: %s, port: %d, recipientDomains: [blocking.example] }
                  closed: { host: %s, port: %d, recipientDomains: [closed.example] }
                  warming:
                    host: %s
                    port: %d
                    recipientDomains: [warming.example]
                    pool: [{ address: %s, warmup: { start: %s, perDay: [2, 2], overflow: open } }]
                  open: { host: %s, port: %d }
                  shared: { host: %s, port: %d, recipientDomains: [hosted.example, neighbor.example] }
                receivers:
                  hosted.example:
                    automation: [{ when: ip_blocklisted, do: pause_source, for: 5s }]
                  limited.example:
                    automation: [{ when: temporary_system, times: 5, within: 10s, do: slow_down, for: 4s }]
                  blocking.example:
                    automation: [{ when: ip_blocklisted, do: pause_source, for: 1h }]
                  closed.example:
                    automation: [{ when: temporary_system, times: 3, do: change_zone, zone: open }]
                """
                    .formatted(
                        LIMITED,
                        sinks.get(0).port(),
                        BLOCKING,
                        sinks.get(1).port(),
                        CLOSED,
                        sinks.get(2).port(),
                        WARMING,
                        sinks.get(3).port(),
                        NEW_ADDRESS,
                        LocalDate.ofInstant(InstantSource.system().instant(), ZoneOffset.UTC),
                        OPEN,
                        sinks.get(4).port(),
                        SHARED,
                        sinks.get(5).port()));
  }

  private static SmtpSink sink(String address, AtomicInteger count, SinkScript script)
      throws Exception {
    return SmtpSink.start(
        SmtpSink.Options.of(message -> count.incrementAndGet())
            .withListen(new InetSocketAddress(InetAddress.ofLiteral(address), 0))
            .withScript(script));
  }

  private static SmtpSink sink(String address, Queue<String> recipients) throws Exception {
    return SmtpSink.start(
        SmtpSink.Options.of(message -> recipients.addAll(message.recipients()))
            .withListen(new InetSocketAddress(InetAddress.ofLiteral(address), 0)));
  }

  /**
   * Accepts some recipients and refuses the next ones, like a receiver that limits the rate, until
   * the test has seen the reaction.
   */
  private SinkAction limited(SessionPoint point) {
    return point.stage() == SessionStage.RCPT
            && askedAtLimited.incrementAndGet() > 10
            && limits.get()
        ? SinkAction.reply(BUSY)
        : SinkAction.PROCEED;
  }

  @AfterAll
  void stop() throws Exception {
    node.close();
    for (SmtpSink sink : sinks) {
      sink.close();
    }
  }

  private String send(String to) throws Exception {
    HttpResponse<String> answer =
        node.http()
            .post(
                "/v1/messages",
                """
                {"from": "shop@example.com", "to": "%s", "subject": "Hello", "text": "Hello"}
                """
                    .formatted(to));
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(202);
    return answer.body();
  }

  private List<AutomaticAction> actions(String site) {
    try {
      return node
          .admin()
          .call(ClusterGrpc.getStatusMethod(), StatusRequest.getDefaultInstance(), TIMEOUT)
          .getActionsList()
          .stream()
          .filter(action -> action.getReceiver().startsWith(site + ":"))
          .toList();
    } catch (AdminException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Waits for an automatic action, and returns it. */
  private AutomaticAction awaitAction(String site) throws Exception {
    List<AutomaticAction> found = new ArrayList<>();
    Await.until(TIMEOUT, "an action for " + site, () -> found.addAll(actions(site)));
    return found.getFirst();
  }

  /** Returns the events of the cluster about a site, up to the end of the first action. */
  private List<String> events(String site) throws Exception {
    HttpRequest request = node.http().request("/v1/events?after=0").build();
    List<String> events = new ArrayList<>();
    HttpResponse<Stream<String>> answer =
        node.http().client().send(request, HttpResponse.BodyHandlers.ofLines());
    try (Stream<String> lines = answer.body()) {
      for (String line : (Iterable<String>) lines::iterator) {
        if (line.startsWith("data: {\"type\":\"action-")
            && line.contains("\"receiver\":\"" + site)) {
          events.add(line);
        }
        if (line.contains("action-ended") && line.contains(site)) {
          return events;
        }
      }
    }
    return events;
  }

  @Test
  void a_site_that_limits_the_rate_gets_less_mail_until_it_recovers() throws Exception {
    for (int i = 0; i < 60; i++) {
      var _ = send("user" + i + "@limited.example");
    }
    AutomaticAction action = awaitAction(LIMITED);
    assertThat(action.getAction()).isEqualTo("slow_down");
    assertThat(action.getZone()).isEqualTo("limited");
    assertThat(action.getRate()).matches("[0-9]+/minute");
    assertThat(action.getReply()).isEqualTo(BUSY);
    limits.set(false);
    Await.until(TIMEOUT, "all mail arrived", () -> receivedByLimited.get() >= 60);
    Await.until(TIMEOUT, "the full rate is back", () -> actions(LIMITED).isEmpty());
    assertThat(events(LIMITED))
        .anySatisfy(event -> assertThat(event).contains("action-started", "slow_down"))
        .anySatisfy(event -> assertThat(event).contains("action-ended", "its time is over"));
  }

  @Test
  void i10_a_source_stays_paused_after_a_restart_until_an_operator_ends_the_pause()
      throws Exception {
    var _ = send("bob@blocking.example");
    AutomaticAction action = awaitAction(BLOCKING);
    assertThat(action.getAction()).isEqualTo("pause_source");
    assertThat(action.getSource()).isEqualTo("127.0.0.1");
    node.stop();
    node.start();
    assertThat(awaitAction(BLOCKING)).isEqualTo(action);
    blocks.set(false);
    var _ = send("ada@blocking.example");
    Await.until(TIMEOUT, "both messages wait", () -> deferred("blocking") == 2);
    ResumeRequest resume =
        ResumeRequest.newBuilder()
            .setTarget(Target.newBuilder().setReceiver(action.getReceiver()))
            .setAuthor("ann")
            .setReason("maintenance is over")
            .build();
    assertThat(node.admin().call(ClusterGrpc.getResumeMethod(), resume, TIMEOUT).getRemainingList())
        .as("resume only lifts suspensions")
        .containsExactly(action);
    EndActionsResponse response =
        node.admin()
            .call(
                ClusterGrpc.getEndActionsMethod(),
                EndActionsRequest.newBuilder()
                    .setSelection(ActionSelection.newBuilder().setSource("127.0.0.1"))
                    .setAuthor("ann")
                    .setReason("they have removed the block")
                    .build(),
                TIMEOUT);
    assertThat(response.getEndedList()).containsExactly(action);
    Await.until(TIMEOUT, "both messages arrived", () -> receivedByBlocking.get() == 2);
    assertThat(actions(BLOCKING)).isEmpty();
  }

  @Test
  void a_domain_pauses_a_source_only_for_itself_and_until_a_test_passes() throws Exception {
    for (int i = 0; i < 3; i++) {
      var _ = send("user" + i + "@hosted.example");
    }
    AutomaticAction action = awaitAction(SHARED);
    assertThat(action.getRecipientDomain()).isEqualTo("hosted.example");
    assertThat(action.getEndsByTest()).isTrue();
    var _ = send("ada@neighbor.example");
    Await.until(TIMEOUT, "the other domain has its mail", () -> receivedByShared.get() == 1);
    String id = send("user3@hosted.example").replaceAll("(?s).*\"id\":\"(\\w+)\".*", "$1");
    Await.until(
        TIMEOUT,
        "why names the pause",
        () -> why(id).contains("127.0.0.1 is paused for hosted.example; next test at"));
    Await.until(
        TIMEOUT,
        "a test has failed",
        () -> actions(SHARED).getFirst().getUntilMillis() > action.getUntilMillis());
    hostedBlocks.set(false);
    Await.until(TIMEOUT, "all mail arrived", () -> receivedByShared.get() == 5);
    assertThat(events(SHARED)).hasSize(2).last().asString().contains("has accepted mail");
  }

  private String why(String id) {
    try {
      return node.admin()
          .call(QueueAdminGrpc.getWhyMethod(), WhyRequest.newBuilder().setId(id).build(), TIMEOUT)
          .toString();
    } catch (AdminException e) {
      throw new IllegalStateException(e);
    }
  }

  private long deferred(String zone) {
    try {
      return node
          .admin()
          .call(ClusterGrpc.getStatusMethod(), StatusRequest.getDefaultInstance(), TIMEOUT)
          .getZonesList()
          .stream()
          .filter(status -> status.getName().equals(zone))
          .mapToLong(ZoneStatus::getDeferred)
          .sum();
    } catch (AdminException e) {
      throw new IllegalStateException(e);
    }
  }

  @Test
  void mail_continues_through_another_zone() throws Exception {
    for (int i = 0; i < 5; i++) {
      var _ = send("user" + i + "@closed.example");
    }
    AutomaticAction action = awaitAction(CLOSED);
    assertThat(action.getNextZone()).isEqualTo("open");
    var _ = send("last@closed.example");
    Await.until(TIMEOUT, "all mail arrived", () -> arrived("closed.example") == 6);
    EndActionsResponse response =
        node.admin()
            .call(
                ClusterGrpc.getEndActionsMethod(),
                EndActionsRequest.newBuilder()
                    .setSelection(ActionSelection.newBuilder().setReceiver(action.getReceiver()))
                    .setAuthor("ann")
                    .setReason("they accept mail again")
                    .build(),
                TIMEOUT);
    assertThat(response.getEndedList())
        .extracting(AutomaticAction::getReceiver)
        .containsExactly(action.getReceiver());
  }

  @Test
  void mail_beyond_the_warm_up_continues_through_the_overflow_zone() throws Exception {
    for (int i = 0; i < 5; i++) {
      var _ = send("user" + i + "@warming.example");
    }
    Await.until(TIMEOUT, "the rest arrived", () -> arrived("warming.example") == 3);
    assertThat(receivedByWarming.get()).isEqualTo(2);
  }

  /** Returns the number of messages for a domain that arrived at the open receiver. */
  private long arrived(String domain) {
    return openRecipients.stream().filter(to -> to.endsWith("@" + domain)).count();
  }
}
