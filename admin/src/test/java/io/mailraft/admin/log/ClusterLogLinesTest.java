package io.mailraft.admin.log;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.mailraft.api.log.NodeAddresses;
import io.mailraft.demo.cluster.Await;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Lines about the state of the cluster: one for each change. */
class ClusterLogLinesTest {
  private final Logger logger = (Logger) LoggerFactory.getLogger("io.mailraft.admin.log");
  private final ListAppender<ILoggingEvent> lines = new ListAppender<>();
  private final AtomicLong nanos = new AtomicLong(-5);
  private final AcceptanceLog acceptance = new AcceptanceLog(nanos::get);

  /** SLF4J returns a substitute while another thread initializes it. */
  @BeforeAll
  static void awaitLogback() throws Exception {
    Await.until(
        Duration.ofSeconds(30),
        "Logback is initialized",
        () -> LoggerFactory.getILoggerFactory() instanceof LoggerContext);
  }

  @BeforeEach
  void listen() {
    lines.start();
    logger.setLevel(Level.INFO); // Other tests in this process change the level of the root.
    logger.addAppender(lines);
  }

  @AfterEach
  void stop() {
    logger.detachAppender(lines);
    logger.setLevel(null);
  }

  private List<String> logged() {
    return lines.list.stream()
        .map(line ->
            line.getLevel()
                + " "
                + line.getFormattedMessage()
                + " "
                + line.getKeyValuePairs().getFirst().value)
        .toList();
  }

  private static Map<String, NodeRecord> nodes(long own, long other) {
    return Map.of("n1", node("n1", own), "n2", node("n2", other));
  }

  private static NodeRecord node(String name, long epoch) {
    return new NodeRecord(0, name, 1, epoch, NodeAddresses.getDefaultInstance());
  }

  @Test
  void a_node_that_goes_down_and_returns_gets_one_line_each() {
    MembershipLog membership = new MembershipLog("n1");
    membership.update(Map.of("n1", node("n1", 1)));
    membership.update(nodes(1, 2));
    membership.update(nodes(1, 2));
    membership.update(nodes(0, 0));
    membership.update(nodes(0, 0));
    membership.update(nodes(5, 6));
    membership.update(nodes(5, 7));
    assertThat(logged())
        .containsExactly(
            "INFO node is up n2",
            "WARN node is down n2",
            "INFO node is up n2",
            "INFO node restarted n2");
  }

  @Test
  void the_state_at_the_start_is_not_logged() {
    new MembershipLog("n1").update(nodes(1, 0));
    assertThat(lines.list).isEmpty();
  }

  @Test
  void refused_mail_gets_one_error_and_one_line_at_its_end() {
    acceptance.check(Optional.empty());
    acceptance.check(Optional.of("disk full"));
    for (int i = 0; i < 3; i++) {
      nanos.addAndGet(AcceptanceLog.QUIET.toNanos() - 1);
      acceptance.onRefused(new QueueException(Reason.NO_MAJORITY, "no leader"));
      acceptance.check(Optional.empty());
    }
    assertThat(logged()).containsExactly("ERROR mail is refused disk full");
    nanos.addAndGet(AcceptanceLog.QUIET.toNanos());
    acceptance.check(Optional.empty());
    acceptance.check(Optional.empty());
    assertThat(logged())
        .containsExactly("ERROR mail is refused disk full", "INFO mail is accepted again 29");
  }

  @Test
  void a_message_over_its_quota_does_not_mean_that_all_mail_is_refused() {
    acceptance.onRefused(new QueueException(Reason.OVER_QUOTA, "quota"));
    acceptance.onRefused(new QueueException(Reason.INVALID, "invalid"));
    assertThat(lines.list).isEmpty();
  }
}
