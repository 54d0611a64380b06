package io.mailraft.delivery.dns;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.Type;

final class TcpQueryTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  @Test
  void no_connection_stays_open_for_a_firewall_to_forget() throws Exception {
    try (ServerSocket server = listen()) {
      CompletableFuture<byte[]> answer = send(server, TIMEOUT);
      try (Socket connection = accept(server)) {
        byte[] query = readQuery(connection);
        DataOutputStream out = new DataOutputStream(connection.getOutputStream());
        out.writeShort(query.length);
        out.write(query);
        assertThat(answer.get()).isEqualTo(query);
        assertThat(connection.getInputStream().read()).isEqualTo(-1);
      }
    }
  }

  @Test
  @InTier(Tier.STRESS)
  void a_timeout_closes_the_connection() throws Exception {
    try (ServerSocket server = listen()) {
      CompletableFuture<byte[]> answer = send(server, Duration.ofSeconds(3));
      try (Socket connection = accept(server)) {
        var _ = readQuery(connection);
        assertThatThrownBy(answer::get).hasCauseInstanceOf(SocketTimeoutException.class);
        assertThat(connection.getInputStream().read()).isEqualTo(-1);
      }
    }
  }

  private static CompletableFuture<byte[]> send(ServerSocket server, Duration timeout) {
    Message query = Message.newQuery(Record.newRecord(Name.root, Type.TXT, DClass.IN));
    InetSocketAddress address = (InetSocketAddress) server.getLocalSocketAddress();
    return new AnswerScreen()
        .createOrGetTcpClient()
        .sendAndReceiveTcp(null, address, query, query.toWire(), timeout);
  }

  private static ServerSocket listen() throws IOException {
    return new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
  }

  private static Socket accept(ServerSocket server) throws IOException {
    server.setSoTimeout((int) TIMEOUT.toMillis());
    Socket connection = server.accept();
    connection.setSoTimeout((int) TIMEOUT.toMillis());
    return connection;
  }

  private static byte[] readQuery(Socket connection) throws IOException {
    DataInputStream in = new DataInputStream(connection.getInputStream());
    return in.readNBytes(in.readUnsignedShort());
  }
}
