package io.mailraft.node;

import com.google.common.base.Splitter;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.TestNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A node sends probes on silent connections before a firewall forgets them. The tests read the
 * timers of the kernel, so they need not wait for the probes.
 */
@InTier(Tier.CLUSTER)
final class TcpKeepAliveTest {
  private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");
  private static final Duration TIMEOUT = Duration.ofSeconds(15);

  /** Beginning of the timer column for keepalive. The remaining time follows. */
  private static final String KEEPALIVE_TIMER = "02:";

  /** Ten seconds. With the {@link #TIMEOUT}, a timer of 30 s cannot count down to this value. */
  private static final long TICKS_MAX = 1000;

  @Test
  void an_smtp_client_gets_probes(@TempDir Path directory) throws Exception {
    try (TestNode node = TestNode.in(directory).start();
        Socket client = new Socket(LOOPBACK, node.smtp().port())) {
      awaitTimerOfPeer(client);
    }
  }

  @Test
  void an_http_client_gets_probes(@TempDir Path directory) throws Exception {
    try (TestNode node = TestNode.in(directory).start();
        Socket client = new Socket(LOOPBACK, node.config().http().listen().port())) {
      awaitTimerOfPeer(client);
    }
  }

  @Test
  void a_silent_receiver_gets_probes(@TempDir Path directory) throws Exception {
    try (ServerSocket receiver = listen();
        TestNode node =
            TestNode.in(directory)
                .start(
                    "zones: { default: { host: 127.0.0.1, port: %d } }"
                        .formatted(receiver.getLocalPort()))) {
      var _ = node.smtp().send("ann@example.com", "ada@example.net");
      acceptAndAwaitTimer(receiver);
    }
  }

  @Test
  void a_silent_milter_gets_probes(@TempDir Path directory) throws Exception {
    try (ServerSocket milter = listen();
        TestNode node =
            TestNode.in(directory)
                .start(
                    "hooks: { checks: { slow: { milter: '127.0.0.1:%d' } } }"
                        .formatted(milter.getLocalPort()));
        SmtpClientSession session = node.smtp().connect()) {
      var _ = session.command("MAIL FROM:<ann@example.com>");
      session.writeLine("RCPT TO:<ada@example.net>");
      session.flush();
      acceptAndAwaitTimer(milter);
    }
  }

  private static ServerSocket listen() throws IOException {
    return new ServerSocket(0, 0, LOOPBACK);
  }

  /** Also closes the server, so that the stop of the node waits for no further connection. */
  private static void acceptAndAwaitTimer(ServerSocket server) throws Exception {
    server.setSoTimeout((int) TestNode.TIMEOUT.toMillis());
    try (server;
        Socket connection = server.accept()) {
      awaitTimerOfPeer(connection);
    }
  }

  private static void awaitTimerOfPeer(Socket socket) throws Exception {
    Await.until(
        TIMEOUT,
        "a keepalive probe is due within 10 s",
        () ->
            Stream.of(Path.of("/proc/net/tcp6"), Path.of("/proc/net/tcp"))
                .filter(Files::exists)
                .anyMatch(table -> hasTimerOfPeer(table, socket)));
  }

  private static boolean hasTimerOfPeer(Path table, Socket socket) {
    String peerPort = ":%04X".formatted(socket.getPort());
    String ownPort = ":%04X".formatted(socket.getLocalPort());
    try (Stream<String> lines = Files.lines(table)) {
      return lines
          .map(Splitter.on(' ').omitEmptyStrings()::splitToList)
          .filter(columns -> columns.get(1).endsWith(peerPort) && columns.get(2).endsWith(ownPort))
          .anyMatch(TcpKeepAliveTest::isProbeDueSoon);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static boolean isProbeDueSoon(List<String> columns) {
    String timer = columns.get(5);
    return timer.startsWith(KEEPALIVE_TIMER)
        && Long.parseLong(timer.substring(KEEPALIVE_TIMER.length()), 16) <= TICKS_MAX;
  }
}
