package io.mailraft.delivery.schedule.claim;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** Number of claims of a zone that have no outcome yet. Thread-safe. */
public final class OpenClaims {
  private final AtomicInteger count = new AtomicInteger();
  private final CompletableFuture<Void> drained = new CompletableFuture<>();
  private volatile boolean draining;

  public int count() {
    return count.get();
  }

  /** Changes the number when claims are taken, or when taking them failed. */
  public void add(int claims) {
    count.addAndGet(claims);
  }

  /** Removes a claim that has its outcome. */
  void onEnded() {
    if (count.decrementAndGet() == 0 && draining) {
      drained.complete(null);
    }
  }

  /** Returns a future that completes when the last claim has its outcome. */
  public CompletableFuture<Void> drained() {
    draining = true;
    if (count.get() == 0) {
      drained.complete(null);
    }
    return drained;
  }
}
