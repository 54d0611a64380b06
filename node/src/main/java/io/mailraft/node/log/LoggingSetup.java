package io.mailraft.node.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.AppenderBase;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.encoder.Encoder;
import io.mailraft.config.node.LogConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.LoggerFactory;
import org.slf4j.bridge.SLF4JBridgeHandler;

/** Logging setup of the process. */
public final class LoggingSetup implements AutoCloseable {

  /** Queue length of the message log: about 4 MiB, or one second on a busy node. */
  private static final int QUEUE_LENGTH = 8192;

  /** Timeout for writing the queued lines at the end. */
  private static final int FLUSH_MILLIS_MAX = 1000;

  /**
   * Time for which a thread waits for a line outside of the message log. Standard error can lead to
   * a disk that hangs, and the node must then still transfer its leadership (I14).
   */
  private static final Duration WAIT_MAX = Duration.ofSeconds(1);

  private final BoundedAppender messages;
  private final Optional<BoundedAppender> others;

  private LoggingSetup(BoundedAppender messages, Optional<BoundedAppender> others) {
    this.messages = messages;
    this.others = others;
  }

  /**
   * Applies the settings to the whole process. Logs go to standard error in the configured format.
   * If the operator has set {@code logback.configurationFile}, that configuration stays in force.
   */
  public static LoggingSetup apply(LogConfig config) {
    // gRPC uses java.util.logging, which would write lines of another format to standard error.
    SLF4JBridgeHandler.removeHandlersForRootLogger();
    SLF4JBridgeHandler.install();
    LoggerContext context = context();
    Logger root = context.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
    if (System.getProperty("logback.configurationFile") != null) {
      return new LoggingSetup(
          messages(config, context, toRootAppenders(context, root)), Optional.empty());
    }
    ConsoleAppender<ILoggingEvent> stderr = new ConsoleAppender<>();
    stderr.setContext(context);
    stderr.setName("stderr");
    stderr.setTarget("System.err");
    stderr.setEncoder(encoder(config, context));
    stderr.addFilter(new LibraryLogFilter());
    stderr.start();
    BoundedAppender others = new BoundedAppender(context, stderr, QUEUE_LENGTH, WAIT_MAX);
    others.setName("others");
    others.start();
    root.detachAndStopAllAppenders();
    root.addAppender(others);
    RatisWarnings warnings =
        new RatisWarnings(context.getLogger(RatisWarnings.class), System::nanoTime);
    warnings.setContext(context);
    warnings.start();
    root.addAppender(warnings);
    root.setLevel(Level.toLevel(config.level().name()));
    return new LoggingSetup(messages(config, context, stderr), Optional.of(others));
  }

  /** Applies the levels of changed settings. The format stays. */
  public void changeLevels(LogConfig config) {
    LoggerContext context = context();
    if (System.getProperty("logback.configurationFile") == null) {
      context
          .getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME)
          .setLevel(Level.toLevel(config.level().name()));
    }
    context.getLogger(LogConfig.MESSAGES).setLevel(config.messages() ? Level.INFO : Level.OFF);
  }

  /** Returns an appender that forwards events to the appenders of the root logger. */
  private static Appender<ILoggingEvent> toRootAppenders(LoggerContext context, Logger root) {
    Appender<ILoggingEvent> all =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            root.callAppenders(event);
          }
        };
    all.setName("root");
    all.setContext(context);
    all.start();
    return all;
  }

  private static BoundedAppender messages(
      LogConfig config, LoggerContext context, Appender<ILoggingEvent> to) {
    BoundedAppender bounded = new BoundedAppender(context, to, QUEUE_LENGTH, Duration.ZERO);
    bounded.setName("messages");
    bounded.setMaxFlushTime(FLUSH_MILLIS_MAX);
    bounded.start();
    Logger logger = context.getLogger(LogConfig.MESSAGES);
    logger.detachAndStopAllAppenders();
    logger.setAdditive(false);
    logger.setLevel(config.messages() ? Level.INFO : Level.OFF);
    logger.addAppender(bounded);
    context.getLogger(LogConfig.SUBJECTS).setLevel(config.subjects() ? Level.INFO : Level.OFF);
    return bounded;
  }

  private static Encoder<ILoggingEvent> encoder(LogConfig config, LoggerContext context) {
    Encoder<ILoggingEvent> encoder =
        switch (config.format()) {
          case TEXT -> new TextEncoder();
          case JSON -> new JsonEncoder();
        };
    if (JournalEncoder.isJournal(Path.of("/proc/self/fd/2"), System.getenv("JOURNAL_STREAM"))) {
      encoder = new JournalEncoder(encoder);
    }
    encoder.setContext(context);
    encoder.start();
    return encoder;
  }

  private static LoggerContext context() {
    if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
      return context;
    }
    throw new IllegalStateException("unexpected SLF4J provider; expected Logback");
  }

  /** Returns the number of lines that were dropped because their queue was full. */
  public long dropped() {
    return messages.dropped() + others.map(BoundedAppender::dropped).orElse(0L);
  }

  /** Stops the message log. Writes the queued lines, for at most a second. */
  @Override
  public void close() {
    messages.stop();
  }
}
