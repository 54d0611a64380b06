package io.mailraft.testkit;

import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.Comparator;
import java.util.Optional;

/** Lookup of an IPv4 address of this machine that is not loopback. */
public final class ExternalAddress {
  private ExternalAddress() {}

  /**
   * Returns an address of the oldest interface that has one, because parallel tests create and
   * delete interfaces. Empty if the machine has only loopback addresses.
   */
  public static Optional<InetAddress> find() throws SocketException {
    return NetworkInterface.networkInterfaces()
        .sorted(Comparator.comparingInt(NetworkInterface::getIndex))
        .flatMap(NetworkInterface::inetAddresses)
        .filter(address -> address instanceof Inet4Address && !address.isLoopbackAddress())
        .findFirst();
  }
}
