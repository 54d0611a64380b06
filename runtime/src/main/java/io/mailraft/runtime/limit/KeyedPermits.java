package io.mailraft.runtime.limit;

import io.mailraft.runtime.memory.HeapShare;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;

/**
 * Limit of concurrent use, in total and for each key. A key is usually a client. Thread-safe.
 *
 * <p>Callers can hold their own locks. Under the lock of this class, only a displacement calls
 * other code, which must not block.
 */
public final class KeyedPermits {
  /** A key with this number of permits displaces no others. */
  private static final int FEW = 8;

  private final int max;
  private final Optional<HeapShare> share;
  private final long bytesEach;
  private final Map<String, SequencedSet<Permit>> byKey = new HashMap<>();

  /** Includes displaced permits until they are released. */
  private int used;

  /** Permit of one key. */
  public final class Permit {
    private final String key;
    private final Runnable displace;

    private Permit(String key, Runnable displace) {
      this.key = key;
      this.displace = displace;
    }

    /** Returns the permit. Must be called once, also after it was displaced. */
    public void release() {
      synchronized (KeyedPermits.this) {
        used--;
        share.ifPresent(heap -> heap.release(bytesEach));
        forget(this);
      }
    }
  }

  /** Creates the given number of permits for all keys together. */
  public KeyedPermits(int max) {
    this.max = max;
    this.share = Optional.empty();
    this.bytesEach = 0;
  }

  /** Creates permits of which each reserves memory in a share of clients. */
  public KeyedPermits(int max, HeapShare share, long bytesEach) {
    this.max = max;
    this.share = Optional.of(share);
    this.bytesEach = bytesEach;
  }

  /** Acquires a permit. A key gets as many as are left free, so a few keys cannot use all. */
  public synchronized Optional<Permit> acquire(String key) {
    return acquire(key, fairMax());
  }

  /** Acquires a permit, unless none is free or the key has {@code keyMax} permits. */
  public synchronized Optional<Permit> acquire(String key, int keyMax) {
    return admits(key, keyMax) ? Optional.of(add(key, () -> {})) : Optional.empty();
  }

  /**
   * Like {@link #acquire(String)}, for permits that clients can keep for a long time. If none is
   * free, a key with few permits gets the oldest one of the key that has the most.
   *
   * @param displace ends the use of the new permit; must not block
   */
  public synchronized Optional<Permit> acquireOrDisplace(String key, Runnable displace) {
    return admits(key, fairMax()) || displaceFor(held(key))
        ? Optional.of(add(key, displace))
        : Optional.empty();
  }

  /** Returns whether {@link #acquire(String)} refuses a key although permits are free. */
  public synchronized boolean hasFairShare(String key) {
    return used < max && held(key) >= fairMax();
  }

  private boolean admits(String key, int keyMax) {
    boolean fits = used < max && held(key) < keyMax;
    if (fits && used < FEW) {
      // The first permits ignore the limit of all clients, so that health checks still pass.
      share.ifPresent(heap -> heap.add(bytesEach));
      return true;
    }
    return share.map(heap -> heap.admits(fits && heap.tryReserve(bytesEach))).orElse(fits);
  }

  private int fairMax() {
    return Math.max(1, max - used - 1);
  }

  private int held(String key) {
    return byKey.containsKey(key) ? byKey.get(key).size() : 0;
  }

  private Permit add(String key, Runnable displace) {
    Permit permit = new Permit(key, displace);
    byKey.computeIfAbsent(key, _ -> new LinkedHashSet<>()).add(permit);
    used++;
    return permit;
  }

  private boolean displaceFor(int own) {
    if (own >= FEW || used > max + max / FEW) {
      return false;
    }
    Optional<Permit> oldest =
        byKey.values().stream()
            .max(Comparator.comparingInt(SequencedSet::size))
            .filter(permits -> permits.size() > own + 1)
            .map(SequencedSet::getFirst);
    oldest.flatMap(_ -> share).ifPresent(heap -> heap.add(bytesEach));
    oldest.ifPresent(this::forget);
    oldest.ifPresent(permit -> permit.displace.run());
    return oldest.isPresent();
  }

  private void forget(Permit permit) {
    SequencedSet<Permit> permits = byKey.get(permit.key);
    if (permits != null && permits.remove(permit) && permits.isEmpty()) {
      byKey.remove(permit.key);
    }
  }
}
