package io.mailraft.delivery.schedule;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Expiry;
import io.mailraft.config.receiver.ReceiverAction;
import io.mailraft.config.receiver.ReceiverActions;
import io.mailraft.config.value.SitePattern;
import io.mailraft.delivery.cache.HeapCaches;
import io.mailraft.delivery.route.Source;
import io.mailraft.runtime.memory.HeapShare;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Cache of the health of sources at sites. Entries outlive the last connection. They are lost when
 * the process ends or the cache is full; the next reply of the site then restores them.
 */
public final class SourceHealthCache {

  private static final int ENTRY_BYTES = 700;

  /** Longer than the longest pause, so that the next failure counts as a repeated one. */
  private static final Duration KEPT = Duration.ofMinutes(30);

  private List<ReceiverAction> pauses = List.of();

  private record Key(String source, String site) implements Comparable<Key> {
    /** Keeps hash tables fast if a sender chooses names with the same hash. */
    @Override
    public int compareTo(Key other) {
      int order = site.compareTo(other.site);
      return order != 0 ? order : source.compareTo(other.source);
    }
  }

  private final Cache<Key, SourceHealth> all =
      HeapCaches.observe(
          HeapShare.SITE_CACHE,
          HeapCaches.builder(HeapShare.SITE_CACHE)
              .weigher(SourceHealthCache::heapBytes)
              .expireAfter(Expiry.<Key, SourceHealth>accessing((key, health) -> kept(health)))
              .build());

  /** Returns the health of a source at a site. */
  SourceHealth of(Source source, String site) {
    return all.get(new Key(source.inPool() ? source.text() : "", site), key -> new SourceHealth());
  }

  /** Stores a changed health. */
  void keep(Source source, String site, SourceHealth health) {
    all.put(new Key(source.inPool() ? source.text() : "", site), health);
  }

  /**
   * Lets sources be used again whose pause was an automatic action that has ended.
   *
   * @param current the actions that are in force now
   */
  public synchronized void follow(ReceiverActions current) {
    List<ReceiverAction> before = pauses;
    pauses = current.pauses();
    Set<String> keys = pauses.stream().map(ReceiverAction::key).collect(Collectors.toSet());
    for (ReceiverAction pause : before) {
      if (keys.contains(pause.key())) {
        continue;
      }
      String site = SitePattern.withoutPort(pause.site());
      String suffix = Site.suffix(pause.domain());
      all.asMap()
          .forEach((key, health) -> {
            if ((key.source().isEmpty() || key.source().equals(pause.source()))
                && key.site().endsWith(suffix)) {
              health.endBlocklisting(host -> SitePattern.matches(site, host));
            }
          });
    }
  }

  /** Ends all pauses except those for blocklistings. */
  public void endPauses() {
    all.asMap().values().forEach(health -> health.probeNow(System.nanoTime()));
  }

  private static int heapBytes(Key key, SourceHealth health) {
    return ENTRY_BYTES
        + key.site().length()
        + health.last().map(pause -> pause.reply().heapBytes()).orElse(0);
  }

  private static Duration kept(SourceHealth health) {
    long now = System.nanoTime();
    return health.activePause(now).map(off -> KEPT.plusNanos(off.untilNanos() - now)).orElse(KEPT);
  }
}
