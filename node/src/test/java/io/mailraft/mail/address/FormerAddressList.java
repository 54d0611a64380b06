package io.mailraft.mail.address;

import com.google.re2j.Pattern;
import io.mailraft.mail.InputException;
import io.mailraft.mail.syntax.HeaderEncoder;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Parser of address lists (RFC 5322 3.4): mailboxes with and without names, comments, quoted
 * strings and groups, separated by commas. Semicolons are accepted as separators because people use
 * them, and names without brackets around the address ({@code John Doe j@example.com}), as in
 * Nodemailer.
 *
 * <p>Unbalanced delimiters and addresses that {@link Mailbox} does not accept are rejected. The
 * parser does not correct errors.
 */
public final class FormerAddressList {
  private static final int COMMENT_DEPTH_MAX = 16;

  /** Limit of the words of one address with its name. A word needs 70 times its size as objects. */
  private static final int WORDS_MAX = 1_000;

  private static final Pattern ADDRESS = Pattern.compile("[^@\"]+@[^@\"]+");

  private final String path;
  private final String text;
  private final AddressLimit limit;
  private int position;

  private FormerAddressList(String path, String text, AddressLimit limit) {
    this.path = path;
    this.text = text;
    this.limit = limit;
  }

  /**
   * Parses a complete list, which may be empty.
   *
   * @param path source of the list, for error messages
   * @param text unfolded list
   * @throws InputException if the list is invalid
   */
  public static List<NamedAddress> parse(String path, String text) throws InputException {
    return parse(path, text, AddressLimit.unreserved());
  }

  /**
   * Parses a complete list, which may be empty.
   *
   * @param path source of the list, for error messages
   * @param text list, which may be folded
   * @param limit address limit of the message
   * @throws InputException if the list is invalid or exceeds the limit
   */
  public static List<NamedAddress> parse(String path, String text, AddressLimit limit)
      throws InputException {
    String unfolded = unfold(text);
    HeaderEncoder.check(path, unfolded, Integer.MAX_VALUE);
    return new FormerAddressList(path, unfolded, limit).list(false);
  }

  /** Replaces line breaks between addresses, or within a folded field. No others are allowed. */
  private static String unfold(String text) {
    StringBuilder unfolded = new StringBuilder(text.length());
    int position = 0;
    while (position < text.length()) {
      int end = position;
      if (position > 0 && ",;".indexOf(text.charAt(position - 1)) >= 0) {
        while (text.startsWith("\r", end) || text.startsWith("\n", end)) {
          end++;
        }
      } else {
        int feed = text.charAt(position) == '\r' ? position + 1 : position;
        end = text.startsWith("\n ", feed) || text.startsWith("\n\t", feed) ? feed + 1 : end;
      }
      unfolded.append(end > position ? ' ' : text.charAt(position));
      position = Math.max(end, position + 1);
    }
    return unfolded.toString();
  }

  private List<NamedAddress> list(boolean inGroup) throws InputException {
    List<NamedAddress> result = new ArrayList<>();
    while (position < text.length()) {
      char c = text.charAt(position);
      if (inGroup && c == ';') {
        return result;
      }
      if (c == ',' || c == ';' || c == ' ' || c == '\t') {
        position++;
      } else {
        result.addAll(item(inGroup));
      }
    }
    if (inGroup) {
      throw invalid("missing ';' at the end of a group");
    }
    return result;
  }

  /**
   * Text of the current item: {@code raw} as written without comments, {@code name} as a display
   * name.
   */
  private static final class Item {
    private final List<Word> words = new ArrayList<>();
    private final StringBuilder raw = new StringBuilder();
    private final StringBuilder name = new StringBuilder();
    private final StringBuilder comment = new StringBuilder();
    private boolean pendingSpace;

    void word(String written, String decoded) {
      boolean continues = !pendingSpace && !words.isEmpty();
      if (!continues) {
        words.add(new Word(new StringBuilder(), new StringBuilder()));
      }
      words.getLast().written().append(written);
      words.getLast().decoded().append(decoded);
      raw.append(written);
      name.append(pendingSpace && !name.isEmpty() ? " " : "").append(decoded);
      pendingSpace = false;
    }

    void space() {
      raw.append(' ');
      pendingSpace = true;
    }
  }

  /** Text between spaces, as written and without quotes. */
  private record Word(StringBuilder written, StringBuilder decoded) {}

  /** Parses a mailbox or a group. A comment alone yields nothing. */
  private List<NamedAddress> item(boolean inGroup) throws InputException {
    Item item = new Item();
    while (position < text.length()) {
      if (item.words.size() > WORDS_MAX) {
        throw invalid("an address has more than " + WORDS_MAX + " words");
      }
      char c = text.charAt(position);
      switch (c) {
        case ' ', '\t' -> {
          position++;
          item.space();
        }
        case '"' -> quoted(item);
        case '(' -> {
          comment(item.comment, 0);
          item.space();
        }
        case '[' -> literal(item);
        case '<' -> {
          return List.of(angleAddress(item));
        }
        case ',', ';' -> {
          return plainAddress(item);
        }
        case ':' -> {
          if (inGroup) {
            throw invalid("nested group");
          }
          position++;
          return List.of(group(item));
        }
        case ')', '>', ']' -> throw invalid("unexpected '" + c + "'");
        case '\\' -> throw invalid("backslash outside of quotes");
        default -> word(item);
      }
    }
    return plainAddress(item);
  }

  private List<NamedAddress> plainAddress(Item item) throws InputException {
    String address = item.raw.toString().strip();
    if (address.isEmpty()) {
      return List.of();
    }
    limit.count(path);
    // Never an address from quotes: "a@x.example" b@y.example is a mailbox of y.example.
    List<Word> names = new ArrayList<>(item.words);
    for (int i = names.size() - 1; i >= 0 && names.size() > 1; i--) {
      if (ADDRESS.matcher(names.get(i).written()).matches()) {
        String found = names.remove(i).written().toString();
        if (names.stream().anyMatch(word -> ADDRESS.matcher(word.written()).matches())) {
          throw invalid("missing comma between addresses");
        }
        String name = names.stream().map(Word::decoded).collect(Collectors.joining(" "));
        return List.of(Mailbox.of(path, name, found));
      }
    }
    return List.of(Mailbox.of(path, item.comment.toString().strip(), address));
  }

  private void word(Item item) {
    int start = position;
    while (position < text.length() && " \t\"()<>[],;:\\".indexOf(text.charAt(position)) < 0) {
      position++;
    }
    String word = text.substring(start, position);
    item.word(word, word);
  }

  private void quoted(Item item) throws InputException {
    int start = position++;
    StringBuilder decoded = new StringBuilder();
    while (position < text.length() && text.charAt(position) != '"') {
      if (text.charAt(position) == '\\') {
        position++;
      }
      if (position < text.length()) {
        decoded.append(text.charAt(position++));
      }
    }
    if (position >= text.length()) {
      throw invalid("missing closing quote");
    }
    position++;
    item.word(text.substring(start, position), decoded.toString());
  }

  private void comment(StringBuilder target, int depth) throws InputException {
    if (depth == COMMENT_DEPTH_MAX) {
      throw invalid("comments are nested too deeply");
    }
    position++;
    while (position < text.length()) {
      char c = text.charAt(position);
      if (c == '(') {
        comment(target, depth + 1);
      } else if (c == ')') {
        position++;
        return;
      } else {
        if (c == '\\') {
          position++;
        }
        if (position < text.length()) {
          target.append(text.charAt(position++));
        }
      }
    }
    throw invalid("missing ')' at the end of a comment");
  }

  private void literal(Item item) throws InputException {
    int end = text.indexOf(']', position);
    if (end < 0) {
      throw invalid("missing ']'");
    }
    String literal = text.substring(position, end + 1);
    position = end + 1;
    item.word(literal, literal);
  }

  /** Parses an address in angle brackets, and comments up to the next separator. */
  private Mailbox angleAddress(Item named) throws InputException {
    position++;
    Item inner = new Item();
    boolean open = true;
    while (open) {
      if (position >= text.length()) {
        throw invalid("missing '>'");
      }
      char c = text.charAt(position);
      switch (c) {
        case '>' -> {
          position++;
          open = false;
        }
        case '"' -> quoted(inner);
        case '(' -> comment(named.comment, 0);
        case '[' -> literal(inner);
        case '<' -> throw invalid("unexpected '<' after '<'");
        default -> {
          inner.raw.append(c);
          position++;
        }
      }
    }
    while (position < text.length() && ",;".indexOf(text.charAt(position)) < 0) {
      char c = text.charAt(position);
      if (c == '(') {
        comment(named.comment, 0);
      } else if (c == ' ' || c == '\t') {
        position++;
      } else {
        throw invalid("missing comma after '>'");
      }
    }
    limit.count(path);
    String name = named.name.isEmpty() ? named.comment.toString() : named.name.toString();
    return Mailbox.of(path, name.strip(), inner.raw.toString().strip());
  }

  private MailboxGroup group(Item named) throws InputException {
    if (named.name.isEmpty()) {
      throw invalid("a group without a name");
    }
    limit.count(path);
    List<Mailbox> members = new ArrayList<>();
    for (NamedAddress member : list(true)) {
      members.addAll(member.mailboxes());
    }
    position++;
    return new MailboxGroup(named.name.toString().strip(), members);
  }

  private InputException invalid(String what) {
    int from = Math.max(0, Math.min(position, text.length()) - 30);
    return InputException.field(
        path,
        what
            + " in "
            + InputException.quoted(text.substring(from))
            + " (names that contain a comma must be quoted)");
  }
}
