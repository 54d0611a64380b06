package io.mailraft.security.acme;

import com.google.common.base.Throwables;
import io.mailraft.runtime.tls.HttpClients;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProxySelector;
import java.net.URI;
import java.net.URL;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandler;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpResponse.BodySubscribers;
import java.nio.channels.UnresolvedAddressException;
import java.security.KeyPair;
import java.security.cert.CertPathBuilderException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.shredzone.acme4j.Login;
import org.shredzone.acme4j.Session;
import org.shredzone.acme4j.connector.Connection;
import org.shredzone.acme4j.connector.DefaultConnection;
import org.shredzone.acme4j.connector.HttpConnector;
import org.shredzone.acme4j.connector.NetworkSettings;
import org.shredzone.acme4j.connector.Resource;
import org.shredzone.acme4j.exception.AcmeException;
import org.shredzone.acme4j.provider.GenericAcmeProvider;

/**
 * Session of acme4j with the authorities and the proxy of this node. Unlike the library's own
 * connections, these limit the size of a response and the time for its body. Not thread-safe.
 */
final class AcmeClient implements AutoCloseable {
  /** Limit for one request with its response. */
  static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** A chain must fit into an entry of the key-value store. */
  private static final int BODY_BYTES_MAX = 128 << 10;

  /** The time that acme4j needs to parse a Link field can grow with the square of its length. */
  private static final int LINK_CHARS_MAX = 4 << 10;

  private static final BodyHandler<InputStream> WHOLE_BODY =
      BodyHandlers.limiting(
          _ -> BodySubscribers.mapping(BodySubscribers.ofByteArray(), ByteArrayInputStream::new),
          BODY_BYTES_MAX);

  private final HttpClient http;
  private final Duration timeout;
  private final Session session;
  private int lastStatus;
  private Optional<Instant> retryAfter = Optional.empty();

  AcmeClient(HttpClients clients, URI directory, Duration timeout) {
    this.http = clients.builder().proxy(ProxySelector.getDefault()).build();
    this.timeout = timeout;
    this.session = new Session(directory, new Provider());
  }

  Session session() {
    return session;
  }

  /** Returns the status of the last response; 0 if the last request had none. */
  int status() {
    return lastStatus;
  }

  /** Returns whether the last request was refused, and a repetition would be refused again. */
  boolean wasRefused() {
    return lastStatus / 100 == 4 && lastStatus != 429;
  }

  /** Returns the time in the field Retry-After of the last response (RFC 8555 6.6). */
  Optional<Instant> retryAfter() {
    return retryAfter;
  }

  /**
   * Returns from when the authority advises a renewal (RFC 9773); empty if it has no such service.
   */
  Optional<Instant> renewalWindowStart(X509Certificate certificate) throws AcmeException {
    Optional<URL> service = session.resourceUrlOptional(Resource.RENEWAL_INFO);
    if (service.isEmpty()) {
      return Optional.empty();
    }
    // The request has no signature, but acme4j offers it only with a login.
    Login anonymous = session.login(service.get(), new KeyPair(certificate.getPublicKey(), null));
    return Optional.of(anonymous.bindRenewalInfo(certificate).getSuggestedWindowStart());
  }

  @Override
  public void close() {
    http.shutdownNow();
  }

  private final class Provider extends GenericAcmeProvider {
    @Override
    public boolean accepts(URI directory) {
      return true;
    }

    @Override
    public HttpClient createHttpClient(NetworkSettings settings) {
      return http;
    }

    @Override
    public Connection connect(URI directory, NetworkSettings settings, HttpClient client) {
      return new LimitedConnection(createHttpConnector(settings, client));
    }
  }

  private final class LimitedConnection extends DefaultConnection {
    LimitedConnection(HttpConnector connector) {
      super(connector);
    }

    @Override
    protected void sendRequest(Session unused, URL url, Consumer<HttpRequest.Builder> body)
        throws IOException {
      lastStatus = 0;
      retryAfter = Optional.empty();
      HttpRequest.Builder request =
          httpConnector.createRequestBuilder(url).timeout(timeout.multipliedBy(2));
      body.accept(request);
      HttpResponse<InputStream> response = send(request.build());
      if (String.join("", response.headers().allValues("Link")).length() > LINK_CHARS_MAX) {
        throw new IOException(
            "the Link fields from %s have more than %d characters"
                .formatted(url.getHost(), LINK_CHARS_MAX));
      }
      lastResponse = response;
      lastStatus = response.statusCode();
      retryAfter = getRetryAfter();
    }
  }

  private HttpResponse<InputStream> send(HttpRequest request) throws IOException {
    String prefix = "no answer from " + request.uri().getHost();
    var sent = http.sendAsync(request, WHOLE_BODY);
    try {
      return sent.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      throw new IOException(prefix + " within " + timeout.toSeconds() + " s", e);
    } catch (ExecutionException e) {
      throw new IOException(prefix + ": " + reason(e), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException(prefix + ": the node is stopping", e);
    } finally {
      sent.cancel(true);
    }
  }

  private static String reason(ExecutionException failure) {
    Throwable root = Throwables.getRootCause(failure);
    return switch (root) {
      case UnresolvedAddressException _ -> "the name servers of this machine give no address";
      case CertPathBuilderException _ ->
          "its certificate is not trusted; add a private authority to node.authorities";
      default -> root.getMessage() == null ? String.valueOf(failure.getCause()) : root.getMessage();
    };
  }
}
