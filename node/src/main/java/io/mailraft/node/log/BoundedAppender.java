package io.mailraft.node.log;

import ch.qos.logback.classic.AsyncAppender;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.AppenderBase;
import com.google.common.util.concurrent.Uninterruptibles;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Asynchronous appender that blocks the logging thread for at most a given time. If the queue is
 * full, events are dropped and counted.
 */
final class BoundedAppender extends AsyncAppender {
  private final Semaphore permits;
  private final AtomicLong dropped = new AtomicLong();
  private final Duration waitMax;
  private final Map<ILoggingEvent, CountDownLatch> awaited = new ConcurrentHashMap<>();

  /** Whether a wait has timed out. No thread waits again until the queue is empty. */
  private volatile boolean isBehind;

  /**
   * @param events queue length, including the event that is being written
   * @param waitMax time for which a thread waits until its event is written, so that a crash does
   *     not lose the event; can be zero
   */
  BoundedAppender(LoggerContext context, Appender<ILoggingEvent> to, int events, Duration waitMax) {
    // Must be first: without a context, Logback prints its status messages to standard output.
    setContext(context);
    this.permits = new Semaphore(events);
    this.waitMax = waitMax;
    setQueueSize(events);
    setDiscardingThreshold(0);
    setNeverBlock(true);
    setIncludeCallerData(false);
    AppenderBase<ILoggingEvent> releasing =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            try {
              to.doAppend(event);
            } finally {
              permits.release();
              if (permits.availablePermits() == events) {
                isBehind = false;
              }
              CountDownLatch written = awaited.get(event);
              if (written != null) {
                written.countDown();
              }
            }
          }
        };
    releasing.setContext(context);
    releasing.setName("written");
    releasing.start();
    addAppender(releasing);
  }

  /** The queue length equals the number of permits, so the queue accepts an event with a permit. */
  @Override
  protected void append(ILoggingEvent event) {
    if (!permits.tryAcquire()) {
      dropped.incrementAndGet();
    } else if (waitMax.isZero() || isBehind) {
      super.append(event);
    } else {
      appendAndWait(event);
    }
  }

  /** Runs on the thread that logs, before the message is formatted. */
  @Override
  protected void preprocess(ILoggingEvent event) {
    if (event.getArgumentArray() != null && event.getLoggerName().startsWith("io.mailraft.")) {
      LogEscaper.escapeFields(event.getMessage(), event.getArgumentArray());
    }
    super.preprocess(event);
  }

  private void appendAndWait(ILoggingEvent event) {
    CountDownLatch written = new CountDownLatch(1);
    awaited.put(event, written);
    try {
      super.append(event);
      if (!Uninterruptibles.awaitUninterruptibly(written, waitMax)) {
        isBehind = true;
      }
    } finally {
      awaited.remove(event);
    }
  }

  /** Returns the number of dropped events. */
  long dropped() {
    return dropped.get();
  }
}
