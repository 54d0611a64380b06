package io.mailraft.policy.hook;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.mailraft.config.hook.HookLimits;
import io.mailraft.config.hook.HttpHookConfig;
import io.mailraft.config.node.AccessConfig;
import io.mailraft.mail.spool.Spool;
import io.mailraft.plugin.AuthenticationHook;
import io.mailraft.plugin.LoginResult;
import io.mailraft.policy.http.BrokenAnswers;
import io.mailraft.policy.http.HookServer;
import io.mailraft.security.account.AccessFixtures;
import io.mailraft.security.account.Credentials.Password;
import io.mailraft.security.account.Credentials.Token;
import io.mailraft.security.auth.AuthResult;
import io.mailraft.security.auth.Authenticator;
import io.mailraft.security.auth.AuthenticatorCase;
import io.mailraft.security.auth.Transport;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Logins that an application in ZoneMTA's format checks, and the limits on failed ones. */
final class ZoneMtaLoginTest extends AuthenticatorCase {
  private static final Duration IMPATIENCE = Duration.ofMillis(300);

  private Authenticator byHook(HttpHookConfig hook) throws IOException {
    return byHook(AccessFixtures.access(Optional.empty()), hook);
  }

  private Authenticator byHook(AccessConfig access, HttpHookConfig hook) throws IOException {
    ZoneMtaHooks hooks = ZoneMtaHooks.auth(hook);
    open.add(hooks);
    return authenticator(access, new HookLogins(hooks, () -> true));
  }

  private HookServer server(HookServer.Answer answer) throws IOException {
    HookServer server = new HookServer(answer);
    open.add(server);
    return server;
  }

  @Test
  void the_request_is_that_of_zonemta_and_a_success_is_cached() throws Exception {
    HookServer server = server(HookServer.status(204));
    Authenticator authenticator = byHook(server.config("/auth?a=b", TIMEOUT));
    assertThat(ask(authenticator, "alice", "s3cret:\u00e4")).isEqualTo(admitted("alice"));
    assertThat(ask(authenticator, "alice", "s3cret:\u00e4")).isEqualTo(admitted("alice"));
    assertThat(server.asked)
        .containsExactly(
            new HookServer.Asked(
                "GET", "/auth?a=b&transport=SMTP", "Basic YWxpY2U6czNjcmV0OsOk", ""));
    nanoTime.addAndGet(Duration.ofSeconds(31).toNanos());
    server.answer(HookServer.status(403));
    assertThat(ask(authenticator, "alice", "s3cret:\u00e4")).isEqualTo(new AuthResult.Denied());
    assertThat(server.asked).hasSize(2);
  }

  @ParameterizedTest
  @ValueSource(ints = {401, 403})
  void the_application_denies_by_401_and_403(int status) throws Exception {
    Authenticator authenticator = byHook(server(HookServer.status(status)).config("/", TIMEOUT));
    assertThat(ask(authenticator, "alice", "x")).isEqualTo(new AuthResult.Denied());
  }

  @ParameterizedTest
  @ValueSource(ints = {301, 302, 400, 404, 407, 429, 500, 501})
  void any_other_status_is_temporary_and_never_counted(int status) throws Exception {
    HookServer server = server(HookServer.status(status));
    Authenticator authenticator = limited(server, 1, 1);
    for (int i = 0; i < 30; i++) {
      assertThat(ask(authenticator, "alice", "x" + i)).isEqualTo(new AuthResult.Unavailable());
    }
    server.answer(HookServer.status(200));
    assertThat(ask(authenticator, "alice", "x")).isEqualTo(admitted("alice"));
  }

  @Test
  void until_the_hooks_are_loaded_their_logins_are_temporary_and_never_counted() throws Exception {
    ZoneMtaHooks hooks = ZoneMtaHooks.auth(server(HookServer.status(200)).config("/", TIMEOUT));
    open.add(hooks);
    AtomicBoolean loaded = new AtomicBoolean();
    Authenticator authenticator =
        authenticator(
            AccessFixtures.access(Optional.empty(), 1, 1),
            new HookLogins(() -> loaded.get() ? hooks.get() : HookChain.NONE, loaded::get));
    for (int i = 0; i < 3; i++) {
      assertThat(ask(authenticator, "alice", "right")).isEqualTo(new AuthResult.Unavailable());
    }
    loaded.set(true);
    assertThat(ask(authenticator, "alice", "right")).isEqualTo(admitted("alice"));
  }

  @Test
  void a_broken_answer_is_temporary_and_never_counted() throws Exception {
    for (String answer :
        List.of(
            "",
            "HTTP/1.1 401",
            "HTTP/1.1 401 Unauthorized\r\nContent-Length: 9\r\n\r\nden",
            "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n",
            "220 mx.example ESMTP\r\n")) {
      try (BrokenAnswers broken = new BrokenAnswers()) {
        broken.answer(answer, false);
        Authenticator authenticator =
            byHook(AccessFixtures.access(Optional.empty(), 1, 1), broken.config());
        for (int i = 0; i < 3; i++) {
          assertThat(ask(authenticator, "alice", "x" + i))
              .as(answer)
              .isEqualTo(new AuthResult.Unavailable());
        }
      }
    }
  }

  @Test
  void a_token_is_whose_the_application_says() throws Exception {
    HookServer server =
        server(exchange -> {
          exchange.getResponseHeaders().set("X-Authenticated-User", "carol");
          exchange.sendResponseHeaders(200, -1);
        });
    Authenticator authenticator = byHook(server.config("", TIMEOUT));
    assertThat(ask(authenticator, new Token("opaque"), HERE)).isEqualTo(admitted("carol"));
    assertThat(server.asked.getFirst().authorization()).isEqualTo("Bearer opaque");
    server.answer(HookServer.status(200));
    assertThat(ask(authenticator, new Token("other"), HERE))
        .isEqualTo(new AuthResult.Unavailable());
  }

  @Test
  void accounts_of_the_file_are_not_asked_of_the_application() throws Exception {
    AccessFixtures.add(users(), "alice", "first");
    HookServer server = server(HookServer.status(200));
    Authenticator authenticator =
        byHook(AccessFixtures.access(Optional.of(users())), server.config("/", TIMEOUT));
    assertThat(ask(authenticator, "alice", "other")).isEqualTo(new AuthResult.Denied());
    assertThat(server.asked).isEmpty();
    assertThat(ask(authenticator, "bob", "other")).isEqualTo(admitted("bob"));
  }

  @Test
  void an_application_that_is_slow_away_or_endless_is_unavailable() throws Exception {
    HookServer server = server(HookServer.bytes(100 << 20));
    assertThat(ask(byHook(server.config("/", TIMEOUT)), "a", "b"))
        .isEqualTo(new AuthResult.Unavailable());
    for (int away : List.of(502, 503, 504)) {
      server.answer(HookServer.status(away));
      assertThat(ask(byHook(server.config("/", TIMEOUT)), "a", "b"))
          .isEqualTo(new AuthResult.Unavailable());
    }
    server.answer(server.never());
    assertThat(ask(byHook(server.config("/", IMPATIENCE)), "a", "b"))
        .isEqualTo(new AuthResult.Unavailable());
    HttpHookConfig gone = server.config("/", TIMEOUT);
    server.close();
    assertThat(ask(byHook(gone), "a", "b")).isEqualTo(new AuthResult.Unavailable());
  }

  @Test
  void an_application_that_talks_nonsense_is_soon_left_alone() throws Exception {
    AtomicInteger calls = new AtomicInteger();
    try (ServerSocket nonsense = new ServerSocket(0, 50, InetAddress.ofLiteral("127.0.0.1"))) {
      Thread.ofVirtual()
          .start(() -> {
            try {
              while (true) {
                try (Socket socket = nonsense.accept()) {
                  calls.incrementAndGet();
                  socket
                      .getOutputStream()
                      .write("* OK IMAP ready\r\n".getBytes(StandardCharsets.US_ASCII));
                }
              }
            } catch (IOException e) {
              calls.addAndGet(0); // The test has closed the socket.
            }
          });
      Authenticator authenticator =
          byHook(
              HookServer.zoneMta(
                  "http://127.0.0.1:" + nonsense.getLocalPort() + "/", Duration.ofSeconds(2)));
      long deadline = System.nanoTime() + TIMEOUT.toNanos();
      int before;
      do {
        before = calls.get();
        assertThat(System.nanoTime() - deadline).as("calls go on").isNegative();
        assertThat(ask(authenticator, "a", "b")).isEqualTo(new AuthResult.Unavailable());
      } while (calls.get() > before);
    }
  }

  private Authenticator limited(HookServer server, int perAddress, int perAccount)
      throws IOException {
    return byHook(
        AccessFixtures.access(Optional.empty(), perAddress, perAccount),
        server.config("/", TIMEOUT));
  }

  /** Starts a hook that accepts the password "right" for every account. */
  private HookServer rightIsRight() throws IOException {
    return server(exchange -> {
      String header = exchange.getRequestHeaders().getFirst("Authorization");
      String pair =
          new String(Base64.getDecoder().decode(header.substring(6)), StandardCharsets.UTF_8);
      exchange.sendResponseHeaders(pair.endsWith(":right") ? 200 : 401, -1);
    });
  }

  /** Checks all credentials in parallel, because each limited answer takes a second. */
  private static List<AuthResult> askAll(
      Authenticator authenticator, List<Password> passwords, InetAddress from) throws Exception {
    List<CompletableFuture<AuthResult>> results = new ArrayList<>();
    for (Password password : passwords) {
      results.add(authenticator.authenticate(password, from, Transport.HTTP));
    }
    List<AuthResult> answers = new ArrayList<>();
    for (CompletableFuture<AuthResult> result : results) {
      answers.add(result.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS));
    }
    return answers;
  }

  private static List<Password> guesses(String name, int count) {
    return IntStream.range(0, count).mapToObj(i -> new Password(name, "guess" + i)).toList();
  }

  @Test
  void the_limit_comes_before_a_remembered_success() throws Exception {
    Authenticator authenticator = limited(rightIsRight(), 3, 100);
    assertThat(ask(authenticator, "alice", "right")).isEqualTo(admitted("alice"));
    for (Password guess : guesses("alice", 3)) {
      assertThat(ask(authenticator, guess, HERE)).isEqualTo(new AuthResult.Denied());
    }
    assertThat(ask(authenticator, "alice", "right")).isEqualTo(new AuthResult.Throttled(INTERVAL));
    pass(INTERVAL);
    assertThat(ask(authenticator, "alice", "wrong")).isEqualTo(new AuthResult.Denied());
    assertThat(ask(authenticator, "alice", "right")).isInstanceOf(AuthResult.Throttled.class);
    pass(INTERVAL);
    assertThat(ask(authenticator, "alice", "right")).isEqualTo(admitted("alice"));
    assertThat(ask(authenticator, "alice", "right"))
        .as("a success delays none")
        .isEqualTo(admitted("alice"));
    assertThat(ask(authenticator, "alice", "wrong")).isEqualTo(new AuthResult.Denied());
    assertThat(ask(authenticator, "alice", "right"))
        .as("nor resets it")
        .isInstanceOf(AuthResult.Throttled.class);
    pass(Duration.ofMinutes(11));
    for (Password guess : guesses("alice", 3)) {
      assertThat(ask(authenticator, guess, HERE)).isEqualTo(new AuthResult.Denied());
    }
  }

  @Test
  void a_success_is_remembered_for_one_client() throws Exception {
    HookServer server = rightIsRight();
    Authenticator authenticator = limited(server, 20, 100);
    for (int i = 0; i < 3; i++) {
      assertThat(ask(authenticator, new Password("alice", "right"), HERE))
          .isEqualTo(admitted("alice"));
      assertThat(ask(authenticator, new Password("alice", "right"), THERE))
          .isEqualTo(admitted("alice"));
    }
    assertThat(server.asked).hasSize(2);
  }

  @Test
  void parallel_guesses_do_not_exceed_the_limit() throws Exception {
    HookServer server = rightIsRight();
    Authenticator authenticator = limited(server, 5, 100);
    List<AuthResult> answers = askAll(authenticator, guesses("alice", 200), HERE);
    assertThat(answers).filteredOn(AuthResult.Denied.class::isInstance).hasSize(5);
    assertThat(server.asked).hasSize(5);
  }

  @Test
  void wrong_passwords_of_one_account_do_not_slow_down_others_of_the_client() throws Exception {
    Authenticator authenticator = limited(rightIsRight(), 3, 100);
    for (int round = 0; round < 50; round++) {
      pass(INTERVAL);
      assertThat(ask(authenticator, "alice", "old" + round)).isEqualTo(new AuthResult.Denied());
    }
    assertThat(ask(authenticator, "bob", "right")).isEqualTo(admitted("bob"));
    assertThat(ask(authenticator, "carol", "wrong")).isEqualTo(new AuthResult.Denied());
    assertThat(ask(authenticator, "carol", "right")).isEqualTo(admitted("carol"));
  }

  @Test
  void guesses_at_many_accounts_slow_a_client_down_but_not_the_accounts_that_it_uses()
      throws Exception {
    HookServer server = rightIsRight();
    Authenticator authenticator = limited(server, 2, 100);
    assertThat(ask(authenticator, "alice", "right")).isEqualTo(admitted("alice"));
    for (int i = 0; i < 2 * ACCOUNTS_FACTOR; i++) {
      assertThat(ask(authenticator, "name" + i, "x")).isEqualTo(new AuthResult.Denied());
    }
    AuthResult limited = new AuthResult.Throttled(SHARED_INTERVAL);
    int before = server.asked.size();
    assertThat(ask(authenticator, "unknown", "x")).isEqualTo(limited);
    assertThat(server.asked).hasSize(before);
    assertThat(ask(authenticator, "alice", "x")).as("as for an unknown name").isEqualTo(limited);
    assertThat(ask(authenticator, "alice", "right")).isEqualTo(admitted("alice"));
    assertThat(ask(authenticator, new Password("unknown", "x"), THERE))
        .isEqualTo(new AuthResult.Denied());
    pass(SHARED_INTERVAL);
    assertThat(ask(authenticator, "bob", "right")).isEqualTo(admitted("bob"));
  }

  @Test
  void addresses_of_one_ipv6_network_count_together() throws Exception {
    Authenticator authenticator = limited(rightIsRight(), 2, 100);
    for (int i = 1; i <= 2; i++) {
      ask(authenticator, new Password("alice", "x" + i), InetAddress.ofLiteral("2001:db8::" + i));
    }
    assertThat(
            ask(
                authenticator,
                new Password("alice", "right"),
                InetAddress.ofLiteral("2001:db8::3")))
        .isInstanceOf(AuthResult.Throttled.class);
    assertThat(
            ask(
                authenticator,
                new Password("alice", "right"),
                InetAddress.ofLiteral("2001:db8:0:1::3")))
        .isEqualTo(admitted("alice"));
  }

  @Test
  void guesses_at_tokens_are_limited_but_not_the_tokens_of_others() throws Exception {
    HookServer server =
        server(exchange -> {
          boolean right = exchange.getRequestHeaders().getFirst("Authorization").endsWith("right");
          exchange.getResponseHeaders().set("X-Authenticated-User", "carol");
          exchange.sendResponseHeaders(right ? 200 : 401, -1);
        });
    Authenticator authenticator = limited(server, 2, 100);
    // Tokens with the same beginning, as JWTs have it, are not one account.
    for (int guess = 0; guess < 2 * ACCOUNTS_FACTOR; guess++) {
      assertThat(ask(authenticator, new Token("header.claims.guess" + guess), HERE))
          .isEqualTo(new AuthResult.Denied());
    }
    assertThat(ask(authenticator, new Token("header.claims.right"), HERE))
        .isInstanceOf(AuthResult.Throttled.class);
    assertThat(
            ask(
                authenticator,
                new Token("header.claims.right"),
                InetAddress.ofLiteral("2001:db8:0:1::3")))
        .isEqualTo(admitted("carol"));
  }

  @Test
  void what_the_application_says_of_one_transport_holds_for_no_other() throws Exception {
    HookServer server =
        server(exchange ->
            exchange.sendResponseHeaders(
                exchange.getRequestURI().getQuery().equals("transport=SMTP") ? 200 : 403, -1));
    Authenticator authenticator = byHook(server.config("/", TIMEOUT));
    assertThat(ask(authenticator, new Password("alice", "right"), HERE, Transport.SMTP))
        .isEqualTo(admitted("alice"));
    assertThat(ask(authenticator, new Password("alice", "right"), HERE, Transport.HTTP))
        .isEqualTo(new AuthResult.Denied());
    assertThat(ask(authenticator, new Password("alice", "right"), HERE, Transport.SMTP))
        .isEqualTo(admitted("alice"));
    assertThat(server.asked).hasSize(2);
    var bySmtp = authenticator.authenticate(new Password("bob", "right"), HERE, Transport.SMTP);
    var byHttp = authenticator.authenticate(new Password("bob", "right"), HERE, Transport.HTTP);
    assertThat(bySmtp.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isEqualTo(admitted("bob"));
    assertThat(byHttp.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
        .isEqualTo(new AuthResult.Denied());
  }

  @Test
  void equal_credentials_at_the_same_time_are_looked_at_once() throws Exception {
    HookServer server = server(HookServer.status(200));
    Authenticator authenticator = byHook(server.config("/", TIMEOUT));
    List<CompletableFuture<AuthResult>> results = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      results.add(authenticator.authenticate(new Password("alice", "right"), HERE, Transport.SMTP));
    }
    for (CompletableFuture<AuthResult> result : results) {
      assertThat(result.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isEqualTo(admitted("alice"));
    }
    assertThat(server.asked).hasSize(1);
  }

  @Test
  void i12_credentials_are_not_logged_if_a_call_fails() throws Exception {
    HookServer server = server(HookServer.status(500));
    Authenticator authenticator = byHook(server.config("/", TIMEOUT));
    Logger logger = (Logger) LoggerFactory.getLogger("io.mailraft");
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.addAppender(log);
    try {
      // The HTTP client rejects such a header field with an error that quotes it.
      assertThat(ask(authenticator, new Token("s3cret\u0001"), HERE))
          .isEqualTo(new AuthResult.Denied());
      assertThat(server.asked).isEmpty();
      assertThat(ask(authenticator, new Token("s3cret"), HERE))
          .isEqualTo(new AuthResult.Unavailable());
    } finally {
      logger.detachAppender(log);
    }
    assertThat(log.list)
        .map(ILoggingEvent::getFormattedMessage)
        .anyMatch(line -> line.contains("hook=app") && line.contains("status 500"))
        .noneMatch(line -> line.contains("s3cret"));
  }

  private AuthResult loginWithOnErrorContinue(AuthenticationHook... hooks) throws Exception {
    HookLimits limits = new HookLimits(TIMEOUT, 1, HookLimits.OnError.CONTINUE);
    HookLogins logins =
        new HookLogins(
            TestChain.of(new Spool(directory, 0, 1 << 20), limits, (Object[]) hooks), () -> true);
    return ask(
        authenticator(AccessFixtures.access(Optional.empty()), logins), new Token("ann.x"), HERE);
  }

  @Test
  void on_error_continue_rejects_a_login_only_if_a_hook_has_checked_it() throws Exception {
    AuthenticationHook down =
        (_, _, _) -> {
          throw new IOException("down");
        };
    assertThat(loginWithOnErrorContinue(down, down)).isEqualTo(new AuthResult.Unavailable());
    assertThat(loginWithOnErrorContinue(down, (_, user, _) -> LoginResult.accept(user)))
        .isEqualTo(admitted("ann"));
    assertThat(loginWithOnErrorContinue(down, (_, _, _) -> LoginResult.UNKNOWN))
        .isEqualTo(new AuthResult.Denied());
  }

  @Test
  void hooks_of_other_formats_get_a_token_as_name_and_password() throws Exception {
    AuthenticationHook plugin =
        (_, user, password) ->
            password.equals("right") ? LoginResult.accept(user) : LoginResult.REFUSED;
    HookLogins logins =
        new HookLogins(
            TestChain.of(
                new Spool(directory, 0, 1 << 20),
                new HookLimits(TIMEOUT, 1, HookLimits.OnError.DEFER),
                plugin),
            () -> true);
    Authenticator authenticator =
        authenticator(AccessFixtures.access(Optional.empty(), 2, 100), logins);
    assertThat(ask(authenticator, new Token("a.b.right"), HERE)).isEqualTo(admitted("a.b"));
    assertThat(ask(authenticator, new Token("right"), HERE)).isEqualTo(new AuthResult.Denied());
    for (String guess : List.of("bob.one", "bob.two")) {
      assertThat(ask(authenticator, new Token(guess), HERE)).isEqualTo(new AuthResult.Denied());
    }
    assertThat(ask(authenticator, new Token("bob.right"), HERE))
        .isInstanceOf(AuthResult.Throttled.class);
  }
}
