package io.mailraft.config.flow;

import io.mailraft.config.value.AccountIds;

/**
 * Sender of mail, as receivers and the queue distinguish it.
 *
 * @param account {@linkplain AccountIds id} of the account; empty if there is none
 * @param domain domain of the From field, or else of the envelope sender; without spaces; empty if
 *     there is none
 */
public record Sender(String account, String domain) {
  /** Sender of mail without an account and without a domain. */
  public static final Sender NONE = new Sender("", "");

  /** Parses the result of {@link #text}. */
  public static Sender parse(String text) {
    int space = text.indexOf(' ');
    return space < 0
        ? new Sender("", text)
        : new Sender(text.substring(space + 1), text.substring(0, space));
  }

  /** Returns the stored form; empty for {@link #NONE}. */
  public String text() {
    return account.isEmpty() ? domain : domain + ' ' + account;
  }

  /** Returns who takes turns with others: the account, or the domain of mail without one. */
  public String tenant() {
    return account.isEmpty() ? ':' + domain : account;
  }

  /** Returns a text for people, like {@code shop.example of account shop}. */
  public String describe() {
    return (domain.isEmpty() ? "<>" : domain)
        + (account.isEmpty() ? "" : " of account " + AccountIds.name(account));
  }
}
