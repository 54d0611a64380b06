package io.mailraft.queue;

import io.mailraft.api.log.Outcome;
import io.mailraft.queue.grants.SlotRequestThread;
import io.mailraft.queue.shard.claim.LimitScope;
import java.util.concurrent.CompletableFuture;

/** Claims of this node, and their outcomes. Thread-safe. */
public interface QueueClaims extends QueueMessages {
  /**
   * Sets how many claims of a zone this node wants to hold, not counting those of limited domains.
   * The number is divided equally among the shards.
   */
  void setZoneDemand(String zone, int claims);

  /**
   * Limits the claims of a domain. The limit is divided equally among the shards.
   *
   * @param sharedRate whether the claims wait for a rate of the whole cluster
   */
  void limitDomain(LimitScope scope, int claims, boolean sharedRate);

  /** Removes the limit on the claims of a domain. */
  void unlimitDomain(LimitScope scope);

  /** Returns the thread that holds this node's permits for each throttle. */
  SlotRequestThread sends();

  /**
   * Returns whether the lease with this epoch is valid by the node's own clock, with a safety
   * margin (I5).
   */
  boolean leaseAlive(long epoch);

  /**
   * Reports the outcome of an attempt. Does not block. The outcome is in the local journal when the
   * future of {@link #outcomesWritten} completes. The shard receives it later.
   */
  void report(long epoch, Outcome outcome);

  /** Completes when all outcomes reported so far would survive a crash of this process (I6). */
  CompletableFuture<Void> outcomesWritten();
}
