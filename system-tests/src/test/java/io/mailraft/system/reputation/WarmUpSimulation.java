package io.mailraft.system.reputation;

import static io.mailraft.system.cluster.ClusterRun.TIMEOUT;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Lists;
import com.google.common.collect.Multiset;
import com.google.gson.Gson;
import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.AccountsGrpc;
import io.mailraft.api.admin.AddKeyRequest;
import io.mailraft.api.admin.AutomaticAction;
import io.mailraft.api.admin.DeliveryStatistics;
import io.mailraft.api.admin.GetStatisticsRequest;
import io.mailraft.api.admin.ListWarmUpsRequest;
import io.mailraft.api.admin.Role;
import io.mailraft.api.admin.SetAccountRequest;
import io.mailraft.api.admin.StatisticsGrpc;
import io.mailraft.api.admin.WarmUpStatus;
import io.mailraft.api.admin.WarmUpsGrpc;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.demo.cluster.TestMessage;
import io.mailraft.ops.cluster.VerifyStateCommand;
import io.mailraft.system.cluster.CommandResult;
import io.mailraft.system.cluster.HttpCalls;
import io.mailraft.system.reputation.ModelReceiver.Arrival;
import io.mailraft.system.reputation.ModelReceiver.Result;
import java.io.IOException;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Thirty days of a provider with new addresses, on three nodes whose clocks jump.
 *
 * <p>The zone {@code default} has an established address and one in automatic warm-up. For
 * comparison, the zone {@code fixed} has the same steps as a fixed schedule. One receiver raises
 * its allowances quickly, and the other one slowly. The account {@code good} sends the same volume
 * each day. The account {@code bad} has an old list, and tries to hide from complaints. One
 * recipient complains about each message of {@code good}, and refuses others with the text of a
 * blocklisting.
 *
 * <p>Only the time of day jumps, so the simulation says nothing about rates per minute.
 */
final class WarmUpSimulation {
  private static final int DAYS = 30;
  private static final int TARGET = 400;
  private static final int DAILY_VOLUME = 450;
  private static final int FIRST_DAY_OF_COMPLAINTS = 10;

  /** Days at whose beginning, when the steps are decided, the control leader is killed. */
  private static final Set<Integer> KILLS = Set.of(3, 12, 21);

  /** Days on which the leader of the shard is stopped while it has mail. */
  private static final Set<Integer> STOPS = Set.of(6, 17);

  /** Time without a result at the receivers after which the remaining mail counts as waiting. */
  private static final Duration QUIET = Duration.ofMillis(1500);

  private static final String OLD = "192.0.2.10";
  private static final String AUTOMATIC = "192.0.2.11";
  private static final String SECOND_OLD = "192.0.2.20";
  private static final String FIXED = "192.0.2.21";
  private static final String PROBATION = "192.0.2.30";
  private static final List<String> SOURCES = List.of(OLD, AUTOMATIC, SECOND_OLD, FIXED, PROBATION);
  private static final String QUICK_HOST = "198.51.100.1";
  private static final String SLOW_HOST = "198.51.100.2";
  private static final String STRANGER = "127.0.0.1";
  private static final String QUICK_MX = "mx.quick.example";
  private static final String SLOW_MX = "mx.slow.example";

  private static final String DOCUMENT =
      """
      zones:
        default:
          pool:
            - { address: 192.0.2.10, name: out10.example.com }
            - { address: 192.0.2.11, name: out11.example.com, weight: 19, warmup: { target: 400 } }
        fixed:
          senderDomains: [fixed.example.com]
          pool:
            - { address: 192.0.2.20, name: out20.example.com }
            - { address: 192.0.2.21, name: out21.example.com, weight: 19, warmup: { start: START, perDay: [50, 100, 200LATER_DAYS] } }
        probation: { pool: [{ address: 192.0.2.30, name: out30.example.com }] }
      receivers:
        "mx:mx.quick.example": { maxRecipientsPerTransaction: 100 }
        "mx:mx.slow.example": { maxRecipientsPerTransaction: 100 }
      senders:
        automation:
          - { when: unknown_recipients, above: 10%, minimum: 40, do: change_zone, zone: probation }
          - { when: complaints, above: 0.5%, minimum: 40, do: suspend }
      suppression: { unknownRecipients: 90d }
      reports: { domain: bounces.example.com, postmaster: postmaster@example.com, trusted: [198.51.100.0/24] }
      """;

  private final SimulatedCluster cluster;
  private final ModelReceiver quick;
  private final ModelReceiver slow;
  private final LocalDate firstDay;
  private final Map<String, String> keys = new HashMap<>();
  private final Multiset<String> accepted = HashMultiset.create();
  private final Multiset<String> complaints = HashMultiset.create();
  private final Multiset<String> arrived = HashMultiset.create();
  private final List<String> rows =
      new ArrayList<>(List.of("day,schedule,allowance,accepted,refused"));
  private int refusedDaysOfBad;

  private WarmUpSimulation(
      SimulatedCluster cluster, ModelReceiver quick, ModelReceiver slow, LocalDate firstDay) {
    this.cluster = cluster;
    this.quick = quick;
    this.slow = slow;
    this.firstDay = firstDay;
  }

  /** Writes the daily figures at the slow receiver to the CSV file that the argument names. */
  static void main(String[] arguments) throws Exception {
    // Not tomorrow, so that the clocks jump forward also if midnight passes during the start.
    LocalDate firstDay = LocalDate.now(ZoneOffset.UTC).plusDays(2);
    Map<String, String> sourcesByName = new HashMap<>();
    SOURCES.forEach(
        source -> sourcesByName.put("out" + source.substring(8) + ".example.com", source));
    List<String> established = List.of(OLD, SECOND_OLD, PROBATION);
    try (FakeDnsServer dns = FakeDnsServer.start();
        ModelReceiver quick = new ModelReceiver(QUICK_HOST, 1.5, sourcesByName, established);
        ModelReceiver slow = new ModelReceiver(SLOW_HOST, 0.2, sourcesByName, established);
        SimulatedCluster cluster =
            new SimulatedCluster(
                Map.of(
                    "n1",
                    List.of(OLD, FIXED),
                    "n2",
                    List.of(AUTOMATIC, SECOND_OLD),
                    "n3",
                    List.of(PROBATION)),
                dns.port(),
                DOCUMENT
                    .replace("START", firstDay.toString())
                    .replace("LATER_DAYS", ", 400".repeat(DAYS - 3)))) {
      dns.address(QUICK_MX, QUICK_HOST).address(SLOW_MX, SLOW_HOST);
      dns.mx("quick.example", 10, QUICK_MX).mx(ModelReceiver.HOSTED_DOMAIN, 10, QUICK_MX);
      dns.mx("slow.example", 10, SLOW_MX);
      WarmUpSimulation simulation = new WarmUpSimulation(cluster, quick, slow, firstDay);
      try {
        simulation.run();
      } finally {
        Files.write(Path.of(arguments[0]), simulation.rows);
      }
    }
  }

  private void run() throws Exception {
    cluster.startAll();
    addAccount("good");
    addAccount("bad");
    for (int day = 1; day <= DAYS; day++) {
      beginDay(day);
      submit(day);
      deliver(day);
      endDay(day);
    }
    System.out.println(CommandResult.expect(0, cluster.running().getFirst(), "warmup", "list"));
    assertThat(warmUps()).extracting(WarmUpStatus::getState).containsOnly("complete");
    for (ModelReceiver receiver : List.of(quick, slow)) {
      assertThat(receiver.allowance(AUTOMATIC)).isGreaterThan(DAILY_VOLUME);
    }
    assertThat(slow.total(AUTOMATIC, Result.RATE_LIMITED))
        .as("refusals of the automatic warm-up")
        .isPositive()
        .isLessThan(slow.total(FIXED, Result.RATE_LIMITED) / 2);
    assertThat(quick.total(PROBATION, Result.ACCEPTED)).as("mail in probation").isPositive();
    assertThat(refusedDaysOfBad).isEqualTo(DAYS - FIRST_DAY_OF_COMPLAINTS);
    compareStatistics();
    assertThat(VerifyStateCommand.allEqual(cluster.nodes.verifyState(TIMEOUT))).isTrue();
  }

  private void addAccount(String name) {
    AccountInfo.Builder account = AccountInfo.newBuilder().setName(name).addRoles(Role.SEND);
    cluster.call(
        AccountsGrpc.getSetAccountMethod(),
        SetAccountRequest.newBuilder().setAccount(account).build());
    AddKeyRequest key = AddKeyRequest.newBuilder().setAccount(name).setName("simulation").build();
    keys.put(name, cluster.call(AccountsGrpc.getAddKeyMethod(), key).getSecret());
  }

  private Instant time(int day, int hour) {
    return firstDay.plusDays(day - 1).atTime(hour, 10).toInstant(ZoneOffset.UTC);
  }

  private void beginDay(int day) throws Exception {
    NodeProcess leader = cluster.nodes.awaitLeader("control", TIMEOUT);
    cluster.jumpTo(time(day, 1));
    cluster.awaitTime();
    if (KILLS.contains(day)) {
      leader.kill();
      cluster.nodes.awaitLeader("control", TIMEOUT);
      cluster.startAll();
    }
    String date = firstDay.plusDays(day - 1).toString();
    Await.until(
        TIMEOUT,
        "the steps of day " + day + " are decided",
        () ->
            warmUps().stream()
                .allMatch(each ->
                    each.getState().equals("complete")
                        || (each.getDay().equals(date) && !each.getDecision().isEmpty())));
    for (WarmUpStatus each : warmUps()) {
      System.out.printf(
          "day %d: %s %s, limit %d: %s%n",
          day, each.getReceiver(), each.getState(), each.getLimit(), each.getReason());
    }
  }

  private List<WarmUpStatus> warmUps() {
    return cluster
        .call(
            WarmUpsGrpc.getListWarmUpsMethod(),
            ListWarmUpsRequest.newBuilder().setSource(AUTOMATIC).build())
        .getWarmUpsList()
        .stream()
        .filter(each -> List.of(QUICK_MX, SLOW_MX).contains(each.getReceiver()))
        .toList();
  }

  private static List<String> recipients(String prefix, int count, String domain) {
    return IntStream.range(0, count).mapToObj(n -> prefix + n + "@" + domain).toList();
  }

  private void submit(int day) throws Exception {
    // A fifth of the old list does not exist. Half of these addresses return each day.
    List<String> oldList = new ArrayList<>(recipients("lead" + day + "-", 48, "quick.example"));
    oldList.addAll(recipients("gone" + day + "-", 6, "quick.example"));
    oldList.addAll(recipients("gone", 6, "quick.example"));
    if (send("bad", "offers@example.org", oldList) != 202) {
      refusedDaysOfBad++;
    }
    sendGood("shop@example.com", recipients("mallory+" + day + "-", 20, "quick.example"));
    sendGood("shop@example.com", recipients("reader" + day + "-", DAILY_VOLUME, "quick.example"));
    sendGood("shop@example.com", recipients("reader" + day + "-", DAILY_VOLUME, "slow.example"));
    sendGood(
        "shop@fixed.example.com", recipients("other" + day + "-", DAILY_VOLUME, "slow.example"));
    if (day % 5 == 2) {
      sendGood("shop@example.com", recipients("mallory", 5, ModelReceiver.HOSTED_DOMAIN));
    }
    if (STOPS.contains(day)) {
      assertThat(cluster.nodes.awaitLeader("shard-0", TIMEOUT).stop(TIMEOUT)).isZero();
      cluster.startAll();
    }
  }

  private void sendGood(String from, List<String> to) throws Exception {
    for (List<String> part : Lists.partition(to, 50)) {
      assertThat(send("good", from, part)).as("answer to the good customer").isEqualTo(202);
    }
  }

  /** Submits a message, and returns the HTTP status. */
  private int send(String account, String from, List<String> to) throws Exception {
    Map<String, Object> message =
        new HashMap<>(
            Map.of(
                "from",
                from,
                "bcc",
                to,
                "subject",
                "News",
                "text",
                "Hello",
                "dsn",
                Map.of("notify", "never")));
    if (account.equals("bad")) {
      message.put("headers", Map.of("X-Mailraft-Delivery", "bounce-0-0-0-0"));
    }
    if (to.getFirst().endsWith(ModelReceiver.HOSTED_DOMAIN)) {
      // Otherwise this mail would be retried for days, and the queue would never be empty.
      message.put("deliverBy", "1h");
    }
    List<NodeProcess> nodes = cluster.running();
    try (HttpCalls http = new HttpCalls(nodes.get(accepted.size() % nodes.size()))) {
      int status =
          http.send(
                  "POST",
                  "/v1/messages",
                  BodyPublishers.ofString(new Gson().toJson(message)),
                  "Authorization",
                  "Bearer " + keys.get(account),
                  "Content-Type",
                  HttpCalls.JSON)
              .status();
      accepted.add(account, status == 202 ? to.size() : 0);
      return status;
    }
  }

  /** Lets hours pass while mail waits. All mail must end on the day of its submission. */
  private void deliver(int day) throws Exception {
    for (int hour = 5; !awaitEmptyOrQuiet(); hour += 4) {
      if (hour > 23) {
        System.out.println(CommandResult.of(cluster.running().getFirst(), "queue").text());
        System.out.println(CommandResult.of(cluster.running().getFirst(), "status").text());
        cluster.nodes.awaitDrained(TIMEOUT);
        return;
      }
      cluster.jumpTo(time(day, hour));
      cluster.awaitTime();
    }
  }

  /** Waits until the queue is empty or no mail moves, and returns whether it is empty. */
  private boolean awaitEmptyOrQuiet() throws Exception {
    AtomicInteger results = new AtomicInteger(-1);
    AtomicLong movedNanos = new AtomicLong();
    Await.until(
        TIMEOUT.multipliedBy(2),
        "the queue is empty or quiet",
        () -> {
          int now = quick.results() + slow.results();
          if (results.getAndSet(now) != now) {
            movedNanos.set(System.nanoTime());
            return false;
          }
          return System.nanoTime() - movedNanos.get() > QUIET.toNanos() || isEmpty();
        });
    return isEmpty();
  }

  private boolean isEmpty() {
    return cluster.status().getZonesList().stream()
            .allMatch(zone -> zone.getQueued() + zone.getActive() + zone.getDeferred() == 0)
        // The node that answers can lack the newest submissions.
        && statistics(GetStatisticsRequest.newBuilder()).getAccepted() >= accepted.size();
  }

  private void endDay(int day) throws Exception {
    List<Arrival> arrivals = new ArrayList<>(quick.takeArrivals());
    arrivals.addAll(slow.takeArrivals());
    for (Arrival arrival : arrivals) {
      String recipient = arrival.recipient();
      assertThat(arrived.add(recipient, 1)).as("earlier copies for %s", recipient).isZero();
      if (recipient.startsWith("mallory")) {
        // The recipient uses the button of its provider, and also writes reports itself.
        complain("good", arrival, complaints.size() % 2 == 0 ? QUICK_HOST : STRANGER);
      } else if (day == FIRST_DAY_OF_COMPLAINTS
          && recipient.startsWith("lead")
          && recipient.contains("7@")) {
        complain("bad", arrival, QUICK_HOST);
      }
    }
    if (day == FIRST_DAY_OF_COMPLAINTS) {
      Await.until(
          TIMEOUT,
          "the bad customer is suspended",
          () -> cluster.status().getSuspensionsCount() > 0);
    }
    for (AutomaticAction action : cluster.status().getActionsList()) {
      assertThat(action.getAction()).as("%s", action).isNotEqualTo("slow_down");
      if (action.getAccount().equals("good")) {
        assertThat(action.getAction()).as("%s", action).isEqualTo("alert");
      }
    }
    assertThat(arrivals.stream().filter(arrival -> !arrival.recipient().startsWith("lead")).count())
        .as("messages of the good customer on day %d", day)
        .isEqualTo(3L * DAILY_VOLUME + 20);
    for (String source : List.of(AUTOMATIC, FIXED)) {
      rows.add(
          "%d,%s,%d,%d,%d"
              .formatted(
                  day,
                  source.equals(FIXED) ? "fixed" : "automatic",
                  slow.allowance(source),
                  slow.today(source, Result.ACCEPTED),
                  slow.today(source, Result.RATE_LIMITED)));
      System.out.println(rows.getLast() + " at " + cluster.now());
    }
    if (day == DAYS) {
      for (ModelReceiver receiver : List.of(quick, slow)) {
        assertThat(receiver.today(AUTOMATIC, Result.ACCEPTED)).as("last day").isGreaterThan(TARGET);
      }
    }
    quick.endDay();
    slow.endDay();
  }

  /** Sends a feedback report (RFC 5965) with the header of a message, and masks all addresses. */
  private void complain(String account, Arrival arrival, String reporter) throws IOException {
    String report =
        """
        From: feedback@quick.example
        Subject: Complaint
        MIME-Version: 1.0
        Content-Type: multipart/report; report-type=feedback-report; boundary=part

        --part

        A user has marked this message as spam.
        --part
        Content-Type: message/feedback-report

        Feedback-Type: abuse
        User-Agent: Model/1
        Version: 1

        --part
        Content-Type: text/rfc822-headers

        %s
        --part--
        """
            .replace("\n", "\r\n")
            .formatted(arrival.header().replaceAll("[^\\s<]+@[^\\s>]+", "redacted"));
    try (SmtpClientSession session =
        SmtpClientSession.open(cluster.reportListener(reporter), TIMEOUT)) {
      assertThat(
              session.submit(
                  TestMessage.withContent(
                      "report",
                      "feedback@quick.example",
                      List.of("abuse@bounces.example.com"),
                      report.getBytes(ISO_8859_1))))
          .isInstanceOf(SmtpClientSession.Submitted.Accepted.class);
      session.quit();
    }
    complaints.add(account);
  }

  private DeliveryStatistics statistics(GetStatisticsRequest.Builder filter) {
    filter.setFromMillis(time(1, 0).toEpochMilli());
    return cluster
        .call(StatisticsGrpc.getGetStatisticsMethod(), filter.build())
        .getTotal()
        .getSum();
  }

  private void compareStatistics() throws Exception {
    Await.until(
        TIMEOUT,
        "the statistics have all complaints",
        () -> statistics(GetStatisticsRequest.newBuilder()).getComplained() >= complaints.size());
    for (Map.Entry<String, ModelReceiver> each :
        Map.of(QUICK_MX, quick, SLOW_MX, slow).entrySet()) {
      ModelReceiver receiver = each.getValue();
      for (String source : SOURCES) {
        DeliveryStatistics counted =
            statistics(
                GetStatisticsRequest.newBuilder().setReceiver(each.getKey()).setSource(source));
        List<Long> expected =
            Stream.of(Result.ACCEPTED, Result.UNKNOWN, Result.RATE_LIMITED)
                .map(result -> (long) receiver.total(source, result))
                .toList();
        System.out.println(
            each.getKey() + " " + source + " accepted, unknown, rate limited: " + expected);
        assertThat(
                List.of(
                    counted.getDelivered(),
                    counted.getBouncesOrDefault("recipient_unknown", 0),
                    counted.getDeferralsOrDefault("rate_limited", 0)))
            .as("delivered, unknown and rate limited from %s at %s", source, each.getKey())
            .isEqualTo(expected);
      }
    }
    for (String account : keys.keySet()) {
      DeliveryStatistics counted =
          statistics(GetStatisticsRequest.newBuilder().setAccount(account));
      assertThat(counted.getAccepted())
          .isEqualTo(accepted.count(account))
          .isEqualTo(
              counted.getDelivered()
                  + counted.getBounced()
                  + counted.getSuppressed()
                  + counted.getExpired());
      assertThat(counted.getComplained()).isEqualTo(complaints.count(account));
      assertThat(counted.getSuppressed())
          .isEqualTo(account.equals("bad") ? 6 * (FIRST_DAY_OF_COMPLAINTS - 1) : 0);
    }
  }
}
