package io.mailraft.admin.server;

import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.server.Server;
import io.mailraft.config.node.UnsubscribeListenerConfig;
import io.mailraft.config.value.BindErrors;
import io.mailraft.config.value.HostPort;
import io.mailraft.runtime.health.Findings;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.health.Problem.Severity;
import java.io.IOException;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Listener for the challenges of ACME (RFC 8555 8.3). It is bound only while the cluster orders its
 * certificate. A failure to bind is a problem, and does not stop the node. Thread-safe.
 *
 * <p>The lock is held while the port is bound. Requests do not take it.
 *
 * <p>The port stays bound between orders. A conflict then shows at once instead of at the first
 * renewal, and load balancers can check the port.
 */
public final class AcmeListener {
  private static final Logger LOG = LoggerFactory.getLogger(AcmeListener.class);
  private static final String PATH = "/.well-known/acme-challenge/";
  private static final String SETTING = "acmeListener.listen";

  /** A web server that only restarts must get its port again. */
  private static final Duration FREE_MIN = Duration.ofMinutes(1);

  private final HostPort address;
  private final BooleanSupplier isNeeded;
  private final Supplier<Map<String, String>> challenges;
  private volatile Optional<String> failure = Optional.empty();
  private Optional<Server> server = Optional.empty();
  private long failedNanos;
  private boolean isClosed;

  /**
   * @param challenges returns the key authorizations by token; must not block
   */
  public AcmeListener(
      HostPort address, BooleanSupplier isNeeded, Supplier<Map<String, String>> challenges) {
    this.address = address;
    this.isNeeded = isNeeded;
    this.challenges = challenges;
  }

  /**
   * Binds or releases the address, as the cluster requires.
   *
   * @param servers the other listeners, which limit the connections of clients together
   */
  public synchronized void refresh(HttpServers servers) {
    if (isClosed || !isNeeded.getAsBoolean()) {
      var _ = release();
    } else if (server.isEmpty()) {
      try {
        checkFree();
        if (failure.isEmpty()
            || !challenges.get().isEmpty()
            || System.nanoTime() - failedNanos > FREE_MIN.toNanos()) {
          bind(servers);
        }
      } catch (IOException e) {
        failure = Optional.of(String.valueOf(e.getMessage()));
        failedNanos = System.nanoTime();
      }
    }
  }

  private void checkFree() throws IOException {
    try (ServerSocket probe = new ServerSocket()) {
      probe.bind(address.toSocketAddress());
    } catch (IOException e) {
      throw BindErrors.describe(address, SETTING, e);
    }
  }

  private void bind(HttpServers servers) throws IOException {
    Server next =
        new HttpListener(
                new UnsubscribeListenerConfig(address, List.of(), Optional.empty()),
                Optional.empty())
            .publicServer((context, _) -> answer(context.path()), servers::trackClients);
    HttpServers.start(next, address, SETTING);
    server = Optional.of(next);
    failure = Optional.empty();
    LOG.info("listener for ACME bound address={}", address);
  }

  private HttpResponse answer(String path) {
    String authorization =
        path.startsWith(PATH) ? challenges.get().get(path.substring(PATH.length())) : null;
    return authorization == null
        ? HttpServers.text(HttpStatus.NOT_FOUND, "Mailraft answers only ACME challenges here")
        : HttpResponse.of(HttpStatus.OK, MediaType.OCTET_STREAM, authorization);
  }

  private CompletableFuture<?> release() {
    Optional<Server> bound = server;
    server = Optional.empty();
    failure = Optional.empty();
    return bound.isPresent() ? bound.get().closeAsync() : CompletableFuture.completedFuture(null);
  }

  /** Adds a problem if the address is needed, but not bound. */
  public void check(Findings findings) {
    String text = "Cannot answer the challenges of ACME, which renew the certificate";
    failure.ifPresent(error ->
        findings.add(
            Problem.ofNode(Kind.CERTIFICATE, Severity.WARNING, text)
                .withCause(error)
                .withRemedy(
                    "if a web server needs port 80, set another port in acmeListener.listen, and let"
                        + " it forward "
                        + PATH
                        + "; see docs/operate/certificates.md")));
  }

  /** Starts to close the listener for good. */
  public synchronized CompletableFuture<?> closeAsync() {
    isClosed = true;
    return release();
  }
}
