package io.mailraft.replication.raft.ratis;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.demo.PeerCertificate;
import io.mailraft.demo.cluster.Await;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.apache.ratis.thirdparty.io.grpc.Attributes;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.ServerStreamTracer;
import org.apache.ratis.thirdparty.io.grpc.ServerTransportFilter;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import org.apache.ratis.thirdparty.io.netty.util.internal.ThreadExecutorMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RaftPortConnectionsTest {
  private static final int CONNECTIONS = 600;
  private static final byte HEADERS = 1;
  private static final byte RST_STREAM = 3;
  private static final byte SETTINGS = 4;
  private static final byte PING = 6;
  private static final byte REFUSED_STREAM = 7;

  private final List<Socket> sockets = new ArrayList<>();

  private static int readToEnd(Socket socket) throws IOException {
    socket.setSoTimeout(10_000);
    // The server sends its HTTP/2 settings first.
    while (socket.getInputStream().read() >= 0) {}
    return -1;
  }

  @Test
  void new_connections_replace_the_oldest_without_authentication() throws Exception {
    try (RaftPortConnections connections = new RaftPortConnections(1)) {
      Server server =
          connections
              .configure(
                  NettyServerBuilder.forAddress(
                      new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0)))
              .build()
              .start();
      try {
        for (int i = 0; i < CONNECTIONS; i++) {
          Socket socket = new Socket(InetAddress.ofLiteral("127.0.0.1"), server.getPort());
          sockets.add(socket);
          if (i == 0) {
            // Wait until the server has accepted the connection.
            assertThat(socket.getInputStream().read()).isNotNegative();
            connections.onAuthenticated(socket.getLocalSocketAddress());
          }
        }
        assertThat(readToEnd(sockets.get(1))).isNegative();
        for (int i : new int[] {0, CONNECTIONS - 1}) {
          Socket open = sockets.get(i);
          open.setSoTimeout(200);
          assertThatThrownBy(() -> readToEndQuickly(open))
              .isInstanceOf(SocketTimeoutException.class);
        }
      } finally {
        for (Socket socket : sockets) {
          socket.close();
        }
        server.shutdownNow().awaitTermination();
      }
    }
  }

  @Test
  void calls_of_a_connection_are_limited_although_the_caller_ignores_the_announcement()
      throws Exception {
    try (RaftPortConnections connections = new RaftPortConnections(1)) {
      Server server =
          connections
              .configure(
                  NettyServerBuilder.forAddress(
                      new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0)))
              .build()
              .start();
      try (Socket socket = new Socket(InetAddress.ofLiteral("127.0.0.1"), server.getPort())) {
        ByteArrayOutputStream frames = new ByteArrayOutputStream();
        frames.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII));
        frames.writeBytes(new byte[] {0, 0, 0, SETTINGS, 0, 0, 0, 0, 0});
        // ":method: POST", ":scheme: http", ":path: /" from the static table of HPACK.
        byte[] fields = {(byte) 0x83, (byte) 0x86, (byte) 0x84};
        for (int id = 1; id < 2 * CONNECTIONS; id += 2) {
          frames.writeBytes(new byte[] {0, 0, 3, HEADERS, 4, 0, 0, (byte) (id >> 8), (byte) id});
          frames.writeBytes(fields);
        }
        socket.getOutputStream().write(frames.toByteArray());
        assertThat(refusedStream(new DataInputStream(socket.getInputStream()))).isGreaterThan(100);
      } finally {
        server.shutdownNow().awaitTermination();
      }
    }
  }

  @Test
  void disconnect_closes_the_connections_of_members_too() throws Exception {
    try (RaftPortConnections connections = new RaftPortConnections(1)) {
      Server server = start(connections);
      try (Socket member = new Socket(InetAddress.ofLiteral("127.0.0.1"), server.getPort())) {
        assertThat(member.getInputStream().read()).isNotNegative();
        connections.onAuthenticated(member.getLocalSocketAddress());

        connections.disconnect();

        assertThat(readToEnd(member)).isNegative();
      } finally {
        server.shutdownNow().awaitTermination();
      }
    }
  }

  private static Server start(RaftPortConnections connections) throws IOException {
    InetSocketAddress address = new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0);
    return connections.configure(NettyServerBuilder.forAddress(address)).build().start();
  }

  /** Opens more calls than a connection can have, and returns the first refused stream. */
  private int openCalls(Socket socket) throws IOException {
    ByteArrayOutputStream frames = new ByteArrayOutputStream();
    frames.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII));
    frames.writeBytes(new byte[] {0, 0, 0, SETTINGS, 0, 0, 0, 0, 0});
    byte[] fields = {(byte) 0x83, (byte) 0x86, (byte) 0x84};
    for (int id = 1; id < 410; id += 2) {
      frames.writeBytes(new byte[] {0, 0, 3, HEADERS, 4, 0, 0, (byte) (id >> 8), (byte) id});
      frames.writeBytes(fields);
    }
    socket.setSoTimeout(30_000);
    socket.getOutputStream().write(frames.toByteArray());
    return refusedStream(new DataInputStream(socket.getInputStream()));
  }

  private Socket connect(Server server) throws IOException {
    Socket socket = new Socket(InetAddress.ofLiteral("127.0.0.1"), server.getPort());
    sockets.add(socket);
    return socket;
  }

  @Test
  void i13_connections_without_authentication_share_a_limit_of_calls() throws Exception {
    try (RaftPortConnections connections = new RaftPortConnections(1)) {
      Server server = start(connections);
      try {
        int refused = 0;
        for (int i = 0; i < 15; i++) {
          refused = openCalls(connect(server));
        }
        assertThat(refused).isLessThan(20);

        Socket member = connect(server);
        // Wait until the server has accepted the connection.
        DataInputStream in = new DataInputStream(member.getInputStream());
        in.skipNBytes(6 + (in.readUnsignedByte() << 16 | in.readUnsignedShort()));
        connections.onAuthenticated(member.getLocalSocketAddress());
        assertThat(openCalls(member)).isGreaterThan(400);
      } finally {
        for (Socket socket : sockets) {
          socket.close();
        }
        server.shutdownNow().awaitTermination();
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void i13_an_event_loop_serves_others_between_the_calls_of_a_stranger(
      boolean tls, @TempDir Path directory) throws Exception {
    int calls = 1_000;
    AtomicInteger served = new AtomicInteger();
    AtomicInteger inTurn = new AtomicInteger();
    AtomicInteger mostInTurn = new AtomicInteger();
    class CallMeter extends ServerStreamTracer.Factory {
      @Override
      public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
        mostInTurn.accumulateAndGet(inTurn.incrementAndGet(), Math::max);
        ThreadExecutorMap.currentExecutor().execute(() -> inTurn.set(0));
        long start = System.nanoTime();
        while (System.nanoTime() - start < 100_000) {
          Thread.onSpinWait();
        }
        served.incrementAndGet();
        return new ServerStreamTracer() {};
      }
    }
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0))
            .addStreamTracerFactory(new CallMeter());
    PeerCertificate issued = PeerCertificate.make(directory, List.of("127.0.0.1"));
    if (tls) {
      builder.useTransportSecurity(issued.certificate().toFile(), issued.key().toFile());
    }
    // The limit of calls for this many groups admits all of them.
    try (RaftPortConnections connections = new RaftPortConnections(calls)) {
      Server server = connections.configure(builder).build().start();
      try (Socket socket = tls ? secure(connect(server)) : connect(server)) {
        ByteArrayOutputStream frames = new ByteArrayOutputStream();
        frames.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII));
        frames.writeBytes(new byte[] {0, 0, 0, SETTINGS, 0, 0, 0, 0, 0});
        // POST, http, "/", and a content type that later calls take from the table of HPACK.
        byte[] fields = "\203\206\204\137\020application/grpc".getBytes(ISO_8859_1);
        for (int id = 1; id < 2 * calls; id += 2) {
          frames.writeBytes(new byte[] {0, 0, (byte) fields.length, HEADERS, 5});
          frames.writeBytes(new byte[] {0, 0, (byte) (id >> 8), (byte) id});
          frames.writeBytes(fields);
          fields = "\203\206\204\276".getBytes(ISO_8859_1);
        }
        socket.getOutputStream().write(frames.toByteArray());
        Await.until(Duration.ofSeconds(60), "all calls are served", () -> served.get() == calls);
        assertThat(mostInTurn.get()).isLessThan(50);
      } finally {
        server.shutdownNow().awaitTermination();
      }
    }
  }

  /** The timer for the answer would keep each connection in the heap, also after a reset. */
  @Test
  void i13_a_connection_without_authentication_is_closed_without_a_ping() throws Exception {
    try (RaftPortConnections connections = new RaftPortConnections(1)) {
      Server server = start(connections);
      try (Socket socket = connect(server)) {
        socket.setSoTimeout(30_000);
        DataInputStream in = new DataInputStream(socket.getInputStream());
        for (int first = in.read(); first >= 0; first = in.read()) {
          int length = first << 16 | in.readUnsignedShort();
          assertThat(in.readByte()).isNotEqualTo(PING);
          in.skipNBytes(5 + length);
          server.shutdown();
        }
      } finally {
        server.shutdownNow().awaitTermination();
      }
    }
  }

  @Test
  void i13_connections_do_not_pile_up_in_front_of_busy_event_loops() throws Exception {
    CompletableFuture<Void> released = new CompletableFuture<>();
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0))
            .addTransportFilter(
                new ServerTransportFilter() {
                  @Override
                  public Attributes transportReady(Attributes attributes) {
                    released.join();
                    return attributes;
                  }
                });
    try (RaftPortConnections connections = new RaftPortConnections(1)) {
      Server server = connections.configure(builder).build().start();
      try {
        byte[] preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0".getBytes(US_ASCII);
        for (int i = 0; i < 3 * CONNECTIONS; i++) {
          connect(server).getOutputStream().write(preface);
        }
        assertThat(readToEnd(connect(server))).isNegative();
      } finally {
        released.complete(null);
        for (Socket socket : sockets) {
          socket.close();
        }
        server.shutdownNow().awaitTermination();
      }
    }
  }

  private static Socket secure(Socket socket) throws Exception {
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
    SSLSocket secure =
        (SSLSocket)
            context.getSocketFactory().createSocket(socket, "127.0.0.1", socket.getPort(), true);
    SSLParameters parameters = secure.getSSLParameters();
    parameters.setApplicationProtocols(new String[] {"h2"});
    secure.setSSLParameters(parameters);
    return secure;
  }

  /** Returns the number of the first stream that the server refuses (RFC 9113 7). */
  private static int refusedStream(DataInputStream in) throws IOException {
    while (true) {
      int length = in.readUnsignedByte() << 16 | in.readUnsignedShort();
      int type = in.readUnsignedByte();
      in.readByte();
      int stream = in.readInt();
      byte[] payload = in.readNBytes(length);
      if (type == RST_STREAM && payload[3] == REFUSED_STREAM) {
        return stream;
      }
    }
  }

  private static void readToEndQuickly(Socket socket) throws IOException {
    while (socket.getInputStream().read() >= 0) {}
  }
}
