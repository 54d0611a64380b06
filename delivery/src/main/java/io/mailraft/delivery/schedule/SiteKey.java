package io.mailraft.delivery.schedule;

import io.mailraft.config.receiver.ReceiverPolicy;
import io.mailraft.config.receiver.ReceiverSettings;
import io.mailraft.config.receiver.Throttle;
import io.mailraft.delivery.route.Route;
import io.mailraft.delivery.smtp.RefusingHost;
import io.mailraft.runtime.flow.Sender;
import java.util.List;
import java.util.Optional;

/**
 * Identity of a site in a zone: its route and the settings that apply to it. Domains with the same
 * hosts belong to one site if the same throttles and settings apply to them.
 *
 * @param route key of the route
 * @param binding entry and scope of each throttle
 * @param settings settings of the cluster document for the receiver
 * @param refusedBy host that is not used, for recipients that this host refused
 * @param sender the only sender of the site's mail, because of an automatic action for it
 * @param domain the only recipient domain of the site, because of an automatic action for it
 */
record SiteKey(
    String route,
    List<BoundTo> binding,
    ReceiverSettings settings,
    Optional<RefusingHost> refusedBy,
    Optional<Sender> sender,
    Optional<String> domain)
    implements Comparable<SiteKey> {
  /** Keeps hash tables fast if a sender chooses names with the same hash. */
  @Override
  public int compareTo(SiteKey other) {
    return route.compareTo(other.route);
  }

  /** A throttle without its limits, which can change while the site stays. */
  record BoundTo(String entry, Throttle.Scope per) {}

  static SiteKey of(
      Route.ToSite route,
      ReceiverPolicy policy,
      Optional<RefusingHost> refusedBy,
      Optional<Sender> sender) {
    List<Throttle> binding = policy.limits();
    return new SiteKey(
        route.key(),
        binding.isEmpty()
            ? List.of()
            : binding.stream().map(one -> new BoundTo(one.entry(), one.per())).toList(),
        policy.settings(),
        refusedBy,
        sender,
        policy.domain());
  }
}
