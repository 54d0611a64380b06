package io.mailraft.delivery.route;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.netty.channel.Channel;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;

/**
 * The node's own addresses, which zones without a pool use as source addresses. Thread-safe.
 *
 * <p>A loopback source address can reach only loopback addresses, so it is used only for those. If
 * the node has no other address, the system chooses the source address. Addresses of pools and
 * suspended addresses are excluded in both cases.
 */
public final class DefaultSources {
  /** Text of the sources of a node whose addresses are not configured. */
  public static final String ANY = "any";

  private final AtomicInteger turn = new AtomicInteger();

  @GuardedBy("this")
  private List<InetAddress> local;

  @GuardedBy("this")
  private Set<String> excluded = Set.of();

  private volatile Set<InetAddress> absent = Set.of();
  private volatile Addresses addresses;

  /**
   * The addresses that can be used now. If two values are equal, connections can stay open.
   *
   * @param usable configured addresses that are neither absent nor excluded
   * @param systemChooses whether the system chooses the source of connections to other machines
   * @param excluded excluded addresses that the system could choose
   */
  record Addresses(List<InetAddress> usable, boolean systemChooses, Set<String> excluded) {}

  public DefaultSources(List<InetAddress> localAddresses) {
    this.local = localAddresses;
    this.addresses = addresses(localAddresses, Set.of(), Set.of());
  }

  /** Replaces the addresses of this node, and the addresses that its machine lacks. */
  public synchronized void replace(List<InetAddress> localAddresses, Set<InetAddress> lacking) {
    if (!local.equals(localAddresses) || !absent.equals(lacking)) {
      local = localAddresses;
      absent = Set.copyOf(lacking);
      addresses = addresses(local, absent, excluded);
    }
  }

  /** Returns whether a socket is bound to an address that has left the machine. */
  public boolean hasLostAddress(Channel channel) {
    return channel.localAddress() instanceof InetSocketAddress bound
        && absent.contains(bound.getAddress());
  }

  /** Excludes the addresses of pools, and suspended addresses. */
  public synchronized void exclude(Set<String> unusable) {
    excluded = unusable;
    addresses = addresses(local, absent, excluded);
  }

  private static Addresses addresses(
      List<InetAddress> local, Set<InetAddress> absent, Set<String> excluded) {
    List<InetAddress> configured =
        local.stream().filter(address -> !address.isAnyLocalAddress()).toList();
    boolean systemChooses = configured.stream().allMatch(InetAddress::isLoopbackAddress);
    return new Addresses(
        configured.stream()
            .filter(address -> !absent.contains(address))
            .filter(address -> !excluded.contains(address.getHostAddress()))
            .toList(),
        systemChooses,
        excluded.stream()
            .filter(text -> systemChooses || InetAddress.ofLiteral(text).isLoopbackAddress())
            .collect(Collectors.toUnmodifiableSet()));
  }

  /** Returns the addresses that zones without a pool can use. */
  Addresses addresses() {
    return addresses;
  }

  private List<InetAddress> usable(boolean loopback) {
    return addresses.usable().stream()
        .filter(address -> address.isLoopbackAddress() == loopback)
        .toList();
  }

  /**
   * Returns the address that represents all of them if connections are counted by source: the first
   * one.
   */
  public String text() {
    List<InetAddress> outside = usable(false);
    List<InetAddress> first = outside.isEmpty() ? addresses.usable() : outside;
    return first.isEmpty() ? ANY : first.getFirst().getHostAddress();
  }

  /** Returns whether the node can connect to the target from an address that is not excluded. */
  boolean reaches(InetAddress target) {
    if (!fitting(target).isEmpty()) {
      return true;
    }
    Addresses present = addresses;
    return (target.isLoopbackAddress() || present.systemChooses())
        && (present.excluded().isEmpty()
            || SystemSource.of(target)
                .filter(source -> present.excluded().contains(source.getHostAddress()))
                .isEmpty());
  }

  /** Returns the address to bind, in turn; empty if the system chooses. */
  public Optional<InetAddress> pick(InetAddress target) {
    List<InetAddress> fitting = fitting(target);
    return fitting.isEmpty()
        ? Optional.empty()
        : Optional.of(fitting.get(Math.floorMod(turn.getAndIncrement(), fitting.size())));
  }

  private List<InetAddress> fitting(InetAddress target) {
    return usable(target.isLoopbackAddress()).stream()
        .filter(address -> sameFamily(address, target))
        .toList();
  }

  private static boolean sameFamily(InetAddress one, InetAddress other) {
    return one instanceof Inet4Address == other instanceof Inet4Address;
  }
}
