package io.mailraft.runtime.limit;

import io.mailraft.runtime.text.AsciiCase;
import java.net.InetAddress;
import java.util.HexFormat;
import java.util.Optional;

/** Network that counts as one client in limits: an IPv4 address or an IPv6 /64. */
public final class ClientNetwork {
  /** Network part of an IPv6 address, in bytes. A client can use all addresses of its /64. */
  private static final int IPV6_NETWORK_BYTES = 8;

  private ClientNetwork() {}

  /** Returns the key for limits per client: the account, or the network without an account. */
  public static String name(Optional<String> accountId, InetAddress client) {
    return accountId
        .map(id -> "account " + AsciiCase.lower(id))
        .orElseGet(() -> "address " + of(client));
  }

  /** Returns the network of an address in hexadecimal digits. */
  public static String of(InetAddress client) {
    byte[] address = client.getAddress();
    return HexFormat.of()
        .formatHex(address, 0, address.length > 4 ? IPV6_NETWORK_BYTES : address.length);
  }
}
