package io.mailraft.delivery.dns;

import io.mailraft.config.value.Cidr;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Check of the addresses to which the DNS records of a recipient domain lead: those of MX hosts and
 * of the policy hosts of MTA-STS. Anybody can publish such records. Thread-safe.
 */
public final class AddressCheck {
  /** Link-local networks, and the IPv6 network in which AWS serves the data of a machine. */
  private static final List<Cidr> LINK_LOCAL =
      networks("169.254.0.0/16", "fe80::/10", "fd00:ec2::/32");

  /** Networks whose addresses end with an IPv4 address (RFC 4291, 2765, 6052, 8215). */
  private static final List<Cidr> IPV4_AT_END =
      networks("::/96", "::ffff:0:0:0/96", "64:ff9b::/96", "64:ff9b:1::/48");

  /** Network whose addresses have an IPv4 address after the prefix (RFC 3056). */
  private static final Cidr SIX_TO_FOUR = Cidr.parse("2002::/16");

  /** Private and shared networks (RFC 1918, 6598, 4193, 3879). */
  private static final List<Cidr> PRIVATE =
      networks(
          "10.0.0.0/8",
          "172.16.0.0/12",
          "192.168.0.0/16",
          "100.64.0.0/10",
          "fc00::/7",
          "fec0::/10");

  private volatile BooleanSupplier refusesPrivate = () -> false;
  private final boolean loopback;
  private final List<Cidr> refused;

  /**
   * @param loopback whether addresses of this machine are allowed; for tests only
   * @param refused networks that the operator refuses
   */
  public AddressCheck(boolean loopback, List<Cidr> refused) {
    this.loopback = loopback;
    this.refused = List.copyOf(refused);
  }

  /** Refuses private networks, too, whenever a condition is true. */
  public void refusePrivateNetworksIf(BooleanSupplier condition) {
    refusesPrivate = condition;
  }

  private static List<Cidr> networks(String... texts) {
    return Stream.of(texts).map(Cidr::parse).toList();
  }

  /**
   * Returns why this node must not connect to an address, like "has a link-local address"; empty if
   * it may.
   */
  public Optional<String> refusal(InetAddress address) {
    return problem(address).or(() -> embeddedIpv4(address).flatMap(this::problem));
  }

  private Optional<String> problem(InetAddress address) {
    if (!loopback
        && (address.isLoopbackAddress()
            || address.isAnyLocalAddress()
            || address.isMulticastAddress())) {
      return Optional.of("points back to this machine");
    }
    if (Cidr.anyContains(LINK_LOCAL, address)) {
      return Optional.of("has a link-local address");
    }
    if (refusesPrivate.getAsBoolean() && Cidr.anyContains(PRIVATE, address)) {
      return Optional.of("is in a refused network (untrustedAccounts)");
    }
    return Cidr.anyContains(refused, address)
        ? Optional.of("is in a refused network (delivery.refusedNetworks)")
        : Optional.empty();
  }

  /** Returns the IPv4 address to which a gateway passes the connections to an IPv6 address. */
  private static Optional<InetAddress> embeddedIpv4(InetAddress address) {
    boolean atEnd = Cidr.anyContains(IPV4_AT_END, address);
    if (!atEnd && !SIX_TO_FOUR.contains(address)) {
      return Optional.empty();
    }
    int start = atEnd ? 12 : 2;
    return Optional.of(DnsAddresses.of(Arrays.copyOfRange(address.getAddress(), start, start + 4)));
  }
}
