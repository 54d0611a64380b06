package io.mailraft.node.mime;

import com.google.common.base.CharMatcher;
import com.google.re2j.Pattern;
import io.mailraft.router.EmailAddresses;
import java.util.ArrayList;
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

  private FromDomain() {}

  /**
   * Returns the domains of all addresses, in the form of {@link #of}. An invalid domain is returned
   * as an empty text. Addresses in quotes and comments do not count, unless programs disagree on
   * where those begin. An address in a name without quotes does, because programs disagree on the
   * mailbox then. If there is no address, but a text that some programs show as one, the result is
   * an invalid domain.
   */
  public static List<String> all(String value) {
    List<String> domains = domainsIn(withoutQuotes(value));
    // Some programs read encoded words and literals first, and others quotes and comments.
    if (hasDelimiterBetween(value, "=?", "?=") || hasDelimiterBetween(value, "[", "]")) {
      Set<String> hidden = new LinkedHashSet<>(domainsIn(DELIMITERS.replaceFrom(value, ' ')));
      domains.forEach(hidden::remove);
      domains.addAll(hidden);
    }
    // The signature depends on this domain.
    of(value).filter(domain -> !domains.contains(domain)).ifPresent(domains::add);
    if (domains.isEmpty() && HIDDEN_ADDRESS.matcher(value).find()) {
      domains.add("");
    }
    return domains;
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
      domains.add(EmailAddresses.domain(domain.substring(0, last)).orElse(""));
    }
    return domains;
  }

  /** Replaces quoted strings, comments and all kinds of white space by blanks. */
  private static String withoutQuotes(String value) {
    StringBuilder text = new StringBuilder();
    boolean quoted = false;
    int comments = 0;
    for (int i = 0; i < value.length(); i++) {
      char c = value.charAt(i);
      if (c == '\\' && (quoted || comments > 0)) {
        i++;
      } else if (c == '\\' && (value.startsWith("\"", i + 1) || value.startsWith("(", i + 1))) {
        // Programs disagree on whether a quote or comment begins, so it counts as invalid.
        text.append("@;");
      } else if (c == '"' && comments == 0) {
        quoted = !quoted;
        text.append(' ');
      } else if (c == '(' && !quoted) {
        comments++;
        text.append(' ');
      } else if (c == ')' && comments > 0) {
        comments--;
      } else if (!quoted && comments == 0) {
        text.append(Character.isWhitespace(c) ? ' ' : c);
      }
    }
    // Programs disagree on what an open quote or comment contains, so it counts as invalid.
    return text + (quoted || comments > 0 ? "@" : "");
  }

  /**
   * Returns the domain of the first mailbox as an A-label in lower case; empty if there is no
   * domain name.
   */
  public static Optional<String> of(String value) {
    StringBuilder mailbox = new StringBuilder();
    boolean quoted = false;
    boolean angle = false;
    int comments = 0;
    scan:
    for (int i = 0; i < value.length(); i++) {
      char c = value.charAt(i);
      if (c == '\\' && (quoted || comments > 0)) {
        i++;
      } else if (quoted) {
        quoted = c != '"';
      } else if (c == '(') {
        comments++;
      } else if (comments > 0) {
        comments -= c == ')' ? 1 : 0;
      } else {
        switch (c) {
          case '"' -> quoted = true;
          case '<' -> {
            angle = true;
            mailbox.setLength(0);
          }
          case ':' -> mailbox.setLength(0);
          case ',', ';', '>' -> {
            if (angle || mailbox.indexOf("@") >= 0) {
              break scan;
            }
            mailbox.setLength(0);
          }
          case ' ', '\t' -> {}
          default -> mailbox.append(c);
        }
      }
    }
    if (!mailbox.isEmpty() && mailbox.charAt(mailbox.length() - 1) == '.') {
      mailbox.setLength(mailbox.length() - 1); // The root domain; it names the same domain.
    }
    int at = mailbox.lastIndexOf("@");
    return at < 0
        ? Optional.empty()
        : EmailAddresses.domain(mailbox.substring(at + 1))
            .filter(domain -> !domain.startsWith("["));
  }
}
