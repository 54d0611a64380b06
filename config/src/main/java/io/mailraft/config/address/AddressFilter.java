package io.mailraft.config.address;

import io.mailraft.config.problem.ConfigProblems;
import java.util.List;
import java.util.Optional;

/**
 * Condition of a search: one address in all its spellings, or all addresses of a domain. Immutable.
 */
public final class AddressFilter {
  private final String text;
  private final Optional<String> domain;
  private final String key;

  private AddressFilter(String text) {
    this.text = text;
    this.domain = text.startsWith("@") ? MailDomain.ofInput(text.substring(1)) : Optional.empty();
    this.key = MailAddress.key(text);
  }

  /**
   * Returns the filter for a text that {@link #parse} accepts.
   *
   * @param text empty for the null sender
   */
  public static AddressFilter of(String text) {
    return new AddressFilter(text);
  }

  /**
   * Reads an address, or {@code @} and a domain. An invalid address finds only the same text.
   *
   * @throws IllegalArgumentException if the text is neither
   */
  public static AddressFilter parse(String text) {
    if (!isValid(text)) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(text)
              + " is neither an address nor @ and a domain, like @example.com");
    }
    return of(text);
  }

  /** Returns whether {@link #parse} accepts a text. */
  public static boolean isValid(String text) {
    return text.indexOf('@') > 0 || of(text).isDomain();
  }

  /** Returns whether the filter selects a whole domain, for which no index exists. */
  public boolean isDomain() {
    return domain.isPresent();
  }

  /** Returns the texts under which an index can have the address. */
  public List<String> spellings() {
    return MailAddress.spellings(text);
  }

  /** Returns whether an address matches. */
  public boolean matches(String address) {
    return matches(address, isDomain() ? MailDomain.ofAddress(address).orElse("") : "");
  }

  /** Returns whether an address matches whose domain is known in the form of {@link MailDomain}. */
  public boolean matches(String address, String addressDomain) {
    return domain.map(addressDomain::equals).orElseGet(() -> key.equals(MailAddress.key(address)));
  }
}
