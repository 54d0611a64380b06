package io.mailraft.delivery.cache;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.RemovalCause;
import io.mailraft.runtime.memory.HeapShare;

/** Caches that each have a share of the heap. The weight of an entry is its size in bytes. */
public final class HeapCaches {
  private HeapCaches() {}

  /** Returns a builder with the limit of the share. Evictions count as its refusals. */
  public static Caffeine<Object, Object> builder(HeapShare share) {
    return Caffeine.newBuilder()
        .maximumWeight(share.limit())
        .evictionListener((_, _, cause) -> share.admits(cause != RemovalCause.SIZE));
  }

  /** Counts the entries of a cache as the use of the share, and returns the cache. */
  public static <K, V> Cache<K, V> observe(HeapShare share, Cache<K, V> cache) {
    share.observe(cache, all -> all.policy().eviction().orElseThrow().weightedSize().orElseThrow());
    return cache;
  }
}
