package io.mailraft.mail.address;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.base.CharMatcher;
import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import io.mailraft.config.address.FieldTokenizer;
import io.mailraft.config.address.FieldTokenizer.Kind;
import io.mailraft.config.address.MailDomain;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Extraction of the domain from the value of a From field. */
public final class FromDomain {
  /** An @, also one of another script, or an encoded word, which can contain one. */
  private static final Pattern HIDDEN_ADDRESS = Pattern.compile("[@\uFE6B\uFF20]|=\\?");

  /** Characters that begin or end quoted strings and comments. */
  private static final CharMatcher DELIMITERS = CharMatcher.anyOf("\"()\\");

  /** Encoded word without characters that separate addresses. */
  private static final Pattern ENCODED_WORD =
      Pattern.compile("=\\?[\\w*.-]+\\?[bBqQ]\\?[\\w!#$%&'*+./=^`{|}~-]*\\?=");

  /** Start of an encoded word whose character set has ASCII characters only as themselves. */
  private static final String PLAIN_CHARSET =
      "=\\?(?i:utf-8|us-ascii|iso-8859-\\d+|windows-125\\d)";

  /** Start of such a word in which other characters are in hex digits. */
  private static final Pattern READABLE_WORD = Pattern.compile(PLAIN_CHARSET + "\\?[qQ]\\?");

  /** Such a word in Base64. Programs disagree on incomplete groups of four characters. */
  private static final Pattern BASE64_WORD =
      Pattern.compile(
          PLAIN_CHARSET
              + "\\?[bB]\\?((?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}[A-Za-z0-9+/=]=)?)\\?=");

  /** An @ or a question mark in hex digits, or the start of another encoded word. */
  private static final Pattern ENCODED_ADDRESS = Pattern.compile("(?i)=40|=3f|=\\?");

  /** Longer fields count as malformed, because the patterns need a microsecond per character. */
  private static final int WELL_FORMED_CHARS_MAX = 2_000;

  private static final Pattern WELL_FORMED = wellFormed();

  private FromDomain() {}

  /** Returns the form of a field in which all programs find the same mailboxes. */
  private static Pattern wellFormed() {
    String atom = "[^\\x00-\\x20\"(),:;<>@\\[\\\\\\]]";
    String quoted = "\"(?:[^\"\\\\]|\\\\.)*\"";
    String commentText = "[^()\\\\]|\\\\.";
    String gap = "[ \\t]|\\((?:" + commentText + "|\\((?:" + commentText + ")*\\))*\\)";
    String gaps = "(?:" + gap + ")*";
    String name = "(?:" + atom + "|" + quoted + "|" + gap + ")*";
    String address = "(?:" + atom + "+|" + quoted + ")@" + atom + "+";
    String mailbox = "(?:" + name + "<" + address + ">|[ \\t]*" + address + ")" + gaps;
    String list = mailbox + "(?:," + mailbox + ")*";
    return Pattern.compile(list + "|(?:" + atom + "| )+:" + list + ";" + gaps);
  }

  /**
   * Returns the domains of all addresses, in the form of {@link #of}. An invalid domain is returned
   * as an empty text. Addresses in quotes and comments do not count, unless programs disagree on
   * where those begin, or the field is malformed. An address in a name without quotes does, because
   * programs disagree on the mailbox then. A text that some programs read as an address counts as
   * an invalid domain if there is no address, or if it is encoded and the field is malformed.
   */
  public static List<String> all(String value) {
    List<String> domains = domainsIn(withoutQuotes(value));
    // Some programs read encoded words and literals first, and others quotes and comments.
    if (hasDelimiterBetween(value, "=?", "?=")
        || hasDelimiterBetween(value, "[", "]")
        || (hasQuotedAddress(value, domains) && !isWellFormed(value))) {
      Set<String> hidden = new LinkedHashSet<>(domainsIn(DELIMITERS.replaceFrom(value, ' ')));
      domains.forEach(hidden::remove);
      domains.addAll(hidden);
    }
    // The signature depends on this domain.
    of(value).filter(domain -> !domains.contains(domain)).ifPresent(domains::add);
    if (domains.isEmpty()
        ? HIDDEN_ADDRESS.matcher(value).find()
        : !domains.contains("") && hasEncodedAddress(value)) {
      domains.add("");
    }
    return domains;
  }

  private static boolean isWellFormed(String value) {
    return value.length() <= WELL_FORMED_CHARS_MAX && WELL_FORMED.matches(value);
  }

  /**
   * @param unquoted domains outside of quotes and comments
   */
  private static boolean hasQuotedAddress(String value, List<String> unquoted) {
    return !unquoted.isEmpty()
        && !unquoted.contains("")
        && CharMatcher.is('@').countIn(value) > unquoted.size();
  }

  /**
   * Returns whether an encoded word can become an address. Some programs decode a word that is not
   * part of a name or comment, and parse the result again.
   */
  private static boolean hasEncodedAddress(String value) {
    if (!value.contains("=?")) {
      return false;
    }
    if (value.length() > WELL_FORMED_CHARS_MAX) {
      return true;
    }
    String unread = READABLE_WORD.matcher(withoutBase64Names(value)).replaceAll(" ");
    if (!ENCODED_ADDRESS.matcher(unread).find()) {
      return false;
    }
    // The blank fits into no address. The final character can begin an overlapping word.
    String replaced = ENCODED_WORD.matcher(value).replaceAll("x x=");
    return replaced.contains("=?") || !WELL_FORMED.matches(replaced);
  }

  /** Removes the words in Base64 that contain neither an @ nor a part of another encoded word. */
  private static String withoutBase64Names(String value) {
    StringBuilder rest = new StringBuilder();
    Matcher word = BASE64_WORD.matcher(value);
    int position = 0;
    while (word.find()) {
      String decoded = new String(Base64.getDecoder().decode(word.group(1)), ISO_8859_1);
      if (decoded.indexOf('@') < 0 && decoded.indexOf('?') < 0) {
        // The final character can begin an overlapping word.
        rest.append(value, position, word.start()).append(" =");
        position = word.end();
      }
    }
    return rest.append(value, position, value.length()).toString();
  }

  private static boolean hasDelimiterBetween(String value, String opening, String closing) {
    int start = value.indexOf(opening);
    int delimiter = start < 0 ? -1 : DELIMITERS.indexIn(value, start);
    return delimiter >= 0 && delimiter < value.lastIndexOf(closing);
  }

  /** Returns the domain after each @. */
  private static List<String> domainsIn(String text) {
    List<String> domains = new ArrayList<>(1);
    for (int at = text.indexOf('@'); at >= 0; at = text.indexOf('@', at + 1)) {
      int end = at + 1;
      while (end < text.length() && "<>,;:@".indexOf(text.charAt(end)) < 0) {
        end++;
      }
      // A blank inside makes the domain invalid, because programs disagree on where it ends.
      String domain = text.substring(at + 1, end).strip();
      int last = domain.endsWith(".") ? domain.length() - 1 : domain.length();
      domains.add(MailDomain.of(domain.substring(0, last)).orElse(""));
    }
    return domains;
  }

  /** Replaces quoted strings, comments and all kinds of white space by blanks. */
  private static String withoutQuotes(String value) {
    StringBuilder text = new StringBuilder();
    for (FieldTokenizer token = tokens(value); !token.atEnd(); token.next()) {
      if (isQuotedOrComment(token)) {
        // Programs disagree on what an open quote or comment contains, so it counts as invalid.
        text.append(token.isUnclosed() ? " @" : " ");
      } else if (token.isAnyOf("\\")
          && (value.startsWith("\"", token.end()) || value.startsWith("(", token.end()))) {
        // Programs disagree on whether a quote or comment begins, so it counts as invalid.
        text.append("@;");
      } else {
        for (int i = token.start(); i < token.end(); i++) {
          text.append(Character.isWhitespace(value.charAt(i)) ? ' ' : value.charAt(i));
        }
      }
    }
    return text.toString();
  }

  /** Returns the tokens without literals. {@link #all} covers programs that read literals first. */
  private static FieldTokenizer tokens(String value) {
    return new FieldTokenizer(value, FieldTokenizer.Syntax.ADDRESSES_WITHOUT_LITERALS);
  }

  private static boolean isQuotedOrComment(FieldTokenizer token) {
    return token.kind() == Kind.QUOTED || token.kind() == Kind.COMMENT;
  }

  /**
   * Returns the domain of the first mailbox as an A-label in lower case; empty if there is no
   * domain name.
   */
  public static Optional<String> of(String value) {
    StringBuilder mailbox = new StringBuilder();
    boolean angle = false;
    for (FieldTokenizer token = tokens(value); !token.atEnd(); token.next()) {
      if (token.isAnyOf(",;>") && (angle || mailbox.indexOf("@") >= 0)) {
        break;
      } else if (token.isAnyOf(",;><:")) {
        angle |= token.isAnyOf("<");
        mailbox.setLength(0);
      } else if (token.kind() != Kind.BLANKS && !isQuotedOrComment(token)) {
        mailbox.append(value, token.start(), token.end());
      }
    }
    if (!mailbox.isEmpty() && mailbox.charAt(mailbox.length() - 1) == '.') {
      mailbox.setLength(mailbox.length() - 1); // The root domain; it names the same domain.
    }
    int at = mailbox.lastIndexOf("@");
    return at < 0
        ? Optional.empty()
        : MailDomain.of(mailbox.substring(at + 1)).filter(domain -> !domain.startsWith("["));
  }
}
