package io.mailraft.admin.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.HttpResponse;
import io.grpc.BindableService;
import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.config.node.AccessConfig;
import io.mailraft.config.node.AdminConfig;
import io.mailraft.config.node.HttpConfig;
import io.mailraft.config.node.ListenerAuth;
import io.mailraft.config.node.MessageLimits;
import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.HostPort;
import io.mailraft.demo.PeerCertificate;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.policy.hook.HookLogins;
import io.mailraft.policy.hook.ZoneMtaHooks;
import io.mailraft.policy.http.HookServer;
import io.mailraft.runtime.task.PeriodicTasks;
import io.mailraft.security.account.AccessFixtures;
import io.mailraft.security.account.Account;
import io.mailraft.security.auth.Authenticator;
import io.mailraft.security.auth.FileWatcher;
import io.mailraft.security.auth.ListenerSecurity;
import io.mailraft.security.auth.PluginLogins;
import io.mailraft.security.auth.TlsIdentity;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests authentication on the HTTP listener. */
class HttpAuthenticatorTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final BindableService NO_SERVICE = new ClusterGrpc.ClusterImplBase() {};
  private static final String FORWARDED = "X-Forwarded-For";
  private static final ListenerAuth REQUIRED = new ListenerAuth(true, true);

  @TempDir private Path directory;
  private final PeriodicTasks tasks = new PeriodicTasks();
  private final FileWatcher fileWatcher = new FileWatcher("files", tasks);
  private PluginLogins logins = PluginLogins.NONE;
  private volatile Optional<String> unready = Optional.empty();
  private final Deque<AutoCloseable> open = new ArrayDeque<>(List.of(tasks));

  @AfterEach
  void close() throws Exception {
    while (!open.isEmpty()) {
      open.pop().close();
    }
  }

  /** Lets an application check the logins of the servers that are started afterwards. */
  private void checkLoginsBy(HookServer server) {
    ZoneMtaHooks hooks = ZoneMtaHooks.auth(server.config("/", TIMEOUT));
    open.push(hooks);
    logins = new HookLogins(hooks, () -> true);
  }

  private HttpServers servers(AccessConfig access, ListenerAuth auth, Optional<TlsIdentity> tls)
      throws IOException {
    return servers(access, auth, tls, List.of(), List.of());
  }

  private HttpServers servers(
      AccessConfig access,
      ListenerAuth auth,
      Optional<TlsIdentity> tls,
      List<Cidr> allow,
      List<Cidr> proxies)
      throws IOException {
    Authenticator authenticator =
        AccessFixtures.authenticator(access, logins, fileWatcher, System::nanoTime);
    open.push(authenticator);
    HttpServers servers =
        new HttpServers(
            new HttpConfig(
                new HostPort("127.0.0.1", 0),
                allow,
                false,
                proxies,
                auth,
                Optional.empty(),
                HttpConfig.ANONYMOUS_DEFAULT,
                HttpConfig.AnonymousScope.DEFAULT,
                false,
                false,
                Set.of("relay.example"),
                List.of("relay.example"),
                MessageLimits.DEFAULT,
                Duration.ofMinutes(5),
                Duration.ofHours(1)),
            new AdminConfig(new HostPort("127.0.0.1", 0)),
            List.of(NO_SERVICE.bindService()),
            new AdminToken(),
            new PrometheusMeterRegistry(PrometheusConfig.DEFAULT),
            () -> unready,
            new ListenerSecurity(Optional.of(authenticator), tls),
            routes ->
                routes
                    .service(
                        "/who",
                        (context, request) ->
                            HttpResponse.of(
                                Account.of(context).map(Account::name).orElse("nobody")))
                    .service(
                        "/where",
                        (context, request) ->
                            HttpResponse.of(context.clientAddress().getHostAddress())));
    open.push(servers);
    return servers;
  }

  private AccessConfig users() throws IOException {
    Path users = directory.resolve("users");
    AccessFixtures.add(users, "monitor", "s3cret", "read");
    AccessFixtures.add(users, "alice", "s3cret");
    return AccessFixtures.access(Optional.of(users));
  }

  private static java.net.http.HttpResponse<String> get(
      HttpServers servers, String path, String... headers) throws Exception {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + servers.httpPort() + path))
            .timeout(TIMEOUT);
    if (headers.length > 0) {
      request.headers(headers);
    }
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(request.build(), java.net.http.HttpResponse.BodyHandlers.ofString());
    }
  }

  private static String basic(String name, String password) {
    return "Basic "
        + Base64.getEncoder()
            .encodeToString((name + ':' + password).getBytes(StandardCharsets.UTF_8));
  }

  @Test
  void every_call_except_health_checks_requires_an_account() throws Exception {
    HttpServers servers = servers(users(), REQUIRED, Optional.empty());
    for (String path :
        List.of("/who", "/nowhere", "/docs", "/v1/messages", "/healthz/x", "/metrics")) {
      var answer = get(servers, path);
      assertThat(answer.statusCode()).as(path).isEqualTo(401);
      assertThat(answer.headers().firstValue("WWW-Authenticate").orElse(""))
          .contains("Basic realm=")
          .contains("Bearer realm=");
      assertThat(answer.body()).contains("\"code\":\"Unauthorized\"");
    }
    for (String path : List.of("/healthz", "/readyz")) {
      assertThat(get(servers, path).statusCode()).as(path).isEqualTo(200);
    }
    assertThat(get(servers, "/metrics", "Authorization", basic("alice", "s3cret")).statusCode())
        .isEqualTo(403);
    assertThat(get(servers, "/metrics", "Authorization", basic("monitor", "s3cret")).statusCode())
        .isEqualTo(200);
  }

  @Test
  void unauthenticated_clients_do_not_see_why_a_node_is_not_ready() throws Exception {
    unready = Optional.of("the disk of /srv/data is nearly full");
    HttpServers servers = servers(users(), REQUIRED, Optional.empty());
    var answer = get(servers, "/readyz");
    assertThat(answer.statusCode()).isEqualTo(503);
    assertThat(answer.body()).isEqualTo("not ready\n");
    HttpServers optionalAuth = servers(users(), ListenerAuth.OPTIONAL, Optional.empty());
    assertThat(get(optionalAuth, "/readyz").body())
        .isEqualTo("the disk of /srv/data is nearly full\n");
  }

  @Test
  void an_allow_list_opens_the_reason_of_readyz_but_not_the_metrics_of_all_accounts()
      throws Exception {
    unready = Optional.of("the disk of /srv/data is nearly full");
    HttpServers servers =
        servers(users(), REQUIRED, Optional.empty(), List.of(Cidr.parse("127.0.0.0/8")), List.of());
    assertThat(get(servers, "/metrics").statusCode()).isEqualTo(401);
    assertThat(get(servers, "/readyz").body()).isEqualTo("the disk of /srv/data is nearly full\n");
    assertThat(get(servers, "/who").statusCode()).isEqualTo(401);
  }

  @Test
  void basic_and_bearer_authenticate_and_calls_get_the_account() throws Exception {
    HttpServers servers = servers(users(), REQUIRED, Optional.empty());
    for (String good : List.of(basic("alice", "s3cret"), "bearer alice.s3cret")) {
      var answer = get(servers, "/who", "Authorization", good);
      assertThat(answer.statusCode()).isEqualTo(200);
      assertThat(answer.body()).isEqualTo("alice");
    }
    for (String invalid :
        List.of(
            basic("alice", "other"),
            basic("bob", "s3cret"),
            "Bearer alice.other",
            "Bearer x",
            "Basic",
            "Basic %%%",
            "Basic YWxpY2U=",
            "Digest alice",
            "Basic " + "A".repeat(5000))) {
      assertThat(get(servers, "/who", "Authorization", invalid).statusCode())
          .as(invalid)
          .isEqualTo(401);
    }
  }

  @Test
  @Needs(Prerequisite.CURL)
  void authenticated_requests_may_use_any_host() throws Exception {
    HttpServers servers = servers(users(), ListenerAuth.OPTIONAL, Optional.empty());
    String url = "http://127.0.0.1:" + servers.httpPort() + "/who";
    assertThat(curl(url, "-H", "Host: balancer.example")).isEqualTo(22);
    assertThat(curl(url, "-H", "Host: balancer.example", "-u", "alice:s3cret")).isZero();
  }

  @Test
  void i12_a_hook_for_logins_makes_accounts_required_unless_the_settings_decide() throws Exception {
    ListenerAuth undecided = new ListenerAuth(false, true, true, Optional.empty());
    AccessConfig access = AccessFixtures.access(Optional.empty());
    assertThat(get(servers(access, undecided, Optional.empty()), "/who").body())
        .isEqualTo("nobody");

    HookServer application = new HookServer(HookServer.status(200));
    open.push(application);
    checkLoginsBy(application);
    HttpServers servers = servers(access, undecided, Optional.empty());
    assertThat(get(servers, "/who").statusCode()).isEqualTo(401);
    assertThat(get(servers, "/who", "Authorization", basic("ann", "x")).body()).isEqualTo("ann");
    assertThat(get(servers(access, ListenerAuth.OPTIONAL, Optional.empty()), "/who").body())
        .isEqualTo("nobody");
  }

  @Test
  void optional_credentials_are_checked_if_present() throws Exception {
    HttpServers servers = servers(users(), ListenerAuth.OPTIONAL, Optional.empty());
    assertThat(get(servers, "/who").body()).isEqualTo("nobody");
    assertThat(get(servers, "/who", "Authorization", basic("alice", "s3cret")).body())
        .isEqualTo("alice");
    assertThat(get(servers, "/who", "Authorization", basic("alice", "x")).statusCode())
        .isEqualTo(401);
  }

  @Test
  void i12_without_accounts_a_password_is_ignored_but_an_api_key_is_refused() throws Exception {
    HttpServers servers =
        servers(AccessFixtures.access(Optional.empty()), ListenerAuth.OPTIONAL, Optional.empty());
    assertThat(get(servers, "/who", "Authorization", basic("alice", "any")).body())
        .isEqualTo("nobody");
    String removedKey = "Bearer mr_" + "a".repeat(10) + "_" + "b".repeat(34);
    assertThat(get(servers, "/who", "Authorization", removedKey).statusCode()).isEqualTo(401);
  }

  @Test
  void plaintext_passwords_are_rejected_unless_allowed() throws Exception {
    HttpServers servers = servers(users(), new ListenerAuth(true, false), Optional.empty());
    assertThat(get(servers, "/who", "Authorization", basic("alice", "s3cret")).statusCode())
        .isEqualTo(403);
    assertThat(get(servers, "/healthz").statusCode()).isEqualTo(200);
  }

  @Test
  void too_many_failures_get_429_and_an_unavailable_hook_503() throws Exception {
    try (HookServer server = new HookServer(HookServer.status(401))) {
      checkLoginsBy(server);
      HttpServers servers =
          servers(AccessFixtures.access(Optional.empty()), REQUIRED, Optional.empty());
      server.answer(HookServer.status(503));
      var unavailable = get(servers, "/who", "Authorization", basic("a", "x"));
      assertThat(unavailable.statusCode()).isEqualTo(503);
      assertThat(unavailable.headers().firstValue("Retry-After")).isPresent();
      server.answer(HookServer.status(401));
      for (int i = 0; i < 20; i++) {
        assertThat(get(servers, "/who", "Authorization", basic("a", "x" + i)).statusCode())
            .isEqualTo(401);
      }
      var limited = get(servers, "/who", "Authorization", basic("a", "y"));
      assertThat(limited.statusCode()).isEqualTo(429);
      assertThat(Integer.parseInt(limited.headers().firstValue("Retry-After").orElseThrow()))
          .isBetween(1, 5);
      assertThat(limited.body()).contains("too many failed logins").contains("try again in ");
      assertThat(server.asked).allMatch(asked -> asked.uri().equals("/?transport=HTTP"));
    }
  }

  @Test
  void clients_behind_a_proxy_are_distinguished_by_x_forwarded_for() throws Exception {
    try (HookServer server = new HookServer(HookServer.status(401))) {
      checkLoginsBy(server);
      HttpServers servers =
          servers(
              AccessFixtures.access(Optional.empty(), 3, 100),
              ListenerAuth.OPTIONAL,
              Optional.empty(),
              List.of(),
              List.of(Cidr.parse("127.0.0.1/32"), Cidr.parse("198.51.100.0/24")));
      String forwardedChain = "203.0.113.%d, 192.0.2.1, 198.51.100.7";
      for (int i = 0; i < 3; i++) {
        assertThat(guess(servers, forwardedChain.formatted(i)).statusCode()).isEqualTo(401);
      }
      assertThat(guess(servers, forwardedChain.formatted(9)).statusCode()).isEqualTo(429);
      assertThat(guess(servers, "192.0.2.1").statusCode()).isEqualTo(429);
      assertThat(guess(servers, "192.0.2.2").statusCode()).isEqualTo(401);
      assertThat(get(servers, "/where", FORWARDED, "192.0.2.1", FORWARDED, "192.0.2.2").body())
          .isEqualTo("192.0.2.2");
      assertThat(get(servers, "/where", FORWARDED, "2001:db8::1").body())
          .isEqualTo("2001:db8:0:0:0:0:0:1");
      for (String nobody : List.of("unknown", "", "x, y", "198.51.100.1")) {
        assertThat(get(servers, "/where", FORWARDED, nobody).statusCode())
            .as(nobody)
            .isEqualTo(200);
      }
      assertThat(get(servers, "/where").body()).isEqualTo("127.0.0.1");
    }
  }

  @Test
  void x_forwarded_for_is_ignored_unless_a_proxy_sends_it() throws Exception {
    HttpServers servers =
        servers(
            users(),
            ListenerAuth.OPTIONAL,
            Optional.empty(),
            List.of(),
            List.of(Cidr.parse("127.0.0.2/32")));
    assertThat(get(servers, "/where", FORWARDED, "192.0.2.1").body()).isEqualTo("127.0.0.1");
    HttpServers withoutProxies = servers(users(), ListenerAuth.OPTIONAL, Optional.empty());
    assertThat(get(withoutProxies, "/where", FORWARDED, "192.0.2.1").body()).isEqualTo("127.0.0.1");
  }

  private static java.net.http.HttpResponse<String> guess(HttpServers servers, String forwardedFor)
      throws Exception {
    return get(
        servers,
        "/who",
        FORWARDED,
        forwardedFor,
        "Authorization",
        basic("a", "x" + System.nanoTime()));
  }

  @Test
  @Needs(Prerequisite.CURL)
  void curl_connects_over_https_and_a_changed_certificate_is_reloaded() throws Exception {
    PeerCertificate used = AccessFixtures.certificate(directory.resolve("tls"));
    HttpServers servers =
        servers(
            users(),
            new ListenerAuth(true, false),
            Optional.of(new TlsIdentity(AccessFixtures.pem(used), fileWatcher)));
    assertThat(curl(servers, used, "-u", "alice:s3cret")).isZero();
    assertThat(Files.readString(directory.resolve("printed"))).isEqualTo("alice");
    assertThat(curl(servers, used, "-H", "Authorization: Bearer alice.s3cret")).isZero();
    assertThat(curl(servers, used, "-u", "alice:wrong")).isEqualTo(22);
    PeerCertificate other = AccessFixtures.certificate(directory.resolve("other"));
    Files.copy(other.certificate(), used.certificate(), StandardCopyOption.REPLACE_EXISTING);
    Files.copy(other.key(), used.key(), StandardCopyOption.REPLACE_EXISTING);
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (curl(servers, other, "-u", "alice:s3cret") != 0) {
      assertThat(System.nanoTime() - deadline).isNegative();
      LockSupport.parkNanos(100_000_000);
    }
  }

  /** Returns curl's exit status: 22 for HTTP 400 and above, 60 for an untrusted certificate. */
  private int curl(HttpServers servers, PeerCertificate trusted, String... more) throws Exception {
    List<String> options = new ArrayList<>(List.of("--cacert", trusted.authority().toString()));
    options.addAll(List.of(more));
    return curl("https://127.0.0.1:" + servers.httpPort() + "/who", options.toArray(String[]::new));
  }

  private int curl(String url, String... options) throws Exception {
    List<String> command = new ArrayList<>(List.of("curl", "-sSf", "--noproxy", "*"));
    command.addAll(List.of(options));
    command.add(url);
    Process process;
    try {
      process =
          new ProcessBuilder(command)
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .redirectOutput(directory.resolve("printed").toFile())
              .start();
    } catch (IOException e) {
      return -1;
    }
    if (!process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
      process.destroyForcibly();
      throw new IllegalStateException("curl did not exit in time");
    }
    return process.exitValue();
  }
}
