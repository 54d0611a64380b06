package io.mailraft.torture.check;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Set;

/**
 * Log of the times at which a node, or the path to the shards, was disrupted. If a delivery attempt
 * ends near such a time, its outcome may not have been committed, so a duplicate is possible (I6).
 *
 * <p>All times are values of {@link System#nanoTime}.
 */
public final class DisruptionLog {
  /**
   * Longest time from the end of an attempt to the commit of its outcome. An outcome that is not
   * committed when the disruption starts can be lost.
   */
  public static final Duration BEFORE = Duration.ofSeconds(5);

  /** The same limit for a process that ends immediately. Its outcomes were not delayed before. */
  static final Duration BEFORE_EXIT = Duration.ofSeconds(2);

  /**
   * Time after the recovery in which duplicates are still possible: nodes reconnect to the leader,
   * and claims return to the queue.
   */
  public static final Duration AFTER = Duration.ofSeconds(4);

  /** Longest time after SIGCONT in which a node may still finish writes that it had started. */
  private static final Duration LATE_WRITES = Duration.ofSeconds(1);

  /**
   * Maximum number of attempts that may have passed their last lease check when the node was
   * frozen: one for each event loop of a small machine, and the content of socket buffers.
   */
  private static final int LATE_ATTEMPTS_MAX = 4;

  /** Longest pause between two retransmissions of TCP. */
  private static final Duration RETRANSMISSION_MAX = Duration.ofMinutes(2);

  /** Number of connections of the zone. Each can have one final dot that was dropped. */
  private static final int RETRANSMITTED_ATTEMPTS_MAX = 50;

  /** One disruption, from its start to the recovery. */
  public static final class Disruption {
    private final Set<String> nodes;
    private final boolean allNodes;

    /** Start of the time in which duplicates are possible. */
    private final long fromNanos;

    /** End of the time in which duplicates are possible, or {@link #ONGOING}. */
    private long untilNanos = ONGOING;

    private Disruption(Set<String> nodes, boolean allNodes, long fromNanos) {
      this.nodes = Set.copyOf(nodes);
      this.allNodes = allNodes;
      this.fromNanos = fromNanos;
    }

    private boolean covers(String node, long nanos) {
      return (allNodes || nodes.contains(node))
          && nanos >= fromNanos
          && (untilNanos == ONGOING || nanos <= untilNanos);
    }

    private boolean affects(String node) {
      return allNodes || nodes.contains(node);
    }
  }

  private static final long ONGOING = Long.MAX_VALUE;

  /** Time in which a few attempts can arrive that a node has made before its lease expired. */
  private static final class LateWindow {
    private final String node;
    private final long fromNanos;
    private final long untilNanos;
    private final int attemptsMax;
    private int attempts;

    private LateWindow(String node, long fromNanos, long untilNanos, int attemptsMax) {
      this.node = node;
      this.fromNanos = fromNanos;
      this.untilNanos = untilNanos;
      this.attemptsMax = attemptsMax;
    }
  }

  private final List<Disruption> disruptions = new ArrayList<>();
  private final List<LateWindow> lateWindows = new ArrayList<>();

  /**
   * Records the start of a disruption.
   *
   * @param nodes names of the nodes whose attempts are in doubt
   * @param allNodes whether the attempts of all nodes are in doubt, because the fault affects the
   *     leader or a majority of a shard
   * @param endsProcesses whether the fault ends the processes immediately
   */
  public synchronized Disruption begin(Set<String> nodes, boolean allNodes, boolean endsProcesses) {
    Duration before = endsProcesses ? BEFORE_EXIT : BEFORE;
    Disruption disruption = new Disruption(nodes, allNodes, System.nanoTime() - before.toNanos());
    disruptions.add(disruption);
    return disruption;
  }

  /** Records that the cluster has recovered from a disruption. */
  public synchronized void end(Disruption disruption) {
    disruption.untilNanos = System.nanoTime() + AFTER.toNanos();
  }

  /**
   * Records a disruption whose end is known, such as a new term. The parameters are those of {@link
   * #begin}.
   */
  public synchronized void addBounded(
      Set<String> nodes, boolean allNodes, long beginNanos, long endNanos) {
    Disruption disruption = new Disruption(nodes, allNodes, beginNanos - BEFORE.toNanos());
    disruption.untilNanos = endNanos + AFTER.toNanos();
    disruptions.add(disruption);
  }

  /** Records that a node was frozen. */
  public synchronized void addFreeze(String node, long frozenNanos, long thawedNanos) {
    lateWindows.add(
        new LateWindow(node, frozenNanos, thawedNanos + LATE_WRITES.toNanos(), LATE_ATTEMPTS_MAX));
  }

  /**
   * Records that the packets of a node to the sink are no longer dropped. Its kernel then repeats
   * them, also for connections that the node has closed.
   */
  public synchronized void addRetransmissions(String node, long nanos) {
    lateWindows.add(
        new LateWindow(
            node, nanos, nanos + RETRANSMISSION_MAX.toNanos(), RETRANSMITTED_ATTEMPTS_MAX));
  }

  /** Returns whether an outcome of the node at this time may have been lost. */
  synchronized boolean covers(String node, long nanos) {
    return disruptions.stream().anyMatch(disruption -> disruption.covers(node, nanos));
  }

  /**
   * Returns the fraction of an interval in which a fault can explain a duplicate delivery, averaged
   * over all nodes.
   */
  public synchronized double coveredFraction(
      Collection<String> nodes, long fromNanos, long untilNanos) {
    return nodes.stream()
        .mapToDouble(node -> covered(node, fromNanos, untilNanos))
        .map(covered -> covered / (untilNanos - fromNanos))
        .average()
        .orElse(0);
  }

  private long covered(String node, long fromNanos, long untilNanos) {
    List<Disruption> sorted =
        disruptions.stream()
            .filter(disruption -> disruption.affects(node))
            .sorted(Comparator.comparingLong(disruption -> disruption.fromNanos))
            .toList();
    long covered = 0;
    long coveredUntil = fromNanos;
    for (Disruption disruption : sorted) {
      long from = Math.max(coveredUntil, disruption.fromNanos);
      long until = Math.min(untilNanos, disruption.untilNanos);
      if (until > from) {
        covered += until - from;
        coveredUntil = until;
      }
    }
    return covered;
  }

  /** Returns the number of late attempts that were explained so far. */
  public synchronized int lateAttempts() {
    return lateWindows.stream().mapToInt(window -> window.attempts).sum();
  }

  /**
   * Returns whether an attempt was late because its node was frozen, or its packets were dropped,
   * after the last lease check. Counts these attempts, because only a few are possible per fault.
   */
  synchronized boolean explainsLateAttempt(String node, long nanos) {
    for (LateWindow window : lateWindows) {
      if (window.node.equals(node)
          && nanos >= window.fromNanos
          && nanos <= window.untilNanos
          && window.attempts < window.attemptsMax) {
        window.attempts++;
        return true;
      }
    }
    return false;
  }
}
