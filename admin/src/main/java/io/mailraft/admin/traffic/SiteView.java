package io.mailraft.admin.traffic;

import io.mailraft.api.link.SiteState;
import io.mailraft.api.log.ReplyCategory;
import io.mailraft.config.value.SitePattern;
import io.mailraft.queue.traffic.TrafficHistory.HostResults;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.ToIntFunction;

/** Mail of a zone to a site: the states of all nodes, and the recent results. */
public final class SiteView {
  private final String zone;
  private final String name;
  private final Set<String> hosts = new TreeSet<>();
  private final List<SiteState> states = new ArrayList<>();
  private final List<HostResults> results = new ArrayList<>();

  /**
   * @param name MX host, or {@code *.} and a domain
   */
  SiteView(String zone, String name) {
    this.zone = zone;
    this.name = name;
  }

  void add(SiteState state) {
    states.add(state);
    hosts.addAll(state.getHostsList());
  }

  void add(HostResults some) {
    results.add(some);
    hosts.add(some.host());
  }

  public String zone() {
    return zone;
  }

  public String name() {
    return name;
  }

  public Set<String> hosts() {
    return hosts;
  }

  /** Returns whether a name from an operator means this site. */
  boolean isNamed(String text) {
    return text.equals(name)
        || hosts.stream().anyMatch(host -> SitePattern.matches(text, host))
        || SitePattern.withoutPort(name).equals(text);
  }

  /** Returns whether there is mail for the site, or was lately. */
  boolean isInUse() {
    return hasResults() || connections() > 0 || waiting() > 0;
  }

  public boolean hasResults() {
    return !results.isEmpty();
  }

  int connections() {
    return states.stream().mapToInt(SiteState::getConnections).sum();
  }

  public int waiting() {
    return states.stream().mapToInt(SiteState::getWaiting).sum();
  }

  int perMinute(ToIntFunction<HostResults> count) {
    return results.stream().mapToInt(count).sum();
  }

  /** Returns the refusals of the last hour, by category. */
  public Map<ReplyCategory, Long> refusals() {
    Map<ReplyCategory, Long> sum = new EnumMap<>(ReplyCategory.class);
    results.forEach(some ->
        some.categories().forEach((category, count) -> sum.merge(category, count, Long::sum)));
    return sum;
  }

  /** Returns the newest refusal; empty if there was none. */
  public String lastRefusal() {
    return results.stream()
        .filter(some -> !some.lastRefusal().isEmpty())
        .max(Comparator.comparingLong(HostResults::lastMillis))
        .map(HostResults::lastRefusal)
        .orElse("");
  }

  Set<String> sources() {
    Set<String> sources = new TreeSet<>();
    results.forEach(some -> sources.addAll(some.sources()));
    return sources;
  }

  /** Returns a state with the limits of the site; empty if no node knows the site any more. */
  Optional<SiteState> limits() {
    return states.stream().findFirst();
  }

  /**
   * Returns the state of the node on which most mail waits, if that node cannot send now; empty if
   * mail flows.
   */
  Optional<SiteState> obstacle() {
    return states.stream()
        .filter(state -> !state.getPhase().isEmpty())
        .max(
            Comparator.comparingInt(SiteState::getWaiting)
                .thenComparing(state -> state.getDetail().isEmpty()))
        .filter(state -> !state.getDetail().isEmpty());
  }
}
