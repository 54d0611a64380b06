package io.mailraft.node.feedback;

import static io.mailraft.node.rig.Inbox.text;
import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static io.mailraft.node.rig.TestNode.account;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.admin.Role;
import io.mailraft.demo.FreePorts;
import io.mailraft.demo.SmtpSink.Received;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.node.rig.DkimSignatures;
import io.mailraft.node.rig.Forms;
import io.mailraft.node.rig.SmtpSender;
import io.mailraft.node.rig.TestNode;
import jakarta.mail.Multipart;
import jakarta.mail.internet.MimeMessage;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.security.cert.CertificateFactory;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** One-click unsubscribe, and the entries of the suppression list that it adds. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Needs({Prerequisite.OPENSSL, Prerequisite.DKIM_VERIFIERS})
class UnsubscribeTest {
  private static final Pattern LINK =
      Pattern.compile("(?m)^List-Unsubscribe: <https://unsubscribe.example.com(/u/[\\w-]+)>$");
  private static final Pattern PATH =
      Pattern.compile("https://unsubscribe.example.com(/u/[\\w-]+)");
  private static final String MAILGUN = "/v3/example.com/messages";
  private static final Pattern ID = Pattern.compile("\"id\":\"(\\w+)\"");
  private static final Pattern EVENT = Pattern.compile("\"type\":\"unsubscribed\"");
  private static final Pattern STYLE = Pattern.compile("(?s)<style>(.+)</style>");
  private static final String FORM = "application/x-www-form-urlencoded";
  private static final String ONE_CLICK = "List-Unsubscribe=One-Click";

  private HttpClient client;
  private TestNode node;
  private DkimSignatures dkim;
  private int port;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    port = FreePorts.free(1).getFirst();
    client = HttpClient.newBuilder().sslContext(createCertificate(directory)).build();
    node =
        TestNode.in(directory)
            .start(
                """
                unsubscribeListener:
                  listen: "127.0.0.1:%1$d"
                  tls: { certificate: %2$s/certificate.pem, key: %2$s/key.pem }
                unsubscribe: { url: "https://unsubscribe.example.com/u/" }
                """
                    .formatted(port, directory));
    dkim = new DkimSignatures(node, "example.com");
    node.setOwners("example.com", "*");
    node.setAccount(account("auditor").clearRoles().addRoles(Role.OPERATE));
    node.setAccount(account("shop"));
    node.setAccount(account("other"));
  }

  /** Writes the certificate and the key of the listener, and returns a context that trusts it. */
  private static SSLContext createCertificate(Path directory) throws Exception {
    String command =
        "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -keyout key.pem -out certificate.pem";
    assertThat(
            new ProcessBuilder(command.split(" ", -1))
                .directory(directory.toFile())
                .start()
                .waitFor())
        .isZero();
    KeyStore trusted = KeyStore.getInstance("PKCS12");
    trusted.load(null, null);
    try (InputStream in = Files.newInputStream(directory.resolve("certificate.pem"))) {
      trusted.setCertificateEntry(
          "listener", CertificateFactory.getInstance("X.509").generateCertificate(in));
    }
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(trusted);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);
    return context;
  }

  @AfterAll
  void stop() throws IOException {
    client.close();
    node.close();
  }

  /** Sends a message, and returns its id. The list can be empty. */
  private String send(String account, String list, String to) {
    String field = list.isEmpty() ? "" : ", 'unsubscribeList': '" + list + "'";
    return id(
        node.http()
            .as(account)
            .post(
                "/v1/messages",
                "{'from': 'news@example.com', 'to': '%s', 'text': 'Hello'%s}"
                    .formatted(to, field)));
  }

  private static String id(HttpResponse<String> response) {
    Matcher id = ID.matcher(response.body());
    assertThat(id.find()).as(response.body()).isTrue();
    return id.group(1);
  }

  private static String link(Received message) {
    Matcher link = LINK.matcher(text(message));
    assertThat(link.find()).as(text(message)).isTrue();
    return link.group(1);
  }

  private CompletableFuture<HttpResponse<String>> request(
      String method, String path, String type, String body) {
    return client.sendAsync(
        HttpRequest.newBuilder(URI.create("https://localhost:" + port + path))
            .header("Content-Type", type)
            .method(method, BodyPublishers.ofString(body))
            .build(),
        BodyHandlers.ofString());
  }

  private int status(String method, String path, String body) {
    return request(method, path, FORM, body).join().statusCode();
  }

  private void unsubscribe(String account, String recipient) throws Exception {
    assertThat(
            status(
                "POST", link(node.inbox().awaitWith(send(account, "news", recipient))), ONE_CLICK))
        .isEqualTo(200);
  }

  private HttpResponse<String> postCsv(String account, String path, String csv) {
    return node.http().as(account).send("POST", path, csv, "Content-Type", "text/csv");
  }

  private String events(String id) {
    return node.http().as("auditor").get("/v1/messages/" + id + "/events").body();
  }

  private void awaitSuppressed(String id) throws Exception {
    Await.until(
        TIMEOUT, "a suppressed delivery", () -> events(id).contains("\"type\":\"suppressed\""));
  }

  @Test
  void each_recipient_gets_its_own_link_within_a_valid_signature() throws Exception {
    send("shop", "news", "one@example.net, two@example.net");
    List<Received> copies =
        List.of(node.inbox().awaitTo("one@example.net"), node.inbox().awaitTo("two@example.net"));
    assertThat(link(copies.getFirst())).isNotEqualTo(link(copies.getLast()));
    for (Received copy : copies) {
      assertThat(copy.recipients()).hasSize(1);
      assertThat(dkim.signers(copy)).containsExactly("example.com");
      assertThat(text(copy)).contains("\r\nList-Unsubscribe-Post: " + ONE_CLICK + "\r\n");
      assertThat(text(copy).replaceAll("\\s", ""))
          .containsPattern("(?i);h=[^;]*list-unsubscribe:[^;]*list-unsubscribe-post");
    }
  }

  @Test
  void many_clicks_give_one_event_and_stop_only_this_list_of_this_account() throws Exception {
    String id = send("shop", "News", "ada@example.net");
    String link = link(node.inbox().awaitWith(id));
    assertThat(request("GET", link, FORM, "").join().body())
        .contains(
            "<form method=\"post\">",
            "<b>ada@example.net</b> from the list <b>news</b> of <b>example.com</b>");
    assertThat(node.http().as("shop").get("/v1/suppressions/ada@example.net").statusCode())
        .isEqualTo(404);

    List<CompletableFuture<HttpResponse<String>>> clicks =
        Stream.generate(() -> request("POST", link, FORM, ONE_CLICK)).limit(30).toList();
    assertThat(clicks).allSatisfy(click -> assertThat(click.join().statusCode()).isEqualTo(200));
    assertThat(status("POST", link, ONE_CLICK)).isEqualTo(200);
    assertThat(events(id))
        .containsOnlyOnce("\"type\":\"unsubscribed\"")
        .contains("\"list\":\"news\"");
    assertThat(node.http().as("shop").get("/v1/suppressions/ada@example.net").body())
        .contains("\"account\":\"shop\",\"list\":\"news\",\"reason\":\"unsubscribed\"");
    assertThat(node.http().as("shop").get("/suppressionlist").body()).doesNotContain("ada@");
    assertThat(node.http().as("other").get("/v1/suppressions").body()).doesNotContain("ada@");

    awaitSuppressed(send("shop", "news", "ada@example.net"));
    assertThat(text(node.inbox().awaitWith(send("shop", "", "ada@example.net"))))
        .doesNotContain("List-Unsubscribe");
    node.inbox().awaitWith(send("shop", "offers", "ada@example.net"));
    node.inbox().awaitWith(send("other", "news", "ada@example.net"));

    assertThat(node.http().as("shop").delete("/v1/suppressions/ada@example.net").statusCode())
        .isEqualTo(404);
    assertThat(
            node.http()
                .as("shop")
                .delete("/v1/suppressions/ada@example.net?list=news")
                .statusCode())
        .isEqualTo(200);
    node.inbox().awaitWith(send("shop", "news", "ada@example.net"));
    assertThat(status("POST", link, ONE_CLICK)).isEqualTo(200);
    assertThat(EVENT.matcher(events(id)).results()).hasSize(2);
  }

  @Test
  void the_page_escapes_the_address_and_allows_only_its_own_style() throws Exception {
    HttpResponse<String> page =
        request(
                "GET",
                link(node.inbox().awaitWith(send("shop", "news", "a&b@example.net"))),
                FORM,
                "")
            .join();
    assertThat(page.body()).contains("a&amp;b@example.net");
    Matcher style = STYLE.matcher(page.body());
    assertThat(style.find()).isTrue();
    byte[] hash =
        MessageDigest.getInstance("SHA-256")
            .digest(style.group(1).getBytes(StandardCharsets.UTF_8));
    assertThat(page.headers().firstValue("Content-Security-Policy").orElseThrow())
        .contains("style-src 'sha256-" + Base64.getEncoder().encodeToString(hash) + "';");
  }

  /** Waits until a message and its notifications have ended, and returns its events. */
  private String eventsAtEnd(String id) throws Exception {
    Await.until(
        TIMEOUT,
        "the end of " + id,
        () -> node.http().as("auditor").get("/v1/messages/" + id).body().contains("\"ended\""));
    return events(id);
  }

  @Test
  void suppressed_mail_is_no_bounce_and_an_unsubscription_causes_no_notification()
      throws Exception {
    node.setAccount(account("counted"));
    unsubscribe("counted", "left@example.net");
    assertThat(eventsAtEnd(send("counted", "news", "left@example.net")))
        .contains("\"type\":\"suppressed\"", "reason: unsubscribed")
        .doesNotContain("bounced", "notified", "remove", "DELETE");
    assertThat(
            node.http()
                .as("counted")
                .post("/v1/suppressions", "{'address': 'typo@example.net'}")
                .statusCode())
        .isEqualTo(200);
    assertThat(eventsAtEnd(send("counted", "", "typo@example.net")))
        .contains("\"type\":\"suppressed\"", "\"type\":\"notified\"");

    Await.until(
        TIMEOUT,
        "the counts",
        () -> node.http().as("counted").get("/v1/statistics").body().contains("\"suppressed\":2"));
    assertThat(node.http().as("counted").get("/v1/statistics").body())
        .contains("\"delivered\":1,", "\"bounced\":0,");
    assertThat(
            ID.matcher(node.http().as("counted").get("/v1/messages?state=suppressed").body())
                .results())
        .hasSize(2);
  }

  private String sendWith(String header, String to) throws Exception {
    return SmtpSender.id(
        node.smtp().as("shop").send("news@example.com", to, "From: news@example.com\r\n" + header));
  }

  @Test
  void a_complaint_about_a_list_stops_the_lists_of_the_account_and_no_other_mail()
      throws Exception {
    String to = "angry@example.net";
    String id = sendWith("List-Id: <weekly.example.com>", to);
    node.inbox().awaitWith(id);
    assertThat(
            node.http()
                .as("shop")
                .post("/v1/messages/" + id + "/complaint", "{'recipient': '" + to + "'}")
                .statusCode())
        .isEqualTo(200);

    assertThat(eventsAtEnd(send("shop", "offers", to)))
        .contains("\"type\":\"suppressed\"", "for all lists")
        .doesNotContain("notified");
    awaitSuppressed(sendWith("List-Id: <daily.example.com>", to));
    awaitSuppressed(sendWith("List-Unsubscribe: <https://example.com/own>", to));
    node.inbox().awaitWith(send("shop", "", to));
    node.inbox().awaitWith(send("other", "offers", to));
    assertThat(node.http().as("shop").delete("/v1/suppressions/" + to + "?list=*").statusCode())
        .isEqualTo(200);
    node.inbox().awaitWith(send("shop", "offers", to));
  }

  @Test
  void smtp_names_the_list_in_a_header_and_an_own_link_is_left_alone() throws Exception {
    String header = "From: news@example.com\r\nX-Mailraft-Unsubscribe-List: news";
    String own = header + "\r\nList-Unsubscribe: <https://example.com/own>";
    assertThat(
            text(
                node.inbox()
                    .awaitWith(
                        SmtpSender.id(
                            node.smtp()
                                .as("shop")
                                .send("news@example.com", "bob@example.net", own)))))
        .containsOnlyOnce("\nList-Unsubscribe")
        .contains("example.com/own");

    Received message =
        node.inbox()
            .awaitWith(
                SmtpSender.id(
                    node.smtp().as("shop").send("news@example.com", "bob@example.net", header)));
    assertThat(text(message)).doesNotContain("X-Mailraft");
    String multipart =
        "--b\r\nContent-Disposition: form-data; name=\"List-Unsubscribe\"\r\n\r\nOne-Click\r\n--b--\r\n";
    assertThat(
            request("POST", link(message), "multipart/form-data; boundary=b", multipart)
                .join()
                .statusCode())
        .isEqualTo(200);
    awaitSuppressed(
        SmtpSender.id(node.smtp().as("shop").send("news@example.com", "bob@example.net", own)));
  }

  private String sendByMailgun(Forms form, String path) {
    HttpResponse<String> response =
        form.with("from", "news@example.com").post(node.http().as("shop"), MAILGUN + path);
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    return response.body().strip().replaceAll(".*<(.*)>.*", "$1");
  }

  /** Returns the id in the queue for a Message-ID. */
  private String queued(String messageId) {
    return id(node.http().as("shop").get("/v1/messages?messageId=" + messageId));
  }

  /** Returns the paths of the links in the decoded texts of a message. */
  private static List<String> linksInTexts(Received message) throws Exception {
    MimeMessage mail = new MimeMessage(null, new ByteArrayInputStream(message.content()));
    Object content = mail.getContent();
    String texts =
        content instanceof Multipart parts
            ? parts.getBodyPart(0).getContent() + " " + parts.getBodyPart(1).getContent()
            : content.toString();
    assertThat(texts).doesNotContain("unsubscribe_url");
    return PATH.matcher(texts).results().map(found -> found.group(1)).toList();
  }

  private static Forms newsletter(String to) {
    return Forms.of("to", to, "o:tag", "shop", "recipient-variables", "{}")
        .with("text", "Leave: %unsubscribe_url%", "html", "<a href=\"%unsubscribe_url%\">ü</a>")
        .with("h:List-Unsubscribe-Post", ONE_CLICK, "h:List-Unsubscribe", "%unsubscribe_url%");
  }

  @Test
  void placeholders_of_mailgun_become_links_that_stop_newsletters_and_no_other_mail()
      throws Exception {
    String id = queued(sendByMailgun(newsletter("mia@example.net"), ""));
    Received mail = node.inbox().awaitTo("mia@example.net");
    assertThat(linksInTexts(mail)).containsExactly(link(mail), link(mail));
    assertThat(text(mail)).containsOnlyOnce("\nList-Unsubscribe:").containsOnlyOnce(ONE_CLICK);
    assertThat(dkim.signers(mail)).containsExactly("example.com");

    assertThat(request("POST", link(mail), FORM, ONE_CLICK).join().body())
        .contains("<b>mia@example.net</b> from all lists");
    assertThat(events(id)).contains("\"list\":\"*\"");
    awaitSuppressed(queued(sendByMailgun(newsletter("mia@example.net"), "")));
    node.inbox().awaitWith(sendByMailgun(Forms.of("to", "mia@example.net", "o:tag", "shop"), ""));
  }

  @Test
  void a_complaint_about_a_newsletter_with_placeholders_stops_no_other_mail() throws Exception {
    String to = "cross@example.net";
    String id = queued(sendByMailgun(newsletter(to), ""));
    node.inbox().awaitTo(to);
    assertThat(
            node.http()
                .as("shop")
                .post("/v1/messages/" + id + "/complaint", "{'recipient': '" + to + "'}")
                .statusCode())
        .isEqualTo(200);

    awaitSuppressed(queued(sendByMailgun(newsletter(to), "")));
    node.inbox().awaitWith(sendByMailgun(Forms.of("to", to, "o:tag", "shop"), ""));
  }

  @Test
  void each_recipient_of_a_mime_message_gets_own_links_for_the_tag_and_for_all_lists()
      throws Exception {
    byte[] text = "%tag_unsubscribe_url% %unsubscribe_url%".getBytes(StandardCharsets.UTF_8);
    String mime =
        """
        From: news@example.com
        List-Unsubscribe: <https://example.com/own>,
         <%tag_unsubscribe_email%>
        Content-Transfer-Encoding: base64

        """
            + Base64.getEncoder().encodeToString(text);
    String id =
        queued(
            sendByMailgun(
                Forms.of("to", "tim@example.net, tom@example.net", "o:tag", "Weekly")
                    .file("message", "m", "text/plain", mime.getBytes(StandardCharsets.UTF_8)),
                ".mime"));

    for (String to : List.of("tim@example.net", "tom@example.net")) {
      Received mail = node.inbox().awaitTo(to);
      assertThat(text(mail)).contains("\nList-Unsubscribe: <https://example.com/own>\r\n");
      assertThat(dkim.signers(mail)).containsExactly("example.com");
      List<String> links = linksInTexts(mail);
      assertThat(request("GET", links.getFirst(), FORM, "").join().body())
          .contains(to + "</b> from the list <b>weekly</b>");
      assertThat(request("POST", links.getLast(), FORM, ONE_CLICK).join().body())
          .contains(to + "</b> from all lists");
    }
    assertThat(events(id)).contains("\"list\":\"*\"").doesNotContain("\"list\":\"weekly\"");
  }

  @Test
  void smtp_has_placeholders_only_in_mail_for_mailgun_or_for_a_list() throws Exception {
    SmtpSender smtp = node.smtp().as("shop");
    String mail = "From: news@example.com\r\n%s\r\n\r\n%%unsubscribe_url%%\r\n";
    for (String field :
        List.of(
            "X-Mailgun-Track: no",
            "X-Mailraft-Unsubscribe-List: news",
            "List-Unsubscribe: <mailto:own@example.com>, <%unsubscribe_url%>")) {
      Received received =
          node.inbox()
              .awaitWith(
                  smtp.submit("news@example.com", "", "sam@example.net", mail.formatted(field)));
      assertThat(linksInTexts(received)).hasSize(1);
      assertThat(text(received)).containsPattern(LINK).containsOnlyOnce(ONE_CLICK);
    }
    for (String field : List.of("Subject: Other", "X-Mailgun-Sid: forwarded")) {
      String id = smtp.submit("news@example.com", "", "sam@example.net", mail.formatted(field));
      assertThat(text(node.inbox().awaitWith(id))).contains("%unsubscribe_url%");
    }
  }

  @Test
  void an_unsubscription_from_a_tag_stops_all_mail_with_this_tag_for_mailgun() throws Exception {
    String to = "tag@example.net";
    String tag = "Grüße im Mai";
    sendByMailgun(Forms.of("to", to, "o:tag", tag, "text", "%tag_unsubscribe_url%"), "");
    assertThat(status("POST", link(node.inbox().awaitTo(to)), ONE_CLICK)).isEqualTo(200);
    assertThat(node.http().as("shop").get("/v1/suppressions/" + to).body())
        .contains("\"list\":\"tag-4ef03ce206f5893a\"");

    awaitSuppressed(queued(sendByMailgun(Forms.of("to", to, "o:tag", "a", "o:tag", tag), "")));
    awaitSuppressed(sendWith("X-Mailgun-Tag: GRÜßE im Mai", to));
    node.inbox().awaitWith(sendWith("X-Mailraft-Tag: " + tag, to));
    node.inbox().awaitWith(sendByMailgun(newsletter(to), ""));
  }

  @Test
  void the_number_of_placeholders_is_limited() {
    Forms form = Forms.of("from", "news@example.com", "to", "many@example.net");
    assertThat(
            form.with("text", "%unsubscribe_url%".repeat(101))
                .post(node.http().as("shop"), MAILGUN)
                .body())
        .contains("more than 100 placeholders");
  }

  @Test
  void the_template_of_a_batch_names_the_list() throws Exception {
    node.http()
        .as("shop")
        .post(
            "/v1/messages/batch",
            "{'template': {'from': 'news@example.com', 'text': 'Hello', 'unsubscribeList': 'news'}, 'messages': [{'to': 'batch@example.net'}]}");
    assertThat(text(node.inbox().awaitTo("batch@example.net"))).containsPattern(LINK);
  }

  @Test
  void the_listener_serves_nothing_else_and_invalid_requests_change_nothing() throws Exception {
    String link = link(node.inbox().awaitWith(send("shop", "news", "eve@example.net")));
    for (String path :
        List.of("/", "/metrics", "/healthz", "/v1/suppressions", "/console/", link + "AAAA")) {
      assertThat(status("GET", path, "")).as(path).isEqualTo(404);
      assertThat(status("POST", path, ONE_CLICK)).as(path).isEqualTo(404);
    }
    assertThat(status("POST", link, "")).isEqualTo(400);
    assertThat(status("POST", link, ONE_CLICK + "&a=" + "b".repeat(5_000))).isEqualTo(413);
    assertThat(status("DELETE", link, "")).isEqualTo(405);
    assertThat(node.http().as("shop").get("/v1/suppressions/eve@example.net").statusCode())
        .isEqualTo(404);
  }

  @Test
  void an_account_that_must_keep_complaints_cannot_change_them_by_any_call() throws Exception {
    node.setAccount(account("kept").setKeepComplaints(true));
    unsubscribe("kept", "kim@example.net");
    assertThat(
            node.http()
                .as("auditor")
                .post(
                    "/v1/suppressions",
                    "{'address': 'kim@example.net', 'account': 'kept', 'reason': 'complaint'}")
                .statusCode())
        .isEqualTo(200);
    String before = node.http().as("kept").get("/v1/suppressions.csv").body();
    assertThat(before).contains(",kept,complaint,", ",kept,unsubscribed,", ",news\n");
    String events = "/v3/example.com/events?event=unsubscribed";
    Await.until(
        TIMEOUT,
        "the event of Mailgun",
        () -> node.http().as("kept").get(events).body().contains("kim@example.net"));

    assertThat(
            List.of(
                node.http().as("kept").delete("/v1/suppressions/kim@example.net"),
                node.http().as("kept").delete("/v1/suppressions/KIM@example.net?list=NEWS"),
                node.http().as("kept").delete("/suppressionlist?id=kim@example.net"),
                node.http().as("kept").delete("/v3/example.com/complaints/kim@example.net"),
                node.http().as("kept").delete("/v3/example.com/unsubscribes/kim@example.net"),
                node.http().as("kept").post("/suppressionlist", "{'address': 'kim@example.net'}"),
                node.http()
                    .as("kept")
                    .post(
                        "/v1/suppressions",
                        "{'address': 'kim@example.net', 'list': 'news', 'until': '2020-01-01'}")))
        .allSatisfy(
            response -> assertThat(response.statusCode()).as(response.body()).isEqualTo(403));
    for (String path : List.of("/v1/suppressions.csv", "/v1/suppressions/remove")) {
      assertThat(postCsv("kept", path, before).body()).contains("\"skipped\":2");
    }
    assertThat(node.http().as("kept").get("/v1/suppressions.csv").body()).isEqualTo(before);

    assertThat(postCsv("kept", "/v1/suppressions.csv", "own@example.net").body())
        .contains("\"added\":1");
    assertThat(node.http().as("kept").delete("/v1/suppressions/own@example.net").statusCode())
        .isEqualTo(200);
    assertThat(postCsv("auditor", "/v1/suppressions/remove", before).body())
        .contains("\"removed\":2");
  }

  @Test
  void a_later_account_with_the_same_name_inherits_nothing() throws Exception {
    node.setAccount(account("reused"));
    unsubscribe("reused", "lea@example.net");
    node.removeAccount("reused");
    node.setAccount(account("reused"));
    assertThat(node.http().as("reused").get("/v1/suppressions").body()).doesNotContain("lea@");
    node.inbox().awaitWith(send("reused", "news", "lea@example.net"));
    assertThat(node.http().as("auditor").get("/v1/suppressions").body()).doesNotContain("reused");
  }

  @Test
  void mail_of_a_list_waits_while_the_url_is_missing() throws Exception {
    String id =
        id(
            node.http()
                .as("shop")
                .post(
                    "/v1/messages",
                    "{'from': 'news@example.com', 'to': 'late@example.net', 'text': 'Hello', 'unsubscribeList': 'news', 'sendAt': '1h'}"));
    String link = link(node.inbox().awaitWith(send("shop", "news", "early@example.net")));
    String document = node.document();
    node.apply(document.replaceAll("(?m)^unsubscribe:.*\\n( .*\\n)*", ""));
    try {
      assertThat(
              node.http()
                  .as("shop")
                  .post(
                      "/v1/messages",
                      "{'from': 'news@example.com', 'to': 'late@example.net', 'text': 'Hello', 'unsubscribeList': 'news'}")
                  .body())
          .contains("unsubscribe.url");
      assertThat(
              node.http()
                  .as("shop")
                  .send("PATCH", "/v1/messages/" + id, "{\"sendAt\": \"1s\"}")
                  .statusCode())
          .isEqualTo(200);
      Await.until(TIMEOUT, "a deferral", () -> events(id).contains("No link to unsubscribe"));
      assertThat(status("POST", link, ONE_CLICK)).isEqualTo(200);
    } finally {
      node.apply(document);
    }
    assertThat(text(node.inbox().awaitWith(id))).containsPattern(LINK);
  }
}
