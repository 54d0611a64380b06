package io.mailraft.policy.suppression;

import io.mailraft.api.admin.Suppression;
import io.mailraft.api.log.Envelope;
import io.mailraft.delivery.Claim;
import io.mailraft.queue.model.MessageOwner;
import io.mailraft.queue.model.SuppressionEntry;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.security.auth.Authenticator;

/**
 * Converts between the names of accounts, which people and APIs use, and the ids in the suppression
 * list.
 *
 * <p>If a name does not lead to the id of an entry, because the account was removed or replaced,
 * the entry is shown with its id. So an export and an import never pass entries to a later account.
 * An id without a random part gets a colon at its end.
 */
public final class SuppressionAccounts {
  private final Authenticator accounts;

  public SuppressionAccounts(Authenticator accounts) {
    this.accounts = accounts;
  }

  /** Returns the account whose entries apply to a claim; empty if there is none. */
  public static String of(Claim claim) {
    return of(claim.flow().sender().owner(), claim.message().account());
  }

  /** Returns the account whose entries apply to a message; empty if there is none. */
  public static String of(Envelope envelope) {
    return of(MessageOwner.of(envelope).orElse(""), MessageOwner.userName(envelope));
  }

  /**
   * A user whom a trusted client has named has entries, too, but never those of an account of the
   * cluster.
   */
  private static String of(String owner, String userName) {
    return owner.isEmpty() ? userName.replace(':', '_') : owner;
  }

  /** Returns the id for a name, or for a text that {@link #shown} has returned. */
  public String id(String name) {
    if (AccountIds.isMarked(name)) {
      return AccountIds.withoutMark(name);
    }
    return name.isEmpty() || name.indexOf(':') >= 0 ? name : accounts.account(name).id();
  }

  /**
   * Returns the check of the names in one request.
   *
   * @param adds whether the request adds entries
   */
  public UnknownAccounts unknown(SuppressionList list, boolean adds) {
    return new UnknownAccounts(accounts, list, adds);
  }

  /** Returns an entry with the name of its account. */
  public Suppression shown(SuppressionEntry entry) {
    String id = entry.account();
    String name = AccountIds.name(id);
    String unambiguous = AccountIds.exact(id);
    return entry.toProto().toBuilder().setAccount(id(name).equals(id) ? name : unambiguous).build();
  }

  /** Returns what the account with a name may change. */
  public SuppressionList.Author author(String name) {
    return accounts.policy(id(name)).keepComplaints()
        ? SuppressionList.Author.RESTRICTED_CLIENT
        : SuppressionList.Author.CLIENT;
  }
}
