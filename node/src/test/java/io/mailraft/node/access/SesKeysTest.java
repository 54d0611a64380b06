package io.mailraft.node.access;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static io.mailraft.node.rig.TestNode.account;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.io.Closer;
import com.linecorp.armeria.client.BlockingWebClient;
import com.linecorp.armeria.client.ClientFactory;
import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.RequestHeadersBuilder;
import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.AccountsGrpc;
import io.mailraft.api.admin.AddKeyRequest;
import io.mailraft.api.admin.AddKeyResponse;
import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.api.admin.ListAuditEntriesRequest;
import io.mailraft.api.admin.RemoveKeyRequest;
import io.mailraft.api.admin.Role;
import io.mailraft.api.admin.SuspendRequest;
import io.mailraft.api.admin.Target;
import io.mailraft.api.client.AdminException;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.TestNode;
import io.mailraft.testkit.SesSigner;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** SES keys, the verification of their signatures, and the calls for quota and suppressions. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SesKeysTest {
  private static final String ACCOUNT = "/v2/email/account";
  private static final String ADDRESSES = "/v2/email/suppression/addresses";
  private static final String WRONG = "403 InvalidSignatureException";
  private static final String UNKNOWN = "403 UnrecognizedClientException";
  private static final String DENIED = "403 AccessDeniedException";
  private static final int BODY_BYTES_MAX = 2 << 20;

  private TestNode node;
  private Customers customers;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    node =
        TestNode.in(directory)
            .http("auth: { required: true }, maxMessageBytes: " + BODY_BYTES_MAX)
            .start("consoleListener: { $LISTEN }\n");
    customers = new Customers(node);
  }

  @AfterAll
  void stop() throws IOException {
    node.close();
  }

  private static SesSigner addKey(TestNode node, AddKeyRequest.Builder key) throws Exception {
    AddKeyResponse added = node.admin().call(AccountsGrpc.getAddKeyMethod(), key.build(), TIMEOUT);
    return new SesSigner(added.getKey().getId(), added.getSecret());
  }

  private static AddKeyRequest.Builder key(String account, Role role) {
    return AddKeyRequest.newBuilder().setAccount(account).addRoles(role).setSes(true);
  }

  private SesSigner customer(AccountInfo.Builder account, Role role) throws Exception {
    node.setAccount(account);
    return addKey(node, key(account.getName(), role));
  }

  private HttpRequest.Builder signed(SesSigner key, String method, String path, String body) {
    return key.sign(method, node.http().url() + path, body, Instant.now());
  }

  private HttpResponse<String> call(SesSigner key, String method, String path) {
    return node.http().send(signed(key, method, path, "").build());
  }

  private static String entry(String address, String reason) {
    return "{\"EmailAddress\": \"%s\", \"Reason\": \"%s\"}".formatted(address, reason);
  }

  private String put(SesSigner key, String address, String reason) {
    return result(signed(key, "PUT", ADDRESSES, entry(address, reason)));
  }

  private String result(HttpRequest.Builder request) {
    return result(node.http().send(request.build()));
  }

  /** Returns the status, and the name of an error of version 2. */
  private static String result(HttpResponse<String> response) {
    return response.statusCode()
        + response.headers().firstValue("x-amzn-ErrorType").map(name -> " " + name).orElse("");
  }

  private List<String> listed(SesSigner key, String query) {
    return Customers.json(call(key, "GET", ADDRESSES + query)).findValuesAsText("EmailAddress");
  }

  @Test
  void i12_a_request_that_was_changed_after_its_signature_has_no_effect() throws Exception {
    SesSigner key = customer(account("changed"), Role.MANAGE);
    String kept = ADDRESSES + "/ada%40example.net";
    assertThat(put(key, "ada@example.net", "BOUNCE")).isEqualTo("200");
    String url = node.http().url();

    assertThat(
            Stream.of(
                    signed(key, "PUT", ADDRESSES, entry("bob@example.net", "BOUNCE"))
                        .PUT(BodyPublishers.ofString(entry("eve@example.net", "BOUNCE"))),
                    signed(key, "PUT", ADDRESSES, entry("eve@example.net", "BOUNCE"))
                        .setHeader("Content-Type", "application/json; charset=utf-8"),
                    signed(key, "GET", kept, "").DELETE(),
                    signed(key, "DELETE", ADDRESSES + "/bob%40example.net", "")
                        .uri(URI.create(url + kept)),
                    signed(key, "DELETE", kept, "")
                        .uri(URI.create(url.replace("127.0.0.1", "localhost") + kept)),
                    signed(key, "GET", ADDRESSES + "?PageSize=1", "")
                        .uri(URI.create(url + ADDRESSES + "?PageSize=2")),
                    signed(new SesSigner(key.keyId(), key.secret() + "2"), "DELETE", kept, ""))
                .map(this::result))
        .containsOnly(WRONG);

    assertThat(listed(key, "")).containsExactly("ada@example.net");
  }

  private static String email(String sender, String mark) {
    return """
    {"FromEmailAddress": "%s", "Destination": {"ToAddresses": ["ada@example.net"]}, "Content": {"Simple":
      {"Subject": {"Data": "Offer"}, "Body": {"Text": {"Data": "%s\\n%s"}}}}}
    """
        .formatted(sender, "a line of text\\n".repeat(80_000), mark);
  }

  @Test
  void i12_a_large_message_is_sent_only_with_its_signature_and_a_domain_of_the_key()
      throws Exception {
    node.setAccount(account("mailer", "mailer.example", "other.example"));
    SesSigner key = addKey(node, key("mailer", Role.SEND).addDomains("mailer.example"));
    String path = "/v2/email/outbound-emails";
    String body = email("app@mailer.example", "genuine");

    assertThat(
            result(
                signed(key, "POST", path, body)
                    .POST(BodyPublishers.ofString(email("app@mailer.example", "changed")))))
        .isEqualTo(WRONG);
    assertThat(result(signed(key, "POST", path, email("app@other.example", "foreign"))))
        .startsWith("4");
    assertThat(result(signed(key, "POST", path, body))).isEqualTo("200");

    Await.until(TIMEOUT, "the mail arrives", () -> !node.inbox().textsWith("genuine").isEmpty());
    assertThat(customers.get("mailer", "/v1/messages").get("messages")).hasSize(1);
    assertThat(customers.get("mailer", "/v1/refused-submissions").toString())
        .contains("app@other.example");
  }

  @Test
  void a_signature_covers_the_host_of_http_2() throws Exception {
    SesSigner key = customer(account("versions"), Role.MANAGE);
    String body = entry("ada@example.net", "BOUNCE");
    RequestHeadersBuilder headers = RequestHeaders.builder(HttpMethod.PUT, ADDRESSES);
    signed(key, "PUT", ADDRESSES, body).build().headers().map().forEach(headers::add);
    try (ClientFactory factory = ClientFactory.builder().build()) {
      BlockingWebClient client =
          WebClient.builder("h2c://127.0.0.1:" + node.http().port())
              .factory(factory)
              .build()
              .blocking();

      assertThat(client.execute(headers.build(), body).status().code()).isEqualTo(200);
      assertThat(client.execute(headers.authority("localhost").build(), body).contentUtf8())
          .contains("signature does not match");
    }
  }

  @Test
  void a_signature_is_valid_for_five_minutes_and_the_error_has_the_time() throws Exception {
    SesSigner key = customer(account("late"), Role.SEND);
    String url = node.http().url() + ACCOUNT;
    Instant now = Instant.now();
    assertThat(result(key.sign("GET", url, "", now.minusSeconds(200)))).isEqualTo("200");

    HttpResponse<String> old =
        node.http().send(key.sign("GET", url, "", now.minusSeconds(301)).build());
    HttpResponse<String> early =
        node.http().send(key.sign("GET", url, "", now.plusSeconds(400)).build());

    assertThat(List.of(result(old), result(early))).containsOnly(WRONG);
    assertThat(old.body()).contains("Signature expired");
    assertThat(early.body()).contains("Signature not yet current");
    assertThat(
            ZonedDateTime.parse(
                    old.headers().firstValue("Date").orElseThrow(),
                    DateTimeFormatter.RFC_1123_DATE_TIME)
                .toInstant())
        .isBetween(now.minusSeconds(2), Instant.now().plusSeconds(2));
  }

  @Test
  void a_malformed_signature_gets_an_error_that_names_the_part() throws Exception {
    SesSigner key = customer(account("malformed"), Role.SEND);
    assertMalformed(key, header -> header.replace("/ses/", "/s3/"), "Credential must be");
    assertMalformed(key, header -> header.replace("/20", "/19"), "Credential must be");
    assertMalformed(key, header -> header.replace("host;", ""), "including host");
    assertMalformed(key, header -> header.replace("host;", "host;host;"), "distinct names");
    assertMalformed(key, header -> header.replace(", Signature", " "), "Authorization must be");
    assertMalformed(key, header -> header.replace("HMAC", "ECDSA-P256"), "remove EndpointId");
    assertThat(result(signed(key, "GET", ACCOUNT, "").setHeader("X-Amz-Date", "today")))
        .isEqualTo("400 IncompleteSignatureException");
  }

  private void assertMalformed(SesSigner key, UnaryOperator<String> change, String message) {
    HttpRequest.Builder request = signed(key, "GET", ACCOUNT, "");
    String header = request.build().headers().firstValue("Authorization").orElseThrow();
    HttpResponse<String> response =
        node.http().send(request.setHeader("Authorization", change.apply(header)).build());
    assertThat(result(response)).isEqualTo("400 IncompleteSignatureException");
    assertThat(response.body()).contains(message);
  }

  @Test
  void i12_version_1_is_authenticated_although_the_console_has_its_path() throws Exception {
    SesSigner key = customer(account("query"), Role.SEND);
    String form = "Action=GetSendQuota";
    HttpRequest.Builder changed =
        signed(key, "POST", "/", form).POST(BodyPublishers.ofString(form + "&Version=1"));

    assertThat(node.http().send(signed(key, "POST", "/", form).build()).body())
        .contains("<GetSendQuotaResult>", "<Max24HourSend>-1</Max24HourSend>");
    assertThat(node.http().send(changed.build()).body())
        .contains("<Code>SignatureDoesNotMatch</Code>");
    assertThat(
            node.http().send(signed(new SesSigner("AKIA", "a"), "POST", "/", form).build()).body())
        .contains("<Code>InvalidClientTokenId</Code>");
    assertThat(node.http().send("POST", "/", form).statusCode()).isEqualTo(401);
  }

  @Test
  void i12_each_kind_of_key_works_only_in_its_own_way() throws Exception {
    SesSigner ses = customer(account("kinds"), Role.MANAGE);
    SesSigner ordinary = addKey(node, key("kinds", Role.MANAGE).setSes(false));

    assertThat(node.http().withKey(ses.secret()).get("/v1/account").statusCode()).isEqualTo(401);
    assertThat(node.http().as("kinds", ses.secret()).get(ACCOUNT).statusCode()).isEqualTo(401);
    assertThat(call(ses, "GET", "/v1/account").statusCode()).isEqualTo(401);
    HttpResponse<String> response = call(ordinary, "GET", ACCOUNT);
    assertThat(result(response)).isEqualTo(UNKNOWN);
    assertThat(response.body())
        .contains("ordinary API keys cannot sign", "--ses")
        .isEqualTo(call(new SesSigner("mr_2222222222", "a"), "GET", ACCOUNT).body());
  }

  @Test
  void i12_a_key_has_its_roles_networks_and_expiry() throws Exception {
    SesSigner sender = customer(account("limits").addRoles(Role.READ), Role.SEND);
    SesSigner elsewhere = addKey(node, key("limits", Role.SEND).addNetworks("192.0.2.0/24"));
    SesSigner operator = addKey(node, key("limits", Role.READ));
    long soonMillis = Instant.now().plusSeconds(3).toEpochMilli();
    SesSigner expiring = addKey(node, key("limits", Role.SEND).setUntilMillis(soonMillis));

    assertThat(result(call(sender, "GET", ACCOUNT))).isEqualTo("200");
    assertThat(result(call(sender, "GET", ADDRESSES))).isEqualTo(DENIED);
    assertThat(put(sender, "ada@example.net", "BOUNCE")).isEqualTo(DENIED);
    assertThat(call(elsewhere, "GET", ACCOUNT).body()).contains("cannot be used from your address");
    assertThat(call(operator, "GET", ACCOUNT).body()).contains("port of consoleListener");
    Await.until(
        TIMEOUT,
        "the key expires",
        () -> call(expiring, "GET", ACCOUNT).body().contains("expired"));
  }

  /** If a secret were left, the error would be that of a wrong signature. */
  @Test
  void i12_a_secret_is_deleted_with_its_key_with_the_creator_and_with_the_account()
      throws Exception {
    SesSigner removed = customer(account("leaving"), Role.SEND);
    SesSigner last = addKey(node, key("leaving", Role.SEND));
    SesSigner creator = addKey(node, key("leaving", Role.MANAGE).setSes(false));
    JsonNode own =
        Customers.json(node.http().withKey(creator.secret()).post("/v1/keys", "{'ses': true}"));
    SesSigner created = new SesSigner(own.get("id").asText(), own.get("secret").asText());
    assertThat(result(call(created, "GET", ACCOUNT))).isEqualTo("200");

    for (SesSigner key : List.of(removed, creator)) {
      RemoveKeyRequest request =
          RemoveKeyRequest.newBuilder().setAccount("leaving").setId(key.keyId()).build();
      var _ = node.admin().call(AccountsGrpc.getRemoveKeyMethod(), request, TIMEOUT);
    }
    node.setAccount(account("leaving").setWeight(2));

    assertThat(result(call(removed, "GET", ACCOUNT))).isEqualTo(UNKNOWN);
    assertThat(result(call(created, "GET", ACCOUNT))).isEqualTo(UNKNOWN);
    assertThat(result(call(last, "GET", ACCOUNT))).isEqualTo("200");
    node.removeAccount("leaving");
    assertThat(result(call(last, "GET", ACCOUNT))).isEqualTo(UNKNOWN);
  }

  @Test
  void lists_and_the_audit_log_show_the_kind_of_a_key_but_not_its_secret() throws Exception {
    SesSigner key = customer(account("listed"), Role.SEND);
    String path = "/v1/keys/" + key.keyId();
    var _ = Customers.json(customers.http("listed", "PATCH", path, "{'name': 'shop'}"));

    assertThat(result(call(key, "GET", ACCOUNT))).isEqualTo("200");
    assertThat(customers.get("listed", "/v1/keys").toString())
        .contains("\"ses\":true")
        .doesNotContain(key.secret());
    assertThat(customers.http("listed", "PATCH", path, "{'ses': false}").statusCode())
        .isEqualTo(400);
    assertThat(customers.http("listed", "POST", "/v1/keys", "{'ses': 'yes'}").body())
        .contains("must be true or false");
    ListAuditEntriesRequest search =
        ListAuditEntriesRequest.newBuilder().setText(key.keyId()).build();
    Await.until(TIMEOUT, "the entry in the audit log", () -> audit(search).contains("ses true"));
    assertThat(audit(search)).doesNotContain(key.secret());
  }

  private String audit(ListAuditEntriesRequest search) {
    try {
      return node.admin()
          .call(AccountsGrpc.getListAuditEntriesMethod(), search, TIMEOUT)
          .toString();
    } catch (AdminException e) {
      throw new IllegalStateException(e);
    }
  }

  @Test
  void i13_a_body_above_the_limit_is_refused_with_and_without_a_length() throws Exception {
    SesSigner key = customer(account("large"), Role.MANAGE);
    String body = " ".repeat(BODY_BYTES_MAX + 1);
    HttpRequest.Builder unknownLength =
        signed(key, "PUT", ADDRESSES, body)
            .PUT(
                BodyPublishers.ofInputStream(
                    () -> new ByteArrayInputStream(new byte[BODY_BYTES_MAX + 1])));

    assertThat(result(unknownLength)).isEqualTo("413 BadRequestException");
    assertThat(result(signed(key, "PUT", ADDRESSES, body))).isEqualTo("413 BadRequestException");
    assertThat(result(signed(key, "GET", ACCOUNT, body.substring(1)))).isEqualTo("200");
  }

  /** Sends the head of a request, and keeps the connection open without the body. */
  private void stall(Closer connections, String head) {
    try {
      connections
          .register(new Socket(InetAddress.getLoopbackAddress(), node.http().port()))
          .getOutputStream()
          .write(head.getBytes(StandardCharsets.US_ASCII));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void i13_a_client_has_few_large_bodies_before_their_check() throws Exception {
    SesSigner key = customer(account("uploads"), Role.SEND);
    HttpRequest.Builder large = signed(key, "GET", ACCOUNT, " ".repeat(BODY_BYTES_MAX));
    StringBuilder head = new StringBuilder("PUT " + ADDRESSES + " HTTP/1.1\r\nHost: 127.0.0.1\r\n");
    large
        .build()
        .headers()
        .map()
        .forEach((name, values) -> head.append(name + ": " + values.getFirst() + "\r\n"));
    head.append("Content-Length: " + BODY_BYTES_MAX + "\r\n\r\n");
    try (Closer stalled = Closer.create()) {
      for (int count = 0; count < 40; count++) {
        stall(stalled, head.toString());
      }

      Await.until(
          TIMEOUT,
          "the limit",
          () -> {
            // The previous check can have held the last permit when the other requests arrived.
            stall(stalled, head.toString());
            return result(large).equals("429 TooManyRequestsException");
          });
      assertThat(result(call(key, "GET", ACCOUNT))).isEqualTo("200");
    }
    Await.until(TIMEOUT, "the permits are free", () -> result(large).equals("200"));
  }

  @Test
  void parallel_valid_signatures_are_not_throttled_but_wrong_ones_are() throws Exception {
    SesSigner key = customer(account("guessed"), Role.SEND);
    HttpRequest request =
        signed(key, "GET", ACCOUNT, "").version(HttpClient.Version.HTTP_1_1).build();
    assertThat(
            Stream.generate(() -> node.http().client().sendAsync(request, BodyHandlers.ofString()))
                .limit(40)
                .toList())
        .allSatisfy(response -> assertThat(result(response.join())).isEqualTo("200"));

    for (int guess = 0; guess < 20; guess++) {
      assertThat(result(call(new SesSigner(key.keyId(), "a" + guess), "GET", ACCOUNT)))
          .isEqualTo(WRONG);
    }

    assertThat(result(call(key, "GET", ACCOUNT))).isEqualTo("429 TooManyRequestsException");
  }

  @Test
  void a_node_without_accounts_ignores_foreign_keys_but_not_removed_ones(@TempDir Path directory)
      throws Exception {
    try (TestNode open = TestNode.in(directory).start()) {
      String url = open.http().url() + ACCOUNT;
      SesSigner dummy = new SesSigner("test", "test");
      assertThat(result(open.http().send(dummy.get(url)))).isEqualTo("200");

      open.setAccount(account("shop"));
      SesSigner key = addKey(open, key("shop", Role.SEND));
      assertThat(result(open.http().send(dummy.get(url)))).isEqualTo(UNKNOWN);

      open.removeAccount("shop");
      assertThat(result(open.http().send(key.get(url)))).isEqualTo(UNKNOWN);
    }
  }

  @Test
  void a_listener_that_needs_tls_for_passwords_needs_it_for_signatures(@TempDir Path directory)
      throws Exception {
    try (TestNode strict = TestNode.in(directory).http("auth: { allowPlaintext: false }").start()) {
      strict.setAccount(account("shop"));
      SesSigner key = addKey(strict, key("shop", Role.SEND));

      HttpResponse<String> response = strict.http().send(key.get(strict.http().url() + ACCOUNT));

      assertThat(result(response)).isEqualTo(DENIED);
      assertThat(response.body()).contains("only over TLS");
    }
  }

  private JsonNode quota(SesSigner key) {
    return Customers.json(call(key, "GET", ACCOUNT)).get("SendQuota");
  }

  @Test
  void the_quota_has_the_lowest_limits_of_the_account_and_their_use() throws Exception {
    SesSigner daily =
        customer(
            account("daily").addAllQuota(List.of("recipients=500/day", "messages=600/minute")),
            Role.SEND);
    SesSigner hourly = customer(account("hourly").addQuota("recipients=100/hour"), Role.SEND);
    SesSigner unlimited = customer(account("unlimited"), Role.SEND);
    var _ = customers.send("daily", "ada@example.net", "");
    var _ = customers.send("hourly", "ada@example.net", ", 'cc': 'bob@example.net'");

    Await.until(TIMEOUT, "the count", () -> quota(daily).get("SentLast24Hours").asInt() > 0);
    Await.until(TIMEOUT, "the statistics", () -> quota(hourly).get("SentLast24Hours").asInt() == 2);
    assertThat(Stream.of(daily, hourly, unlimited).map(this::quota))
        .map(quota -> quota.get("Max24HourSend") + " " + quota.get("MaxSendRate"))
        .containsExactly("500 10", "2400 1", "-1 100");
    assertThat(quota(unlimited).get("SentLast24Hours").asInt()).isZero();
  }

  @Test
  void a_suspended_account_sees_that_it_cannot_send() throws Exception {
    SesSigner key = customer(account("unpaid"), Role.SEND);
    assertThat(call(key, "GET", ACCOUNT).body()).contains("\"SendingEnabled\":true");
    SuspendRequest request =
        SuspendRequest.newBuilder()
            .setTarget(Target.newBuilder().setAccount("unpaid"))
            .setAuthor("test")
            .setReason("unpaid invoice")
            .build();

    var _ = node.admin().call(ClusterGrpc.getSuspendMethod(), request, TIMEOUT);

    assertThat(call(key, "GET", ACCOUNT).body()).contains("\"SendingEnabled\":false");
  }

  @Test
  void an_address_is_suppressed_read_and_removed() throws Exception {
    SesSigner key = customer(account("single"), Role.MANAGE);
    String path = ADDRESSES + "/a%2Bb%40example.net";
    assertThat(result(call(key, "GET", path))).isEqualTo("404 NotFoundException");

    assertThat(put(key, "a+b@example.net", "COMPLAINT")).isEqualTo("200");

    JsonNode entry = Customers.json(call(key, "GET", path)).get("SuppressedDestination");
    assertThat(entry.get("EmailAddress").asText()).isEqualTo("a+b@example.net");
    assertThat(entry.get("Reason").asText()).isEqualTo("COMPLAINT");
    assertThat(Instant.ofEpochSecond(entry.get("LastUpdateTime").asLong()))
        .isBetween(Instant.now().minus(Duration.ofMinutes(5)), Instant.now().plusSeconds(1));
    assertThat(customers.get("single", "/v1/suppressions").findValuesAsText("reason"))
        .containsExactly("complaint");
    assertThat(result(call(key, "DELETE", path))).isEqualTo("200");
    assertThat(result(call(key, "DELETE", path))).isEqualTo("404 NotFoundException");
    assertThat(List.of(put(key, "example.net", "BOUNCE"), put(key, "ada@example.net", "OTHER")))
        .containsOnly("400 BadRequestException");
  }

  @Test
  void the_list_has_pages_and_filters_and_omits_what_ses_cannot_express() throws Exception {
    SesSigner key = customer(account("pages"), Role.MANAGE);
    for (String entry :
        List.of(
            "'address': 'ada@example.net', 'reason': 'recipient_unknown'",
            "'address': 'bob@example.net', 'list': 'news'",
            "'address': 'cat@example.net', 'reason': 'unsubscribed'",
            "'address': 'example.org'")) {
      var _ =
          Customers.json(customers.http("pages", "POST", "/v1/suppressions", "{" + entry + "}"));
    }

    List<String> all = new ArrayList<>();
    String next = "";
    do {
      String token = next.isEmpty() ? "" : "NextToken=" + next + "&";
      JsonNode page = Customers.json(call(key, "GET", ADDRESSES + "?" + token + "PageSize=1"));
      all.addAll(page.findValuesAsText("EmailAddress"));
      next = page.path("NextToken").asText();
    } while (!next.isEmpty());

    assertThat(all).containsExactly("ada@example.net", "cat@example.net");
    assertThat(listed(key, "?Reason=BOUNCE&Reason=COMPLAINT")).isEqualTo(all);
    assertThat(listed(key, "?Reason=COMPLAINT")).containsExactly("cat@example.net");
    assertThat(listed(key, "?StartDate=2020-01-01T00%3A00%3A00Z")).isEqualTo(all);
    assertThat(listed(key, "?StartDate=2200-01-01T00%3A00%3A00Z")).isEmpty();
    assertThat(listed(key, "?EndDate=2020-01-01T00%3A00%3A00Z")).isEmpty();
    assertThat(result(call(key, "GET", ADDRESSES + "/eve%40example.org"))).isEqualTo("200");
    assertThat(call(key, "GET", ADDRESSES + "?TenantName=a").body()).contains("TenantName");
  }

  @Test
  void i12_an_account_that_must_keep_complaints_cannot_remove_or_replace_them() throws Exception {
    SesSigner key = customer(account("keeping").setKeepComplaints(true), Role.MANAGE);
    assertThat(put(key, "ada@example.net", "COMPLAINT")).isEqualTo("200");

    assertThat(result(call(key, "DELETE", ADDRESSES + "/ada%40example.net"))).isEqualTo(DENIED);
    assertThat(put(key, "ada@example.net", "BOUNCE")).isEqualTo(DENIED);

    assertThat(listed(key, "?Reason=COMPLAINT")).containsExactly("ada@example.net");
  }
}
