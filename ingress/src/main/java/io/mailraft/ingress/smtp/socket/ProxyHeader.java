package io.mailraft.ingress.smtp.socket;

import com.google.common.base.Splitter;
import com.google.re2j.Pattern;
import io.mailraft.config.value.HostNames;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Header of the PROXY protocol, version 1 or 2, with which a load balancer names its client before
 * the first byte of the session.
 *
 * @param client address of the client; empty if the load balancer speaks for itself, for example to
 *     check the listener
 */
public record ProxyHeader(Optional<InetAddress> client) {
  private static final byte[] SIGNATURE = {
    '\r', '\n', '\r', '\n', 0, '\r', '\n', 'Q', 'U', 'I', 'T', '\n'
  };

  /** Longest header of version 1 with its CRLF. */
  private static final int TEXT_BYTES_MAX = 107;

  private static final int VERSION_2 = 0x20;
  private static final int LOCAL = 0;
  private static final int PROXY = 1;
  private static final int TCP_OVER_IPV4 = 0x11;
  private static final int TCP_OVER_IPV6 = 0x21;

  /** Address family and protocol of clients without an IP address. */
  private static final int UNSPECIFIED = 0x00;

  private static final int UNIX_STREAM = 0x31;

  private static final int IPV4_BYTES = 4;
  private static final int IPV6_BYTES = 16;
  private static final int PORTS_BYTES = 4;

  private static final Pattern PORT = Pattern.compile("0|[1-9][0-9]{0,4}");
  private static final int PORT_MAX = 65_535;

  /**
   * Reads the header and nothing after it.
   *
   * @return empty if the input has ended or does not begin with a valid header
   */
  public static Optional<ProxyHeader> read(SmtpChannel channel) {
    // No valid header of either version is shorter.
    byte[] start = new byte[SIGNATURE.length];
    if (!channel.readFully(start, 0, start.length)) {
      return Optional.empty();
    }
    return Arrays.equals(start, SIGNATURE) ? readBinary(channel) : readText(channel, start);
  }

  /** Returns whether a header of version 2 starts here. Its first two lines are empty. */
  public static boolean startsAt(byte[] input, int start, int end) {
    return end - start >= SIGNATURE.length
        && Arrays.equals(input, start, start + SIGNATURE.length, SIGNATURE, 0, SIGNATURE.length);
  }

  private static Optional<ProxyHeader> readText(SmtpChannel channel, byte[] start) {
    byte[] line = Arrays.copyOf(start, TEXT_BYTES_MAX);
    int length = start.length;
    if (!new String(start, 0, 6, StandardCharsets.US_ASCII).equals("PROXY ")) {
      return Optional.empty();
    }
    while (line[length - 1] != '\n') {
      if (length == line.length || !channel.readFully(line, length, 1)) {
        return Optional.empty();
      }
      length++;
    }
    String text = new String(line, 0, length, StandardCharsets.ISO_8859_1);
    return text.endsWith("\r\n") ? parse(text.substring(0, length - 2)) : Optional.empty();
  }

  /** Parses a header of version 1 without its CRLF. */
  private static Optional<ProxyHeader> parse(String text) {
    List<String> words = Splitter.on(' ').splitToList(text);
    if (words.get(1).equals("UNKNOWN")) {
      return Optional.of(new ProxyHeader(Optional.empty())); // The rest has no defined meaning.
    }
    boolean ipv6 = words.get(1).equals("TCP6");
    if ((!ipv6 && !words.get(1).equals("TCP4"))
        || words.size() != 6
        || !isPort(words.get(4))
        || !isPort(words.get(5))
        || HostNames.literal(words.get(3), ipv6).isEmpty()) {
      return Optional.empty();
    }
    return HostNames.literal(words.get(2), ipv6)
        .map(address -> new ProxyHeader(Optional.of(address)));
  }

  private static boolean isPort(String text) {
    return PORT.matcher(text).matches() && Integer.parseInt(text) <= PORT_MAX;
  }

  /** Reads the rest of a header of version 2. Extensions after the addresses (TLVs) are skipped. */
  private static Optional<ProxyHeader> readBinary(SmtpChannel channel) {
    byte[] fixed = new byte[4];
    if (!channel.readFully(fixed, 0, fixed.length)) {
      return Optional.empty();
    }
    byte[] rest = new byte[(fixed[2] & 0xff) << 8 | (fixed[3] & 0xff)];
    if (!channel.readFully(rest, 0, rest.length)) {
      return Optional.empty();
    }
    int command = (fixed[0] & 0xff) - VERSION_2;
    int family = fixed[1] & 0xff;
    if (command == LOCAL
        || (command == PROXY && (family == UNSPECIFIED || family == UNIX_STREAM))) {
      return Optional.of(new ProxyHeader(Optional.empty()));
    }
    int addressBytes =
        family == TCP_OVER_IPV4 ? IPV4_BYTES : family == TCP_OVER_IPV6 ? IPV6_BYTES : 0;
    if (command != PROXY || addressBytes == 0 || rest.length < 2 * addressBytes + PORTS_BYTES) {
      return Optional.empty();
    }
    try {
      return Optional.of(
          new ProxyHeader(
              Optional.of(InetAddress.getByAddress(Arrays.copyOf(rest, addressBytes)))));
    } catch (UnknownHostException e) {
      throw new AssertionError("4 or 16 bytes are always an address", e);
    }
  }
}
