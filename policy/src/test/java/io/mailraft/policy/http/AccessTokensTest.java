package io.mailraft.policy.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.mailraft.config.zone.ZoneSecurity;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import io.mailraft.runtime.health.Findings;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Severity;
import io.mailraft.runtime.tls.Authorities;
import io.mailraft.runtime.tls.HttpClients;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Lifetime of access tokens, and the rotation of refresh tokens. */
final class AccessTokensTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final Map<String, String> stored =
      new ConcurrentHashMap<>(Map.of("client", "secret", "refresh", "r0"));
  private final AtomicLong nanos = new AtomicLong();

  @ParameterizedTest
  @ValueSource(strings = {"client", ""})
  void a_token_is_used_until_it_expires_or_is_refused(String secret) throws Exception {
    HttpServer server = HttpServer.create(SmtpSink.loopback(0), 0);
    server.createContext(
        "/",
        exchange -> {
          String form = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
          int next =
              Integer.parseInt(
                      form.substring(form.indexOf("refresh_token=r") + "refresh_token=r".length()))
                  + 1;
          byte[] answer =
              "{\"access_token\": \"a%1$d\", \"refresh_token\": \"r%1$d\", \"expires_in\": \"100\"}"
                  .formatted(next)
                  .getBytes(UTF_8);
          exchange.sendResponseHeaders(
              form.contains("client_secret") == secret.isEmpty() ? 401 : 200, answer.length);
          exchange.getResponseBody().write(answer);
          exchange.close();
        });
    server.start();
    AccessTokens tokens = tokens();
    URI url = URI.create("http://127.0.0.1:" + server.getAddress().getPort() + "/");
    ZoneSecurity.Login login =
        new ZoneSecurity.Login(
            "ann",
            secret,
            Optional.of(
                new ZoneSecurity.OAuth2(url, "id", Optional.empty(), Optional.of("refresh"))));
    try {
      assertThat(after(0, tokens, login)).isEqualTo("a1");
      assertThat(after(79, tokens, login)).isEqualTo("a1");
      assertThat(after(2, tokens, login)).isEqualTo("a2");
      tokens.onTokenRefused(login);
      assertThat(after(1, tokens, login))
          .as("a host that refuses all tokens causes few requests")
          .isEqualTo("a2");
      assertThat(after(10, tokens, login)).isEqualTo("a3");
      assertThat(stored).containsEntry("refresh", "r3");
    } finally {
      server.stop(0);
    }
    assertThatThrownBy(() -> after(100, tokens, login))
        .hasMessageContaining("no answer from 127.0.0.1");
  }

  private AccessTokens tokens() {
    return new AccessTokens(
        new HttpClients(Authorities.of(List.of())),
        new AccessTokens.Secrets() {
          @Override
          public CompletableFuture<Optional<String>> read(String name) {
            return CompletableFuture.completedFuture(Optional.ofNullable(stored.get(name)));
          }

          @Override
          public void replace(String name, String value) {
            stored.put(name, value);
          }
        },
        nanos::get);
  }

  private String after(int seconds, AccessTokens tokens, ZoneSecurity.Login login) {
    nanos.addAndGet(TimeUnit.SECONDS.toNanos(seconds));
    return tokens.accessToken(login).join();
  }

  @Test
  void an_unused_login_is_tested_daily_and_a_refused_one_until_it_works() throws Exception {
    AtomicInteger status = new AtomicInteger(401);
    AtomicInteger requests = new AtomicInteger();
    HttpServer server = HttpServer.create(SmtpSink.loopback(0), 0);
    server.createContext(
        "/",
        exchange -> {
          byte[] answer =
              "{\"access_token\": \"a\", \"error\": \"invalid_client\"}".getBytes(UTF_8);
          requests.incrementAndGet();
          exchange.sendResponseHeaders(status.get(), answer.length);
          exchange.getResponseBody().write(answer);
          exchange.close();
        });
    server.start();
    try {
      URI url = URI.create("http://127.0.0.1:" + server.getAddress().getPort() + "/");
      Map<ZoneSecurity.Login, String> logins =
          Map.of(
              new ZoneSecurity.Login(
                  "ann",
                  "client",
                  Optional.of(
                      new ZoneSecurity.OAuth2(url, "id", Optional.empty(), Optional.empty()))),
              "relay");
      AccessTokens tokens = tokens();
      Supplier<List<Problem>> problems =
          () -> {
            Findings findings = new Findings(Instant.EPOCH);
            tokens.check(logins, true, findings);
            return findings.problems();
          };
      assertThat(problems.get()).isEmpty();
      nanos.addAndGet(TimeUnit.MINUTES.toNanos(10));
      Await.until(TIMEOUT, "the refusal", () -> !problems.get().isEmpty());
      assertThat(problems.get().getFirst().severity()).isEqualTo(Severity.CRITICAL);
      assertThat(problems.get().getFirst().cause()).contains("invalid_client");

      status.set(200);
      nanos.addAndGet(TimeUnit.MINUTES.toNanos(1));
      Await.until(TIMEOUT, "the end of the problem", () -> problems.get().isEmpty());
      assertThat(requests).hasValue(2);

      status.set(400);
      nanos.addAndGet(TimeUnit.DAYS.toNanos(1));
      Await.until(TIMEOUT, "the daily test", () -> !problems.get().isEmpty());
    } finally {
      server.stop(0);
    }
  }
}
