package io.mailraft.policy.http;

import io.mailraft.config.hook.HttpHookConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/**
 * HTTP server that reads the header of one request per connection, sends the given bytes without
 * checking them, and closes the connection.
 */
public final class BrokenAnswers implements AutoCloseable {
  private final ServerSocket server = new ServerSocket(0, 50, InetAddress.ofLiteral("127.0.0.1"));
  private volatile String answer = "";
  private volatile boolean reset;

  /** Starts the server. */
  public BrokenAnswers() throws IOException {
    Thread.ofVirtual().start(this::serve);
  }

  /**
   * Sets the answer to the next requests.
   *
   * @param reset whether the connection ends with a reset
   */
  public void answer(String bytes, boolean reset) {
    this.answer = bytes;
    this.reset = reset;
  }

  private void serve() {
    while (!server.isClosed()) {
      try (Socket socket = server.accept()) {
        String head = "";
        while (!head.endsWith("\r\n\r\n")) {
          int next = socket.getInputStream().read();
          if (next < 0) {
            break;
          }
          head += (char) next;
        }
        int length = head.toLowerCase(java.util.Locale.ROOT).indexOf("content-length: ");
        if (length >= 0) {
          int end = head.indexOf('\r', length);
          socket.getInputStream().readNBytes(Integer.parseInt(head.substring(length + 16, end)));
        }
        socket.getOutputStream().write(answer.getBytes(StandardCharsets.ISO_8859_1));
        socket.setSoLinger(reset, 0);
      } catch (IOException e) {
        // The client has disconnected, or the test has closed the server.
      }
    }
  }

  /** Returns hook settings with the URL of this server. */
  public HttpHookConfig config() {
    return HookServer.zoneMta(
        "http://127.0.0.1:" + server.getLocalPort() + "/", Duration.ofSeconds(20));
  }

  @Override
  public void close() throws IOException {
    server.close();
  }
}
