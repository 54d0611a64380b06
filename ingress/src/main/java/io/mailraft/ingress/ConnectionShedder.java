package io.mailraft.ingress;

import io.mailraft.runtime.limit.ClientNetwork;
import io.mailraft.runtime.memory.HeapShare;
import io.mailraft.security.auth.ClientConnection;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Load shedding for a heap that is nearly full: closes connections of clients (I13).
 *
 * <p>{@link HeapShare} limits the memory that clients can hold. But libraries keep state for a
 * connection that no share counts, and so can plugins. Without this class, the process would exit,
 * and its replicas and deliveries with it.
 *
 * <p>Notifications of the collector would come too late: if clients keep most of what they
 * allocate, the live data grows from two thirds of the heap to all of it between two collections.
 * The thread therefore polls the used memory, and collects garbage itself before the heap is full.
 *
 * <p>The shedder has a platform thread, which may block only for a garbage collection.
 */
public final class ConnectionShedder implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ConnectionShedder.class);

  /** Used part of the heap that causes a collection. G1 stays below 0.9 while it has room. */
  private static final double FULL = 0.92;

  /** Part of the heap with live data from which connections are closed. */
  private static final double SHORT = 0.8;

  /** The thread checks again before the free memory is gone at this rate. */
  private static final long ALLOCATED_BYTES_PER_MILLI = 1 << 20;

  private static final long INTERVAL_MILLIS_MIN = 5;
  private static final long INTERVAL_MILLIS_MAX = 1_000;

  /** Pause after a collection that has freed too little. Further ones would stop the node. */
  private static final Duration FUTILE_PAUSE = Duration.ofMillis(100);

  private final Runtime runtime = Runtime.getRuntime();
  private final Supplier<List<ClientConnection>> connections;
  private final Counter closed;
  private final Thread thread = Thread.ofPlatform().daemon().name("shedder").unstarted(this::run);

  /**
   * @param connections returns the open connections of all listeners for clients
   */
  public ConnectionShedder(Supplier<List<ClientConnection>> connections, MeterRegistry metrics) {
    this.connections = connections;
    this.closed =
        Counter.builder("mailraft.memory.shed.connections")
            .description("Connections that were closed because the heap was nearly full")
            .register(metrics);
  }

  /** Starts the checks. */
  public void start() {
    thread.start();
  }

  private void run() {
    try {
      while (true) {
        Thread.sleep(check()); // The JVM reports only finished collections, which is too late.
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Closes connections if necessary, and returns the time until the next check. */
  Duration check() {
    if (used() >= FULL) {
      if (!collectGarbage()) {
        return FUTILE_PAUSE;
      }
      double live = used();
      if (live >= SHORT) {
        List<ClientConnection> open = connections.get();
        shed(live >= FULL ? open : largestHalf(open), live);
      }
      if (live >= FULL) {
        return FUTILE_PAUSE;
      }
    }
    long freeBytes = (long) ((FULL - used()) * HeapShare.heapBytes());
    return Duration.ofMillis(
        Math.clamp(
            freeBytes / ALLOCATED_BYTES_PER_MILLI, INTERVAL_MILLIS_MIN, INTERVAL_MILLIS_MAX));
  }

  /** Returns false if the JVM ignores the request, so that the size of the live data is unknown. */
  private static boolean collectGarbage() {
    WeakReference<Object> garbage = new WeakReference<>(new Object());
    System.gc();
    return garbage.refersTo(null);
  }

  /** Returns the used part of the largest possible heap, including garbage, from 0 to 1. */
  private double used() {
    return (double) (runtime.totalMemory() - runtime.freeMemory()) / HeapShare.heapBytes();
  }

  /** Returns all connections of the clients that have the most, and at least half of all. */
  static List<ClientConnection> largestHalf(List<ClientConnection> open) {
    List<List<ClientConnection>> clients =
        new ArrayList<>(
            open.stream()
                .collect(Collectors.groupingBy(each -> ClientNetwork.of(each.client())))
                .values());
    clients.sort(Comparator.comparingInt(List::size));
    List<ClientConnection> chosen = new ArrayList<>();
    while (2 * chosen.size() < open.size()) {
      chosen.addAll(clients.removeLast());
    }
    return chosen;
  }

  private void shed(List<ClientConnection> chosen, double live) {
    if (chosen.isEmpty()) {
      return;
    }
    closed.increment(chosen.size());
    chosen.forEach(connection -> connection.closer().run());
    LOG.warn(
        "closed connections because the heap is nearly full; refuse the client, or increase the"
            + " heap with MAILRAFT_JAVA_OPTS=-Xmx...: connections={} firstClient={} usedPercent={}",
        chosen.size(),
        chosen.getFirst().client().getHostAddress(),
        Math.round(100 * live));
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
