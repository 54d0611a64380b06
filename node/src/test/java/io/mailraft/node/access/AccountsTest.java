package io.mailraft.node.access;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.MethodDescriptor;
import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.AccountsGrpc;
import io.mailraft.api.admin.AddKeyRequest;
import io.mailraft.api.admin.AddKeyResponse;
import io.mailraft.api.admin.AuditEntry;
import io.mailraft.api.admin.CreateLoginRequest;
import io.mailraft.api.admin.EndSessionsRequest;
import io.mailraft.api.admin.GetAccountRequest;
import io.mailraft.api.admin.ImportAccountsRequest;
import io.mailraft.api.admin.ListAuditEntriesRequest;
import io.mailraft.api.admin.RemoveAccountRequest;
import io.mailraft.api.admin.RemoveKeyRequest;
import io.mailraft.api.admin.Role;
import io.mailraft.api.admin.SetAccountRequest;
import io.mailraft.api.client.AdminRefusedException;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.SendApiCase;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** Accounts of the cluster: logins by SMTP and HTTP, limits, console sessions, audit log. */
@InTier(Tier.CLUSTER)
class AccountsTest extends SendApiCase {
  private static final String PASSWORD = "correct horse";
  private static final String SESSION = "/v1/session";

  private static <Q, R> R call(MethodDescriptor<Q, R> method, Q request) throws Exception {
    return node.admin().call(method, request, TIMEOUT);
  }

  private static AccountInfo add(AccountInfo.Builder account, Role... roles) throws Exception {
    return call(
        AccountsGrpc.getSetAccountMethod(),
        SetAccountRequest.newBuilder()
            .setAccount(account.addAllRoles(List.of(roles)))
            .setShare(true)
            .setPassword(PASSWORD)
            .setCreate(true)
            .setReason("test of accounts")
            .build());
  }

  private static AccountInfo.Builder account(String name) {
    return AccountInfo.newBuilder().setName(name);
  }

  private static AddKeyResponse addKey(String account, Role... roles) throws Exception {
    return call(
        AccountsGrpc.getAddKeyMethod(),
        AddKeyRequest.newBuilder().setAccount(account).addAllRoles(List.of(roles)).build());
  }

  private static void remove(String name) throws Exception {
    var _ =
        call(
            AccountsGrpc.getRemoveAccountMethod(),
            RemoveAccountRequest.newBuilder().setName(name).build());
  }

  private static String basic(String name, String password) {
    return "Basic " + base64(name + ":" + password);
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }

  private static HttpResponse<String> request(
      String method, String path, String body, String... headers) throws Exception {
    HttpRequest.Builder request =
        node.http()
            .request(path)
            .timeout(TIMEOUT)
            .header("Content-Type", "application/json")
            .method(method, BodyPublishers.ofString(body));
    if (headers.length > 0) {
      request.headers(headers);
    }
    return node.http().send(request.build());
  }

  private static int status(String path, String authorization) throws Exception {
    return request("GET", path, "", "Authorization", authorization).statusCode();
  }

  private static HttpResponse<String> submit(String from, String authorization) throws Exception {
    return request(
        "POST",
        MESSAGES,
        "{\"from\": \"%s\", \"to\": \"a@one.example\", \"text\": \"x\"}".formatted(from),
        "Authorization",
        authorization);
  }

  /** Plain SMTP client. */
  private static final class Smtp implements AutoCloseable {
    private final Socket socket = new Socket(InetAddress.getLoopbackAddress(), node.smtp().port());
    private final BufferedReader replies =
        new BufferedReader(
            new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII));

    Smtp() throws IOException {
      assertThat(reply()).startsWith("220 ");
      assertThat(ask("EHLO client.example")).contains("AUTH PLAIN LOGIN");
    }

    String reply() throws IOException {
      StringBuilder text = new StringBuilder();
      String line;
      do {
        line = replies.readLine();
        text.append(line).append('\n');
      } while (line != null && line.charAt(3) == '-');
      return text.toString();
    }

    String ask(String command) throws IOException {
      socket.getOutputStream().write((command + "\r\n").getBytes(StandardCharsets.US_ASCII));
      return reply();
    }

    String logIn(String name, String password) throws IOException {
      return ask("AUTH PLAIN " + base64("\0" + name + "\0" + password));
    }

    /** Sends a message with this header, and returns the reply to its final dot. */
    String content(String header) throws IOException {
      assertThat(ask("RCPT TO:<a@one.example>")).startsWith("250 ");
      assertThat(ask("DATA")).startsWith("354 ");
      return ask(header + "\r\n\r\nHello\r\n.");
    }

    @Override
    public void close() throws IOException {
      socket.close();
    }
  }

  @Test
  void passwords_and_keys_log_in_until_they_are_removed() throws Exception {
    add(account("ann"), Role.MANAGE);
    AddKeyResponse key = addKey("ann", Role.MANAGE);
    assertThat(key.getUsage()).contains("HTTP Bearer  " + key.getSecret() + "\n");
    List<String> ways =
        List.of(
            basic("ann", PASSWORD),
            "Bearer ann." + PASSWORD,
            "Bearer " + key.getSecret(),
            basic("ann", key.getSecret()),
            basic("apikey", key.getSecret()));
    for (String way : ways) {
      assertThat(status(MESSAGES, way)).as(way).isEqualTo(200);
    }

    assertThat(status(MESSAGES, "Bearer " + key.getSecret().replaceAll(".$", "0"))).isEqualTo(401);

    try (Smtp smtp = new Smtp()) {
      assertThat(smtp.logIn("ann", "wrong")).startsWith("535 5.7.8 ");
      assertThat(smtp.logIn("ann", key.getSecret())).startsWith("235 ");
      assertThat(smtp.ask("MAIL FROM:<ann@one.example>")).startsWith("250 ");
      assertThat(smtp.content("From: ann@one.example")).startsWith("250 ");
      removeKey("ann", key);
      assertThat(smtp.ask("MAIL FROM:<ann@one.example>")).startsWith("421 4.7.0 ");
    }
    assertThat(status(MESSAGES, ways.get(2))).isEqualTo(401);
    assertThat(status(MESSAGES, ways.get(0))).isEqualTo(200);
    remove("ann");
    assertThat(status(MESSAGES, ways.get(2))).isEqualTo(401);
    assertThat(get(MESSAGES).statusCode()).as("without an account").isEqualTo(200);
  }

  @Test
  void an_event_stream_ends_with_its_key() throws Throwable {
    add(account("follower"), Role.MANAGE, Role.READ);
    AddKeyResponse key = addKey("follower", Role.READ);
    assertStreamEnds(
        "follower", "Authorization", "Bearer " + key.getSecret(), () -> removeKey("follower", key));
  }

  @Test
  void i12_an_event_stream_ends_with_its_session() throws Throwable {
    add(account("watcher"), Role.MANAGE, Role.READ);
    String cookie = cookie(request("POST", SESSION, login("watcher")));
    assertStreamEnds(
        "watcher",
        "Cookie",
        cookie,
        () -> endSessions(EndSessionsRequest.newBuilder().setAccount("watcher")));
  }

  private static void assertStreamEnds(
      String account, String header, String value, Executable revoke) throws Throwable {
    CompletableFuture<HttpResponse<InputStream>> opened =
        node.http()
            .client()
            .sendAsync(
                node.http().request("/v1/events").header(header, value).build(),
                BodyHandlers.ofInputStream());
    try (InputStream events = opened.get().body()) {
      String login = basic(account, PASSWORD);
      String before = account + "-before@one.example";
      String after = account + "-after@one.example";
      assertThat(submit(before, login).statusCode()).isEqualTo(202);
      BufferedReader lines =
          new BufferedReader(new InputStreamReader(events, StandardCharsets.UTF_8));
      String line = lines.readLine();
      while (!line.contains(before)) {
        line = lines.readLine();
      }
      revoke.execute();
      assertThat(submit(after, login).statusCode()).isEqualTo(202);
      assertThat(lines.lines()).noneMatch(later -> later.contains(after));
    }
  }

  private static void removeKey(String account, AddKeyResponse key) throws Exception {
    var _ =
        call(
            AccountsGrpc.getRemoveKeyMethod(),
            RemoveKeyRequest.newBuilder().setAccount(account).setId(key.getKey().getId()).build());
  }

  @Test
  void an_account_sends_only_from_its_domains_and_networks_and_to_its_zones() throws Exception {
    add(account("shop").addDomains("Shop.Example"), Role.MANAGE);
    String login = basic("shop", PASSWORD);
    assertThat(submit("a@shop.example", login).statusCode()).isEqualTo(202);
    assertThat(submit("a@news.shop.example", login).statusCode()).isEqualTo(202);
    HttpResponse<String> refused = submit("a@bank.example", login);
    assertThat(refused.statusCode()).isEqualTo(403);
    assertThat(refused.body()).contains("cannot send mail from bank.example");

    try (Smtp smtp = new Smtp()) {
      assertThat(smtp.logIn("shop", PASSWORD)).startsWith("235 ");
      assertThat(smtp.ask("MAIL FROM:<a@bank.example>"))
          .startsWith("550 5.7.1 The account cannot send mail from bank.example");
      for (String header :
          List.of(
              "From: a@bank.example",
              "From: a@shop.example, b@bank.example",
              "From: a@shop.example\r\nFrom: b@bank.example")) {
        assertThat(smtp.ask("MAIL FROM:<a@shop.example>")).startsWith("250 ");
        assertThat(smtp.content(header)).as(header).startsWith("550 5.7.1 ");
      }
      assertThat(smtp.ask("MAIL FROM:<>")).startsWith("250 ");
      assertThat(smtp.content("From: \"Shop\" <a@shop.example>")).startsWith("250 ");
    }

    add(account("helpdesk").addDomains("shop.example"), Role.MANAGE, Role.OPERATE);
    HttpResponse<String> test =
        request(
            "POST",
            "/v1/admin/test-messages",
            "{\"from\": \"a@bank.example\", \"to\": \"b@one.example\"}",
            "Authorization",
            basic("helpdesk", PASSWORD));
    assertThat(test.statusCode()).as(test.body()).isEqualTo(403);

    add(account("zoned").addZones("other"), Role.MANAGE);
    assertThat(submit("a@one.example", basic("zoned", PASSWORD)).body())
        .contains("cannot use the zone default");
    add(account("remote").addNetworks("192.0.2.0/24"), Role.MANAGE);
    assertThat(status(MESSAGES, basic("remote", PASSWORD))).isEqualTo(403);
    assertThat(status(MESSAGES, basic("remote", "wrong"))).isEqualTo(401);
    add(account("reader"), Role.READ);
    assertThat(addKey("reader", Role.READ).getUsage())
        .contains("HTTP Bearer ", "/v1/admin/status")
        .doesNotContain("SMTP", "/v1/messages");
    assertThat(status(MESSAGES, basic("reader", PASSWORD))).isEqualTo(200);
    assertThat(submit("a@one.example", basic("reader", PASSWORD)).statusCode()).isEqualTo(403);
    try (Smtp smtp = new Smtp()) {
      assertThat(smtp.logIn("remote", PASSWORD)).startsWith("535 5.7.1 ");
      assertThat(smtp.logIn("reader", PASSWORD)).startsWith("235 ");
      assertThat(smtp.ask("MAIL FROM:<a@one.example>")).startsWith("550 5.7.1 ");
    }
  }

  @Test
  void invalid_changes_are_rejected() throws Exception {
    add(account("fixed"), Role.MANAGE);
    assertThatThrownBy(() -> add(account("fixed"), Role.MANAGE))
        .isInstanceOf(AdminRefusedException.class)
        .hasMessageContaining("account fixed exists");
    assertThatThrownBy(() -> add(account("a:b"), Role.MANAGE)).hasMessageContaining("invalid name");
    assertThatThrownBy(() -> add(account("none"))).hasMessageContaining("no role");
    assertThatThrownBy(() -> add(account("x").addDomains("a b"), Role.MANAGE))
        .hasMessageContaining("is not a domain");
    assertThatThrownBy(() -> addKey("fixed", Role.ADMIN))
        .hasMessageContainingAll("a role that its account does not have", "mailraft account set");
    assertThatThrownBy(() -> addKey("nobody")).hasMessageContaining("no account nobody");
  }

  @Test
  void a_users_file_is_imported_once() throws Exception {
    add(account("known"), Role.MANAGE);
    String hash = "$2y$05$0ulfXbYkXRXKmUlmEc0Ma.OXZTXwRPrHGgjCTu6N7Sl/GZ3S7mnf2";
    ImportAccountsRequest request =
        ImportAccountsRequest.newBuilder()
            .setUsersFile("# users\nknown:" + hash + "\nboss:" + hash + ":trustRouting,read\n")
            .build();
    var imported = call(AccountsGrpc.getImportAccountsMethod(), request);
    assertThat(imported.getAdded()).isEqualTo(1);
    assertThat(imported.getExistingList()).containsExactly("known");
    AccountInfo boss =
        call(
            AccountsGrpc.getGetAccountMethod(),
            GetAccountRequest.newBuilder().setName("boss").build());
    assertThat(boss.getRolesList()).containsExactly(Role.SEND, Role.MANAGE, Role.READ);
    assertThat(boss.getTrustRouting()).isTrue();
    assertThat(boss.getPassword()).isTrue();
  }

  private static String login(String account) throws Exception {
    String url =
        call(
                AccountsGrpc.getCreateLoginMethod(),
                CreateLoginRequest.newBuilder().setAccount(account).build())
            .getUrl();
    assertThat(url).startsWith(node.http().url() + "/#login=");
    return "{\"token\": \"" + url.substring(url.indexOf('=') + 1) + "\"}";
  }

  private static String cookie(HttpResponse<String> response) {
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    String cookie = response.headers().firstValue("set-cookie").orElseThrow();
    assertThat(cookie).contains("HTTPOnly", "SameSite=Strict", "Path=/").doesNotContain("Secure");
    return cookie.substring(0, cookie.indexOf(';'));
  }

  @Test
  void a_login_link_begins_one_session() throws Exception {
    String token = login("");
    HttpResponse<String> begun = request("POST", SESSION, token);
    assertThat(begun.body()).contains("\"ADMIN\"");
    String cookie = cookie(begun);
    assertThat(request("POST", SESSION, token).statusCode()).isEqualTo(403);
    assertThat(request("POST", SESSION, "{\"token\": \"guessed\"}").statusCode()).isEqualTo(403);

    assertThat(request("GET", MESSAGES, "", "Cookie", cookie).statusCode()).isEqualTo(200);
    String mail = "{\"from\": \"a@one.example\", \"to\": \"b@one.example\", \"text\": \"x\"}";
    assertThat(request("POST", MESSAGES, mail, "Cookie", cookie).body()).contains("MissingHeader");
    String[] console = {"Cookie", cookie, "X-Mailraft-Console", "1"};
    assertThat(request("POST", MESSAGES, mail, console).statusCode()).isEqualTo(202);
    assertThat(request("DELETE", SESSION, "", console).statusCode()).isEqualTo(204);
    // The listener accepts clients without an account, so the request itself succeeds.
    assertThat(request("POST", MESSAGES, mail, "Cookie", cookie).statusCode()).isEqualTo(202);
  }

  @Test
  void a_session_ends_with_its_account() throws Exception {
    add(account("visitor"), Role.READ);
    add(account("sender"), Role.MANAGE);
    String cookie = cookie(request("POST", SESSION, login("visitor")));
    String second =
        cookie(request("POST", SESSION, "", "Authorization", basic("visitor", PASSWORD)));
    assertThat(request("POST", SESSION, "", "Authorization", basic("sender", PASSWORD)).body())
        .contains("requires the role read");
    for (String session : List.of(cookie, second)) {
      assertThat(request("POST", MESSAGES, "{}", "Cookie", session).body())
          .contains("MissingHeader");
    }
    remove("visitor");
    for (String session : List.of(cookie, second)) {
      assertThat(request("POST", MESSAGES, "{}", "Cookie", session).body())
          .doesNotContain("MissingHeader");
    }
  }

  private static int whoAmI(String cookie) throws Exception {
    return request("GET", "/v1/admin/whoami", "", "Cookie", cookie).statusCode();
  }

  private static void endSessions(EndSessionsRequest.Builder request) throws Exception {
    var _ = call(AccountsGrpc.getEndSessionsMethod(), request.build());
  }

  @Test
  void i12_an_admin_ends_sessions_and_unused_links() throws Exception {
    add(account("leaving"), Role.READ);
    add(account("staying"), Role.READ);
    String operator = cookie(request("POST", SESSION, login("")));
    String leaving = cookie(request("POST", SESSION, login("leaving")));
    String staying = cookie(request("POST", SESSION, login("staying")));
    String unused = login("");
    assertThat(whoAmI(operator)).isEqualTo(200);

    endSessions(EndSessionsRequest.newBuilder());
    assertThat(whoAmI(operator)).isEqualTo(401);
    assertThat(request("POST", SESSION, unused).statusCode()).isEqualTo(403);
    assertThat(whoAmI(leaving)).isEqualTo(200);
    endSessions(EndSessionsRequest.newBuilder().setAccount("leaving"));
    assertThat(whoAmI(leaving)).isEqualTo(401);
    assertThat(whoAmI(staying)).isEqualTo(200);
    endSessions(EndSessionsRequest.newBuilder().setAll(true));
    assertThat(whoAmI(staying)).isEqualTo(401);
    assertThat(audit("end sessions"))
        .extracting(AuditEntry::getTarget)
        .containsExactlyInAnyOrder("all", "leaving", "operators");
  }

  private static int post(String path, String body, String authorization) throws Exception {
    return request("POST", "/v1/admin/" + path, body, "Authorization", authorization).statusCode();
  }

  @Test
  void i12_only_admins_can_send_code_or_a_document() throws Exception {
    add(account("tester"), Role.OPERATE);
    String login = basic("tester", PASSWORD);
    String script = "{\"code\": \"function sender() {}\", \"recipients\": [\"a@one.example\"]}";
    assertThat(post("scripts/test", script, login)).isEqualTo(403);
    assertThat(post("replies/test", "{\"reply\": \"550 no\", \"yaml\": \"zones: {}\"}", login))
        .isEqualTo(403);
  }

  @Test
  void i12_failed_calls_displace_only_each_other_in_the_audit_log() throws Exception {
    add(account("noisy"), Role.OPERATE);
    String login = "Bearer " + addKey("noisy", Role.OPERATE).getSecret();
    String probe = "{\"recipient\": \"probed@one.example\", \"timeoutMillis\": 30000}";
    assertThat(post("probe", probe, login)).isEqualTo(200);
    assertThat(post("webhooks/first-call/test", "{}", login)).isEqualTo(404);
    Await.until(TIMEOUT, "the failed call in the audit log", () -> !audit("first-call").isEmpty());
    for (int calls = 0; calls < 300 || !audit("flood-150.").isEmpty(); calls++) {
      assertThat(calls).as("calls until entries are deleted").isLessThan(2_000);
      assertThat(post("webhooks/flood-" + calls + ".x/test", "{}", login)).isEqualTo(404);
    }
    assertThat(audit("first-call")).extracting(AuditEntry::getAction).containsOnly("test webhook");
    assertThat(audit("probed@")).extracting(AuditEntry::getAction).containsOnly("probe");
  }

  @Test
  void i13_a_caller_cannot_choose_the_action_of_an_audit_entry() throws Exception {
    add(account("inventive"), Role.OPERATE);
    String login = "Bearer " + addKey("inventive", Role.OPERATE).getSecret();
    for (String action : List.of("remove account", "x".repeat(100_000))) {
      String operation =
          "{\"operation\": \"%s\", \"run\": true, \"reason\": \"invented\"}".formatted(action);
      assertThat(post("operations", operation, login)).isEqualTo(400);
    }
    Await.until(TIMEOUT, "the failed calls in the audit log", () -> audit("invented").size() == 2);
    for (AuditEntry entry : audit("invented")) {
      assertThat(entry.getSerializedSize()).isLessThan(4_000);
      assertThat(entry.getAction()).isEqualTo("create operation");
    }
  }

  @Test
  void the_audit_log_names_changes_without_secrets() throws Exception {
    add(account("watched"), Role.READ);
    AddKeyResponse key = addKey("watched", Role.READ);
    String token = login("watched");
    var _ = cookie(request("POST", SESSION, token));
    remove("watched");
    assertThatThrownBy(() -> remove("watched")).isInstanceOf(AdminRefusedException.class);
    Await.until(TIMEOUT, "the failed change in the audit log", () -> audit("watched").size() >= 6);
    List<AuditEntry> entries = audit("watched");
    assertThat(entries)
        .extracting(AuditEntry::getAction)
        .containsExactlyInAnyOrder(
            "remove account",
            "remove account",
            "begin session",
            "create login",
            "add key",
            "set account");
    assertThat(entries).isSortedAccordingTo((a, b) -> a.getId().compareTo(b.getId()));
    AuditEntry first = entries.getLast();
    assertThat(first.getTarget()).isEqualTo("watched");
    assertThat(first.getReason()).isEqualTo("test of accounts");
    assertThat(first.getAddress()).isEqualTo("admin port of n1");
    assertThat(first.getAccount()).isNotEmpty();
    assertThat(entries.toString())
        .doesNotContain(PASSWORD, key.getSecret(), token.substring(12, 40));
    assertThat(entries.stream().filter(entry -> !entry.getError().isEmpty())).hasSize(1);
  }

  private static List<AuditEntry> audit(String text) {
    try {
      return call(
              AccountsGrpc.getListAuditEntriesMethod(),
              ListAuditEntriesRequest.newBuilder().setText(text).build())
          .getEntriesList();
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }
}
