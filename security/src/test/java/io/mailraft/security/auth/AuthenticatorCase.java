package io.mailraft.security.auth;

import io.mailraft.config.node.AccessConfig;
import io.mailraft.runtime.task.PeriodicTasks;
import io.mailraft.security.account.Account;
import io.mailraft.security.account.ClusterAccounts;
import io.mailraft.security.account.Credentials;
import io.mailraft.security.account.Credentials.Password;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/** Base of tests that log in at an authenticator whose clock they control. */
public abstract class AuthenticatorCase {
  protected static final InetAddress HERE = InetAddress.ofLiteral("192.0.2.1");
  protected static final InetAddress THERE = InetAddress.ofLiteral("192.0.2.2");
  protected static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** Limits of {@link LoginLimiter}, for tests in other packages. */
  protected static final Duration INTERVAL = LoginLimiter.INTERVAL;

  protected static final Duration SHARED_INTERVAL = LoginLimiter.SHARED_INTERVAL;
  protected static final int ACCOUNTS_FACTOR = LoginLimiter.ACCOUNTS_FACTOR;

  @TempDir protected Path directory;
  private final PeriodicTasks tasks = new PeriodicTasks();
  private final FileWatcher follower = new FileWatcher("files", tasks);
  protected final AtomicLong nanoTime = new AtomicLong();
  protected final List<AutoCloseable> open = new ArrayList<>(List.of(tasks));

  @AfterEach
  protected void close() throws Exception {
    for (AutoCloseable one : open) {
      one.close();
    }
  }

  protected Path users() {
    return directory.resolve("users");
  }

  protected Authenticator authenticator(AccessConfig config, PluginLogins hooks)
      throws IOException {
    return authenticator(config, hooks, ClusterAccounts.none(), InstantSource.system());
  }

  Authenticator authenticator(
      AccessConfig config, PluginLogins hooks, ClusterAccounts accounts, InstantSource clock)
      throws IOException {
    Authenticator authenticator =
        new Authenticator(config, follower, accounts, hooks, clock, nanoTime::get);
    open.add(authenticator);
    return authenticator;
  }

  protected static AuthResult ask(Authenticator authenticator, String name, String password)
      throws Exception {
    return ask(authenticator, new Password(name, password), HERE);
  }

  protected static AuthResult ask(
      Authenticator authenticator, Credentials credentials, InetAddress from) throws Exception {
    return ask(authenticator, credentials, from, Transport.SMTP);
  }

  protected static AuthResult ask(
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

  protected static AuthResult admitted(String name) {
    return new AuthResult.Accepted(new Account(name, false));
  }

  protected void pass(Duration time) {
    nanoTime.addAndGet(time.toNanos());
  }
}
