package io.mailraft.security.account;

import io.mailraft.api.admin.AccountInfo;
import io.mailraft.config.quota.Quota;
import io.mailraft.config.quota.QuotaReader;
import io.mailraft.runtime.flow.FairQueue;
import io.mailraft.runtime.flow.Priority;
import java.util.Optional;

/**
 * Settings of the operator for the mail of an account.
 *
 * @param weight part of the sends relative to other busy accounts, 1 to {@link
 *     FairQueue#WEIGHT_MAX}
 * @param priority priority of messages that name none
 * @param ownZone zone of all mail, which is reserved for the accounts that have it
 * @param foreignFrom whether From can have any domain if the envelope sender has an own one
 * @param quota limits that replace those of the cluster document
 * @param keepComplaints whether the account is forbidden to delete suppressions for complaints and
 *     unsubscriptions
 */
public record SendingPolicy(
    int weight,
    Priority priority,
    Optional<String> ownZone,
    boolean foreignFrom,
    Optional<Quota> quota,
    boolean keepComplaints) {

  /** Policy of accounts without settings, and of mail without an account. */
  public static final SendingPolicy DEFAULT =
      new SendingPolicy(1, Priority.NORMAL, Optional.empty(), false, Optional.empty(), false);

  /**
   * Returns the policy of a stored account.
   *
   * @throws IllegalArgumentException if the priority is unknown
   */
  static SendingPolicy of(AccountInfo info) {
    return new SendingPolicy(
            Math.clamp(info.getWeight(), 1, FairQueue.WEIGHT_MAX),
            Priority.NORMAL,
            given(info.getOwnZone()),
            info.getForeignFrom(),
            Optional.of(info.getQuotaList())
                .filter(limits -> !limits.isEmpty())
                .map(QuotaReader::ofAccount),
            info.getKeepComplaints())
        .withPriority(info.getPriority());
  }

  private static Optional<String> given(String text) {
    return Optional.of(text).filter(value -> !value.isEmpty());
  }

  /** Returns this policy with another priority, unless its name is empty. */
  SendingPolicy withPriority(String name) {
    return name.isEmpty()
        ? this
        : new SendingPolicy(
            weight, Priority.parse(name), ownZone, foreignFrom, quota, keepComplaints);
  }
}
