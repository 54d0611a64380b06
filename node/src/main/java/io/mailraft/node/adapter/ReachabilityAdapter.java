package io.mailraft.node.adapter;

import io.mailraft.api.link.ReceiverContact;
import io.mailraft.delivery.reach.Contact;
import io.mailraft.delivery.reach.OtherNodes;
import io.mailraft.delivery.reach.Reachability;
import io.mailraft.queue.Queue;
import io.mailraft.queue.control.Assignments;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.queue.health.FaultCause;
import io.mailraft.queue.health.HealthReports;
import io.mailraft.queue.health.NodeFaults;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** Adapter between delivery and the health reports, which list the receivers of each node. */
public final class ReachabilityAdapter implements OtherNodes {
  private final String self;
  private final Queue queue;

  public ReachabilityAdapter(String self, Queue queue) {
    this.self = self;
    this.queue = queue;
  }

  /** Adds the faults and the results of delivery to the health report of this node. */
  public static void report(Reachability reachability, NodeFaults faults) {
    faults.watch(FaultCause.NO_CONNECTIONS, reachability.connections()::fault);
    faults.watch(FaultCause.NO_DNS, reachability.resolver()::fault);
    faults.reportZonesWithoutConnections(reachability.connections()::sickZones);
    faults.reportContacts(
        () ->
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
    HealthReports reports = queue.health().reports();
    return queue.assignment().stream()
        .flatMap(
            assignment -> assignment.assignments().zones().getOrDefault(zone, List.of()).stream())
        .filter(share -> share.connections() > 0)
        .map(Assignments.Share::node)
        .filter(node -> !node.equals(self) && reports.unreachedZones(node, Set.of(zone)).isEmpty())
        .filter(node -> !reports.haveNoSource(List.of(node), zone))
        .flatMap(node -> Optional.ofNullable(queue.cluster().nodes().get(node)).stream())
        .map(node -> peer(node, zone, reports))
        .toList();
  }

  private static Peer peer(NodeRecord node, String zone, HealthReports reports) {
    List<Contact> contacts =
        reports.timed(node.name()).stream()
            .flatMap(
                timed ->
                    timed.report().getContactsList().stream()
                        .filter(contact -> contact.getZone().equals(zone))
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
