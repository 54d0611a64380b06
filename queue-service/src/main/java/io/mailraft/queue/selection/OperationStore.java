package io.mailraft.queue.selection;

import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.operations.StoredOperation;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.operation.RetryRequests;
import io.mailraft.queue.replica.KeyValueStore;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** Replicated operations on selections, by id (I10). Thread-safe. */
record OperationStore(KeyValueStore entries) {
  static final Namespace<StoredOperation> NAMESPACE =
      Namespace.of("queue-operations", StoredOperation.parser(), EntryBackup.BACKUP_OMITTED);

  Optional<StoredOperation> find(String id) {
    return entries.value(NAMESPACE, id);
  }

  /** See {@link RetryRequests}. */
  void signalRetry() throws QueueException {
    RetryRequests.send(entries);
  }

  /** Returns all operations by id, which is the order of their creation. */
  List<StoredOperation> all() {
    return entries.all(NAMESPACE, "").map(Row::value).toList();
  }

  void put(StoredOperation operation) throws QueueException {
    entries.put(NAMESPACE, operation.getOperation().getId(), operation);
  }

  void delete(String id) throws QueueException {
    entries.delete(NAMESPACE, id);
  }

  /**
   * Changes an operation. The function is called again if another node changes the operation at the
   * same time.
   *
   * @return the new operation; empty if there is none with this id
   */
  Optional<StoredOperation> update(String id, UnaryOperator<StoredOperation> change)
      throws QueueException {
    return entries.update(NAMESPACE, id, current -> current.map(change)).after();
  }
}
