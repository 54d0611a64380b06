package io.mailraft.admin.domain.dns;

import io.mailraft.config.value.Cidr;
import java.net.InetAddress;
import java.util.Optional;

/** IP addresses in DNS records. */
public final class Addresses {
  private Addresses() {}

  /** Returns the address of a literal; empty for any other text. */
  public static Optional<InetAddress> literal(String text) {
    if (text.indexOf('/') >= 0) {
      return Optional.empty();
    }
    try {
      return Optional.of(Cidr.parse(text).network());
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  /** Returns the name whose PTR records belong to an address (RFC 1035 3.5, RFC 3596 2.5). */
  public static String reverseName(InetAddress address) {
    byte[] bytes = address.getAddress();
    StringBuilder name = new StringBuilder();
    for (int i = bytes.length - 1; i >= 0; i--) {
      if (bytes.length == 4) {
        name.append(bytes[i] & 0xff).append('.');
      } else {
        name.append(Character.forDigit(bytes[i] & 15, 16)).append('.');
        name.append(Character.forDigit((bytes[i] >> 4) & 15, 16)).append('.');
      }
    }
    return name.append(bytes.length == 4 ? "in-addr.arpa" : "ip6.arpa").toString();
  }
}
