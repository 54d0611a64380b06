package io.mailraft.system.overload;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.testkit.PluginJar;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests of nodes whose heap runs short. */
@InTier(Tier.CLUSTER)
class FullHeapTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  /** The sender selects the action. Garbage comes in steps of a fiftieth of the heap. */
  private static final String PLUGIN =
      """
      import io.mailraft.plugin.*;
      import java.util.*;

      public class Ballast implements Plugin, SenderHook {
        static final List<byte[]> KEPT = new ArrayList<>();
        static volatile byte[] garbage;

        public Decision sender(Client client, String sender) {
          Runtime heap = Runtime.getRuntime();
          switch (sender.substring(0, sender.indexOf('@'))) {
            case "fill" -> {
              System.gc();
              long missing = heap.maxMemory() * 83 / 100 - heap.totalMemory() + heap.freeMemory();
              for (; missing > 0; missing -= 1 << 16) { KEPT.add(new byte[1 << 16]); }
            }
            case "garbage" -> {
              for (long i = 0; i < heap.maxMemory() / 50; i += 1 << 16) { garbage = new byte[1 << 16]; }
            }
            default -> KEPT.clear();
          }
          return Decision.CONTINUE;
        }
      }
      """;

  @Test
  void i13_a_nearly_full_heap_closes_the_connections_of_the_client_that_has_the_most()
      throws Exception {
    AtomicInteger delivered = new AtomicInteger();
    List<Socket> greedy = new ArrayList<>();
    try (SmtpSink sink = SmtpSink.start(SmtpSink.Options.of(_ -> delivered.incrementAndGet()));
        LocalCluster cluster =
            LocalCluster.create(
                LocalCluster.Options.of(1, sink.port())
                    .withJavaOptions("-Xmx256m")
                    .withSettings("hooks: { plugins: { ballast: { timeout: 30s } } }\n"))) {
      Path source = Files.writeString(cluster.directory().resolve("Ballast.java"), PLUGIN);
      PluginJar.build(source, cluster.directory().resolve("plugins/ballast.jar"));
      cluster.startAll(TIMEOUT);
      NodeProcess node = cluster.nodes().getFirst();
      for (int i = 0; i < 5; i++) {
        greedy.add(connect(node.smtp(), ""));
        // An unfinished request has a longer timeout than an idle connection.
        greedy.add(
            connect(
                node.http(),
                """
                POST /send-raw HTTP/1.1\r
                Host: localhost\r
                Content-Type: message/rfc822\r
                Expect: 100-continue\r
                Content-Length: 100\r
                \r
                """));
      }
      try (SmtpClientSession other = SmtpClientSession.open(node.smtp(), TIMEOUT)) {
        act(other, "fill");
        Await.until(
            TIMEOUT,
            "the first connection is closed",
            () -> {
              act(other, "garbage");
              return isClosed(greedy.getFirst());
            });
        act(other, "free");
        Await.until(
            TIMEOUT,
            "all its connections are closed",
            () -> greedy.stream().allMatch(FullHeapTest::isClosed));

        assertThat(other.command("MAIL FROM:<a@example.com>").code()).isEqualTo(250);
        assertThat(other.command("RCPT TO:<b@example.com>").code()).isEqualTo(250);
        assertThat(other.command("DATA").code()).isEqualTo(354);
        assertThat(other.command("Subject: test\r\n\r\ntext\r\n.").code()).isEqualTo(250);
      }
      Await.until(TIMEOUT, "the message is delivered", () -> delivered.get() == 1);
      assertThat(Files.readString(node.errorLog()))
          .contains("heap is nearly full", "connections=10 firstClient=127.0.0.2");
    } finally {
      for (Socket socket : greedy) {
        socket.close();
      }
    }
  }

  @Test
  void i13_the_logs_of_many_shards_do_not_fill_a_small_heap() throws Exception {
    String content = "Subject: test\r\n\r\n" + ("x".repeat(98) + "\r\n").repeat(5_000) + ".";
    try (SmtpSink sink = SmtpSink.start(SmtpSink.Options.of(_ -> {}));
        LocalCluster cluster =
            LocalCluster.create(
                LocalCluster.Options.of(1, sink.port())
                    .withShards(16)
                    .withJavaOptions("-Xmx256m"))) {
      cluster.startAll(TIMEOUT);
      NodeProcess node = cluster.nodes().getFirst();
      try (SmtpClientSession client = SmtpClientSession.open(node.smtp(), TIMEOUT)) {
        // 15 MB for each shard.
        for (int i = 0; i < 16 * 30; i++) {
          assertThat(client.command("MAIL FROM:<a@example.com>").code()).isEqualTo(250);
          assertThat(client.command("RCPT TO:<b@example.com>").code()).isEqualTo(250);
          assertThat(client.command("DATA").code()).isEqualTo(354);
          assertThat(client.command(content).code()).isEqualTo(250);
        }
      }
      assertThat(Files.readString(node.errorLog())).doesNotContain("heap is nearly full");
    }
  }

  /** Connects from another address, and waits for the first byte of an answer. */
  private static Socket connect(InetSocketAddress server, String request) throws IOException {
    Socket socket =
        new Socket(server.getAddress(), server.getPort(), InetAddress.ofLiteral("127.0.0.2"), 0);
    socket.setSoTimeout((int) TIMEOUT.toMillis());
    socket.getOutputStream().write(request.getBytes(US_ASCII));
    assertThat(socket.getInputStream().read()).isNotNegative();
    socket.setSoTimeout(1);
    return socket;
  }

  private static boolean isClosed(Socket socket) {
    try {
      var _ = socket.getInputStream().readAllBytes();
      return true;
    } catch (SocketTimeoutException e) {
      return false;
    } catch (SocketException e) {
      return true;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void act(SmtpClientSession session, String action) {
    try {
      assertThat(session.command("MAIL FROM:<" + action + "@example.com>").code()).isEqualTo(250);
      assertThat(session.command("RSET").code()).isEqualTo(250);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
