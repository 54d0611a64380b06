package io.mailraft.node.log;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import io.mailraft.replication.raft.host.RaftHost;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import org.slf4j.Logger;

/**
 * Limited log of the warnings of Ratis that {@link LibraryLogFilter} removes. One in a minute is
 * logged at once. The newest of the others are logged when a group stalls. Thread-safe.
 */
final class RatisWarnings extends UnsynchronizedAppenderBase<ILoggingEvent> {
  private static final Duration INTERVAL = Duration.ofMinutes(1);
  private static final int KEPT_MAX = 30;
  private static final int CHARS_MAX = 400;

  private record Warning(Instant time, String text) {}

  private final Logger log;
  private final LongSupplier nanoClock;
  private final ArrayDeque<Warning> kept = new ArrayDeque<>();
  private long nextNanos;
  private long omitted;

  RatisWarnings(Logger log, LongSupplier nanoClock) {
    this.log = log;
    this.nanoClock = nanoClock;
    // Each start has warnings, because the other nodes open their groups a little later.
    this.nextNanos = nanoClock.getAsLong() + INTERVAL.toNanos();
  }

  @Override
  protected void append(ILoggingEvent event) {
    if (event.getMarkerList() != null && event.getMarkerList().contains(RaftHost.STALL)) {
      for (Warning warning : takeKept()) {
        log.atWarn()
            .addKeyValue("at", warning.time())
            .addKeyValue("text", warning.text())
            .log("warning of Ratis before the stall");
      }
    } else if (LibraryLogFilter.isLimited(event)) {
      Warning warning = new Warning(event.getInstant(), text(event));
      admit(warning)
          .ifPresent(count ->
              log.atInfo()
                  .addKeyValue("text", warning.text())
                  .addKeyValue("omitted", count)
                  .log("warning of Ratis"));
    }
  }

  private static String text(ILoggingEvent event) {
    IThrowableProxy thrown = event.getThrowableProxy();
    String text = event.getFormattedMessage() + (thrown == null ? "" : ": " + thrown.getMessage());
    return text.substring(0, Math.min(text.length(), CHARS_MAX));
  }

  /** Returns the number of omitted warnings if this one is to be logged now. Else keeps it. */
  private synchronized OptionalLong admit(Warning warning) {
    if (nanoClock.getAsLong() - nextNanos < 0) {
      omitted++;
      if (kept.size() == KEPT_MAX) {
        kept.remove();
      }
      kept.add(warning);
      return OptionalLong.empty();
    }
    nextNanos = nanoClock.getAsLong() + INTERVAL.toNanos();
    OptionalLong before = OptionalLong.of(omitted);
    omitted = 0;
    return before;
  }

  private synchronized List<Warning> takeKept() {
    List<Warning> all = List.copyOf(kept);
    kept.clear();
    return all;
  }
}
