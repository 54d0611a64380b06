package io.mailraft.delivery.schedule;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Schedule of the next review of each site of a zone: a heap and a single timer for any number of
 * sites. Guarded by the zone's lock.
 */
final class SiteReviewTimer {
  /** Maximum number of sites that are reviewed while the lock is held once. */
  static final int SITES_PER_RUN_MAX = 256;

  private record Item(long atNanos, Site site) {}

  private record Timer(long atNanos, Future<?> future) {}

  private final ScheduledExecutorService executor;
  private final Runnable due;
  private final PriorityQueue<Item> items =
      new PriorityQueue<>((a, b) -> Long.signum(a.atNanos() - b.atNanos()));
  private Optional<Timer> timer = Optional.empty();
  private boolean closed;

  /**
   * @param due called when a review is due; must take the zone's lock and call {@link #take}
   */
  SiteReviewTimer(ScheduledExecutorService executor, Runnable due) {
    this.executor = executor;
    this.due = due;
  }

  /** Schedules a review at a time of the monotonic clock, unless an earlier one is scheduled. */
  void at(Site site, long atNanos) {
    if (closed || (site.reviewNanos.isPresent() && site.reviewNanos.get() - atNanos <= 0)) {
      return;
    }
    site.reviewNanos = Optional.of(atNanos);
    items.add(new Item(atNanos, site));
    arm();
  }

  private void arm() {
    Item first = items.peek();
    if (first == null || (timer.isPresent() && timer.get().atNanos() - first.atNanos() <= 0)) {
      return;
    }
    disarm();
    long nanos = Math.max(0, first.atNanos() - System.nanoTime());
    timer =
        Optional.of(
            new Timer(first.atNanos(), executor.schedule(due, nanos, TimeUnit.NANOSECONDS)));
  }

  private void disarm() {
    timer.ifPresent(last -> last.future().cancel(false));
    timer = Optional.empty();
  }

  /**
   * Returns the sites that are due, at most {@link #SITES_PER_RUN_MAX}. The timer fires again at
   * once for the others.
   */
  List<Site> take(long nowNanos) {
    disarm();
    List<Site> sites = new ArrayList<>();
    while (sites.size() < SITES_PER_RUN_MAX
        && !items.isEmpty()
        && nowNanos - items.element().atNanos() >= 0) {
      Item item = items.remove();
      // An item is outdated if the site has been rescheduled since.
      if (item.site().reviewNanos.filter(at -> at == item.atNanos()).isPresent()) {
        item.site().reviewNanos = Optional.empty();
        sites.add(item.site());
      }
    }
    if (!closed) {
      arm();
    }
    return sites;
  }

  /** Cancels all reviews. */
  void close() {
    closed = true;
    items.clear();
    disarm();
  }
}
