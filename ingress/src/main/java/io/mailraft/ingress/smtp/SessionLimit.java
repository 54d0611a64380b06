package io.mailraft.ingress.smtp;

import io.mailraft.config.node.SmtpConfig;
import io.mailraft.runtime.memory.HeapShare;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Number of SMTP sessions that the heap can hold, divided among the listeners in proportion to
 * their settings.
 */
public final class SessionLimit {
  /**
   * Heap use of one session in its most expensive idle state, in bytes. The package page of {@code
   * submission} has the measurements.
   */
  static final int SESSION_BYTES = 64 << 10;

  /** Additional heap that a client can make the JDK keep: its hello, and incomplete records. */
  private static final int TLS_BYTES = 128 << 10;

  /** Additional heap for the beginning of a report. */
  private static final int REPORT_BYTES = 128 << 10;

  private final long availableBytes;
  private final long configuredBytes;

  /**
   * @param heapBytes maximum heap size
   * @param configuredBytes heap for {@code maxConnections} sessions of all listeners
   */
  SessionLimit(long heapBytes, long configuredBytes) {
    this.availableBytes = HeapShare.SMTP_SESSIONS.limit(heapBytes);
    this.configuredBytes = configuredBytes;
  }

  /** Returns the limit for the heap of this JVM. */
  public static SessionLimit ofHeap(List<SmtpConfig> listeners, Optional<SmtpConfig> reports) {
    return new SessionLimit(
        HeapShare.heapBytes(),
        Stream.concat(listeners.stream(), reports.stream())
            .mapToLong(listener -> listener.maxConnections() * bytes(listener))
            .sum());
  }

  /** Returns the heap for one session. */
  static long bytes(SmtpConfig listener) {
    return (long) SESSION_BYTES
        + (listener.tls().isPresent() ? TLS_BYTES : 0)
        + (listener.name().equals(SmtpConfig.REPORTS) ? REPORT_BYTES : 0);
  }

  /**
   * Returns the session limit of a listener: its setting, or less if the heap is too small for the
   * settings of all listeners.
   */
  public int of(int listenerMax) {
    return configuredBytes <= availableBytes
        ? listenerMax
        : (int) Math.max(1, availableBytes * listenerMax / configuredBytes);
  }
}
