package io.mailraft.node.adapter;

import io.mailraft.api.link.ReceiverContact;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.delivery.reach.Contact;
import io.mailraft.delivery.reach.OtherNodes;
import io.mailraft.delivery.reach.Reachability;
import io.mailraft.queue.QueueStatus;
import io.mailraft.queue.control.Assignments;
import io.mailraft.queue.control.NodeAssignment;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.queue.health.FaultCause;
import io.mailraft.queue.health.HealthReports;
import io.mailraft.queue.health.NodeFaults;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Adapter between delivery and the health reports, which list the receivers of each node. */
public final class ReachabilityAdapter implements OtherNodes {
  private final String self;
  private final QueueStatus queue;

  public ReachabilityAdapter(String self, QueueStatus queue) {
    this.self = self;
    this.queue = queue;
  }

  /** Adds the faults and the results of delivery to the health report of this node. */
  public static void report(Reachability reachability, NodeFaults faults) {
    faults.watch(FaultCause.NO_CONNECTIONS, reachability.connections()::fault);
    faults.watch(FaultCause.NO_DNS, reachability.resolver()::fault);
    faults.reportZonesWithoutConnections(reachability.connections()::sickZones);
    faults.reportContacts(() ->
        reachability.contacts(System.nanoTime()).stream()
            .map(ReachabilityAdapter::reported)
            .toList());
  }

  private static ReceiverContact reported(Contact contact) {
    return ReceiverContact.newBuilder()
        .setZone(contact.zone())
        .setReceiver(contact.receiver())
        .setHost(contact.host().orElse(""))
        // Rounded up, so that the result never seems newer than it is.
        .setAgeMillis(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - contact.nanos()) + 1)
        .build();
  }

  @Override
  public List<Peer> serving(String zone) {
    return peers(
            zone,
            assignments()
                .flatMap(all -> all.zones().getOrDefault(zone, List.of()).stream())
                .filter(share -> share.connections() > 0)
                .map(Assignments.Share::node))
        .toList();
  }

  @Override
  public List<Peer> spare(String zone) {
    return peers(zone, assignments().flatMap(all -> all.spareNodes(zone).stream())).toList();
  }

  @Override
  public List<Peer> witnesses(String zone) {
    Map<String, ZoneConfig> zones = queue.settings().orElse(ClusterDocumentSettings.NONE).zones();
    ZoneConfig own = zones.get(zone);
    if (own == null) {
      return List.of();
    }
    // A receiver can block the addresses of one zone, so other zones are the last resort.
    boolean isAlone =
        assignments()
            .flatMap(all -> all.zones().getOrDefault(zone, List.of()).stream())
            .allMatch(share -> share.node().equals(self));
    Set<String> similar =
        zones.values().stream()
            .filter(other -> isAlone || other.name().equals(zone))
            .filter(other -> other.host().equals(own.host()) && other.port() == own.port())
            .map(ZoneConfig::name)
            .collect(Collectors.toSet());
    return queue.cluster().nodes().values().stream()
        .filter(node -> !node.name().equals(self))
        .map(node -> peer(node, similar, queue.health().reports()))
        .toList();
  }

  private Stream<Assignments> assignments() {
    return queue.assignment().stream().map(NodeAssignment::assignments);
  }

  /** Returns the given nodes as peers, except those that cannot take over mail of the zone. */
  private Stream<Peer> peers(String zone, Stream<String> nodes) {
    HealthReports reports = queue.health().reports();
    return nodes
        .filter(node -> !node.equals(self) && reports.unreachedZones(node, Set.of(zone)).isEmpty())
        .filter(node -> !reports.haveNoSource(List.of(node), zone))
        .flatMap(node -> Optional.ofNullable(queue.cluster().nodes().get(node)).stream())
        .map(node -> peer(node, Set.of(zone), reports));
  }

  private static Peer peer(NodeRecord node, Set<String> zones, HealthReports reports) {
    List<Contact> contacts =
        reports.timed(node.name()).stream()
            .flatMap(timed ->
                timed.report().getContactsList().stream()
                    .filter(contact -> zones.contains(contact.getZone()))
                    .map(contact -> contact(contact, timed.requestedNanos())))
            .toList();
    return new Peer(node.number(), node.name(), contacts);
  }

  private static Contact contact(ReceiverContact reported, long requestedNanos) {
    return new Contact(
        reported.getZone(),
        reported.getReceiver(),
        Optional.of(reported.getHost()).filter(host -> !host.isEmpty()),
        requestedNanos - TimeUnit.MILLISECONDS.toNanos(reported.getAgeMillis()));
  }
}
