package io.mailraft.mail.smtp;

import java.util.List;
import java.util.Optional;

/**
 * An SMTP reply of a host, or this node's own reason in the same form.
 *
 * @param code three digits
 * @param lines text of each line, without code and separator; at least one
 * @param context what the reply answers
 */
public record SmtpReply(int code, List<String> lines, ReplyContext context) {
  private static final int TEXT_CHARS_MAX = 1000;
  private static final int CODE_CHARS = 3;
  private static final int LINE_BYTES = 50;

  /** Creates a reply that answers no command of a transaction. */
  public SmtpReply(int code, List<String> lines) {
    this(code, lines, ReplyContext.NONE);
  }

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
        .orElseThrow(() ->
            new IllegalArgumentException(
                "\"" + text.strip() + "\" does not begin with an SMTP reply code, like 550"));
  }

  /** Reads a reply like {@link #parse}; empty if the text is invalid. */
  public static Optional<SmtpReply> find(String text) {
    List<String> lines = text.strip().lines().map(String::strip).toList();
    if (lines.isEmpty() || !beginsWithCode(lines.getFirst())) {
      return Optional.empty();
    }
    return Optional.of(
        new SmtpReply(
            Integer.parseInt(lines.getFirst(), 0, CODE_CHARS, 10),
            lines.stream().map(SmtpReply::withoutCode).toList()));
  }

  private static boolean beginsWithCode(String line) {
    return line.length() >= CODE_CHARS
        && line.charAt(0) >= '2'
        && line.charAt(0) <= '5'
        && line.chars().limit(CODE_CHARS).allMatch(c -> c >= '0' && c <= '9')
        && (line.length() == CODE_CHARS || " -".indexOf(line.charAt(CODE_CHARS)) >= 0);
  }

  private static String withoutCode(String line) {
    return beginsWithCode(line) ? line.substring(Math.min(line.length(), CODE_CHARS + 1)) : line;
  }

  /** Returns the same reply as the answer to a command. */
  public SmtpReply in(ReplyContext answered) {
    return new SmtpReply(code, lines, answered);
  }

  /** Returns the approximate heap use of the lines. */
  public int heapBytes() {
    return lines.stream().mapToInt(line -> LINE_BYTES + line.length()).sum();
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

  /** Returns the reply with a 4yz code instead of a 5yz code. */
  public SmtpReply temporary() {
    return permanent() ? new SmtpReply(code - 100, lines, context) : this;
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
