package io.mailraft.ingress.compose;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import io.mailraft.mail.InputException;
import io.mailraft.runtime.text.TextForm;
import java.util.stream.Collectors;

/** Validation of message ids and content ids (RFC 5322 3.6.4). */
final class MessageIds {
  /** Limit of an id without its brackets. */
  private static final int CHARS_MAX = 900;

  /** Looser than the standard, because applications use ids such as {@code <order-17>}. */
  private static final TextForm LOOSE = TextForm.of("!-;=?-~", 1, CHARS_MAX);

  /** Content ids with spaces are invalid, but all mail programs find their images. */
  private static final TextForm CONTENT_ID = TextForm.of(" -;=?-~", 1, CHARS_MAX);

  private static final Splitter IDS = Splitter.on(CharMatcher.anyOf(" \t,")).omitEmptyStrings();

  private MessageIds() {}

  /**
   * Returns the id of the message itself, in brackets.
   *
   * @throws InputException if the id is invalid
   */
  static String messageId(String path, String text) throws InputException {
    String id = addBrackets(text.strip());
    checkLoose(path, id);
    return id;
  }

  /**
   * Returns ids of other messages, in brackets, separated by spaces.
   *
   * @throws InputException if an id is invalid
   */
  static String references(String path, String text) throws InputException {
    String ids =
        IDS.splitToStream(unfold(text.strip()))
            .map(MessageIds::addBrackets)
            .collect(Collectors.joining(" "));
    for (String id : Splitter.on(' ').split(ids)) {
      checkLoose(path, id);
    }
    return ids;
  }

  /** Removes spaces within brackets, where a long id was folded. */
  private static String unfold(String text) {
    char[] kept = new char[text.length()];
    int start = kept.length;
    int closing = Integer.MAX_VALUE;
    for (int i = text.length() - 1; i >= 0; i--) {
      char c = text.charAt(i);
      if (c == '<' || c == '>') {
        closing = c == '>' ? i : Integer.MAX_VALUE;
      }
      if ((c != ' ' && c != '\t') || closing - i - 1 > CHARS_MAX) {
        kept[--start] = c;
      }
    }
    return new String(kept, start, kept.length - start);
  }

  /**
   * Returns a content id (RFC 2392), in brackets.
   *
   * @throws InputException if the id is invalid
   */
  static String contentId(String path, String text) throws InputException {
    String id = addBrackets(text.strip());
    if (!CONTENT_ID.matches(id.substring(1, id.length() - 1))) {
      throw InputException.field(
          path, InputException.quoted(id) + " is not a content id; use ASCII characters");
    }
    return id;
  }

  private static void checkLoose(String path, String id) throws InputException {
    if (id.isEmpty() || !LOOSE.matches(id.substring(1, id.length() - 1))) {
      throw InputException.field(
          path,
          InputException.quoted(id)
              + " is not an id; use visible ASCII characters in angle brackets");
    }
  }

  private static String addBrackets(String id) {
    return (id.startsWith("<") ? "" : "<") + id + (id.endsWith(">") ? "" : ">");
  }
}
