package io.mailraft.delivery.reply;

import io.mailraft.runtime.text.AsciiCase;
import java.util.ArrayList;
import java.util.List;

/** Words of a refusal. Numbers are left out, because they differ from reply to reply. */
final class ReplyWords {
  static final String IP_ADDRESS = "ip";

  private static final int CODE_CHARS = 3;
  private static final String SEPARATORS = "<>()[]{};,\"=|";

  private static final List<Placeholder> PLACEHOLDERS = List.of(Placeholder.values());

  private final String code;
  private final List<String> words = new ArrayList<>();
  private String status = "";

  /**
   * @param text as {@link ReplyText} returns it
   */
  ReplyWords(String text) {
    this.code = text.substring(0, CODE_CHARS);
    int start = CODE_CHARS;
    for (int i = CODE_CHARS; i <= text.length(); i++) {
      if (i == text.length()
          || Character.isWhitespace(text.charAt(i))
          || SEPARATORS.indexOf(text.charAt(i)) >= 0) {
        if (i > start) {
          addPart(text.substring(start, i));
        }
        for (Placeholder placeholder : PLACEHOLDERS) {
          if (text.startsWith(placeholder.text(), i)) {
            add(placeholder.word());
            i += placeholder.text().length() - 1;
            break;
          }
        }
        start = i + 1;
      }
    }
  }

  /** Returns the words that a value would add to a reply. */
  static List<String> wordsOf(String value) {
    ReplyWords reply = new ReplyWords("000");
    reply.addWords(AsciiCase.lower(value));
    return reply.words;
  }

  /** Returns the reply code. */
  String code() {
    return code;
  }

  /** Returns the first enhanced code (RFC 3463); empty if there is none. */
  String status() {
    return status;
  }

  List<String> words() {
    return words;
  }

  private void addPart(String raw) {
    String part = raw;
    if (part.startsWith("#")) {
      part = part.substring(1);
    } else if (part.startsWith(code + "-")) {
      part = part.substring(CODE_CHARS + 1);
    }
    if (part.endsWith(":") || part.endsWith(".")) {
      part = part.substring(0, part.length() - 1);
    }
    if (ReplyText.isStatus(part)) {
      status = status.isEmpty() ? part : status;
    } else if (isIpAddress(part)) {
      add(IP_ADDRESS);
    } else {
      addWords(part);
    }
  }

  /** Adds a word unless the last one is the same. */
  private void add(String word) {
    if (words.isEmpty() || !words.getLast().equals(word)) {
      words.add(word);
    }
  }

  private static boolean isIpAddress(String text) {
    int dots = 0;
    int colons = 0;
    boolean decimal = true;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c == '.') {
        dots++;
      } else if (c == ':') {
        colons++;
      } else if (!MarkedText.isDigit(c)) {
        decimal = false;
        if (c < 'a' || c > 'f') {
          return false;
        }
      }
    }
    return (decimal && dots >= 3 && text.length() > dots + colons) || (dots == 0 && colons >= 2);
  }

  /** Adds the words of a text. Apostrophes and accented letters do not separate words. */
  private void addWords(String text) {
    StringBuilder word = new StringBuilder(16);
    boolean letters = false;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c >= 'a' && c <= 'z') {
        word.append(c);
        letters = true;
      } else if (MarkedText.isDigit(c)) {
        word.append(c);
      } else if (c != '\'' && c < 0x80) {
        addWord(word, letters);
        letters = false;
      }
    }
    addWord(word, letters);
  }

  private void addWord(StringBuilder word, boolean letters) {
    if (letters) {
      String text = word.toString();
      if (text.equals("mail") && !words.isEmpty() && words.getLast().equals("e")) {
        words.removeLast();
        text = "email";
      }
      add(text);
    }
    word.setLength(0);
  }
}
