package io.mailraft.delivery.schedule.limit;

import io.mailraft.config.receiver.Throttle;
import io.mailraft.config.value.Rate;
import io.mailraft.delivery.ZoneAssignment;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Limits on the mail to one site from one source: the counters from which sends take permits, and
 * the limits under which connections are counted. Immutable.
 *
 * @param counters names of the counters with a rate, the zone's first
 * @param caps connection limits
 * @param perSecond maximum sends per second by the site's own throttles, without the zone's rate;
 *     infinite if there is none
 * @param spacingNanos longest time between two sends by any of the rates; 0 if there is none
 */
public record SiteLimits(
    List<String> counters, List<ConnectionCap> caps, double perSecond, double spacingNanos) {

  /** No limits. */
  public static final SiteLimits FREE =
      new SiteLimits(List.of(), List.of(), Double.POSITIVE_INFINITY, 0);

  /**
   * A connection limit.
   *
   * @param counter name of the limit
   * @param limit this node's share of the limit; can be 0
   */
  public record ConnectionCap(String counter, int limit) {
    /** Returns whether neither the operator nor a profile has set this limit. */
    public boolean isDefault() {
      return counter.startsWith(Throttle.RECEIVER);
    }

    /** Returns the connections without a backlog: by default 5 of 20, as in Postfix. */
    int initial() {
      return isDefault() ? Math.max(1, (limit + 1) / 4) : limit;
    }
  }

  public SiteLimits {
    counters = List.copyOf(counters);
    caps = List.copyOf(caps);
  }

  /**
   * Returns the limits of an assignment.
   *
   * @param binding throttles that apply to the site
   * @param site name of the site
   * @param source name of the source, as in {@link io.mailraft.delivery.route.Source#text}
   * @param warmUp counter of the source's warm-up at the site; empty if there is none
   */
  public static SiteLimits of(
      ZoneAssignment plan,
      List<Throttle> binding,
      String site,
      String source,
      Optional<String> warmUp) {
    Optional<Rate> zoneRate = plan.config().rate();
    String zone = plan.config().name();
    List<String> counters = new ArrayList<>(3);
    List<ConnectionCap> caps = new ArrayList<>(2);
    double perSecond = Double.POSITIVE_INFINITY;
    double spacingNanos = 0;
    if (zoneRate.isPresent()) {
      counters.add(Throttle.zoneCounter(zone));
      spacingNanos = zoneRate.get().spacingNanos();
    }
    plan.config().dailyLimit().ifPresent(_ -> counters.add(Throttle.DAILY + zone));
    warmUp.ifPresent(counters::add);
    for (Throttle throttle : binding) {
      String counter = throttle.counter(zone, site, source);
      if (throttle.rate().isPresent()) {
        counters.add(counter);
        double spacing = throttle.rate().get().spacingNanos();
        spacingNanos = Math.max(spacingNanos, spacing);
        perSecond = Math.min(perSecond, 1e9 / spacing);
      }
      if (throttle.connections().isPresent()) {
        int limit = plan.shares().of(counter, throttle.connections().getAsInt());
        caps.add(new ConnectionCap(counter, limit));
      }
    }
    if (hasDefaultLimit(plan, binding)) {
      caps.add(defaultLimit(plan, site));
    }
    return new SiteLimits(counters, caps, perSecond, spacingNanos);
  }

  /** Returns whether {@link #defaultLimit} applies. A fixed next hop has the limit of its zone. */
  public static boolean hasDefaultLimit(ZoneAssignment plan, List<Throttle> binding) {
    return plan.config().host().isEmpty()
        && binding.stream().allMatch(throttle -> throttle.connections().isEmpty());
  }

  /**
   * Returns the default limit of a site or an address. Zones without a pool share it, because they
   * have the same sources.
   */
  public static ConnectionCap defaultLimit(ZoneAssignment plan, String receiver) {
    String counter =
        Throttle.RECEIVER
            + receiver
            + (plan.config().pool().sources().isEmpty() ? "" : " zone=" + plan.config().name());
    return new ConnectionCap(
        counter, Math.max(1, plan.shares().of(counter, Throttle.RECEIVER_CONNECTIONS)));
  }

  /** Returns the counter of the source's warm-up; empty if there is none. */
  public Optional<String> warmUp() {
    for (String counter : counters) {
      if (counter.startsWith(Throttle.WARM_UP)) {
        return Optional.of(counter);
      }
    }
    return Optional.empty();
  }

  /** Returns whether this node has no share of one of the connection limits. */
  public boolean hasNoShare() {
    for (ConnectionCap cap : caps) {
      if (cap.limit() <= 0) {
        return true;
      }
    }
    return false;
  }
}
