package io.mailraft.node.log;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import ch.qos.logback.core.spi.FilterReply;
import com.linecorp.armeria.common.ProtocolViolationException;
import io.grpc.Status;
import io.mailraft.api.log.NodeAddresses;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.protocol.exceptions.StateMachineException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Lines about the state of the cluster: one for each change, whatever the libraries log. */
class ClusterLogLinesTest {
  private final LoggerContext context = LogbackContext.get();
  private final Logger logger = context.getLogger("io.mailraft.node.log");
  private final ListAppender<ILoggingEvent> lines = new ListAppender<>();
  private final AtomicLong nanos = new AtomicLong(-5);
  private final AcceptanceLog acceptance = new AcceptanceLog(nanos::get);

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
        .map(
            line ->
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
  void a_node_that_leaves_and_returns_gets_one_line_each() {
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
            "INFO node joined the cluster n2",
            "WARN node left the cluster n2",
            "INFO node joined the cluster n2",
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

  private FilterReply filtered(String name, Level level, String text, Throwable thrown) {
    return new LibraryLogFilter()
        .decide(
            new LoggingEvent("fqcn", context.getLogger(name), level, text, thrown, new Object[0]));
  }

  @Test
  void violations_of_http_by_others_are_dropped() {
    assertThat(
            filtered(
                "com.linecorp.armeria.client.Http1ResponseDecoder",
                Level.WARN,
                "Unexpected exception:",
                new ProtocolViolationException("HTTP header is larger than 8192 bytes")))
        .isEqualTo(FilterReply.DENY);
    assertThat(
            filtered(
                "com.linecorp.armeria.internal.common.AbstractHttp2ConnectionHandler",
                Level.WARN,
                "HTTP/2 connection error:",
                new IOException("frame too large")))
        .isEqualTo(FilterReply.DENY);
    assertThat(
            filtered(
                "com.linecorp.armeria.client.Http1ResponseDecoder",
                Level.WARN,
                "Unexpected exception:",
                new IllegalStateException("bug")))
        .isEqualTo(FilterReply.NEUTRAL);
  }

  @Test
  void messages_of_ratis_about_other_nodes_are_dropped_and_internal_errors_are_kept() {
    String division = "org.apache.ratis.server.RaftServer$Division";
    assertThat(
            filtered(
                division,
                Level.ERROR,
                "n2: Failed appendEntries* n1->n2",
                new ServerNotReadyException("n2 is not in [STARTING, RUNNING]")))
        .isEqualTo(FilterReply.DENY);
    assertThat(
            filtered(
                "org.apache.ratis.grpc.server.GrpcLogAppender",
                Level.WARN,
                "Follower failed",
                new IOException("refused")))
        .isEqualTo(FilterReply.DENY);
    assertThat(filtered(division, Level.ERROR, "apply failed", new StateMachineException("broken")))
        .isEqualTo(FilterReply.NEUTRAL);
    assertThat(filtered(division, Level.ERROR, "cannot write", new IOException("no space")))
        .isEqualTo(FilterReply.NEUTRAL);
    assertThat(filtered("io.mailraft.node.Node", Level.WARN, "x", new IOException("x")))
        .isEqualTo(FilterReply.NEUTRAL);
  }

  @Test
  void a_port_in_use_and_a_command_that_gave_up_leave_no_stack_trace() {
    String lifeCycle = "org.apache.ratis.util.LifeCycle";
    assertThat(
            filtered(
                lifeCycle,
                Level.WARN,
                "n1: Failed to start (state=STARTING)",
                new IllegalStateException(
                    "exit", new IOException("Failed to bind to address /127.0.0.1:7100"))))
        .isEqualTo(FilterReply.DENY);
    assertThat(
            filtered(
                lifeCycle,
                Level.WARN,
                "n1: Failed to start (state=STARTING)",
                new IOException("damaged")))
        .isEqualTo(FilterReply.NEUTRAL);
    String unlogged = "com.linecorp.armeria.server.DefaultUnloggedExceptionsReporter";
    assertThat(filtered(unlogged, Level.WARN, "x", Status.CANCELLED.asRuntimeException()))
        .isEqualTo(FilterReply.DENY);
    assertThat(
            filtered(
                unlogged, Level.WARN, "x", new IOException("received a RST_STREAM frame: CANCEL")))
        .isEqualTo(FilterReply.DENY);
    assertThat(filtered(unlogged, Level.WARN, "x", Status.INTERNAL.asRuntimeException()))
        .isEqualTo(FilterReply.NEUTRAL);
  }
}
