package io.mailraft.delivery.schedule;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Expiry;
import io.mailraft.config.receiver.ReceiverAction;
import io.mailraft.config.receiver.ReceiverActions;
import io.mailraft.config.value.SitePattern;
import io.mailraft.delivery.Timers;
import io.mailraft.delivery.cache.HeapCaches;
import io.mailraft.delivery.route.Source;
import io.mailraft.runtime.memory.HeapShare;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/**
 * Cache of the health of sources at sites. Entries outlive the last connection. They are lost when
 * the process ends or the cache is full; the next reply of the site then restores them.
 */
public final class SourceHealthCache {

  private static final int ENTRY_BYTES = 700;

  /** Longer than the longest pause, so that the next failure counts as a repeated one. */
  private static final Duration KEPT = Duration.ofMinutes(30);

  /** Estimate for a {@link SiteSource} without claims and connections. */
  private static final int STATE_BYTES = 1200;

  /** Source of the entry that has the last working source of a site as its local address. */
  private static final String ANY_SOURCE = "*";

  private final Timers timers;
  private final Cache<Key, SourceHealth> all;
  private final AtomicLong states = new AtomicLong();
  private List<ReceiverAction> pauses = List.of();

  private record Key(String source, String site) implements Comparable<Key> {
    /** Keeps hash tables fast if a sender chooses names with the same hash. */
    @Override
    public int compareTo(Key other) {
      int order = site.compareTo(other.site);
      return order != 0 ? order : source.compareTo(other.source);
    }
  }

  public SourceHealthCache(Timers timers) {
    this.timers = timers;
    this.all =
        HeapCaches.observe(
            HeapShare.SITE_CACHE,
            HeapCaches.builder(HeapShare.SITE_CACHE)
                .ticker(timers::nanoTime)
                .weigher(SourceHealthCache::heapBytes)
                .expireAfter(Expiry.<Key, SourceHealth>accessing((_, health) -> kept(health)))
                .build());
    HeapShare.SOURCE_STATES.observe(states, count -> count.get() * STATE_BYTES);
  }

  /** Counts states of sources that the sites of all zones have created or removed. */
  void countStates(int change) {
    states.addAndGet(change);
  }

  /** Returns whether sites may keep states that they can do without. */
  boolean hasRoomForStates() {
    return states.get() * STATE_BYTES < HeapShare.SOURCE_STATES.limit();
  }

  /** Called when a source of a pool has completed a transaction with a site. */
  void onWorking(Source source, String site) {
    all.get(new Key(ANY_SOURCE, site), _ -> new SourceHealth()).onOpened(source.text());
  }

  /** Returns the source of the last call of {@link #onWorking}. */
  Optional<String> lastWorking(String site) {
    return Optional.ofNullable(all.getIfPresent(new Key(ANY_SOURCE, site)))
        .map(SourceHealth::localAddress);
  }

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
    all.asMap().values().forEach(health -> health.probeNow(timers.nanoTime()));
  }

  private static int heapBytes(Key key, SourceHealth health) {
    return ENTRY_BYTES
        + key.site().length()
        + health.last().map(pause -> pause.reply().heapBytes()).orElse(0);
  }

  private Duration kept(SourceHealth health) {
    long now = timers.nanoTime();
    return health.activePause(now).map(off -> KEPT.plusNanos(off.untilNanos() - now)).orElse(KEPT);
  }
}
