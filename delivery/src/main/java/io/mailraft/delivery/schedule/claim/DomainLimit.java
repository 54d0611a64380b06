package io.mailraft.delivery.schedule.claim;

import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Limit on the claims of one domain, as the leaders know it. Guarded by the zone's lock. */
public final class DomainLimit {
  /** Time after which a cause for a limit, or for its size, counts as gone. */
  public static final long CALM_NANOS = TimeUnit.SECONDS.toNanos(4);

  private static final long RELAPSE_NANOS = TimeUnit.MINUTES.toNanos(2);

  private Optional<Integer> claims = Optional.empty();

  /** Whether the limit was reported as that of a rate of the whole cluster. */
  private boolean sharedRate;

  private long sinceNanos;
  private int relapses;

  /** Start of the time in which the limit could have been slightly lower; empty if it could not. */
  private Optional<Long> lowerNanos = Optional.empty();

  /** Time at which the limit was last removed; empty if the domain was never limited. */
  private Optional<Long> removedNanos = Optional.empty();

  /** Time of the last review at which the zone held claims of the domain. */
  private long heldNanos;

  DomainLimit(long nowNanos) {
    heldNanos = nowNanos;
  }

  /** Returns the limit; empty if there is none. */
  public Optional<Integer> claims() {
    return claims;
  }

  public boolean isSet() {
    return claims.isPresent();
  }

  public boolean isZero() {
    return claims.orElse(1) == 0;
  }

  /** Returns the time at which the domain was limited. */
  public long sinceNanos() {
    return sinceNanos;
  }

  /** Returns how often in a row the domain was limited again soon after its limit was removed. */
  public int relapses() {
    return relapses;
  }

  /**
   * Sets the limit, and returns whether it has changed. Small changes are ignored, except for a
   * reduction that has lasted for {@link #CALM_NANOS}.
   */
  public boolean set(int fresh, boolean isSharedRate, long nowNanos) {
    if (claims.isEmpty()) {
      sinceNanos = nowNanos;
      relapses =
          removedNanos.filter(at -> nowNanos - at < RELAPSE_NANOS).isPresent() ? relapses + 1 : 0;
    } else {
      int before = claims.get();
      lowerNanos = fresh < before ? Optional.of(lowerNanos.orElse(nowNanos)) : Optional.empty();
      boolean isSmall =
          before > 0
              && fresh > 0
              && Math.abs(before - fresh) <= Math.max(1, Math.max(before, fresh) / 4);
      if (isSharedRate == sharedRate
          && (before == fresh
              || (isSmall && nowNanos - lowerNanos.orElse(nowNanos) < CALM_NANOS))) {
        return false;
      }
    }
    lowerNanos = Optional.empty();
    claims = Optional.of(fresh);
    sharedRate = isSharedRate;
    return true;
  }

  public void remove(long nowNanos) {
    claims = Optional.empty();
    removedNanos = Optional.of(nowNanos);
  }

  /** Called when a review finds claims of the domain. */
  public void onHeld(long nowNanos) {
    heldNanos = nowNanos;
  }

  /** Returns whether no claims arrive although the limit allows them, so the queue is empty. */
  public boolean isUnused(long nowNanos) {
    return !isZero() && nowNanos - heldNanos >= CALM_NANOS;
  }
}
