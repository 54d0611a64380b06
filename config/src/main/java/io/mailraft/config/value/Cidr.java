package io.mailraft.config.value;

import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.runtime.text.TextForm;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;

/**
 * A network in CIDR notation, IPv4 or IPv6.
 *
 * @param network first address of the network
 * @param prefix prefix length in bits
 */
public record Cidr(InetAddress network, int prefix) {

  private static final TextForm PREFIX = TextForm.digits(3);

  public Cidr {
    int bits = network.getAddress().length * 8;
    if (prefix < 0 || prefix > bits) {
      throw new IllegalArgumentException("the prefix " + prefix + " is not in 0 to " + bits);
    }
    InetAddress first = first(network, prefix);
    if (!first.equals(network)) {
      throw new IllegalArgumentException(
          network.getHostAddress()
              + " has bits set beyond its prefix; write "
              + first.getHostAddress()
              + "/"
              + prefix);
    }
  }

  /**
   * Parses a network such as {@code 192.0.2.0/24}, or a single address.
   *
   * @throws IllegalArgumentException if the text is not a network; the message says what is
   *     expected
   */
  public static Cidr parse(String text) {
    int slash = text.indexOf('/');
    InetAddress network =
        HostNames.literal(slash < 0 ? text : text.substring(0, slash))
            .orElseThrow(() ->
                new IllegalArgumentException(
                    ConfigProblems.quoted(text)
                        + " is not a network; write address/prefix, like 192.0.2.0/24"));
    if (slash < 0) {
      return new Cidr(network, network.getAddress().length * 8);
    }
    String prefix = text.substring(slash + 1);
    if (!PREFIX.matches(prefix)) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(text) + ": the prefix is not a number");
    }
    return new Cidr(network, Integer.parseInt(prefix));
  }

  /**
   * Returns the network that contains an address.
   *
   * @param address any address of the network
   */
  public static Cidr of(InetAddress address, int prefix) {
    return new Cidr(first(address, prefix), prefix);
  }

  private static InetAddress first(InetAddress address, int prefix) {
    byte[] bytes = address.getAddress();
    for (int bit = prefix; bit < bytes.length * 8; bit++) {
      bytes[bit >> 3] &= (byte) ~(0x80 >> (bit & 7));
    }
    try {
      return InetAddress.getByAddress(bytes);
    } catch (UnknownHostException e) {
      throw new AssertionError("4 or 16 bytes are always an address", e);
    }
  }

  /** Returns whether one of the networks contains an address. */
  public static boolean anyContains(List<Cidr> networks, InetAddress address) {
    return networks.stream().anyMatch(network -> network.contains(address));
  }

  /** Returns whether the address is in this network. An address of the other family never is. */
  public boolean contains(InetAddress address) {
    byte[] ours = network.getAddress();
    byte[] theirs = address.getAddress();
    if (ours.length != theirs.length) {
      return false;
    }
    for (int bit = 0; bit < prefix; bit++) {
      int mask = 0x80 >> (bit & 7);
      if (((ours[bit >> 3] ^ theirs[bit >> 3]) & mask) != 0) {
        return false;
      }
    }
    return true;
  }

  @Override
  public String toString() {
    return network.getHostAddress() + "/" + prefix;
  }
}
