package io.mailraft.admin.domain.check;

import java.net.Inet6Address;
import java.net.InetAddress;

/**
 * Source address that may carry mail of a domain.
 *
 * @param poolEntry how the pool of a zone names the source, like {@code address: 192.0.2.10}
 * @param publicAddress address that receivers see: behind NAT, another one than the local address
 * @param helo name in EHLO; empty if it is unknown
 * @param zone a zone that uses the source
 */
public record SenderSource(String poolEntry, InetAddress publicAddress, String helo, String zone) {

  /** Returns whether the public address can occur on the Internet. */
  boolean isPublic() {
    return isPublicAddress(publicAddress);
  }

  static boolean isPublicAddress(InetAddress publicAddress) {
    byte[] bytes = publicAddress.getAddress();
    int first = bytes[0] & 0xff;
    boolean uniqueLocal = publicAddress instanceof Inet6Address && (first & 0xfe) == 0xfc;
    // Shared address space of carriers (RFC 6598).
    boolean shared = bytes.length == 4 && first == 100 && (bytes[1] & 0xc0) == 64;
    return !uniqueLocal
        && !shared
        && !publicAddress.isSiteLocalAddress()
        && !publicAddress.isLinkLocalAddress()
        && !publicAddress.isLoopbackAddress()
        && !publicAddress.isAnyLocalAddress();
  }
}
