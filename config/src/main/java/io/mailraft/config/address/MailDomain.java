package io.mailraft.config.address;

import com.google.re2j.Pattern;
import io.mailraft.config.value.AsciiCase;
import io.mailraft.config.value.DomainName;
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
  private static final Pattern IPV4 =
      Pattern.compile("(0|[1-9][0-9]{0,2})(\\.(0|[1-9][0-9]{0,2})){3}");
  private static final Pattern IPV6 = Pattern.compile("[0-9a-f:.]*:[0-9a-f:.]*");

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
    if (!(tagged ? IPV6 : IPV4).matcher(address).matches()) {
      return Optional.empty();
    }
    try {
      String spelled = InetAddress.ofLiteral(address).getHostAddress();
      // An IPv4-mapped IPv6 address becomes the IPv4 address.
      return Optional.of(spelled.indexOf(':') < 0 ? "[" + spelled + "]" : "[IPv6:" + spelled + "]");
    } catch (IllegalArgumentException e) {
      return Optional.empty(); // Matches the pattern but is out of range, such as 999.1.1.1.
    }
  }
}
