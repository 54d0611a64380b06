package io.mailraft.node.adapter;

import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.zone.RefusedMail;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.delivery.outcome.NextHopRefusals;
import io.mailraft.delivery.outcome.NextHopWatch;
import io.mailraft.queue.QueueMessages;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.NextHopStates;
import io.mailraft.queue.replica.RefusedMailStore;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Adapter that shares between the nodes whether fixed next hops work. */
public final class NextHopAdapter {
  private static final Logger LOG = LoggerFactory.getLogger(NextHopAdapter.class);

  private final QueueMessages queue;
  private final NextHopWatch watch;
  private final NextHopStates states;
  private final NextHopRefusals refusals;
  private final RefusedMailStore balances;
  private volatile Set<String> refused = Set.of();

  public NextHopAdapter(
      QueueMessages queue, NextHopWatch watch, NextHopRefusals refusals, MeterRegistry metrics) {
    this.refusals = refusals;
    this.balances = new RefusedMailStore(queue.entries());
    this.queue = queue;
    this.watch = watch;
    this.states = new NextHopStates(queue.entries());
    Gauge.builder("mailraft.zones.refused", () -> refused.size())
        .description("zones whose fixed next hop accepts no mail")
        .register(metrics);
  }

  /** Passes the fixed next hops to delivery. Called before delivery gets an assignment. */
  public void follow(ClusterDocumentSettings settings) {
    List<ZoneConfig> zones = withNextHop(settings);
    watch.follow(zones.stream().map(ZoneConfig::name).collect(Collectors.toSet()));
    Map<NextHopRefusals.Hop, Optional<RefusedMail>> stored = new HashMap<>();
    for (ZoneConfig zone : zones) {
      for (String host : zone.hosts()) {
        stored.put(new NextHopRefusals.Hop(zone.name(), host), balances.read(zone, host));
      }
    }
    refusals.follow(stored);
  }

  /**
   * Stores the results of this node, and passes on those of the others. Called periodically.
   *
   * @throws QueueException if a state cannot be stored
   */
  public void share() throws QueueException {
    ClusterDocumentSettings settings = queue.settings().orElse(ClusterDocumentSettings.NONE);
    for (ZoneConfig zone : withNextHop(settings)) {
      states.update(zone, watch.takeResults(zone.name())::applyTo);
      for (String host : zone.hosts()) {
        refusals.share(
            new NextHopRefusals.Hop(zone.name(), host),
            change -> balances.update(zone, host, change));
      }
    }
    follow(settings);
    Map<String, String> now = queue.refusedZones();
    now.forEach((zone, reply) -> {
      if (!refused.contains(zone)) {
        LOG.warn("next hop accepts no mail zone={} reply=\"{}\"", zone, reply);
      }
    });
    refused = now.keySet();
  }

  private static List<ZoneConfig> withNextHop(ClusterDocumentSettings settings) {
    return settings.zones().values().stream().filter(zone -> zone.host().isPresent()).toList();
  }
}
