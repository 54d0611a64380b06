package io.mailraft.delivery.reply;

import static io.mailraft.delivery.reply.MarkedText.isDigit;
import static io.mailraft.delivery.reply.MarkedText.isLetter;
import static io.mailraft.delivery.reply.MarkedText.isLetterOrDigit;

import io.mailraft.runtime.text.AsciiCase;
import java.util.BitSet;
import java.util.Set;

/**
 * Marker of all that has the form of an address, a host name or an id. Hosts also repeat values
 * that are not in the envelope: From, Message-ID, targets of aliases, and names of MX hosts.
 *
 * <p>Links and names of blocklists keep their words, because some replies have no other reason.
 */
final class FormMarker {
  /** Longest local part that is searched for its opening quote or bracket. */
  private static final int LOCAL_CHARS_MAX = 256;

  /** Shorter tokens are codes of receivers, like {@code IPTS04}. */
  private static final int ID_CHARS_MIN = 7;

  private static final int ID_DIGITS_MIN = 4;

  private static final Set<String> MAILBOXES =
      Set.of("user", "recipient", "mailbox", "account", "address", "alias", "sender");
  private static final Set<String> MISSING = Set.of("unknown", "such");
  private static final Set<String> NOT_FOUND = Set.of("unknown", "exist", "exists", "found");
  private static final Set<String> BEFORE_LINK = Set.of("using", "see", "visit", "query");
  private static final Set<String> LISTED =
      Set.of("listed", "blacklisted", "blocked", "rejected", "refused", "denied", "ip");
  private static final Set<String> PLACES = Set.of("at", "by", "in", "on");

  /** Words that follow a full stop without a blank in some replies. */
  private static final Set<String> SENTENCE_STARTS =
      Set.of("For", "Please", "See", "Try", "The", "This", "Your", "Contact", "Visit");

  /** Beginnings of the reasons of Microsoft Exchange, which look like host names. */
  private static final Set<String> EXCHANGE = Set.of("RESOLVER", "STOREDRV", "TRANSPORT");

  private final MarkedText text;
  private final Set<String> lists;
  private final BitSet links = new BitSet();

  /**
   * @param lists domains of blocklists
   */
  FormMarker(MarkedText text, Set<String> lists) {
    this.text = text;
    this.lists = lists;
    int scheme = text.lower().indexOf("://");
    while (scheme >= 0) {
      int end = text.skip(scheme, c -> c > ' ' && "<>\"".indexOf(c) < 0);
      links.set(text.skipBack(scheme, MarkedText::isLetter), end);
      scheme = text.lower().indexOf("://", end);
    }
  }

  /** Returns the characters of links and of names of blocklists. */
  BitSet links() {
    return links;
  }

  /** Marks addresses, and names in places of addresses. */
  void markAddresses() {
    int end = 0;
    for (int at = text.lower().indexOf('@'); at >= 0; at = text.lower().indexOf('@', at + 1)) {
      int previous = end;
      end = domainEnd(at + 1);
      text.mark(localStart(at, end, previous), end, Placeholder.ADDRESS);
    }
    for (int i = 0; i < text.length(); i++) {
      char c = text.at(i);
      if (text.isMarked(i) || links.get(i)) {
        continue;
      }
      if (c == '<') {
        markInAngleBrackets(i + 1);
      } else if ((c == '"' || c == '\'') && !isLetterOrDigit(text.at(i - 1))) {
        markQuotedMailbox(i);
      } else if (c == ':') {
        markMissingMailbox(i);
      }
    }
  }

  private int domainEnd(int start) {
    if (text.at(start) == '[') {
      int close = text.skip(start + 1, c -> isLetterOrDigit(c) || c == '.' || c == ':');
      return text.at(close) == ']' ? close + 1 : start;
    }
    return nameEnd(start);
  }

  /**
   * @param previous end of the address before
   */
  private int localStart(int at, int end, int previous) {
    int first = Math.max(previous, at - LOCAL_CHARS_MAX);
    boolean quoted = text.at(at - 1) == '"';
    if (quoted || text.at(end) == '>') {
      for (int i = at - (quoted ? 2 : 1); i >= first && (quoted || text.at(i) != '>'); i--) {
        if (quoted ? text.at(i) == '"' && text.at(i - 1) != '\\' : text.at(i) == '<') {
          return quoted ? i : i + 1;
        }
      }
    }
    String ends = links.get(at) ? "<>()[],;:\"@/?&=" : "<>()[],;:\"@";
    return text.skipBack(at, c -> c > ' ' && ends.indexOf(c) < 0);
  }

  /** Marks an address without a domain, or one that was cut. */
  private void markInAngleBrackets(int start) {
    int end = text.skip(start, c -> c > ' ' && "<>[:".indexOf(c) < 0);
    boolean ends = text.at(end) == '>' || text.at(end - 1) == '.' || end == text.length();
    if (ends && hasLetter(start, end)) {
      text.mark(start, end, Placeholder.ADDRESS);
    }
  }

  /** Marks the name in {@code user "ada"}. */
  private void markQuotedMailbox(int quote) {
    int before = text.before(quote);
    String word = wordBefore(text.at(before) == ':' ? before : quote);
    if (MAILBOXES.contains(word) || NOT_FOUND.contains(word)) {
      int end = text.skip(quote + 1, c -> c > ' ' && c != text.at(quote));
      if (text.at(end) == text.at(quote)) {
        text.mark(quote + 1, end, Placeholder.ADDRESS);
      }
    }
  }

  /** Marks the name in {@code unknown user: ada} and {@code does not exist: ada}. */
  private void markMissingMailbox(int colon) {
    String word = wordBefore(colon);
    if (NOT_FOUND.contains(word)
        || (MAILBOXES.contains(word) && MISSING.contains(wordBefore(wordStart(colon))))) {
      int start = text.skip(colon + 1, c -> c == ' ');
      int end = text.skip(start, c -> c > ' ' && "<>()[],;:\"".indexOf(c) < 0);
      if (!links.get(start)
          && hasLetter(start, end)
          && !isLetter(text.at(text.skip(end, c -> c == ' ')))) {
        text.mark(start, end, Placeholder.ADDRESS);
      }
    }
  }

  private int wordStart(int before) {
    return text.skipBack(text.before(before) + 1, MarkedText::isLetter);
  }

  /** Returns the word that only blanks separate from an index; empty if there is none. */
  private String wordBefore(int index) {
    return text.lower().substring(wordStart(index), text.before(index) + 1);
  }

  /** Marks host names and ids. */
  void markNames() {
    int index = 0;
    while (index < text.length()) {
      int start = afterCodes(text.skip(index, c -> !isLetterOrDigit(c)));
      int end = nameEnd(start);
      if (end > start) {
        markName(start, end);
      }
      index = Math.max(start + 1, end);
    }
    for (int i = 0; i < text.length(); i++) {
      if (text.at(i) == '[' && !text.isMarked(i + 1) && !links.get(i + 1)) {
        int end = text.skip(i + 1, c -> c > ' ' && "[]:".indexOf(c) < 0);
        if (text.at(end) == ']' && end - i > ID_CHARS_MIN && hasLetterAndDigit(i + 1, end)) {
          text.mark(i + 1, end, Placeholder.ID);
        }
      }
    }
  }

  /** Skips a reply code, enhanced code or IP address that a hyphen joins to the next word. */
  private int afterCodes(int start) {
    int end = text.skip(start, c -> isDigit(c) || c == '.');
    boolean code = end - start == 3 || text.skip(start, MarkedText::isDigit) < end;
    return code && text.at(end) == '-' ? end + 1 : start;
  }

  /** Returns the end of a host name or id, without the punctuation that follows. */
  private int nameEnd(int start) {
    int end = start;
    while (isLetterOrDigit(text.at(end))
        || text.at(end) >= 0x80
        || text.at(end) == '-'
        || text.at(end) == '_'
        || (text.at(end) == '.' && text.at(end + 1) != '.')) {
      end++;
    }
    return Math.max(start, text.skipBack(end, c -> c == '.' || c == '-'));
  }

  private void markName(int start, int end) {
    if (!isHostName(text.written().substring(start, end))) {
      if (isId(start, end)) {
        text.mark(start, end, Placeholder.ID);
      }
    } else if (!links.get(start)) {
      if (!text.isMarked(end - 1) && namesBlocklist(start, end)) {
        links.set(start, end);
      } else {
        text.mark(start, end, Placeholder.DOMAIN);
      }
    }
  }

  private static boolean isHostName(String name) {
    int dot = name.lastIndexOf('.');
    String last = name.substring(dot + 1);
    String lower = AsciiCase.lower(last);
    if (dot < 0 || last.length() < 2 || SENTENCE_STARTS.contains(last)) {
      return false;
    }
    boolean mixedCase = !last.equals(lower) && !last.equals(AsciiCase.upper(last));
    return !(mixedCase && EXCHANGE.contains(name.substring(0, name.indexOf('.'))))
        && (lower.startsWith("xn--") || lower.chars().allMatch(c -> isLetter(c) || c >= 0x80));
  }

  private boolean namesBlocklist(int start, int end) {
    String name = text.lower().substring(start, end);
    String word = wordBefore(start);
    int verbEnd = wordStart(start);
    return lists.contains(name.substring(name.lastIndexOf('.', name.lastIndexOf('.') - 1) + 1))
        || text.at(end) == '/'
        || BEFORE_LINK.contains(word)
        || (PLACES.contains(word)
            && LISTED.contains(wordBefore(verbEnd))
            && !wordBefore(wordStart(verbEnd)).equals("not"));
  }

  private boolean isId(int start, int end) {
    String name = text.lower().substring(start, end);
    if (name.chars().noneMatch(MarkedText::isLetter) || name.startsWith("rfc")) {
      return false;
    }
    int before = text.before(start);
    boolean assigned = text.at(before) == '=' || text.at(before) == ':';
    if (wordBefore(assigned ? before : start).equals("id")
        && (assigned || hasLetterAndDigit(start, end))) {
      return true;
    }
    return name.length() >= ID_CHARS_MIN && looksRandom(name);
  }

  /** Returns whether a name has a long number, or digits inside a word. */
  private static boolean looksRandom(String name) {
    int digits = 0;
    boolean afterLetter = false;
    for (int i = 0; i < name.length(); i++) {
      char c = name.charAt(i);
      if (isDigit(c)) {
        digits++;
        if (digits >= (afterLetter ? 2 : ID_DIGITS_MIN)) {
          return true;
        }
      } else if (isLetter(c) && digits > 0) {
        return true;
      } else {
        digits = 0;
        afterLetter = isLetter(c);
      }
    }
    return false;
  }

  private boolean hasLetter(int start, int end) {
    return text.lower().substring(start, end).chars().anyMatch(MarkedText::isLetter);
  }

  private boolean hasLetterAndDigit(int start, int end) {
    return hasLetter(start, end)
        && text.lower().substring(start, end).chars().anyMatch(MarkedText::isDigit);
  }
}
