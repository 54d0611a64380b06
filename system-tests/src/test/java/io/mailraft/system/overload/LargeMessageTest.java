package io.mailraft.system.overload;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.demo.cluster.TestMessage;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Submits a message over SMTP that is large compared to the heap of the node, and interrupts
 * uploads.
 */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class LargeMessageTest {
  private static final int LARGE_BYTES = 64 << 20;
  private static final Duration SMALL_MESSAGES_TIMEOUT = ClusterRun.TIMEOUT;

  private final ClusterRun run = ClusterRun.reuse("large-message", 1);

  private final NodeProcess node = run.cluster.node("n1");

  LargeMessageTest() throws Exception {}

  @AfterAll
  void stop() throws Exception {
    run.close();
  }

  @Test
  void i9_an_smtp_message_of_64_mib_fits_through_a_heap_of_128_mib_and_does_not_delay_others()
      throws Exception {
    TestMessage pattern = TestMessage.of(41, 1, 1 << 20, 1);
    TestMessage large = large(pattern);
    run.deliveryLedger.planned(large);
    try (SmtpClientSession session = run.session(node)) {
      session.command("MAIL FROM:<" + large.mailFrom() + ">");
      session.command("RCPT TO:<" + large.recipients().getFirst() + ">");
      assertThat(session.command("DATA").code()).isEqualTo(354);
      int half = large.content().length / 2;
      // The write ends in the middle of a line.
      session.content(Arrays.copyOfRange(large.content(), 0, half));
      session.flush();

      run.accepted(node, TestMessage.of(42, 1, 1000, 2));
      run.deliveryLedger.awaitAllArrived(SMALL_MESSAGES_TIMEOUT);

      session.continueContent(Arrays.copyOfRange(large.content(), half, large.content().length));
      SmtpClientSession.Reply reply = session.command(".");
      assertThat(reply.code()).as("%s", reply).isEqualTo(250);
      run.deliveryLedger.accepted(large, node.id(), Duration.ZERO);
    }
    run.settle();
    assertThat(node.isAlive()).isTrue();

    assertIdleSessionsAreLimitedByHeap();
  }

  /**
   * Checks that the connection limit depends on the heap: the default of 1,000 would be too high
   * here.
   */
  private void assertIdleSessionsAreLimitedByHeap() throws Exception {
    List<Socket> idle = new ArrayList<>();
    try {
      for (int i = 0; i < 700; i++) {
        // Each client address has only a few connections, so only the total limit applies.
        Socket socket = new Socket();
        idle.add(socket);
        socket.bind(new InetSocketAddress("127.0.9." + (1 + i % 100), 0));
        socket.connect(node.smtp());
      }
      Await.until(
          ClusterRun.TIMEOUT, "an idle session is closed for a new one", () -> greets(node));
      run.accepted(node, TestMessage.of(44, 1, 1000, 1));
      int open = 0;
      for (Socket socket : idle) {
        open += isOpen(socket) ? 1 : 0;
      }
      assertThat(open).isBetween(300, 512);
    } finally {
      for (Socket socket : idle) {
        socket.close();
      }
    }
    run.settle();
    assertThat(node.isAlive()).isTrue();
  }

  private static boolean greets(NodeProcess node) {
    try (Socket socket = new Socket(node.smtp().getAddress(), node.smtp().getPort())) {
      return socket.getInputStream().read() == '2';
    } catch (IOException e) {
      return false;
    }
  }

  private static boolean isOpen(Socket socket) throws IOException {
    socket.setSoTimeout(1);
    byte[] greeting = new byte[1024];
    try {
      while (socket.getInputStream().read(greeting) >= 0) {
        // Skips data that was sent before the connection was closed.
      }
      return false;
    } catch (SocketTimeoutException e) {
      return true;
    } catch (SocketException e) {
      return false; // Connection reset.
    }
  }

  /**
   * Returns a large message with the envelope and id of this one, without lines that start with a
   * dot.
   */
  private static TestMessage large(TestMessage pattern) {
    String header = "Subject: large\r\n" + TestMessage.ID_HEADER + ": " + pattern.id() + "\r\n\r\n";
    byte[] content = TestMessage.randomContent(header, LARGE_BYTES);
    return TestMessage.withContent(pattern.id(), pattern.mailFrom(), pattern.recipients(), content);
  }

  @Test
  void i3_an_interrupted_upload_leaves_no_visible_message() throws Exception {
    int before = run.deliveryLedger.acceptedMessages();
    long arrived = run.messages();
    String envelope = "MAIL FROM:<s@sender.example>\r\nRCPT TO:<r@d.example>\r\n";
    String header = "Subject: broken\r\n" + TestMessage.ID_HEADER + ": broken\r\n";
    // 3 MiB, so that the body needs several chunks and log records.
    String body = ("x".repeat(70) + "\r\n").repeat(3 << 20 >> 6);
    List<String> uploads =
        List.of(
            "",
            "MAIL FROM:<s@sender.example>\r\n",
            envelope,
            envelope + "DATA\r\n",
            envelope + "DATA\r\n" + header,
            envelope + "DATA\r\n" + header + "\r\n",
            envelope + "DATA\r\n" + header + "\r\nsome body",
            envelope + "DATA\r\n" + header + "\r\n" + body,
            envelope + "DATA\r\n" + header + "\r\n" + body + ".",
            envelope + "DATA\r\n" + header + "\r\n" + body + ".\r",
            envelope + "BDAT 1000\r\n" + header,
            envelope + "BDAT " + header.length() + "\r\n" + header,
            envelope
                + "BDAT "
                + (header.length() + 2 + body.length())
                + "\r\n"
                + header
                + "\r\n"
                + body,
            envelope
                + "BDAT "
                + (header.length() + 3 + body.length())
                + " LAST\r\n"
                + header
                + "\r\n"
                + body);
    for (String upload : uploads) {
      try (SmtpClientSession session = run.session(node)) {
        session.raw(upload.getBytes(StandardCharsets.US_ASCII));
        session.flush();
      }
    }
    run.accepted(node, TestMessage.of(43, 1, 1000, 1));
    assertThat(run.settle().acceptedMessages()).isEqualTo(before + 1);
    assertThat(run.messages()).isEqualTo(arrived + 1);
    node.kill();
    run.cluster.startAll(ClusterRun.TIMEOUT);
    run.accepted(node, TestMessage.of(43, 2, 1000, 1));
    run.settle();
    assertThat(run.messages()).isEqualTo(arrived + 2);
  }
}
