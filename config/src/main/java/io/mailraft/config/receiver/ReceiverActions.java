package io.mailraft.config.receiver;

import io.mailraft.config.receiver.AutomationRule.Action;
import io.mailraft.config.value.Rate;
import io.mailraft.config.value.SitePattern;
import io.mailraft.runtime.flow.Sender;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Collectors;

/** Automatic actions that are in force. Immutable. */
public final class ReceiverActions {
  /** No actions. */
  public static final ReceiverActions NONE = new ReceiverActions(List.of());

  /** Prefix of the counters of reduced rates. */
  private static final String SLOWED = "slowed:";

  /** Rate of a suspended sender. */
  private static final Rate SUSPENDED_RATE = new Rate(1, Duration.ofMinutes(1));

  private final List<ReceiverAction> all;
  private final Map<Sender, List<ReceiverAction>> ofSenders;
  private final Map<String, List<ReceiverAction>> ofDomains;
  private final Map<String, ReceiverAction> ofUnservedZones;
  private final boolean hasDomains;

  public ReceiverActions(Collection<ReceiverAction> all) {
    this.all = List.copyOf(all);
    this.ofSenders =
        all.stream()
            .filter(action -> action.sender().isPresent())
            .collect(Collectors.groupingBy(action -> action.sender().orElseThrow()));
    this.ofDomains =
        all.stream()
            .filter(action -> action.domain().isPresent() && action.sender().isEmpty())
            .collect(Collectors.groupingBy(action -> action.domain().orElseThrow()));
    this.hasDomains = all.stream().anyMatch(action -> action.domain().isPresent());
    this.ofUnservedZones =
        all.stream()
            .filter(action -> action.rule().when() == Outage.UNSERVED)
            .collect(Collectors.toUnmodifiableMap(ReceiverAction::zone, action -> action));
  }

  /** Returns all actions. */
  public List<ReceiverAction> all() {
    return all;
  }

  /** Returns the actions that do not lead to an unknown zone, because it was removed meanwhile. */
  public ReceiverActions within(Set<String> zones) {
    return all.stream().allMatch(action -> isWithin(action, zones))
        ? this
        : new ReceiverActions(all.stream().filter(action -> isWithin(action, zones)).toList());
  }

  private static boolean isWithin(ReceiverAction action, Set<String> zones) {
    return action.rule().zone().filter(zone -> !zones.contains(zone)).isEmpty();
  }

  /** Returns the actions that take no mail out of these zones. */
  public ReceiverActions keeping(Set<String> zones) {
    List<ReceiverAction> others =
        all.stream()
            .filter(one -> one.rule().action() != Action.CHANGE_ZONE || !zones.contains(one.zone()))
            .toList();
    return others.size() == all.size() ? this : new ReceiverActions(others);
  }

  /** Returns whether no action is in force. */
  public boolean isEmpty() {
    return all.isEmpty();
  }

  private Optional<ReceiverAction> find(Action action, String zone, Collection<String> hosts) {
    for (ReceiverAction one : all) {
      if (one.rule().action() == action
          && one.sender().isEmpty()
          && one.domain().isEmpty()
          && one.zone().equals(zone)
          && hosts.stream().anyMatch(host -> SitePattern.matches(one.site(), host))) {
        return Optional.of(one);
      }
    }
    return Optional.empty();
  }

  /** Returns the reduced rate of the mail of a zone to the site with these hosts. */
  public Optional<Throttle> slowDown(String zone, Collection<String> hosts) {
    return find(Action.SLOW_DOWN, zone, hosts).flatMap(ReceiverActions::limit);
  }

  /** Returns the reduced rate that a counter of {@link Throttle#counter} belongs to. */
  public Optional<Throttle> slowDown(String counter) {
    return counter.startsWith(SLOWED)
        ? all.stream()
            .flatMap(action -> limit(action).stream())
            .filter(limit -> limit.entry().equals(counter))
            .findFirst()
        : Optional.empty();
  }

  /** Returns whether a limit is a reduced rate. */
  public static boolean isSlowDown(Throttle limit) {
    return limit.entry().startsWith(SLOWED);
  }

  /** Returns whether any action concerns only this sender. */
  public boolean names(Sender sender) {
    return !ofSenders.isEmpty() && ofSenders.containsKey(sender);
  }

  /**
   * Returns the actions for the mail of only one sender from a zone to the site with these hosts.
   */
  public List<ReceiverAction> ofSender(Sender sender, String zone, Collection<String> hosts) {
    return atSite(ofSenders.getOrDefault(sender, List.of()), zone, hosts);
  }

  /** Returns whether any action concerns only one recipient domain. */
  public boolean hasDomains() {
    return hasDomains;
  }

  /** Returns the actions for only one recipient domain of the site with these hosts. */
  public List<ReceiverAction> ofDomain(String domain, String zone, Collection<String> hosts) {
    return atSite(ofDomains.getOrDefault(domain, List.of()), zone, hosts);
  }

  private static List<ReceiverAction> atSite(
      List<ReceiverAction> actions, String zone, Collection<String> hosts) {
    return actions.stream()
        .filter(one -> one.zone().isEmpty() || one.zone().equals(zone))
        .filter(one -> hosts.stream().anyMatch(host -> SitePattern.matches(one.site(), host)))
        .toList();
  }

  /** Returns the rate to which an action limits mail; empty if it limits none. */
  public static Optional<Throttle> limit(ReceiverAction action) {
    boolean suspended = action.sender().isPresent() && action.rule().action() == Action.SUSPEND;
    // The name of an entry ends at the first space, and a slash would name a zone.
    String sender =
        action
            .sender()
            .map(one -> ":" + URLEncoder.encode(one.text(), StandardCharsets.UTF_8))
            .orElse("");
    String domain =
        action
            .domain()
            .map(one -> ":@" + URLEncoder.encode(one, StandardCharsets.UTF_8))
            .orElse("");
    return (suspended ? Optional.of(SUSPENDED_RATE) : action.rate())
        .map(rate ->
            new Throttle(
                SLOWED + action.zone() + ":" + action.site() + sender + domain,
                Optional.of(rate),
                Throttle.defaultBurst(rate),
                OptionalInt.empty(),
                Throttle.Scope.CLUSTER));
  }

  /** Returns the same actions, with another name of one source. */
  public ReceiverActions withSourceNamed(String source, String other) {
    return all.stream().noneMatch(action -> action.source().equals(source))
        ? this
        : new ReceiverActions(
            all.stream()
                .map(action -> action.source().equals(source) ? action.withSource(other) : action)
                .toList());
  }

  /** Returns the actions that pause a source. */
  public List<ReceiverAction> pauses() {
    return all.stream().filter(action -> action.rule().action() == Action.PAUSE_SOURCE).toList();
  }

  /**
   * Returns the pauses of a source for the site with these hosts.
   *
   * @param domain recipient domain whose own pauses are included
   */
  public List<ReceiverAction> pauses(
      String source, Collection<String> hosts, Optional<String> domain) {
    return all.stream()
        .filter(one -> one.rule().action() == Action.PAUSE_SOURCE && one.source().equals(source))
        .filter(one -> one.domain().isEmpty() || one.domain().equals(domain))
        .filter(one -> hosts.stream().anyMatch(host -> SitePattern.matches(one.site(), host)))
        .toList();
  }

  /**
   * Returns the zone through which the mail of a zone to the site with these hosts continues. Empty
   * if the mail stays, or if the actions form a circle.
   */
  public Optional<String> nextZone(String zone, Collection<String> hosts) {
    Set<String> passed = new HashSet<>(Set.of(zone));
    String last = zone;
    Optional<ReceiverAction> next = find(Action.CHANGE_ZONE, last, hosts);
    while (next.isPresent()) {
      last = next.get().rule().zone().orElseThrow();
      if (!passed.add(last)) {
        return Optional.empty();
      }
      next = Optional.ofNullable(ofUnservedZones.get(last));
      if (next.isEmpty()) {
        next = find(Action.CHANGE_ZONE, last, hosts);
      }
    }
    return last.equals(zone) ? Optional.empty() : Optional.of(last);
  }

  /** Returns whether the mail to these hosts leaves a zone only because they cannot be reached. */
  public boolean isUnreachable(String zone, Collection<String> hosts) {
    return find(Action.CHANGE_ZONE, zone, hosts)
        .filter(action -> action.rule().when() == Outage.UNREACHABLE)
        .isPresent();
  }

  /** Returns the actions for zones that no node serves, by zone. */
  public Map<String, ReceiverAction> ofUnservedZones() {
    return ofUnservedZones;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ReceiverActions actions && actions.all.equals(all);
  }

  @Override
  public int hashCode() {
    return all.hashCode();
  }

  @Override
  public String toString() {
    return all.toString();
  }
}
