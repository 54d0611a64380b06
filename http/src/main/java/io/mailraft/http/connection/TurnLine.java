package io.mailraft.http.connection;

import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.FastThreadLocal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.concurrent.TimeUnit;

/**
 * Limit of the work for all connections in each turn of an event loop (I13). Short {@linkplain
 * ReadTurns turns} of a thousand connections would add up to a stall of the node. Connections that
 * do not fit wait in a line, in which clients alternate. Used only by its event loop.
 */
final class TurnLine {
  /** Applies to new input, and again to the line. */
  private static final long TURN_NANOS = 5_000_000;

  private static final FastThreadLocal<TurnLine> LINES =
      new FastThreadLocal<>() {
        @Override
        protected TurnLine initialValue() {
          return new TurnLine();
        }
      };

  /** Connection with input. */
  interface Connection {
    String client();

    /** Works for a short time. Returns whether input is left. */
    boolean takeTurn();

    /** The same outside of a read. */
    boolean resume();
  }

  private final SequencedMap<String, SequencedSet<Connection>> clients = new LinkedHashMap<>();

  /** Work on new input since the line was last served. */
  private long workNanos;

  private boolean isScheduled;

  private TurnLine() {}

  /** Gives turns to a connection until it has no input. Must be called by its event loop. */
  static void serve(EventExecutor loop, Connection connection) {
    TurnLine line = LINES.get();
    if (line.workNanos < TURN_NANOS) {
      long startNanos = System.nanoTime();
      boolean hasInput = connection.takeTurn();
      line.workNanos += System.nanoTime() - startNanos;
      if (hasInput) {
        line.add(connection);
      }
    } else {
      line.add(connection);
    }
    line.schedule(loop);
  }

  /** Forgets a closed connection. Must be called by its event loop. */
  static void leave(Connection connection) {
    LINES
        .get()
        .clients
        .computeIfPresent(
            connection.client(),
            (_, line) -> line.remove(connection) && line.isEmpty() ? null : line);
  }

  private void add(Connection connection) {
    clients.computeIfAbsent(connection.client(), _ -> new LinkedHashSet<>()).add(connection);
  }

  private void schedule(EventExecutor loop) {
    if (!isScheduled && (workNanos >= TURN_NANOS || !clients.isEmpty())) {
      isScheduled = true;
      // Unlike other tasks, a scheduled one runs only after the loop has read again.
      var _ = loop.schedule(() -> serveLine(loop), 0, TimeUnit.NANOSECONDS);
    }
  }

  private void serveLine(EventExecutor loop) {
    List<Connection> unfinished = new ArrayList<>();
    long startNanos = System.nanoTime();
    try {
      while (!clients.isEmpty() && System.nanoTime() - startNanos < TURN_NANOS) {
        Map.Entry<String, SequencedSet<Connection>> client = clients.pollFirstEntry();
        Connection connection = client.getValue().removeFirst();
        if (!client.getValue().isEmpty()) {
          clients.put(client.getKey(), client.getValue());
        }
        if (connection.resume()) {
          unfinished.add(connection);
        }
      }
    } finally {
      unfinished.forEach(this::add);
      workNanos = 0;
      isScheduled = false;
      schedule(loop);
    }
  }
}
