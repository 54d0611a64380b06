package io.mailraft.queue.claim;

import io.mailraft.api.log.ConnectionLoan;
import io.mailraft.api.log.JoinNode;
import io.mailraft.api.log.LeaseRef;
import io.mailraft.api.log.NodeAddresses;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.RenewLeases;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.queue.replica.LeaderClient;
import io.mailraft.replication.raft.ApplyResult;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's lease. Requests and renews the lease, and checks its expiry by the node's own
 * monotonic clock (I5).
 *
 * <p>The term of a renewal is counted from the moment before the request, less a margin. The
 * request for the lease names the term. So the lease ends on this node before the control leader
 * expires it. After a pause of the process, the clock shows that the lease has ended. A renewal
 * takes effect only after this node has applied the log up to its entry. A node with a valid lease
 * has therefore applied all earlier decisions of the control group.
 */
public final class NodeLease implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NodeLease.class);
  private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(10);

  /** Time until the next request for a first lease. */
  private static final long RETRY_MILLIS = 50;

  /** Time until the next request after a rejection, which an operator must usually resolve. */
  private static final long REJECTED_MILLIS = 2_000;

  private final LeaderClient control;
  private final ControlStateMachine stateMachine;
  private final String name;
  private final long incarnation;
  private final Duration term;
  private final LongSupplier nanoClock;

  private final Semaphore wake = new Semaphore(0);
  private volatile boolean stopped;
  private volatile boolean paused;
  private volatile NodeAddresses addresses;

  /** Addresses that the control group knows. Used only by the thread of this object. */
  private NodeAddresses announced = NodeAddresses.getDefaultInstance();

  /** Format level at that time. Fields of a newer level were left out. */
  private int announcedLevel;

  /** Whether the cluster has rejected this process. Used only by the thread of this object. */
  private boolean isRejected;

  private volatile long appliedAssignmentIndex;
  private final CompletableFuture<Lease> first = new CompletableFuture<>();
  private volatile Optional<Grant> current = Optional.empty();

  /**
   * A lease of this node.
   *
   * @param node this node's number
   * @param epoch fencing token of the lease
   */
  public record Lease(int node, long epoch) {}

  /**
   * A lease with its end. One immutable value, because an epoch that is read with the deadline of a
   * later lease would look valid after it has expired (I5).
   */
  private record Grant(Lease held, long deadlineNanos) {}

  /**
   * @param incarnation random, one for each start of the process
   */
  public NodeLease(
      LeaderClient control,
      ControlStateMachine stateMachine,
      String name,
      long incarnation,
      NodeAddresses addresses,
      Duration term,
      LongSupplier nanoClock) {
    this.control = control;
    this.stateMachine = stateMachine;
    this.name = name;
    this.incarnation = incarnation;
    this.addresses = addresses;
    this.term = term;
    this.nanoClock = nanoClock;
  }

  /**
   * Starts to request and renew the lease.
   *
   * @param listener called with every new lease, on the thread of this object
   */
  public void start(Consumer<Lease> listener) {
    // A platform thread, because virtual threads wait while others occupy all processors. It may
    // block only for the network.
    Thread.ofPlatform().name("node-lease").daemon().start(() -> run(listener));
  }

  /** Returns whether the lease with this epoch is valid, with a safety margin. */
  public boolean alive(long epoch) {
    Optional<Grant> lease = current; // Read once.
    return lease.isPresent()
        && lease.get().held().epoch() == epoch
        && nanoClock.getAsLong() - lease.get().deadlineNanos() < 0;
  }

  /** Returns the latest lease, even if it has expired since. */
  public Optional<Lease> held() {
    return current.map(Grant::held);
  }

  /**
   * Records that this node follows all decisions of the control group up to a log index. The next
   * renewal, which is sent immediately, reports the index.
   */
  public void assignmentApplied(long index) {
    appliedAssignmentIndex = index;
    wake.release();
  }

  /** Announces other addresses of this node. Its lease and its claims stay valid. */
  public void announce(NodeAddresses changed) {
    addresses = changed;
    wake.release();
  }

  /** Stops or continues the renewals. Without them, the lease expires after its term. */
  public void setPaused(boolean paused) {
    this.paused = paused;
  }

  /** Completes with the first lease. */
  public CompletableFuture<Lease> first() {
    return first;
  }

  private void run(Consumer<Lease> listener) {
    long roundMillis = Math.max(20, term.toMillis() / 5);
    try {
      while (!stopped) {
        Optional<Lease> held = held();
        long pauseMillis =
            held.isPresent() ? roundMillis : isRejected ? REJECTED_MILLIS : RETRY_MILLIS;
        var _ = wake.tryAcquire(pauseMillis, TimeUnit.MILLISECONDS);
        wake.drainPermits();
        if (stopped) {
          return;
        }
        if (paused) {
          continue;
        }
        try {
          if (held.isEmpty()
              || !announced.equals(addresses)
              || announcedLevel < control.group().applied().level()) {
            join(listener);
          } else {
            renew(held.get());
          }
        } catch (ExecutionException e) {
          LOG.debug("lease renewal failed, retrying error={}", String.valueOf(e.getCause()));
        } catch (RuntimeException e) {
          // The thread must not end: without a lease the node cannot deliver.
          LOG.error("lease request failed, retrying", e);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void join(Consumer<Lease> listener) throws InterruptedException, ExecutionException {
    long requestedNanos = nanoClock.getAsLong();
    NodeAddresses sent = addresses; // Read once.
    int level = control.group().applied().level();
    Record record =
        Record.newBuilder()
            .setJoinNode(
                JoinNode.newBuilder()
                    .setName(name)
                    .setIncarnation(incarnation)
                    .setAddresses(sent.toBuilder().setLeaseTermMillis(term.toMillis())))
            .build();
    switch (control.submit(record, JOIN_TIMEOUT).get()) {
      case ApplyResult.Accepted(long index, long epoch) -> {
        isRejected = false;
        var _ = control.group().awaitApplied(index).get();
        Optional<NodeRecord> entry = stateMachine.current().node(name);
        if (entry.isPresent()) {
          Lease next = new Lease(entry.get().number(), epoch);
          boolean isNew = !held().equals(Optional.of(next));
          current = Optional.of(new Grant(next, deadline(requestedNanos)));
          announced = sent;
          announcedLevel = level;
          if (!isNew) {
            LOG.info(
                "addresses announced sources={} lentZones={}",
                sent.getSourcesList(),
                sent.getLoansList().stream().map(ConnectionLoan::getZone).toList());
            return;
          }
          LOG.info("lease granted node={} epoch={}", name, epoch);
          listener.accept(next);
          first.complete(next);
        }
      }
      case ApplyResult.Refused(long index, _, String detail) -> {
        isRejected = true;
        LOG.error("cluster rejected this node, retrying reason=\"{}\" logIndex={}", detail, index);
      }
    }
  }

  /**
   * Returns the log index up to which this node follows all decisions. If the control group has
   * decided nothing since the reported index, this is the last applied index, because other nodes
   * may wait for an index between two decisions.
   */
  private long followedIndex() {
    long reported = appliedAssignmentIndex;
    // The order matters: the state is read after the index, so the state is at least as new.
    long applied = stateMachine.appliedIndex();
    return reported > 0 && reported == stateMachine.current().index()
        ? Math.max(reported, applied)
        : reported;
  }

  private void renew(Lease lease) throws InterruptedException, ExecutionException {
    long requestedNanos = nanoClock.getAsLong();
    Record record =
        Record.newBuilder()
            .setRenew(
                RenewLeases.newBuilder()
                    .setObeyedIndex(followedIndex())
                    .addLeases(LeaseRef.newBuilder().setNode(lease.node()).setEpoch(lease.epoch())))
            .build();
    switch (control.submit(record, term).get()) {
      case ApplyResult.Accepted(long index, _) -> {
        // A replica that stopped applying would miss suspensions and removed addresses. While this
        // thread waits, it requests no renewal, so the lease expires and other nodes take over.
        var _ = control.group().awaitApplied(index).get();
        current = Optional.of(new Grant(lease, deadline(requestedNanos)));
      }
      case ApplyResult.Refused refused -> {
        LOG.warn("lease expired, requesting a new one epoch={}", lease.epoch());
        current = Optional.empty();
      }
    }
  }

  private long deadline(long requestedNanos) {
    return requestedNanos + term.toNanos() - term.toNanos() / 10;
  }

  @Override
  public void close() {
    stopped = true;
    wake.release();
  }
}
