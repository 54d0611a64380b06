package io.mailraft.ingress.smtp.syntax;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;

/**
 * Parsed command line.
 *
 * @param verb command
 * @param argument text after the verb, without leading and trailing spaces; contains no control
 *     characters
 * @param answer reply to a malformed line; unused otherwise
 */
public record CommandLine(Verb verb, String argument, Reply answer) {

  public static CommandLine malformed(Reply answer) {
    return new CommandLine(Verb.MALFORMED, "", answer);
  }

  /**
   * Returns whether a line begins like an HTTP request or a header field. A web page chooses the
   * rest of such a line, so its length and its characters must not matter.
   */
  static boolean isHttp(byte[] input, int from, int to) {
    int end = from;
    while (end < to && input[end] > ' ' && input[end] != ':') {
      end++;
    }
    return end > from
        && end < to
        && (input[end] == ':'
            || Verb.of(new String(input, from, end - from, StandardCharsets.ISO_8859_1))
                == Verb.HTTP);
  }

  /** Parses the response to an AUTH challenge: a line of visible ASCII characters. */
  static CommandLine response(byte[] bytes, int from, int to) {
    for (int i = from; i < to; i++) {
      if (bytes[i] <= ' ' || bytes[i] == 0x7f) {
        return malformed(Reply.BAD_RESPONSE);
      }
    }
    return new CommandLine(
        Verb.AUTH, new String(bytes, from, to - from, StandardCharsets.ISO_8859_1), Reply.UNKNOWN);
  }

  /** Parses a line that contains neither CR nor LF. Tabs count as spaces. */
  static CommandLine parse(byte[] input, int lineStart, int lineEnd) {
    byte[] bytes = Arrays.copyOfRange(input, lineStart, lineEnd);
    for (int i = 0; i < bytes.length; i++) {
      bytes[i] = bytes[i] == '\t' ? (byte) ' ' : bytes[i];
    }
    int bits = 0;
    int from = 0;
    int end = bytes.length;
    while (end > from && bytes[end - 1] == ' ') {
      end--;
    }
    while (from < end && bytes[from] == ' ') {
      from++;
    }
    for (int i = from; i < end; i++) {
      byte b = bytes[i];
      if ((b >= 0 && b < ' ') || b == 0x7f) {
        return malformed(Reply.BAD_CHARACTER);
      }
      bits |= b;
    }
    int verbEnd = from;
    while (verbEnd < end && bytes[verbEnd] != ' ') {
      verbEnd++;
    }
    String verb =
        new String(bytes, from, verbEnd - from, StandardCharsets.ISO_8859_1)
            .toUpperCase(Locale.ROOT);
    int argument = verbEnd;
    while (argument < end && bytes[argument] == ' ') {
      argument++;
    }
    if (bits >= 0) {
      String text = new String(bytes, argument, end - argument, StandardCharsets.ISO_8859_1);
      return new CommandLine(Verb.of(verb), text, Reply.UNKNOWN);
    }
    try {
      String text =
          StandardCharsets.UTF_8
              .newDecoder()
              .decode(ByteBuffer.wrap(bytes, argument, end - argument))
              .toString();
      return new CommandLine(Verb.of(verb), text, Reply.UNKNOWN);
    } catch (CharacterCodingException e) {
      // Devices greet with their name in a local charset.
      Verb known = Verb.of(verb);
      return known == Verb.EHLO || known == Verb.HELO
          ? new CommandLine(
              known,
              new String(bytes, argument, end - argument, StandardCharsets.ISO_8859_1),
              Reply.UNKNOWN)
          : malformed(Reply.BAD_CHARACTER);
    }
  }
}
