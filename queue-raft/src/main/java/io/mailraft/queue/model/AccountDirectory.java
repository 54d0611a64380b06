package io.mailraft.queue.model;

import io.mailraft.api.admin.Selection;
import io.mailraft.config.quota.Quota;
import io.mailraft.runtime.flow.AccountIds;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * What the queue must know about accounts. A name stands for the account that has it now, so a
 * later account never gets the mail, events or counts of a removed one. The functions must not
 * block.
 *
 * @param idOfName returns the id of the account of the cluster with a name
 * @param quota returns the quota that is stored with the account with an id
 * @param ownZone returns the own zone of the account with an id
 * @param isRead returns whether this node has read the accounts
 * @param names for refusals of unknown names; unlike the functions, it can block
 */
public record AccountDirectory(
    Function<String, Optional<String>> idOfName,
    Function<String, Optional<Quota>> quota,
    Function<String, Optional<String>> ownZone,
    BooleanSupplier isRead,
    NameRegistry names) {
  /** Directory of a cluster without accounts. */
  public static final AccountDirectory NONE =
      new AccountDirectory(
          _ -> Optional.empty(),
          _ -> Optional.empty(),
          _ -> Optional.empty(),
          () -> true,
          NameRegistry.OPEN);

  /**
   * Returns whether only an operator can move mail of the account with an id out of a zone. This
   * holds for its own zone, and for each zone if the account is unknown, as after its removal.
   *
   * @param id empty for mail without an account
   */
  public boolean keepsZone(String id, String zone) {
    return !id.isEmpty() && (isUnknown(id) || ownZone.apply(id).filter(zone::equals).isPresent());
  }

  /** Returns whether the account with an id was removed, or the accounts are not read yet. */
  public boolean isUnknown(String id) {
    // An id without a colon can belong to the users file or a hook, which have no own zones.
    return !isRead.getAsBoolean() || isMissing(id);
  }

  private boolean isMissing(String id) {
    return id.indexOf(':') > 0 && idOfName.apply(AccountIds.name(id)).filter(id::equals).isEmpty();
  }

  /** Returns whether the account with an id was removed, or is hidden by one of the cluster. */
  public boolean isGone(String id) {
    return isRead.getAsBoolean() && (isMissing(id) || isReplaced(id));
  }

  /**
   * Returns the zone for a report to the account with an id; empty if routing decides.
   *
   * @param id empty for mail without an account
   * @param zone zone of the delivery that the report is about
   */
  public Optional<String> zoneOfReports(String id, String zone) {
    return keepsZone(id, zone) ? Optional.of(zone) : ownZone.apply(id);
  }

  /** Returns whether another account has the name of the account with this id now. */
  public boolean isReplaced(String id) {
    return idOfName.apply(AccountIds.name(id)).filter(current -> !current.equals(id)).isPresent();
  }

  /**
   * Returns the name of an account; its id if it is replaced, with a colon if that equals the name.
   */
  public String label(String id) {
    return isReplaced(id) ? AccountIds.exact(id) : AccountIds.name(id);
  }

  /**
   * Returns the exact id of the account with a name; the name if the cluster has no such account.
   */
  public String exact(String name) {
    return idOfName.apply(name).map(AccountIds::exact).orElse(name);
  }

  /** Returns a selection that has the ids of its accounts, as far as they exist. */
  public Selection withIds(Selection selection) {
    return selection.toBuilder()
        .clearAccounts()
        .addAllAccounts(selection.getAccountsList().stream().map(this::exact).toList())
        .build();
  }
}
