package io.mailraft.node.extract;

import com.google.common.base.Suppliers;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.config.receiver.ReceiverTable;
import io.mailraft.config.receiver.Throttle;
import io.mailraft.config.value.TlsLevel;
import io.mailraft.config.zone.PoolSource;
import io.mailraft.config.zone.ReceiverResolver;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.dns.DnsResolver;
import io.mailraft.delivery.route.MxResolver;
import io.mailraft.delivery.route.Route;
import io.mailraft.delivery.tls.DomainCertificates;
import io.mailraft.node.adapter.SuspensionAdapter;
import io.mailraft.node.extract.Obstacle.Kind;
import io.mailraft.queue.control.SuspendedTargets;
import io.mailraft.queue.control.Suspension;
import io.mailraft.queue.control.SuspensionTarget;
import io.mailraft.router.Router;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Check of the way of a delivery: suspensions, and demands of its zone and receiver that another
 * relay does not know. Looks up MX hosts only if a suspension or a TLS setting names some.
 */
final class RouteCheck {
  /** Failed lookups in a row after which the machine counts as offline. Each takes seconds. */
  private static final int FAILURES_MAX = 10;

  private final MailraftConfig config;
  private final ClusterDocumentSettings document;
  private final SuspendedTargets targets;
  private final boolean hasSuspendedReceivers;
  private final Supplier<MxResolver> resolver;
  private final Map<String, ReceiverResolver> receivers = new HashMap<>();
  private final Map<List<String>, List<Obstacle>> byZoneAndDomain = new HashMap<>();
  private int failures;

  RouteCheck(
      MailraftConfig config,
      ClusterDocumentSettings document,
      SuspendedTargets stored,
      long nowMillis) {
    this.config = config;
    this.document = document;
    this.targets = inForce(stored, nowMillis);
    this.hasSuspendedReceivers = !targets.active(SuspensionTarget.Kind.RECEIVER).isEmpty();
    this.resolver =
        Suppliers.memoize(() ->
            new MxResolver(
                new DnsResolver(config.dns(), Thread::startVirtualThread),
                _ -> CompletableFuture.completedFuture(Optional.empty()),
                new DomainCertificates()));
  }

  /** No leader has ended the suspensions whose time is over since the backup. */
  private static SuspendedTargets inForce(SuspendedTargets stored, long nowMillis) {
    Map<SuspensionTarget, Suspension> all = new HashMap<>(stored.all());
    all.values()
        .removeIf(suspension ->
            suspension.site().isEmpty()
                ? suspension.isOver(nowMillis)
                : stored
                    .find(SuspensionTarget.Kind.RECEIVER, suspension.site())
                    .filter(site -> !site.isOver(nowMillis))
                    .isEmpty());
    return new SuspendedTargets(all);
  }

  List<Obstacle> obstacles(Claim claim) {
    List<Obstacle> found = new ArrayList<>(0);
    SuspensionAdapter.target(targets, claim).flatMap(this::suspended).ifPresent(found::add);
    found.addAll(
        byZoneAndDomain.computeIfAbsent(
            List.of(claim.zone(), claim.domain()), _ -> obstacles(claim.zone(), claim.domain())));
    return found;
  }

  private Optional<Obstacle> suspended(SuspensionTarget target) {
    return targets
        .find(target.kind(), target.name())
        .map(found -> new Obstacle(Kind.SUSPENDED, target + " is suspended: " + found.reason()));
  }

  private List<Obstacle> obstacles(String name, String domain) {
    List<Obstacle> found = new ArrayList<>(0);
    suspended(new SuspensionTarget(SuspensionTarget.Kind.ZONE, name)).ifPresent(found::add);
    ZoneConfig zone = document.zones().get(name);
    if (zone == null) {
      if (!document.zones().isEmpty()) {
        found.add(new Obstacle(Kind.REMOVED, "zone " + name + " was removed"));
      }
      return found;
    }
    List<PoolSource> sources = zone.pool().sources();
    if (!sources.isEmpty()
        && sources.stream()
            .allMatch(
                source -> targets.find(SuspensionTarget.Kind.SOURCE, source.id()).isPresent())) {
      found.add(new Obstacle(Kind.SUSPENDED, "all sources of zone " + name + " are suspended"));
    }
    List<String> hosts = zone.hosts().isEmpty() ? mxHosts(zone, domain, found) : zone.hosts();
    targets
        .site(hosts)
        .flatMap(site -> suspended(new SuspensionTarget(SuspensionTarget.Kind.RECEIVER, site)))
        .ifPresent(found::add);
    if (zone.hosts().isEmpty()) {
      TlsLevel tls =
          receivers
              .computeIfAbsent(name, _ -> document.receivers(zone))
              .of(domain, hosts)
              .settings()
              .orElse(config.delivery().receivers())
              .get(ReceiverKey.TLS);
      if (tls == TlsLevel.REQUIRE || tls == TlsLevel.VERIFY) {
        found.add(
            new Obstacle(
                Kind.TLS_REQUIRED,
                domain
                    + " needs TLS"
                    + (tls == TlsLevel.VERIFY ? " with a verified certificate" : "")));
      }
    } else if (!isWayOfDefaultZone(zone)) {
      found.add(
          new Obstacle(
              Kind.NEXT_HOP,
              Kind.NEXT_HOP.directory() + "/" + name,
              "zone %s sends only to %s, port %d"
                  .formatted(name, String.join(", ", hosts), zone.port())));
    }
    return found;
  }

  /** The other relay takes the place of the default zone, also if that has a smarthost. */
  private boolean isWayOfDefaultZone(ZoneConfig zone) {
    ZoneConfig usual = document.zones().get(Router.DEFAULT_ZONE);
    return usual != null && usual.hosts().equals(zone.hosts()) && usual.port() == zone.port();
  }

  /** Returns the MX hosts if they matter, and adds an obstacle if they cannot be looked up. */
  private List<String> mxHosts(ZoneConfig zone, String domain, List<Obstacle> found) {
    if (!hasSuspendedReceivers
        && Stream.of(zone.receivers(), document.receivers()).noneMatch(RouteCheck::hasTlsByHost)) {
      return List.of();
    }
    if (failures < FAILURES_MAX) {
      Route route = resolver.get().find(zone, domain, false).join();
      if (!(route instanceof Route.Refused refused && refused.reply().code() < 500)) {
        failures = 0;
        // The other relay returns mail for a domain without hosts, as the cluster would.
        return route instanceof Route.ToSite site ? site.hostNames() : List.of();
      }
      failures++;
    }
    found.add(
        new Obstacle(
            Kind.UNCHECKED,
            "the MX hosts of %s cannot be looked up; they can be suspended, or need TLS"
                .formatted(domain)));
    return List.of();
  }

  private static boolean hasTlsByHost(ReceiverTable table) {
    return table.entries().keySet().stream()
        .filter(pattern -> pattern.startsWith(Throttle.MX))
        .flatMap(pattern -> table.rules(pattern).stream())
        .anyMatch(rules -> rules.settings().given(ReceiverKey.TLS).isPresent());
  }
}
