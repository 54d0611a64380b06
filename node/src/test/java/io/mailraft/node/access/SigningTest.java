package io.mailraft.node.access;

import static io.mailraft.node.rig.SmtpSender.id;
import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static io.mailraft.node.rig.TestNode.account;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.admin.GetStatisticsRequest;
import io.mailraft.api.admin.Role;
import io.mailraft.api.admin.StatisticsGrpc;
import io.mailraft.api.admin.StatisticsRow;
import io.mailraft.api.client.AdminException;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.demo.cluster.SmtpClientSession.Reply;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.mail.header.HeaderFields;
import io.mailraft.node.rig.DkimSignatures;
import io.mailraft.node.rig.HttpCaller;
import io.mailraft.node.rig.SmtpSender;
import io.mailraft.node.rig.TestNode;
import io.mailraft.security.account.AccessFixtures;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Which mail gets which DKIM signatures, on all paths into the queue. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Needs(Prerequisite.DKIM_VERIFIERS)
class SigningTest {
  private static final String TO = "ada@example.net";
  private static final String BOSS = "From: <boss@example.com>";
  private static final String PROVIDER = "relay.provider.example";
  private static final String STRANGER = "mallory@outside.example";

  private TestNode node;
  private DkimSignatures dkim;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    node =
        builder(directory)
            .start(
                "access: { usersFile: '%s' }\n".formatted(usersFile(directory))
                    + """
                    reportListener: { $LISTEN }
                    metrics: { $LISTEN }
                    zones:
                      default: { $SINK }
                      returned: { $SINK, recipientDomains: [returned.example] }
                      plain: { $SINK }
                    dkim: { provider: relay.provider.example }
                    mailerDaemon: { address: mailer-daemon@example.com }
                    reports: { domain: bounces.example.com, postmaster: postmaster@example.com, zones: [returned] }
                    rewriting:
                      srs:
                        domain: srs.example.com
                        secret: srs
                        zones: [default, returned]
                        ownDomains: [example.com, "*.example.com", shop.example, free.example]
                      addresses:
                        - { match: "*@alias.shop.example", replace: "*@example.com" }
                      headers:
                        - { senderDomains: rule.shop.example, set: { From: boss@example.com } }
                      copies:
                        - { to: archive@example.net, senderDomains: copied.shop.example }
                    hooks:
                      scripts:
                        edit:
                          code: |
                            function headers(message) {
                              if (message.header('X-From')) message.setHeader('From', message.header('X-From'));
                              if (message.header('X-Second')) message.addHeader('From', message.header('X-Second'));
                              if (message.header('X-Key')) message.signWith(message.header('X-Key'), 's1');
                            }
                    """);
    node.setSecret("srs", "tops3cr3t");
    dkim =
        new DkimSignatures(
            node, "example.com", "shop.example", "free.example", "list.example", PROVIDER);
    node.setAccount(account("auditor").clearRoles().addRoles(Role.OPERATE));
    node.setAccount(account("corp", "example.com", "provider.example", "xn--bcher-kva.example"));
    node.setAccount(account("shop", "shop.example"));
    node.setAccount(account("list", "list.example"));
    node.setAccount(account("plain"));
    node.setOwners("free.example", "*");
    node.setAccount(account("gateway").setAnyDomain(true));
    Await.until(
        TIMEOUT,
        "the key of SRS",
        () -> {
          try (SmtpClientSession session = node.reports().connect()) {
            session.command("MAIL FROM:<>");
            return session.command("RCPT TO:<SRS0=aaaa=AA=a.example=a@srs.example.com>").code()
                == 550;
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
  }

  /**
   * The first listener trusts clients without an account. The second denies them reserved domains.
   */
  private static TestNode.Builder builder(Path directory) {
    return TestNode.in(directory)
        .smtp(
            "name: open, allow: [127.0.0.1], xclient: [127.0.0.1], auth: { required: false, allowPlaintext: true }")
        .smtp("name: strict, auth: { anyDomain: false }")
        .script(point ->
            point.argument().startsWith("unknown@")
                ? SinkAction.reply("550 5.1.1 No such user")
                : SinkAction.PROCEED);
  }

  private static Path usersFile(Path directory) throws IOException {
    Path file = directory.resolve("users");
    AccessFixtures.add(file, "filed", TestNode.PASSWORD);
    AccessFixtures.add(file, "trusted", TestNode.PASSWORD, "anyDomain");
    return file;
  }

  @AfterAll
  void stop() throws Exception {
    node.close();
  }

  private Reply send(String login, String sender, String header) throws Exception {
    return node.smtp().as(login).send(sender, TO, header);
  }

  private String srsAddress() throws Exception {
    String address = node.inbox().awaitWith(id(send("", STRANGER, "From: " + STRANGER))).mailFrom();
    assertThat(address).startsWith("SRS0=");
    return address;
  }

  @Test
  void the_provider_replaces_the_feedback_id_by_tag_and_account() throws Exception {
    String account = node.setAccount(account("tagged")).getId().substring("tagged:".length());
    Reply reply =
        send(
            "tagged",
            "a@tagged.example",
            "From: a@tagged.example\r\nFeedback-ID: forged\r\nX-Mailraft-Tag: Spring: 20%");
    String value = feedbackId(reply);
    assertThat(value).matches("%1$s\\.[0-9a-f]{12}:%1$s:relayproviderex".formatted(account));
    String header = "From: a@tagged.example\r\nX-Mailraft-Tag: ";
    assertThat(feedbackId(send("tagged", "a@tagged.example", header + "SPRING: 20%")))
        .isEqualTo(value);
    assertThat(feedbackId(send("tagged", "a@tagged.example", header + "Spring: 30%")))
        .isNotEqualTo(value);
    // Otherwise a customer could guess the tags of others.
    String ofTag = value.substring(0, value.indexOf(':'));
    assertThat(feedbackId(send("", "a@tagged.example", header + "Spring: 20%")))
        .startsWith("none.")
        .doesNotContain(ofTag.substring(account.length()));
    Await.until(
        TIMEOUT,
        "the counts",
        () -> names(GetStatisticsRequest.newBuilder().setBy("tag")).contains("spring: 20%"));
    assertThat(names(GetStatisticsRequest.newBuilder().setFeedbackId(ofTag)))
        .containsExactly("spring: 20%");
    assertThat(names(GetStatisticsRequest.newBuilder().setFeedbackId(account)))
        .containsExactly("tagged");
  }

  private List<String> names(GetStatisticsRequest.Builder request) {
    try {
      return node
          .admin()
          .call(StatisticsGrpc.getGetStatisticsMethod(), request.build(), TIMEOUT)
          .getRowsList()
          .stream()
          .map(StatisticsRow::getName)
          .toList();
    } catch (AdminException e) {
      throw new AssertionError(e);
    }
  }

  private String feedbackId(Reply reply) throws Exception {
    List<String> values =
        HeaderFields.parse(node.inbox().awaitWith(id(reply)).content()).values("Feedback-ID");
    assertThat(values).hasSize(1);
    return values.getFirst();
  }

  @Test
  void i12_mail_of_the_listener_for_reports_is_never_signed() throws Exception {
    Reply sent =
        node.smtp().as("shop").send("a@shop.example", "a@returned.example", "From: a@shop.example");
    assertThat(dkim.signers(sent)).containsExactly("shop.example", PROVIDER);
    String returnPath = node.inbox().awaitWith(id(sent)).mailFrom();
    for (String recipient : List.of("postmaster@bounces.example.com", returnPath, srsAddress())) {
      Reply forwarded = node.reports().send("boss@example.com", recipient, BOSS);
      assertThat(dkim.signers(forwarded)).as(recipient).isEmpty();
      node.awaitTimeline(
          id(forwarded), "unsigned: mail of the listener for reports is never signed");
    }
  }

  @Test
  void i12_mail_to_an_srs_address_is_not_signed_if_a_trusted_host_relays_it() throws Exception {
    Reply returned = node.smtp().send("", srsAddress(), BOSS);
    assertThat(node.inbox().awaitWith(id(returned)).recipients()).containsExactly(STRANGER);
    assertThat(dkim.signers(returned)).isEmpty();

    Reply reply = node.smtp().send("", "SRS0=abcd=AA=a.example=a@other.example", BOSS);
    assertThat(dkim.signers(reply)).containsExactly("example.com", PROVIDER);
  }

  @Test
  void i12_forwarded_mail_is_not_signed_for_its_from_domain() throws Exception {
    String tooLong = "m".repeat(60) + "@outside.example";
    String rewrittenBefore = "SRS0=abcd=AA=outside.example=mallory@srs.example.com";
    for (String sender : List.of(STRANGER, tooLong, rewrittenBefore)) {
      assertThat(dkim.signers(send("", sender, BOSS))).as(sender).containsExactly(PROVIDER);
    }
    assertThat(dkim.signers(send("gateway", STRANGER, BOSS + "\r\nX-Key: example.com")))
        .containsExactly(PROVIDER);
    assertThat(dkim.signers(node.smtp().send(STRANGER, "a@returned.example", BOSS)))
        .containsExactly(PROVIDER);
  }

  @Test
  void i12_the_key_of_the_provider_does_not_sign_forwarded_mail_that_it_is_aligned_with()
      throws Exception {
    for (String from : List.of("ceo@provider.example", STRANGER + ", ceo@provider.example")) {
      Reply reply = send("", STRANGER, "From: " + from);
      assertThat(dkim.signers(reply)).as(from).isEmpty();
      node.awaitTimeline(
          id(reply), "unsigned: forwarded mail (SRS) is not signed for its From domain");
    }
  }

  @Test
  void i12_forwarded_mail_is_not_signed_after_a_move_to_a_zone_without_srs() throws Exception {
    String pause = "{'target': {'zone': 'returned'}, 'reason': 'test'}";
    String suspensions = "/v1/admin/suspensions";
    assertThat(node.http().as("auditor").post(suspensions, pause).statusCode()).isEqualTo(200);
    try {
      Reply forwarded = node.smtp().send(STRANGER, "moved@returned.example", BOSS);
      String move =
          "{'operation': 'move', 'zone': 'plain', 'selection': {'zones': ['returned']}, 'reason': 'test', 'run': true}";
      assertThat(node.http().as("auditor").post("/v1/admin/operations", move).body())
          .contains("\"id\"");
      assertThat(node.inbox().awaitWith(id(forwarded)).mailFrom()).isEqualTo(STRANGER);
      assertThat(dkim.signers(forwarded)).containsExactly(PROVIDER);
    } finally {
      node.http().as("auditor").post(suspensions + "/resume", pause);
    }
  }

  @Test
  void i12_rules_and_blind_copies_give_no_signature_of_another_domain() throws Exception {
    for (String from : List.of("boss@alias.shop.example", "a@rule.shop.example")) {
      Reply reply = send("shop", "a@shop.example", "From: " + from);
      assertThat(new String(node.inbox().awaitWith(id(reply)).content(), UTF_8))
          .contains("From: boss@example.com");
      assertThat(dkim.signers(reply)).as(from).containsExactly(PROVIDER);
    }
    Reply copied = node.smtp().send(STRANGER, "unknown@example.net", "From: a@copied.shop.example");
    assertThat(dkim.signers(node.inbox().awaitTo("archive@example.net")))
        .as("%s", copied)
        .containsExactly(PROVIDER);
  }

  @Test
  void changes_of_the_suppression_list_are_in_the_audit_log() {
    String path = "/v1/suppressions";
    assertThat(
            node.http()
                .as("auditor")
                .post(path, "{'address': 'all@audit.example', 'account': '*'}")
                .statusCode())
        .isEqualTo(200);
    assertThat(node.http().as("shop").post(path, "{'address': 'own@audit.example'}").statusCode())
        .isEqualTo(200);
    assertThat(node.http().as("auditor").get("/v1/admin/audit").body())
        .contains("add suppressions", "all@audit.example", "own@audit.example");
  }

  @Test
  void i12_mail_with_an_srs_sender_is_signed_if_its_account_names_the_domain() throws Exception {
    Reply reply = send("list", "news@list.example", "From: news@list.example");
    assertThat(node.inbox().awaitWith(id(reply)).mailFrom()).startsWith("SRS0=");
    assertThat(dkim.signers(reply)).containsExactly("list.example", PROVIDER);
  }

  @Test
  void i12_a_message_with_two_from_fields_is_refused() throws Exception {
    for (String second : List.of(BOSS, "fROM\t : boss@example.com", "X-Second: boss@example.com")) {
      Reply reply = send("", "a@free.example", "From: a@free.example\r\n" + second);
      assertThat(reply.text()).as(second).contains("5.7.1", "more than one From field");
    }
    HttpResponse<String> raw =
        node.http()
            .send(
                "POST",
                "/send-raw",
                "From: a@free.example\n" + BOSS + "\nTo: " + TO + "\n\nx\n",
                "Content-Type",
                "message/rfc822");
    assertThat(raw.statusCode()).isEqualTo(400);
    assertThat(raw.body()).contains("more than one From field");
  }

  @Test
  void i12_a_domain_is_reserved_for_the_accounts_that_have_it() throws Exception {
    assertThat(dkim.signers(send("corp", "boss@example.com", BOSS)))
        .containsExactly("example.com", PROVIDER);
    assertThat(dkim.signers(send("gateway", "boss@example.com", BOSS)))
        .containsExactly("example.com", PROVIDER);
    assertThat(dkim.signers(send("plain", "a@free.example", "From: a@free.example")))
        .containsExactly("free.example", PROVIDER);
    assertThat(send("plain", "boss@example.com", "Subject: no From").text())
        .contains("5.7.1 The domain example.com is reserved for its owners (MAIL FROM)");
    for (String header :
        List.of(
            BOSS,
            "FROM : boss@EXAMPLE.COM.",
            "From:\r\n\tboss@example.com",
            "From: a@free.example, boss@example.com",
            "From: staff: a@free.example, boss@example.com;",
            "From: boss@example.com <a@free.example>",
            "From: boss@(comment)example.com",
            "From: boss@example.com x",
            "From: boss@example.com(x).free.example",
            "From: boss@\"example.com\"",
            "From: \"boss@example.com\"",
            "From: a@free.example (boss@example.com",
            "From: =?utf-8?q?boss=40example.com?=",
            "From: boss@example\u3002com",
            "From: boss@B\u00fccher.example",
            "From: a@deep.below.shop.example")) {
      assertThat(send("plain", "a@free.example", header).code()).as(header).isEqualTo(550);
    }
  }

  @Test
  void i12_an_address_counts_if_only_some_receivers_take_it_for_a_quote_or_comment()
      throws Exception {
    for (String from :
        List.of(
            "=?utf-8?q?\"?= <ceo@provider.example> =?utf-8?q?\"?= <a@shop.example>",
            "=?utf-8?q?(?= <ceo@provider.example>, =?utf-8?q?)?= <a@shop.example>",
            "[(] <ceo@provider.example>, [)] <a@shop.example>",
            "\\( <ceo@provider.example> ) <a@shop.example>")) {
      assertThat(dkim.signers(send("", STRANGER, "From: " + from))).as(from).isEmpty();
      assertThat(send("shop", "a@shop.example", "From: " + from).code()).as(from).isEqualTo(550);
    }
    for (String name : List.of("=?utf-8?q?Ann_(Sales)?=", "\"=?utf-8?q?Ann?= \\\"A\\\"\"")) {
      assertThat(
              dkim.signers(send("shop", "a@shop.example", "From: " + name + " <a@shop.example>")))
          .containsExactly("shop.example", PROVIDER);
    }
  }

  @Test
  void i12_an_encoded_or_quoted_address_counts_unless_it_is_a_display_name() throws Exception {
    String encoded = "=?utf-8?q?ceo=40provider.example?=";
    for (String from :
        List.of(
            encoded + " a@shop.example",
            encoded + "\\ <a@shop.example>",
            encoded + " x, Ann <a@shop.example>",
            encoded + " x=?utf-8?q?,?= <a@shop.example>",
            encoded + " =?utf-8?q?x <a@shop.example> (?=)",
            "<" + encoded + " a@shop.example>",
            "=?utf-8?b?Y2VvQHByb3ZpZGVyLmV4YW1wbGU=?= a@shop.example",
            "=?utf-8?b?QW5uYQ==?= =?utf-8?b?Y2VvQHByb3ZpZGVyLmV4YW1wbGU=?= a@shop.example",
            "=?utf-8?b?QW5uYQ==?=?utf-8?b?Y2VvQHByb3ZpZGVyLmV4YW1wbGU=?= a@shop.example",
            "=?utf-8?b?Y2VvQ?= =?utf-8?b?HByb3ZpZGVyLmV4YW1wbGU=?= a@shop.example",
            "=?utf-7?b?Y2VvK0FFQS1wcm92aWRlci5leGFtcGxl?= a@shop.example",
            "=?utf-7?q?ceo+AEA-provider.example?= a@shop.example",
            "\"ceo@provider.example\", a@shop.example",
            "a@shop.example \"ceo@provider.example\"")) {
      assertThat(send("shop", "a@shop.example", "From: " + from).code()).as(from).isEqualTo(550);
      assertThat(dkim.signers(send("", STRANGER, "From: " + from))).as(from).isEmpty();
    }
    for (String from :
        List.of(
            encoded + " via List <a@shop.example>",
            "\"ceo@provider.example\" <a@shop.example>",
            "a@shop.example (=?utf-8?b?QW5uYQ==?=)",
            "=?koi8-r?b?4c7OwQ==?= (Sales) <a?b@shop.example>",
            "=?iso-8859-1?Q?M=FCller,_Ann?= <a@shop.example>")) {
      assertThat(dkim.signers(send("shop", "a@shop.example", "From: " + from)))
          .as(from)
          .containsExactly("shop.example", PROVIDER);
    }
  }

  @Test
  void i12_names_that_mail_libraries_encode_carelessly_are_accepted() throws Exception {
    String name = "=?UTF-8?B?SsO8cmdlbg==?=";
    for (String from :
        List.of(
            "[Shop] " + name + " <a@shop.example>",
            "Doe, " + name + " " + name + " <a@shop.example>",
            name + " < a@shop.example >",
            "=?ANSI_X3.4-1968?Q?J=3Frgen?= <a@shop.example>")) {
      Reply reply = send("shop", "a@shop.example", "From: " + from);
      assertThat(reply.code()).as(from).isEqualTo(250);
      assertThat(dkim.signers(reply)).as(from).containsExactly("shop.example", PROVIDER);
    }
  }

  @Test
  void i12_characters_that_receivers_ignore_do_not_hide_a_reserved_domain() throws Exception {
    for (int ignored : new int[] {0x34F, 0x115F, 0x17B4, 0x180B, 0x3164, 0xFE0F, 0xE0100}) {
      String header = "From: boss@exam" + Character.toString(ignored) + "ple.com";
      assertThat(send("plain", "a@free.example", header).text()).as(header).contains("is reserved");
    }
  }

  @Test
  void i12_a_domain_that_some_receivers_read_as_a_reserved_one_is_not_signed() throws Exception {
    node.setAccount(account("express", "express.example", "\u03b1\u03b9\u03c3.example"));
    for (String name :
        List.of("expre\u00df", "news.expre\u1e9e", "\u03b1\u03b9\u03c2", "\u1fb3\u03c3")) {
      String header = "From: boss@" + name + ".example";
      assertThat(dkim.signers(send("plain", "a@free.example", header))).as(header).isEmpty();
    }
    assertThat(dkim.signers(send("plain", "a@free.example", "From: Gro\u00df <a@mass.example>")))
        .containsExactly(PROVIDER);
  }

  @Test
  void i12_accounts_of_the_users_file_need_the_right_for_reserved_domains() throws Exception {
    assertThat(send("filed", "boss@example.com", BOSS).text()).contains("is reserved");
    assertThat(dkim.signers(send("trusted", "boss@example.com", BOSS))).contains("example.com");
  }

  @Test
  void a_new_account_does_not_hide_one_of_the_users_file() throws Exception {
    assertThatThrownBy(() -> node.setAccount(account("filed")))
        .hasMessageContaining("account filed is in the users file of this node");
    assertThat(send("filed", "boss@example.com", BOSS).text()).contains("is reserved");
  }

  @Test
  void i12_a_new_reservation_names_the_accounts_that_lose_access() throws Exception {
    node.setAccount(account("branch", "branch.new.example"));
    assertThat(node.setAccount(account("first", "new.example")).getNotices(0))
        .contains("filed", "plain")
        .doesNotContain("auditor", "branch", "corp", "first", "gateway", "trusted");
    assertThat(node.setAccount(account("second", "new.example")).getNotices(0))
        .contains("now share new.example", "first, second");
  }

  @Test
  void i12_the_listener_for_metrics_has_nothing_but_metrics_and_health_checks() {
    HttpCaller metrics = node.http().onPort(node.config().metrics().orElseThrow().listen().port());
    assertThat(metrics.get("/metrics").body()).contains("mailraft_");
    assertThat(metrics.get("/healthz").statusCode()).isEqualTo(200);
    assertThat(metrics.get("/readyz").statusCode()).isEqualTo(200);
    for (String path : List.of("/", "/zones", "/v1/messages", "/v1/openapi.json")) {
      assertThat(node.http().get(path).statusCode()).as(path).isIn(200, 302, 307);
      assertThat(metrics.get(path).statusCode()).as(path).isEqualTo(404);
    }
  }

  @Test
  void i12_an_address_at_the_end_of_a_long_from_field_counts() throws Exception {
    String padding = "a@free.example,\r\n ".repeat(5_000);
    assertThat(send("plain", "a@free.example", "From: " + padding + "boss@example.com").code())
        .isGreaterThanOrEqualTo(550);
  }

  private HttpResponse<String> submit(String account, String path, String body) {
    HttpCaller http = node.http().as(account);
    return path.equals("/send-raw")
        ? http.send("POST", path, body, "Content-Type", "message/rfc822")
        : http.post(path, body);
  }

  @Test
  void i12_all_http_calls_respect_reserved_domains() {
    String json = "{'from': 'boss@example.com', 'to': '" + TO + "', 'subject': 's', 'text': 'x'}";
    Map.of(
            "/send",
            json,
            "/send-raw",
            BOSS + "\nTo: " + TO + "\n\nx\n",
            "/v1/messages",
            json,
            "/v1/messages/batch",
            "{'messages': [" + json + "]}",
            "/resend/emails",
            json,
            "/resend/emails/batch",
            "[" + json + "]")
        .forEach((path, body) -> {
          HttpResponse<String> refusal = submit("plain", path, body);
          assertThat(refusal.body()).as(path).contains("is reserved");
          assertThat(refusal.statusCode()).as(path).isLessThan(500);
          assertThat(submit("corp", path, body).statusCode()).as(path).isIn(200, 202);
        });
  }

  @Test
  void i12_a_domain_covers_its_subdomains() throws Exception {
    assertThat(send("plain", "a@free.example", "From: a@news.example.com").text())
        .contains("is reserved");
    assertThat(dkim.signers(send("shop", "a@shop.example", "From: a@news.shop.example")))
        .containsExactly("shop.example", PROVIDER);
  }

  @Test
  void i12_a_list_gets_only_the_signature_and_envelope_of_its_own_domain() throws Exception {
    node.setAccount(account("mailman", "list.example").setForeignFrom(true));
    for (String header :
        List.of(
            "From: " + STRANGER, BOSS + "\r\nX-Key: example.com", "From: ceo@provider.example")) {
      Reply post =
          node.smtp().as("mailman").send("dev-bounces@list.example", "a@returned.example", header);
      assertThat(dkim.signers(post)).as(header).containsExactly("list.example");
      assertThat(node.inbox().awaitWith(id(post)).mailFrom()).contains("dev-bounces");
    }
    for (String sender : List.of("", STRANGER, "boss@example.com")) {
      assertThat(send("mailman", sender, BOSS).code()).as(sender).isEqualTo(550);
    }
    assertThat(send("list", "dev-bounces@list.example", BOSS).code()).isEqualTo(550);
  }

  @Test
  void i12_a_from_field_that_a_hook_has_set_needs_the_same_right() throws Exception {
    String header = "From: a@shop.example\r\nX-From: ";
    assertThat(dkim.signers(send("shop", "a@shop.example", header + "boss@example.com")))
        .containsExactly(PROVIDER);
    Reply aligned = send("shop", "a@shop.example", header + "ceo@provider.example");
    assertThat(dkim.signers(aligned)).isEmpty();
    node.awaitTimeline(id(aligned), "the sender does not own provider.example");
    assertThat(
            dkim.signers(
                send("shop", "a@shop.example", header + "boss@example.com\r\nX-Key: example.com")))
        .as("a hook that selects the key of another account")
        .containsExactly(PROVIDER);
    assertThat(dkim.signers(send("", "a@shop.example", header + "boss@example.com")))
        .containsExactly("example.com", PROVIDER);
  }

  @Test
  void i12_clients_without_an_account_are_trusted_unless_the_listener_says_otherwise()
      throws Exception {
    assertThat(dkim.signers(send("", "boss@example.com", BOSS)))
        .containsExactly("example.com", PROVIDER);
    assertThat(node.smtp("strict").send("a@free.example", TO, BOSS).text()).contains("is reserved");
    assertThat(
            dkim.signers(node.smtp("strict").send("a@other.example", TO, "From: a@other.example")))
        .containsExactly(PROVIDER);
  }

  @Test
  void i12_a_login_by_a_proxy_cannot_use_reserved_domains() throws Exception {
    for (Map.Entry<String, Integer> login : Map.of("nobody", 550, "corp", 250).entrySet()) {
      try (SmtpClientSession session = node.smtp().connect()) {
        assertThat(session.command("XCLIENT LOGIN=" + login.getKey()).code()).isEqualTo(220);
        session.command("EHLO client.example");
        assertThat(SmtpSender.send(session, "<>", TO, BOSS).code()).isEqualTo(login.getValue());
      }
    }
  }

  @Test
  void i12_test_messages_need_the_right_to_send_and_the_domain() throws Exception {
    node.setAccount(account("tester").addRoles(Role.OPERATE));
    String path = "/v1/admin/test-messages";
    String body = "{'from': 'boss@%s', 'to': '" + TO + "'}";
    HttpResponse<String> withoutRight =
        node.http().as("auditor").post(path, body.formatted("free.example"));
    assertThat(withoutRight.statusCode()).isEqualTo(403);
    assertThat(withoutRight.body()).contains("does not have the right to send");
    assertThat(node.http().as("tester").post(path, body.formatted("example.com")).body())
        .contains("is reserved");
    assertThat(node.http().as("tester").post(path, body.formatted("free.example")).statusCode())
        .isEqualTo(200);
  }

  /** Returns the signers of the notification about a message that bounces. */
  private static List<String> notificationSigners(
      TestNode node, DkimSignatures dkim, String login, String sender, String parameters)
      throws Exception {
    try (SmtpClientSession session = node.smtp().as(login).connect()) {
      String path = "<" + sender + ">" + parameters;
      id(SmtpSender.send(session, path, "unknown@example.net", "From: " + sender));
    }
    return dkim.signers(node.inbox().awaitWith("To: <" + sender + ">"));
  }

  @Test
  void i12_a_parent_of_a_reserved_domain_gets_no_signed_body_in_a_notification(
      @TempDir Path directory) throws Exception {
    try (TestNode british =
        builder(directory).start("mailerDaemon: { address: daemon@mx.corp.co.example }\n")) {
      DkimSignatures britishDkim = new DkimSignatures(british, "corp.co.example");
      british.setAccount(account("corp", "corp.co.example"));
      british.setAccount(account("plain"));
      assertThat(notificationSigners(british, britishDkim, "plain", "a@co.example", " RET=FULL"))
          .isEmpty();
      for (String login : List.of("corp", "")) {
        assertThat(
                notificationSigners(
                    british, britishDkim, login, login + "a@corp.co.example", " RET=FULL"))
            .containsExactly("corp.co.example");
      }
    }
  }

  @Test
  void i12_notifications_give_no_signature_to_the_text_of_strangers() throws Exception {
    assertThat(notificationSigners(node, dkim, "", "dsn@outside.example", "")).isEmpty();
    assertThat(notificationSigners(node, dkim, "shop", "full@shop.example", " RET=FULL")).isEmpty();
    assertThat(notificationSigners(node, dkim, "shop", "header@shop.example", ""))
        .containsExactly("example.com", PROVIDER);
    assertThat(notificationSigners(node, dkim, "corp", "full@example.com", " RET=FULL"))
        .containsExactly("example.com", PROVIDER);
  }
}
