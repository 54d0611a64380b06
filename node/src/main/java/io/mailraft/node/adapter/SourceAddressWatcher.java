package io.mailraft.node.adapter;

import io.mailraft.api.log.ConnectionLoan;
import io.mailraft.api.log.NodeAddresses;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.delivery.engine.DeliveryEngine;
import io.mailraft.delivery.route.MachineAddresses;
import io.mailraft.delivery.route.SystemSource;
import io.mailraft.queue.Queue;
import io.mailraft.queue.health.FaultCause;
import io.mailraft.runtime.task.PeriodicTasks;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Task that checks which source addresses this machine has, and passes changes to delivery and to
 * the cluster. The node owns those of {@code node.addresses} and of all pools that its machine has.
 * The announcement also names the zones whose connections this node lends to a spare node.
 */
public final class SourceAddressWatcher {
  private static final Logger LOG = LoggerFactory.getLogger(SourceAddressWatcher.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  private final Queue queue;
  private final DeliveryEngine delivery;
  private final NodeAddresses listeners;
  private final boolean sendsToSink;
  private final AddressFaults faults;
  private volatile List<InetAddress> configured;

  // Used by one thread at a time.
  private List<InetAddress> systemSources = SystemSource.defaults();
  private Set<InetAddress> formerSystemSources = Set.of();
  private Optional<NodeAddresses> announced = Optional.empty();

  /**
   * @param self name of this node
   * @param listeners what the node announces in addition to its sources
   * @param configured the value of {@code node.addresses}
   * @param sendsToSink whether the node binds no source address, so that its machine needs none
   */
  public SourceAddressWatcher(
      String self,
      NodeAddresses listeners,
      List<InetAddress> configured,
      boolean sendsToSink,
      Queue queue,
      DeliveryEngine delivery) {
    this.listeners = listeners.toBuilder().setNetworkId(MachineAddresses.networkId()).build();
    this.configured = configured;
    this.sendsToSink = sendsToSink;
    this.queue = queue;
    this.delivery = delivery;
    this.faults = new AddressFaults(self, node -> queue.health().reports().of(node).isPresent());
  }

  /** Checks the addresses now, and then periodically. Must be called before the node joins. */
  public void start(PeriodicTasks tasks) throws IOException {
    queue.health().faults().watch(FaultCause.ADDRESS_MISSING, faults::missing);
    queue.health().faults().watch(FaultCause.ADDRESS_DUPLICATE, faults::duplicate);
    check();
    tasks.every("source-addresses", INTERVAL, INTERVAL, this::check);
  }

  /** Replaces the value of {@code node.addresses}, from the next check on. */
  public void configure(List<InetAddress> addresses) {
    configured = addresses;
  }

  private void check() throws IOException {
    List<InetAddress> listed = configured; // Read once.
    Set<InetAddress> ofPools = poolAddresses();
    Set<InetAddress> absent = new HashSet<>();
    if (!sendsToSink) {
      followSystemSources();
      absent.addAll(
          MachineAddresses.absent(
              Stream.of(listed, ofPools, formerSystemSources)
                  .flatMap(Collection::stream)
                  .collect(Collectors.toSet())));
      delivery.localAddresses(listed, absent);
    }
    Set<InetAddress> own = new LinkedHashSet<>(listed.isEmpty() ? systemSources : listed);
    List<String> poolOnly =
        texts(ofPools.stream().filter(one -> !own.contains(one) && !absent.contains(one)));
    announce(
        listeners.toBuilder()
            .addAllSources(texts(own.stream().filter(one -> !absent.contains(one))))
            .addAllSources(poolOnly)
            .addAllPoolOnlySources(poolOnly)
            .addAllAbsentSources(texts(listed.stream().filter(absent::contains)))
            .addAllLoans(loans())
            .build());
    faults.review(queue.cluster().nodes(), Set.copyOf(texts(ofPools.stream())), System.nanoTime());
  }

  private List<ConnectionLoan> loans() {
    return delivery.loans().entrySet().stream()
        .map(loan ->
            ConnectionLoan.newBuilder().setZone(loan.getKey()).setBorrower(loan.getValue()).build())
        .toList();
  }

  /** Every machine has all loopback addresses, so those belong to the nodes that list them. */
  private Set<InetAddress> poolAddresses() {
    return queue.settings().orElse(ClusterDocumentSettings.NONE).zones().values().stream()
        .flatMap(zone -> zone.pool().sources().stream())
        .filter(source -> source.proxy().isEmpty())
        .flatMap(source -> source.address().stream())
        .filter(address -> !address.isLoopbackAddress() && !address.isAnyLocalAddress())
        .collect(Collectors.toCollection(LinkedHashSet::new));
  }

  /** Asks the system for its source addresses again if one of them has left, as after DHCP. */
  private void followSystemSources() throws IOException {
    Set<InetAddress> left = MachineAddresses.absent(systemSources);
    if (!left.isEmpty()) {
      formerSystemSources = left;
    }
    if (systemSources.isEmpty() || !formerSystemSources.isEmpty()) {
      systemSources = SystemSource.defaults();
    }
  }

  private void announce(NodeAddresses next) {
    if (announced.filter(next::equals).isEmpty()) {
      if (next.getAbsentSourcesCount() > 0) {
        LOG.info(
            "this machine lacks a part of node.addresses absent={}", next.getAbsentSourcesList());
      }
      announced = Optional.of(next);
      queue.announce(next);
    }
  }

  private static List<String> texts(Stream<InetAddress> addresses) {
    return addresses.map(InetAddress::getHostAddress).toList();
  }
}
