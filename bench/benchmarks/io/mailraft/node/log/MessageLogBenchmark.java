package io.mailraft.node.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Recipient;
import io.mailraft.config.node.LogConfig;
import io.mailraft.ingress.submission.MessageLog;
import io.mailraft.queue.model.MessageId;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.slf4j.LoggerFactory;

/**
 * Cost of one line of the message log: for the thread that accepts the message, and for the thread
 * that writes the line.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
public class MessageLogBenchmark {
  private static final Duration DURATION = Duration.ofMillis(2);

  private final MessageId id = MessageId.parse("0199c5d0a1b0010000");
  private final TextEncoder text = new TextEncoder();
  private final JsonEncoder json = new JsonEncoder();
  private final Envelope envelope =
      Envelope.newBuilder()
          .setSender("sender@example.com")
          .setListener("feeder")
          .setProtocol("ESMTP")
          .setOrigin("192.0.2.1")
          .setNode("n1")
          .build();
  private final List<Recipient> recipients =
      List.of(Recipient.newBuilder().setZone("default").setDomain("example.net").build());
  private volatile ILoggingEvent last;

  /** Attaches an appender that only stores the last event. */
  @Setup
  public void attach() {
    LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
    AppenderBase<ILoggingEvent> storing =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            last = event;
          }
        };
    storing.setName("keeping");
    storing.start();
    BoundedAppender bounded = new BoundedAppender(context, storing, 8192, Duration.ZERO);
    bounded.start();
    Logger logger = context.getLogger(LogConfig.MESSAGES);
    logger.setAdditive(false);
    logger.setLevel(Level.INFO);
    logger.detachAndStopAllAppenders();
    logger.addAppender(bounded);
    while (last == null) {
      handOver();
    }
  }

  @Benchmark
  public void handOver() {
    MessageLog.accepted(id, envelope, recipients, 2048, DURATION);
  }

  @Benchmark
  public byte[] encodeText() {
    return text.encode(last);
  }

  @Benchmark
  public byte[] encodeJson() {
    return json.encode(last);
  }
}
