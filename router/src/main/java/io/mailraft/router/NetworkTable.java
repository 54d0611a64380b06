package io.mailraft.router;

import io.mailraft.config.value.Cidr;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;

/**
 * Lookup table from networks to zones. The longest prefix wins.
 *
 * <p>A lookup costs one probe for each prefix length that occurs in the address's family.
 */
final class NetworkTable {
  private static final int IPV4_BYTES = 4;

  /** Leading bits of an address, as a map key. */
  private record Bits(long high, long low, int prefix) {
    Bits first(int bits) {
      return new Bits(high & mask(bits), low & mask(bits - Long.SIZE), bits);
    }

    /** Returns a mask of the first bits of a word; no bits for 0 and less, all for 64 and more. */
    private static long mask(int bits) {
      return bits <= 0 ? 0 : bits >= Long.SIZE ? -1L : -1L << (Long.SIZE - bits);
    }
  }

  /** Networks of one address family. */
  private static final class Family {
    private final Map<Bits, Match> networks = new HashMap<>();
    private final TreeSet<Integer> prefixSet = new TreeSet<>();
    private int[] longestFirst = {};

    void add(String zone, Cidr network) {
      networks.putIfAbsent(
          words(network.network().getAddress()).first(network.prefix()),
          new Match(zone, network.toString()));
      if (prefixSet.add(network.prefix())) {
        longestFirst = prefixSet.descendingSet().stream().mapToInt(Integer::intValue).toArray();
      }
    }

    Optional<Match> find(byte[] address) {
      Bits whole = words(address);
      for (int prefix : longestFirst) {
        Match match = networks.get(whole.first(prefix));
        if (match != null) {
          return Optional.of(match);
        }
      }
      return Optional.empty();
    }
  }

  private final Family ipv4 = new Family();
  private final Family ipv6 = new Family();

  /** Adds the networks of a zone. If two zones have an equal network, the first zone keeps it. */
  void add(String zone, List<Cidr> added) {
    for (Cidr network : added) {
      family(network.network().getAddress()).add(zone, network);
    }
  }

  /** Returns the smallest network that contains an address. */
  Optional<Match> find(InetAddress address) {
    byte[] bytes = address.getAddress();
    return family(bytes).find(bytes);
  }

  private Family family(byte[] address) {
    return address.length == IPV4_BYTES ? ipv4 : ipv6;
  }

  /** Returns all bits of an address. An IPv4 address fills the first word from its high end. */
  private static Bits words(byte[] address) {
    byte[] wide = Arrays.copyOf(address, 2 * Long.BYTES);
    return new Bits(word(wide, 0), word(wide, Long.BYTES), 2 * Long.SIZE);
  }

  private static long word(byte[] bytes, int from) {
    long word = 0;
    for (int i = from; i < from + Long.BYTES; i++) {
      word = word << Byte.SIZE | (bytes[i] & 0xff);
    }
    return word;
  }
}
