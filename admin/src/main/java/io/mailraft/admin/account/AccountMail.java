package io.mailraft.admin.account;

import io.mailraft.api.admin.CreateOperationRequest;
import io.mailraft.api.admin.QueueOperation;
import io.mailraft.api.admin.Selection;
import io.mailraft.queue.QueueAdministration;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.flow.AccountIds;
import java.time.Duration;

/** Operations for all open mail of an account. */
final class AccountMail {
  /** A program can change accounts faster than the operations for their mail end. */
  private static final Duration ROOM_WAIT = Duration.ofSeconds(3);

  private AccountMail() {}

  /** Starts an operation, after all nodes know of the last change of the account. */
  static QueueOperation change(
      QueueAdministration queue, String accountId, CreateOperationRequest.Builder operation)
      throws QueueException {
    queue.changes().awaitAllNodes();
    queue.selectionOperations().awaitRoom(ROOM_WAIT);
    return queue
        .selectionOperations()
        .create(
            operation
                .setSelection(Selection.newBuilder().addAccounts(AccountIds.exact(accountId)))
                .setRun(true)
                .build());
  }
}
