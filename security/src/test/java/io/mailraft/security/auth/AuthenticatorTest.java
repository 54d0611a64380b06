package io.mailraft.security.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.mailraft.config.hook.HookConfig;
import io.mailraft.config.hook.SecretHeaders;
import io.mailraft.config.node.AccessConfig;
import io.mailraft.queue.task.PeriodicTasks;
import io.mailraft.security.account.AccessFixtures;
import io.mailraft.security.account.Account;
import io.mailraft.security.account.ClusterAccounts;
import io.mailraft.security.account.Credentials;
import io.mailraft.security.account.Credentials.Password;
import io.mailraft.security.account.Credentials.Token;
import io.mailraft.security.account.PasswordHash;
import io.mailraft.security.account.UsersFile;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;
import org.slf4j.event.KeyValuePair;

/** Checks of credentials with users file and hook. */
@Tag("slow")
class AuthenticatorTest {
  private static final InetAddress HERE = InetAddress.ofLiteral("192.0.2.1");
  private static final InetAddress THERE = InetAddress.ofLiteral("192.0.2.2");
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Duration IMPATIENCE = Duration.ofMillis(300);

  /** Hash of "U*U", from the tests of the first bcrypt implementation. */
  private static final String BCRYPT =
      "$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW";

  /** Hash of "password", from the tests of the Argon2 reference implementation. */
  private static final String ARGON2ID =
      "$argon2id$v=19$m=65536,t=2,p=1$c29tZXNhbHQ$CTFhFdXPJO1aFaMaO6Mm5c8y7cJHAph8ArZWb2GRPPc";

  @TempDir private Path directory;
  private final PeriodicTasks tasks = new PeriodicTasks();
  private final FileWatcher follower = new FileWatcher("files", tasks);
  private final AtomicLong nanoTime = new AtomicLong();
  private final List<AutoCloseable> open = new ArrayList<>(List.of(tasks));

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable one : open) {
      one.close();
    }
  }

  private Path users() {
    return directory.resolve("users");
  }

  private Authenticator authenticator(AccessConfig config) throws IOException {
    Authenticator authenticator = AccessFixtures.authenticator(config, follower, nanoTime::get);
    open.add(authenticator);
    return authenticator;
  }

  private Authenticator byFile() throws IOException {
    return authenticator(AccessFixtures.access(Optional.of(users()), Optional.empty()));
  }

  private Authenticator byHook(HookConfig hook) throws IOException {
    return authenticator(AccessFixtures.access(Optional.empty(), Optional.of(hook)));
  }

  private HookServer server(HookServer.Answer answer) throws IOException {
    HookServer server = new HookServer(answer);
    open.add(server);
    return server;
  }

  private static AuthResult ask(Authenticator authenticator, String name, String password)
      throws Exception {
    return ask(authenticator, new Password(name, password), HERE);
  }

  private static AuthResult ask(
      Authenticator authenticator, Credentials credentials, InetAddress from) throws Exception {
    return ask(authenticator, credentials, from, Transport.SMTP);
  }

  private static AuthResult ask(
      Authenticator authenticator, Credentials credentials, InetAddress from, Transport transport)
      throws Exception {
    AuthResult result =
        authenticator
            .authenticate(credentials, from, transport)
            .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    return result instanceof AuthResult.Accepted(Account account)
        ? new AuthResult.Accepted(new Account(account.name(), account.trustRouting()))
        : result;
  }

  private static void await(BooleanSupplier condition) {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime() - deadline).isNegative();
      LockSupport.parkNanos(10_000_000);
    }
  }

  private static AuthResult admitted(String name) {
    return new AuthResult.Accepted(new Account(name, false));
  }

  @Test
  void a_password_of_the_file_lets_in_and_another_does_not() throws Exception {
    AccessFixtures.add(users(), "alice", "s3cret \u00e4\u4e00");
    AccessFixtures.addTrusted(users(), "boss", "x");
    Authenticator authenticator = byFile();
    assertThat(ask(authenticator, "alice", "s3cret \u00e4\u4e00")).isEqualTo(admitted("alice"));
    assertThat(ask(authenticator, "alice", "s3cret")).isEqualTo(new AuthResult.Denied());
    assertThat(ask(authenticator, "Alice", "s3cret \u00e4\u4e00"))
        .isEqualTo(new AuthResult.Denied());
    assertThat(ask(authenticator, "nobody", "s3cret")).isEqualTo(new AuthResult.Denied());
    assertThat(ask(authenticator, "alice", "")).isEqualTo(new AuthResult.Denied());
    assertThat(ask(authenticator, "boss", "x"))
        .isEqualTo(new AuthResult.Accepted(new Account("boss", true)));
  }

  @Test
  void a_token_of_the_file_is_name_dot_password() throws Exception {
    AccessFixtures.add(users(), "alice@a.example", "abc");
    AccessFixtures.add(users(), "alice@a", "x");
    AccessFixtures.add(users(), "bob", "a.b..c.");
    Authenticator authenticator = byFile();
    assertThat(ask(authenticator, new Token("bob.a.b..c."), HERE)).isEqualTo(admitted("bob"));
    assertThat(ask(authenticator, new Token("alice@a.x"), HERE)).isEqualTo(admitted("alice@a"));
    assertThat(ask(authenticator, new Token("bob.a.b..c"), HERE))
        .isEqualTo(new AuthResult.Denied());
    assertThat(ask(authenticator, new Token("alice@a.example.abc"), HERE))
        .isEqualTo(admitted("alice@a.example"));
    assertThat(ask(authenticator, new Token("abc"), HERE)).isEqualTo(new AuthResult.Denied());
    assertThat(ask(authenticator, new Token("alice@a.example.abd"), HERE))
        .isEqualTo(new AuthResult.Denied());
  }

  @Test
  void hashes_that_others_made_are_understood() throws Exception {
    Files.writeString(users(), "# ours\n\none:" + BCRYPT + "\ntwo:" + ARGON2ID + "\n");
    Authenticator authenticator = byFile();
    assertThat(ask(authenticator, "one", "U*U")).isEqualTo(admitted("one"));
    assertThat(ask(authenticator, "two", "password")).isEqualTo(admitted("two"));
    assertThat(ask(authenticator, "one", "password")).isEqualTo(new AuthResult.Denied());
  }

  @Test
  void what_is_checked_for_a_stranger_is_as_dear_as_a_hash_of_the_file() throws Exception {
    Files.writeString(users(), "");
    assertThat(new UsersFile(users()).anyHash(7)).isEmpty();
    Files.writeString(users(), "one:" + BCRYPT + "\ntwo:" + ARGON2ID + "\n");
    UsersFile file = new UsersFile(users());
    List<PasswordHash> own =
        List.of(file.find("one").orElseThrow().hash(), file.find("two").orElseThrow().hash());
    List<PasswordHash> checked = new ArrayList<>();
    for (int seed : new int[] {Integer.MIN_VALUE, -1, 0, 1, Integer.MAX_VALUE}) {
      checked.add(file.anyHash(seed).orElseThrow());
    }
    assertThat(checked).hasSameElementsAs(own);
    // A dummy hash never admits an unknown name, even with the password of that hash.
    Authenticator authenticator = byFile();
    for (String stranger : List.of("three", "four", "five", "six")) {
      assertThat(ask(authenticator, stranger, "U*U")).isEqualTo(new AuthResult.Denied());
      assertThat(ask(authenticator, stranger, "password")).isEqualTo(new AuthResult.Denied());
    }
  }

  @Test
  void a_file_is_obeyed_when_it_changes_and_a_broken_one_changes_nothing() throws Exception {
    AccessFixtures.add(users(), "alice", "first");
    Authenticator authenticator = byFile();
    assertThat(ask(authenticator, "alice", "first")).isEqualTo(admitted("alice"));
    AccessFixtures.add(users(), "alice", "second");
    await(
        () ->
            authenticator.authenticate(new Password("alice", "first"), HERE, Transport.SMTP).join()
                instanceof AuthResult.Denied);
    assertThat(ask(authenticator, "alice", "second")).isEqualTo(admitted("alice"));
    String good = Files.readString(users());
    Files.writeString(users(), good + "\nbroken\n");
    // The same parser rejects the broken file, so the authenticator must have kept the old one.
    UsersFile file = new UsersFile(Files.writeString(directory.resolve("other"), good));
    assertThat(file.count()).isEqualTo(1);
    assertThatThrownBy(() -> new UsersFile(users()))
        .isInstanceOf(IOException.class)
        .hasMessage(users() + ":3: expected name:hash or name:hash:rights");
    assertThat(ask(authenticator, "alice", "second")).isEqualTo(admitted("alice"));
    Files.writeString(users(), good.replace("alice:", "bob:"));
    // Wait with alice, because failed logins of bob would be counted against bob.
    await(
        () ->
            authenticator.authenticate(new Password("alice", "second"), HERE, Transport.SMTP).join()
                instanceof AuthResult.Denied);
    assertThat(ask(authenticator, "bob", "second")).isEqualTo(admitted("bob"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "alice",
        "alice:",
        ":x",
        "alice:plain",
        "alice:$argon2id$v=19$m=999999,t=2,p=1$c29tZXNhbHQ$CTFhFdXPJO1aFaMaO6Mm5c8y7cJHAph8ArZWb2GRPPc",
        "alice:$argon2id$v=19$m=65536,t=99,p=1$c29tZXNhbHQ$CTFhFdXPJO1aFaMaO6Mm5c8y7cJHAph8ArZWb2GRPPc",
        "alice:$2y$31$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW",
        "alice:" + BCRYPT + ":root",
        "alice:" + BCRYPT + "\nalice:" + BCRYPT
      })
  void a_file_that_cannot_be_used_ends_the_start(String text) throws IOException {
    Files.writeString(users(), text);
    assertThatThrownBy(this::byFile)
        .isInstanceOf(IOException.class)
        .hasMessageStartingWith(users() + ":")
        .hasMessageNotContaining("CTFhFdX")
        .hasMessageNotContaining("YMJKvy");
  }

  @Test
  void the_application_is_asked_as_the_seed_asks_it() throws Exception {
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
            authenticator(
                AccessFixtures.access(Optional.empty(), Optional.of(broken.config()), 1, 1));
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
        server(
            exchange -> {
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
        authenticator(
            AccessFixtures.access(Optional.of(users()), Optional.of(server.config("/", TIMEOUT))));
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
    HookConfig gone = server.config("/", TIMEOUT);
    server.close();
    assertThat(ask(byHook(gone), "a", "b")).isEqualTo(new AuthResult.Unavailable());
  }

  @Test
  void an_application_that_talks_nonsense_is_soon_left_alone() throws Exception {
    AtomicInteger calls = new AtomicInteger();
    try (ServerSocket nonsense = new ServerSocket(0, 50, InetAddress.ofLiteral("127.0.0.1"))) {
      Thread.ofVirtual()
          .start(
              () -> {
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
              new HookConfig(
                  URI.create("http://127.0.0.1:" + nonsense.getLocalPort() + "/"),
                  Duration.ofSeconds(2),
                  SecretHeaders.NONE));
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
    return authenticator(
        AccessFixtures.access(
            Optional.empty(), Optional.of(server.config("/", TIMEOUT)), perAddress, perAccount));
  }

  /** Starts a hook that accepts the password "right" for every account. */
  private HookServer rightIsRight() throws IOException {
    return server(
        exchange -> {
          String header = exchange.getRequestHeaders().getFirst("Authorization");
          String pair =
              new String(Base64.getDecoder().decode(header.substring(6)), StandardCharsets.UTF_8);
          exchange.sendResponseHeaders(pair.endsWith(":right") ? 200 : 401, -1);
        });
  }

  private void pass(Duration time) {
    nanoTime.addAndGet(time.toNanos());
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
    assertThat(ask(authenticator, "alice", "right"))
        .isEqualTo(new AuthResult.Throttled(LoginLimiter.INTERVAL));
    pass(LoginLimiter.INTERVAL);
    assertThat(ask(authenticator, "alice", "wrong")).isEqualTo(new AuthResult.Denied());
    assertThat(ask(authenticator, "alice", "right")).isInstanceOf(AuthResult.Throttled.class);
    pass(LoginLimiter.INTERVAL);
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
  void the_limit_is_shared_by_transports_and_forms_and_cases_of_a_name() throws Exception {
    AccessFixtures.add(users(), "alice", "right");
    Authenticator authenticator =
        authenticator(AccessFixtures.access(Optional.of(users()), Optional.empty(), 3, 100));
    assertThat(ask(authenticator, new Password("alice", "a"), HERE, Transport.SMTP))
        .isEqualTo(new AuthResult.Denied());
    assertThat(ask(authenticator, new Password("ALICE", "b"), HERE, Transport.HTTP))
        .isEqualTo(new AuthResult.Denied());
    assertThat(ask(authenticator, new Token("alice.c"), HERE, Transport.HTTP))
        .isEqualTo(new AuthResult.Denied());
    assertThat(ask(authenticator, new Token("alice.right"), HERE, Transport.HTTP))
        .isInstanceOf(AuthResult.Throttled.class);
    assertThat(ask(authenticator, new Password("alice", "right"), HERE, Transport.SMTP))
        .isInstanceOf(AuthResult.Throttled.class);
  }

  @Test
  void i13_tokens_whose_password_has_dots_count_for_their_account() throws Exception {
    AccessFixtures.add(users(), "alice", "right.2026");
    assertTokensAreLimited(
        authenticator(AccessFixtures.access(Optional.of(users()), Optional.empty(), 3, 100)),
        ".2026");
  }

  @Test
  void i13_tokens_that_a_hook_of_the_cluster_checks_count_for_their_account() throws Exception {
    PluginLogins denying =
        new PluginLogins() {
          @Override
          public boolean exist() {
            return true;
          }

          @Override
          public CompletableFuture<AuthResult> authenticate(
              Password credentials, InetAddress client, Transport transport) {
            return CompletableFuture.completedFuture(new AuthResult.Denied());
          }
        };
    try (Authenticator authenticator =
        new Authenticator(
            AccessFixtures.access(Optional.empty(), Optional.empty(), 3, 100),
            follower,
            ClusterAccounts.none(),
            denying,
            _ -> Optional.empty(),
            InstantSource.system(),
            nanoTime::get)) {
      assertTokensAreLimited(authenticator, "");
    }
  }

  private static void assertTokensAreLimited(Authenticator authenticator, String end)
      throws Exception {
    for (int i = 0; i < 3; i++) {
      assertThat(ask(authenticator, new Token("alice.guess" + i + end), HERE))
          .isEqualTo(new AuthResult.Denied());
    }
    assertThat(ask(authenticator, new Token("alice.right" + end), HERE))
        .isInstanceOf(AuthResult.Throttled.class);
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
  void i13_guesses_from_many_addresses_do_not_keep_other_clients_out() throws Exception {
    Files.writeString(users(), "alice:" + PasswordHash.make("password", new SecureRandom()) + "\n");
    Authenticator authenticator = byFile();
    assertThat(ask(authenticator, "alice", "password")).isEqualTo(admitted("alice"));
    pass(Duration.ofMinutes(1));
    List<CompletableFuture<AuthResult>> guesses = new ArrayList<>();
    for (int i = 0; i < 1200; i++) {
      InetAddress stranger = InetAddress.ofLiteral("198.51.100." + i % 20);
      guesses.add(
          authenticator.authenticate(new Password("name" + i, "x"), stranger, Transport.SMTP));
    }
    Password right = new Password("alice", "password");
    assertThat(ask(authenticator, right, HERE)).as("known").isEqualTo(admitted("alice"));
    assertThat(ask(authenticator, right, THERE)).as("new").isEqualTo(admitted("alice"));
    assertThat(guesses.get(900)).isNotDone();
  }

  @Test
  void wrong_passwords_of_one_account_do_not_slow_down_others_of_the_client() throws Exception {
    Authenticator authenticator = limited(rightIsRight(), 3, 100);
    for (int round = 0; round < 50; round++) {
      pass(LoginLimiter.INTERVAL);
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
    for (int i = 0; i < 2 * LoginLimiter.ACCOUNTS_FACTOR; i++) {
      assertThat(ask(authenticator, "name" + i, "x")).isEqualTo(new AuthResult.Denied());
    }
    AuthResult limited = new AuthResult.Throttled(LoginLimiter.SHARED_INTERVAL);
    int before = server.asked.size();
    assertThat(ask(authenticator, "unknown", "x")).isEqualTo(limited);
    assertThat(server.asked).hasSize(before);
    assertThat(ask(authenticator, "alice", "x")).as("as for an unknown name").isEqualTo(limited);
    assertThat(ask(authenticator, "alice", "right")).isEqualTo(admitted("alice"));
    assertThat(ask(authenticator, new Password("unknown", "x"), THERE))
        .isEqualTo(new AuthResult.Denied());
    pass(LoginLimiter.SHARED_INTERVAL);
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
        server(
            exchange -> {
              boolean right =
                  exchange.getRequestHeaders().getFirst("Authorization").endsWith("right");
              exchange.getResponseHeaders().set("X-Authenticated-User", "carol");
              exchange.sendResponseHeaders(right ? 200 : 401, -1);
            });
    Authenticator authenticator = limited(server, 2, 100);
    // Tokens with the same beginning, as JWTs have it, are not one account.
    for (int guess = 0; guess < 2 * LoginLimiter.ACCOUNTS_FACTOR; guess++) {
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
        server(
            exchange ->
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
  void credentials_are_never_printed() {
    assertThat(new Password("alice", "s3cret").toString()).doesNotContain("s3cret");
    assertThat(new Token("s3cret").toString()).doesNotContain("s3cret");
  }

  @Test
  void a_name_cannot_forge_fields_of_the_log() throws Exception {
    AccessFixtures.add(users(), "alice", "s3cret");
    Authenticator authenticator = byFile();
    Logger logger = (Logger) LoggerFactory.getLogger(Authenticator.class);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.addAppender(log);
    logger.setLevel(Level.INFO);
    try {
      assertThat(ask(authenticator, "x client=192.0.2.1", "wrong"))
          .isEqualTo(new AuthResult.Denied());
    } finally {
      logger.detachAppender(log);
      logger.setLevel(null);
    }
    ILoggingEvent event = log.list.getFirst();
    assertThat(event.getFormattedMessage()).isEqualTo("login failed");
    assertThat(event.getKeyValuePairs())
        .contains(new KeyValuePair("account", "x client=192.0.2.1"));
  }
}
