package io.mailraft.node.log;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.spi.FilterReply;
import com.linecorp.armeria.common.ContentTooLargeException;
import com.linecorp.armeria.common.ProtocolViolationException;
import com.linecorp.armeria.server.RequestTimeoutException;
import io.grpc.Status;
import java.io.IOException;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.protocol.exceptions.StateMachineException;
import org.junit.jupiter.api.Test;

/** Lines of libraries that are dropped, and those that are kept. */
class LibraryLogFilterTest {
  private final LoggerContext context = LogbackContext.get();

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
    String transfer = "org.apache.ratis.server.impl.TransferLeadership";
    assertThat(filtered(transfer, Level.WARN, "no election", new IOException("closed")))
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
    assertThat(filtered(unlogged, Level.WARN, "x", ContentTooLargeException.get()))
        .isEqualTo(FilterReply.DENY);
    assertThat(filtered(unlogged, Level.WARN, "x", RequestTimeoutException.get()))
        .isEqualTo(FilterReply.DENY);
    assertThat(filtered(unlogged, Level.WARN, "x", Status.INTERNAL.asRuntimeException()))
        .isEqualTo(FilterReply.NEUTRAL);
  }
}
