package io.mailraft.delivery.dns;

import io.mailraft.config.value.Cidr;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Check of the addresses to which foreign DNS records lead: those of MX hosts, of the policy hosts
 * of MTA-STS, and of name servers. Anybody can publish such records. Thread-safe.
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

  /**
   * Private and shared networks (RFC 1918, 6598, 4193, 3879), reserved ones that clouds use in the
   * same way (RFC 6890), and the address at which Azure serves the settings of a machine.
   */
  private static final List<Cidr> PRIVATE =
      networks(
          "10.0.0.0/8",
          "172.16.0.0/12",
          "192.168.0.0/16",
          "100.64.0.0/10",
          "fc00::/7",
          "fec0::/10",
          "0.0.0.0/8",
          "192.0.0.0/24",
          "240.0.0.0/4",
          "168.63.129.16/32");

  /** Reason why this node must not connect to an address. */
  public enum Refusal {
    THIS_MACHINE("points back to this machine"),
    LINK_LOCAL("has a link-local address"),
    REFUSED_NETWORK("is in a refused network (delivery.refusedNetworks)"),
    /** The operator may only have forgotten to list the network. */
    PRIVATE_NETWORK("is in a private network that is not in delivery.allowedNetworks");

    private final String text;

    Refusal(String text) {
      this.text = text;
    }

    /** Returns the words that follow the name of the host in a message. */
    public String text() {
      return text;
    }
  }

  private volatile BooleanSupplier untrustedAccounts = () -> false;
  private final boolean loopback;
  private final List<Cidr> refused;
  private final List<Cidr> allowed;

  /**
   * @param loopback whether addresses of this machine are allowed; for tests only
   * @param refused networks that the operator refuses
   * @param allowed private networks that the operator allows, unless they are also refused
   */
  public AddressCheck(boolean loopback, List<Cidr> refused, List<Cidr> allowed) {
    this.loopback = loopback;
    this.refused = List.copyOf(refused);
    this.allowed = List.copyOf(allowed);
  }

  /** Refuses name servers on loopback and in private networks whenever a condition is true. */
  public void refuseInternalNameServersIf(BooleanSupplier condition) {
    untrustedAccounts = condition;
  }

  private static List<Cidr> networks(String... texts) {
    return Stream.of(texts).map(Cidr::parse).toList();
  }

  /** Returns why this node must not connect to an MX host or a policy host; empty if it may. */
  public Optional<Refusal> refusal(InetAddress address) {
    List<InetAddress> forms = forms(address);
    return permanentRefusal(forms)
        .or(() ->
            isIn(PRIVATE, forms) && !isIn(allowed, forms)
                ? Optional.of(Refusal.PRIVATE_NETWORK)
                : Optional.empty());
  }

  /**
   * Returns whether this node may query the name server of a sender domain. The operator's own name
   * server can run in a private network or on the machine of a node, but that of a customer cannot.
   */
  boolean allowsNameServer(InetAddress address) {
    List<InetAddress> forms = forms(address);
    return untrustedAccounts.getAsBoolean()
        ? permanentRefusal(forms).isEmpty() && !isIn(PRIVATE, forms)
        : permanentRefusal(forms).isEmpty() || address.isLoopbackAddress();
  }

  private Optional<Refusal> permanentRefusal(List<InetAddress> forms) {
    if (!loopback && forms.stream().anyMatch(AddressCheck::isOfThisMachine)) {
      return Optional.of(Refusal.THIS_MACHINE);
    }
    if (isIn(LINK_LOCAL, forms)) {
      return Optional.of(Refusal.LINK_LOCAL);
    }
    return isIn(refused, forms) ? Optional.of(Refusal.REFUSED_NETWORK) : Optional.empty();
  }

  private static boolean isOfThisMachine(InetAddress address) {
    return address.isLoopbackAddress()
        || address.isAnyLocalAddress()
        || address.isMulticastAddress();
  }

  private static boolean isIn(List<Cidr> networks, List<InetAddress> forms) {
    return forms.stream().anyMatch(address -> Cidr.anyContains(networks, address));
  }

  /** Returns an address, and the IPv4 address that it contains. */
  private static List<InetAddress> forms(InetAddress address) {
    return embeddedIpv4(address)
        .filter(_ -> !address.isLoopbackAddress())
        .map(inner -> List.of(address, inner))
        .orElse(List.of(address));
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
