package io.mailraft.queue.remote;

import io.mailraft.api.link.ReadRows;
import io.mailraft.api.link.ReplicaPosition;
import io.mailraft.api.link.ReplicaStatus;
import io.mailraft.api.link.ReplicaStatusRequest;
import io.mailraft.api.link.Rows;
import io.mailraft.queue.peer.ReplicaService;
import io.mailraft.replication.raft.AppliedIndex;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.FormatLevel;
import io.mailraft.replication.store.ReplicaUnavailableException;
import io.mailraft.replication.store.StoreClosedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Client of the nodes that have a replica of one shard. If a node fails, the call is repeated with
 * the next one. Thread-safe. Calls block.
 */
final class ReplicaClient {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaClient.class);

  /** Maximum number of reads at a time. Each answer has up to {@link ReplicaReads#BYTES_MAX}. */
  private static final int READS_MAX = 8;

  /** Time after which another replica is asked. Longer than a replica waits for a log index. */
  private static final Duration ATTEMPT_TIMEOUT = ReplicaReads.WAIT_MAX.plusSeconds(1);

  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** Time for which a failed replica is asked only after all others. */
  private static final Duration AVOIDED = Duration.ofSeconds(30);

  private static final Duration RETRY = Duration.ofMillis(50);

  private final int group;
  private final String name;
  private final Supplier<List<String>> replicas;
  private final Function<String, ? extends ReplicaService> peers;
  private final Semaphore reads = new Semaphore(READS_MAX, true);
  private final Map<String, Long> failedNanos = new ConcurrentHashMap<>();
  private final AppliedIndex seen = new AppliedIndex();

  ReplicaClient(
      int group,
      String name,
      Supplier<List<String>> replicas,
      Function<String, ? extends ReplicaService> peers) {
    this.group = group;
    this.name = name;
    this.replicas = replicas;
    this.peers = peers;
  }

  /** Returns the highest position of an answer so far. Later reads include it. */
  AppliedIndex seen() {
    return seen;
  }

  /**
   * Reads rows of a replica that has applied everything that earlier reads returned.
   *
   * @throws ReplicaUnavailableException if no replica has answered in time
   */
  Rows read(ReadRows.Builder request) {
    return readFrom(request).value();
  }

  /** Reads as {@link #read}, and returns the node that has answered, too. */
  Answer<Rows> readFrom(ReadRows.Builder request) {
    long end = System.nanoTime() + TIMEOUT.toNanos();
    return admitted(() -> request(request.setIndex(seen.applied().index()).build(), end));
  }

  /**
   * Reads a state that a replica keeps for this node.
   *
   * @throws StoreClosedException if the replica does not have the state any more, or does not
   *     answer
   */
  Rows readFrozen(String node, ReadRows request) {
    return admitted(() -> {
      try {
        return peers.apply(node).read(group, request).get(TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
      } catch (ExecutionException | TimeoutException e) {
        throw new StoreClosedException(
            "node %s does not have the frozen state of %s any more: %s"
                .formatted(node, name, e.getCause() == null ? e : e.getCause()));
      }
    });
  }

  private interface Read<T> {
    T run() throws InterruptedException;
  }

  private <T> T admitted(Read<T> read) {
    boolean admitted = false;
    try {
      admitted = reads.tryAcquire(TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
      if (!admitted) {
        throw unavailable(new TimeoutException("too many reads at a time"));
      }
      return read.run();
    } catch (InterruptedException e) {
      throw interrupted(e);
    } finally {
      if (admitted) {
        reads.release();
      }
    }
  }

  /** Answer of a node. */
  record Answer<T>(String node, T value) {}

  /**
   * Waits until a replica has applied an entry after those of earlier answers, but not much longer
   * than {@link ReplicaReads#WAIT_MAX}. If there is none, the next call asks another replica: this
   * one may be cut off from the leader.
   *
   * @throws ReplicaUnavailableException if no replica has answered in time
   */
  void awaitNext() throws InterruptedException {
    long next = seen.applied().index() + 1;
    Answer<Rows> answer =
        request(
            ReadRows.newBuilder().setIndex(next).build(), System.nanoTime() + TIMEOUT.toNanos());
    if (answer.value().getPosition().getIndex() < next) {
      failedNanos.put(answer.node(), System.nanoTime());
    }
  }

  private Answer<Rows> request(ReadRows request, long endNanos) throws InterruptedException {
    Answer<Rows> rows = call(peer -> peer.read(group, request), endNanos);
    advance(rows.value().getPosition());
    return rows;
  }

  /**
   * Returns what a replica has in memory. If it knows no leader, the next call asks another
   * replica.
   *
   * @param node number of this node, whose claims are included
   * @param counted log index after which the results of deliveries are included
   * @throws ReplicaUnavailableException if no replica has answered in time
   */
  ReplicaStatus status(OptionalInt node, long counted) throws InterruptedException {
    ReplicaStatusRequest.Builder asked = ReplicaStatusRequest.newBuilder().setCounted(counted);
    node.ifPresent(asked::setNode);
    ReplicaStatusRequest request = asked.build();
    Answer<ReplicaStatus> status =
        call(peer -> peer.status(group, request), System.nanoTime() + TIMEOUT.toNanos());
    if (status.value().getLeader().isEmpty()) {
      failedNanos.put(status.node(), System.nanoTime());
    }
    advance(status.value().getPosition());
    return status.value();
  }

  private void advance(ReplicaPosition to) {
    seen.advance(position(to));
    seen.completeWaiters();
  }

  static AppliedPosition position(ReplicaPosition at) {
    return new AppliedPosition(
        at.getTerm(), at.getIndex(), at.getStampMillis(), new FormatLevel(at.getLevel(), -1, ""));
  }

  private <T> Answer<T> call(Function<ReplicaService, CompletableFuture<T>> call, long endNanos)
      throws InterruptedException {
    Throwable last = null;
    while (true) {
      for (String node : order()) {
        long left = endNanos - System.nanoTime();
        if (left <= 0) {
          throw unavailable(last);
        }
        CompletableFuture<T> answer = call.apply(peers.apply(node));
        try {
          T value = answer.get(Math.min(left, ATTEMPT_TIMEOUT.toNanos()), TimeUnit.NANOSECONDS);
          failedNanos.remove(node);
          return new Answer<>(node, value);
        } catch (ExecutionException e) {
          last = e.getCause() == null ? e : e.getCause();
        } catch (TimeoutException e) {
          answer.cancel(false);
          last = new TimeoutException("no answer from node " + node);
        }
        LOG.debug("read failed, trying the next replica group={} node={}", name, node, last);
        failedNanos.put(node, System.nanoTime());
      }
      if (endNanos - System.nanoTime() <= RETRY.toNanos()) {
        throw unavailable(last);
      }
      TimeUnit.NANOSECONDS.sleep(RETRY.toNanos()); // Limits the rate of calls.
    }
  }

  /** Returns the nodes in the order in which they are asked. */
  private List<String> order() {
    long now = System.nanoTime();
    failedNanos.values().removeIf(at -> now - at > AVOIDED.toNanos());
    List<String> order = new ArrayList<>(replicas.get());
    // Among failed nodes, the one whose failure is the oldest comes first.
    order.sort(
        Comparator.comparingLong(node -> {
          Long failed = failedNanos.get(node);
          return failed == null ? Long.MIN_VALUE : failed - now;
        }));
    return order;
  }

  private ReplicaUnavailableException unavailable(@Nullable Throwable last) {
    Throwable cause = last == null ? new IllegalStateException("no node has a replica") : last;
    return new ReplicaUnavailableException(
        "no node with a replica of " + name + " answers: " + cause.getMessage(), cause);
  }

  private ReplicaUnavailableException interrupted(InterruptedException e) {
    Thread.currentThread().interrupt();
    return new ReplicaUnavailableException("read of " + name + " interrupted", e);
  }
}
