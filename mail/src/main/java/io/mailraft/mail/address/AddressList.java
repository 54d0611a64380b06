package io.mailraft.mail.address;

import com.google.re2j.Pattern;
import io.mailraft.config.address.FieldTokenizer;
import io.mailraft.config.address.FieldTokenizer.Kind;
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
public final class AddressList {
  private static final int COMMENT_DEPTH_MAX = 16;

  /** Limit of the words of one address with its name. A word needs 70 times its size as objects. */
  private static final int WORDS_MAX = 1_000;

  private static final Pattern ADDRESS = Pattern.compile("[^@\"]+@[^@\"]+");

  private final String path;
  private final String text;
  private final AddressLimit limit;
  private final FieldTokenizer token;
  private final boolean needsBrackets;

  private AddressList(String path, String text, AddressLimit limit, boolean needsBrackets) {
    this.needsBrackets = needsBrackets;
    this.path = path;
    this.text = text;
    this.limit = limit;
    this.token = new FieldTokenizer(text, FieldTokenizer.Syntax.ADDRESSES);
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
    return parse(path, text, limit, false);
  }

  /**
   * Parses a list in which an address with a name needs its brackets. So {@code john
   * doe@example.com} is an invalid address, and not the mailbox of somebody else.
   *
   * @throws InputException if the list is invalid or exceeds the limit
   */
  public static List<NamedAddress> parseStrict(String path, String text, AddressLimit limit)
      throws InputException {
    return parse(path, text, limit, true);
  }

  private static List<NamedAddress> parse(
      String path, String text, AddressLimit limit, boolean needsBrackets) throws InputException {
    String unfolded = unfold(text);
    HeaderEncoder.check(path, unfolded, Integer.MAX_VALUE);
    return new AddressList(path, unfolded, limit, needsBrackets).list(false);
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
    while (!token.atEnd()) {
      if (inGroup && token.isAnyOf(";")) {
        return result;
      }
      if (token.isAnyOf(",;") || token.kind() == Kind.BLANKS) {
        token.next();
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
    for (; !token.atEnd(); token.next()) {
      if (item.words.size() > WORDS_MAX) {
        throw invalid("an address has more than " + WORDS_MAX + " words");
      }
      checkToken();
      if (token.isAnyOf(",;")) {
        break;
      } else if (token.isAnyOf("<")) {
        return List.of(angleAddress(item));
      } else if (token.isAnyOf(":")) {
        if (inGroup) {
          throw invalid("nested group");
        }
        return List.of(group(item));
      } else if (token.kind() == Kind.SPECIAL) {
        throw invalid(
            token.isAnyOf("\\")
                ? "backslash outside of quotes"
                : "unexpected '" + token.text() + "'");
      } else if (token.kind() == Kind.COMMENT) {
        item.comment.append(token.content());
        item.space();
      } else if (token.kind() == Kind.BLANKS) {
        item.space();
      } else {
        item.word(token.text(), token.content());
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
    for (int i = names.size() - 1; i >= 0 && names.size() > 1 && !needsBrackets; i--) {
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

  private void checkToken() throws InputException {
    if (token.kind() == Kind.COMMENT && token.depth() > COMMENT_DEPTH_MAX) {
      throw invalid("comments are nested too deeply");
    }
    if (token.isUnclosed()) {
      throw invalid(
          switch (token.kind()) {
            case QUOTED -> "missing closing quote";
            case COMMENT -> "missing ')' at the end of a comment";
            default -> "missing ']'";
          });
    }
  }

  /** Parses an address in angle brackets, and comments up to the next separator. */
  private Mailbox angleAddress(Item named) throws InputException {
    StringBuilder address = new StringBuilder();
    for (token.next(); !token.isAnyOf(">"); token.next()) {
      if (token.atEnd() || token.isAnyOf("<")) {
        throw invalid(token.atEnd() ? "missing '>'" : "unexpected '<' after '<'");
      }
      checkToken();
      if (token.kind() == Kind.COMMENT) {
        named.comment.append(token.content());
      } else {
        address.append(text, token.start(), token.end());
      }
    }
    for (token.next(); !token.atEnd() && !token.isAnyOf(",;"); token.next()) {
      if (token.kind() == Kind.COMMENT) {
        checkToken();
        named.comment.append(token.content());
      } else if (token.kind() != Kind.BLANKS) {
        throw invalid("missing comma after '>'");
      }
    }
    limit.count(path);
    String name = named.name.isEmpty() ? named.comment.toString() : named.name.toString();
    return Mailbox.of(path, name.strip(), address.toString().strip());
  }

  private MailboxGroup group(Item named) throws InputException {
    if (named.name.isEmpty()) {
      throw invalid("a group without a name");
    }
    limit.count(path);
    token.next();
    List<Mailbox> members = new ArrayList<>();
    for (NamedAddress member : list(true)) {
      members.addAll(member.mailboxes());
    }
    token.next();
    return new MailboxGroup(named.name.toString().strip(), members);
  }

  private InputException invalid(String what) {
    int from = Math.max(0, token.start() - 30);
    return InputException.field(
        path,
        what
            + " in "
            + InputException.quoted(text.substring(from))
            + " (names that contain a comma must be quoted)");
  }
}
