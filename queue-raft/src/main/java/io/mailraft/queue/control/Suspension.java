package io.mailraft.queue.control;

import io.mailraft.api.stored.StoredSuspension;

/**
 * Stop of deliveries by an operator.
 *
 * @param author who suspended the target
 * @param reason reason of the operator
 * @param stampMillis time of the suspension in Unix milliseconds
 * @param untilMillis time at which the suspension ends by itself; 0: never
 * @param endedMillis time at which the suspension has ended; 0 if it is active. Ended suspensions
 *     are kept for some time, because their duration does not count towards the expiry of mail
 * @param site the suspended site of a domain that was suspended with its site; empty otherwise
 */
public record Suspension(
    String author,
    String reason,
    long stampMillis,
    long untilMillis,
    long endedMillis,
    String site) {

  /** Creates an active suspension without an end. */
  public Suspension(String author, String reason, long stampMillis) {
    this(author, reason, stampMillis, 0, 0, "");
  }

  /** Returns whether the suspension is in force. */
  public boolean isActive() {
    return endedMillis == 0;
  }

  /** Returns whether the suspension must end by itself now. */
  public boolean isOver(long nowMillis) {
    return isActive() && untilMillis > 0 && untilMillis <= nowMillis;
  }

  /** Returns the same suspension, ended. */
  public Suspension ended(long nowMillis) {
    return new Suspension(author, reason, stampMillis, untilMillis, Math.max(1, nowMillis), site);
  }

  /** Returns the suspension of a domain of this site. */
  public Suspension ofSite(String name) {
    return new Suspension(author, reason, stampMillis, 0, 0, name);
  }

  static Suspension of(StoredSuspension row) {
    return new Suspension(
        row.getAuthor(),
        row.getReason(),
        row.getStampMillis(),
        row.getUntilMillis(),
        row.getEndedMillis(),
        row.getSite());
  }

  /** Returns the stored form. */
  public StoredSuspension toRow() {
    return StoredSuspension.newBuilder()
        .setAuthor(author)
        .setReason(reason)
        .setStampMillis(stampMillis)
        .setUntilMillis(untilMillis)
        .setEndedMillis(endedMillis)
        .setSite(site)
        .build();
  }
}
