package io.mailraft.ingress.submission;

import com.google.protobuf.ByteString;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.RequestKey;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Locks for idempotency keys. On this node, at most one request per key is charged to quotas and
 * stored at a time. A repeated request waits, finds the first one, and is not charged. Thread-safe.
 */
final class IdempotencyLocks {
  /** Timeout for a lock. The first request can wait for quotas and for its commit. */
  private static final Duration WAIT_MAX = Duration.ofMinutes(2);

  /** Locks by key. The number of requests that are being stored is limited, and so is this map. */
  private final ConcurrentMap<ByteString, CountDownLatch> locks = new ConcurrentHashMap<>();

  /** Held lock. Closing releases it. */
  @FunctionalInterface
  interface Lock extends AutoCloseable {
    @Override
    void close();
  }

  /**
   * Waits until no other request with the key is being stored on this node. After the timeout, the
   * request continues without the lock, like a request on another node. The order in the Raft log
   * then decides which request is the first one.
   *
   * @param key idempotency key; empty if the request has none
   * @throws QueueException if the thread was interrupted
   */
  Lock take(Optional<RequestKey> key) throws QueueException {
    if (key.isEmpty()) {
      return () -> {};
    }
    ByteString name = key.get().hash();
    CountDownLatch own = new CountDownLatch(1);
    long end = System.nanoTime() + WAIT_MAX.toNanos();
    while (true) {
      Optional<CountDownLatch> other = Optional.ofNullable(locks.putIfAbsent(name, own));
      if (other.isEmpty()) {
        return () -> {
          locks.remove(name, own);
          own.countDown();
        };
      }
      try {
        if (!other.get().await(end - System.nanoTime(), TimeUnit.NANOSECONDS)) {
          return () -> {};
        }
      } catch (InterruptedException e) {
        throw QueueException.interrupted(e);
      }
    }
  }
}
