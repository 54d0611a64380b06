package io.mailraft.admin.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.HashSet;
import java.util.Set;

/** Counters of the messages that one SMTP listener has refused, by reply. Thread-safe. */
final class RefusalMetrics {
  /** Limit of the replies with their own series, because hooks and milters choose codes. */
  private static final int REPLIES_MAX = 100;

  private static final Tags OTHER = Tags.of("code", "other", "enhanced", "other");

  private final MeterRegistry registry;
  private final Tags listener;
  private final Set<Tags> replies = new HashSet<>();

  RefusalMetrics(MeterRegistry registry, Tags listener) {
    this.registry = registry;
    this.listener = listener;
  }

  /** Counts a message that was refused after its content. */
  void count(int code, String enhanced) {
    Counter.builder("mailraft.smtp.messages.refused")
        .description("Messages refused after their content, by SMTP reply")
        .tags(listener.and(labels(Tags.of("code", String.valueOf(code), "enhanced", enhanced))))
        .register(registry)
        .increment();
  }

  private synchronized Tags labels(Tags reply) {
    if (replies.size() < REPLIES_MAX) {
      replies.add(reply);
    }
    return replies.contains(reply) ? reply : OTHER;
  }
}
