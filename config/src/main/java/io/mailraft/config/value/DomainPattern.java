package io.mailraft.config.value;

import io.mailraft.config.problem.ConfigProblems;

/**
 * A domain pattern: {@code example.com} matches that domain only, {@code *.example.com} matches its
 * subdomains of any depth, but not {@code example.com}.
 *
 * @param domain domain in the form of {@link DomainName}
 * @param subdomains whether the pattern matches the subdomains instead of the domain
 */
public record DomainPattern(String domain, boolean subdomains) {
  private static final String BELOW = "*.";

  /**
   * Parses a pattern such as {@code example.com} or {@code *.example.com}, in any script and case.
   *
   * @throws IllegalArgumentException if the text is neither; the message says what is expected
   */
  public static DomainPattern parse(String text) {
    boolean below = text.startsWith(BELOW);
    return DomainName.of(below ? text.substring(BELOW.length()) : text)
        .map(domain -> new DomainPattern(domain, below))
        .orElseThrow(() ->
            new IllegalArgumentException(
                ConfigProblems.quoted(text)
                    + " is not a domain; write example.com, or *.example.com for its"
                    + " subdomains"));
  }

  /**
   * Returns whether a domain or host name matches.
   *
   * @param name in the form of {@link DomainName}
   */
  public boolean matches(String name) {
    if (!subdomains) {
      return name.equals(domain);
    }
    int dot = name.length() - domain.length() - 1;
    return dot > 0 && name.charAt(dot) == '.' && name.endsWith(domain);
  }

  @Override
  public String toString() {
    return subdomains ? BELOW + domain : domain;
  }
}
