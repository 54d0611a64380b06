package io.mailraft.node.restore;

import static io.mailraft.node.restore.UsedCluster.ok;
import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;
import io.mailraft.api.admin.DomainsGrpc;
import io.mailraft.api.admin.ListDomainsRequest;
import io.mailraft.api.backup.BackupRecord;
import io.mailraft.api.client.AdminException;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink.Received;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.NodeLauncher;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.Inbox;
import io.mailraft.node.rig.TestNode;
import io.mailraft.queue.control.Namespace;
import io.mailraft.testkit.WebhookReceiver;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A cluster with each kind of state is backed up, and lives on for some days. A second cluster is
 * restored from the backup, and lives through the same days. Nobody may see a difference.
 */
@InTier(Tier.CLUSTER)
class RestoreTest {
  private static final Pattern LINK = Pattern.compile("<https://mail\\.example\\.com(/[^>]+)>");
  private static final Pattern ACCEPTANCE =
      Pattern.compile("\"type\":\"accepted\"[^}]*?\"message\":\"(\\w+)");
  private static final String LISTENERS =
      """
      metrics: { $LISTEN }
      reportListener: { $LISTEN }
      unsubscribeListener: { $LISTEN }
      """;

  /** Time of the backup. At the start of an hour, so that both clusters count in the same hours. */
  private final Instant start =
      Instant.now().truncatedTo(ChronoUnit.DAYS).plus(Duration.ofHours(25));

  @TempDir private Path directory;
  private volatile Duration offset = Duration.ZERO;
  private volatile Optional<Instant> stoppedAt = Optional.empty();

  private Instant now() {
    return stoppedAt.orElseGet(() -> Instant.now().plus(offset));
  }

  private void jumpTo(int hours) {
    offset = Duration.between(Instant.now(), start.plus(Duration.ofHours(hours)));
  }

  /** What the users of a cluster see. */
  private record Seen(Map<String, String> views, List<String> mail) {}

  @Test
  void i18_a_restored_cluster_is_like_the_lost_one_and_nothing_acts_before() throws Exception {
    Map<String, Namespace<?>> kinds = StoredKinds.restored();
    String key = newKey();
    jumpTo(0);
    try (WebhookReceiver webhooks = new WebhookReceiver();
        TestNode lost = start("lost", key)) {
      List<String> waiting = UsedCluster.fill(lost, key, webhooks, kinds, now());
      Backup backup = backUp(lost, kinds);
      assertThat(backup.kinds().keySet())
          .as("UsedCluster must fill each kind of state")
          .containsAll(kinds.keySet())
          .contains("SET_DOCUMENT", "messages");
      String link = unsubscribePath(lost.inbox().awaitTo("ada@example.net"));
      int sent = lost.inbox().messages().size();
      lost.inbox().setScript(SinkScript.OBEDIENT);
      jumpTo(12);
      Seen expected = liveOn(lost, lost.inbox(), sent, waiting, link);
      lost.stop();
      int requests = webhooks.requests().size();
      int messages = lost.inbox().messages().size();

      offset = Duration.ZERO; // The process that is killed has the clock of the machine.
      try (TestNode restored = start("restored", key)) {
        Await.until(TIMEOUT, "the new node imports its key file", () -> domains(restored) == 1);
        restored.stop();
        restoreHalfAndKill(restored, backup);
        jumpTo(12);
        restored.start();
        pause(restored, "dkim-keys", "sender-actions");
        restoreWithPauses(restored, backup, kinds);
        assertThat(webhooks.requests()).hasSize(requests);
        assertThat(lost.inbox().messages()).hasSize(messages);
        release(restored);

        // The restored document names the receiver of the first cluster.
        Seen seen = liveOn(restored, lost.inbox(), messages, waiting, link);

        assertSame(expected, seen);
        assertThat(webhooks.requests().stream().skip(requests).map(WebhookReceiver.Received::body))
            .as("events")
            .isNotEmpty()
            .noneMatch(body ->
                ACCEPTANCE
                    .matcher(body)
                    .results()
                    .anyMatch(event -> waiting.contains(event.group(1))))
            .anyMatch(ACCEPTANCE.asPredicate());
      }
    }
  }

  @Test
  void a_restore_does_not_delete_the_domain_of_an_operator() throws Exception {
    try (TestNode node = TestNode.in(directory).start()) {
      Backup backup = Backup.of(node);
      node.addDomain("example.com");

      assertThatThrownBy(() -> backup.begin(node))
          .hasMessageContaining("an operator's change of the domain example.com");
      assertThat(domains(node)).isOne();
      assertThat(node.smtp().accepts("the cluster is open")).isTrue();
    }
  }

  private static String newKey() throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
    generator.initialize(2048);
    return "-----BEGIN PRIVATE KEY-----\n%s\n-----END PRIVATE KEY-----\n"
        .formatted(
            Base64.getMimeEncoder()
                .encodeToString(generator.generateKeyPair().getPrivate().getEncoded()));
  }

  private TestNode start(String name, String key) throws Exception {
    Path keys = Files.createDirectories(directory.resolve(name).resolve("keys"));
    Path file = Files.writeString(keys.resolve("shop.example.s1.pem"), key);
    // The node then reads the directory only once.
    assertThat(file.toFile().setLastModified(0) && keys.toFile().setLastModified(0)).isTrue();
    return TestNode.in(directory.resolve(name))
        .clock(this::now)
        .shards(2)
        .node("addresses: [127.0.0.5, 127.0.0.6, 127.0.0.7, 127.0.0.8, 127.0.0.9]")
        .start(LISTENERS);
  }

  private static int domains(TestNode node) {
    try {
      return node.admin()
          .call(
              DomainsGrpc.getListDomainsMethod(), ListDomainsRequest.getDefaultInstance(), TIMEOUT)
          .getDomainsCount();
    } catch (AdminException e) {
      throw new AssertionError(e);
    }
  }

  private Backup backUp(TestNode node, Map<String, Namespace<?>> kinds) throws Exception {
    NodeStore store = NodeStore.of(node);
    List<Namespace<?>> written =
        List.of(kinds.get("account-use"), kinds.get("sender-actions"), kinds.get("actions"));
    Await.until(
        TIMEOUT,
        "the tasks have written " + written,
        () -> written.stream().noneMatch(kind -> store.read(List.of(kind)).isEmpty()));
    stoppedAt = Optional.of(now());
    UsedCluster.interruptRemoval(node, now());
    Backup backup = Backup.of(node);
    stoppedAt = Optional.empty();
    return backup;
  }

  private void restoreHalfAndKill(TestNode node, Backup backup) throws Exception {
    Path log = directory.resolve("killed.log");
    Process process =
        NodeLauncher.script()
            .launch(directory.resolve("restored/mailraft.yaml"), List.of())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      Await.until(TIMEOUT.multipliedBy(2), "the process is ready", () -> hasReadyLine(log));
      backup.begin(node);
      for (List<BackupRecord> records :
          List.copyOf(backup.kinds().values()).subList(0, backup.kinds().size() / 2)) {
        assertThat(backup.write(node, records)).isFalse();
      }
    } finally {
      process.destroyForcibly().waitFor();
    }
  }

  private static boolean hasReadyLine(Path log) {
    try {
      return Files.readString(log).contains(" ready: ");
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private static void restoreWithPauses(
      TestNode node, Backup backup, Map<String, Namespace<?>> kinds) throws Exception {
    NodeStore store = NodeStore.of(node);
    List<Namespace<?>> replaced =
        List.copyOf(Maps.filterKeys(kinds, name -> !name.startsWith("audit")).values());
    backup.begin(node);
    for (Map.Entry<String, List<BackupRecord>> kind : backup.kinds().entrySet()) {
      assertThat(backup.write(node, kind.getValue())).isFalse();
      Map<String, ByteString> written = store.read(replaced);
      if (Set.of("witnesses", "messages").contains(kind.getKey())) {
        // All entries are there, first without the document. The slower tasks get their turn, too.
        pause(node, "dkim-keys", "sender-actions", "statistics", "account-removals");
      }
      pause(node, "suspensions", "automatic-actions", "webhook-senders");
      assertClosed(node);
      assertThat(store.read(replaced)).as("entries after %s", kind.getKey()).isEqualTo(written);
    }
    List<String> saved =
        backup.kinds().values().stream()
            .flatMap(List::stream)
            .flatMap(record -> record.getChange().getWriteEntries().getChangesList().stream())
            .map(entry -> entry.getNamespace() + " " + entry.getKey())
            .toList();
    assertThat(store.read(kinds.values())).containsKeys(saved.toArray(String[]::new));
    assertThat(store.read(replaced).keySet())
        .as("nothing of the new node is left")
        .isSubsetOf(saved);
    assertThat(backup.write(node, List.of(backup.end()))).isTrue();
  }

  /** Waits until each of these periodic tasks has run. */
  private static void pause(TestNode node, String... tasks) throws Exception {
    long since = Instant.now().getEpochSecond();
    for (String task : tasks) {
      Pattern success =
          Pattern.compile("last_success_timestamp_seconds\\{task=\"" + task + "\"} (\\S+)");
      Await.until(
          TIMEOUT,
          "the task " + task + " has run",
          () -> {
            Matcher line =
                success.matcher(
                    node.http()
                        .onPort(node.config().metrics().orElseThrow().listen().port())
                        .get("/metrics")
                        .body());
            return line.find() && Double.parseDouble(line.group(1)) > since;
          });
    }
  }

  /** Each client gets an answer that lets it try again later. */
  private static void assertClosed(TestNode node) throws Exception {
    for (int port : List.of(node.smtp().port(), node.reports().port())) {
      try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
          BufferedReader in =
              new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8))) {
        assertThat(in.readLine()).startsWith("421 4.3.2 ").contains("restored");
      }
    }
    assertThat(
            List.of(
                node.http().get("/readyz"),
                node.http().post("/v1/messages", "{}"),
                node.http().as("shop").post("/send", "{}"),
                node.http().as("shop").get("/v1/suppressions"),
                node.http().as("ann").get("/v1/admin/accounts"),
                node.http().as("shop").delete("/v1/domains/shop.example"),
                node.http().onPort(unsubscribePort(node)).get("/token")))
        .allSatisfy(answer -> assertThat(answer.statusCode()).as("%s", answer).isEqualTo(503));
    assertThatThrownBy(() -> node.setSecret("early", "value"))
        .hasMessageContaining("is incomplete");
    assertThat(node.problems()).singleElement().asString().startsWith("critical restore: ");
  }

  private static int unsubscribePort(TestNode node) {
    return node.config().unsubscribeListener().orElseThrow().listen().port();
  }

  private static String unsubscribePath(Received message) {
    Matcher link = LINK.matcher(Inbox.text(message));
    assertThat(link.find()).isTrue();
    return link.group(1);
  }

  private static List<String> recipients(TestNode node, String tag) {
    return ok(node.http()
            .as("ann")
            .post("/v1/admin/deliveries", "{'selection': {'tags': ['%s']}}".formatted(tag)))
        .findValuesAsText("recipient");
  }

  private static void release(TestNode node) throws Exception {
    List<String> heldBefore = List.of("held@example.net", "of-gone@example.net");
    assertThat(recipients(node, "restored")).contains("free@example.net");
    assertThat(node.http().as("ann").get("/v1/messages?tag=restored-held").body())
        .contains(heldBefore)
        .doesNotContain("list@example.net");
    ok(
        node.http()
            .as("ann")
            .post(
                "/v1/admin/operations",
                "{'operation': 'release', 'selection': {'tags': ['restored']}, 'reason': 'restored', 'run': true}"));
    Await.until(TIMEOUT, "the release", () -> recipients(node, "restored").isEmpty());
    assertThat(recipients(node, "restored-held")).containsExactlyInAnyOrderElementsOf(heldBefore);
  }

  /**
   * Lets two days pass, in which waiting mail becomes due, and customers send more.
   *
   * @param before number of the messages that the receiver had before these days
   */
  private Seen liveOn(TestNode node, Inbox inbox, int before, List<String> waiting, String link)
      throws Exception {
    awaitMail(inbox, before, "full@example.net");
    pause(node, "statistics");
    jumpTo(37); // The daily checks of the domains are due.
    pause(node, "dkim-keys");
    jumpTo(61);
    awaitMail(inbox, before, "list@example.net", "large@example.net", "free@example.net");
    ok(
        node.http()
            .as("ann")
            .post(
                "/v1/admin/suspensions/resume",
                "{'target': {'zone': 'paused'}, 'reason': 'test'}"));
    assertThat(
            node.http()
                .onPort(unsubscribePort(node))
                .send("POST", link, "List-Unsubscribe=One-Click")
                .statusCode())
        .isEqualTo(200);
    for (String account : List.of("shop", "careless")) {
      String to =
          "'to': ['new-%s@example.net', 'unknown1@example.net'], 'text': 'Hi'".formatted(account);
      String message = "/v1/messages/" + UsedCluster.submit(node, account, to);
      Await.until(
          TIMEOUT,
          "the end of " + message,
          () ->
              ok(node.http().as(account).get(message)).findValuesAsText("state").stream()
                  .noneMatch(Set.of("queued", "active")::contains));
    }
    awaitMail(inbox, before, "ada@paused.example");
    pause(node, "statistics", "sender-actions");
    pause(node, "statistics");
    return new Seen(
        ApiViews.of(node, waiting),
        inbox.messages().stream()
            .skip(before)
            .map(message -> describe(message, waiting))
            .sorted()
            .toList());
  }

  private static void awaitMail(Inbox inbox, int after, String... recipients) throws Exception {
    Await.until(
        TIMEOUT,
        "mail to " + List.of(recipients),
        () ->
            inbox.messages().stream()
                .skip(after)
                .flatMap(message -> message.recipients().stream())
                .toList()
                .containsAll(List.of(recipients)));
  }

  /**
   * Returns a message without its times, random tokens and signature values. The hash of its body
   * remains, unless it is a notification.
   */
  private static String describe(Received message, List<String> waiting) {
    String text = Inbox.text(message);
    String all =
        String.join(
            "\n",
            message.recipients().toString(),
            message.helo(),
            message.mailFrom(),
            text.substring(0, text.indexOf("\r\n\r\n")).replaceAll("\r\n[ \t]+", " "));
    String stable =
        all.replaceAll(
                "(?<=[0-9]{4} [0-9]{2}):[0-9:]{5}| [txb]=[^;\r]+|(?<=-[0-9a-f]{20};)[^\r]+", "")
            .replaceAll(LINK.pattern(), "LINK");
    return waiting.stream().anyMatch(all::contains)
        ? stable
        : stable.replaceAll("[0-9a-f-]{18,}| bh=[^;]+|boundary=.*", "");
  }

  private static void assertSame(Seen expected, Seen seen) {
    assertThat(seen.views()).hasSameSizeAs(expected.views()).hasSizeGreaterThan(150);
    SoftAssertions.assertSoftly(all -> {
      expected
          .views()
          .forEach(
              (call, answer) -> all.assertThat(seen.views().get(call)).as(call).isEqualTo(answer));
      all.assertThat(seen.mail()).as("mail").isEqualTo(expected.mail());
    });
  }
}
