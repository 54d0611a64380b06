package io.mailraft.delivery.schedule;

import com.google.common.collect.MapMaker;
import io.mailraft.config.receiver.Outage;
import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.config.receiver.ReceiverPolicy;
import io.mailraft.config.receiver.ReceiverSettings;
import io.mailraft.delivery.route.Route;
import io.mailraft.delivery.schedule.claim.ActiveClaim;
import io.mailraft.delivery.schedule.claim.ClaimQueue;
import io.mailraft.delivery.schedule.claim.DomainClaims;
import io.mailraft.delivery.schedule.counter.TrafficMeter;
import io.mailraft.delivery.smtp.RefusingHost;
import io.mailraft.runtime.flow.Priority;
import io.mailraft.runtime.flow.Sender;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.stream.Collectors;

/** Sites of one zone, and the settings that apply to each. Guarded by the zone's lock. */
final class SiteRegistry {
  /** Maximum number of domains whose policies are cached. */
  private static final int RULES_MAX = 10_000;

  /** Maximum number of sites without mail that {@link #forgotten} returns. */
  private static final int FORGOTTEN_MAX = 200;

  private final ZoneEvents events;
  private final ZonePlan plan;
  private final SiteSources sources;
  private final SourceAffinity affinity;
  private final Site.Listener listener;
  private final ReceiverSettings nodeSettings;
  private final Map<SiteKey, Site> sites = new LinkedHashMap<>();
  private final Set<Site> replaced = new HashSet<>();

  /** Meters by the key of a route, for as long as a site uses them. */
  private final Map<String, TrafficMeter> traffic = new MapMaker().weakValues().makeMap();

  /** Hosts of sites that have left memory, by the name of the site. */
  private final SequencedMap<String, List<String>> forgotten = new LinkedHashMap<>();

  /** Cache of the policies of the current assignment, by domain. */
  private final Map<String, PolicyOfDomain> policiesByDomain = new HashMap<>();

  /**
   * Settings of the cluster document for a domain.
   *
   * @param route key of the domain's route when the settings were resolved
   */
  private record PolicyOfDomain(String route, ReceiverPolicy policy) {}

  /**
   * @param nodeSettings settings for receivers where the cluster document has none
   */
  SiteRegistry(
      ZoneEvents events,
      ZonePlan plan,
      SiteSources sources,
      Site.Listener listener,
      ReceiverSettings nodeSettings) {
    this.events = events;
    this.plan = plan;
    this.sources = sources;
    this.listener = listener;
    this.nodeSettings = nodeSettings;
    this.affinity = new SourceAffinity(plan, sources);
  }

  SourceAffinity affinity() {
    return affinity;
  }

  /** Returns a copy of the list of sites. */
  List<Site> all() {
    return List.copyOf(sites.values());
  }

  /** Returns the site of a domain with a known route. Creates the site if necessary. */
  Site of(Route.ToSite route, String domain, Optional<Sender> sender) {
    return of(route, domain, sender, Optional.empty());
  }

  private Site of(
      Route.ToSite route,
      String domain,
      Optional<Sender> sender,
      Optional<RefusingHost> refusedBy) {
    Optional<Sender> separate = separate(route, sender);
    ReceiverPolicy policy = policy(route, domain, separate);
    SiteKey key = SiteKey.of(route, policy, refusedBy, separate);
    Site site = sites.get(key);
    if (site == null) {
      TrafficMeter meter =
          separate.isPresent() || refusedBy.isPresent()
              ? new TrafficMeter(events.now())
              : traffic.computeIfAbsent(route.key(), _ -> new TrafficMeter(events.now()));
      site = new Site(listener, key, route, domain, rules(route, policy), meter);
      sites.put(key, site);
      sources.prepare(site);
    }
    site.route(route);
    events.changed(site);
    return site;
  }

  private Site.Rules rules(Route.ToSite route, ReceiverPolicy policy) {
    ReceiverSettings settings = policy.settings(nodeSettings);
    String receiver = plan.receivers().receiverName(route.hostNames());
    Optional<String> watchedSite =
        settings
            .get(ReceiverKey.AUTOMATION)
            .rule(Outage.UNREACHABLE, plan.config().name())
            .map(_ -> plan.receivers().siteName(route.hostNames()));
    return new Site.Rules(
        policy.limits(),
        plan.receivers().warmUpReceiver(receiver),
        new DomainClaims.Destination(
            Optional.of(route), settings, policy.nextZone(), watchedSite, receiver));
  }

  /**
   * Returns the sender if its mail has a site of its own, because an automatic action concerns it
   * there.
   */
  private Optional<Sender> separate(Route.ToSite route, Optional<Sender> sender) {
    return sender.filter(one -> plan.receivers().hasActionFor(one, route.mxHosts()));
  }

  /** Returns the site at which a domain's claims wait; empty if there is none. */
  Optional<Site> siteOf(DomainClaims domainClaims) {
    return domainClaims
        .destination()
        .route()
        .map(route -> {
          Optional<Sender> sender = separate(route, domainClaims.sender());
          return sites.get(
              SiteKey.of(
                  route, policy(route, domainClaims.domain(), sender), Optional.empty(), sender));
        })
        .filter(site -> site.domainClaims().contains(domainClaims));
  }

  /** Returns the site of a claim, or its successor if the site was removed or split meanwhile. */
  Site present(Site site, ActiveClaim claim) {
    return sites.get(site.key()) == site
        ? site
        : of(site.route(), claim.claim().domain(), site.key().sender(), site.refusedBy());
  }

  /**
   * Returns the same site without one host, for a claim that this host refused. Throttles are
   * shared with the whole site; connections and paused sources are separate.
   */
  Site without(Site site, ActiveClaim claim, RefusingHost host) {
    return of(site.route(), claim.claim().domain(), site.key().sender(), Optional.of(host));
  }

  /** Returns whether another site has replaced this one, so that its connections close. */
  boolean isReplaced(Site site) {
    return replaced.contains(site);
  }

  /** Returns whether replaced sites still have connections. */
  boolean hasDrainingSites() {
    return replaced.stream().anyMatch(site -> site.counts().all() > 0);
  }

  /** Removes a site that has no state left. */
  void forget(Site site) {
    replaced.remove(site);
    if (site.refusedBy().isEmpty()) {
      forgotten.putLast(site.name(), site.route().hostNames());
    }
    if (forgotten.size() > FORGOTTEN_MAX) {
      forgotten.pollFirstEntry();
    }
    sites.remove(site.key(), site);
    sources.close(site);
  }

  /** Returns the hosts of the last sites that have left memory. */
  List<List<String>> forgotten() {
    return List.copyOf(forgotten.values());
  }

  /** Adds a claim to the waiting claims of a site. */
  void add(Site site, ActiveClaim claim) {
    if (claim.claim().flow().priority() == Priority.HIGH) {
      site.clearReachedLimits(); // Otherwise the site would keep the turn of its other mail.
    }
    queue(site, claim).add(claim);
  }

  /** Adds claims before the waiting claims of a site. */
  void addFirst(Site site, List<ActiveClaim> claims) {
    claims.reversed().forEach(claim -> queue(site, claim).putFirst(List.of(claim)));
  }

  private ClaimQueue queue(Site site, ActiveClaim claim) {
    events.changed(site);
    // A domain belongs to the whole site, even if some of its mail goes to another host.
    if (site.refusedBy().isEmpty()) {
      site.add(claim.domainClaims());
    }
    return affinity.pin(site, claim).map(SiteSource::pinned).orElse(site.shared());
  }

  /** Applies the settings for a domain without a route. */
  void onUnrouted(DomainClaims domainClaims) {
    domainClaims.onUnrouted(plan.receivers().withoutHosts(domainClaims.domain(), nodeSettings));
  }

  /**
   * Releases the claims that are pinned to a source if the source is paused, or has no sends left
   * for the day.
   */
  void unpin(SiteSource siteSource) {
    if (!siteSource.pinned().isEmpty() && !sources.eligible(siteSource)) {
      siteSource.pinned().drain().forEach(claim -> add(siteSource.site(), claim));
    }
  }

  /**
   * Applies a new assignment. A site is replaced if other throttles apply to its domains, and its
   * claims move. All other sites keep their connections.
   *
   * @return the sites that were replaced
   */
  List<Site> follow() {
    policiesByDomain.clear();
    sources.onNewPlan();
    List<Site> left = new ArrayList<>();
    for (Site site : all()) {
      events.changed(site);
      if (rebind(site)) {
        sources.rebind(site);
      } else {
        sites.remove(site.key());
        sources.leaveQueues(site);
        left.add(site);
      }
    }
    replaced.addAll(left);
    for (Site site : left) {
      for (ActiveClaim claim : site.drain()) {
        add(of(site.route(), claim.claim().domain(), claim.domainClaims().sender()), claim);
      }
    }
    return left;
  }

  /**
   * Applies the settings of the assignment to a site. Returns false if its domains no longer belong
   * to one site.
   */
  private boolean rebind(Site site) {
    Map<SiteKey, ReceiverPolicy> wanted = new HashMap<>();
    Set<String> domains =
        site.domainClaims().stream().map(DomainClaims::domain).collect(Collectors.toSet());
    for (String domain : domains.isEmpty() ? Set.of(site.domain()) : domains) {
      Optional<Sender> sender = separate(site.route(), site.key().sender());
      ReceiverPolicy policy = policy(site.route(), domain, sender);
      wanted.put(SiteKey.of(site.route(), policy, site.refusedBy(), sender), policy);
    }
    if (wanted.size() > 1) {
      return false;
    }
    Map.Entry<SiteKey, ReceiverPolicy> only = wanted.entrySet().iterator().next();
    SiteKey key = only.getKey();
    if (!key.equals(site.key())) {
      // The site of one domain has its own health of sources.
      if (sites.containsKey(key) || !key.domain().equals(site.key().domain())) {
        return false;
      }
      sites.remove(site.key());
      sites.put(key, site);
    }
    site.bind(key, rules(site.route(), only.getValue()));
    return true;
  }

  private ReceiverPolicy policy(Route.ToSite route, String domain, Optional<Sender> sender) {
    if (sender.isPresent()) {
      return plan.receivers().of(domain, route.mxHosts(), sender);
    }
    if (plan.receivers().isEmpty()) {
      return ReceiverPolicy.NONE;
    }
    PolicyOfDomain known = policiesByDomain.get(domain);
    if (known == null || !known.route().equals(route.key())) {
      if (policiesByDomain.size() >= RULES_MAX) {
        policiesByDomain.clear();
      }
      known = new PolicyOfDomain(route.key(), plan.receivers().of(domain, route.mxHosts()));
      policiesByDomain.put(domain, known);
    }
    return known.policy();
  }
}
