package io.mailraft.security.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.security.account.AccessFixtures;
import io.mailraft.security.account.Account;
import io.mailraft.security.account.Credentials;
import io.mailraft.security.account.Credentials.Password;
import io.mailraft.security.account.Credentials.Token;
import io.mailraft.security.account.PasswordHash;
import io.mailraft.security.account.UsersFile;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;
import org.slf4j.event.KeyValuePair;

/** Checks of credentials with a users file. */
class AuthenticatorTest extends AuthenticatorCase {
  /** Hash of "U*U", from the tests of the first bcrypt implementation. */
  private static final String BCRYPT =
      "$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW";

  /** Hash of "password", from the tests of the Argon2 reference implementation. */
  private static final String ARGON2ID =
      "$argon2id$v=19$m=65536,t=2,p=1$c29tZXNhbHQ$CTFhFdXPJO1aFaMaO6Mm5c8y7cJHAph8ArZWb2GRPPc";

  private Authenticator byFile() throws IOException {
    return authenticator(AccessFixtures.access(Optional.of(users())), PluginLogins.NONE);
  }

  private static void await(BooleanSupplier condition) {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime() - deadline).isNegative();
      LockSupport.parkNanos(10_000_000);
    }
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
    await(() ->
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
    await(() ->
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
  void the_limit_is_shared_by_transports_and_forms_and_cases_of_a_name() throws Exception {
    AccessFixtures.add(users(), "alice", "right");
    Authenticator authenticator =
        authenticator(AccessFixtures.access(Optional.of(users()), 3, 100), PluginLogins.NONE);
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
        authenticator(AccessFixtures.access(Optional.of(users()), 3, 100), PluginLogins.NONE),
        ".2026");
  }

  @Test
  void i13_tokens_that_a_hook_of_the_cluster_checks_count_for_their_account() throws Exception {
    PluginLogins denying =
        new PluginLogins() {
          @Override
          public boolean isReady() {
            return true;
          }

          @Override
          public boolean exist() {
            return true;
          }

          @Override
          public boolean hasRunningHook() {
            return true;
          }

          @Override
          public boolean splitsTokens() {
            return true;
          }

          @Override
          public CompletableFuture<AuthResult> authenticate(
              Credentials credentials, InetAddress client, Transport transport) {
            return CompletableFuture.completedFuture(new AuthResult.Denied());
          }
        };
    assertTokensAreLimited(
        authenticator(AccessFixtures.access(Optional.empty(), 3, 100), denying), "");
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
  @InTier(Tier.STRESS)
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
