package io.mailraft.http.connection;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Limits of responses and of HTTP/2 streams. */
@InTier(Tier.STRESS)
class ResponseLimitsTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String LOOPBACK = "127.0.0.1";

  /** Larger than the socket buffers of both sides. */
  private static final int LARGE_BYTES = 32 << 20;

  private static Server start(ServerBuilder builder) {
    Server server = builder.http(new InetSocketAddress(InetAddress.ofLiteral(LOOPBACK), 0)).build();
    server.start().join();
    return server;
  }

  private static CompletableFuture<Integer> status(HttpClient client, Server server, String path) {
    return client
        .sendAsync(
            HttpRequest.newBuilder(
                    URI.create("http://" + LOOPBACK + ":" + server.activeLocalPort() + path))
                .timeout(TIMEOUT)
                .build(),
            BodyHandlers.discarding())
        .thenApply(java.net.http.HttpResponse::statusCode);
  }

  /** Sends a request from an address and reads only the status. */
  private static String status(Socket socket, Server server, String from) throws IOException {
    socket.setSoTimeout((int) TIMEOUT.toMillis());
    socket.bind(new InetSocketAddress(InetAddress.ofLiteral(from), 0));
    socket.connect(
        new InetSocketAddress(InetAddress.ofLiteral(LOOPBACK), server.activeLocalPort()));
    socket
        .getOutputStream()
        .write(
            "GET /large HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
    String line = new String(socket.getInputStream().readNBytes(12), StandardCharsets.US_ASCII);
    return line.substring(line.indexOf(' ') + 1);
  }

  private static boolean isServed(Server server) {
    try (Socket socket = new Socket()) {
      return status(socket, server, "127.0.0.1").equals("200");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void clients_that_read_nothing_leave_room_for_others() throws Exception {
    List<Socket> open = new ArrayList<>();
    try (Server server =
        start(
            Server.builder()
                .service(
                    "/large",
                    (context, request) ->
                        HttpResponse.of(
                            HttpStatus.OK,
                            MediaType.OCTET_STREAM,
                            HttpData.wrap(new byte[LARGE_BYTES])))
                .decorator(new OpenResponseLimit(4)))) {
      List<String> statuses = new ArrayList<>();
      for (String from : List.of("127.0.0.1", "127.0.0.1", "127.0.0.1", "127.0.0.2")) {
        Socket socket = new Socket();
        open.add(socket);
        statuses.add(status(socket, server, from));
      }
      assertThat(statuses).containsExactly("200", "200", "503", "200");
      for (Socket socket : open) {
        socket.close();
      }
      Await.until(TIMEOUT, "closed connections free their responses", () -> isServed(server));
    }
  }

  @Test
  void i13_a_client_that_reads_no_refusals_is_disconnected() throws Exception {
    String request = "GET /never HTTP/1.1\r\nHost: localhost\r\n\r\n";
    try (Server server =
            start(
                Server.builder()
                    .requestTimeoutMillis(0)
                    .service("/never", (_, _) -> HttpResponse.streaming())
                    .decorator(new OpenResponseLimit(1)));
        Socket socket = new Socket(InetAddress.ofLiteral(LOOPBACK), server.activeLocalPort())) {
      socket.setSoTimeout((int) TIMEOUT.toMillis());
      // The refusals wait behind the first response.
      socket.getOutputStream().write(request.repeat(150).getBytes(StandardCharsets.US_ASCII));
      try {
        assertThat(socket.getInputStream().read()).isEqualTo(-1);
      } catch (SocketException reset) {
        assertThat(reset).hasMessageContaining("reset");
      }
    }
  }

  @Test
  void parallel_requests_share_a_response() throws Exception {
    AtomicInteger computed = new AtomicInteger();
    CountDownLatch release = new CountDownLatch(1);
    SharedResponse shared =
        new SharedResponse(
            () -> {
              int number = computed.incrementAndGet();
              if (number == 2) {
                throw new StackOverflowError("planted");
              }
              try {
                release.await();
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
              return "result " + number;
            },
            MediaType.PLAIN_TEXT_UTF_8);
    AtomicInteger arrived = new AtomicInteger();
    try (Server server =
            start(
                Server.builder()
                    .service("/shared", shared)
                    .decorator((delegate, context, request) -> {
                      HttpResponse response = delegate.serve(context, request);
                      arrived.incrementAndGet();
                      return response;
                    }));
        HttpClient client = HttpClient.newHttpClient()) {
      List<CompletableFuture<Integer>> answers =
          IntStream.range(0, 50).mapToObj(i -> status(client, server, "/shared")).toList();
      Await.until(TIMEOUT, "all requests wait", () -> arrived.get() == 50);
      release.countDown();
      assertThat(answers).allMatch(answer -> answer.join() == 200);
      assertThat(computed.get()).isEqualTo(1);
      assertThat(status(client, server, "/shared").join()).isEqualTo(500);
      assertThat(status(client, server, "/shared").join()).isEqualTo(200);
    }
  }

  private static void frame(OutputStream out, int type, int flags, int stream, byte[] payload)
      throws IOException {
    out.write(
        ByteBuffer.allocate(9 + payload.length)
            .put((byte) (payload.length >> 16))
            .putShort((short) payload.length)
            .put((byte) type)
            .put((byte) flags)
            .putInt(stream)
            .put(payload)
            .array());
  }

  /** A client opens streams without ending their requests (RFC 9113 5.1.2). */
  @Test
  void a_connection_has_a_limited_number_of_http2_streams() throws Exception {
    int streams = OpenResponseLimit.STREAMS_PER_CONNECTION;
    // :method POST, :scheme http, :path /, :authority localhost
    byte[] headers =
        ByteBuffer.allocate(14)
            .put(new byte[] {(byte) 0x83, (byte) 0x86, (byte) 0x84, 0x41, 9})
            .put("localhost".getBytes(StandardCharsets.US_ASCII))
            .array();
    try (Server server =
            start(
                Server.builder()
                    .http2MaxStreamsPerConnection(streams)
                    .service(
                        "/",
                        (context, request) ->
                            HttpResponse.of(
                                request
                                    .aggregate()
                                    .thenApply(_ -> HttpResponse.of(HttpStatus.OK)))));
        Socket socket = new Socket(InetAddress.ofLiteral(LOOPBACK), server.activeLocalPort())) {
      socket.setSoTimeout((int) TIMEOUT.toMillis());
      OutputStream out = socket.getOutputStream();
      out.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
      frame(out, 4, 0, 0, new byte[0]);
      for (int i = 0; i <= streams; i++) {
        frame(out, 1, 4, 2 * i + 1, headers);
      }
      DataInputStream in = new DataInputStream(socket.getInputStream());
      int refused = 0;
      while (refused == 0) {
        int length = in.readUnsignedByte() << 16 | in.readUnsignedShort();
        int type = in.readUnsignedByte();
        in.readUnsignedByte();
        int stream = in.readInt();
        byte[] payload = in.readNBytes(length);
        assertThat(type).as("GOAWAY").isNotEqualTo(7);
        if (type == 3) {
          assertThat(ByteBuffer.wrap(payload).getInt()).as("REFUSED_STREAM").isEqualTo(7);
          refused = stream;
        }
      }
      assertThat(refused).isEqualTo(2 * streams + 1);
    }
  }
}
