package io.mailraft.runtime.tls;

import com.google.common.base.Suppliers;
import com.google.common.base.Throwables;
import io.mailraft.runtime.task.Failures;
import java.io.EOFException;
import java.io.IOException;
import java.net.ProtocolException;
import java.net.ProxySelector;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.TrustManagerFactory;

/**
 * Factory of the HTTP clients for servers that operators name: hooks, rspamd, and providers of
 * sign-on and of access tokens. Clients follow no redirects, and apply {@link ChainLimits}.
 * Thread-safe.
 */
public final class HttpClients {

  private final TrustManagerFactory authorities;
  private final Supplier<HttpClient> shared =
      Suppliers.memoize(() -> builder().proxy(ProxySelector.getDefault()).build());

  /** Creates a factory of clients that trust these authorities. */
  public HttpClients(TrustManagerFactory authorities) {
    this.authorities = authorities;
  }

  /** Returns the authorities, for clients that must select the address of a server themselves. */
  public TrustManagerFactory authorities() {
    return authorities;
  }

  /** Returns the builder of a client with its own connections. The caller closes the client. */
  public HttpClient.Builder builder() {
    // HTTP/1.1 without an upgrade, because some small servers fail on an attempt to use HTTP/2.
    return HttpClient.newBuilder()
        .version(HttpClient.Version.HTTP_1_1)
        .proxy(HttpClient.Builder.NO_PROXY)
        .sslContext(ChainLimits.context(authorities));
  }

  /**
   * Sends an occasional request with a shared client, and waits for the whole response. Only this
   * client uses {@code -Dhttps.proxyHost}, because its servers are on the Internet.
   *
   * @throws IOException if the request fails or exceeds a limit; the message names only the host
   */
  public HttpResponse<byte[]> fetch(HttpRequest request, long bodyBytesMax, Duration timeout)
      throws IOException {
    try {
      return send(shared.get(), request, bodyBytesMax, timeout).join();
    } catch (CompletionException e) {
      throw new IOException("no answer from " + request.uri().getHost() + ": " + e.getCause(), e);
    }
  }

  /** Sends a request. Unlike the timeout of the JDK, this one also covers the body. */
  public static CompletableFuture<HttpResponse<byte[]>> send(
      HttpClient client, HttpRequest request, long bodyBytesMax, Duration timeout) {
    CompletableFuture<HttpResponse<byte[]>> sent =
        client.sendAsync(request, BodyHandlers.limiting(BodyHandlers.ofByteArray(), bodyBytesMax));
    return sent.copy()
        .orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS)
        .whenComplete((_, failure) -> {
          if (failure != null) {
            sent.cancel(true);
          }
        })
        .exceptionallyCompose(
            failure -> CompletableFuture.failedFuture(withoutAnswer(Failures.unwrap(failure))));
  }

  /**
   * Returns a failure of a request that can be logged. The exceptions of the JDK quote an invalid
   * answer, which can repeat the URL and the secret header fields of the request.
   */
  public static Throwable withoutAnswer(Throwable failure) {
    boolean quotesAnswer =
        Throwables.getCausalChain(failure).stream()
            .anyMatch(cause ->
                cause instanceof ProtocolException
                    || cause instanceof NumberFormatException
                    || cause instanceof EOFException
                    || String.valueOf(cause.getMessage()).startsWith("parsing HTTP/"));
    return quotesAnswer ? new IOException("the answer is incomplete or not valid HTTP") : failure;
  }
}
