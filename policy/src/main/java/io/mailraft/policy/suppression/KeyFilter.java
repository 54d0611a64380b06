package io.mailraft.policy.suppression;

import com.google.common.hash.BloomFilter;
import com.google.common.hash.Funnels;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.mailraft.queue.control.KeyValueTable;
import io.mailraft.runtime.memory.HeapShare;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Filter of the keys of the suppression list, so that mail to other recipients needs no read from
 * disk. Uses two to three bytes for each entry.
 *
 * <p>The filter is built in the background when it is first used. It is built again after as many
 * changes as it has capacity, because removed keys stay in it.
 */
final class KeyFilter implements KeyValueTable.Listener {
  private static final Logger LOG = LoggerFactory.getLogger(KeyFilter.class);
  private static final int CAPACITY_MIN = 1 << 16;
  private static final double FALSE_POSITIVES = 0.01;

  /** A key needs ten bits. With more keys, more mail needs a read from disk. */
  private static final long CAPACITY_MAX = HeapShare.SUPPRESSION_FILTER.limit() * 8 / 10;

  private final Function<String, List<String>> pages;
  private final AtomicBoolean building = new AtomicBoolean();

  /** Empty if the list must be read instead. */
  private volatile Optional<BloomFilter<String>> current = Optional.empty();

  private volatile boolean outdated = true;

  /** Whether the list has no entries. */
  private volatile boolean empty;

  /** Filter that is being built. Changes go to both filters. */
  @GuardedBy("this")
  private Optional<BloomFilter<String>> next = Optional.empty();

  /** Number of changes until the filter is built again. */
  @GuardedBy("this")
  private long changesLeft;

  @GuardedBy("this")
  private long replacements;

  /**
   * @param pages returns keys after a given key, in their order; none after the last one
   */
  KeyFilter(Function<String, List<String>> pages) {
    this.pages = pages;
  }

  /** Returns true if the list is known to have no entries. */
  boolean isEmpty() {
    return empty;
  }

  /** Returns false if the list has no entry with this key. */
  boolean mayContain(String key) {
    if (outdated && building.compareAndSet(false, true)) {
      Thread.ofVirtual().name("suppression-filter").start(this::build);
    }
    Optional<BloomFilter<String>> filter = current;
    return filter.isEmpty() || filter.get().mightContain(key);
  }

  @Override
  public synchronized void onChange(List<String> keys) {
    current.ifPresent(filter -> keys.forEach(filter::put));
    next.ifPresent(filter -> keys.forEach(filter::put));
    changesLeft -= keys.size();
    empty = false;
    outdated |= changesLeft < 0;
  }

  @Override
  public synchronized void onReplaced() {
    current = Optional.empty();
    outdated = true;
    empty = false;
    replacements++;
  }

  private void build() {
    try {
      long[] count = {0};
      forEachPage(page -> count[0] += page.size());
      long capacity = Math.max(2 * count[0], CAPACITY_MIN);
      BloomFilter<String> filter =
          BloomFilter.create(
              Funnels.unencodedCharsFunnel(), Math.min(capacity, CAPACITY_MAX), FALSE_POSITIVES);
      HeapShare.SUPPRESSION_FILTER.admits(capacity <= CAPACITY_MAX);
      HeapShare.SUPPRESSION_FILTER.observe(filter, _ -> Math.min(capacity, CAPACITY_MAX) * 10 / 8);
      long before;
      synchronized (this) {
        next = Optional.of(filter);
        changesLeft = capacity - count[0];
        before = replacements;
      }
      // Entries can have been added after the first count, and before changes reached the filter.
      long[] added = {0};
      forEachPage(page -> {
        page.forEach(filter::put);
        added[0] += page.size();
      });
      synchronized (this) {
        next = Optional.empty();
        if (before == replacements) { // Otherwise, the pages can be of two databases.
          current = Optional.of(filter);
          outdated = changesLeft < 0;
          empty = added[0] == 0 && changesLeft == capacity - count[0];
        }
      }
    } catch (RuntimeException e) {
      LOG.debug("suppression filter not built, retrying at the next delivery", e);
    } finally {
      building.set(false);
    }
  }

  private void forEachPage(Consumer<List<String>> visitor) {
    List<String> page = pages.apply("");
    while (!page.isEmpty()) {
      visitor.accept(page);
      page = pages.apply(page.getLast());
    }
  }
}
