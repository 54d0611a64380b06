package io.mailraft.policy.milter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Milters that are down, slow, or do not follow the protocol. */
@Timeout(120)
final class MilterFailureTest {
  /** Negotiation that skips all events before the end of a message. */
  private static final byte[] OPTIONS = options(6, 0x1ff, 0x37f);

  private ServerSocket server;

  @BeforeEach
  void listen() throws IOException {
    server = new ServerSocket(0, 0, InetAddress.ofLiteral("127.0.0.1"));
  }

  @AfterEach
  void stop() throws IOException {
    server.close();
  }

  private static byte[] options(int version, int actions, int steps) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream output = new DataOutputStream(bytes)) {
      output.writeInt(13);
      output.writeByte('O');
      output.writeInt(version);
      output.writeInt(actions);
      output.writeInt(steps);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
    return bytes.toByteArray();
  }

  private static byte[] packet(String content) {
    byte[] text = content.getBytes(StandardCharsets.ISO_8859_1);
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    bytes.writeBytes(new byte[] {0, 0, 0, (byte) text.length});
    bytes.writeBytes(text);
    return bytes.toByteArray();
  }

  /** Accepts one connection, sends the bytes, and ends its side. */
  private void answer(byte[]... answers) {
    Thread.ofVirtual()
        .start(() -> {
          try (Socket socket = server.accept();
              InputStream input = socket.getInputStream()) {
            for (byte[] answer : answers) {
              socket.getOutputStream().write(answer);
            }
            socket.shutdownOutput();
            input.transferTo(ByteArrayOutputStream.nullOutputStream());
          } catch (IOException e) {
            // The session under test has ended.
          }
        });
  }

  private MilterReply check() throws IOException {
    try (MilterSession session = new MilterSession(server.getLocalSocketAddress())) {
      return session.check(
          new MilterMessage(
              "[::1]", InetAddress.ofLiteral("::1"), "", "", List.of("bob@example.net"), Map.of()),
          InputStream.nullInputStream(),
          new RecordedChanges());
    }
  }

  @Test
  void a_milter_that_is_down_is_an_error() throws IOException {
    server.close();
    assertThatThrownBy(this::check).isInstanceOf(IOException.class);
  }

  @Test
  void a_milter_that_closes_the_connection_is_an_error() {
    answer();
    assertThatThrownBy(this::check).hasMessage("the milter closed the connection");
    answer(OPTIONS);
    assertThatThrownBy(this::check).hasMessage("the milter closed the connection");
    answer(OPTIONS, new byte[] {0, 0, 0, 9, 'h', 'X'});
    assertThatThrownBy(this::check).hasMessage("the milter closed the connection within a packet");
  }

  @Test
  void a_server_of_another_protocol_is_an_error() {
    answer("HTTP/1.1 400 Bad Request\r\n\r\n".getBytes(StandardCharsets.ISO_8859_1));
    assertThatThrownBy(this::check).hasMessageContaining("sent a packet of 1213486160 bytes");
    answer(packet("x"));
    assertThatThrownBy(this::check).hasMessageContaining("replied 'x' to the negotiation");
    answer(options(7, 0, 0));
    assertThatThrownBy(this::check).hasMessageContaining("protocol version 7; expected 2 to 6");
    answer(options(6, 0x10000, 0));
    assertThatThrownBy(this::check).hasMessageContaining("unknown actions 0x10000");
  }

  @Test
  void an_invalid_reply_is_an_error() {
    answer(OPTIONS, packet("z"));
    assertThatThrownBy(this::check).hasMessage("the milter sent an unknown reply 'z'");
    answer(OPTIONS, packet("y200 ok\0"));
    assertThatThrownBy(this::check).hasMessage("the milter sent an invalid SMTP reply: 200 ok");
    answer(OPTIONS, packet("hname-without-end"));
    assertThatThrownBy(this::check).hasMessage("incomplete packet 'h' from the milter");
  }

  @Test
  void changes_without_end_are_an_error() {
    ByteArrayOutputStream many = new ByteArrayOutputStream();
    for (int i = 0; i <= 10_000; i++) {
      many.writeBytes(packet("hX\0Y\0"));
    }
    answer(OPTIONS, many.toByteArray());
    assertThatThrownBy(this::check).hasMessage("the milter requested more than 10000 changes");
  }

  @Test
  void an_interrupt_ends_the_wait_for_a_silent_milter() throws Exception {
    CompletableFuture<Throwable> failure = new CompletableFuture<>();
    Thread caller =
        Thread.ofPlatform()
            .start(() -> {
              try {
                check();
                failure.complete(new AssertionError("the check has a result"));
              } catch (IOException e) {
                failure.complete(e);
              }
            });
    try (Socket silent = server.accept()) {
      assertThat(silent.getInputStream().read()).isZero();
      caller.interrupt();
      assertThat(failure.get()).isInstanceOf(IOException.class);
    }
  }
}
