package io.mailraft.queue.replica;

import io.mailraft.api.link.Fault;
import io.mailraft.api.link.HealthQuestion;
import io.mailraft.api.link.NodeQuestion;
import io.mailraft.queue.health.FaultCause;
import io.mailraft.queue.peer.PeerService;
import io.mailraft.replication.raft.member.RemovedNodeException;
import io.mailraft.replication.store.StoreException;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notice to the other nodes that this node stops because its storage has failed. Without it, they
 * could only report that the node is down (I14). Thread-safe.
 */
final class StorageFailureNotice {
  private static final Logger LOG = LoggerFactory.getLogger(StorageFailureNotice.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  private final String self;
  private volatile Optional<Fault> fault = Optional.empty();
  private volatile CompletableFuture<?> sent = CompletableFuture.completedFuture(null);

  StorageFailureNotice(String self) {
    this.self = self;
  }

  /** Sends the notice if a replica has failed because of its disk or its files. Does not block. */
  void onBroken(Throwable cause, long nowMillis, Collection<? extends PeerService> peers) {
    if (cause instanceof RemovedNodeException
        || !(cause instanceof IOException || cause instanceof StoreException)) {
      return;
    }
    Fault failure =
        FaultCause.STORAGE_FAILED.fault("the node has stopped: " + cause.getMessage(), nowMillis);
    fault = Optional.of(failure);
    NodeQuestion question =
        NodeQuestion.newBuilder()
            .setHealth(HealthQuestion.newBuilder().setStoppingNode(self).setStopCause(failure))
            .build();
    sent =
        CompletableFuture.allOf(
                peers.stream().map(peer -> peer.ask(question)).toArray(CompletableFuture<?>[]::new))
            .orTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
            .exceptionally(error -> {
              LOG.debug("not all nodes know why this node stops", error);
              return null;
            });
  }

  /** Returns the fault for the health reports during the stop; empty if nothing has failed. */
  Optional<Fault> fault() {
    return fault;
  }

  /** Waits until the other nodes have the notice, at most until two seconds after the failure. */
  void awaitSent() {
    sent.join();
  }
}
