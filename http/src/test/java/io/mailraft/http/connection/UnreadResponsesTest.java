package io.mailraft.http.connection;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;
import io.mailraft.config.node.HttpConfig;
import io.mailraft.config.value.HostPort;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.http.server.RequestEnd;
import io.netty.channel.Channel;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What the server keeps for clients that read nothing, and for how long. */
@InTier(Tier.STRESS)
class UnreadResponsesTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String LOOPBACK = "127.0.0.1";
  private static final String GET = "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n";
  private static final String NO_WINDOW = "000006040000000000" + "000400000000";
  private static final String LARGE_WINDOWS =
      "000006040000000000" + "000440000000" + "000004080000000000" + "40000000";
  private static final String LARGE_TABLE = "000006040000000000" + "000140000000";
  private static final String GET_STREAM =
      "00000e010500000001" + "8286844109" + "6c6f63616c686f7374";
  private static final String RESET_STREAM = "000004030000000001" + "00000008";

  /** Larger than the socket buffers of both sides. */
  private static final int LARGE_BYTES = 16 << 20;

  private final List<AutoCloseable> open = new ArrayList<>();
  private final List<Channel> channels = new CopyOnWriteArrayList<>();
  private int port;

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable resource : open.reversed()) {
      resource.close();
    }
  }

  private ServerBuilder builder() {
    return Server.builder()
        .http(new InetSocketAddress(InetAddress.ofLiteral(LOOPBACK), 0))
        .requestTimeoutMillis(0)
        .idleTimeoutMillis(0)
        .childChannelPipelineCustomizer(FramingCheck::addTo)
        .childChannelPipelineCustomizer(BodyPieces::addTo)
        .childChannelPipelineCustomizer(ControlFrameLimit::addTo)
        .childChannelPipelineCustomizer(pipeline -> channels.add(pipeline.channel()));
  }

  private void start(ServerBuilder builder) {
    Server server = builder.build();
    open.add(server);
    server.start().join();
    port = server.activeLocalPort();
  }

  private static SharedResponse large() {
    return new SharedResponse(() -> "x".repeat(LARGE_BYTES), MediaType.PLAIN_TEXT, 0);
  }

  private Socket send(String from, String text) throws IOException {
    Socket socket = new Socket();
    open.add(socket);
    socket.setReceiveBufferSize(4096);
    socket.setSoTimeout((int) TIMEOUT.toMillis());
    socket.bind(new InetSocketAddress(from, 0));
    socket.connect(new InetSocketAddress(InetAddress.ofLiteral(LOOPBACK), port));
    socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
    return socket;
  }

  private Socket http2(String frames) throws IOException {
    Socket socket = send(LOOPBACK, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
    socket.getOutputStream().write(HexFormat.of().parseHex(frames));
    return socket;
  }

  private String status(String from) throws IOException {
    byte[] line = send(from, GET).getInputStream().readNBytes(12);
    return new String(line, StandardCharsets.US_ASCII).substring(9);
  }

  private void awaitClosed(int index) throws Exception {
    Await.until(
        TIMEOUT,
        "the connection is closed",
        () -> channels.size() > index && !channels.get(index).isOpen());
  }

  private long unsentBytes() throws Exception {
    Channel channel = channels.getFirst();
    return channel
        .eventLoop()
        .submit(() -> channel.unsafe().outboundBuffer().totalPendingWriteBytes())
        .get();
  }

  @Test
  void i13_an_unread_response_holds_no_copy_of_its_content() throws Exception {
    start(builder().service("/", large()));
    // The header fields and the first byte of the content
    send(LOOPBACK, GET).getInputStream().readNBytes(1024);
    assertThat(unsentBytes()).isLessThan(64 << 10);
  }

  @Test
  void i13_content_waits_in_its_stream_where_a_reset_frees_it() throws Exception {
    start(builder().service("/", (_, _) -> HttpResponse.of("x".repeat(LARGE_BYTES))));
    http2(LARGE_WINDOWS + GET_STREAM).getInputStream().readNBytes(1024);
    assertThat(unsentBytes()).isLessThan(128 << 10);
  }

  @Test
  void i13_clients_that_read_nothing_do_not_keep_many_results() throws Exception {
    start(builder().service("/", large()));
    for (int i = 0; i < 3; i++) {
      assertThat(status(LOOPBACK)).isEqualTo("200");
    }
    awaitClosed(0);
    assertThat(channels.getLast().isOpen()).isTrue();
  }

  @Test
  void i13_a_client_that_reads_nothing_is_disconnected_after_a_time() throws Exception {
    start(
        builder()
            .service("/", large())
            .childChannelPipelineCustomizer(
                pipeline -> UnreadTimeout.addTo(pipeline, Duration.ofMillis(100))));
    send(LOOPBACK, "");
    Await.until(TIMEOUT, "the idle client is connected", () -> channels.size() == 1);
    send(LOOPBACK, GET);
    awaitClosed(1);
    http2(NO_WINDOW + GET_STREAM);
    awaitClosed(2);
    assertThat(channels.getFirst().isOpen()).isTrue();
  }

  @Test
  void i13_a_few_addresses_cannot_occupy_all_responses() throws Exception {
    start(
        builder()
            .service(
                "/",
                (_, _) -> {
                  var endless = HttpResponse.streaming();
                  endless.write(ResponseHeaders.of(HttpStatus.OK));
                  return endless;
                })
            .decorator(new OpenResponseLimit(8)));
    occupyAndAsk();
  }

  @Test
  void i13_a_few_addresses_cannot_occupy_all_connections() throws Exception {
    HttpConfig all = new HttpConfig(new HostPort(LOOPBACK, 0), List.of());
    start(
        builder()
            .service("/", (_, _) -> HttpResponse.of(HttpStatus.OK))
            .childChannelPipelineCustomizer(new ConnectionAdmission(all, 8)::admit));
    occupyAndAsk();
  }

  private void occupyAndAsk() throws Exception {
    for (int address : List.of(2, 2, 2, 2, 3, 3, 4, 5, 1)) {
      assertThat(status("127.0.0." + address)).isEqualTo("200");
    }
    awaitClosed(0);
  }

  @Test
  void i13_a_cancelled_request_counts_while_its_response_is_computed() throws Exception {
    CompletableFuture<HttpResponse> check = new CompletableFuture<>();
    AtomicInteger ended = new AtomicInteger();
    start(
        builder()
            .service(
                "/",
                (context, _) -> {
                  RequestEnd.then(context, ended::incrementAndGet);
                  return check.isDone()
                      ? HttpResponse.of(HttpStatus.OK)
                      : RequestEnd.respondLater(context, check);
                })
            .decorator(new OpenResponseLimit(1)));
    http2(NO_WINDOW + GET_STREAM + RESET_STREAM);
    Await.until(TIMEOUT, "the request has ended", () -> ended.get() == 1);
    assertThat(status(LOOPBACK)).isEqualTo("503");
    check.complete(HttpResponse.of(HttpStatus.OK));
    assertThat(status(LOOPBACK)).isEqualTo("200");
  }

  @Test
  void i13_a_client_cannot_enlarge_the_header_table_of_the_server() throws Exception {
    start(builder().service("/", (_, _) -> HttpResponse.of("x".repeat(1024))));
    Socket socket = http2(LARGE_TABLE + GET_STREAM);
    socket.getInputStream().readNBytes(1024);
    var encoder = channels.getFirst().pipeline().get(Http2ConnectionHandler.class).encoder();
    assertThat(encoder.configuration().headersConfiguration().maxHeaderTableSize()).isEqualTo(4096);
    socket.getOutputStream().write(HexFormat.of().parseHex(LARGE_TABLE.repeat(20)));
    awaitClosed(0);
  }
}
