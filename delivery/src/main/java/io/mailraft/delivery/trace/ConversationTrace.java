package io.mailraft.delivery.trace;

import io.mailraft.config.value.SitePattern;
import io.mailraft.delivery.trace.TracedLine.Direction;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Trace of the next conversations with some hosts. Thread-safe. */
final class ConversationTrace {
  /** Lines that wait for the reader. Further ones are dropped. */
  private static final int LINES_MAX = 2_000;

  private static final int CHARS_MAX = 1_000;
  private static final long UNREAD_MAX_NANOS = Duration.ofSeconds(10).toNanos();

  private final Set<String> hosts;
  private final int conversationsMax;
  private final InstantSource clock;
  private final List<TracedLine> lines = new ArrayList<>();
  private int begun;
  private int ended;
  private volatile long readNanos = System.nanoTime();

  /**
   * @param hosts names of hosts, patterns like {@code *.example.net}, and addresses
   */
  ConversationTrace(Set<String> hosts, int conversationsMax, InstantSource clock) {
    this.hosts = Set.copyOf(hosts);
    this.conversationsMax = conversationsMax;
    this.clock = clock;
  }

  /** Returns whether nobody has read the trace for some time. */
  boolean isAbandoned() {
    return System.nanoTime() - readNanos > UNREAD_MAX_NANOS;
  }

  boolean includes(String hostName, String address) {
    return hosts.stream()
        .anyMatch(host -> SitePattern.matches(host, hostName) || host.equals(address));
  }

  /** Starts a conversation; empty if the trace has enough of them. */
  synchronized Optional<Conversation> begin(String host, String source) {
    return begun < conversationsMax
        ? Optional.of(new Conversation(++begun, host, source))
        : Optional.empty();
  }

  /** Returns and removes the lines since the last call. */
  synchronized List<TracedLine> take() {
    readNanos = System.nanoTime();
    List<TracedLine> taken = List.copyOf(lines);
    lines.clear();
    return taken;
  }

  /** Returns whether all conversations have ended. */
  synchronized boolean isOver() {
    return ended == conversationsMax;
  }

  private synchronized void add(TracedLine line) {
    ended += line.last() ? 1 : 0;
    // The last line of a conversation is kept, because the reader waits for it.
    if (lines.size() < LINES_MAX || line.last()) {
      lines.add(line);
    }
  }

  /** One conversation. */
  final class Conversation {
    private final int number;
    private final String host;
    private final String source;

    private Conversation(int number, String host, String source) {
      this.number = number;
      this.host = host;
      this.source = source;
    }

    boolean isOf(ConversationTrace trace) {
      return ConversationTrace.this == trace;
    }

    void add(Direction direction, String text) {
      add(direction, text, false);
    }

    void end(String reason) {
      add(Direction.INFO, reason, true);
    }

    private void add(Direction direction, String text, boolean last) {
      String line = text.length() > CHARS_MAX ? text.substring(0, CHARS_MAX) + "..." : text;
      ConversationTrace.this.add(
          new TracedLine(clock.instant(), number, host, source, direction, line, last));
    }
  }
}
