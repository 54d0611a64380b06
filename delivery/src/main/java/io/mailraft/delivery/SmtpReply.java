package io.mailraft.delivery;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * An SMTP reply of a host, or this node's own reason in the same form.
 *
 * @param code three digits
 * @param lines text of each line, without code and separator; at least one
 */
public record SmtpReply(int code, List<String> lines) {
  private static final int TEXT_CHARS_MAX = 1000;

  private static final Pattern CODE = Pattern.compile("^([2-5]\\d\\d)(?:[ -]|$)");

  /** Creates a reply for a reason of this node. */
  public static SmtpReply of(int code, String enhanced, String text) {
    return new SmtpReply(code, List.of(enhanced + " " + text));
  }

  /**
   * Reads a reply from text, for example of a log line or a delivery status notification. Each line
   * can repeat the code.
   *
   * @throws IllegalArgumentException if the text does not begin with a reply code from 200 to 599
   */
  public static SmtpReply parse(String text) {
    return find(text)
        .orElseThrow(
            () ->
                new IllegalArgumentException(
                    "\"" + text.strip() + "\" does not begin with an SMTP reply code, like 550"));
  }

  /** Reads a reply like {@link #parse}; empty if the text is invalid. */
  public static Optional<SmtpReply> find(String text) {
    Matcher first = CODE.matcher(text.strip());
    if (!first.lookingAt()) {
      return Optional.empty();
    }
    List<String> lines =
        text.strip().lines().map(line -> CODE.matcher(line.strip()).replaceFirst("")).toList();
    return Optional.of(new SmtpReply(Integer.parseInt(first.group(1)), lines));
  }

  public boolean positive() {
    return code / 100 == 2;
  }

  public boolean permanent() {
    return code / 100 == 5;
  }

  /** Returns whether the service closes the connection (RFC 5321 3.8). */
  public boolean closing() {
    return code == 421;
  }

  /**
   * Returns whether a reply to MAIL asks for less mail or reports a problem of the host: 4yz,
   * except for errors in the sender's address (RFC 3463 3.2).
   */
  public boolean slows() {
    return code / 100 == 4 && !lines.getFirst().startsWith("4.1.");
  }

  /** Returns whether the text contains an address as a whole. */
  public boolean mentions(String address) {
    String text = text().toLowerCase(Locale.ROOT);
    int at = address.isEmpty() ? -1 : text.indexOf(address.toLowerCase(Locale.ROOT));
    int end = at + address.length();
    return at >= 0
        && (at == 0 || !Character.isLetterOrDigit(text.charAt(at - 1)))
        && (end == text.length() || !Character.isLetterOrDigit(text.charAt(end)));
  }

  /** Returns the reply with a 4yz code instead of a 5yz code. */
  public SmtpReply temporary() {
    return permanent() ? new SmtpReply(code - 100, lines) : this;
  }

  /** Returns code and text in one line of printable ASCII, at most 1 KB. */
  public String text() {
    StringBuilder text = new StringBuilder(64).append(code);
    for (String line : lines) {
      text.append(' ');
      for (int i = 0; i < line.length(); i++) {
        if (text.length() >= TEXT_CHARS_MAX) {
          return text.append("...").toString();
        }
        char c = line.charAt(i);
        text.append(c >= ' ' && c <= '~' ? c : '?');
      }
    }
    return text.toString();
  }
}
