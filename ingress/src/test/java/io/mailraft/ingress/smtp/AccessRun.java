package io.mailraft.ingress.smtp;

import io.mailraft.config.hook.HttpHookConfig;
import io.mailraft.config.node.ListenerAuth;
import io.mailraft.demo.PeerCertificate;
import io.mailraft.policy.hook.HookChain;
import io.mailraft.policy.hook.HookLogins;
import io.mailraft.policy.hook.ZoneMtaHooks;
import io.mailraft.policy.http.HookServer;
import io.mailraft.runtime.task.PeriodicTasks;
import io.mailraft.security.account.AccessFixtures;
import io.mailraft.security.auth.Authenticator;
import io.mailraft.security.auth.FileWatcher;
import io.mailraft.security.auth.ListenerSecurity;
import io.mailraft.security.auth.PluginLogins;
import io.mailraft.security.auth.TlsIdentity;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Deque;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Accounts, hooks and certificates for tests of a listener. */
final class AccessRun {
  static final String PASSWORD = "s3cret";

  /** PLAIN response with the credentials of alice. */
  static final String ALICE = plain("", "alice", PASSWORD);

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final PeriodicTasks tasks = new PeriodicTasks();
  final FileWatcher follower = new FileWatcher("files", tasks);
  private final Deque<AutoCloseable> open = new ArrayDeque<>();
  private final Path directory;
  Optional<Authenticator> authenticator = Optional.empty();
  Optional<TlsIdentity> identity = Optional.empty();
  private Supplier<HookChain> hooks = () -> HookChain.NONE;
  Optional<PeerCertificate> certificate = Optional.empty();

  AccessRun(Path directory) {
    this.directory = directory;
    open.push(tasks);
  }

  static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }

  static String plain(String as, String name, String password) {
    return base64(as + '\0' + name + '\0' + password);
  }

  /** Adds a users file with the accounts alice and boss. boss has the right trustRouting. */
  AccessRun withUsers() throws IOException {
    Path users = directory.resolve("users");
    AccessFixtures.add(users, "alice", PASSWORD);
    AccessFixtures.addTrusted(users, "boss", PASSWORD);
    return with(
        AccessFixtures.authenticator(
            AccessFixtures.access(Optional.of(users)),
            PluginLogins.NONE,
            follower,
            System::nanoTime));
  }

  /** Adds a hook for logins. */
  AccessRun withHook(HookServer server, Duration timeout) throws IOException {
    ZoneMtaHooks logins = ZoneMtaHooks.auth(server.config("/", timeout));
    open.push(logins);
    return with(
        AccessFixtures.authenticator(
            AccessFixtures.access(Optional.empty()),
            new HookLogins(logins, () -> true),
            follower,
            System::nanoTime));
  }

  private AccessRun with(Authenticator made) {
    open.push(made);
    authenticator = Optional.of(made);
    return this;
  }

  AccessRun withTls() throws IOException {
    PeerCertificate made = AccessFixtures.certificate(directory.resolve("tls"));
    certificate = Optional.of(made);
    identity = Optional.of(new TlsIdentity(AccessFixtures.pem(made), follower));
    return this;
  }

  /** Adds a hook for senders. */
  AccessRun withConfig(HookServer server) {
    return withConfig(server.config("/config", TIMEOUT));
  }

  AccessRun withConfig(HttpHookConfig config) {
    ZoneMtaHooks made = ZoneMtaHooks.sender(config);
    open.push(made);
    hooks = made;
    return this;
  }

  HookServer server(HookServer.Answer answer) throws IOException {
    HookServer server = new HookServer(answer);
    open.push(server);
    return server;
  }

  Listener listen(ListenerAuth auth) throws IOException {
    return listen(auth, settings -> {});
  }

  Listener listen(ListenerAuth auth, Consumer<Settings> more) throws IOException {
    Listener listener =
        new Listener(settings -> {
          settings.auth = auth;
          settings.security = new ListenerSecurity(authenticator, identity);
          settings.hooks = hooks;
          more.accept(settings);
        });
    open.push(listener);
    return listener;
  }

  void close() throws Exception {
    while (!open.isEmpty()) {
      open.pop().close();
    }
  }
}
