package io.mailraft.security.account;

import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.KeyInfo;
import io.mailraft.api.credentials.StoredUse;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.runtime.health.Expiry;
import io.mailraft.runtime.health.Findings;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.shell.ShellCommand;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** Check for accounts and API keys that are in use, and expire soon or have just expired. */
public final class ExpiringKeys {
  /** A key is in use for this time after a login. Applications that send weekly need a week. */
  private static final Duration IN_USE = Duration.ofDays(8);

  /** A key with a shorter life was made for one task, or is replaced by a program. */
  private static final Duration LIFETIME_MIN = Duration.ofDays(8);

  private final ClusterAccounts accounts;
  private final KeyValueStore entries;

  /** Creates the check of the accounts of the cluster. */
  public ExpiringKeys(ClusterAccounts accounts, KeyValueStore entries) {
    this.accounts = accounts;
    this.entries = entries;
  }

  /** Adds the problems. They have no metrics of their own, because keys can be very many. */
  public void check(Findings findings) {
    for (String name : accounts.expiring().sorted().toList()) {
      StoredUse use = entries.value(AccountStore.USE, name).orElse(StoredUse.getDefaultInstance());
      entries
          .value(ClusterAccounts.NAMESPACE, name)
          .ifPresent(stored -> check(name, stored.getInfo(), use, findings));
    }
  }

  static void check(String name, AccountInfo account, StoredUse use, Findings findings) {
    Instant usedAfter = findings.now().minus(IN_USE);
    if (Instant.ofEpochMilli(use.getLastMillis()).isAfter(usedAfter)) {
      problem(
              "The account " + name,
              account.getCreatedMillis(),
              account.getUntilMillis(),
              "if it is still needed, give it a later end with "
                  + ShellCommand.inQuotes("mailraft account set %s --expire 90d", name),
              findings.now())
          .ifPresent(findings::add);
    }
    for (KeyInfo key : account.getKeysList()) {
      if (Instant.ofEpochMilli(use.getKeysOrDefault(key.getId(), 0)).isAfter(usedAfter)) {
        problem(
                "The API key " + key.getId() + " of account " + name,
                key.getCreatedMillis(),
                key.getUntilMillis(),
                "give the application a new key with "
                    + ShellCommand.inQuotes("mailraft account key add %s", name)
                    + "; then run "
                    + ShellCommand.inQuotes(
                        "mailraft account key remove %s %s --keep-created", name, key.getId()),
                findings.now())
            .ifPresent(findings::add);
      }
    }
  }

  private static Optional<Problem> problem(
      String subject, long createdMillis, long untilMillis, String remedy, Instant now) {
    if (untilMillis - createdMillis < LIFETIME_MIN.toMillis()) {
      return Optional.empty(); // Also without an end, which is 0.
    }
    // Not critical, because an operator has chosen the end, and all other clients continue.
    String use = "a client has used it in the last " + IN_USE.toDays() + " days";
    Problem expired =
        Problem.warning(Kind.CREDENTIAL, subject)
            .withCause(use + ", and cannot log in after its end")
            .withRemedy(remedy);
    Instant created = Instant.ofEpochMilli(createdMillis);
    return new Expiry(expired, created, Instant.ofEpochMilli(untilMillis)).problem(now);
  }
}
