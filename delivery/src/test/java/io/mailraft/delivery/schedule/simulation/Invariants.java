package io.mailraft.delivery.schedule.simulation;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.LinkedHashMultiset;
import com.google.common.collect.Multiset;
import com.google.common.collect.Sets;
import io.mailraft.config.receiver.Throttle;
import io.mailraft.config.zone.PoolSource;
import io.mailraft.config.zone.ZonePool.PoolHash;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.ZoneAssignment;
import io.mailraft.delivery.schedule.simulation.SimulatedHost.Kind;
import io.mailraft.delivery.status.SiteReport;
import io.mailraft.delivery.status.SiteStatus;
import io.mailraft.runtime.flow.Flow;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Rules of the scheduler, as the queue and the hosts can observe them. The message of a violation
 * begins with the name of its check.
 */
final class Invariants {
  /** Messages by which a source may be ahead of its share, in addition to a tenth of the share. */
  private static final int AHEAD_MAX = 40;

  /** Messages of other senders that may pass a waiting sender at a host. */
  private static final int OVERTAKING_MAX = 12;

  /** Time for which mail may wait for another source, or for its turn for permits. */
  private static final long PATIENCE_NANOS = Duration.ofMillis(2500).toNanos();

  /** States of sources that a site may have, in addition to one for each connection. */
  private static final int STATES_MAX = 20;

  private static final long STATE_CHECK_NANOS = Duration.ofSeconds(30).toNanos();

  /** Claims that the zone holds for a host, and that have no transaction. */
  private static final class Waiting {
    final Set<Claim> claims = Sets.newIdentityHashSet();
    final Multiset<Flow> flows = LinkedHashMultiset.create();
    final Multiset<Flow> overtaken = HashMultiset.create();
    OptionalLong stuckSinceNanos = OptionalLong.empty();
  }

  private final Simulation simulation;
  private final Set<Claim> held = Sets.newIdentityHashSet();
  private final Map<SimulatedHost, Waiting> waiting = new LinkedHashMap<>();
  private final Multiset<InetAddress> byAddress = HashMultiset.create();
  private final Map<SimulatedHost, List<Throttle>> throttles = new HashMap<>();

  // Since the last change of the settings.
  private final Map<SimulatedHost, Multiset<String>> sent = new HashMap<>();
  private final Map<String, Double> paidUntilNanos = new HashMap<>();

  private Optional<ZoneAssignment> settings = Optional.empty();
  private Map<String, Double> shares = Map.of();
  private long statesCheckedNanos;

  Invariants(Simulation simulation) {
    this.simulation = simulation;
  }

  private void require(boolean holds, String check, Supplier<String> detail) {
    if (!holds) {
      throw new AssertionError(
          check + ": " + detail.get() + " after " + Duration.ofNanos(simulation.now()));
    }
  }

  private ZoneAssignment plan() {
    return settings.orElseThrow();
  }

  void onSettings(ZoneAssignment fresh) {
    settings = Optional.of(fresh);
    double total = fresh.sources().stream().mapToInt(PoolSource::weight).sum();
    shares =
        fresh.sources().stream()
            .collect(Collectors.toMap(PoolSource::id, one -> one.weight() / total));
    throttles.clear();
    sent.clear();
    paidUntilNanos.clear();
  }

  private List<Throttle> throttles(SimulatedHost host) {
    return throttles.computeIfAbsent(
        host, _ -> plan().receivers().of(host.domain, List.of(host.name)).limits());
  }

  private static String counter(Throttle throttle, SimulatedHost host, String source) {
    return throttle.counter("default", host.name + ":25", source);
  }

  /** Returns whether any connection of a host can take any of its mail. */
  private boolean isPlain(SimulatedHost host) {
    return host.kind == Kind.HEALTHY
        && !host.hasFailed
        && plan().config().pool().hash() == PoolHash.NONE
        && throttles(host).stream().noneMatch(one -> one.per() == Throttle.Scope.SOURCE);
  }

  void onTaken(Claim claim) {
    held.add(claim);
    Waiting at = waiting.computeIfAbsent(simulation.hostOf(claim), _ -> new Waiting());
    at.claims.add(claim);
    at.flows.add(claim.flow());
  }

  void onOutcome(Claim claim) {
    require(held.remove(claim), "outcomes", () -> "a second outcome of " + claim);
    endWait(claim);
  }

  private void endWait(Claim claim) {
    Waiting at = waiting.get(simulation.hostOf(claim));
    if (at != null && at.claims.remove(claim)) {
      if (at.flows.remove(claim.flow(), 1) == 1) {
        at.overtaken.setCount(claim.flow(), 0);
      }
      if (at.claims.isEmpty()) {
        waiting.remove(simulation.hostOf(claim));
      }
    }
  }

  void onOpening(SimulatedConnection opening) {
    int limit = plan().connections();
    require(
        simulation.connections.size() <= limit
            || simulation.connections.stream().filter(one -> !one.isStalled()).count() <= limit,
        "zone limit",
        () -> simulation.connections.size() + " of " + limit + " connections");
    for (Throttle throttle : throttles(opening.host)) {
      long open =
          opening.host.connections.stream()
              .filter(one ->
                  throttle.per() != Throttle.Scope.SOURCE || one.source.equals(opening.source))
              .count();
      require(
          open <= throttle.connections().orElse(Integer.MAX_VALUE),
          "receiver limit",
          () -> open + " connections under " + throttle);
    }
  }

  void onReached(SimulatedConnection connection) {
    int open = byAddress.add(connection.host.address, 1) + 1;
    require(
        open <= Throttle.RECEIVER_CONNECTIONS
            || throttles(connection.host).stream().anyMatch(one -> one.connections().isPresent()),
        "receiver limit",
        () -> open + " connections to the address of " + connection.host);
  }

  void onClosed(SimulatedConnection connection) {
    byAddress.remove(connection.host.address, connection.isReached() ? 1 : 0);
  }

  void onSent(SimulatedConnection connection, Claim claim) {
    checkRates(connection);
    if (isPlain(connection.host)) {
      checkWeights(connection);
      checkTurns(connection.host, claim.flow());
    }
    endWait(claim);
  }

  private void checkRates(SimulatedConnection connection) {
    for (Throttle throttle : throttles(connection.host)) {
      throttle
          .rate()
          .ifPresent(rate -> {
            String counter = counter(throttle, connection.host, connection.source);
            double paid =
                Math.max(paidUntilNanos.getOrDefault(counter, 0.0), (double) simulation.now())
                    + rate.spacingNanos();
            paidUntilNanos.put(counter, paid);
            require(
                paid <= simulation.now() + (throttle.burst() + 0.01) * rate.spacingNanos(),
                "rate",
                () -> "too many sends under " + counter);
          });
    }
  }

  private void checkWeights(SimulatedConnection connection) {
    Multiset<String> bySource = sent.computeIfAbsent(connection.host, _ -> HashMultiset.create());
    int own = bySource.add(connection.source, 1) + 1;
    double due = shares.getOrDefault(connection.source, 1.0) * bySource.size();
    require(
        own <= 1.1 * due + AHEAD_MAX,
        "weights",
        () ->
            connection.source
                + " has sent "
                + own
                + " of "
                + bySource.size()
                + " to "
                + connection.host);
  }

  private void checkTurns(SimulatedHost host, Flow sending) {
    Waiting at = waiting.getOrDefault(host, new Waiting());
    at.overtaken.setCount(sending, 0);
    for (Flow other : at.flows.elementSet()) {
      if (!other.equals(sending) && other.priority().compareTo(sending.priority()) <= 0) {
        require(
            at.overtaken.add(other, 1) < OVERTAKING_MAX,
            "fair turns",
            () -> other + " gets no turn at " + host);
      }
    }
  }

  /** Called after each event. */
  void check() {
    if (simulation.timers.isSettled()) {
      waiting.forEach(this::checkWait);
      if (simulation.now() - statesCheckedNanos >= STATE_CHECK_NANOS) {
        statesCheckedNanos = simulation.now();
        checkStates();
      }
    }
  }

  private void checkWait(SimulatedHost host, Waiting at) {
    // An eighth of the connections is reserved for hosts that have worked before.
    boolean hasRoom =
        simulation.connections.size()
            < plan().connections() - Math.ceilDiv(plan().connections(), 8);
    boolean isStuck =
        (host.connections.isEmpty()
                ? hasRoom
                : host.connections.stream().allMatch(SimulatedConnection::isIdle))
            && simulation.isRouted(host)
            && isPlain(host)
            && byAddress.count(host.address) == host.connections.size()
            && throttles(host).stream()
                .allMatch(one ->
                    one.rate().isEmpty()
                        || simulation.permits.ready(List.of(counter(one, host, ""))));
    long since = at.stuckSinceNanos.orElse(simulation.now());
    at.stuckSinceNanos = isStuck ? OptionalLong.of(since) : OptionalLong.empty();
    boolean mayWait = !isStuck || !host.connections.isEmpty() || !throttles(host).isEmpty();
    require(
        mayWait && simulation.now() - since <= PATIENCE_NANOS,
        "needless wait",
        () ->
            at.claims.size()
                + " claims wait for "
                + host
                + ", which has "
                + host.connections.size()
                + " connections");
  }

  private void checkStates() {
    for (SiteReport site : simulation.zone.siteReports()) {
      long ready =
          site.sources().stream()
              .filter(one -> one.phase() instanceof SiteStatus.Ready && one.connections() == 0)
              .count();
      SimulatedHost host = simulation.hostNamed(site.hosts().getFirst());
      boolean hasBacklog =
          site.waiting() > 0
              || simulation.queue.recordedDemand().limit("default", host.domain).isPresent();
      boolean needsMany = hasBacklog && !isPlain(host);
      require(
          needsMany || ready <= STATES_MAX,
          "state",
          () -> ready + " unused sources at " + site.hosts());
    }
  }
}
