package io.mailraft.policy.suppression;

import io.mailraft.api.admin.StoredSuppression;
import io.mailraft.api.admin.Suppression;
import io.mailraft.queue.model.SuppressionEntry;

/**
 * Result of adding an entry that exists already. A complaint or an unsubscription never loses its
 * reason, and never ends earlier.
 *
 * @param value value to store
 * @param isKept whether this is the present entry, at most with a later end
 */
record EntryReplacement(StoredSuppression value, boolean isKept) {
  /**
   * Returns the result of an addition by an operator or an account.
   *
   * @param requested the entry of the request, which has a start only if its author has given one
   */
  static EntryReplacement byClient(
      SuppressionEntry present, StoredSuppression next, Suppression requested, long nowMillis) {
    if (present.hasEnded(nowMillis) || !present.isOptOut()) {
      return new EntryReplacement(next, false);
    }
    StoredSuppression stored = present.stored();
    long until = laterEnd(stored, next);
    // An entry for a list is an unsubscription with any reason, so only its end matters.
    if (!present.isByRecipient(nowMillis)
        && (until == next.getUntilMillis()
            || SuppressionEntry.isReasonOfRecipient(next.getReason()))) {
      return new EntryReplacement(
          next.toBuilder().setUntilMillis(until).clearImported().build(), false);
    }
    boolean sameLine = next.getImported() && isSame(present, requested);
    return new EntryReplacement(
        stored.toBuilder()
            .setUntilMillis(until)
            .setImported(stored.getImported() && sameLine)
            .build(),
        true);
  }

  /**
   * Returns the result of a complaint or unsubscription. It replaces an entry with another reason,
   * because the account could remove that one.
   */
  static EntryReplacement byRecipient(
      SuppressionEntry present, StoredSuppression next, long nowMillis) {
    StoredSuppression stored = present.stored();
    long until = laterEnd(stored, next);
    // A client can write any source, also that of a complaint which it expects.
    boolean repeated =
        stored.getReported()
            && next.getUntilMillis() != 0
            && stored.getSource().equals(next.getSource());
    boolean byRecipient = present.isByRecipient(nowMillis);
    if (byRecipient && (until == stored.getUntilMillis() || repeated)) {
      return new EntryReplacement(stored.toBuilder().clearImported().build(), true);
    }
    StoredSuppression.Builder value = next.toBuilder().setUntilMillis(until);
    if (byRecipient && present.hasReason(SuppressionEntry.COMPLAINT)) {
      value.setReason(SuppressionEntry.COMPLAINT);
    }
    return new EntryReplacement(value.build(), false);
  }

  /** Returns the result of a bounce, which changes no entry that is in force. */
  static EntryReplacement byBounce(
      SuppressionEntry present, StoredSuppression next, long nowMillis) {
    return present.hasEnded(nowMillis)
        ? new EntryReplacement(next, false)
        : new EntryReplacement(present.stored(), true);
  }

  /**
   * Returns whether a line of a file can remove an entry. The import of this line may have met a
   * complaint or an unsubscription, or one may have replaced the imported entry since.
   */
  static boolean isRemovableBy(SuppressionEntry present, Suppression line, long nowMillis) {
    return present.hasEnded(nowMillis)
        || !present.isOptOut()
        || present.stored().getImported()
        || isSame(present, line);
  }

  /** A file has times in seconds. */
  private static boolean isSame(SuppressionEntry present, Suppression line) {
    return present.hasReason(line.getReason())
        && line.getSinceMillis() != 0
        && present.stored().getSinceMillis() / 1000 == line.getSinceMillis() / 1000;
  }

  private static long laterEnd(StoredSuppression one, StoredSuppression other) {
    return one.getUntilMillis() == 0 || other.getUntilMillis() == 0
        ? 0
        : Math.max(one.getUntilMillis(), other.getUntilMillis());
  }
}
