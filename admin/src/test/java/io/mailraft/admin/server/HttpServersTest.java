package io.mailraft.admin.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.client.grpc.GrpcClientBuilder;
import com.linecorp.armeria.client.grpc.GrpcClients;
import com.linecorp.armeria.common.Flags;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.server.ServerBuilder;
import io.grpc.BindableService;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.api.admin.StatusRequest;
import io.mailraft.api.admin.StatusResponse;
import io.mailraft.config.node.AdminConfig;
import io.mailraft.config.node.HttpConfig;
import io.mailraft.config.value.Cidr;
import io.mailraft.config.value.HostPort;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.http.connection.PipeliningLimit;
import io.mailraft.runtime.task.PeriodicTasks;
import io.mailraft.security.account.AccessFixtures;
import io.mailraft.security.auth.FileWatcher;
import io.mailraft.security.auth.ListenerSecurity;
import io.mailraft.security.auth.TlsIdentity;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SniCompletionEvent;
import io.netty.handler.ssl.SslClientHelloHandler;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.reflect.Field;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.BrokenBarrierException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests access control of the HTTP and admin listeners. */
@InTier(Tier.STRESS)
class HttpServersTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String LOOPBACK = "127.0.0.1";
  private static final String SETTINGS = "000000040000000000";
  private static final String HEALTH_REQUEST = "GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n";
  private static final String PING = "0000080600000000000102030405060708";
  private static final BindableService NO_SERVICE = new ClusterGrpc.ClusterImplBase() {};

  private static final AdminToken TOKEN = new AdminToken();

  private static HttpServers open(String http, List<Cidr> allow, String admin) throws IOException {
    return open(http, allow, admin, NO_SERVICE, Optional::empty);
  }

  private static HttpServers open(
      String http,
      List<Cidr> allow,
      String admin,
      BindableService service,
      Supplier<Optional<String>> unready)
      throws IOException {
    return new HttpServers(
        new HttpConfig(new HostPort(http, 0), allow),
        new AdminConfig(new HostPort(admin, 0)),
        List.of(service.bindService()),
        TOKEN,
        new PrometheusMeterRegistry(PrometheusConfig.DEFAULT),
        unready::get,
        ListenerSecurity.NONE,
        routes -> {});
  }

  private static HttpServers open(Consumer<ServerBuilder> routes) throws IOException {
    return open(ListenerSecurity.NONE, routes);
  }

  private static ListenerSecurity tls(Path directory, PeriodicTasks tasks) throws Exception {
    TlsIdentity identity =
        new TlsIdentity(
            AccessFixtures.pem(AccessFixtures.certificate(directory.resolve("tls"))),
            new FileWatcher("files", tasks));
    return new ListenerSecurity(Optional.empty(), Optional.of(identity));
  }

  private static HttpServers open(ListenerSecurity security, Consumer<ServerBuilder> routes)
      throws IOException {
    return new HttpServers(
        new HttpConfig(new HostPort(LOOPBACK, 0), List.of()),
        new AdminConfig(new HostPort(LOOPBACK, 0)),
        List.of(NO_SERVICE.bindService()),
        TOKEN,
        new PrometheusMeterRegistry(PrometheusConfig.DEFAULT),
        Optional::empty,
        security,
        routes);
  }

  private static int status(HttpServers servers, String path) throws Exception {
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client
          .send(
              HttpRequest.newBuilder(
                      URI.create("http://" + LOOPBACK + ":" + servers.httpPort() + path))
                  .timeout(TIMEOUT)
                  .build(),
              HttpResponse.BodyHandlers.discarding())
          .statusCode();
    }
  }

  /** The watchdog takes a long turn of an event loop for a stall of the node. */
  @Test
  void i13_an_event_loop_reads_little_of_one_connection_before_it_serves_others() throws Exception {
    AtomicInteger longestTurn = new AtomicInteger();
    class TurnMeter extends ChannelInboundHandlerAdapter {
      private int bytes;

      @Override
      public void channelRead(ChannelHandlerContext context, Object message) {
        bytes += ((ByteBuf) message).readableBytes();
        longestTurn.accumulateAndGet(bytes, Math::max);
        context.fireChannelRead(message);
      }

      @Override
      public void channelReadComplete(ChannelHandlerContext context) {
        bytes = 0;
        context.fireChannelReadComplete();
      }
    }
    try (HttpServers servers =
            open(routes ->
                routes
                    .childChannelPipelineCustomizer(pipeline -> pipeline.addFirst(new TurnMeter()))
                    .service(
                        "/upload",
                        (_, request) ->
                            com.linecorp.armeria.common.HttpResponse.of(
                                request
                                    .aggregate()
                                    .thenApply(
                                        _ -> com.linecorp.armeria.common.HttpResponse.of(200)))));
        Socket socket = new Socket(InetAddress.ofLiteral(LOOPBACK), servers.httpPort())) {
      socket.setSoTimeout((int) TIMEOUT.toMillis());
      String head = "POST /upload HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1000000\r\n\r\n";
      socket
          .getOutputStream()
          .write((head + "x".repeat(1_000_000)).getBytes(StandardCharsets.US_ASCII));
      assertThat(socket.getInputStream().readNBytes(12)).asString().endsWith("200");
      assertThat(longestTurn.get()).isBetween(1, 8 << 10);
    }
  }

  @Test
  void i13_an_event_loop_serves_others_between_the_requests_of_an_http2_connection()
      throws Exception {
    int requests = 1_500;
    int frameBytes = 29;
    AtomicInteger served = new AtomicInteger();
    AtomicInteger inTurn = new AtomicInteger();
    AtomicInteger mostInTurn = new AtomicInteger();
    AtomicInteger mostBytesAhead = new AtomicInteger();
    class ReadMeter extends ChannelInboundHandlerAdapter {
      private int bytes;

      @Override
      public void channelRead(ChannelHandlerContext context, Object message) {
        bytes += ((ByteBuf) message).readableBytes();
        mostBytesAhead.accumulateAndGet(bytes - frameBytes * served.get(), Math::max);
        context.fireChannelRead(message);
      }
    }
    try (HttpServers servers =
            open(routes ->
                routes
                    .childChannelPipelineCustomizer(pipeline -> pipeline.addFirst(new ReadMeter()))
                    .service(
                        "/work",
                        (context, _) -> {
                          mostInTurn.accumulateAndGet(inTurn.incrementAndGet(), Math::max);
                          context.eventLoop().execute(() -> inTurn.set(0));
                          long start = System.nanoTime();
                          while (System.nanoTime() - start < 500_000) {
                            Thread.onSpinWait();
                          }
                          served.incrementAndGet();
                          return com.linecorp.armeria.common.HttpResponse.of(204);
                        }));
        Socket socket = http2(servers.httpPort())) {
      // GET, http, and literals for :path and :authority.
      byte[] head = "\202\206\004\005/work\001\011localhost".getBytes(StandardCharsets.ISO_8859_1);
      ByteBuffer frames = ByteBuffer.allocate(requests * frameBytes);
      for (int i = 0; i < requests; i++) {
        frames.putInt(head.length << 8 | 1).put((byte) 5).putInt(2 * i + 1).put(head);
      }
      socket.getOutputStream().write(frames.array());
      Await.until(
          TIMEOUT,
          "all requests are served",
          () -> served.get() == requests || mostInTurn.get() > 2);
      assertThat(mostInTurn.get()).isBetween(1, 2);
      assertThat(mostBytesAhead.get()).isLessThan(16 << 10);
    }
  }

  /** Netty reads all input at once when the client has closed its side. */
  @Test
  void i13_an_event_loop_reads_little_of_a_connection_that_the_client_has_closed()
      throws Exception {
    CompletableFuture<Void> sent = new CompletableFuture<>();
    CompletableFuture<Integer> longestTurn = new CompletableFuture<>();
    class TurnMeter extends ChannelInboundHandlerAdapter {
      private int bytes;
      private int most;

      @Override
      public void channelRead(ChannelHandlerContext context, Object message) {
        sent.join(); // Stands for the work on other connections.
        bytes += ((ByteBuf) message).readableBytes();
        most = Math.max(most, bytes);
        context.fireChannelRead(message);
      }

      @Override
      public void channelReadComplete(ChannelHandlerContext context) {
        bytes = 0;
        context.fireChannelReadComplete();
      }

      @Override
      public void channelInactive(ChannelHandlerContext context) {
        longestTurn.complete(most);
        context.fireChannelInactive();
      }
    }
    try (HttpServers servers =
            open(routes ->
                routes.childChannelPipelineCustomizer(
                    pipeline -> pipeline.addFirst(new TurnMeter())));
        Socket socket = new Socket(InetAddress.ofLiteral(LOOPBACK), servers.httpPort())) {
      try {
        // Empty lines before a request are ignored.
        socket.getOutputStream().write("\r\n".repeat(25_000).getBytes(StandardCharsets.US_ASCII));
        socket.shutdownOutput();
      } finally {
        sent.complete(null);
      }
      assertThat(longestTurn.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isBetween(1, 16 << 10);
    }
  }

  /** Stops all event loops until a future is complete, so that they find all input at once. */
  private static void holdEventLoops(CompletableFuture<Void> until) throws Exception {
    CountDownLatch held = new CountDownLatch(HttpServers.eventLoops().size());
    for (Executor loop : HttpServers.eventLoops()) {
      loop.execute(() -> {
        held.countDown();
        until.join();
      });
    }
    assertThat(held.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
  }

  @Test
  void i13_a_turn_of_an_event_loop_does_not_grow_with_its_connections() throws Exception {
    int connections = Math.min(1_000, 30 * HttpServers.eventLoops().size());
    ThreadLocal<AtomicInteger> inTurn = ThreadLocal.withInitial(AtomicInteger::new);
    AtomicInteger mostInTurn = new AtomicInteger();
    CompletableFuture<Void> sent = new CompletableFuture<>();
    List<Socket> sockets = new ArrayList<>();
    try (HttpServers servers =
        open(routes ->
            routes.service(
                "/work",
                (context, _) -> {
                  mostInTurn.accumulateAndGet(inTurn.get().incrementAndGet(), Math::max);
                  context.eventLoop().execute(() -> inTurn.get().set(0));
                  long start = System.nanoTime();
                  while (System.nanoTime() - start < 2_000_000) {
                    Thread.onSpinWait();
                  }
                  return com.linecorp.armeria.common.HttpResponse.of(204);
                }))) {
      try {
        for (int i = 0; i < connections; i++) {
          sockets.add(new Socket(InetAddress.ofLiteral(LOOPBACK), servers.httpPort()));
        }
        Await.until(TIMEOUT, "all are connected", () -> servers.clients().count() == connections);
        holdEventLoops(sent);
        String request = "GET /work HTTP/1.1\r\nHost: localhost\r\n\r\n";
        for (Socket socket : sockets) {
          socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
        }
        sent.complete(null);
        for (Socket socket : sockets) {
          socket.setSoTimeout((int) TIMEOUT.toMillis());
          assertThat(socket.getInputStream().readNBytes(12)).asString().endsWith("204");
        }
        assertThat(mostInTurn.get()).isBetween(1, 10);
      } finally {
        sent.complete(null);
        for (Socket socket : sockets) {
          socket.close();
        }
      }
    }
  }

  @Test
  void i13_a_listener_accepts_few_connections_while_the_event_loops_are_busy() throws Exception {
    int connections = 120;
    CompletableFuture<Channel> listener = new CompletableFuture<>();
    CompletableFuture<Void> counted = new CompletableFuture<>();
    List<Socket> sockets = new ArrayList<>();
    try (HttpServers servers =
        open(routes ->
            routes.childChannelPipelineCustomizer(
                pipeline -> listener.complete(pipeline.channel().parent())))) {
      try {
        assertThat(status(servers, "/healthz")).isEqualTo(200);
        holdEventLoops(counted);
        for (int i = 0; i < connections; i++) {
          sockets.add(new Socket(InetAddress.ofLiteral(LOOPBACK), servers.httpPort()));
        }
        for (int turn = 0; turn < connections; turn++) {
          listener.get().eventLoop().schedule(() -> {}, 0, TimeUnit.NANOSECONDS).get();
        }
        assertThat(servers.connections()).isLessThan(100);
        counted.complete(null);
        Await.until(TIMEOUT, "all are admitted", () -> servers.clients().count() == connections);
      } finally {
        counted.complete(null);
        for (Socket socket : sockets) {
          socket.close();
        }
      }
    }
  }

  @Test
  void i13_no_timer_keeps_a_connection_that_closed_before_its_handshake(@TempDir Path directory)
      throws Exception {
    CompletableFuture<SslClientHelloHandler<?>> handler = new CompletableFuture<>();
    try (PeriodicTasks tasks = new PeriodicTasks();
        HttpServers servers =
            open(
                tls(directory, tasks),
                routes ->
                    routes.childChannelPipelineCustomizer(
                        pipeline -> handler.complete(pipeline.get(SslClientHelloHandler.class))))) {
      new Socket(InetAddress.ofLiteral(LOOPBACK), servers.httpPort()).close();
      SslClientHelloHandler<?> hello = handler.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      Field field = hello.getClass().getDeclaredField("timeoutFuture");
      field.setAccessible(true);
      Future<?> timer = (Future<?>) field.get(hello);
      Await.until(TIMEOUT, "the timer has ended", timer::isDone);
      assertThat(timer).isCancelled();
    }
  }

  @Test
  void i13_a_turn_of_an_event_loop_does_not_grow_with_its_handshakes(@TempDir Path directory)
      throws Exception {
    int connections = Math.min(1_000, 30 * HttpServers.eventLoops().size());
    ThreadLocal<AtomicInteger> inTurn = ThreadLocal.withInitial(AtomicInteger::new);
    AtomicInteger mostInTurn = new AtomicInteger();
    class SlowHandshake extends ChannelInboundHandlerAdapter {
      @Override
      public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof SniCompletionEvent) {
          mostInTurn.accumulateAndGet(inTurn.get().incrementAndGet(), Math::max);
          context.executor().execute(() -> inTurn.get().set(0));
          long start = System.nanoTime();
          while (System.nanoTime() - start < 2_000_000) {
            Thread.onSpinWait();
          }
        }
        context.fireUserEventTriggered(event);
      }
    }
    SSLEngine client = SSLContext.getDefault().createSSLEngine();
    client.setUseClientMode(true);
    ByteBuffer hello = ByteBuffer.allocate(client.getSession().getPacketBufferSize());
    client.wrap(ByteBuffer.allocate(0), hello);
    CompletableFuture<Void> sent = new CompletableFuture<>();
    List<Socket> sockets = new ArrayList<>();
    try (PeriodicTasks tasks = new PeriodicTasks();
        HttpServers servers =
            open(
                tls(directory, tasks),
                routes ->
                    routes.childChannelPipelineCustomizer(pipeline ->
                        pipeline.addAfter(
                            pipeline.context(SslClientHelloHandler.class).name(),
                            null,
                            new SlowHandshake())))) {
      try {
        for (int i = 0; i < connections; i++) {
          sockets.add(new Socket(InetAddress.ofLiteral(LOOPBACK), servers.httpPort()));
        }
        Await.until(TIMEOUT, "all are connected", () -> servers.clients().count() == connections);
        holdEventLoops(sent);
        for (Socket socket : sockets) {
          socket.getOutputStream().write(hello.array(), 0, hello.position());
        }
        sent.complete(null);
        for (Socket socket : sockets) {
          socket.setSoTimeout((int) TIMEOUT.toMillis());
          assertThat(socket.getInputStream().read()).as("type of a handshake record").isEqualTo(22);
        }
        assertThat(mostInTurn.get()).isBetween(1, 10);
      } finally {
        sent.complete(null);
        for (Socket socket : sockets) {
          socket.close();
        }
      }
    }
  }

  @Test
  void i13_no_timer_of_armeria_keeps_the_last_request_of_a_connection() {
    assertThat(Flags.defaultHttp1ConnectionCloseDelayMillis()).isZero();
  }

  @Test
  void a_client_can_send_its_whole_body_before_it_reads_an_early_last_response() throws Exception {
    int bodyBytes = 8 << 20;
    try (HttpServers servers = open(_ -> {});
        Socket socket = new Socket(InetAddress.ofLiteral(LOOPBACK), servers.httpPort())) {
      socket.setSoTimeout((int) TIMEOUT.toMillis());
      String head =
          "POST /missing HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: ";
      socket
          .getOutputStream()
          .write((head + bodyBytes + "\r\n\r\n").getBytes(StandardCharsets.US_ASCII));
      socket.getOutputStream().write(new byte[bodyBytes]);
      assertThat(socket.getInputStream().readAllBytes()).asString().startsWith("HTTP/1.1 404");
    }
  }

  @Test
  void i13_the_admin_listener_reads_little_of_a_closed_connection() throws Exception {
    CompletableFuture<Void> sent = new CompletableFuture<>();
    try (HttpServers servers = open(_ -> {});
        Socket socket = http2(servers.adminPort())) {
      try {
        holdEventLoops(sent);
        String ignoredFrames = "000000ff0000000000".repeat(5_000);
        socket.getOutputStream().write(HexFormat.of().parseHex(ignoredFrames + PING));
        socket.shutdownOutput();
      } finally {
        sent.complete(null);
      }
      ByteArrayOutputStream answers = new ByteArrayOutputStream();
      try {
        socket.getInputStream().transferTo(answers);
      } catch (SocketException e) {
        assertThat(e).hasMessageContaining("reset"); // The node has not read all.
      }
      assertThat(HexFormat.of().formatHex(answers.toByteArray()))
          .doesNotContain("0102030405060708");
    }
  }

  /** Opens an HTTP/2 connection, with its preface and empty settings. */
  private static Socket http2(int port) throws IOException {
    Socket socket = new Socket();
    socket.setReceiveBufferSize(4096);
    socket.setSoTimeout((int) TIMEOUT.toMillis());
    socket.connect(new InetSocketAddress(InetAddress.ofLiteral(LOOPBACK), port));
    OutputStream output = socket.getOutputStream();
    output.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
    output.write(HexFormat.of().parseHex(SETTINGS));
    return socket;
  }

  @Test
  void i13_a_client_that_reads_no_acknowledgements_of_http2_is_disconnected() throws Exception {
    try (HttpServers servers = open(LOOPBACK, List.of(), LOOPBACK)) {
      for (int port : List.of(servers.httpPort(), servers.adminPort())) {
        for (String frame : List.of(PING, SETTINGS)) {
          byte[] frames = HexFormat.of().parseHex(frame.repeat(1000));
          try (Socket socket = http2(port)) {
            assertThatThrownBy(
                    () -> {
                      // More than the buffers of both sockets can take.
                      for (int sent = 0; sent < 16 << 20; sent += frames.length) {
                        socket.getOutputStream().write(frames);
                      }
                    })
                .isInstanceOf(IOException.class);
          }
        }
      }
      assertThat(status(servers, "/healthz")).isEqualTo(200);
    }
  }

  @Test
  void i13_a_client_that_pipelines_requests_and_reads_nothing_is_disconnected() throws Exception {
    byte[] requests = HEALTH_REQUEST.repeat(500).getBytes(StandardCharsets.US_ASCII);
    try (HttpServers servers = open(LOOPBACK, List.of(), LOOPBACK);
        Socket socket = new Socket(InetAddress.ofLiteral(LOOPBACK), servers.httpPort())) {
      socket.setSoTimeout((int) TIMEOUT.toMillis());
      socket.getOutputStream().write(requests);
      assertThat(healthAnswers(socket, 500)).isLessThan(500);
      assertThat(status(servers, "/healthz")).isEqualTo(200);
    }
  }

  @Test
  void a_client_that_reads_its_responses_can_pipeline_again_and_again() throws Exception {
    int count = PipeliningLimit.UNANSWERED_MAX;
    try (HttpServers servers = open(LOOPBACK, List.of(), LOOPBACK);
        Socket socket = new Socket(InetAddress.ofLiteral(LOOPBACK), servers.httpPort())) {
      socket.setSoTimeout((int) TIMEOUT.toMillis());
      for (int round = 0; round < 20; round++) {
        socket
            .getOutputStream()
            .write(HEALTH_REQUEST.repeat(count).getBytes(StandardCharsets.US_ASCII));
        assertThat(healthAnswers(socket, count)).isEqualTo(count);
      }
    }
  }

  @Test
  void i13_small_pieces_of_a_body_are_joined_while_they_wait() throws Exception {
    int count = 10_000;
    BlockingQueue<com.linecorp.armeria.common.HttpRequest> requests = new LinkedBlockingQueue<>();
    try (HttpServers servers =
            open(routes ->
                routes.service(
                    "/a",
                    (_, request) -> {
                      requests.add(request);
                      return com.linecorp.armeria.common.HttpResponse.streaming();
                    }));
        Socket http1 = new Socket(InetAddress.ofLiteral(LOOPBACK), servers.httpPort());
        Socket http2 = http2(servers.httpPort())) {
      String head = "POST /a HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n";
      http1
          .getOutputStream()
          .write(
              (head + "1\r\nx\r\n1\r\ny\r\n".repeat(count) + "0\r\n\r\n")
                  .getBytes(StandardCharsets.US_ASCII));
      // POST http://localhost/a
      String headers = "000011010400000001" + "838604022f6101096c6f63616c686f7374";
      String data = "00000100000000000178" + "00000100000000000179";
      http2
          .getOutputStream()
          .write(HexFormat.of().parseHex(headers + data.repeat(count) + "000000000100000001"));
      for (int i = 0; i < 2; i++) {
        var request = requests.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        Await.until(TIMEOUT, "the body has arrived", () -> !request.isOpen());
        List<String> pieces =
            request.collect().join().stream()
                .map(piece -> ((HttpData) piece).toStringUtf8())
                .toList();
        assertThat(pieces.size()).isLessThan(20);
        assertThat(String.join("", pieces)).isEqualTo("xy".repeat(count));
      }
    }
  }

  @Test
  void i13_the_number_of_header_fields_is_limited() throws Exception {
    try (HttpServers servers = open(LOOPBACK, List.of(), LOOPBACK)) {
      String head = "GET /healthz HTTP/1.1\nHost: localhost";
      assertThat(rawStatus(servers.httpPort(), head + "\na:".repeat(98))).isEqualTo(200);
      assertThat(rawStatus(servers.httpPort(), head + "\na:".repeat(99))).isEqualTo(400);
    }
  }

  @Test
  void i13_a_request_for_the_whole_server_is_routed_like_others() throws Exception {
    try (HttpServers servers = open(LOOPBACK, List.of(), LOOPBACK)) {
      assertThat(rawStatus(servers.httpPort(), "OPTIONS * HTTP/1.1\nHost: localhost"))
          .isEqualTo(405);
    }
  }

  @Test
  void i13_long_lists_in_the_head_of_a_request_are_not_parsed() throws Exception {
    try (HttpServers servers =
        open(routes ->
            routes.service(
                "/a",
                (_, request) ->
                    com.linecorp.armeria.common.HttpResponse.of(
                        "types: " + request.headers().accept().size())))) {
      for (String protocol : List.of("h1c", "h2c")) {
        var client =
            WebClient.of(protocol + "://" + LOOPBACK + ":" + servers.httpPort()).blocking();
        for (int types : List.of(10, 1000)) {
          String accept = "a/b,".repeat(types - 1) + "a/b";
          assertThat(client.prepare().get("/a").header("accept", accept).execute().contentUtf8())
              .isEqualTo(types == 10 ? "types: 10" : "types: 0");
        }
        assertThat(client.get("/a?a" + "&a".repeat(199)).status().code()).isEqualTo(200);
        assertThat(client.get("/a?a" + "&a".repeat(200)).status().code()).isEqualTo(400);
      }
    }
  }

  @Test
  void i13_the_admin_listener_checks_the_token_before_it_reads_a_body() throws Exception {
    try (HttpServers servers = open(LOOPBACK, List.of(), LOOPBACK)) {
      var endless =
          com.linecorp.armeria.common.HttpRequest.streaming(
              HttpMethod.POST, "/mailraft.admin.v1.Cluster/Status");
      WebClient client = WebClient.of("h2c://" + LOOPBACK + ":" + servers.adminPort());
      var answer = client.execute(endless).aggregate();
      // The timeout of the request also leads to 401, so compare with later requests.
      for (int i = 0; i < 3; i++) {
        assertThat(client.blocking().get("/").status().code()).isEqualTo(401);
      }
      assertThat(answer).isDone();
      assertThat(answer.join().status().code()).isEqualTo(401);
    }
  }

  @Test
  void i13_requests_fill_no_caches_of_the_server() {
    assertThat(Flags.routeCacheSpec()).isNull();
    assertThat(Flags.routeDecoratorCacheSpec()).isNull();
    assertThat(Flags.parsedPathCacheSpec()).isNull();
  }

  /** Reads answers of /healthz until the connection ends, and returns their number. */
  private static int healthAnswers(Socket socket, int max) throws IOException {
    int answers = 0;
    StringBuilder text = new StringBuilder();
    try {
      for (int next; answers < max && (next = socket.getInputStream().read()) >= 0; ) {
        if (text.append((char) next).toString().endsWith("\r\n\r\nalive\n")) {
          answers++;
          text.setLength(0);
        }
      }
      return answers;
    } catch (SocketException reset) {
      return answers;
    }
  }

  @Test
  void a_client_that_reads_the_acknowledgements_can_send_any_number_of_pings() throws Exception {
    byte[] pings = HexFormat.of().parseHex(PING.repeat(100));
    try (HttpServers servers = open(LOOPBACK, List.of(), LOOPBACK);
        Socket socket = http2(servers.httpPort())) {
      for (int i = 0; i < 30; i++) {
        socket.getOutputStream().write(pings);
        assertThat(socket.getInputStream().readNBytes(pings.length)).hasSameSizeAs(pings);
      }
    }
  }

  @Test
  void a_listener_beyond_loopback_requires_an_allow_list() {
    for (String address : List.of("0.0.0.0", "192.0.2.1", "::", "2001:db8::1")) {
      assertThatThrownBy(() -> open(address, List.of(), LOOPBACK))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("HTTP listener at")
          .hasMessageContaining("has no access control");
    }
  }

  @Test
  void the_admin_listener_is_never_allowed_beyond_loopback() {
    assertThatThrownBy(() -> open(LOOPBACK, List.of(Cidr.parse("127.0.0.0/8")), "0.0.0.0"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("admin listener at")
        .hasMessageContaining("has no access control");
  }

  @Test
  void beyond_loopback_only_addresses_in_the_allow_list_are_served() throws Exception {
    try (HttpServers servers = open("0.0.0.0", List.of(Cidr.parse("192.0.2.0/24")), LOOPBACK)) {
      for (String path : List.of("/healthz", "/readyz", "/metrics", "/nowhere", "/v1/messages")) {
        assertThatThrownBy(() -> status(servers, path)).as(path).isInstanceOf(IOException.class);
      }
    }
    try (HttpServers servers = open("0.0.0.0", List.of(Cidr.parse("127.0.0.0/8")), LOOPBACK)) {
      assertThat(status(servers, "/healthz")).isEqualTo(200);
    }
  }

  /**
   * Returns the status of an HTTP/1.1 request. This method writes the request, because HTTP clients
   * do not send a false Host.
   */
  private static int rawStatus(int port, String lines) throws IOException {
    try (Socket socket = new Socket(InetAddress.ofLiteral(LOOPBACK), port)) {
      socket.setSoTimeout((int) TIMEOUT.toMillis());
      socket
          .getOutputStream()
          .write(
              (lines.replace("\n", "\r\n") + "\r\nConnection: close\r\n\r\n")
                  .getBytes(StandardCharsets.US_ASCII));
      String answer = new String(socket.getInputStream().readNBytes(12), StandardCharsets.US_ASCII);
      assertThat(answer).startsWith("HTTP/1.1 ");
      return Integer.parseInt(answer.substring(9));
    }
  }

  /**
   * Returns the status of a call. A call that passes access control ends with UNIMPLEMENTED,
   * because the test service has no methods.
   */
  private static Status.Code statusCall(HttpServers servers, String format) {
    return statusCall(servers, format, Optional.of(TOKEN.authorization()));
  }

  private static Status.Code statusCall(
      HttpServers servers, String format, Optional<String> authorization) {
    GrpcClientBuilder client =
        GrpcClients.builder(format + "+h2c://" + LOOPBACK + ":" + servers.adminPort() + "/");
    authorization.ifPresent(value -> client.addHeader("authorization", value));
    ClusterGrpc.ClusterBlockingStub admin = client.build(ClusterGrpc.ClusterBlockingStub.class);
    try {
      admin.status(StatusRequest.getDefaultInstance());
      return Status.Code.OK;
    } catch (StatusRuntimeException e) {
      return e.getStatus().getCode();
    }
  }

  @Test
  void on_loopback_requests_with_a_foreign_host_are_rejected() throws Exception {
    try (HttpServers servers = open(LOOPBACK, List.of(), LOOPBACK)) {
      for (String path : List.of("/healthz", "/readyz", "/metrics", "/nowhere", "/v1/messages")) {
        String request = "GET " + path + " HTTP/1.1\nHost: ";
        assertThat(rawStatus(servers.httpPort(), request + "rebound.example:8080"))
            .as(path)
            .isEqualTo(403);
        assertThat(rawStatus(servers.httpPort(), request + "localhost:8080"))
            .as(path)
            .isNotEqualTo(403);
      }
    }
  }

  @Test
  void the_admin_listener_accepts_only_grpc_over_http2_with_a_local_host() throws Exception {
    try (HttpServers servers = open(LOOPBACK, List.of(), LOOPBACK)) {
      for (String type :
          List.of(
              "application/grpc-web+proto",
              "application/grpc-web+json",
              "application/grpc-web-text+proto",
              "application/grpc+json",
              "application/json",
              "application/grpc")) {
        String request =
            "POST /mailraft.admin.v1.Cluster/Status HTTP/1.1\nContent-Length: 0\nContent-Type: "
                + type
                + "\nHost: ";
        assertThat(rawStatus(servers.adminPort(), request + "rebound.example"))
            .as(type)
            .isEqualTo(403);
        assertThat(rawStatus(servers.adminPort(), request + "localhost")).as(type).isEqualTo(505);
      }
      for (String format : List.of("gproto-web", "gproto-web-text")) {
        assertThat(statusCall(servers, format)).as(format).isNotEqualTo(Status.Code.UNIMPLEMENTED);
      }
      assertThat(statusCall(servers, "gproto")).isEqualTo(Status.Code.UNIMPLEMENTED);
    }
  }

  @Test
  void the_admin_listener_rejects_all_calls_without_its_token() throws Exception {
    try (HttpServers servers = open(LOOPBACK, List.of(), LOOPBACK)) {
      for (Optional<String> invalid :
          List.of(
              Optional.<String>empty(),
              Optional.of(""),
              Optional.of("Bearer "),
              Optional.of(new AdminToken().authorization()))) {
        assertThat(statusCall(servers, "gproto", invalid)).isEqualTo(Status.Code.UNAUTHENTICATED);
      }
      WebClient withoutToken = WebClient.of("h2c://" + LOOPBACK + ":" + servers.adminPort());
      for (String path :
          List.of(
              "/",
              "/nowhere",
              "/mailraft.admin.v1.Cluster/Status",
              "/grpc.health.v1.Health/Check",
              "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo")) {
        assertThat(withoutToken.post(path, "").aggregate().join().status().code())
            .as(path)
            .isEqualTo(401);
      }
    }
  }

  @Test
  void on_loopback_all_clients_are_served() throws Exception {
    try (HttpServers servers = open(LOOPBACK, List.of(), LOOPBACK)) {
      assertThat(status(servers, "/readyz")).isEqualTo(200);
      assertThat(status(servers, "/metrics")).isEqualTo(200);
    }
  }

  /** Waits until all expected calls run at the same time. */
  private static void awaitBarrier(CyclicBarrier barrier) {
    try {
      barrier.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    } catch (InterruptedException | BrokenBarrierException | TimeoutException e) {
      throw new IllegalStateException(e);
    }
  }

  @Test
  void slow_responses_do_not_block_others() throws Exception {
    int calls = 20;
    CyclicBarrier statusCall = new CyclicBarrier(calls);
    CyclicBarrier adminCalls = new CyclicBarrier(calls);
    BindableService slow =
        new ClusterGrpc.ClusterImplBase() {
          @Override
          public void status(StatusRequest request, StreamObserver<StatusResponse> answer) {
            awaitBarrier(adminCalls);
            answer.onNext(StatusResponse.getDefaultInstance());
            answer.onCompleted();
          }
        };
    Supplier<Optional<String>> unready =
        () -> {
          awaitBarrier(statusCall);
          return Optional.empty();
        };
    try (HttpServers servers = open(LOOPBACK, List.of(), LOOPBACK, slow, unready);
        ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<Integer>> ready =
          IntStream.range(0, calls)
              .mapToObj(_ -> executor.submit(() -> status(servers, "/readyz")))
              .toList();
      List<Future<Status.Code>> statusCalls =
          IntStream.range(0, calls)
              .mapToObj(_ -> executor.submit(() -> statusCall(servers, "gproto")))
              .toList();
      for (Future<Integer> answer : ready) {
        assertThat(answer.get()).isEqualTo(200);
      }
      for (Future<Status.Code> answer : statusCalls) {
        assertThat(answer.get()).isEqualTo(Status.Code.OK);
      }
    }
  }
}
