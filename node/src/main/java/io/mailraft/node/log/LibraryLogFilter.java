package io.mailraft.node.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Filter for events of libraries that the node reports itself in one line, or that are no problem.
 * While a node is down, Apache Ratis and gRPC would fill the log with failed requests and stack
 * traces. {@link MembershipLog} and {@link AcceptanceLog} report the same, and {@link
 * RatisWarnings} logs a part of these events.
 */
final class LibraryLogFilter extends Filter<ILoggingEvent> {
  private static final String RATIS = "org.apache.ratis.";
  private static final String RAFT_SERVER = RATIS + "server.RaftServer";

  /**
   * Loggers that report, below the level ERROR, only failed requests, elections and slow threads.
   */
  private static final Set<String> CONNECTION_LOGGERS =
      Set.of(
          RATIS + "grpc.server.GrpcLogAppender",
          RATIS + "grpc.server.GrpcServerProtocolService",
          RATIS + "grpc.GrpcUtil",
          // Host names that do not exist, as those of missing pods in Kubernetes.
          RATIS + "thirdparty.io.grpc.internal.ManagedChannelImpl",
          RAFT_SERVER + "$Division",
          RATIS + "server.impl.FollowerState",
          // The node itself reports a failed transfer.
          RATIS + "server.impl.TransferLeadership");

  /** The node itself reports this failure, with what to do. */
  private static final String FAILED_START = ": Failed groupAdd";

  /** Exceptions by which Ratis answers requests, such as that a node is starting. */
  private static final String ANSWERS = RATIS + "protocol.exceptions.";

  private static final String APPLY_FAILED = ANSWERS + "StateMachineException";
  private static final String GRPC_STATUS = "io.grpc.StatusRuntimeException";

  /** A port in use. The node itself reports the address and the setting. */
  private static final String BIND_FAILED = "Failed to bind to address";

  /** Second report of a failed start, without its cause. */
  private static final String START_FAILED = "has failed (STARTING -> EXCEPTION)";

  private static final String UNLOGGED =
      "com.linecorp.armeria.server.DefaultUnloggedExceptionsReporter";

  private static final String ARMERIA = "com.linecorp.armeria.";

  /** Logger of connections that violate HTTP/2. Anybody can open such a connection. */
  private static final String HTTP2_CONNECTIONS = "AbstractHttp2ConnectionHandler";

  /** Response of a webhook endpoint that is not valid HTTP. The node reports the failed request. */
  private static final String INVALID_RESPONSE = ARMERIA + "common.ProtocolViolationException";

  /** Requests that are too large or take too long, on any listener. Any client can cause them. */
  private static final Set<String> BAD_REQUESTS =
      Set.of(
          ARMERIA + "common.ContentTooLargeException", ARMERIA + "server.RequestTimeoutException");

  /** A command that has stopped waiting for its answer. */
  private static final String CANCELLED = "CANCELLED";

  /** A command that has stopped reading events. */
  private static final String STREAM_CANCELLED = "received a RST_STREAM frame: CANCEL";

  @Override
  public FilterReply decide(ILoggingEvent event) {
    return isRedundant(event) ? FilterReply.DENY : FilterReply.NEUTRAL;
  }

  /** Returns whether an event is one of Ratis that this filter removes. */
  static boolean isLimited(ILoggingEvent event) {
    return event.getLoggerName().startsWith(RATIS) && isRedundant(event);
  }

  private static boolean isRedundant(ILoggingEvent event) {
    String logger = event.getLoggerName();
    IThrowableProxy thrown = event.getThrowableProxy();
    if (logger.equals(UNLOGGED)) {
      String message = thrown == null ? "" : String.valueOf(thrown.getMessage());
      return message.startsWith(CANCELLED)
          || message.equals(STREAM_CANCELLED)
          || (thrown != null && BAD_REQUESTS.contains(thrown.getClassName()));
    }
    if (logger.startsWith(ARMERIA)) {
      return logger.endsWith(HTTP2_CONNECTIONS)
          || (thrown != null && thrown.getClassName().equals(INVALID_RESPONSE));
    }
    if (!logger.startsWith(RATIS)) {
      return false;
    }
    boolean isError = event.getLevel().isGreaterOrEqual(Level.ERROR);
    return (!isError && CONNECTION_LOGGERS.contains(logger))
        || (logger.equals(RAFT_SERVER) && String.valueOf(event.getMessage()).contains(FAILED_START))
        || event.getFormattedMessage().contains(START_FAILED)
        || isBindFailure(thrown)
        || describesState(thrown);
  }

  private static boolean isBindFailure(@Nullable IThrowableProxy thrown) {
    for (IThrowableProxy cause = thrown; cause != null; cause = cause.getCause()) {
      if (String.valueOf(cause.getMessage()).startsWith(BIND_FAILED)) {
        return true;
      }
    }
    return false;
  }

  private static boolean describesState(@Nullable IThrowableProxy thrown) {
    if (thrown == null) {
      return false;
    }
    String type = thrown.getClassName();
    return (type.startsWith(ANSWERS) && !type.equals(APPLY_FAILED)) || type.endsWith(GRPC_STATUS);
  }
}
