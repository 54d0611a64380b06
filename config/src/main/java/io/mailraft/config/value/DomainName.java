package io.mailraft.config.value;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import com.google.common.net.InternetDomainName;
import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.runtime.text.AsciiCase;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Canonical form of a domain name, used to compare, queue and count: lower case, labels in other
 * scripts as A-labels ({@code xn--...}), no final dot.
 */
public final class DomainName {
  private static final int DOMAIN_CHARS_MAX = 253;
  private static final int LABEL_CHARS_MAX = 63;

  /** Splits at dots, and at the full stops of other scripts that UTS #46 maps to dots. */
  private static final Splitter LABELS = Splitter.on(CharMatcher.anyOf(".\u3002\uFF0E\uFF61"));

  private DomainName() {}

  /** Returns the canonical form of a domain; empty if the text is not a valid domain name. */
  public static Optional<String> of(String text) {
    if (text.isEmpty() || text.length() > DOMAIN_CHARS_MAX) {
      return Optional.empty();
    }
    return isPlain(text) ? Optional.of(text) : spelled(text);
  }

  /** Returns a domain in the form of {@link #of} with U-labels in place of its A-labels. */
  public static String unicode(String domain) {
    return LABELS.splitToStream(domain).map(Idna::toULabel).collect(Collectors.joining("."));
  }

  /**
   * Returns the canonical form of a DKIM selector; empty if it is invalid. A selector is the start
   * of a domain, so its last label can be a number (RFC 6376 3.1).
   */
  public static Optional<String> selector(String text) {
    String parent = ".example";
    return of(text + parent).map(name -> name.substring(0, name.length() - parent.length()));
  }

  /**
   * Returns whether a name is a domain or one of its subdomains. Both have the form of {@link #of}.
   */
  public static boolean isWithin(String part, String whole) {
    return part.equals(whole) || part.endsWith("." + whole);
  }

  /** Returns a name without its first label; empty if it has only one. */
  public static Optional<String> parent(String name) {
    int dot = name.indexOf('.');
    return dot < 0 ? Optional.empty() : Optional.of(name.substring(dot + 1));
  }

  /**
   * Parses a domain of senders, which has at least two labels.
   *
   * @throws IllegalArgumentException if the text is not a domain name
   */
  public static String ofSenders(String text) {
    return of(text)
        .filter(name -> name.indexOf('.') > 0)
        .orElseThrow(() ->
            new IllegalArgumentException(
                ConfigProblems.quoted(text)
                    + " is not a domain such as example.com"
                    + (text.startsWith("*.") ? "; a domain includes its subdomains" : "")));
  }

  /**
   * Returns whether the canonical form replaces characters of a domain, except for the case of
   * ASCII letters and the encoding as A-labels. Examples are full-width letters and the Kelvin
   * sign.
   */
  public static boolean isVariant(String text) {
    return !Idna.map(text).equals(AsciiCase.lower(text)) || text.indexOf('\u3002') >= 0;
  }

  /**
   * Returns a text with domains as programs with IDNA2003 read it. They replace more letters than
   * the canonical form, such as sharp s by ss.
   */
  public static String folded(String text) {
    return isAscii(text) ? text : Idna.fold(text);
  }

  /**
   * Returns whether the text is canonical already, as nearly every domain is. This check avoids
   * splitting the name into labels.
   */
  private static boolean isPlain(String text) {
    boolean letter = false;
    char before = '.';
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c >= 'a' && c <= 'z') {
        letter = true;
      } else if (c == '.') {
        if (before == '.' || before == '-') {
          return false;
        }
        letter = false;
      } else if (c == '-' ? before == '.' : !(c >= '0' && c <= '9')) {
        return false;
      }
      before = c;
    }
    // Names with a numeric last label or a long label need the full check.
    return letter && before != '-' && !hasLongLabel(text);
  }

  private static boolean hasLongLabel(String text) {
    if (text.length() <= LABEL_CHARS_MAX) {
      return false;
    }
    int start = 0;
    for (int dot = text.indexOf('.'); dot >= 0; dot = text.indexOf('.', start)) {
      if (dot - start > LABEL_CHARS_MAX) {
        return true;
      }
      start = dot + 1;
    }
    return text.length() - start > LABEL_CHARS_MAX;
  }

  private static Optional<String> spelled(String text) {
    StringBuilder domain = new StringBuilder(text.length());
    String last = "";
    for (String label : LABELS.split(text)) {
      Optional<String> ascii =
          isAscii(label) ? Optional.of(AsciiCase.lower(label)) : Idna.toALabel(label);
      if (ascii.isEmpty() || !isLabel(ascii.get())) {
        return Optional.empty();
      }
      last = ascii.get();
      domain.append(domain.isEmpty() ? "" : ".").append(last);
    }
    boolean numeric = last.chars().allMatch(c -> c >= '0' && c <= '9');
    return numeric || domain.length() > DOMAIN_CHARS_MAX
        ? Optional.empty()
        : Optional.of(domain.toString());
  }

  /**
   * Returns whether a label has only letters, digits, inner hyphens, and underscores, which some
   * real domains have.
   */
  private static boolean isLabel(String label) {
    int length = label.length();
    if (length == 0
        || length > LABEL_CHARS_MAX
        || label.charAt(0) == '-'
        || label.charAt(length - 1) == '-') {
      return false;
    }
    for (int i = 0; i < length; i++) {
      char c = label.charAt(i);
      if (!(c >= 'a' && c <= 'z') && !(c >= '0' && c <= '9') && c != '-' && c != '_') {
        return false;
      }
    }
    return true;
  }

  private static boolean isAscii(String text) {
    return text.chars().allMatch(c -> c < 0x80);
  }

  /**
   * Returns the domain that the owner of a name has registered, like {@code example.co.uk} for
   * {@code mail.example.co.uk}. Under an unknown suffix, these are the last two labels. An address
   * literal is returned unchanged.
   */
  public static String registered(String domain) {
    if (!InternetDomainName.isValid(domain)) {
      return domain;
    }
    InternetDomainName name = InternetDomainName.from(domain);
    if (name.isUnderRegistrySuffix()) {
      return name.topDomainUnderRegistrySuffix().toString();
    }
    return domain.substring(domain.lastIndexOf('.', domain.lastIndexOf('.') - 1) + 1);
  }
}
