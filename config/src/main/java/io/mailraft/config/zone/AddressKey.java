package io.mailraft.config.zone;

import io.mailraft.config.address.MailAddress;
import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.value.DomainName;

/** Form in which routing compares addresses: in lower case, with the canonical domain. */
public final class AddressKey {
  /** Key of mail without an envelope sender. */
  public static final String NULL_SENDER = "<>";

  private AddressKey() {}

  /**
   * Returns the key of an address.
   *
   * @param localPart empty for all addresses of the domain
   * @param domain in the form of {@link DomainName}
   */
  public static String of(String localPart, String domain) {
    return MailAddress.key(localPart + '@', domain);
  }

  /**
   * Parses an entry of {@code senders}: an address, {@code @DOMAIN} or {@code <>}.
   *
   * @throws IllegalArgumentException if the text is invalid
   */
  static String sender(String text) {
    return text.equals(NULL_SENDER) ? text : parse(text, 0, "ann@example.com, @example.com or <>");
  }

  /**
   * Parses an entry of {@code recipients}.
   *
   * @throws IllegalArgumentException if the text is no address
   */
  static String recipient(String text) {
    return parse(text, 1, "ann@example.com; domains belong in recipientDomains");
  }

  private static String parse(String text, int localCharsMin, String examples) {
    int at = text.lastIndexOf('@');
    // Stored documents can have any local part, and must stay valid.
    return MailAddress.of(text)
        .map(MailAddress::key)
        .or(() ->
            DomainName.of(text.substring(at + 1))
                .filter(_ -> at >= localCharsMin)
                .map(domain -> of(text.substring(0, at), domain)))
        .orElseThrow(() ->
            new IllegalArgumentException(
                ConfigProblems.quoted(text) + " is not an address, like " + examples));
  }
}
