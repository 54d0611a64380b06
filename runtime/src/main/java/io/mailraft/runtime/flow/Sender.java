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

  /** Stands in the place of the domain for blind copies. No domain has this name. */
  private static final String COPY = "(copy)";

  /**
   * Returns the sender of the operator's blind copies of this sender's mail. The copies use the
   * turns of the account, but the account does not own them.
   */
  public Sender ofCopies() {
    return new Sender(account, COPY);
  }

  /** Returns whether the mail consists of blind copies for the operator. */
  public boolean isCopy() {
    return domain.equals(COPY);
  }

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
    return submitter().isEmpty() ? ':' + domain : account;
  }

  /** Returns the id of the account that owns the mail; empty if there is none. */
  public String owner() {
    return isCopy() ? "" : submitter();
  }

  /** Returns the id of the account that submitted the message; empty if there is none. */
  public String submitter() {
    return account.startsWith(":") ? "" : account;
  }

  /**
   * Returns the name of the account or user, to which suspensions refer; empty if there is none.
   */
  public String userName() {
    return isCopy() ? "" : accountName();
  }

  private String accountName() {
    return account.startsWith(":") ? account.substring(1) : AccountIds.name(account);
  }

  /** Returns a text for people, like {@code shop.example of account shop}. */
  public String describe() {
    return (domain.isEmpty() ? "<>" : domain)
        + (account.isEmpty() ? "" : " of account " + accountName());
  }
}
