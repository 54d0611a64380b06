package io.mailraft.queue.health;

import io.mailraft.api.link.Fault;
import io.mailraft.api.link.HealthReport;
import io.mailraft.api.link.ReceiverContact;
import java.time.InstantSource;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Present faults of this node, as its detectors report them. Logs each start and end. Thread-safe.
 */
public final class NodeFaults {
  private static final Logger LOG = LoggerFactory.getLogger(NodeFaults.class);

  private final InstantSource clock;
  private final Map<FaultCause, Supplier<Optional<String>>> detectors = new ConcurrentHashMap<>();
  private volatile Map<FaultCause, Fault> present = Map.of();

  private volatile Supplier<List<ReceiverContact>> contacts = List::of;
  private volatile Supplier<Set<String>> zonesWithoutSource = Set::of;
  private volatile Supplier<Set<String>> fullZones = Set::of;
  private volatile Supplier<Set<String>> zonesWithoutConnections = Set::of;

  public NodeFaults(InstantSource clock) {
    this.clock = clock;
  }

  /**
   * Sets the detector of a cause.
   *
   * @param detector returns what is wrong, or empty if nothing is. It must not wait for a disk or
   *     the network, because one thread calls all detectors
   * @throws IllegalStateException if the cause has a detector already
   */
  public void watch(FaultCause cause, Supplier<Optional<String>> detector) {
    if (detectors.putIfAbsent(cause, detector) != null) {
      throw new IllegalStateException("second detector of " + cause.label());
    }
  }

  /** Sets the source of this node's results with receivers, which must not block. */
  public void reportContacts(Supplier<List<ReceiverContact>> source) {
    contacts = source;
  }

  /** Sets the supplier of the zones whose sources all have a failed proxy. It must not block. */
  public void reportZonesWithoutSource(Supplier<Set<String>> supplier) {
    zonesWithoutSource = supplier;
  }

  /** Sets the supplier of the zones whose mail waits for a connection. It must not block. */
  public void reportFullZones(Supplier<Set<String>> supplier) {
    fullZones = supplier;
  }

  /** Sets the supplier of the zones with {@link FaultCause#NO_CONNECTIONS}. It must not block. */
  public void reportZonesWithoutConnections(Supplier<Set<String>> supplier) {
    zonesWithoutConnections = supplier;
  }

  /**
   * Calls all detectors. Called periodically, on one thread.
   *
   * @throws RuntimeException of a detector, after the other ones were called. The fault of this
   *     detector stays as it was
   */
  public void check() {
    Map<FaultCause, Fault> before = present;
    Map<FaultCause, Fault> found = new EnumMap<>(FaultCause.class);
    Optional<RuntimeException> failure = Optional.empty();
    for (Map.Entry<FaultCause, Supplier<Optional<String>>> detector : detectors.entrySet()) {
      FaultCause cause = detector.getKey();
      Optional<Fault> earlier = Optional.ofNullable(before.get(cause));
      try {
        detector
            .getValue()
            .get()
            .map(detail ->
                earlier.orElseGet(() -> begin(cause, detail)).toBuilder().setDetail(detail).build())
            .ifPresent(fault -> found.put(cause, fault));
      } catch (RuntimeException e) {
        earlier.ifPresent(fault -> found.put(cause, fault));
        failure = Optional.of(e);
      }
    }
    present = found;
    before.keySet().stream()
        .filter(cause -> !found.containsKey(cause))
        .forEach(cause ->
            LOG.atInfo().addKeyValue("cause", cause.label()).log("fault of this node has ended"));
    if (failure.isPresent()) {
      throw failure.get();
    }
  }

  private Fault begin(FaultCause cause, String detail) {
    LOG.atWarn()
        .addKeyValue("cause", cause.label())
        .addKeyValue("detail", detail)
        .addKeyValue("remedy", cause.remedy())
        .log("this node is sick");
    return cause.fault(detail, clock.millis());
  }

  /** Returns whether the last check has found a fault with this cause. */
  public boolean has(FaultCause cause) {
    return present.containsKey(cause);
  }

  /** Returns what the last check has found for this cause; empty if it has found no fault. */
  public Optional<String> detail(FaultCause cause) {
    return Optional.ofNullable(present.get(cause)).map(Fault::getDetail);
  }

  /** Returns the work that this node leaves to other nodes, as of the last check. */
  public TransferredWork transferredWork() {
    return TransferredWork.of(present.keySet().stream());
  }

  /** Returns the report for other nodes. */
  public HealthReport report() {
    return HealthReport.newBuilder()
        .addAllFaults(present.values())
        .addAllContacts(contacts.get())
        .addAllFullZones(fullZones.get())
        .addAllZonesWithoutSource(zonesWithoutSource.get())
        .addAllZonesWithoutConnections(zonesWithoutConnections.get())
        .build();
  }
}
