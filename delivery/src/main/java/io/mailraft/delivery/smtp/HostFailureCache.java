package io.mailraft.delivery.smtp;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.mailraft.delivery.route.Source;
import io.mailraft.runtime.limit.LogThrottle;
import java.net.InetSocketAddress;
import java.time.Duration;

/**
 * Cache of hosts that failed for a source. For one minute, the other hosts of a site are tried
 * first. Thread-safe.
 *
 * <p>A failure in a transaction can be caused by its envelope or content, and anybody can give the
 * host another name. So it concerns one site.
 */
public final class HostFailureCache {
  private static final Duration REMEMBERED = Duration.ofSeconds(60);

  private static final int SLOW_HOSTS_MAX = 10_000;
  private static final String ALL_SITES = "";

  private record Key(String source, InetSocketAddress host, String site)
      implements Comparable<Key> {
    /** Keeps hash tables fast if a sender chooses names with the same hash. */
    @Override
    public int compareTo(Key other) {
      return site.compareTo(other.site);
    }
  }

  private final Cache<Key, Boolean> slow =
      Caffeine.newBuilder().maximumSize(SLOW_HOSTS_MAX).expireAfterWrite(REMEMBERED).build();

  private final LogThrottle noSocket = new LogThrottle(REMEMBERED);

  /** Records a failure before the first transaction. */
  void mark(Source source, InetSocketAddress host) {
    markSlow(source, host, ALL_SITES);
  }

  /** Records a failure that concerns one site. */
  void markSlow(Source source, InetSocketAddress host, String site) {
    slow.put(new Key(source.text(), host, site), true);
  }

  boolean isSlow(Source source, InetSocketAddress host, String site) {
    return slow.getIfPresent(new Key(source.text(), host, site)) != null
        || slow.getIfPresent(new Key(source.text(), host, ALL_SITES)) != null;
  }

  void clear(Source source, InetSocketAddress host) {
    slow.invalidate(new Key(source.text(), host, ALL_SITES));
  }

  /** Forgets all failed hosts. */
  public void clear() {
    slow.invalidateAll();
  }

  /** Returns whether to log that this node cannot open sockets: at most once a minute. */
  boolean shouldLogNoSocket() {
    return noSocket.admit();
  }
}
