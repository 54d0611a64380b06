package io.mailraft.config.value;

import com.google.common.base.Splitter;
import com.google.re2j.Pattern;
import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.runtime.text.AsciiCase;
import io.mailraft.runtime.text.TextForm;
import java.net.InetAddress;
import java.util.Optional;

/** Syntax checks of host names and address literals. Does no DNS lookups. */
public final class HostNames {
  private static final int NAME_CHARS_MAX = 253;
  private static final Pattern IPV4 =
      Pattern.compile("(0|[1-9][0-9]{0,2})(\\.(0|[1-9][0-9]{0,2})){3}");
  private static final TextForm IPV6 = TextForm.of("0-9a-fA-F:.", 2, 45);
  private static final TextForm LABEL = TextForm.of("A-Za-z0-9_-", 1, 63);
  private static final TextForm NUMBER = TextForm.digits(NAME_CHARS_MAX);

  private HostNames() {}

  /**
   * Returns the address of a literal such as {@code 192.0.2.1} or {@code 2001:db8::1}; empty for
   * any other text.
   */
  public static Optional<InetAddress> literal(String text) {
    boolean shaped = text.indexOf(':') >= 0 ? IPV6.matches(text) : IPV4.matcher(text).matches();
    if (!shaped) {
      return Optional.empty();
    }
    try {
      return Optional.of(InetAddress.ofLiteral(text));
    } catch (IllegalArgumentException e) {
      return Optional.empty(); // Matches the pattern but is out of range, such as 999.1.1.1.
    }
  }

  /** Returns the address of a literal; empty if the text is not an address of this family. */
  public static Optional<InetAddress> literal(String text, boolean ipv6) {
    return text.contains(":") == ipv6 ? literal(text) : Optional.empty();
  }

  /**
   * Returns whether the text is a host name: letters, digits, hyphens and dots. A name whose last
   * label is a number is a mistyped address, not a host name.
   */
  public static boolean isName(String text) {
    return text.length() <= NAME_CHARS_MAX
        && Splitter.on('.')
            .splitToStream(text)
            .allMatch(
                label -> LABEL.matches(label) && !label.startsWith("-") && !label.endsWith("-"))
        && !NUMBER.matches(text.substring(text.lastIndexOf('.') + 1));
  }

  /** Returns the text; throws {@link IllegalArgumentException} if it is no host name. */
  public static String parse(String text) {
    if (!isName(text)) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(text) + " is not a host name, like mx.example.com");
    }
    return text;
  }

  /** Returns whether the text is a host name or an address literal. */
  public static boolean isHost(String text) {
    return isName(text) || literal(text).isPresent();
  }

  /** Returns whether the host is a loopback literal or {@code localhost}. Does no DNS lookup. */
  static boolean isLoopback(String host) {
    return AsciiCase.equal(host, "localhost")
        || literal(host).map(InetAddress::isLoopbackAddress).orElse(false);
  }

  /** Returns an address as text, without the scope id of an IPv6 address. */
  public static String addressText(InetAddress from) {
    String address = from.getHostAddress();
    int scope = address.indexOf('%');
    return scope < 0 ? address : address.substring(0, scope);
  }
}
