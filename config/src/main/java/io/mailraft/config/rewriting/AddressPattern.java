package io.mailraft.config.rewriting;

import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.value.DomainName;
import io.mailraft.runtime.text.AsciiCase;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Pattern of addresses: {@code root@web01.internal}, {@code *@*.internal}, or {@code root} for an
 * address without a domain. Each {@code *} stands for one or more characters of the local part or
 * of the domain. Upper and lower case of ASCII letters are equal.
 *
 * @param localPart in lower case
 * @param domain in lower case, with A-labels; empty for addresses without a domain
 */
public record AddressPattern(String localPart, Optional<String> domain) {
  private static final String WILDCARD = "*";

  /** Wildcards of one part. More would be an error in writing. */
  private static final int WILDCARDS_MAX = 9;

  /**
   * Parses a pattern. {@code @example.com} is short for {@code *@example.com}.
   *
   * @throws IllegalArgumentException if the text is no pattern; the message says what is expected
   */
  public static AddressPattern parse(String text) {
    int at = text.lastIndexOf('@');
    String local = at < 0 ? text : at == 0 ? WILDCARD : text.substring(0, at);
    Optional<String> domain =
        at < 0 ? Optional.empty() : Optional.of(domain(text, text.substring(at + 1)));
    if (local.isEmpty() || local.chars().anyMatch(c -> c <= ' ' || c == 0x7f || c == '"')) {
      throw invalid(text);
    }
    if (local.contains("**") || text.chars().filter(c -> c == '*').count() > WILDCARDS_MAX) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(text)
              + ": expected at most "
              + WILDCARDS_MAX
              + " wildcards with text between them");
    }
    return new AddressPattern(AsciiCase.lower(local), domain);
  }

  /** Returns the canonical form of a domain with wildcards. */
  private static String domain(String text, String domain) {
    int fixed = domain.indexOf('.', domain.lastIndexOf('*') + 1) + 1;
    String begin = domain.contains(WILDCARD) ? domain.substring(0, fixed) : "";
    String end = domain.substring(begin.length());
    // Any letter in place of a wildcard shows whether names that match can exist.
    boolean valid =
        domain.chars().noneMatch(c -> c == '"' || c <= ' ')
            && DomainName.of(domain.replace('*', 'a')).isPresent()
            && begin.chars().allMatch(c -> c < 0x80);
    if (!valid) {
      throw invalid(text);
    }
    return AsciiCase.lower(begin)
        + (end.contains(WILDCARD)
            ? AsciiCase.lower(end)
            : DomainName.of(end).orElseThrow(() -> invalid(text)));
  }

  private static IllegalArgumentException invalid(String text) {
    return new IllegalArgumentException(
        ConfigProblems.quoted(text)
            + " is no pattern of addresses, like root@web01.internal or *@*.internal");
  }

  /** Returns the number of wildcards. */
  public int wildcards() {
    return (int) (localPart + domain.orElse("")).chars().filter(c -> c == '*').count();
  }

  /**
   * Returns the texts of all wildcards; empty if an address does not match.
   *
   * @param local local part without quotes
   * @param addressDomain domain in canonical form; empty if the address has none
   */
  public Optional<List<String>> match(String local, Optional<String> addressDomain) {
    if (addressDomain.isPresent() != domain.isPresent()) {
      return Optional.empty();
    }
    List<String> texts = new ArrayList<>();
    boolean matches =
        match(localPart, local, texts)
            && (domain.isEmpty() || match(domain.get(), addressDomain.orElseThrow(), texts));
    return matches ? Optional.of(texts) : Optional.empty();
  }

  /**
   * Matches a part. Each wildcard takes as few characters as possible, except for the last one, so
   * that the time is linear.
   */
  private static boolean match(String pattern, String text, List<String> texts) {
    String lower = AsciiCase.lower(text);
    int star = pattern.indexOf('*');
    if (star < 0) {
      return pattern.equals(lower);
    }
    if (!lower.startsWith(pattern.substring(0, star))) {
      return false;
    }
    int position = star;
    while (true) {
      int next = pattern.indexOf('*', star + 1);
      String after = pattern.substring(star + 1, next < 0 ? pattern.length() : next);
      int found =
          next < 0
              ? lower.endsWith(after) ? lower.length() - after.length() : -1
              : lower.indexOf(after, position + 1);
      if (found <= position) {
        return false;
      }
      texts.add(text.substring(position, found));
      if (next < 0) {
        return true;
      }
      position = found + after.length();
      star = next;
    }
  }

  @Override
  public String toString() {
    return domain.map(name -> localPart + "@" + name).orElse(localPart);
  }
}
