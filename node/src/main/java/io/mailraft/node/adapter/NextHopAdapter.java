package io.mailraft.node.adapter;

import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.delivery.outcome.NextHopWatch;
import io.mailraft.queue.QueueMessages;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.NextHopStates;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.List;
import java.util.Map;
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
  private volatile Set<String> refused = Set.of();

  public NextHopAdapter(QueueMessages queue, NextHopWatch watch, MeterRegistry metrics) {
    this.queue = queue;
    this.watch = watch;
    this.states = new NextHopStates(queue.entries());
    Gauge.builder("mailraft.zones.refused", () -> refused.size())
        .description("zones whose fixed next hop has worked, and now accepts no mail")
        .register(metrics);
  }

  /** Passes the shared states to delivery. Called with each assignment. */
  public void follow(ClusterDocumentSettings settings) {
    List<ZoneConfig> zones = withNextHop(settings);
    watch.keep(zones.stream().map(ZoneConfig::name).collect(Collectors.toSet()));
    zones.forEach(zone -> watch.follow(zone.name(), states.read(zone)));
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
