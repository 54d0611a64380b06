package io.mailraft.system.api;

import static io.mailraft.system.cluster.ClusterRun.SHARD;
import static io.mailraft.system.cluster.ClusterRun.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.CommandResult;
import jakarta.mail.MessagingException;
import jakarta.mail.Multipart;
import jakarta.mail.internet.InternetAddress;
import jakarta.mail.internet.MimeMessage;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Ghost sends a newsletter through the leader of three nodes, which is killed during a batch. The
 * nodes have default settings, except for the suppression list. Ghost's log is among the reports.
 */
@InTier(Tier.GHOST)
@Needs({Prerequisite.GHOST, Prerequisite.NETWORK_NAMESPACES, Prerequisite.PYTHON})
class GhostTest {
  private static final int MEMBERS = 2_500;
  private static final String UNKNOWN = address(7);
  private static final String COMPLAINING = address(8);
  private static final String SETTINGS =
      "suppression: { unknownRecipients: 90d, complaints: 3650d }\n";

  /**
   * Ghost asks for events every five minutes, and leaves out the last minute. It has no setting for
   * either time. The rest is for storing the events.
   */
  private static final Duration EVENTS_TIME_MAX = Duration.ofMinutes(9);

  private static final Pattern QUEUE_ID = Pattern.compile("\\bid ([0-9a-f]{18})");
  private static final Pattern MEMBER_IN_LINK =
      Pattern.compile("[?&;](?:uuid|m)=([0-9a-f]{8}-[0-9a-f-]{27})");

  /** Files with the received messages, which together are too large for the heap. */
  private final Queue<Arrival> arrivals = new ConcurrentLinkedQueue<>();

  @TempDir Path directory;

  private record Arrival(List<String> recipients, Path file) {}

  private static String address(int number) {
    return "member%d@d%d.example".formatted(number, number % 20);
  }

  private void store(SmtpSink.Received message) {
    try {
      Path file = Files.write(Files.createTempFile(directory, "mail-", ".eml"), message.content());
      arrivals.add(new Arrival(message.recipients(), file));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void i2_each_member_gets_one_newsletter_although_the_leader_is_killed() throws Exception {
    SinkScript script = SinkScript.atRecipient(UNKNOWN, SinkAction.reply("550 5.1.1 No such user"));
    try (SmtpSink sink = SmtpSink.start(SmtpSink.Options.of(this::store).withScript(script));
        LocalCluster cluster =
            LocalCluster.create(LocalCluster.Options.of(3, sink.port()).withSettings(SETTINGS))) {
      cluster.startAll(TIMEOUT);
      NodeProcess leader = cluster.awaitLeader(SHARD, TIMEOUT);
      String key = addAccount(leader);
      try (GhostSite ghost = new GhostSite(directory)) {
        ghost.start(leader.http().getPort(), key);
        Map<String, String> uuids =
            ghost.importMembers(IntStream.range(0, MEMBERS).mapToObj(GhostTest::address).toList());
        assertThat(cluster.awaitLeader(SHARD, TIMEOUT)).isSameAs(leader);

        String newsletter =
            ghost.publish(
                "Grüße", "<p>100% new: <a href=https://example.org/book>a book</a></p>", "all");
        Await.until(TIMEOUT, "the first message has arrived", () -> !arrivals.isEmpty());
        leader.kill();
        cluster.awaitLeader(SHARD, TIMEOUT);
        cluster.startAll(TIMEOUT);
        awaitSent(ghost, newsletter, cluster);

        assertThat(ghost.log())
            .as("Ghost has repeated a batch")
            .containsPattern("Sending email batch .* Retrying");
        Map<String, String> ids = checkArrivals(uuids);
        assertThat(ids).hasSize(MEMBERS - 1).doesNotContainKey(UNKNOWN);
        System.err.println("repeated deliveries (I6): " + (arrivals.size() - ids.size()));

        complain(leader, key, ids.get(COMPLAINING));
        // Ghost gives up an address only when the suppression list has stopped a further mail.
        String second = ghost.publish("Again", "<p>Again</p>", "email:%27" + UNKNOWN + "%27");
        awaitSent(ghost, second, cluster);
        checkEvents(ghost, newsletter, leader);
      }
    }
  }

  /** Returns the API key. */
  private static String addAccount(NodeProcess node) throws IOException {
    CommandResult.expect(0, node, "account", "add", "ghost", "--generate");
    String key =
        CommandResult.expect(
            0, node, "account", "key", "add", "ghost", "--role", "manage", "--output", "json");
    return new ObjectMapper().readTree(key).get("secret").asText();
  }

  private static void awaitSent(GhostSite ghost, String newsletter, LocalCluster cluster)
      throws Exception {
    Await.until(
        TIMEOUT.multipliedBy(3),
        "Ghost has sent all batches",
        () ->
            List.of("submitted", "failed")
                .contains(ghost.newsletter(newsletter).get("status").asText()));
    assertThat(ghost.newsletter(newsletter).get("status").asText()).isEqualTo("submitted");
    cluster.awaitDrained(TIMEOUT.multipliedBy(3));
  }

  /**
   * Checks the links of each message, and returns the id of each member's message. The kill can
   * repeat a delivery (I6), but then both copies have the same id.
   */
  private Map<String, String> checkArrivals(Map<String, String> uuids)
      throws IOException, MessagingException {
    Map<String, String> ids = new HashMap<>();
    for (Arrival arrival : arrivals) {
      assertThat(arrival.recipients()).hasSize(1);
      String member = arrival.recipients().getFirst();
      try (InputStream content = Files.newInputStream(arrival.file())) {
        MimeMessage message = new MimeMessage(null, content);
        String id = find(QUEUE_ID, message.getHeader("Received", null)).getFirst();
        assertThat(ids.computeIfAbsent(member, _ -> id)).as("id for %s", member).isEqualTo(id);
        assertThat(message.getAllRecipients()).containsExactly(new InternetAddress(member));
        assertThat(message.getSubject()).isEqualTo("Grüße");
        Multipart bodies = (Multipart) message.getContent();
        for (Object text :
            List.of(
                message.getHeader("List-Unsubscribe", ","),
                bodies.getBodyPart(0).getContent(),
                bodies.getBodyPart(1).getContent())) {
          assertThat(text.toString()).doesNotContain("%recipient", "%tag_");
          assertThat(find(MEMBER_IN_LINK, text.toString())).containsOnly(uuids.get(member));
        }
      }
    }
    return ids;
  }

  private static List<String> find(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(each -> each.group(1)).toList();
  }

  private static void complain(NodeProcess node, String key, String id) throws Exception {
    URI url =
        URI.create(
            "http://127.0.0.1:%d/v1/messages/%s/complaint".formatted(node.http().getPort(), id));
    try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      HttpResponse<String> response =
          http.send(
              HttpRequest.newBuilder(url)
                  .headers("Authorization", "Bearer " + key, "Content-Type", "application/json")
                  .POST(BodyPublishers.ofString("{\"recipient\": \"" + COMPLAINING + "\"}"))
                  .build(),
              BodyHandlers.ofString());
      assertThat(response.statusCode()).as(response.body()).isBetween(200, 204);
    }
    Await.until(TIMEOUT, "the complaint is on the list", () -> isSuppressed(node, COMPLAINING));
  }

  private static boolean isSuppressed(NodeProcess node, String address) {
    return CommandResult.expect(0, node, "suppression", "export").contains(address);
  }

  private static void checkEvents(GhostSite ghost, String newsletter, NodeProcess node)
      throws Exception {
    Await.until(
        EVENTS_TIME_MAX,
        "Ghost has suppressed the unknown address, which is the last event",
        () -> ghost.member(UNKNOWN).at("/email_suppression/suppressed").asBoolean());
    Await.until(
        TIMEOUT,
        "Ghost has counted all deliveries",
        () -> ghost.newsletter(newsletter).get("delivered_count").asInt() == MEMBERS - 1);

    assertThat(ghost.newsletter(newsletter).get("failed_count").asInt()).isOne();
    JsonNode failures = ghost.get("emails/" + newsletter + "/recipient-failures/").get("failures");
    assertThat(failures).hasSize(1);
    assertThat(failures.get(0).get("code").asInt()).isEqualTo(550);
    assertThat(failures.get(0).get("message").asText()).contains("No such user");
    assertThat(ghost.member(UNKNOWN).at("/email_suppression/info/reason").asText())
        .isEqualTo("fail");
    assertThat(ghost.member(COMPLAINING).at("/email_suppression/info/reason").asText())
        .isEqualTo("spam");
    Await.until(TIMEOUT, "Ghost has deleted the complaint", () -> !isSuppressed(node, COMPLAINING));
  }
}
