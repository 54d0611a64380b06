package io.mailraft.security.account;

import io.mailraft.security.account.AccountException.Reason;
import java.util.List;

/** What is removed with an API key, of all that the key has created, also through other keys. */
public enum KeyRemoval {
  KEY_ONLY,
  /** Keys and webhooks, which give access. This is the default. */
  WITH_CREATED,
  /** Also domains, whose mail stops, and whose DKIM keys are lost. */
  WITH_DOMAINS;

  /** Objects that a removed key has created, like {@code webhook wh.1f}. */
  public record Result(List<String> removed, List<String> kept) {}

  /**
   * Returns the removal that the options of a request select.
   *
   * @throws AccountException if they contradict each other
   */
  public static KeyRemoval of(boolean keepCreated, boolean removeDomains) throws AccountException {
    if (keepCreated && removeDomains) {
      throw new AccountException(
          Reason.INVALID,
          "the request keeps all that the key has created, and also removes its domains; choose one");
    }
    if (keepCreated) {
      return KEY_ONLY;
    }
    return removeDomains ? WITH_DOMAINS : WITH_CREATED;
  }
}
