package io.mailraft.policy.suppression;

import com.google.common.base.Suppliers;
import io.mailraft.config.problem.UnknownName;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.security.auth.Authenticator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Check of the accounts that one request of an operator names in the suppression list. An account
 * that was removed stays known while it has entries. Not thread-safe.
 */
public final class UnknownAccounts {
  /** Limit of hints, because each is a comparison with all accounts. */
  private static final int HINTS_MAX = 20;

  private static final int CACHED_MAX = 10_000;

  private final Authenticator accounts;
  private final SuppressionList list;
  private final boolean adds;
  private final Supplier<List<String>> names;
  private final Map<String, Optional<String>> refusals = new HashMap<>();
  private int hints;

  UnknownAccounts(Authenticator accounts, SuppressionList list, boolean adds) {
    this.accounts = accounts;
    this.list = list;
    this.adds = adds;
    this.names = Suppliers.memoize(accounts::names);
  }

  /**
   * Returns why a name or id is refused; empty if it is known.
   *
   * @param name empty for all mail
   */
  public Optional<String> refusal(String name) {
    if (refusals.size() == CACHED_MAX) {
      refusals.clear();
    }
    return refusals.computeIfAbsent(
        name, _ -> isKnown(name) ? Optional.empty() : Optional.of(text(name)));
  }

  /** Like {@link #refusal}, as the problem of an entry. */
  public Optional<String> problem(String name) {
    return refusal(name).map("has an unknown account: "::concat);
  }

  private boolean isKnown(String name) {
    if (name.isEmpty() || AccountIds.isMarked(name)) {
      return true;
    }
    if (name.indexOf(':') >= 0) {
      return accounts.account(AccountIds.name(name)).id().equals(name) || list.hasEntries(name);
    }
    // Entries with another case of a name stop no mail. They can be removed, but get no further
    // ones.
    return accounts.mayExist(name)
        || (list.hasEntries(name)
            && !(adds && names.get().stream().anyMatch(name::equalsIgnoreCase)));
  }

  private String text(String name) {
    Optional<String> removed = list.firstIdOf(name);
    if (removed.isPresent()) {
      return UnknownName.ACCOUNT.text(
          name, List.of(), "the entries of the removed one have the account " + removed.get());
    }
    return UnknownName.ACCOUNT.text(name, hints++ < HINTS_MAX ? names.get() : List.of());
  }
}
