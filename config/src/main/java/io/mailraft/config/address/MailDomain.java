package io.mailraft.config.address;

import io.mailraft.config.value.DomainName;
import io.mailraft.config.value.HostNames;
import io.mailraft.runtime.text.AsciiCase;
import java.net.InetAddress;
import java.util.Optional;

/**
 * Domains of mail addresses.
 *
 * <p>Domains are returned in the canonical form of {@link DomainName}, so that each one is queued,
 * counted and throttled under a single name. An address literal keeps its brackets.
 */
public final class MailDomain {
  private static final int LITERAL_CHARS_MAX = 60;
  private static final String IPV6_TAG = "ipv6:";

  private MailDomain() {}

  /**
   * Returns the domain of an address.
   *
   * @param address without angle brackets; a quoted local part may contain an {@code @}
   * @return empty if the address has no valid domain
   */
  public static Optional<String> ofAddress(String address) {
    int at = address.lastIndexOf('@');
    return at < 1 ? Optional.empty() : of(address.substring(at + 1));
  }

  /** Returns the canonical form of a domain or an address literal; empty if the text is neither. */
  public static Optional<String> of(String text) {
    return text.startsWith("[") ? literal(text) : DomainName.of(text);
  }

  /** Like {@link #of}, for a domain that a user has typed alone. It can end with a dot. */
  public static Optional<String> ofInput(String text) {
    String name = text.strip();
    return of(name.endsWith(".") ? name.substring(0, name.length() - 1) : name);
  }

  /**
   * Returns an address literal as {@code [192.0.2.1]} or {@code [IPv6:2001:db8:0:0:0:0:0:1]},
   * whatever its spelling was (RFC 5321 4.1.3).
   */
  private static Optional<String> literal(String text) {
    if (!text.endsWith("]") || text.length() > LITERAL_CHARS_MAX) {
      return Optional.empty();
    }
    String inner = AsciiCase.lower(text.substring(1, text.length() - 1));
    boolean tagged = inner.startsWith(IPV6_TAG);
    String address = tagged ? inner.substring(IPV6_TAG.length()) : inner;
    // An IPv4-mapped IPv6 address becomes the IPv4 address.
    return HostNames.literal(address)
        .filter(_ -> tagged == address.contains(":"))
        .map(InetAddress::getHostAddress)
        .map(spelled -> spelled.contains(":") ? "[IPv6:" + spelled + "]" : "[" + spelled + "]");
  }
}
