package io.mailraft.admin.domain.check;

import io.mailraft.admin.domain.dns.Addresses;
import io.mailraft.config.zone.PoolSource;
import io.mailraft.config.zone.RoutingHeaders;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.config.zone.ZoneRouting;
import io.mailraft.queue.control.ClusterState;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.router.Router;
import io.mailraft.router.RoutingInput;
import io.mailraft.router.RoutingRule;
import io.mailraft.router.ZoneDecision;
import io.mailraft.security.account.Account;
import io.mailraft.security.account.DomainOwners;
import io.mailraft.security.account.DomainOwners.Ownership;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Lookup of the sources that may carry mail of a domain: those of all zones that the routing rules
 * can select for it. Zones with a fixed host are left out, because receivers see that host instead.
 *
 * @param zones current zones by name
 * @param router current routing rules
 * @param cluster nodes with their addresses
 * @param defaultSources addresses that this node uses if {@code node.addresses} is not set
 * @param self name of this node
 * @param heloNames returns the name in EHLO of a node
 * @param accounts the accounts that have their own zone
 */
record SenderSources(
    Map<String, ZoneConfig> zones,
    Router router,
    ClusterState cluster,
    List<InetAddress> defaultSources,
    String self,
    UnaryOperator<String> heloNames,
    List<Account> accounts,
    DomainOwners owners) {
  /** Returns the sources, each pair of public address and HELO name once. */
  List<SenderSource> of(String domain) {
    return of(zonesOf(domain));
  }

  /** Like {@link #of(String)}, for some zones. */
  List<SenderSource> of(Collection<ZoneConfig> used) {
    List<SenderSource> sources = new ArrayList<>();
    Set<String> reserved = reserved();
    for (ZoneConfig zone : used) {
      if (zone.host().isPresent()) {
        continue;
      }
      if (zone.pool().sources().isEmpty()) {
        addOwn(zone, reserved, sources);
      }
      for (PoolSource source : zone.pool().sources()) {
        String helo = source.name().orElseGet(() -> heloOf(source.id()));
        for (InetAddress address : publicAddresses(source, reserved)) {
          sources.add(new SenderSource(entry(source.id()), address, helo, zone.name()));
        }
      }
    }
    Set<List<Object>> seen = new HashSet<>();
    return sources.stream()
        .filter(source -> seen.add(List.of(source.publicAddress(), source.helo())))
        .toList();
  }

  private static String entry(String source) {
    return (PoolSource.isNode(source) ? "node: " : "address: ") + source;
  }

  private List<InetAddress> publicAddresses(PoolSource source, Set<String> reserved) {
    return source
        .publicAddress()
        .or(source::address)
        .map(List::of)
        .orElseGet(
            () -> cluster.node(source.id()).map(node -> own(node, reserved)).orElse(List.of()));
  }

  /** Returns the addresses of a node that no pool names. */
  private static List<InetAddress> own(NodeRecord node, Set<String> reserved) {
    return node.addresses().getSourcesList().stream()
        .filter(address -> !reserved.contains(address))
        .flatMap(address -> Addresses.literal(address).stream())
        .toList();
  }

  /** Adds the sources of a zone without a pool. */
  private void addOwn(ZoneConfig zone, Set<String> reserved, List<SenderSource> sources) {
    for (NodeRecord node : cluster.nodes().values()) {
      if (!reserved.contains(node.name())) {
        List<InetAddress> own = own(node, reserved);
        for (InetAddress address : own) {
          // The address of a node that has only one can change, as in containers.
          String entry = entry(own.size() == 1 ? node.name() : address.getHostAddress());
          sources.add(new SenderSource(entry, address, heloNames.apply(node.name()), zone.name()));
        }
      }
    }
    if (cluster.nodes().values().stream()
        .allMatch(node -> node.addresses().getSourcesCount() == 0)) {
      defaultSources.forEach(address ->
          sources.add(new SenderSource(entry(self), address, heloNames.apply(self), zone.name())));
    }
  }

  /** Returns the sources that only the zones with them in their pools use, by their ids. */
  private Set<String> reserved() {
    return zones.values().stream()
        .flatMap(zone -> zone.pool().sources().stream())
        .map(PoolSource::id)
        .collect(Collectors.toSet());
  }

  private String heloOf(String source) {
    return cluster.nodes().values().stream()
        .filter(node ->
            node.name().equals(source) || node.addresses().getSourcesList().contains(source))
        .findFirst()
        .map(node -> heloNames.apply(node.name()))
        .orElse("");
  }

  /** Returns the zones that mail of a domain can get, whatever its recipients and headers are. */
  List<ZoneConfig> zonesOf(String domain) {
    List<String> ids = owners.find(domain).map(Ownership::accounts).orElse(List.of());
    List<Account> withZone =
        accounts.stream().filter(account -> ids.contains(account.id())).toList();
    Set<String> own = ownZones(withZone.stream());
    if (!ids.isEmpty() && withZone.size() == ids.size()) {
      return zones.values().stream().filter(zone -> own.contains(zone.name())).toList();
    }
    Set<String> closed = ownZones(accounts.stream());
    Predicate<String> open = zone -> zone.equals(Router.DEFAULT_ZONE) || !closed.contains(zone);
    ZoneDecision decision =
        router
            .route(
                new RoutingInput(
                    RoutingHeaders.NONE,
                    "unlisted.sender@" + domain,
                    Optional.empty(),
                    false,
                    Optional.empty(),
                    open))
            .decide("example.invalid");
    boolean dedicated =
        decision.rule() == RoutingRule.SENDER_DOMAINS || decision.rule() == RoutingRule.SENDERS;
    List<ZoneConfig> found = new ArrayList<>();
    for (ZoneConfig zone : zones.values()) {
      ZoneRouting routing = zone.routing();
      Predicate<RoutingRule> mayDecide =
          rule -> !dedicated || !router.precedes(decision.rule(), rule);
      if (own.contains(zone.name())
          || zone.name().equals(decision.zone())
          || (!routing.headers().isEmpty() && mayDecide.test(RoutingRule.ROUTING_HEADERS))
          || (routing.senders().stream().anyMatch(key -> key.endsWith("@" + domain))
              && mayDecide.test(RoutingRule.SENDERS))
          || (!routing.recipients().isEmpty() && mayDecide.test(RoutingRule.RECIPIENTS))
          || (!routing.recipientDomains().isEmpty()
              && mayDecide.test(RoutingRule.RECIPIENT_DOMAINS))
          || (!routing.originAddresses().isEmpty()
              && mayDecide.test(RoutingRule.ORIGIN_ADDRESSES))) {
        found.add(zone);
      }
    }
    return found.stream()
        .filter(zone -> own.contains(zone.name()) || open.test(zone.name()))
        .toList();
  }

  private static Set<String> ownZones(Stream<Account> of) {
    return of.flatMap(account -> account.limits().policy().ownZone().stream())
        .collect(Collectors.toSet());
  }
}
