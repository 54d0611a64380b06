package io.mailraft.queue.operation;

import io.mailraft.api.log.EntryBackup;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import java.util.List;

/** Signal to all nodes that an operator retries mail, so that they forget the failures of hosts. */
public final class RetryRequests {
  /** Has one entry, which each request writes again. */
  public static final Namespace<String> NAMESPACE =
      Namespace.ofText("retry-requests", EntryBackup.BACKUP_OMITTED);

  private static final String KEY = "last";

  private RetryRequests() {}

  /**
   * Sends the signal, and waits for its commit.
   *
   * @throws QueueException if the control group has no majority
   */
  public static void send(KeyValueStore entries) throws QueueException {
    // If the condition fails, another request has just sent the signal.
    var _ = entries.write(List.of(NAMESPACE.put(KEY, "", entries.revision(NAMESPACE, KEY))));
  }
}
