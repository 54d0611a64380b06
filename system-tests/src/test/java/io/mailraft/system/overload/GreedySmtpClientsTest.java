package io.mailraft.system.overload;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** SMTP clients that try to keep the processor or the memory of a small node for themselves. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class GreedySmtpClientsTest {
  private static final String HEADER = "From: sender@example.com\r\n\r\n";

  private final LocalCluster cluster =
      LocalCluster.create(
          LocalCluster.Options.of(1, 9)
              .withJavaOptions("-Xmx128m", "-Djdk.virtualThreadScheduler.parallelism=1"));
  private final NodeProcess node = cluster.node("n1");

  GreedySmtpClientsTest() throws IOException {}

  @BeforeAll
  void start() throws Exception {
    cluster.startAll(ClusterRun.TIMEOUT);
  }

  @AfterAll
  void stop() throws IOException {
    cluster.close();
  }

  @Test
  void i13_a_client_that_never_pauses_does_not_delay_other_sessions() throws Exception {
    // The rest of an overlong line has no replies, so the session never waits to write.
    byte[] endlessLine = "x".repeat(1 << 20).getBytes(US_ASCII);
    AtomicLong sent = new AtomicLong();
    try (ExecutorService threads = Executors.newCachedThreadPool();
        Socket greedy = new Socket(node.smtp().getAddress(), node.smtp().getPort())) {
      OutputStream out = greedy.getOutputStream();
      var _ =
          threads.submit(() -> {
            while (!greedy.isClosed()) {
              out.write(endlessLine);
              sent.incrementAndGet();
            }
            return sent.get();
          });
      Await.until(ClusterRun.TIMEOUT, "the node reads the line", () -> sent.get() > 20);
      for (int i = 0; i < 10; i++) {
        submit();
      }
    }
  }

  @Test
  void i13_clients_that_stop_in_their_content_leave_memory_for_other_mail() throws Exception {
    // Each fills more than half of the largest buffer of an upload.
    byte[] content = (HEADER + ("x".repeat(98) + "\r\n").repeat(1_400)).getBytes(US_ASCII);
    List<SmtpClientSession> stalled = new ArrayList<>();
    try {
      for (int i = 0; i < 100; i++) {
        SmtpClientSession session = begin();
        stalled.add(session);
        session.writeLine("BDAT " + content.length);
        session.raw(content);
        session.flush();
        assertThat(session.reply().code()).isEqualTo(250);
      }
      submit();
    } finally {
      for (SmtpClientSession session : stalled) {
        session.close();
      }
    }
  }

  private SmtpClientSession begin() throws IOException {
    SmtpClientSession session = SmtpClientSession.open(node.smtp(), ClusterRun.TIMEOUT);
    session.command("EHLO client.example");
    session.command("MAIL FROM:<sender@example.com>");
    session.command("RCPT TO:<a@example.net>");
    return session;
  }

  private void submit() throws IOException {
    try (SmtpClientSession session = begin()) {
      session.command("DATA");
      assertThat(session.command(HEADER + "text\r\n.").code()).isEqualTo(250);
    }
  }
}
