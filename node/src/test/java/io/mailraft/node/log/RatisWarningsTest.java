package io.mailraft.node.log;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.read.ListAppender;
import io.mailraft.replication.raft.host.RaftHost;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RatisWarningsTest {
  private final LoggerContext context = new LoggerContext();
  private final ListAppender<ILoggingEvent> written = new ListAppender<>();
  private final AtomicLong nanos = new AtomicLong();

  @Test
  void one_warning_a_minute_is_logged_and_a_stall_shows_the_newest_others() {
    context.setMDCAdapter(new LogbackMDCAdapter());
    Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
    RatisWarnings warnings = new RatisWarnings(root, nanos::get);
    written.addFilter(new LibraryLogFilter());
    written.start();
    warnings.start();
    root.addAppender(written);
    root.addAppender(warnings);

    for (int second = 0; second < 100; second++) {
      nanos.set(Duration.ofSeconds(second).toNanos());
      context.getLogger("org.apache.ratis.grpc.server.GrpcLogAppender").warn("timeout {}", second);
    }
    assertThat(written.list).hasSize(1);
    assertThat(written.list.getFirst().getKeyValuePairs())
        .hasToString("[text=\"timeout 60\", omitted=\"60\"]");

    root.warn(RaftHost.STALL, "stall");

    assertThat(written.list).hasSize(32);
    assertThat(written.list.getLast().getKeyValuePairs().toString()).contains("timeout 99");
  }
}
