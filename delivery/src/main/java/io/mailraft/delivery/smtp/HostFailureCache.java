package io.mailraft.delivery.smtp;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.mailraft.delivery.SmtpReply;
import io.mailraft.delivery.route.Source;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;

/**
 * Cache of hosts that failed for a source. For one minute no connection is opened from that source
 * to that host, and the cached reply counts as the reply of the host. Thread-safe.
 */
public final class HostFailureCache {
  private static final Duration REMEMBERED = Duration.ofSeconds(60);

  /** Limit of the cache by its approximate heap use; about 10,000 usual hosts. */
  private static final int CACHE_BYTES_MAX = 4 << 20;

  private static final int HOST_BYTES = 250;

  private record Pair(String source, InetSocketAddress host) {}

  private final Cache<Pair, SmtpReply> dead =
      Caffeine.newBuilder()
          .maximumWeight(CACHE_BYTES_MAX)
          .weigher((Pair pair, SmtpReply reply) -> HOST_BYTES + reply.heapBytes())
          .expireAfterWrite(REMEMBERED)
          .build();

  private Optional<Long> loggedNanos = Optional.empty();

  Optional<SmtpReply> of(Source source, InetSocketAddress host) {
    return Optional.ofNullable(dead.getIfPresent(new Pair(source.text(), host)));
  }

  public void mark(Source source, InetSocketAddress host, SmtpReply reply) {
    dead.put(new Pair(source.text(), host), reply);
  }

  void clear(Source source, InetSocketAddress host) {
    dead.invalidate(new Pair(source.text(), host));
  }

  /** Returns whether to log that this node cannot open sockets: at most once a minute. */
  synchronized boolean shouldLogNoSocket() {
    long now = System.nanoTime();
    if (loggedNanos.isPresent() && now - loggedNanos.get() < REMEMBERED.toNanos()) {
      return false;
    }
    loggedNanos = Optional.of(now);
    return true;
  }
}
