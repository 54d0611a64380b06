package io.mailraft.policy.http;

import com.linecorp.armeria.client.circuitbreaker.CircuitBreaker;
import io.mailraft.config.hook.HttpHookConfig;
import io.mailraft.config.hook.SecretHeaders;
import io.mailraft.runtime.tls.HttpClients;
import io.mailraft.security.secrets.StoredSecrets;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/**
 * HTTP client for one hook of the operator's application. Limits size and time of an answer. A
 * circuit breaker skips calls for some seconds after half of them have failed.
 */
public final class HookClient implements AutoCloseable {
  private static final long RESPONSE_BYTES_MAX = 256 << 10;
  private static final int BREAKER_CALLS_MIN = 10;
  private static final double BREAKER_FAILURE_RATE = 0.5;
  private static final Duration BREAKER_OPEN_TIME = Duration.ofSeconds(3);

  /** Status codes that a reverse proxy returns while the application is down: 502 to 504. */
  private static final Set<Integer> PROXY_ERRORS = Set.of(502, 503, 504);

  private static final Set<Integer> STATUS_WITHOUT_BODY = Set.of(204, 205, 304);

  private final HttpClient client;
  private final CircuitBreaker breaker;
  private final URI url;
  private final Duration timeout;
  private final SecretHeaders secretHeaders;
  private final StoredSecrets secrets;

  /**
   * An answer of the application.
   *
   * @param headers all header fields, including those that describe the length of the body
   */
  @SuppressWarnings("ArrayRecordComponent") // Answers are never compared.
  public record Answer(int status, HttpHeaders headers, byte[] body) {

    /** Returns whether the status is 2xx. */
    public boolean isSuccess() {
      return status / 100 == 2;
    }

    /**
     * Returns whether the body may be incomplete. Without Content-Length and chunked encoding, a
     * body ends when the connection closes. If the application fails at that moment, the answer
     * looks the same (RFC 9112 8). A body that breaks off in any other case fails the call.
     */
    public boolean mayBeCutOff() {
      return !STATUS_WITHOUT_BODY.contains(status)
          && headers.firstValue("content-length").isEmpty()
          && headers.firstValue("transfer-encoding").isEmpty();
    }
  }

  /** Creates a client for one hook. */
  public HookClient(HttpClients clients, HttpHookConfig config, StoredSecrets secrets) {
    this.secretHeaders = config.secretHeaders();
    this.secrets = secrets;
    this.timeout = config.limits().timeout();
    this.url = withPath(config.url());
    this.client = clients.builder().connectTimeout(timeout).build();
    this.breaker =
        CircuitBreaker.builder("hooks.http." + config.name())
            .minimumRequestThreshold(BREAKER_CALLS_MIN)
            .failureRateThreshold(BREAKER_FAILURE_RATE)
            .circuitOpenWindow(BREAKER_OPEN_TIME)
            .build();
  }

  private static URI withPath(URI url) {
    return url.getRawPath() == null || url.getRawPath().isEmpty() ? url.resolve("/") : url;
  }

  /** Returns the configured URL, with a path. */
  public URI url() {
    return url;
  }

  /**
   * Sends a request with the secret header fields, and waits for the answer. Must not run on an
   * event loop.
   *
   * @throws IOException if a secret is missing, or no complete answer arrives within the timeout
   */
  public Answer call(HttpRequest.Builder request) throws IOException {
    secrets.values(secretHeaders).forEach(request::setHeader);
    if (!breaker.tryRequest()) {
      throw new IOException("call skipped for some seconds, because many calls have failed");
    }
    try {
      return send(request.build()).get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof ConnectException) {
        // The exception of the JDK has no message. Path and query of the URL can be secret.
        String port = url.getPort() < 0 ? "" : ":" + url.getPort();
        throw new IOException("cannot connect to " + url.getHost() + port, e);
      }
      throw new IOException(String.valueOf(e.getCause()), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  private CompletableFuture<Answer> send(HttpRequest request) {
    return HttpClients.send(client, request, RESPONSE_BYTES_MAX, timeout)
        .whenComplete((answer, failure) -> {
          if (failure != null || PROXY_ERRORS.contains(answer.statusCode())) {
            breaker.onFailure();
          } else {
            breaker.onSuccess();
          }
        })
        .thenApply(answer -> new Answer(answer.statusCode(), answer.headers(), answer.body()));
  }

  @Override
  public void close() {
    client.shutdownNow();
  }
}
