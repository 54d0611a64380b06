package io.mailraft.node.log;

import ch.qos.logback.classic.LoggerContext;
import io.mailraft.demo.cluster.Await;
import java.time.Duration;
import org.slf4j.LoggerFactory;

/** Access to the logger context of this process. */
final class LogbackContext {
  private LogbackContext() {}

  /** Returns the context. SLF4J returns a substitute while another thread initializes it. */
  static LoggerContext get() {
    try {
      Await.until(
          Duration.ofSeconds(30),
          "Logback is initialized",
          () -> LoggerFactory.getILoggerFactory() instanceof LoggerContext);
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
    return (LoggerContext) LoggerFactory.getILoggerFactory();
  }
}
