package io.mailraft.policy.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.common.base.Ascii;
import com.google.common.collect.Comparators;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.config.zone.ZoneSecurity;
import io.mailraft.delivery.SecretReader;
import io.mailraft.runtime.health.Findings;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.health.Problem.Severity;
import io.mailraft.runtime.json.Json;
import io.mailraft.runtime.text.TextForm;
import io.mailraft.runtime.tls.HttpClients;
import io.mailraft.security.secrets.SecretStore;
import io.mailraft.security.secrets.SecretsUnavailableException;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reader of secrets that also requests the access tokens for logins with OAuth 2.0 (RFC 6749 4.4
 * and 6). All connections of a login share one request and its result. Thread-safe.
 */
public final class AccessTokens implements SecretReader {
  private static final Logger LOG = LoggerFactory.getLogger(AccessTokens.class);

  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final long RESPONSE_BYTES_MAX = 64 << 10;
  private static final int DESCRIPTION_CHARS_MAX = 500;

  /** Shortest time between two requests, also after a failure or a refused token. */
  private static final Duration REQUEST_INTERVAL = Duration.ofSeconds(10);

  /** Times between the requests of {@link #check}: after a failure, a success, and the start. */
  private static final Duration RETRY_INTERVAL = Duration.ofMinutes(1);

  private static final Duration TEST_INTERVAL = Duration.ofDays(1);
  private static final Duration FIRST_TEST_DELAY = Duration.ofMinutes(10);

  private static final long LIFETIME_DEFAULT_SECONDS = 600;
  private static final long LIFETIME_MAX_SECONDS = 86_400;

  /** A token must fit into a line of AUTH (RFC 4954 4) and must not change its fields. */
  private static final TextForm TOKEN = TextForm.of("!-~", 1, 8_000);

  /** The description of an error is only logged, because senders see the reason. */
  private static final TextForm ERROR_CODE = TextForm.of("a-z_", 1, 40);

  private final HttpClients clients;
  private final Secrets secrets;
  private final LongSupplier nanoClock;
  private final Cache<ZoneSecurity.Login, Request> requests =
      Caffeine.newBuilder().expireAfterAccess(Duration.ofSeconds(LIFETIME_MAX_SECONDS)).build();

  /** Last result of each login of the cluster document. */
  private final Map<ZoneSecurity.Login, Result> results = new ConcurrentHashMap<>();

  /**
   * @param dueNanos time of the next request, unless mail needs one earlier
   */
  private record Result(Optional<Exception> failure, long dueNanos) {}

  /** Answer that the credentials are invalid (RFC 6749 5.2). Only an operator can correct them. */
  private static final class RefusedException extends IOException {
    private static final long serialVersionUID = 1;

    RefusedException(String message) {
      super(message);
    }
  }

  /** Stored secrets. */
  interface Secrets extends SecretReader {
    /** Replaces a secret, and waits for the commit. */
    void replace(String name, String value) throws SecretsUnavailableException;
  }

  /** Request for a token, and the time for which its result is used. */
  private static final class Request {
    private final CompletableFuture<String> token = new CompletableFuture<>();
    private final long startNanos;
    private volatile Duration validity = REQUEST_INTERVAL;

    private Request(long startNanos) {
      this.startNanos = startNanos;
    }

    private boolean isCurrent(long nowNanos) {
      return !token.isDone() || nowNanos - startNanos < validity.toNanos();
    }
  }

  /** Creates a reader for the secrets of the cluster. */
  public AccessTokens(HttpClients clients, SecretStore store) {
    this(
        clients,
        new Secrets() {
          @Override
          public CompletableFuture<Optional<String>> read(String name) {
            return store.read(name);
          }

          @Override
          public void replace(String name, String value) throws SecretsUnavailableException {
            store.set(name, value.getBytes(UTF_8));
          }
        },
        System::nanoTime);
  }

  AccessTokens(HttpClients clients, Secrets secrets, LongSupplier nanoClock) {
    this.clients = clients;
    this.secrets = secrets;
    this.nanoClock = nanoClock;
  }

  @Override
  public CompletableFuture<Optional<String>> read(String name) {
    return secrets.read(name);
  }

  @Override
  public CompletableFuture<String> accessToken(ZoneSecurity.Login login) {
    long now = nanoClock.getAsLong();
    return requests
        .asMap()
        .compute(login, (_, last) -> last != null && last.isCurrent(now) ? last : start(login, now))
        .token
        .copy();
  }

  @Override
  public void onTokenRefused(ZoneSecurity.Login login) {
    Request last = requests.getIfPresent(login);
    if (last != null) {
      last.validity = REQUEST_INTERVAL;
    }
  }

  @Override
  public void forgetFailures() {
    requests.asMap().values().removeIf(request -> request.token.isCompletedExceptionally());
  }

  /**
   * Adds the logins that get no token, and requests their tokens again without waiting for mail.
   *
   * @param testsUnused whether this node also requests a token for each login that has had none for
   *     a day. This finds an expired secret before mail needs it, and keeps refresh tokens alive
   *     that expire without use.
   */
  public void check(Collection<ZoneConfig> zones, boolean testsUnused, Findings findings) {
    Map<ZoneSecurity.Login, String> logins = new LinkedHashMap<>();
    for (ZoneConfig zone : zones) {
      zone.security()
          .login()
          .filter(login -> login.oauth2().isPresent())
          .ifPresent(login -> logins.putIfAbsent(login, zone.name()));
    }
    check(logins, testsUnused, findings);
  }

  /**
   * @param logins logins with OAuth 2.0, and a zone of each
   */
  void check(Map<ZoneSecurity.Login, String> logins, boolean testsUnused, Findings findings) {
    results.keySet().retainAll(logins.keySet());
    logins.forEach((login, zone) -> {
      Result last = results.computeIfAbsent(login, _ -> result(Optional.empty(), FIRST_TEST_DELAY));
      last.failure().ifPresent(failure -> findings.add(problem(zone, failure)));
      if ((testsUnused || last.failure().isPresent())
          && nanoClock.getAsLong() - last.dueNanos() >= 0) {
        var _ = accessToken(login); // The request stores its result.
      }
    });
  }

  private Result result(Optional<Exception> failure, Duration untilNext) {
    return new Result(failure, nanoClock.getAsLong() + untilNext.toNanos());
  }

  private static Problem problem(String zone, Exception failure) {
    boolean isRefused = failure instanceof RefusedException;
    String text = "The login of zone " + zone + " gets no OAuth token, so its mail cannot leave";
    return Problem.ofNode(Kind.CREDENTIAL, isRefused ? Severity.CRITICAL : Severity.WARNING, text)
        .withCause(Objects.toString(failure.getMessage(), failure.toString()))
        .withRemedy(
            isRefused
                ? "create a new client secret or refresh token at the provider, and store it with \"mailraft secret set\""
                : "check the secrets of the login, and the connection to its tokenUrl");
  }

  private Request start(ZoneSecurity.Login login, long nowNanos) {
    Request request = new Request(nowNanos);
    Thread.ofVirtual()
        .name("access-token")
        .start(() -> {
          try {
            String token = token(login, request);
            results.put(login, result(Optional.empty(), TEST_INTERVAL));
            request.token.complete(token);
          } catch (IOException | RuntimeException e) {
            LOG.warn("no access token user={} error=\"{}\"", login.user(), e.getMessage());
            results.put(login, result(Optional.of(e), RETRY_INTERVAL));
            request.token.completeExceptionally(e);
          }
        });
    return request;
  }

  private String token(ZoneSecurity.Login login, Request request) throws IOException {
    ZoneSecurity.OAuth2 client = login.oauth2().orElseThrow();
    Map<String, String> form = new LinkedHashMap<>();
    form.put(
        "grant_type",
        client.refreshTokenSecret().isPresent() ? "refresh_token" : "client_credentials");
    form.put("client_id", client.clientId());
    if (!login.secret().isEmpty()) {
      form.put("client_secret", secret(login.secret()));
    }
    client.scope().ifPresent(scope -> form.put("scope", scope));
    if (client.refreshTokenSecret().isPresent()) {
      form.put("refresh_token", secret(client.refreshTokenSecret().get()));
    }
    JsonNode answer = post(client.tokenUrl(), form);
    String token = answer.path("access_token").asText();
    if (!TOKEN.matches(token)) {
      throw new IOException(client.tokenUrl().getHost() + " has sent no valid access_token");
    }
    String refreshToken = answer.path("refresh_token").asText();
    if (client.refreshTokenSecret().isPresent()
        && answer.path("refresh_token").isTextual()
        && TOKEN.matches(refreshToken)
        && !refreshToken.equals(form.get("refresh_token"))) {
      store(client.refreshTokenSecret().get(), refreshToken);
    }
    long seconds =
        Math.clamp(
            answer.path("expires_in").asLong(LIFETIME_DEFAULT_SECONDS), 0, LIFETIME_MAX_SECONDS);
    // The rest of the lifetime is for connections that are being opened.
    request.validity = Comparators.max(REQUEST_INTERVAL, Duration.ofSeconds(seconds * 4 / 5));
    return token;
  }

  private String secret(String name) throws IOException {
    return secrets
        .read(name)
        .join()
        .orElseThrow(() -> new IOException("the secret " + name + " is missing or cannot be read"));
  }

  /** Stores a new refresh token for all nodes, because the server can revoke the old one. */
  private void store(String name, String refreshToken) {
    try {
      secrets.replace(name, refreshToken);
    } catch (SecretsUnavailableException e) {
      LOG.warn(
          "new refresh token not stored, the old one stays in use secret={}: {}",
          name,
          e.getMessage());
    }
  }

  private JsonNode post(URI url, Map<String, String> form) throws IOException {
    String body =
        form.entrySet().stream()
            .map(field -> field.getKey() + '=' + URLEncoder.encode(field.getValue(), UTF_8))
            .collect(Collectors.joining("&"));
    HttpResponse<byte[]> response =
        clients.fetch(
            HttpRequest.newBuilder(url)
                .header("Content-Type", "application/x-www-form-urlencoded")
                .header("Accept", "application/json")
                .POST(BodyPublishers.ofString(body))
                .build(),
            RESPONSE_BYTES_MAX,
            TIMEOUT);
    if (response.statusCode() != 200) {
      String error =
          url.getHost()
              + " has answered with status "
              + response.statusCode()
              + logError(response.body(), form);
      throw response.statusCode() == 400 || response.statusCode() == 401
          ? new RefusedException(error)
          : new IOException(error);
    }
    return Json.parse(response.body());
  }

  /** Logs the description of an error (RFC 6749 5.2), and returns its code in parentheses. */
  private static String logError(byte[] body, Map<String, String> form) {
    try {
      JsonNode error = Json.parse(body);
      String description = error.path("error_description").asText();
      for (String field : List.of("client_secret", "refresh_token")) {
        if (form.containsKey(field)) {
          description =
              description
                  .replace(form.get(field), "...")
                  .replace(URLEncoder.encode(form.get(field), UTF_8), "...");
        }
      }
      if (!description.isEmpty()) {
        LOG.warn(
            "access token refused description=\"{}\"",
            Ascii.truncate(description, DESCRIPTION_CHARS_MAX, "..."));
      }
      String code = error.path("error").asText();
      return ERROR_CODE.matches(code) ? " (" + code + ")" : "";
    } catch (IOException _) {
      return ""; // The page of a proxy.
    }
  }
}
