package io.mailraft.ingress.smtp.socket;

import com.google.re2j.Pattern;
import io.mailraft.runtime.text.TextForm;
import java.net.InetAddress;
import java.util.Optional;

/** Parser of the client addresses that proxies send as text. */
public final class ClientAddresses {
  private static final Pattern IPV4 =
      Pattern.compile("(0|[1-9][0-9]{0,2})(\\.(0|[1-9][0-9]{0,2})){3}");
  private static final TextForm IPV6 = TextForm.of("0-9A-Fa-f:.", 2, 45);

  private ClientAddresses() {}

  /** Returns the address; empty if the text is not an address of this family. */
  public static Optional<InetAddress> parse(String text, boolean ipv6) {
    boolean shaped =
        ipv6 ? text.indexOf(':') >= 0 && IPV6.matches(text) : IPV4.matcher(text).matches();
    if (!shaped) {
      return Optional.empty();
    }
    try {
      return Optional.of(InetAddress.ofLiteral(text));
    } catch (IllegalArgumentException e) {
      return Optional.empty(); // Matches the pattern but is out of range, such as 999.1.1.1.
    }
  }
}
