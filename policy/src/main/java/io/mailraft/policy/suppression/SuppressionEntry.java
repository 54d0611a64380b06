package io.mailraft.policy.suppression;

import io.mailraft.api.admin.StoredSuppression;
import io.mailraft.api.admin.Suppression;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * Entry of the suppression list.
 *
 * @param address canonical address or domain
 * @param account account whose mail is not sent there; empty if the entry applies to all mail
 * @param stored reason, source, start and end
 */
public record SuppressionEntry(String address, String account, StoredSuppression stored) {

  /** Returns the entry in the form of the admin API. */
  public Suppression toProto() {
    return Suppression.newBuilder()
        .setAddress(address)
        .setAccount(account)
        .setReason(stored.getReason())
        .setSource(stored.getSource())
        .setSinceMillis(stored.getSinceMillis())
        .setUntilMillis(stored.getUntilMillis())
        .build();
  }

  /** Returns whether the entry has ended at a time in Unix milliseconds. */
  boolean hasEnded(long nowMillis) {
    return stored.getUntilMillis() != 0 && stored.getUntilMillis() <= nowMillis;
  }

  /** Returns the reason of a suppressed delivery, in the form of an SMTP reply. */
  String refusal() {
    StringBuilder text = new StringBuilder("550 5.7.1 Not sent: ").append(address);
    text.append(" is on the suppression list since ")
        .append(Instant.ofEpochMilli(stored.getSinceMillis()).truncatedTo(ChronoUnit.SECONDS));
    if (!stored.getReason().isEmpty()) {
      text.append(", reason: ").append(stored.getReason());
    }
    if (!stored.getSource().isEmpty()) {
      text.append(", added by: ").append(stored.getSource());
    }
    text.append(". To remove the entry: mailraft suppression remove ").append(address);
    if (!account.isEmpty()) {
      text.append(" --account ")
          .append(account)
          .append(", or DELETE /v1/suppressions/")
          .append(address);
    }
    return text.toString();
  }
}
