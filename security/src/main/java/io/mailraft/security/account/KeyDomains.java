package io.mailraft.security.account;

import io.mailraft.api.admin.AccountInfo;

/** Sender domains, as API keys create and name them. */
public interface KeyDomains extends KeyCreations {
  /**
   * Checks that a key which is bound to a domain could send mail.
   *
   * @throws AccountException if the account cannot use the domain; the message names no other
   *     account
   */
  void checkUsable(AccountInfo account, String domain) throws AccountException;
}
