package io.mailraft.delivery.schedule.claim;

import io.mailraft.delivery.route.Route;
import io.mailraft.runtime.memory.HeapShare;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Memory for the limited domains of all zones. Their claims are outside the zones' windows, and
 * each leader of a shard gets all of them in one frame. Thread-safe.
 */
public final class LimitedDomainMemory {

  /** Estimate for a claim with its envelope, a site, and the limit in each shard. */
  private static final int DOMAIN_BYTES = 4096;

  /** Number of copies of the domain's name and of the names of its hosts. */
  private static final int COPIES = 4;

  /** The maximum of the share keeps the list of limits and claims below the size of a frame. */
  private final long bytesMax = HeapShare.LIMITED_DOMAINS.limit();

  private final Map<DomainClaims, Integer> reserved = new HashMap<>();
  private long bytes;

  /**
   * Reserves the memory of a domain, and returns whether there was room.
   *
   * @param large whether the domain's site has many domains; such sites share half of the memory
   */
  public synchronized boolean reserve(DomainClaims domain, boolean large) {
    int hostChars =
        domain.destination().route().map(Route.ToSite::key).map(String::length).orElse(0);
    int needed = DOMAIN_BYTES + COPIES * (domain.domain().length() + hostChars);
    if (bytes + needed > (large ? bytesMax / 2 : bytesMax)) {
      HeapShare.LIMITED_DOMAINS.countRefusal();
      return false;
    }
    bytes += needed;
    HeapShare.LIMITED_DOMAINS.add(needed);
    reserved.put(domain, needed);
    return true;
  }

  /** Releases the memory of a domain. */
  public synchronized void release(DomainClaims domain) {
    int released = Objects.requireNonNull(reserved.remove(domain));
    bytes -= released;
    HeapShare.LIMITED_DOMAINS.release(released);
  }
}
