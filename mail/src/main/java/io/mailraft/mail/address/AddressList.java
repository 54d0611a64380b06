package io.mailraft.mail.address;

import io.mailraft.config.address.FieldTokenizer;
import io.mailraft.config.address.FieldTokenizer.Kind;
import io.mailraft.config.address.MailAddress;
import io.mailraft.mail.InputException;
import io.mailraft.mail.syntax.HeaderEncoder;
import java.util.ArrayList;
import java.util.List;

/**
 * Parser of address lists (RFC 5322 3.4): mailboxes with and without names, comments, quoted
 * strings and groups, separated by commas. Semicolons are accepted as separators because people use
 * them. An address after a name needs its brackets, so that {@code john doe@example.com} is
 * invalid, and not the mailbox of somebody else.
 *
 * <p>Unbalanced delimiters and addresses that {@link Mailbox} does not accept are rejected. The
 * parser does not correct errors.
 */
public final class AddressList {
  private static final int COMMENT_DEPTH_MAX = 16;

  /** Limit of the words of one address with its name. */
  private static final int WORDS_MAX = 1_000;

  private final String path;
  private final String text;
  private final AddressLimit limit;
  private final FieldTokenizer token;
  private final boolean hasRecipients;

  private AddressList(String path, String text, AddressLimit limit, boolean hasRecipients) {
    this.hasRecipients = hasRecipients;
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
   * Like {@link #parse(String, String, AddressLimit)}.
   *
   * @param hasRecipients whether the addresses get the mail. A name must then quote another
   *     address, because this can be a recipient before a missing comma
   */
  public static List<NamedAddress> parse(
      String path, String text, AddressLimit limit, boolean hasRecipients) throws InputException {
    String unfolded = unfold(text);
    HeaderEncoder.check(path, unfolded, Integer.MAX_VALUE);
    return new AddressList(path, unfolded, limit, hasRecipients).list(false);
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

  /** Text of the current item, as a display name. */
  private static final class Item {
    private final StringBuilder name = new StringBuilder();
    private final StringBuilder comment = new StringBuilder();
    private final List<String> unquotedWithAt = new ArrayList<>(0);
    private int words;
    private boolean pendingSpace;

    void word(String decoded) {
      words += pendingSpace || words == 0 ? 1 : 0;
      name.append(pendingSpace && !name.isEmpty() ? " " : "").append(decoded);
      pendingSpace = false;
    }

    void space() {
      pendingSpace = true;
    }
  }

  /** Parses a mailbox or a group. A comment alone yields nothing. */
  private List<NamedAddress> item(boolean inGroup) throws InputException {
    Item item = new Item();
    int start = token.start();
    for (; !token.atEnd(); token.next()) {
      if (item.words > WORDS_MAX) {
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
        item.word(token.content());
        if (hasRecipients && token.kind() == Kind.WORD && token.text().contains("@")) {
          item.unquotedWithAt.add(token.text());
        }
      }
    }
    String address = text.substring(start, token.start()).strip();
    if (item.words == 0 || address.isEmpty()) {
      return List.of();
    }
    limit.count(path);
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
      }
      address.append(text, token.start(), token.end());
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
    Mailbox mailbox = Mailbox.of(path, name.strip(), address.toString().strip());
    for (String word : named.unquotedWithAt) {
      if (MailAddress.isOtherAddress(word, mailbox.address())) {
        throw InputException.field(
            path,
            "put a comma after " + InputException.quoted(word) + ", or quotes around the name");
      }
    }
    return mailbox;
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
