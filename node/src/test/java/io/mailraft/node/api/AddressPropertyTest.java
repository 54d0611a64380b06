package io.mailraft.node.api;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.mailraft.api.admin.FindDeliveriesRequest;
import io.mailraft.api.admin.ListDeliveriesRequest;
import io.mailraft.api.admin.QueueAdminGrpc;
import io.mailraft.api.admin.SearchLogRequest;
import io.mailraft.api.admin.Selection;
import io.mailraft.api.admin.StatisticsGrpc;
import io.mailraft.api.client.AdminException;
import io.mailraft.demo.SmtpSink.Received;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.Forms;
import io.mailraft.node.rig.TestNode;
import io.mailraft.runtime.json.Json;
import java.io.IOException;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** All interfaces read an address in the same way. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class AddressPropertyTest {
  private static final long SEED = Long.getLong("mailraft.seed", 20_270_109L);
  private static final int ADDRESSES = 28;
  private static final String SENDER = "shop@example.com";
  private static final String MAILGUN = "/v3/example.com/";
  private static final String SUPPRESSIONS = "/v1/suppressions";

  private final Map<String, Way> ways = new LinkedHashMap<>();
  private TestNode node;

  /** Way of submitting a message. */
  private interface Way {
    boolean accepts(String from, String to, String subject) throws IOException;
  }

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    node =
        TestNode.in(directory)
            .http("anonymous: [send, read, operate]")
            .start("deliveryLog: { enabled: true }\n");
    String fields = "{'from': %s, 'to': %s, 'subject': %s, 'text': 'x'}";
    ways.put("SMTP", this::smtp);
    addJson("/send", fields);
    addJson("/emails", fields);
    addJson("/emails/batch", "[" + fields + "]");
    addJson("/v1/messages", fields);
    addJson("/v1/messages/batch", "{'messages': [" + fields + "]}");
    addJson(
        "/v1/messages",
        "{'from': 'a@example.com', 'envelope': {'from': %s, 'to': [%s]}, 'subject': %s, 'text': 'x'}");
    addJson(
        "/v1/messages",
        "{'from': {'address': %s}, 'bcc': {'address': %s}, 'subject': %s, 'text': 'x'}");
    addJson("/v1/messages", "{'headers': {'From': %s, 'To': %s}, 'subject': %s, 'text': 'x'}");
    addJson(
        "/v2/email/outbound-emails",
        """
        {'FromEmailAddress': %s, 'Destination': {'ToAddresses': [%s]},
         'Content': {'Simple': {'Subject': {'Data': %s}, 'Body': {'Text': {'Data': 'x'}}}}}
        """);
    addRawWays();
    addForms();
  }

  private void addJson(String path, String template) {
    ways.put(
        path + " " + template,
        (from, to, subject) ->
            isAccepted(
                post(
                    path,
                    template.replace('\'', '"').formatted(json(from), json(to), json(subject)))));
  }

  private void addRawWays() {
    ways.put(
        "/send-raw with header fields", (from, to, subject) -> sendRaw("", raw(from, to, subject)));
    ways.put(
        "/send-raw with a query",
        (from, to, subject) ->
            sendRaw("?from=" + url(from) + "&to=" + url(to), raw(SENDER, SENDER, subject)));
    ways.put(
        "raw of /v1",
        (from, to, subject) ->
            isAccepted(post("/v1/messages", "{\"raw\": " + json(raw(from, to, subject)) + "}")));
  }

  private void addForms() {
    ways.put(
        "Mailgun",
        (from, to, subject) ->
            isAccepted(
                Forms.of("from", from, "to", to, "subject", subject, "text", "x")
                    .post(node.http(), MAILGUN + "messages")));
    ways.put(
        "Mailgun with MIME",
        (from, to, subject) ->
            isAccepted(
                Forms.of("to", to)
                    .file("message", "m", "text/plain", raw(from, SENDER, subject).getBytes(UTF_8))
                    .post(node.http(), MAILGUN + "messages.mime")));
    ways.put(
        "SendRawEmail",
        (from, to, subject) ->
            isAccepted(
                Forms.of("Action", "SendRawEmail", "Source", from, "Destinations.member.1", to)
                    .with(
                        "RawMessage.Data",
                        Base64.getEncoder()
                            .encodeToString(raw(SENDER, SENDER, subject).getBytes(UTF_8)))
                    .postEncoded(node.http(), "/")));
  }

  @AfterAll
  void stop() throws IOException {
    node.close();
  }

  @Test
  void each_way_gives_the_same_envelope_and_each_filter_finds_it() throws Exception {
    Random random = new Random(SEED);
    SoftAssertions softly = new SoftAssertions();
    List<String> names = List.copyOf(ways.keySet());
    for (int i = 0; i < ADDRESSES; i++) {
      AddressSpellings sender =
          AddressSpellings.of(random, "s", random.nextInt(ADDRESSES) + 100 * i);
      AddressSpellings recipient = AddressSpellings.of(random, "r", i);
      List<String> subjects = new ArrayList<>();
      // SMTP, and five of the others in turn.
      for (int way = 0; way <= 5; way++) {
        String name = names.get(way == 0 ? 0 : 1 + (5 * i + way) % (names.size() - 1));
        String from = sender.submitted();
        String to = recipient.submitted();
        String subject = "same-%d-%d.".formatted(i, way);
        boolean accepted = ways.get(name).accepts(from, to, subject);
        softly.assertThat(accepted).as("%s from %s to %s", name, from, to).isTrue();
        if (accepted) {
          subjects.add(subject);
        }
      }
      for (String subject : subjects) {
        Received received = node.inbox().awaitWith(subject);
        softly.assertThat(received.mailFrom()).as(subject).isEqualTo(sender.envelope());
        softly.assertThat(received.recipients()).as(subject).containsExactly(recipient.envelope());
      }
      checkFilters(softly, sender, recipient, subjects.size());
    }
    softly.assertAll();
    for (int i = 0; i < ADDRESSES; i++) {
      String text = AddressSpellings.of(random, "r", i).searched();
      awaitCount(text + " in the log", 6, () -> logged(text));
      awaitCount(
          text + " in the events of Mailgun",
          6,
          () -> get(MAILGUN + "events?event=accepted&recipient=" + url(text)).path("items").size());
    }
  }

  private void checkFilters(
      SoftAssertions softly, AddressSpellings sender, AddressSpellings recipient, int count)
      throws Exception {
    String from = sender.searched();
    String to = recipient.searched();
    String domain = "@" + recipient.searchedDomain();
    Map<String, Integer> found =
        Map.of(
            "recipient=" + to,
            searched("recipient=" + url(to)),
            "sender=" + from,
            searched("sender=" + url(from)),
            "recipient=" + domain,
            searched("recipient=" + url(domain) + "&sender=" + url(sender.envelope())),
            "--recipient " + to,
            selected(Selection.newBuilder().addRecipients(to)),
            "--sender " + from,
            selected(Selection.newBuilder().addSenders(from)),
            "--recipient " + domain,
            selected(Selection.newBuilder().addRecipients(domain).addSenders(from)),
            "--sender @ of " + from,
            selected(
                Selection.newBuilder().addRecipients(to).addSenders("@" + sender.searchedDomain())),
            "why " + to,
            node.admin()
                .call(
                    QueueAdminGrpc.getFindDeliveriesMethod(),
                    FindDeliveriesRequest.newBuilder().setRecipient(to).build(),
                    TIMEOUT)
                .getDeliveriesCount());
    found.forEach((filter, size) -> softly.assertThat(size).as(filter).isEqualTo(count));
  }

  @Test
  void no_way_cuts_or_joins_a_broken_address() throws Exception {
    SoftAssertions softly = new SoftAssertions();
    for (String text : AddressSpellings.broken()) {
      for (Map.Entry<String, Way> way : ways.entrySet()) {
        softly
            .assertThat(way.getValue().accepts(SENDER, text, "broken"))
            .as("%s to %s", way.getKey(), text)
            .isFalse();
        softly
            .assertThat(way.getValue().accepts(text, SENDER, "broken"))
            .as("%s from %s", way.getKey(), text)
            .isFalse();
      }
      softly.assertThat(suppress(text).statusCode()).as("entry %s", text).isEqualTo(400);
    }
    softly.assertAll();
    assertThat(searched("subject=broken")).isZero();
  }

  @Test
  void a_recipient_before_a_missing_comma_does_not_become_a_name() throws Exception {
    String text = "ann@example.net Bob <bob@example.net>";
    for (Map.Entry<String, Way> way : ways.entrySet()) {
      assertThat(way.getValue().accepts(SENDER, text, "comma")).as(way.getKey()).isFalse();
    }
    String request =
        """
        {'from': 'ann@example.net via Shop <shop@example.com>',
         'to': 'Bob@example.net <bob@example.net>, Eve @ home <eve@example.net>'}
        """;
    assertThat(node.http().post("/v1/messages", request).statusCode()).isEqualTo(202);
  }

  @Test
  void a_name_without_brackets_gets_an_error_that_asks_for_them() {
    assertThat(
            node.http()
                .post("/v1/messages", "{'from': 'a@example.com', 'to': 'John Doe j@example.com'}")
                .body())
        .contains("John Doe j@example.com", "angle brackets");
  }

  @Test
  void an_entry_with_a_wildcard_gets_an_error_that_names_the_domain() {
    HttpResponse<String> answer = suppress("*@old.example.com");
    assertThat(answer.statusCode()).isEqualTo(400);
    assertThat(answer.body()).contains("write only old.example.com");
  }

  @Test
  void refused_submissions_are_found_in_each_spelling() throws Exception {
    Random random = new Random(SEED);
    for (int i = 0; i < ADDRESSES; i++) {
      AddressSpellings address = AddressSpellings.of(random, "refused", i);
      assertThat(post("/v1/messages", "{\"to\": " + json(address.submitted()) + "}").statusCode())
          .isEqualTo(400);
      String text = address.searched();
      awaitCount(
          text,
          1,
          () -> get("/v1/refused-submissions?address=" + url(text)).path("submissions").size());
    }
  }

  @Test
  void an_entry_in_any_spelling_stops_mail_and_is_removed_in_any_other() throws Exception {
    Random random = new Random(SEED);
    List<Way> all = List.copyOf(ways.values());
    List<AddressSpellings> addresses =
        IntStream.range(0, ADDRESSES)
            .mapToObj(i -> AddressSpellings.of(random, "stop", i))
            .toList();
    for (AddressSpellings address : addresses) {
      String entry = address.searched();
      assertThat(suppress(entry).statusCode()).as(entry).isLessThan(300);
      String to = address.submitted();
      assertThat(all.get(random.nextInt(all.size())).accepts(SENDER, to, "stopped"))
          .as(to)
          .isTrue();
    }
    awaitCount("suppressed mail", ADDRESSES, () -> searched("subject=stopped&state=suppressed"));
    assertThat(node.inbox().messages().stream().flatMap(mail -> mail.recipients().stream()))
        .noneMatch(to -> to.contains("stop"));
    for (AddressSpellings address : addresses) {
      String entry = address.searched();
      assertThat(node.http().delete(SUPPRESSIONS + "/" + url(entry)).body())
          .as(entry)
          .contains("\"removed\":1");
    }
  }

  private interface Count {
    int get() throws IOException, AdminException;
  }

  private static void awaitCount(String what, int least, Count count) throws Exception {
    Await.until(
        TIMEOUT,
        what,
        () -> {
          try {
            return count.get() >= least;
          } catch (IOException | AdminException e) {
            throw new AssertionError(what, e);
          }
        });
  }

  private boolean smtp(String from, String to, String subject) throws IOException {
    try (SmtpClientSession session = node.smtp().connect()) {
      for (String command :
          List.of("MAIL FROM:<" + from + "> SMTPUTF8", "RCPT TO:<" + to + ">", "DATA")) {
        if (!session.command(command).positive()) {
          return false;
        }
      }
      session.content(raw(SENDER, SENDER, subject).getBytes(UTF_8));
      return session.command(".").positive();
    }
  }

  private boolean sendRaw(String query, String message) {
    return isAccepted(
        node.http().send("POST", "/send-raw" + query, message, "Content-Type", "message/rfc822"));
  }

  private static String raw(String from, String to, String subject) {
    return "From: %s\r\nTo: %s\r\nSubject: %s\r\n\r\nx\r\n".formatted(from, to, subject);
  }

  private static boolean isAccepted(HttpResponse<String> answer) {
    assertThat(answer.statusCode()).as(answer.body()).isIn(200, 202, 207, 400, 422);
    return answer.statusCode() < 300 && !answer.body().contains("\"refused\":1");
  }

  private HttpResponse<String> suppress(String address) {
    return post(SUPPRESSIONS, "{\"address\": " + json(address) + "}");
  }

  private HttpResponse<String> post(String path, String body) {
    return node.http().send("POST", path, body);
  }

  private JsonNode get(String path) throws IOException {
    HttpResponse<String> answer = node.http().get(path);
    assertThat(answer.statusCode()).as("%s: %s", path, answer.body()).isEqualTo(200);
    return Json.parse(answer.body().getBytes(UTF_8));
  }

  private int searched(String query) throws IOException {
    return get("/v1/messages?limit=100&" + query).path("messages").size();
  }

  private int selected(Selection.Builder selection) throws AdminException {
    ListDeliveriesRequest request =
        ListDeliveriesRequest.newBuilder().setSelection(selection.addStates("all")).build();
    return node.admin()
        .call(QueueAdminGrpc.getListDeliveriesMethod(), request, TIMEOUT)
        .getDeliveriesCount();
  }

  private int logged(String text) throws AdminException {
    SearchLogRequest request = SearchLogRequest.newBuilder().setText(text).build();
    return node.admin().call(StatisticsGrpc.getSearchLogMethod(), request, TIMEOUT).getLinesCount();
  }

  private static String json(String text) {
    return TextNode.valueOf(text).toString();
  }

  private static String url(String text) {
    return URLEncoder.encode(text, UTF_8).replace("+", "%20");
  }
}
