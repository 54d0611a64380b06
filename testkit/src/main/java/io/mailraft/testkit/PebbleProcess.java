package io.mailraft.testkit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;

import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.FreePorts;
import io.mailraft.demo.PeerCertificate;
import io.mailraft.demo.cluster.Await;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SSLContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pebble, the ACME server of Let's Encrypt for tests, with a name server of its own. Clients reach
 * it through a relay, which counts their requests, and can replace or delay responses.
 */
public final class PebbleProcess implements AutoCloseable {
  /** Beginnings of the paths of Pebble. */
  public static final String ACCOUNT = "/sign-me-up";

  public static final String NEW_ORDER = "/order-plz";
  public static final String CHALLENGE = "/chalZ/";
  public static final String FINALIZE = "/finalize-order/";
  public static final String DOWNLOAD = "/certZ/";

  private static final Logger LOG = LoggerFactory.getLogger(PebbleProcess.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final List<String> paths = new CopyOnWriteArrayList<>();
  private final Map<String, String> replacements = new ConcurrentHashMap<>();
  private final Map<String, Runnable> actions = new ConcurrentHashMap<>();
  private final FakeDnsServer dns = FakeDnsServer.start();
  private final SSLContext client = SSLContext.getInstance("TLS");
  private final List<Integer> ports = FreePorts.free(2);
  private final PeerCertificate tls;
  private final Path root;
  private final ServerSocket relay;
  private final Process process;

  private PebbleProcess(Path directory, int httpPort, Duration lifetime)
      throws IOException, GeneralSecurityException {
    tls = PeerCertificate.make(directory, List.of("127.0.0.1", "localhost"));
    root = directory.resolve("root.pem");
    client.init(null, tls.issuer().trust().getTrustManagers(), null);
    relay =
        tls.issuer()
            .issue("localhost")
            .context()
            .getServerSocketFactory()
            .createServerSocket(0, 0, InetAddress.getLoopbackAddress());
    String config =
        """
        { "pebble": { "listenAddress": "127.0.0.1:%d", "managementListenAddress": "127.0.0.1:%d",
          "certificate": "%s", "privateKey": "%s", "httpPort": %d, "certificateValidityPeriod": %d } }
        """
            .formatted(
                ports.get(0),
                ports.get(1),
                tls.certificate(),
                tls.key(),
                httpPort,
                lifetime.toSeconds());
    Path file = Files.writeString(directory.resolve("pebble.json"), config);
    ProcessBuilder command =
        new ProcessBuilder(
                "pebble", "-config", file.toString(), "-dnsserver", "127.0.0.1:" + dns.port())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("pebble.log").toFile());
    command
        .environment()
        .putAll(
            Map.of(
                "PEBBLE_VA_NOSLEEP", "1", "PEBBLE_WFE_NONCEREJECT", "0", "PEBBLE_AUTHZREUSE", "0"));
    process = command.start();
  }

  /**
   * Starts the server.
   *
   * @param httpPort port at which it validates challenges, instead of 80
   * @param lifetime lifetime of its certificates
   */
  public static PebbleProcess start(Path directory, int httpPort, Duration lifetime)
      throws IOException, GeneralSecurityException, InterruptedException, TimeoutException {
    PebbleProcess pebble = new PebbleProcess(directory, httpPort, lifetime);
    try (HttpClient http = HttpClient.newBuilder().sslContext(pebble.client).build()) {
      Await.until(TIMEOUT, "pebble listens", () -> pebble.fetchRoot(http));
    } catch (InterruptedException | TimeoutException e) {
      pebble.close();
      throw e;
    }
    Thread.ofVirtual().name("pebble-relay").start(pebble::accept);
    return pebble;
  }

  private boolean fetchRoot(HttpClient http) throws InterruptedException {
    URI url = URI.create("https://127.0.0.1:" + ports.get(1) + "/roots/0");
    try (var _ = new Socket(InetAddress.getLoopbackAddress(), ports.get(0))) {
      return http.send(HttpRequest.newBuilder(url).build(), BodyHandlers.ofFile(root)).statusCode()
          == 200;
    } catch (IOException _) {
      return false;
    }
  }

  /** Returns the URL of a path; the directory is {@code /dir}. */
  public String url(String path) {
    return "https://localhost:" + relay.getLocalPort() + path;
  }

  /** Returns the section {@code acme} of a cluster document. */
  public String section(String... names) {
    return "acme: { names: %s, acceptTerms: true, directory: '%s' }\n"
        .formatted(List.of(names), url("/dir"));
  }

  /** Returns the file for {@code node.authorities}. */
  public Path authority() {
    return tls.authority();
  }

  /** Returns the file with the root of the issued certificates. */
  public Path root() {
    return root;
  }

  /** Returns the name server that validations use. */
  public FakeDnsServer dns() {
    return dns;
  }

  /** Returns the number of requests whose path begins with a text. */
  public long requests(String path) {
    return paths.stream().filter(each -> each.startsWith(path)).count();
  }

  /**
   * Answers the next request for a path instead of Pebble.
   *
   * @param fields header fields, each with its line end
   */
  public void answerOnce(String path, int status, String fields, String json) {
    replacements.put(
        path,
        "HTTP/1.1 %d Test\r\n%sContent-Type: application/%s\r\nContent-Length: %d\r\nConnection: close\r\n\r\n%s"
            .formatted(
                status, fields, status == 200 ? "json" : "problem+json", json.length(), json));
  }

  /** Runs an action after Pebble has handled the next request for a path, before the response. */
  public void beforeResponse(String path, Runnable action) {
    actions.put(path, action);
  }

  private void accept() {
    try {
      while (true) {
        Socket socket = relay.accept();
        Thread.ofVirtual().start(() -> relayRequests(socket));
      }
    } catch (IOException e) {
      LOG.debug("relay closed", e);
    }
  }

  private void relayRequests(Socket socket) {
    AtomicReference<String> path = new AtomicReference<>("");
    try (socket;
        Socket pebble = client.getSocketFactory().createSocket("127.0.0.1", ports.get(0))) {
      Thread.ofVirtual().start(() -> relayResponses(pebble, socket, path));
      for (String part = read(socket); !part.isEmpty(); part = read(socket)) {
        // A client waits for each response, so a request begins with a TLS record.
        if (part.startsWith("GET /") || part.startsWith("POST /") || part.startsWith("HEAD /")) {
          path.set(part.substring(part.indexOf('/'), part.indexOf(" HTTP/")));
          paths.add(path.get());
          Optional<String> replacement = take(replacements, requireNonNull(path.get()));
          if (replacement.isPresent()) {
            socket.getOutputStream().write(replacement.get().getBytes(ISO_8859_1));
            socket.getInputStream().readAllBytes();
            return;
          }
        }
        pebble.getOutputStream().write(part.getBytes(ISO_8859_1));
      }
    } catch (IOException e) {
      LOG.debug("connection of an ACME client ended", e);
    }
  }

  private void relayResponses(Socket pebble, Socket socket, AtomicReference<String> path) {
    try {
      for (String part = read(pebble); !part.isEmpty(); part = read(pebble)) {
        take(actions, requireNonNull(path.get())).ifPresent(Runnable::run);
        socket.getOutputStream().write(part.getBytes(ISO_8859_1));
      }
    } catch (IOException e) {
      LOG.debug("connection to pebble ended", e);
    }
  }

  private static String read(Socket socket) throws IOException {
    byte[] buffer = new byte[1 << 14];
    InputStream in = socket.getInputStream();
    return new String(buffer, 0, Math.max(0, in.read(buffer)), ISO_8859_1);
  }

  private static <T> Optional<T> take(Map<String, T> byPath, String path) {
    return byPath.keySet().stream().filter(path::startsWith).findFirst().map(byPath::remove);
  }

  @Override
  public void close() throws IOException {
    try (dns;
        relay) {
      process.destroyForcibly();
    }
  }
}
