package io.mailraft.admin.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.Server;
import io.grpc.BindableService;
import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.config.node.AdminConfig;
import io.mailraft.config.node.HttpConfig;
import io.mailraft.config.node.ListenerAuth;
import io.mailraft.config.node.MessageLimits;
import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.HostPort;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.http.connection.ConnectionAdmission;
import io.mailraft.security.auth.ListenerSecurity;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests requests and connections that the HTTP listener rejects before any call runs. */
@InTier(Tier.STRESS)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class HttpGuardTest {
  private static final int TIMEOUT_MILLIS = 30_000;
  private static final long IDLE_NANOS = Duration.ofSeconds(10).toNanos();
  private static final Pattern LENGTH = Pattern.compile("content-length: ([0-9]+)");
  private static final String CLIENT = "127.0.0.1";
  private static final String OTHER_CLIENT = "127.0.0.66";
  private static final BindableService NO_SERVICE = new ClusterGrpc.ClusterImplBase() {};

  /** Request that an ambiguous one before it could smuggle past a proxy. */
  private static final String SMUGGLED_REQUEST = "GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n";

  private HttpServers servers;

  @BeforeAll
  void start() throws IOException {
    servers = open(List.of(Cidr.parse("127.0.0.0/8")), List.of());
  }

  @AfterAll
  void stop() {
    servers.close();
  }

  private static HttpServers open(List<Cidr> allow, List<Cidr> proxies) throws IOException {
    return new HttpServers(
        new HttpConfig(
            new HostPort("0.0.0.0", 0),
            allow,
            false,
            proxies,
            ListenerAuth.OPTIONAL,
            Optional.empty(),
            HttpConfig.ANONYMOUS_DEFAULT,
            HttpConfig.AnonymousScope.DEFAULT,
            false,
            false,
            Set.of("relay.example"),
            List.of("relay.example"),
            MessageLimits.DEFAULT,
            Duration.ofMinutes(5),
            Duration.ofHours(1)),
        new AdminConfig(new HostPort(CLIENT, 0)),
        List.of(NO_SERVICE.bindService()),
        new AdminToken(),
        new PrometheusMeterRegistry(PrometheusConfig.DEFAULT),
        Optional::empty,
        ListenerSecurity.NONE,
        routes ->
            routes.service(
                "/echo",
                (context, request) ->
                    HttpResponse.of(
                        request.aggregate().thenApply(all -> HttpResponse.of(all.contentUtf8())))));
  }

  private static Socket connect(String from, int port) throws IOException {
    Socket socket = new Socket();
    socket.setSoTimeout(TIMEOUT_MILLIS);
    socket.bind(new InetSocketAddress(InetAddress.ofLiteral(from), 0));
    socket.connect(new InetSocketAddress(InetAddress.ofLiteral(CLIENT), port), TIMEOUT_MILLIS);
    return socket;
  }

  /**
   * Sends a request and returns everything that the listener sends until it closes the connection.
   */
  private static String exchange(int port, String request) throws IOException {
    try (Socket socket = connect(CLIENT, port)) {
      socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
    }
  }

  /**
   * Sends a request and returns only the first response, because the listener does not close the
   * connection after a successful request.
   */
  private static String answer(int port, String request) throws IOException {
    try (Socket socket = connect(CLIENT, port)) {
      socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
      StringBuilder head = new StringBuilder();
      while (head.indexOf("\r\n\r\n") < 0) {
        int next = socket.getInputStream().read();
        assertThat(next).as("%s", head).isNotNegative();
        head.append((char) next);
      }
      Matcher length = LENGTH.matcher(head);
      assertThat(length.find()).as("%s", head).isTrue();
      byte[] body = socket.getInputStream().readNBytes(Integer.parseInt(length.group(1)));
      return head + new String(body, StandardCharsets.ISO_8859_1);
    }
  }

  private String get(String... fields) throws IOException {
    return answer(
        servers.httpPort(),
        "GET /healthz HTTP/1.1\r\nConnection: close\r\n"
            + String.join("\r\n", fields)
            + "\r\n\r\n");
  }

  @Test
  void requests_with_a_foreign_host_are_rejected_beyond_loopback() throws Exception {
    for (String host :
        List.of("127.0.0.1", "localhost:8080", "[::1]:8080", "192.0.2.1", "Relay.example:8080")) {
      assertThat(get("Host: " + host)).as(host).startsWith("HTTP/1.1 200 ");
    }
    for (String host : List.of("rebound.example", "relay.example.com", "127.0.0.1.example:80")) {
      assertThat(get("Host: " + host))
          .as(host)
          .startsWith("HTTP/1.1 403 ")
          .contains("add the name to http.names");
    }
  }

  @Test
  void requests_with_a_foreign_origin_are_rejected() throws Exception {
    for (String own :
        List.of("http://localhost:8080", "HTTP://LOCALHOST:8080", "https://relay.example")) {
      assertThat(get("Host: localhost:8080", "Origin: " + own)).as(own).startsWith("HTTP/1.1 200 ");
    }
    for (String foreign :
        List.of(
            "http://evil.example",
            "https://localhost",
            "http://localhost:3000",
            "https://relay.example:3000",
            "null",
            "http://localhost:8080, http://evil.example")) {
      assertThat(get("Host: localhost:8080", "Origin: " + foreign))
          .as(foreign)
          .startsWith("HTTP/1.1 403 ")
          .contains("ForeignOrigin");
    }
  }

  /** A bar represents CRLF. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "GET /healthz HTTP/1.1|Host: localhost|Host: localhost||",
        "GET /healthz HTTP/1.1|Host: localhost|Host: other.example||",
        "GET /healthz HTTP/1.1||",
        "POST /echo HTTP/1.1|Host: localhost|Content-Length: 5|Transfer-Encoding: chunked||0||",
        "POST /echo HTTP/1.1|Host: localhost|Transfer-Encoding: chunked|Content-Length: 5||0||",
        "POST /echo HTTP/1.0|Host: localhost|Transfer-Encoding: chunked|Content-Length: 5||0||",
        "POST /echo HTTP/1.0|Host: localhost|Transfer-Encoding: chunked||0||",
        "POST /echo HTTP/1.1|Host: localhost|Content-Length: 0|Content-Length: 5||",
        "POST /echo HTTP/1.1|Host: localhost|Content-Length: 0|Content-Length: 0||",
        "POST /echo HTTP/1.1|Host: localhost|Content-Length: 0, 0||",
        "POST /echo HTTP/1.1|Host: localhost|Content-Length: +0||",
        "POST /echo HTTP/1.1|Host: localhost|Content-Length : 0||",
        "POST /echo HTTP/1.1|Host: localhost|Transfer-Encoding: chunked, identity||0||",
        "POST /echo HTTP/1.1|Host: localhost|Transfer-Encoding: gzip, chunked||0||",
        "POST /echo HTTP/1.1|Host: localhost|Transfer-Encoding: xchunked||0||",
        "POST /echo HTTP/1.1|Host: localhost|Transfer-Encoding: chunked|Transfer-Encoding:"
            + " chunked||0||",
        "POST /echo HTTP/1.1|Host: localhost|Transfer-Encoding:| chunked||0||",
        "GET /healthz HTTP/1.1|Host: localhost|X-A: b| folded: c||",
        "GET /healthz HTTP/1.1| Host: localhost||",
        "GET /healthz HTTP/1.1|Host: localhost\nX-A: b||",
        "GET /healthz HTTP/1.1\nHost: localhost\n\n",
        "GET /healthz HTTP/1.1|Host: localhost|X-A: b\rContent-Length: 5||",
        "GET /healthz HTTP/1.1|Host: localhost|X-A: b\0||",
        "GET /healthz HTTP/1.1|Host: localhost|no colon||",
        "GET  /healthz HTTP/1.1|Host: localhost||",
        "GET /healthz HTTP/1.2|Host: localhost||",
        "GET /healthz|Host: localhost||",
      })
  void an_ambiguous_request_gets_400_and_the_connection_closes(String request) throws Exception {
    for (int port : List.of(servers.httpPort(), servers.adminPort())) {
      String answer = exchange(port, request.replace("|", "\r\n") + SMUGGLED_REQUEST);
      assertThat(answer).startsWith("HTTP/1.1 400 ").doesNotContain("alive");
      assertThat(answer.split("HTTP/1\\.1 ", -1)).hasSize(2);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "5;a=\"\r\n\"\r\nhello\r\n0\r\n\r\n",
        "5;a=\"b\"\r\nhello\r\n0\r\n\r\n",
        "0x5\r\nhello\r\n0\r\n\r\n",
        "-5\r\nhello\r\n0\r\n\r\n",
        "5\nhello\r\n0\r\n\r\n",
        "5\r\nhelloX\r\n0\r\n\r\n",
        "5\r\nhello\n0\r\n\r\n",
        "FFFFFFFFFFFFFFFFF\r\nhello\r\n0\r\n\r\n",
        "0\r\nX A: b\r\n\r\n",
        "\r\n0\r\n\r\n",
      })
  void nothing_after_a_malformed_chunk_is_parsed_as_a_request(String body) throws Exception {
    String answer =
        exchange(
            servers.httpPort(),
            "POST /echo HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n"
                + body
                + SMUGGLED_REQUEST);
    assertThat(answer).startsWith("HTTP/1.1 400 ").doesNotContain("alive");
    assertThat(answer.split("HTTP/1\\.1 ", -1)).hasSize(2);
  }

  @Test
  void valid_requests_pass_in_any_fragmentation() throws Exception {
    String requests =
        "\r\nPOST /echo HTTP/1.1\r\nHost: localhost\r\nContent-Length: 5\r\n\r\nfirst"
            + "POST /echo HTTP/1.1\r\nHOST:localhost\r\ntransfer-encoding: Chunked\r\n\r\n"
            + "3;name=value\r\nsec\r\n3\r\nond\r\n0\r\nX-Trailer: a\r\n\r\n"
            + "GET /healthz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
    String whole = exchange(servers.httpPort(), requests);
    assertThat(whole).containsSubsequence("first", "HTTP/1.1 200", "second", "alive");
    try (Socket socket = connect(CLIENT, servers.httpPort())) {
      socket.setTcpNoDelay(true);
      for (byte one : requests.getBytes(StandardCharsets.US_ASCII)) {
        socket.getOutputStream().write(one);
      }
      assertThat(new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1))
          .containsSubsequence("first", "HTTP/1.1 200", "second", "alive");
    }
    assertThat(answer(servers.httpPort(), "GET /healthz HTTP/1.0\r\n\r\n"))
        .startsWith("HTTP/1.1 200 ");
    assertThat(
            answer(
                servers.httpPort(),
                "GET /healthz HTTP/1.1\r\nHost: localhost\r\nX-Long: "
                    + "x".repeat(40_000)
                    + "\r\n\r\n"))
        .startsWith("HTTP/1.1 431 ");
  }

  /**
   * Returns the status of an HTTP/2 request. This method writes the frames, because HTTP clients
   * cannot send a second host.
   */
  private int http2(String... fields) throws IOException {
    ByteArrayOutputStream block = new ByteArrayOutputStream();
    block.write(0x82); // :method GET
    block.write(0x86); // :scheme http
    for (int i = 0; i < fields.length; i += 2) {
      block.write(0x00); // Literal field without indexing (RFC 7541 6.2.2).
      for (String text : List.of(fields[i], fields[i + 1])) {
        block.write(text.length());
        block.write(text.getBytes(StandardCharsets.US_ASCII));
      }
    }
    try (Socket socket = connect(CLIENT, servers.httpPort())) {
      ByteArrayOutputStream out = new ByteArrayOutputStream();
      out.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
      out.write(new byte[] {0, 0, 0, 4, 0, 0, 0, 0, 0}); // SETTINGS
      out.write(new byte[] {0, 0, (byte) block.size(), 1, 5, 0, 0, 0, 1}); // HEADERS, end of stream
      block.writeTo(out);
      socket.getOutputStream().write(out.toByteArray());
      DataInputStream in = new DataInputStream(socket.getInputStream());
      while (true) {
        int length = in.readUnsignedByte() << 16 | in.readUnsignedShort();
        int type = in.readUnsignedByte();
        in.readNBytes(5);
        byte[] payload = in.readNBytes(length);
        if (type == 1) {
          // Indexes of :status 200 and 400 in the static table.
          return payload[0] == (byte) 0x88 ? 200 : payload[0] == (byte) 0x8c ? 400 : -1;
        }
      }
    }
  }

  @Test
  void http2_requests_with_two_hosts_are_rejected() throws Exception {
    String[] one = {":path", "/healthz", ":authority", "localhost"};
    String[] same = {":path", "/healthz", ":authority", "localhost", "host", "localhost"};
    String[] two = {":path", "/healthz", ":authority", "localhost", "host", "other.example"};
    assertThat(http2(one)).isEqualTo(200);
    assertThat(http2(same)).isEqualTo(200);
    assertThat(http2(two)).isEqualTo(400);
  }

  @Test
  void connections_outside_of_the_allow_list_are_closed_at_once() throws Exception {
    try (HttpServers closed = open(List.of(Cidr.parse("127.0.0.1/32")), List.of())) {
      for (int i = 0; i < 100; i++) {
        assertThat(isRejected(OTHER_CLIENT, closed.httpPort())).isTrue();
      }
      assertThat(answer(closed.httpPort(), "GET /readyz HTTP/1.0\r\n\r\n"))
          .startsWith("HTTP/1.1 200 ");
    }
  }

  /** Returns whether the listener closes a connection without data before the idle timeout. */
  private static boolean isRejected(String from, int port) throws IOException {
    long start = System.nanoTime();
    try (Socket socket = connect(from, port)) {
      return socket.getInputStream().read() < 0 && System.nanoTime() - start < IDLE_NANOS;
    } catch (SocketException e) {
      return true; // Closed with a reset.
    }
  }

  @Test
  void an_upgrade_to_http2_is_ignored() throws IOException {
    assertThat(
            exchange(
                servers.httpPort(),
                "GET /healthz HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade, HTTP2-Settings,"
                    + " close\r\nUpgrade: h2c\r\nHTTP2-Settings: AAMAAABkAARAAAAAAAIAAAAA\r\n\r\n"))
        .startsWith("HTTP/1.1 200 ");
  }

  @Test
  void idle_connections_do_not_keep_operators_out_of_the_admin_port() throws Exception {
    List<Socket> idle = new ArrayList<>();
    try {
      for (int i = 0; i < 100; i++) {
        idle.add(connect(CLIENT, servers.adminPort()));
      }
      Await.until(
          Duration.ofMillis(TIMEOUT_MILLIS),
          "new connections have replaced old ones",
          () -> closed(idle) == 36);
      assertThat(closed(idle.subList(90, 100))).isZero();
    } finally {
      for (Socket socket : idle) {
        socket.close();
      }
    }
  }

  private static int closed(List<Socket> sockets) {
    int closed = 0;
    for (Socket socket : sockets) {
      try {
        socket.setSoTimeout(1);
        closed += socket.getInputStream().read() < 0 ? 1 : 0;
      } catch (SocketTimeoutException e) {
        // Open.
      } catch (IOException e) {
        closed++;
      }
    }
    return closed;
  }

  @Test
  void one_client_cannot_use_all_connections() throws Exception {
    HttpConfig all = new HttpConfig(new HostPort("0.0.0.0", 0), List.of());
    Server server =
        Server.builder()
            .http(0)
            .childChannelPipelineCustomizer(new ConnectionAdmission(all, 8)::admit)
            .service("/", (context, request) -> HttpResponse.of("served"))
            .build();
    server.start().join();
    List<Socket> held = new ArrayList<>();
    try {
      for (int i = 0; i < 6; i++) {
        try {
          held.add(connect(OTHER_CLIENT, server.activeLocalPort()));
        } catch (SocketException e) {
          // Closed with a reset.
        }
      }
      Await.until(
          Duration.ofMillis(TIMEOUT_MILLIS),
          "half of the limit is in use",
          () -> held.size() - closed(held) == 4);
      assertThat(answer(server.activeLocalPort(), "GET / HTTP/1.0\r\n\r\n")).endsWith("served");
    } finally {
      for (Socket socket : held) {
        socket.close();
      }
      server.stop().join();
    }
  }

  @Test
  void behind_a_proxy_the_allow_list_applies_to_each_request() throws Exception {
    try (HttpServers behind =
        open(List.of(Cidr.parse("192.0.2.0/24")), List.of(Cidr.parse("127.0.0.1/32")))) {
      String request = "GET /healthz HTTP/1.0\r\nX-Forwarded-For: ";
      assertThat(answer(behind.httpPort(), request + "192.0.2.7\r\n\r\n"))
          .startsWith("HTTP/1.1 200 ");
      assertThat(answer(behind.httpPort(), request + "192.0.2.7, 203.0.113.7\r\n\r\n"))
          .startsWith("HTTP/1.1 403 ")
          .contains("203.0.113.7 is not in http.allow");
      assertThat(isRejected(OTHER_CLIENT, behind.httpPort())).isTrue();
    }
  }
}
