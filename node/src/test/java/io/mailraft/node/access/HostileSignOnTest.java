package io.mailraft.node.access;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import com.google.common.util.concurrent.Uninterruptibles;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.mailraft.api.admin.AccountsGrpc;
import io.mailraft.api.admin.ListSessionsRequest;
import io.mailraft.api.admin.SessionInfo;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.TestNode;
import io.mailraft.testkit.cluster.Await;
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
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Single sign-on with invalid answers of the provider, and with callbacks of strangers. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class HostileSignOnTest {
  private static final String CLAIMS = "'sub': 'ann', 'aud': 'mailraft'";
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
  private String issuer;
  private TestNode node;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    key = KeyPairGenerator.getInstance("RSA").generateKeyPair();
    provider = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    provider.setExecutor(threads);
    provider.createContext("/", this::answer);
    provider.start();
    issuer = "http://127.0.0.1:" + provider.getAddress().getPort();
    node =
        TestNode.in(directory)
            .http("auth: { required: false, anyDomain: false }, anonymous: [send, read, operate]")
            .start(
                """
                zones: { default: {} }
                console:
                  oidc: { issuer: "%s", clientId: mailraft, secret: console, url: "http://localhost", roles: { read: [support] } }
                """
                    .formatted(issuer));
    node.setSecret("console", "secret of the test");
  }

  @BeforeEach
  void restoreAnswers() {
    answers.clear();
    answers.put(
        "/.well-known/openid-configuration",
        """
        {'issuer': '%1$s', 'authorization_endpoint': '%1$s/login', 'token_endpoint': '%1$s/token',
         'jwks_uri': '%1$s/keys', 'userinfo_endpoint': '%1$s/user', 'subject_types_supported': ['public']}
        """
            .formatted(issuer));
    answers.put(
        "/keys",
        "{'keys': [{'kty': 'RSA', 'e': 'AQAB', 'n': '%s'}]}"
            .formatted(base64(((RSAPublicKey) key.getPublic()).getModulus().toByteArray())));
    answers.put("/user", "{'sub': 'ann'}");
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
        isGuess || new String(body, UTF_8).contains("invalid_client") ? 400 : 200, body.length);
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
        "{'iss': '%s', 'iat': %d, 'exp': %d, 'nonce': '%s', 'groups': ['support'], %s}"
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

  private static String location(HttpResponse<Void> response) {
    return response.headers().firstValue("Location").orElse("status " + response.statusCode());
  }

  /** Signs in from a new address, and returns where the browser is sent. */
  private String signIn(String claims) throws Exception {
    String address = "127.0.1." + ++users;
    HttpResponse<Void> begun = get(address, "begin", "a=b");
    Map<String, String> query =
        Splitter.on('&').withKeyValueSeparator('=').split(URI.create(location(begun)).getQuery());
    answers.putIfAbsent(
        "/token",
        "{'access_token': 'a', 'token_type': 'Bearer', 'id_token': '%s'}"
            .formatted(idToken(claims, query.getOrDefault("nonce", ""))));
    String cookie = begun.headers().firstValue("Set-Cookie").orElseThrow();
    return location(
        get(
            address,
            "callback?code=right&state=" + query.get("state"),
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
    assertThat(
            node.admin()
                .call(
                    AccountsGrpc.getListSessionsMethod(),
                    ListSessionsRequest.getDefaultInstance(),
                    TIMEOUT)
                .getSessionsList())
        .extracting(SessionInfo::getAccount)
        .anyMatch(name -> name.contains("ann@"))
        .noneMatch(name -> name.contains("boss"));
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

  @Test
  void a_refused_client_secret_is_a_problem_until_it_is_replaced() throws Exception {
    answers.put("/token", "{'error': 'invalid_client'}");
    assertThat(signIn(CLAIMS)).isEqualTo(FAILED);
    node.awaitProblem("warning credential: Single sign-on fails");
    node.setSecret("console", "new secret");
    node.awaitNoProblem("Single sign-on");
  }
}
