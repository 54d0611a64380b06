package io.mailraft.ingress.smtp;

import com.google.common.base.Splitter;
import com.google.re2j.Pattern;
import io.mailraft.config.value.DomainName;
import io.mailraft.config.value.HostNames;
import io.mailraft.mail.smtp.Xtext;
import io.mailraft.security.account.Credentials;
import java.net.InetAddress;
import java.util.Locale;
import java.util.Optional;

/**
 * Attributes of an XCLIENT command. Ports and the destination address are checked but not used.
 *
 * @param address address of the client; {@link #UNKNOWN_ADDRESS} if the proxy does not know it,
 *     empty if the command does not change it
 * @param name DNS name of the client; an empty text if it has none, empty if the command does not
 *     change it
 * @param helo name from the client's EHLO or HELO
 * @param extended whether the client speaks ESMTP
 * @param login account that the proxy has authenticated
 */
record XclientAttributes(
    Optional<InetAddress> address,
    Optional<String> name,
    Optional<String> helo,
    boolean extended,
    Optional<String> login) {
  /** Address that no allow list and no routing rule contains by accident. */
  static final InetAddress UNKNOWN_ADDRESS = InetAddress.ofLiteral("0.0.0.0");

  private static final int VALUE_CHARS_MAX = 255;
  private static final String UNAVAILABLE = "[UNAVAILABLE]";
  private static final String TEMPORARILY_UNAVAILABLE = "[TEMPUNAVAIL]";
  private static final String IPV6_TAG = "IPV6:";
  private static final Pattern PORT = Pattern.compile("[0-9]{1,5}");

  private static final XclientAttributes NONE =
      new XclientAttributes(
          Optional.empty(), Optional.empty(), Optional.empty(), false, Optional.empty());

  /** Parses the argument of the command. Returns empty if an attribute is unknown or invalid. */
  static Optional<XclientAttributes> parse(String argument) {
    Optional<XclientAttributes> attributes = Optional.of(NONE);
    if (argument.isBlank()) {
      return Optional.empty();
    }
    for (String word : Splitter.on(' ').omitEmptyStrings().split(argument)) {
      int equals = word.indexOf('=');
      if (equals < 0 || word.length() - equals - 1 > VALUE_CHARS_MAX) {
        return Optional.empty();
      }
      String key = word.substring(0, equals).toUpperCase(Locale.ROOT);
      // Old proxies do not encode values. Such text stays unchanged.
      String value = Xtext.decode(word.substring(equals + 1));
      if (value.isEmpty() || value.chars().anyMatch(Character::isISOControl)) {
        return Optional.empty();
      }
      attributes = attributes.flatMap(before -> before.with(key, value));
    }
    return attributes;
  }

  private Optional<XclientAttributes> with(String key, String value) {
    boolean unavailable = value.equalsIgnoreCase(UNAVAILABLE);
    return switch (key) {
      case "ADDR" ->
          (unavailable ? Optional.of(UNKNOWN_ADDRESS) : address(value))
              .map(given -> new XclientAttributes(Optional.of(given), name, helo, extended, login));
      case "NAME" ->
          (unavailable || value.equalsIgnoreCase(TEMPORARILY_UNAVAILABLE)
                  ? Optional.of("")
                  : DomainName.of(value))
              .map(given ->
                  new XclientAttributes(address, Optional.of(given), helo, extended, login));
      case "HELO" ->
          Optional.of(
              unavailable
                  ? this
                  : new XclientAttributes(
                      address, name, Optional.of(harmless(value)), extended, login));
      case "PROTO" ->
          switch (value.toUpperCase(Locale.ROOT)) {
            case "SMTP" -> Optional.of(new XclientAttributes(address, name, helo, false, login));
            case "ESMTP" -> Optional.of(new XclientAttributes(address, name, helo, true, login));
            default -> Optional.empty();
          };
      case "LOGIN" ->
          unavailable
              ? Optional.of(this)
              : Optional.of(value)
                  .filter(Credentials::isName)
                  .map(given ->
                      new XclientAttributes(address, name, helo, extended, Optional.of(given)));
      case "DESTADDR" ->
          unavailable || address(value).isPresent() ? Optional.of(this) : Optional.empty();
      case "PORT", "DESTPORT" ->
          unavailable || PORT.matcher(value).matches() ? Optional.of(this) : Optional.empty();
      default -> Optional.empty();
    };
  }

  private static Optional<InetAddress> address(String value) {
    boolean tagged = value.regionMatches(true, 0, IPV6_TAG, 0, IPV6_TAG.length());
    return HostNames.literal(
        tagged ? value.substring(IPV6_TAG.length()) : value, value.indexOf(':') >= 0);
  }

  /**
   * Replaces characters that EHLO would refuse. The client of the proxy may have sent any text, and
   * the name is written to the Received field.
   */
  private static String harmless(String helo) {
    StringBuilder name = new StringBuilder(helo.length());
    helo.codePoints()
        .mapToObj(Character::toString)
        .forEach(character -> name.append(HelloCommand.isName(character) ? character : "?"));
    return name.toString();
  }
}
