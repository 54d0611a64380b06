package io.mailraft.policy.suppression;

import io.mailraft.config.address.MailDomain;
import io.mailraft.config.value.AsciiCase;
import java.util.Optional;

/**
 * Address of an entry in canonical form: an address such as {@code ada@example.com}, or a domain
 * that stands for all of its addresses, but not for those of its subdomains.
 *
 * <p>Local parts are compared without the case of ASCII letters. RFC 5321 2.4 permits hosts to
 * distinguish the case, but none of the large receivers does.
 */
final class SuppressedAddress {
  private static final int OCTETS_MAX = 320;

  private SuppressedAddress() {}

  /** Returns the canonical form; empty if the text is neither an address nor a domain. */
  static Optional<String> of(String text) {
    int at = text.lastIndexOf('@');
    String local = text.substring(0, Math.max(0, at));
    boolean quoted = local.length() > 1 && local.startsWith("\"") && local.endsWith("\"");
    boolean valid =
        at != 0
            && text.length() <= OCTETS_MAX
            && local
                .chars()
                .noneMatch(
                    c -> c < ' ' || c == 0x7f || (!quoted && (c == ' ' || c == '<' || c == '>')));
    return valid
        ? MailDomain.of(text.substring(at + 1))
            .filter(domain -> at > 0 || domain.indexOf('.') > 0)
            .map(domain -> at < 0 ? domain : of(text, domain))
        : Optional.empty();
  }

  /**
   * Returns the canonical form of a valid address.
   *
   * @param domain canonical domain of the address
   */
  static String of(String address, String domain) {
    return AsciiCase.lower(address.substring(0, address.lastIndexOf('@'))) + '@' + domain;
  }

  /** Returns the domain of a canonical address, or the domain itself. */
  static String domainOf(String canonical) {
    return canonical.substring(canonical.lastIndexOf('@') + 1);
  }
}
