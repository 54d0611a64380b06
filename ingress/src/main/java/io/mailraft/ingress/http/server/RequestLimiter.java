package io.mailraft.ingress.http.server;

import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.Semaphore;

/**
 * Limit of concurrent requests or connections. A client may use as many permits as are free, so a
 * few busy clients cannot use all of them.
 */
public final class RequestLimiter {
  private final Semaphore total;

  /** Number of permits that each client holds. Clients without permits have no entry. */
  private final ConcurrentMap<String, Integer> usedByClient = new ConcurrentHashMap<>();

  /** Result of {@link #acquire}. */
  public enum Permit {
    /** A permit was acquired and must be released. */
    ACQUIRED,
    /** The total limit is reached. */
    LIMIT_REACHED,
    /** The limit of this client is reached. */
    CLIENT_LIMIT_REACHED
  }

  /**
   * @param max limit for all clients together
   */
  public RequestLimiter(int max) {
    this.total = new Semaphore(max);
  }

  /** Acquires a permit for a client. */
  public Permit acquire(String client) {
    if (!total.tryAcquire()) {
      return Permit.LIMIT_REACHED;
    }
    int used = usedByClient.merge(client, 1, Integer::sum);
    if (used > Math.max(1, total.availablePermits())) {
      release(client);
      return Permit.CLIENT_LIMIT_REACHED;
    }
    return Permit.ACQUIRED;
  }

  /** Releases a permit of a client. */
  public void release(String client) {
    usedByClient.computeIfPresent(client, (_, count) -> count == 1 ? null : count - 1);
    total.release();
  }
}
