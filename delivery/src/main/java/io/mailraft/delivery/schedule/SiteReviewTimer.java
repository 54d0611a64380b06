package io.mailraft.delivery.schedule;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.function.Consumer;

/**
 * Schedule of the next review of each site of a zone: a heap and a single timer for any number of
 * sites. Guarded by the zone's lock.
 */
final class SiteReviewTimer {
  /** Maximum number of sites that are reviewed in one event. The next one follows at once. */
  private static final int SITES_PER_RUN_MAX = 256;

  private record Item(long atNanos, Site site) {}

  private final ZoneEvents events;
  private final Consumer<List<Site>> reviewer;
  private final PriorityQueue<Item> items =
      new PriorityQueue<>((a, b) -> Long.signum(a.atNanos() - b.atNanos()));

  /** Time of the next review of each site. Items with another time are outdated. */
  private final Map<Site, Long> dueNanos = new HashMap<>();

  /** Time for which the timer runs. Timers with another time are outdated. */
  private Optional<Long> timerNanos = Optional.empty();

  SiteReviewTimer(ZoneEvents events, Consumer<List<Site>> reviewer) {
    this.events = events;
    this.reviewer = reviewer;
  }

  /** Schedules a review at a time of the monotonic clock, unless an earlier one is scheduled. */
  void at(Site site, long atNanos) {
    Long due = dueNanos.get(site);
    if (due == null || due - atNanos > 0) {
      dueNanos.put(site, atNanos);
      items.add(new Item(atNanos, site));
      arm();
    }
  }

  private void arm() {
    Item first = items.peek();
    if (first != null && timerNanos.filter(at -> at - first.atNanos() <= 0).isEmpty()) {
      long atNanos = first.atNanos();
      timerNanos = Optional.of(atNanos);
      events.after(atNanos - events.now(), () -> onTimer(atNanos));
    }
  }

  private void onTimer(long atNanos) {
    if (!timerNanos.equals(Optional.of(atNanos))) {
      return;
    }
    timerNanos = Optional.empty();
    List<Site> sites = new ArrayList<>();
    while (sites.size() < SITES_PER_RUN_MAX
        && !items.isEmpty()
        && events.now() - items.element().atNanos() >= 0) {
      Item item = items.remove();
      if (dueNanos.remove(item.site(), item.atNanos())) {
        sites.add(item.site());
      }
    }
    arm();
    reviewer.accept(sites);
  }
}
