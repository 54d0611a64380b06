package io.mailraft.node.access;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import com.google.common.util.concurrent.Uninterruptibles;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.mailraft.api.admin.AccountsGrpc;
import io.mailraft.api.admin.ListSessionsRequest;
import io.mailraft.api.admin.SessionInfo;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.TestNode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.security.interfaces.RSAPublicKey;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Single sign-on with stand-ins for the usual providers, with invalid answers, and with callbacks
 * of strangers.
 */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SignOnTest {
  private static final String CLAIMS = "'sub': 'ann', 'aud': 'mailraft'";
  private static final String ROLES = "roles: { read: [support] }";
  private static final String SIGNED_IN = "/";
  private static final String FAILED = "/#failed=error";

  /** Answers of the provider by path, as JSON in single quotes. */
  private final Map<String, String> answers = new ConcurrentHashMap<>();

  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final AtomicInteger guesses = new AtomicInteger();
  private volatile CountDownLatch refusal = new CountDownLatch(0);
  private int users;
  private KeyPair key;
  private HttpServer provider;
  private String origin;
  private String issuer = "";
  private TestNode node;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    key = KeyPairGenerator.getInstance("RSA").generateKeyPair();
    provider = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    provider.setExecutor(threads);
    provider.createContext("/", this::answer);
    provider.start();
    origin = "http://127.0.0.1:" + provider.getAddress().getPort();
    node =
        TestNode.in(directory)
            .http("auth: { required: false, anyDomain: false }, anonymous: [send, read, operate]")
            .start("zones: { default: {} }\n");
    node.setSecret("console", "secret of the test");
  }

  @BeforeEach
  void restoreAnswers() throws Exception {
    answers.clear();
    use("", "", ROLES);
    answers.put(
        "/keys",
        "{'keys': [{'kty': 'RSA', 'e': 'AQAB', 'n': '%s'}]}"
            .formatted(base64(((RSAPublicKey) key.getPublic()).getModulus().toByteArray())));
    answers.put("/user", "{'sub': 'ann'}");
  }

  /**
   * Lets the node use the provider below a path.
   *
   * @param metadata further fields of the discovery document, each before a comma
   * @param keys further keys of {@code console.oidc}
   */
  private void use(String path, String metadata, String keys) throws Exception {
    String next = origin + path;
    answers.put(
        CharMatcher.is('/').trimTrailingFrom(path) + "/.well-known/openid-configuration",
        """
        {%3$s 'issuer': '%2$s', 'authorization_endpoint': '%1$s/login%4$s', 'token_endpoint': '%1$s/token',
         'jwks_uri': '%1$s/keys', 'userinfo_endpoint': '%1$s/user', 'subject_types_supported': ['public']}
        """
            .formatted(origin, next, metadata, path));
    if (!next.equals(issuer)) {
      issuer = next;
      node.apply(
          """
          zones: { default: {} }
          console:
            oidc: { issuer: "%s", clientId: mailraft, secret: console, url: "http://localhost", %s }
          """
              .formatted(issuer, keys));
      Await.until(
          TIMEOUT, "the node uses " + issuer, () -> loginPage().contains("/login" + path + "?"));
    }
  }

  private String loginPage() {
    return location(node.http().get("/console/oidc/begin"));
  }

  @AfterAll
  void stop() throws IOException {
    node.close();
    provider.stop(0);
    threads.shutdownNow();
  }

  private void answer(HttpExchange exchange) throws IOException {
    boolean isGuess =
        new String(exchange.getRequestBody().readAllBytes(), UTF_8).contains("code=guess");
    if (isGuess) {
      guesses.incrementAndGet();
      Uninterruptibles.awaitUninterruptibly(refusal);
    }
    byte[] body =
        json(isGuess ? "{}" : answers.getOrDefault(exchange.getRequestURI().getPath(), "{}"));
    exchange.getResponseHeaders().set("Content-Type", "application/json");
    exchange.sendResponseHeaders(
        isGuess || new String(body, UTF_8).contains("_client") ? 400 : 200, body.length);
    exchange.getResponseBody().write(body);
    exchange.close();
  }

  private static byte[] json(String text) {
    return text.replace('\'', '"').getBytes(UTF_8);
  }

  private static String base64(byte[] bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }

  private String idToken(String claims, String nonce) throws GeneralSecurityException {
    long now = Instant.now().getEpochSecond();
    String payload =
        "{'iss': '%s', 'iat': %d, 'exp': %d, 'nonce': '%s', %s}"
            .formatted(issuer, now, now + 600, nonce, claims);
    String signed = base64(json("{'alg': 'RS256'}")) + "." + base64(json(payload));
    Signature signature = Signature.getInstance("SHA256withRSA");
    signature.initSign(key.getPrivate());
    signature.update(signed.getBytes(UTF_8));
    return signed + "." + base64(signature.sign());
  }

  private HttpResponse<Void> get(String address, String path, String cookie) throws Exception {
    try (HttpClient client =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .localAddress(InetAddress.ofLiteral(address))
            .build()) {
      return client.send(
          HttpRequest.newBuilder(URI.create(node.http().url() + "/console/oidc/" + path))
              .header("Cookie", cookie)
              .timeout(TIMEOUT)
              .build(),
          HttpResponse.BodyHandlers.discarding());
    }
  }

  private static String location(HttpResponse<?> response) {
    return response.headers().firstValue("Location").orElse("status " + response.statusCode());
  }

  /** Signs in from a new address, and returns where the browser is sent. */
  private String signIn(String claims) throws Exception {
    return signIn(_ -> "'groups': ['support'], " + claims);
  }

  /** Like {@link #signIn(String)}, with claims that depend on the requested scopes. */
  private String signIn(Function<List<String>, String> claimsOfScopes) throws Exception {
    String address = "127.0.1." + ++users;
    HttpResponse<Void> begun = get(address, "begin", "a=b");
    Map<String, String> query =
        Splitter.on('&').withKeyValueSeparator('=').split(URI.create(location(begun)).getQuery());
    String claims =
        claimsOfScopes.apply(
            Splitter.on(CharMatcher.anyOf("+ ")).splitToList(query.getOrDefault("scope", "")));
    answers.putIfAbsent(
        "/token",
        "{'access_token': 'a', 'token_type': 'Bearer', 'id_token': '%s'}"
            .formatted(idToken(claims, query.getOrDefault("nonce", ""))));
    String cookie = begun.headers().firstValue("Set-Cookie").orElseThrow();
    return location(
        get(
            address,
            "callback?code=" + "long".repeat(500) + "&session_state=1&state=" + query.get("state"),
            cookie.substring(0, cookie.indexOf(';'))));
  }

  private String guess(int stranger) throws Exception {
    String part = "a".repeat(43);
    return location(
        get(
            "127.0.2." + stranger,
            "callback?code=guess&state=" + part,
            "mailraft-sign-in=" + String.join(".", part, part, part)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "/keys | {'keys': [null]}",
        "/keys | null",
        "/user | {'sub': ''}",
        "/token | {'access_token': 'a', 'token_type': 'Bearer', 'id_token': 'bnVsbA.e30.AA'}"
      })
  void an_invalid_answer_leads_back_to_the_console(String path, String answer) throws Exception {
    answers.put(path, answer);
    assertThat(signIn(CLAIMS)).isEqualTo(FAILED);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "'aud': ['mailraft', 'other'], 'azp': 'mailraft' | " + SIGNED_IN,
        "'aud': ['mailraft', 'other'], 'azp': 'other' | " + FAILED,
        "'aud': 'other' | " + FAILED
      })
  void a_token_must_be_issued_to_this_client(String claims, String location) throws Exception {
    assertThat(signIn("'sub': 'ann', " + claims)).isEqualTo(location);
  }

  @Test
  void i12_an_unverified_address_is_not_the_name_of_a_user() throws Exception {
    for (String claims :
        List.of(
            "'email': 'ann@example.com', 'email_verified': true",
            "'email': 'boss@example.com', 'email_verified': false",
            "'email': 'boss@example.com', 'email_verified': 'false'")) {
      answers.remove("/token");
      assertThat(signIn(CLAIMS + ", " + claims)).isEqualTo(SIGNED_IN);
    }
    assertThat(sessions())
        .anyMatch(name -> name.contains("ann@"))
        .noneMatch(name -> name.contains("boss"));
  }

  private List<String> sessions() throws Exception {
    return node
        .admin()
        .call(
            AccountsGrpc.getListSessionsMethod(), ListSessionsRequest.getDefaultInstance(), TIMEOUT)
        .getSessionsList()
        .stream()
        .map(SessionInfo::getAccount)
        .toList();
  }

  /**
   * The settings are those of the reference page. Keycloak and Entra ID refuse a scope that they do
   * not list. A provider sends the groups only for one scope.
   */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          /realms/example          | openid email profile roles offline_access | openid  | /mail-admins                         | kim
          /tenant-id/v2.0          | openid profile email offline_access       | openid  | 3f2b8c1e-5d47-4a90-b6e2-7c1d9e0a4f58 | eva@example.com
          /application/o/mailraft/ | openid email profile                      | profile | mail-admins                          | aki
          /with-scope-for-groups   | openid email groups                       | groups  | mail-admins                          | dan
          """)
  void the_default_scopes_fit_the_usual_providers(
      String path, String supported, String scopeOfGroups, String group, String name)
      throws Exception {
    use(
        path,
        "'scopes_supported': ['" + supported.replace(" ", "', '") + "'],",
        "nameClaim: preferred_username, roles: { admin: [" + group + "] }");

    String location =
        signIn(scopes -> {
          assertThat(scopes).isSubsetOf(Splitter.on(' ').splitToList(supported));
          return CLAIMS
              + ", 'email': 'a@example.com', 'email_verified': false, 'preferred_username': '%s'"
                  .formatted(name)
              + (scopes.contains(scopeOfGroups) ? ", 'groups': ['" + group + "']" : "");
        });

    assertThat(location).isEqualTo(SIGNED_IN);
    assertThat(sessions()).contains(name + ": sso");
  }

  @Test
  void scopes_of_the_operator_replace_the_default() throws Exception {
    use("/own-scopes", "'scopes_supported': ['openid', 'groups'],", "scopes: [teams], " + ROLES);
    assertThat(loginPage()).contains("teams").doesNotContain("groups", "email");
  }

  @Test
  void groups_that_the_provider_has_left_out_are_an_error_and_no_missing_role() throws Exception {
    assertThat(signIn(_ -> CLAIMS)).isEqualTo("/#failed=role");
    answers.remove("/token");
    assertThat(signIn(_ -> CLAIMS + ", '_claim_names': {'groups': 'src1'}")).isEqualTo(FAILED);
  }

  @Test
  void i13_strangers_whose_codes_were_refused_do_not_block_a_sign_in() throws Exception {
    int strangers = 8;
    for (int i = 1; i <= strangers; i++) {
      assertThat(guess(i)).isEqualTo(FAILED);
    }
    guesses.set(0);
    refusal = new CountDownLatch(1);
    List<Future<String>> flood = new ArrayList<>();
    try {
      for (int i = 1; i <= strangers; i++) {
        int stranger = i;
        flood.add(threads.submit(() -> guess(stranger)));
      }
      Await.until(
          TIMEOUT,
          "each callback has failed, or waits for the provider",
          () -> guesses.get() + flood.stream().filter(Future::isDone).count() >= strangers);
      assertThat(signIn(CLAIMS)).isEqualTo(SIGNED_IN);
    } finally {
      refusal.countDown();
    }
    for (Future<String> callback : flood) {
      assertThat(callback.get()).isEqualTo(FAILED);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"invalid_client", "unauthorized_client"})
  void a_refused_client_secret_is_a_problem_until_it_is_replaced(String error) throws Exception {
    answers.put("/token", "{'error': '" + error + "'}");
    assertThat(signIn(CLAIMS)).isEqualTo(FAILED);
    node.awaitProblem("warning credential: Single sign-on fails");
    node.setSecret("console", "secret after " + error);
    node.awaitNoProblem("Single sign-on");
  }
}
