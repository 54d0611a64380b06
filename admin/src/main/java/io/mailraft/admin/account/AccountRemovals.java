package io.mailraft.admin.account;

import io.mailraft.api.admin.CreateOperationRequest;
import io.mailraft.api.admin.QueueOperation;
import io.mailraft.api.admin.RemoveAccountRequest;
import io.mailraft.api.credentials.StoredRemoval;
import io.mailraft.api.log.EntryChange;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.policy.suppression.SuppressionList;
import io.mailraft.queue.QueueAdministration;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.control.SuspendedTargets;
import io.mailraft.queue.control.Suspension;
import io.mailraft.queue.control.SuspensionTarget;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.operation.Suspensions;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.runtime.flow.AccountIds;
import io.mailraft.runtime.shell.ShellCommand;
import io.mailraft.runtime.task.PeriodicTasks;
import io.mailraft.security.account.AccountException;
import io.mailraft.security.account.AccountStore;
import io.mailraft.security.auth.AccessControl;
import io.mailraft.security.domain.Domain;
import io.mailraft.security.domain.Domains;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removal of accounts with all that belongs to them. Thread-safe.
 *
 * <p>One write deletes the account, stores a record of the removal, and suspends the name, so that
 * no mail leaves before it is held. Each further step can be repeated. The last write deletes the
 * record and the suspension. The control leader continues each removal that its call has not
 * finished. The sender of webhooks deletes those of removed accounts.
 */
public final class AccountRemovals {
  private static final Logger LOG = LoggerFactory.getLogger(AccountRemovals.class);

  /** Time for which a call works on a removal. Shorter than the timeout of the commands. */
  private static final Duration CALL_TIME = Duration.ofSeconds(4);

  private static final Duration HOLD_POLL = Duration.ofMillis(20);

  /** Pause after an operation that has not held all mail, as while a shard has no majority. */
  private static final Duration HOLD_RETRY = Duration.ofSeconds(30);

  private static final Duration REVIEW_INTERVAL = Duration.ofSeconds(2);
  private static final Duration LEFTOVERS_INTERVAL = Duration.ofMinutes(10);
  private static final String REASON = "the account was removed";

  private final QueueAdministration queue;
  private final KeyValueStore entries;
  private final AccessControl access;
  private final AccountStore accounts;
  private final Domains domains;
  private final SuppressionList suppressions;
  private final InstantSource clock;

  public AccountRemovals(
      QueueAdministration queue,
      AccessControl access,
      Domains domains,
      SuppressionList suppressions,
      InstantSource clock) {
    this.queue = queue;
    this.entries = queue.entries();
    this.access = access;
    this.accounts = access.accounts();
    this.domains = domains;
    this.suppressions = suppressions;
    this.clock = clock;
  }

  /** Starts the tasks, which act only while this node leads the control group. */
  public void start(PeriodicTasks tasks) {
    tasks.every("account-removals", REVIEW_INTERVAL, this::continueAll);
    tasks.every("account-leftovers", LEFTOVERS_INTERVAL, LEFTOVERS_INTERVAL, this::deleteLeftovers);
  }

  /**
   * Removes an account, or continues its removal, and returns the effects for people.
   *
   * @throws QueueException if it is unknown whether the removal has begun
   */
  public List<String> remove(RemoveAccountRequest request, String author)
      throws AccountException, QueueException {
    String name = request.getName();
    String id = accounts.remove(name, request.getId(), author, () -> suspension(name));
    List<String> notices = new ArrayList<>();
    domains.store().ofAccount(id).forEach(domain -> notices.add(notice(domain)));
    if (isInUsersFile(name)) {
      notices.add(
          "The users file still has an account %s, which can log in now; remove it there, too."
              .formatted(name));
    }
    List<String> keys =
        DocumentReferences.to(name, queue.settings().orElse(ClusterDocumentSettings.NONE));
    if (!keys.isEmpty()) {
      notices.add(
          "These keys of the cluster document would apply to a later account %s; remove the name from them: %s"
              .formatted(name, String.join(", ", keys)));
    }
    notices.add(
        "Its open mail, if any, is held. If you release it, the account's suppression entries do not stop it. It gets no signature of the account's domains, and fails if they have a new owner. To delete it: "
            + ShellCommand.of(
                "mailraft message cancel --account %s --reason removed", AccountIds.exact(id)));
    Optional<String> delay;
    try {
      delay = finish(name) ? Optional.empty() : Optional.of("it needs more time");
    } catch (QueueException e) {
      delay = Optional.of(String.valueOf(e.getMessage()));
    }
    delay.ifPresent(cause ->
        notices.add(
            "The cluster finishes the removal by itself (%s). Until then, the name is listed as suspended."
                .formatted(cause)));
    return notices;
  }

  private static String notice(Domain domain) {
    if (domain.stored().getSelfService()) {
      return "The domain " + domain.name() + " is removed with its DKIM keys.";
    }
    return domain.owners().size() > 1
        ? "The domain " + domain.name() + " stays with its other owners."
        : "The domain "
            + domain.name()
            + " is closed: no account can use it. To delete its DKIM keys: "
            + ShellCommand.of("mailraft domain remove %s", domain.name());
  }

  private boolean isInUsersFile(String name) {
    return access.authenticator().isInUsersFile(name);
  }

  private static String suspensionKey(String name) {
    return new SuspensionTarget(SuspensionTarget.Kind.ACCOUNT, name).key();
  }

  /** Returns the change that suspends a name. An account of the users file keeps its suspension. */
  private List<EntryChange> suspension(String name) {
    Optional<Row<Suspension>> row = entries.get(SuspendedTargets.NAMESPACE, suspensionKey(name));
    Suspension next =
        row.map(Row::value)
            .filter(present -> present.isActive() && isInUsersFile(name))
            .orElse(new Suspension(Suspensions.AUTOMATIC_AUTHOR, REASON, clock.millis()));
    return List.of(
        SuspendedTargets.NAMESPACE.put(
            suspensionKey(name), next, row.map(Row::revision).orElse(0L)));
  }

  /** Works on the removal of a name for a few seconds. Returns false if it is not complete. */
  boolean finish(String name) throws QueueException {
    return advance(name, CALL_TIME);
  }

  private void continueAll() throws QueueException {
    if (!entries.leading()) {
      return;
    }
    for (Row<StoredRemoval> removal : entries.all(AccountStore.REMOVALS, "").toList()) {
      if (Math.abs(clock.millis() - removal.value().getSinceMillis()) > CALL_TIME.toMillis()) {
        var _ = advance(removal.key(), REVIEW_INTERVAL);
      }
    }
  }

  private boolean advance(String name, Duration time) throws QueueException {
    long deadlineNanos = System.nanoTime() + time.toNanos();
    Optional<StoredRemoval> removal = entries.value(AccountStore.REMOVALS, name);
    if (removal.isEmpty()) {
      return true;
    }
    String id = removal.get().getAccountId();
    // An imported account has the id of its line in the users file, which applies again now.
    boolean continuesInFile = id.equals(name) && isInUsersFile(name);
    if (!continuesInFile) {
      var _ =
          queue
              .senderActions()
              .end(action -> action.getAccount().equals(id), "its account was removed");
    }
    accounts.awaitCurrent();
    access.sessions().removeAccount(name);
    domains.removeAccount(id);
    if (!awaitHold(name, removal.get(), deadlineNanos)) {
      return false;
    }
    while (!continuesInFile && !suppressions.removeAccount(id)) {
      if (System.nanoTime() - deadlineNanos > 0) {
        return false;
      }
    }
    releaseName(name, id, continuesInFile);
    LOG.info("account removed account=\"{}\"", name);
    return true;
  }

  /** Returns whether all open mail of a removed account is held. Starts the operation if needed. */
  private boolean awaitHold(String name, StoredRemoval removal, long deadlineNanos)
      throws QueueException {
    String operation = removal.getHoldOperation();
    if (operation.isEmpty()
        || queue.selectionOperations().find(operation).filter(this::isOfUse).isEmpty()) {
      operation = startHold(name, removal);
    }
    try {
      while (true) {
        Optional<QueueOperation> hold = queue.selectionOperations().find(operation);
        if (hold.isEmpty()
            || hold.get().getEndedMillis() > 0
            || System.nanoTime() - deadlineNanos > 0) {
          return hold.filter(AccountRemovals::isDone).isPresent();
        }
        Thread.sleep(HOLD_POLL); // Operations end on the leader, which sends no signal.
      }
    } catch (InterruptedException e) {
      throw QueueException.interrupted(e);
    }
  }

  private static boolean isDone(QueueOperation operation) {
    return operation.getState().equals("done");
  }

  private boolean isOfUse(QueueOperation hold) {
    return isDone(hold)
        || hold.getEndedMillis() == 0
        || clock.millis() - hold.getEndedMillis() < HOLD_RETRY.toMillis();
  }

  private String startHold(String name, StoredRemoval removal) throws QueueException {
    String operation =
        AccountMail.change(
                queue,
                removal.getAccountId(),
                CreateOperationRequest.newBuilder()
                    .setOperation("hold")
                    .setAuthor(removal.getAuthor())
                    .setReason(REASON))
            .getId();
    var _ =
        entries.update(
            AccountStore.REMOVALS,
            name,
            current ->
                current.map(stored ->
                    stored.equals(removal)
                        ? stored.toBuilder().setHoldOperation(operation).build()
                        : stored));
    return operation;
  }

  private void releaseName(String name, String id, boolean continuesInFile) throws QueueException {
    entries.commit(() -> {
      // Read first: if the removal exists afterwards, this is no suspension of a later account.
      Optional<Row<Suspension>> suspension =
          entries.get(SuspendedTargets.NAMESPACE, suspensionKey(name));
      List<EntryChange> changes = new ArrayList<>();
      entries
          .get(AccountStore.REMOVALS, name)
          .filter(removal -> removal.value().getAccountId().equals(id))
          .ifPresent(removal -> {
            changes.add(removal.deletion());
            if (!continuesInFile) {
              changes.addAll(domains.store().deletionsOf(id));
            }
            // The account in the users file stays suspended.
            suspension
                .filter(row -> row.value().reason().equals(REASON) || !isInUsersFile(name))
                .ifPresent(row -> changes.add(row.deletion()));
          });
      return changes;
    });
  }

  /** Deletes what was written after a removal, such as the entries for late bounces. */
  private void deleteLeftovers() throws QueueException {
    if (!entries.leading()) {
      return;
    }
    entries.catchUp();
    accounts.deleteOrphanedLogins();
    for (String id : suppressions.accounts().toList()) {
      if (!accounts.isKnown(id)
          && accounts.isCertainlyRemoved(id)
          && entries.get(AccountStore.REMOVALS, AccountIds.name(id)).isEmpty()) {
        while (!suppressions.removeAccount(id)) {
          LOG.debug("deleting the suppression entries of a removed account id={}", id);
        }
      }
    }
  }
}
