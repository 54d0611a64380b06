package io.mailraft.node.adapter;

import io.mailraft.api.log.NodeAddresses;
import io.mailraft.config.value.Cidr;
import io.mailraft.queue.control.NodeRecord;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Detectors of missing and duplicate source addresses of this node. One thread calls {@link
 * #review}; any thread can read the results.
 */
final class AddressFaults {
  /** Time for which an address can be on no machine, or on two, while it moves. */
  static final Duration MOVE_MAX = Duration.ofSeconds(10);

  private static final int NAMED_MAX = 5;

  /** Networks whose addresses can be in use in several places, as on the bridges of containers. */
  private static final List<Cidr> PRIVATE =
      Stream.of(
              "10.0.0.0/8",
              "100.64.0.0/10",
              "169.254.0.0/16",
              "172.16.0.0/12",
              "192.168.0.0/16",
              "fc00::/7",
              "fe80::/10")
          .map(Cidr::parse)
          .toList();

  private final String self;
  private final Predicate<String> answers;
  private final Finding missing = new Finding("this machine lacks ");
  private final Finding duplicate = new Finding("another machine also has ");

  /** Addresses with one kind of fault. They are reported after {@link #MOVE_MAX}. */
  private static final class Finding {
    private final String prefix;
    private Optional<Long> sinceNanos = Optional.empty();
    private volatile Optional<String> detail = Optional.empty();

    Finding(String prefix) {
      this.prefix = prefix;
    }

    void update(List<String> addresses, long nowNanos) {
      sinceNanos =
          addresses.isEmpty() ? Optional.empty() : Optional.of(sinceNanos.orElse(nowNanos));
      int named = Math.min(NAMED_MAX, addresses.size());
      String more = named < addresses.size() ? " and " + (addresses.size() - named) + " more" : "";
      detail =
          sinceNanos
              .filter(since -> nowNanos - since >= MOVE_MAX.toNanos())
              .map(_ -> prefix + String.join(", ", addresses.subList(0, named)) + more);
    }
  }

  /**
   * @param self name of this node
   * @param answers returns whether a node runs. A dead node keeps its lease for some time
   */
  AddressFaults(String self, Predicate<String> answers) {
    this.self = self;
    this.answers = answers;
  }

  /**
   * Compares the addresses of this node with those of the others.
   *
   * @param ofPools addresses that pools name
   */
  void review(Map<String, NodeRecord> nodes, Set<String> ofPools, long nowNanos) {
    NodeAddresses own =
        Optional.ofNullable(nodes.get(self))
            .map(NodeRecord::addresses)
            .orElse(NodeAddresses.getDefaultInstance());
    List<NodeRecord> others =
        nodes.values().stream().filter(node -> !node.name().equals(self)).toList();
    missing.update(missingAddresses(own, others), nowNanos);
    duplicate.update(duplicateAddresses(own, others, ofPools), nowNanos);
  }

  /** Leaves out floating addresses: those that another node has, had last, or waits for. */
  private static List<String> missingAddresses(NodeAddresses own, List<NodeRecord> others) {
    Set<String> floating = new HashSet<>();
    for (NodeRecord other : others) {
      floating.addAll(other.addresses().getSourcesList());
      floating.addAll(other.addresses().getAbsentSourcesList());
    }
    return own.getAbsentSourcesList().stream().filter(one -> !floating.contains(one)).toList();
  }

  private List<String> duplicateAddresses(
      NodeAddresses own, List<NodeRecord> others, Set<String> ofPools) {
    Set<String> sources = new HashSet<>(own.getSourcesList());
    return others.stream()
        .filter(other -> other.live() && answers.test(other.name()))
        .filter(other -> areOnDifferentMachines(own, other.addresses()))
        .flatMap(other ->
            other.addresses().getSourcesList().stream()
                .filter(address -> sources.contains(address) && mustBeUnique(address, ofPools))
                .map(address -> address + " (node " + other.name() + ")"))
        .sorted()
        .toList();
  }

  private static boolean areOnDifferentMachines(NodeAddresses one, NodeAddresses other) {
    return !one.getNetworkId().isEmpty()
        && !other.getNetworkId().isEmpty()
        && !one.getNetworkId().equals(other.getNetworkId());
  }

  private static boolean mustBeUnique(String text, Set<String> ofPools) {
    InetAddress address = InetAddress.ofLiteral(text);
    return !address.isLoopbackAddress()
        && !address.isAnyLocalAddress()
        && (ofPools.contains(text) || !Cidr.anyContains(PRIVATE, address));
  }

  /** Returns the addresses that only this node lists, and that its machine lacks. */
  Optional<String> missing() {
    return missing.detail;
  }

  /** Returns the addresses of this node that a node on another machine has, too. */
  Optional<String> duplicate() {
    return duplicate.detail;
  }
}
