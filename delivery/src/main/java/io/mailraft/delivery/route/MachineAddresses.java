package io.mailraft.delivery.route;

import com.google.common.base.Splitter;
import io.mailraft.config.value.Cidr;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.nio.channels.DatagramChannel;
import java.nio.channels.UnsupportedAddressTypeException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Check of the addresses that this machine has. Sends nothing.
 *
 * <p>The list of interfaces would not do: it contains IPv6 addresses that are still tentative, and
 * lacks those of local routes, like 127.0.0.0/8. A bind alone would not do either, because it
 * always succeeds with {@code ip_nonlocal_bind}.
 */
public final class MachineAddresses {
  private static final Logger LOG = LoggerFactory.getLogger(MachineAddresses.class);
  private static final int DISCARD_PORT = 9;
  private static final Path IPV6_ROUTES = Path.of("/proc/net/ipv6_route");
  private static final int FLAGS_COLUMN = 8;
  private static final int RTF_LOCAL = 0x80000000;

  private MachineAddresses() {}

  /**
   * Returns the addresses from which this machine cannot open connections now.
   *
   * @throws IOException if the check is not possible, for example without a free file descriptor
   */
  public static Set<InetAddress> absent(Collection<InetAddress> addresses) throws IOException {
    Set<InetAddress> absent = new HashSet<>();
    List<InetAddress> unconfirmed = new ArrayList<>();
    for (InetAddress address : addresses) {
      if (address.isAnyLocalAddress()) {
        continue;
      }
      if (!connectsToItself(address)) {
        absent.add(address);
      } else if (address instanceof Inet6Address
          && SystemSource.of(address).filter(address::equals).isEmpty()) {
        // Linux does not check a bound IPv6 address again. It selects an address of an interface
        // as the source for connections to the same address.
        unconfirmed.add(address);
      }
    }
    if (!unconfirmed.isEmpty()) {
      List<Cidr> networks = localIpv6Networks();
      unconfirmed.stream()
          .filter(address -> !Cidr.anyContains(networks, address))
          .forEach(absent::add);
    }
    return absent;
  }

  private static boolean connectsToItself(InetAddress address) throws IOException {
    try (DatagramChannel socket = DatagramChannel.open()) {
      try {
        socket.bind(new InetSocketAddress(address, 0));
        socket.connect(new InetSocketAddress(address, DISCARD_PORT));
        return true;
      } catch (SocketException | UnsupportedAddressTypeException e) {
        LOG.trace("address is not on this machine address={}", address, e);
        return false;
      }
    }
  }

  /** Returns the networks of {@code ip -6 route add local}. */
  private static List<Cidr> localIpv6Networks() throws IOException {
    List<Cidr> networks = new ArrayList<>();
    for (String line : Files.readAllLines(IPV6_ROUTES)) {
      List<String> columns = Splitter.on(' ').omitEmptyStrings().splitToList(line);
      if ((HexFormat.fromHexDigits(columns.get(FLAGS_COLUMN)) & RTF_LOCAL) != 0) {
        InetAddress first = InetAddress.getByAddress(HexFormat.of().parseHex(columns.get(0)));
        if (first instanceof Inet6Address) {
          networks.add(Cidr.of(first, HexFormat.fromHexDigits(columns.get(1))));
        }
      }
    }
    return networks;
  }

  /**
   * Returns a text that is equal for processes with the same addresses: those in one network
   * namespace of one machine. Empty if the system does not show the namespace.
   */
  public static String networkId() {
    try {
      String id =
          Files.readString(Path.of("/proc/sys/kernel/random/boot_id"))
              + Files.readSymbolicLink(Path.of("/proc/self/ns/net"));
      return UUID.nameUUIDFromBytes(id.getBytes(StandardCharsets.UTF_8)).toString();
    } catch (IOException e) {
      LOG.warn("cannot identify this machine, duplicate addresses are not reported", e);
      return "";
    }
  }
}
