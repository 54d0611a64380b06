package io.mailraft.config.value;

import io.mailraft.config.problem.ConfigProblems;
import java.net.InetAddress;
import java.util.OptionalInt;

/**
 * An address outside of the cluster that leads to its SMTP listeners, for example of a load
 * balancer.
 *
 * @param port empty for every port
 */
public record PublicAddress(InetAddress address, OptionalInt port) {

  /**
   * Parses an address with an optional port, such as {@code 192.0.2.1:25}.
   *
   * @throws IllegalArgumentException if the text is neither; the message says what is expected
   */
  public static PublicAddress parse(String text) {
    if (HostNames.literal(text).isPresent()) {
      return new PublicAddress(HostNames.literal(text).get(), OptionalInt.empty());
    }
    HostPort parsed = HostPort.parse(text);
    InetAddress address =
        HostNames.literal(parsed.host())
            .orElseThrow(() ->
                new IllegalArgumentException(
                    ConfigProblems.quoted(text)
                        + " is not an address, like 192.0.2.1 or 192.0.2.1:25"));
    return new PublicAddress(address, OptionalInt.of(parsed.port()));
  }
}
