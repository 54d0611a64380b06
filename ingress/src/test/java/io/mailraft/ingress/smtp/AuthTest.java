package io.mailraft.ingress.smtp;

import static io.mailraft.ingress.smtp.AccessRun.ALICE;
import static io.mailraft.ingress.smtp.AccessRun.PASSWORD;
import static io.mailraft.ingress.smtp.AccessRun.base64;
import static io.mailraft.ingress.smtp.AccessRun.plain;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.node.ListenerAuth;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.ingress.smtp.syntax.CommandReader;
import io.mailraft.policy.http.HookServer;
import io.mailraft.security.account.AccessFixtures;
import io.mailraft.security.account.Credentials;
import io.mailraft.security.auth.AuthResult;
import io.mailraft.security.auth.Authenticator;
import io.mailraft.security.auth.Transport;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** AUTH from correct and incorrect clients. */
@InTier(Tier.STRESS)
class AuthTest {
  private static final ListenerAuth REQUIRED = new ListenerAuth(true, true);
  private static final String CONTENT = "Subject: x\r\n\r\nbody\r\n.\r\n";

  private static final Duration RELOAD = Duration.ofSeconds(30);

  @TempDir private Path directory;
  private AccessRun run;

  @BeforeEach
  void open() {
    run = new AccessRun(directory);
  }

  @AfterEach
  void close() throws Exception {
    run.close();
  }

  private Listener listener() throws Exception {
    return run.withUsers().listen(REQUIRED);
  }

  private static void expectDenied(RawClient client) throws Exception {
    client.expect("535 5.7.8 ");
    client.ask("MAIL FROM:<a@b.example>", "530 5.7.0 ");
  }

  @Test
  void plain_in_one_line_lets_in_and_the_envelope_says_who() throws Exception {
    Listener listener = listener();
    RawClient client = listener.connect();
    client.expect("220 ");
    client.send("EHLO client.example\r\n");
    assertThat(client.multiline()).contains("250-AUTH PLAIN LOGIN");
    client.ask("MAIL FROM:<a@b.example>", "530 5.7.0 ");
    client.ask("AUTH PLAIN " + ALICE, "235 2.7.0 ");
    client.address();
    assertThat(client.data(CONTENT)).startsWith("250 2.0.0 ");
    var envelope = listener.uploads.stored.getFirst().envelope();
    assertThat(envelope.getUser()).isEqualTo("alice");
    assertThat(envelope.getProtocol()).isEqualTo("ESMTPA");
    assertThat(envelope.getTls()).isEmpty();
  }

  @Test
  void a_suspended_account_is_refused_before_the_content() throws Exception {
    Listener listener = listener();
    RawClient client = listener.greeted();
    client.ask("AUTH PLAIN " + ALICE, "235 ");
    listener.uploads.suspendedAccount = "alice";
    client.ask("MAIL FROM:<a@b.example>", "450 4.7.1 Sending is suspended for this account");
    listener.uploads.suspendedAccount = "none";
    client.address();
    assertThat(client.data(CONTENT)).startsWith("250 ");
  }

  @Test
  void both_mechanisms_work_step_by_step_and_with_an_initial_response() throws Exception {
    Listener listener = listener();
    RawClient client = listener.greeted();
    assertThat(client.ask("auth plain", "334")).isEqualTo("334 ");
    client.ask(ALICE, "235 ");
    client = listener.greeted();
    assertThat(client.ask("AUTH LOGIN", "334")).isEqualTo("334 VXNlcm5hbWU6");
    assertThat(client.ask(base64("alice"), "334")).isEqualTo("334 UGFzc3dvcmQ6");
    client.ask(base64(PASSWORD), "235 ");
    client = listener.greeted();
    client.ask("AUTH LOGIN " + base64("alice"), "334 UGFzc3dvcmQ6");
    client.ask(base64(PASSWORD), "235 ");
    client = listener.greeted();
    client.ask("AUTH PLAIN " + plain("alice", "alice", PASSWORD), "235 ");
    client.expectInStep();
  }

  @Test
  void a_session_ends_at_its_next_message_if_its_account_is_changed_or_removed() throws Exception {
    Listener listener = listener();
    RawClient alice = listener.greeted();
    alice.ask("AUTH PLAIN " + ALICE, "235 ");
    RawClient boss = listener.greeted();
    boss.ask("AUTH PLAIN " + plain("", "boss", PASSWORD), "235 ");
    Authenticator authenticator = run.authenticator.orElseThrow();
    AuthResult.Accepted login =
        (AuthResult.Accepted)
            authenticator
                .authenticate(
                    new Credentials.Password("alice", PASSWORD),
                    InetAddress.getLoopbackAddress(),
                    Transport.SMTP)
                .join();
    AccessFixtures.add(directory.resolve("users"), "alice", "other");
    Await.until(RELOAD, "the changed file", () -> !authenticator.isCurrent(login.account()));
    boss.ask("MAIL FROM:<a@b.example>", "250 ");
    alice.ask("MAIL FROM:<a@b.example>", "421 4.7.0 The account was changed");
  }

  @Test
  void wrong_credentials_are_denied() throws Exception {
    Listener listener = listener();
    RawClient client = listener.greeted();
    client.send("AUTH PLAIN " + plain("", "alice", "wrong") + "\r\n");
    expectDenied(client);
    client.send("AUTH PLAIN " + plain("", "nobody", PASSWORD) + "\r\n");
    expectDenied(client);
    client.send("AUTH PLAIN " + plain("boss", "alice", PASSWORD) + "\r\n");
    expectDenied(client);
    client.ask("AUTH PLAIN " + ALICE, "235 ");
  }

  @Test
  void what_comes_out_of_turn_is_refused() throws Exception {
    Listener listener = listener();
    RawClient client = listener.connect();
    client.expect("220 ");
    client.ask("HELO client.example", "250 ");
    client.ask("MAIL FROM:<a@b.example>", "530 5.7.0 ");
    client = listener.greeted();
    client.ask("AUTH", "501 5.5.4 ");
    client.ask("AUTH CRAM-MD5", "504 5.5.4 ");
    client.ask("STARTTLS", "502 5.5.1 ");
    client.ask("AUTH PLAIN " + ALICE, "235 ");
    client.ask("AUTH PLAIN " + ALICE, "503 5.5.1 ");
    client.ask("MAIL FROM:<a@b.example> AUTH=<>", "250 ");
    client.ask("RSET", "250 ");
    client.ask("MAIL FROM:<a@b.example> AUTH=x@y.example AUTH=<>", "250 ");
    Listener free = run.listen(ListenerAuth.OPTIONAL);
    client = free.greeted();
    client.ask("MAIL FROM:<a@b.example>", "250 ");
    client.ask("AUTH PLAIN " + ALICE, "503 5.5.1 ");
    client.ask("RCPT TO:<a@b.example>", "250 ");
  }

  @Test
  void an_exchange_can_be_cancelled() throws Exception {
    RawClient client = listener().greeted();
    client.ask("AUTH PLAIN", "334 ");
    client.ask("*", "501 5.7.0 ");
    client.ask("AUTH LOGIN", "334 ");
    client.ask(base64("alice"), "334 ");
    client.ask("*", "501 5.7.0 ");
    client.ask("AUTH PLAIN " + ALICE, "235 ");
  }

  @Test
  void responses_that_are_none_are_refused_and_the_session_stays_in_step() throws Exception {
    Listener listener = listener();
    RawClient client = listener.greeted();
    for (String wrong :
        List.of(
            "%%%%",
            "YQ",
            "YQ=a",
            "=",
            base64("alice"),
            base64("\0alice\0" + PASSWORD + "\0"),
            "/w==",
            "YWxpY2U=\0")) {
      client.send("AUTH PLAIN\r\n");
      client.expect("334 ");
      client.send(wrong + "\r\n");
      client.expect("501 5.5.2 ");
    }
    client.send("AUTH PLAIN\r\n");
    client.expect("334 ");
    client.send("QUIT\r\n");
    client.expect("501 5.5.2 ");
    client.expectInStep();
    client.send("AUTH PLAIN\r\n");
    client.expect("334 ");
    client.send(ALICE + "\n");
    client.expect("550 5.5.2 ");
    client.send("\r\n");
    client.expectInStep();
    client.ask("AUTH PLAIN " + ALICE, "235 ");
  }

  @Test
  void names_and_passwords_with_control_characters_or_without_end_are_nobodys() throws Exception {
    Listener listener = listener();
    RawClient client = listener.greeted();
    client.ask("AUTH PLAIN " + plain("", "al\r\nice", PASSWORD), "535 5.7.8 ");
    client.ask("AUTH PLAIN " + plain("", "alice", "x".repeat(5000)), "535 5.7.8 ");
    client.ask("AUTH LOGIN", "334 ");
    client.ask(base64("a\0b"), "334 ");
    client.ask(base64("a\0b"), "535 5.7.8 ");
    client.ask("AUTH PLAIN " + plain("", "", ""), "535 5.7.8 ");
  }

  @Test
  void overlong_lines_are_refused_and_skipped() throws Exception {
    Listener listener = listener();
    RawClient client = listener.greeted();
    client.ask("AUTH PLAIN " + "A".repeat(CommandReader.AUTH_BYTES_MAX), "500 5.5.2 ");
    client.ask("AUTH PLAIN", "334 ");
    client.ask("A".repeat(100_000), "500 5.5.6 ");
    client.ask("NOOP " + "A".repeat(CommandReader.LINE_BYTES_MAX), "500 5.5.2 ");
    client.expectInStep();
    client.ask("AUTH PLAIN " + ALICE, "235 ");
  }

  @Test
  void a_session_ends_after_five_denials() throws Exception {
    Listener listener = listener();
    RawClient client = listener.greeted();
    for (int i = 0; i < SmtpSession.FAILED_LOGINS_MAX - 1; i++) {
      client.ask("AUTH PLAIN " + plain("", "alice", "guess" + i), "535 5.7.8 ");
    }
    client.ask("AUTH PLAIN " + plain("", "alice", "guess"), "421 4.7.0 ");
    client.expectClosed();
  }

  @Test
  void failed_logins_are_limited_over_sessions_and_other_accounts_go_on() throws Exception {
    Listener listener = listener();
    int denied = 0;
    String reply = "";
    while (!reply.startsWith("454") && denied < 100) {
      RawClient client = listener.greeted();
      client.send("AUTH PLAIN " + plain("", "alice", "guess" + denied) + "\r\n");
      reply = client.line();
      denied += reply.startsWith("535 5.7.8 ") ? 1 : 0;
      client.close();
    }
    assertThat(reply)
        .matches(
            "454 4\\.7\\.0 Too many failed logins for this account or from your address; try again"
                + " in [1-5] s");
    assertThat(denied).isEqualTo(20);
    listener.greeted().ask("AUTH PLAIN " + plain("", "boss", PASSWORD), "235 ");
  }

  @Test
  void a_password_may_not_come_in_the_clear_unless_it_is_allowed() throws Exception {
    Listener listener = run.withUsers().withTls().listen(new ListenerAuth(true, false));
    RawClient client = listener.connect();
    client.expect("220 ");
    client.send("EHLO client.example\r\n");
    assertThat(client.multiline())
        .contains("250-STARTTLS")
        .noneMatch(line -> line.contains("AUTH"));
    client.ask("AUTH PLAIN " + ALICE, "538 5.7.11 ");
    client.ask("MAIL FROM:<a@b.example>", "530 5.7.0 ");
    client = client.startTls();
    client.send("EHLO client.example\r\n");
    assertThat(client.multiline())
        .contains("250-AUTH PLAIN LOGIN")
        .noneMatch(line -> line.contains("STARTTLS"));
    client.ask("AUTH PLAIN " + ALICE, "235 ");
    client.address();
    assertThat(client.data(CONTENT)).startsWith("250 2.0.0 ");
    var envelope = listener.uploads.stored.getFirst().envelope();
    assertThat(envelope.getProtocol()).isEqualTo("ESMTPSA");
    assertThat(envelope.getTls()).matches("version=TLSv1\\.3 cipher=TLS_[A-Z0-9_]+");
  }

  @Test
  void a_trusted_account_chooses_its_zone_and_another_does_not() throws Exception {
    run.withUsers();
    Listener listener =
        run.listen(
            REQUIRED,
            settings -> {
              settings.trustRouting = false;
            });
    for (String name : List.of("alice", "boss")) {
      RawClient client = listener.greeted();
      client.ask("AUTH PLAIN " + plain("", name, PASSWORD), "235 ");
      client.address();
      assertThat(client.data("X-Sending-Zone: bulk\r\n" + CONTENT)).startsWith("250 ");
    }
    assertThat(listener.trusted).containsExactly(false, true);
  }

  @Test
  void a_login_is_deferred_if_the_application_does_not_answer() throws Exception {
    HookServer server = run.server(HookServer.status(200));
    server.answer(server.never());
    // The timeout also applies to the later calls, which a busy machine answers slowly.
    Listener listener = run.withHook(server, Duration.ofSeconds(5)).listen(REQUIRED);
    RawClient client = listener.greeted();
    client.ask("AUTH PLAIN " + ALICE, "454 4.7.0 ");
    server.answer(HookServer.status(401));
    client.ask("AUTH PLAIN " + ALICE, "535 5.7.8 ");
    server.answer(HookServer.status(200));
    client.ask("AUTH PLAIN " + ALICE, "235 2.7.0 ");
    assertThat(server.asked).allMatch(asked -> asked.uri().equals("/?transport=SMTP"));
  }
}
