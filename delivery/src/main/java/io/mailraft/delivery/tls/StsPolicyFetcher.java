package io.mailraft.delivery.tls;

import io.mailraft.delivery.dns.AddressCheck;
import io.mailraft.delivery.dns.DnsAddresses;
import io.mailraft.delivery.dns.DnsResolver;
import io.mailraft.runtime.file.BlockInputStream;
import io.mailraft.runtime.tls.ChainLimits;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;
import org.xbill.DNS.Type;

/**
 * HTTPS client for the policy files of MTA-STS (RFC 8461 3.3). The owner of any domain can name the
 * server, so size, time and number of requests are limited, and redirects are not followed. The
 * client connects only to addresses that it has checked, which the HTTP client of the JDK cannot
 * do.
 */
final class StsPolicyFetcher implements AutoCloseable {
  /** Maximum time of a request, including the wait for its turn. */
  static final Duration TIME_MAX = Duration.ofSeconds(10);

  /** Age after which a request is cancelled if others wait for its turn. */
  private static final Duration CANCELLED_AFTER = Duration.ofSeconds(2);

  private static final Duration CHECK_INTERVAL = Duration.ofMillis(100);
  static final int REQUESTS_MAX = 50;

  /** Addresses of each family that a request tries. */
  private static final int ADDRESSES_MAX = 2;

  /** Time for a connection to an address that is not the last one. */
  private static final int CONNECT_MILLIS = 3_000;

  /** Limit of all that a host sends, including the messages of TLS. */
  private static final int RECEIVED_BYTES_MAX = 256 << 10;

  /** A session keeps the certificates of its host, and requests to one host are rare. */
  private static final int SESSIONS_MAX = 1;

  private final DnsResolver dns;
  private final AddressCheck check;
  private final SSLSocketFactory sockets;
  private final int port;
  private final Semaphore requests = new Semaphore(REQUESTS_MAX);

  /** Requests in progress, the oldest first. */
  private final Queue<Running> running = new ConcurrentLinkedQueue<>();

  private record Running(Future<String> response, long startNanos) {}

  /**
   * @param port port of the policy hosts: 443, except in tests
   */
  StsPolicyFetcher(DnsResolver dns, AddressCheck check, TrustManagerFactory authorities, int port) {
    this.dns = dns;
    this.check = check;
    this.port = port;
    SSLContext context = ChainLimits.context(authorities);
    context.getClientSessionContext().setSessionCacheSize(SESSIONS_MAX);
    this.sockets = context.getSocketFactory();
  }

  /**
   * Returns the text of a domain's policy file. Blocks for at most {@link #TIME_MAX}.
   *
   * @throws IOException if there is no valid answer
   */
  String fetch(String domain) throws IOException, InterruptedException {
    long endNanos = System.nanoTime() + TIME_MAX.toNanos();
    while (!requests.tryAcquire(CHECK_INTERVAL.toNanos(), TimeUnit.NANOSECONDS)) {
      if (System.nanoTime() - endNanos > 0) {
        throw new IOException("too many requests to policy hosts at the same time");
      }
      cancelSlowest();
    }
    FutureTask<String> response = new FutureTask<>(() -> get("mta-sts." + domain));
    Running request = new Running(response, System.nanoTime());
    running.add(request);
    try {
      // The interrupt of a virtual thread closes the socket for which the thread waits.
      Thread.ofVirtual().name("mta-sts-request").start(response);
      return response.get(endNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
    } catch (CancellationException e) {
      throw new IOException(
          "no complete answer within "
              + CANCELLED_AFTER.toSeconds()
              + " s, and other policy hosts wait",
          e);
    } catch (TimeoutException e) {
      throw new IOException("no complete answer within " + TIME_MAX.toSeconds() + " s", e);
    } catch (ExecutionException e) {
      throw new IOException(CertificateProblem.describe(e), e);
    } finally {
      running.remove(request);
      response.cancel(true);
      requests.release();
    }
  }

  private String get(String host) throws IOException, InterruptedException, ExecutionException {
    try (Socket socket = connect(addresses(host));
        SSLSocket tls = (SSLSocket) sockets.createSocket(socket, host, port, true)) {
      SSLParameters parameters = tls.getSSLParameters();
      parameters.setEndpointIdentificationAlgorithm("HTTPS");
      parameters.setServerNames(List.of(new SNIHostName(host)));
      tls.setSSLParameters(parameters);
      String request =
          "GET /.well-known/mta-sts.txt HTTP/1.1\r\nHost: "
              + (port == 443 ? host : host + ":" + port)
              + "\r\nUser-Agent: mailraft\r\nConnection: close\r\n\r\n";
      tls.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      return StsResponseReader.body(new BufferedInputStream(tls.getInputStream()));
    }
  }

  /** Returns the allowed addresses of a host, at least one. */
  private List<InetAddress> addresses(String host)
      throws IOException, InterruptedException, ExecutionException {
    List<InetAddress> allowed = new ArrayList<>();
    String problem = "no address found for host " + host;
    for (Future<DnsResolver.Answer> lookup :
        List.of(dns.lookup(host, Type.A), dns.lookup(host, Type.AAAA))) {
      int countMax = allowed.size() + ADDRESSES_MAX;
      for (InetAddress address : DnsAddresses.in(lookup.get())) {
        Optional<String> refusal = check.refusal(address).map(AddressCheck.Refusal::text);
        if (refusal.isPresent()) {
          problem = "host " + host + " [" + address.getHostAddress() + "] " + refusal.get();
        } else if (allowed.size() < countMax) {
          allowed.add(address);
        }
      }
    }
    if (allowed.isEmpty()) {
      throw new IOException(problem);
    }
    return allowed;
  }

  /** Connects to the first address that accepts the connection. */
  private Socket connect(List<InetAddress> addresses) throws IOException {
    for (int i = 0; ; i++) {
      boolean last = i + 1 == addresses.size();
      Socket socket = new LimitedSocket();
      try {
        socket.connect(new InetSocketAddress(addresses.get(i), port), last ? 0 : CONNECT_MILLIS);
        return socket;
      } catch (IOException e) {
        socket.close();
        if (last || Thread.currentThread().isInterrupted()) {
          throw e;
        }
      }
    }
  }

  /** Cancels the oldest request, so that silent hosts do not delay the mail to other domains. */
  private void cancelSlowest() {
    Running oldest = running.peek();
    if (oldest != null
        && System.nanoTime() - oldest.startNanos() > CANCELLED_AFTER.toNanos()
        && running.remove(oldest)) {
      oldest.response().cancel(true);
    }
  }

  @Override
  public void close() {
    running.forEach(request -> request.response().cancel(true));
  }

  /**
   * Socket that limits its input. The JDK processes any number of TLS messages within one read. If
   * they arrive without a pause, the virtual thread keeps its carrier and ignores interrupts.
   */
  private static final class LimitedSocket extends Socket {
    private long received;

    LimitedSocket() {
      super(Proxy.NO_PROXY);
    }

    @SuppressWarnings(
        "ThreadPriorityCheck") // A virtual thread does not lose its carrier otherwise.
    private void count(int bytes) throws IOException {
      received += bytes;
      if (received > RECEIVED_BYTES_MAX) {
        throw new IOException("the host sent more than " + RECEIVED_BYTES_MAX + " bytes");
      }
      if (Thread.currentThread().isInterrupted()) {
        throw new InterruptedIOException("the request was cancelled");
      }
      Thread.yield();
    }

    @Override
    public InputStream getInputStream() throws IOException {
      InputStream in = super.getInputStream();
      // No FilterInputStream: at a close, the JDK skips input for as long as some is available.
      return new BlockInputStream() {
        @Override
        public void close() throws IOException {
          in.close();
        }

        @Override
        protected int readBlock(byte[] buffer, int offset, int length) throws IOException {
          int bytes = in.read(buffer, offset, length);
          count(Math.max(0, bytes));
          return bytes;
        }
      };
    }
  }
}
