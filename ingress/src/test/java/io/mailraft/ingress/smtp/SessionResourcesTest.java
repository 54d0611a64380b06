package io.mailraft.ingress.smtp;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.mailraft.config.node.ListenerAuth;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.runtime.memory.HeapBudget;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Memory and time that a session can hold. */
@InTier(Tier.STRESS)
class SessionResourcesTest {
  private static final int BUDGET_BYTES = 1 << 20;

  private final HeapBudget heap = new HeapBudget(BUDGET_BYTES);
  @TempDir private Path directory;
  private AccessRun run;

  @BeforeEach
  void open() {
    run = new AccessRun(directory);
  }

  @AfterEach
  void close() throws Exception {
    run.close();
  }

  @Test
  void i13_the_line_that_ends_a_header_section_counts_with_its_copy() throws Exception {
    Listener listener =
        run.listen(
            ListenerAuth.OPTIONAL,
            settings -> {
              settings.heap = heap;
              settings.maxLineBytes = 100_000;
              settings.maxHeaderBytes = 1 << 20;
            });
    RawClient client = listener.addressed();
    String content = "Subject: x\r\n" + "x".repeat(90_000) + "\r\n";
    client.send("BDAT " + content.length() + "\r\n" + content);
    client.expect("250 ");
    assertThat(BUDGET_BYTES - heap.freeBytes()).isGreaterThan(2 * 90_000 - HeapBudget.FREE_BYTES);
  }

  @Test
  void i13_unread_answers_to_key_updates_do_not_keep_a_session() throws Exception {
    Listener listener =
        run.withTls()
            .listen(
                ListenerAuth.OPTIONAL, settings -> settings.commandTimeout = Duration.ofSeconds(2));
    try (ExecutorService threads = Executors.newCachedThreadPool();
        Socket socket = connect(listener)) {
      RawClient secured = awaitingHandshake(socket).underTls("TLSv1.3");
      var _ =
          threads.submit(() -> {
            while (!socket.isClosed()) {
              for (int i = 0; i < 1_000; i++) {
                ((SSLSocket) secured.socket).startHandshake();
              }
              secured.send("NOOP\r\n");
            }
            return socket;
          });
      Listener.await(() -> listener.events.openSessions.get() == 0);
    }
  }

  @Test
  void i13_a_stranger_cannot_fill_the_log_with_refusals() throws Exception {
    Logger logger = (Logger) LoggerFactory.getLogger("mailraft.messages");
    Level level = logger.getLevel();
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    lines.start();
    logger.setLevel(Level.INFO);
    logger.addAppender(lines);
    try {
      RawClient client = run.listen(ListenerAuth.OPTIONAL).greeted();
      for (int i = 0; i < 3 * RefusalLines.PER_MINUTE_MAX; i++) {
        client.ask("MAIL FROM:<flood@example.com>", "250 ");
        client.ask("RCPT TO:<a@example.net>", "250 ");
        client.ask("BDAT 3 LAST\r\n\0", "5");
      }
    } finally {
      logger.detachAppender(lines);
      logger.setLevel(level);
    }
    assertThat(List.copyOf(lines.list))
        .filteredOn(line -> String.valueOf(line.getKeyValuePairs()).contains("flood@"))
        .hasSizeBetween(1, 2 * RefusalLines.PER_MINUTE_MAX);
  }

  private static Socket connect(Listener listener) throws IOException {
    Socket socket = new Socket();
    socket.setReceiveBufferSize(4096);
    socket.connect(listener.door.address());
    return socket;
  }

  private static RawClient awaitingHandshake(Socket socket) throws IOException {
    RawClient client = new RawClient(socket);
    client.expect("220 ");
    client.ask("STARTTLS", "220 ");
    return client;
  }
}
