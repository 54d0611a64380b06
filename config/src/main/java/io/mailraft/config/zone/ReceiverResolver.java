package io.mailraft.config.zone;

import io.mailraft.config.problem.Setting;
import io.mailraft.config.receiver.ReceiverAction;
import io.mailraft.config.receiver.ReceiverActions;
import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.config.receiver.ReceiverPolicy;
import io.mailraft.config.receiver.ReceiverSettings;
import io.mailraft.config.receiver.ReceiverTable;
import io.mailraft.config.receiver.RetrySchedule;
import io.mailraft.config.receiver.Throttle;
import io.mailraft.config.value.DomainName;
import io.mailraft.config.value.EnumNames;
import io.mailraft.config.value.LargeReceivers;
import io.mailraft.config.value.SitePattern;
import io.mailraft.runtime.flow.Sender;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Resolver of the settings that apply to mail of one zone, by recipient domain and MX hosts.
 * Immutable.
 *
 * <p>Each key is resolved on its own. The most specific pattern that has the key applies: the
 * domain, then its wildcards, then MX hosts and their wildcards, then {@code default}. For the same
 * pattern, {@code receivers} of the zone come first, then {@code receivers} of the document. The
 * key {@code tls} of the zone comes before {@code default}. Limits are counted, so those for a
 * domain and for its MX hosts both apply.
 */
public final class ReceiverResolver {
  private final ZoneConfig zone;
  private final ReceiverTable general;
  private final ReceiverActions actions;
  private final ReceiverTable profiles;
  private final List<ReceiverTable> tables;
  private final List<ReceiverTable.Rules> defaults;

  /** Settings of the zone itself. */
  private final ReceiverSettings ofZone;

  /** Rules of a site that no entry except {@code default} matches. */
  private final ReceiverPolicy defaultRules;

  /** The same for a fixed next hop. */
  private final ReceiverPolicy fixedDefaultRules;

  /**
   * @param general entries of the document that apply to all zones
   * @param profiles profiles of receivers, which apply where the document has no value
   * @param actions automatic actions that are in force
   */
  public ReceiverResolver(
      ZoneConfig zone, ReceiverTable general, ReceiverTable profiles, ReceiverActions actions) {
    this.profiles = profiles;
    this.actions = actions;
    this.zone = zone;
    this.general = general;
    this.tables = Stream.of(zone.receivers(), general).filter(table -> !table.isEmpty()).toList();
    this.defaults =
        tables.stream().flatMap(table -> table.rules(Throttle.DEFAULT).stream()).toList();
    this.ofZone =
        zone.security()
            .tls()
            .map(level -> ReceiverSettings.BUILT_IN.with(ReceiverKey.TLS, level))
            .orElse(ReceiverSettings.BUILT_IN);
    this.defaultRules = merge(List.of(), List.of(), false);
    this.fixedDefaultRules = merge(List.of(), List.of(), true);
  }

  /**
   * Returns the policy for a domain.
   *
   * @param domain domain in the form of {@link DomainName}, or an address literal
   * @param mxHosts hosts of its site, in lower case; empty if the zone has a fixed next hop. The
   *     limits of {@code default} then apply only if they are set in the zone
   */
  public ReceiverPolicy of(String domain, List<String> mxHosts) {
    return of(domain, mxHosts, Optional.empty());
  }

  /** Returns the policy for a domain, including the automatic actions for one sender. */
  public ReceiverPolicy of(String domain, List<String> mxHosts, Optional<Sender> sender) {
    ReceiverPolicy policy = configured(domain, mxHosts);
    List<ReceiverTable.Rules> ofProfiles = ReceiverTable.matching(List.of(profiles), mxHosts, true);
    List<String> hosts = actionHosts(mxHosts);
    if (ofProfiles.isEmpty() && (actions.isEmpty() || hosts.isEmpty())) {
      return policy;
    }
    List<Throttle> limits = new ArrayList<>(policy.limits());
    add(
        policy.limits().stream().anyMatch(limit -> limit.rate().isPresent())
            ? Optional.empty()
            : first(ofProfiles, ReceiverTable.Rules::rate),
        policy.limits().stream().anyMatch(limit -> limit.connections().isPresent())
            ? Optional.empty()
            : first(ofProfiles, ReceiverTable.Rules::connections),
        limits);
    actions.slowDown(zone.name(), hosts).ifPresent(limits::add);
    List<ReceiverAction> narrow =
        Stream.concat(
                sender.stream()
                    .flatMap(one -> actions.ofSender(one, zone.name(), hosts).stream())
                    .filter(action -> action.concerns(domain)),
                actions.ofDomain(domain, zone.name(), hosts).stream())
            .toList();
    narrow.forEach(action -> ReceiverActions.limit(action).ifPresent(limits::add));
    ReceiverSettings profile = ReceiverSettings.BUILT_IN;
    for (ReceiverTable.Rules rules : ofProfiles) {
      profile = profile.orElse(rules.settings());
    }
    return new ReceiverPolicy(
        limits,
        policy.settings(),
        profile,
        narrow.stream()
            .flatMap(action -> action.rule().zone().stream())
            .filter(next -> !next.equals(zone.name()))
            .findFirst()
            .or(() -> actions.nextZone(zone.name(), hosts)),
        narrow.stream().flatMap(action -> action.domain().stream()).findFirst());
  }

  /** Returns whether an automatic action concerns only this sender, at any site. */
  public boolean hasActionFor(Sender sender) {
    return actions.names(sender);
  }

  /**
   * Returns whether an automatic action concerns only this sender at the site with these MX hosts.
   */
  public boolean hasActionFor(Sender sender, List<String> mxHosts) {
    return !actions.ofSender(sender, zone.name(), actionHosts(mxHosts)).isEmpty();
  }

  private ReceiverPolicy configured(String domain, List<String> mxHosts) {
    List<ReceiverTable.Rules> ofDomain = ReceiverTable.matching(tables, List.of(domain), false);
    List<ReceiverTable.Rules> ofHosts = ReceiverTable.matching(tables, mxHosts, true);
    if (ofDomain.isEmpty() && ofHosts.isEmpty()) {
      return mxHosts.isEmpty() ? fixedDefaultRules : defaultRules;
    }
    return merge(ofDomain, ofHosts, mxHosts.isEmpty());
  }

  private ReceiverPolicy merge(
      List<ReceiverTable.Rules> ofDomain, List<ReceiverTable.Rules> ofHosts, boolean fixed) {
    ReceiverSettings settings = ReceiverSettings.BUILT_IN;
    for (ReceiverTable.Rules rules : ofDomain) {
      settings = settings.orElse(rules.settings());
    }
    for (ReceiverTable.Rules rules : ofHosts) {
      settings = settings.orElse(rules.settings());
    }
    settings = settings.orElse(ofZone);
    for (ReceiverTable.Rules rules : defaults) {
      settings = settings.orElse(rules.settings());
    }
    List<Throttle> limits = limits(ofDomain, ofHosts, fixed);
    return limits.isEmpty() && settings.isEmpty()
        ? ReceiverPolicy.NONE
        : new ReceiverPolicy(limits, settings);
  }

  private List<Throttle> limits(
      List<ReceiverTable.Rules> ofDomain, List<ReceiverTable.Rules> ofHosts, boolean fixed) {
    List<ReceiverTable.Rules> others =
        fixed ? zone.receivers().rules(Throttle.DEFAULT).stream().toList() : defaults;
    List<Throttle> limits = new ArrayList<>(2);
    Optional<Throttle> domainRate = first(ofDomain, ReceiverTable.Rules::rate);
    Optional<Throttle> hostRate = first(ofHosts, ReceiverTable.Rules::rate);
    Optional<Throttle> domainConnections = first(ofDomain, ReceiverTable.Rules::connections);
    Optional<Throttle> hostConnections = first(ofHosts, ReceiverTable.Rules::connections);
    add(domainRate, domainConnections, limits);
    add(hostRate, hostConnections, limits);
    add(
        domainRate.isPresent() || hostRate.isPresent()
            ? Optional.empty()
            : first(others, ReceiverTable.Rules::rate),
        domainConnections.isPresent() || hostConnections.isPresent()
            ? Optional.empty()
            : first(others, ReceiverTable.Rules::connections),
        limits);
    return limits;
  }

  /**
   * Returns the values of the document for a domain, each with the entry that contains it as
   * origin. A limit occurs several times if several entries apply.
   *
   * @param mxHosts as for {@link #of}
   */
  public List<Setting> describe(String domain, List<String> mxHosts) {
    List<Setting> values = new ArrayList<>();
    List<Throttle> ofDocument = new ArrayList<>(configured(domain, mxHosts).limits());
    actions.slowDown(zone.name(), actionHosts(mxHosts)).ifPresent(ofDocument::add);
    actions
        .ofDomain(domain, zone.name(), actionHosts(mxHosts))
        .forEach(action -> ReceiverActions.limit(action).ifPresent(ofDocument::add));
    for (Throttle limits : ofDocument) {
      limits
          .rate()
          .ifPresent(rate ->
              values.add(
                  new Setting(
                      "rate",
                      rate + ", burst " + limits.burst() + ", " + scope(limits),
                      origin(limits))));
      limits
          .connections()
          .ifPresent(most ->
              values.add(new Setting("connections", most + ", " + scope(limits), origin(limits))));
    }
    List<ReceiverTable.Rules> matching =
        new ArrayList<>(ReceiverTable.matching(tables, List.of(domain), false));
    matching.addAll(ReceiverTable.matching(tables, mxHosts, true));
    for (ReceiverKey<?> key : ReceiverKey.ALL) {
      describe(key, matching)
          .or(() ->
              ofZone
                  .given(key)
                  .map(value -> setting(key, value, "zones." + zone.name() + "." + key.name())))
          .or(() -> describe(key, defaults))
          .ifPresent(values::add);
    }
    return values;
  }

  /** Returns the value of the first rules that have a key. */
  private Optional<Setting> describe(ReceiverKey<?> key, List<ReceiverTable.Rules> matching) {
    for (ReceiverTable.Rules rules : matching) {
      Optional<?> value = rules.settings().given(key);
      if (value.isPresent()) {
        boolean inZone = zone.receivers().rules(rules.pattern()).filter(rules::equals).isPresent();
        String section = inZone ? "zones." + zone.name() + ".receivers." : "receivers.";
        return Optional.of(setting(key, value.get(), section + rules.pattern()));
      }
    }
    return Optional.empty();
  }

  private static Setting setting(ReceiverKey<?> key, Object value, String origin) {
    return new Setting(key.name(), key.format(value), origin);
  }

  private static String scope(Throttle limits) {
    return "per " + EnumNames.of(limits.per());
  }

  private static String origin(Throttle limits) {
    if (ReceiverActions.isSlowDown(limits)) {
      return "automatic action";
    }
    String pattern = Throttle.patternOf(limits.entry());
    Optional<String> ofZone = Throttle.zoneOf(limits.entry());
    if (ofZone.isPresent()) {
      return "zones." + ofZone.get() + ".receivers." + pattern;
    }
    return "receivers." + pattern;
  }

  private static Optional<Throttle> first(
      List<ReceiverTable.Rules> rules, Function<ReceiverTable.Rules, Optional<Throttle>> limit) {
    for (ReceiverTable.Rules one : rules) {
      Optional<Throttle> found = limit.apply(one);
      if (found.isPresent()) {
        return found;
      }
    }
    return Optional.empty();
  }

  /** Adds the limits on the rate and the connections: one object if they have the same entry. */
  private static void add(
      Optional<Throttle> rate, Optional<Throttle> connections, List<Throttle> limits) {
    if (rate.isPresent() && rate.equals(connections)) {
      limits.add(rate.get());
      return;
    }
    rate.filter(one -> one.rate().isPresent()).map(Throttle::rateOnly).ifPresent(limits::add);
    connections
        .filter(one -> one.connections().isPresent())
        .map(Throttle::connectionsOnly)
        .ifPresent(limits::add);
  }

  /** Returns whether the document has no settings for receivers of the zone. */
  public boolean isEmpty() {
    return tables.isEmpty() && ofZone.isEmpty() && profiles.isEmpty() && actions.isEmpty();
  }

  /** Returns whether mail for different domains can have different rules on the same site. */
  public boolean hasDomains() {
    return actions.hasDomains() || tables.stream().anyMatch(ReceiverTable::hasDomains);
  }

  /**
   * Returns the settings for a domain whose MX hosts are not known. If {@code mx:} entries set
   * {@link ReceiverKey#EXPIRE_AFTER}, the longest time applies, so that mail never expires early.
   *
   * @param node settings of the node, for keys that the document does not have
   */
  public ReceiverSettings withoutHosts(String domain, ReceiverSettings node) {
    ReceiverSettings settings = of(domain, List.of()).settings().orElse(node);
    Duration expiry = settings.get(ReceiverKey.EXPIRE_AFTER);
    for (Duration other : ofHosts(domain, ReceiverKey.EXPIRE_AFTER, ReceiverTable::hostExpiryMax)) {
      expiry = other.compareTo(expiry) > 0 ? other : expiry;
    }
    return expiry.equals(settings.get(ReceiverKey.EXPIRE_AFTER))
        ? settings
        : settings.with(ReceiverKey.EXPIRE_AFTER, expiry);
  }

  /**
   * Returns a retry schedule for a domain whose MX hosts are not known. None of its waits is
   * shorter than the one that applies.
   *
   * @param node settings of the node, for keys that the document does not have
   */
  public RetrySchedule longestRetry(String domain, ReceiverSettings node) {
    RetrySchedule retry = of(domain, List.of()).settings().orElse(node).get(ReceiverKey.RETRY);
    for (RetrySchedule other : ofHosts(domain, ReceiverKey.RETRY, ReceiverTable::hostRetryMax)) {
      retry = retry.longer(other);
    }
    return retry;
  }

  /** Returns the values of {@code mx:} entries that could apply to a domain. */
  private <T> List<T> ofHosts(
      String domain, ReceiverKey<T> key, Function<ReceiverTable, Optional<T>> longest) {
    List<T> values = tables.stream().flatMap(table -> longest.apply(table).stream()).toList();
    boolean decided =
        values.isEmpty()
            || zone.host().isPresent()
            || ReceiverTable.matching(tables, List.of(domain), false).stream()
                .anyMatch(rules -> rules.settings().given(key).isPresent());
    return decided ? List.of() : values;
  }

  /**
   * Returns the name under which the refusals of a site are counted: the host of the most specific
   * {@code mx:} entry or profile, or else the first host in alphabetical order. Under a wildcard,
   * the hosts of one domain count together.
   *
   * @param hosts hosts of the site, at least one
   */
  public String siteName(List<String> hosts) {
    return name(hosts, pattern -> narrowed(pattern, hosts));
  }

  /**
   * Returns the name of a site in the statistics. Unlike {@link #siteName}, it is the same for all
   * hosts under a wildcard.
   *
   * @param hosts hosts of the site, at least one
   */
  public String receiverName(List<String> hosts) {
    return name(hosts, pattern -> pattern);
  }

  /**
   * Returns the receiver at which a warm-up counts the mail to a site: the host of the most
   * specific {@code mx:} entry, or else one of {@link LargeReceivers#NAMES}, or else {@link
   * WarmUp#OTHER}.
   *
   * @param site a host, or a result of {@link #receiverName} or {@link #siteName}
   */
  public String warmUpReceiver(String site) {
    return warmUpReceiver(tables, site);
  }

  /** Like {@link #warmUpReceiver(String)}, with the entries of some tables. */
  public static String warmUpReceiver(List<ReceiverTable> tables, String site) {
    String host = SitePattern.withoutPort(site);
    return Stream.concat(
            ReceiverTable.matching(tables, List.of(host), true).stream()
                .map(rules -> rules.pattern().substring(Throttle.MX.length())),
            LargeReceivers.NAMES.stream().filter(large -> SitePattern.matches(large, host)))
        .findFirst()
        .orElse(WarmUp.OTHER);
  }

  private String name(List<String> hosts, UnaryOperator<String> ofPattern) {
    String name =
        Stream.of(tables, List.of(profiles))
            .flatMap(some -> ReceiverTable.matching(some, hosts, true).stream())
            .map(rules -> rules.pattern().substring(Throttle.MX.length()))
            .findFirst()
            .map(ofPattern)
            .orElseGet(() -> hosts.stream().min(Comparator.naturalOrder()).orElseThrow());
    return SitePattern.withPort(name, zone.port());
  }

  /**
   * Narrows a wildcard to the domain of the first host under it. A provider can have the lines of
   * its customers in a subdomain, and those must not speak for its MX hosts.
   */
  private static String narrowed(String pattern, List<String> hosts) {
    return Stream.concat(
            hosts.stream(),
            hosts.stream().flatMap(host -> LargeReceivers.usualHosts(host).stream()))
        .filter(host -> pattern.startsWith("*.") && host.endsWith(pattern.substring(1)))
        .findFirst()
        .map(host -> "*" + host.substring(host.indexOf('.')))
        .orElse(pattern);
  }

  /**
   * Returns the automatic actions that pause a source for a site.
   *
   * @param hosts hosts of the site
   * @param domain as in {@link ReceiverPolicy#domain}
   */
  public List<ReceiverAction> pauses(String source, List<String> hosts, Optional<String> domain) {
    return actions.isEmpty()
        ? List.of()
        : actions.pauses(source, SitePattern.withPort(hosts, zone.port()), domain);
  }

  /** Returns whether an automatic action is in force because these hosts cannot be reached. */
  public boolean isUnreachable(List<String> mxHosts) {
    return actions.isUnreachable(zone.name(), actionHosts(mxHosts));
  }

  /** Returns the hosts of a site as automatic actions name them. */
  private List<String> actionHosts(List<String> mxHosts) {
    if (actions.isEmpty()) {
      return List.of();
    }
    return SitePattern.withPort(mxHosts.isEmpty() ? zone.hosts() : mxHosts, zone.port());
  }

  /**
   * Returns the values that the profile of a receiver has, each with the entry that contains it as
   * origin. They apply only if neither the document nor the node has a value.
   */
  public List<Setting> describeProfile(List<String> mxHosts) {
    List<Setting> values = new ArrayList<>();
    for (ReceiverTable.Rules rules : ReceiverTable.matching(List.of(profiles), mxHosts, true)) {
      rules
          .connections()
          .filter(limits -> limits.connections().isPresent())
          .ifPresent(limits ->
              values.add(
                  new Setting(
                      "connections",
                      limits.connections().getAsInt() + ", " + scope(limits),
                      rules.pattern())));
      for (ReceiverKey<?> key : ReceiverKey.ALL) {
        rules
            .settings()
            .given(key)
            .ifPresent(value -> values.add(setting(key, value, rules.pattern())));
      }
    }
    return values;
  }

  /** Returns the limit on connections of a counter of {@link Throttle#counter}. */
  public Optional<Throttle> connections(String counter) {
    return ReceiverTable.ofCounter(
            counter,
            name -> name.equals(zone.name()) ? zone.receivers() : ReceiverTable.NONE,
            general)
        .flatMap(ReceiverTable.Rules::connections)
        .or(() ->
            profiles.rules(Throttle.entryOf(counter)).flatMap(ReceiverTable.Rules::connections));
  }
}
