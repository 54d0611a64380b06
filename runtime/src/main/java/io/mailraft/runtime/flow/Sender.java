package io.mailraft.runtime.flow;

/**
 * Sender of mail, as receivers and the queue distinguish it.
 *
 * @param account {@linkplain AccountIds id} of the account, or a colon and the name that a trusted
 *     client gave for its user; empty if there is neither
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
    return owner().isEmpty() ? ':' + domain : account;
  }

  /** Returns the id of the account that owns the mail; empty if there is none. */
  public String owner() {
    return account.startsWith(":") ? "" : account;
  }

  /**
   * Returns the name of the account or user, to which suspensions refer; empty if there is none.
   */
  public String userName() {
    return account.startsWith(":") ? account.substring(1) : AccountIds.name(account);
  }

  /** Returns a text for people, like {@code shop.example of account shop}. */
  public String describe() {
    return (domain.isEmpty() ? "<>" : domain)
        + (account.isEmpty() ? "" : " of account " + userName());
  }
}
