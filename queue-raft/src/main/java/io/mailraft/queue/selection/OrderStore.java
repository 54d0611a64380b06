package io.mailraft.queue.selection;

import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.orders.StoredOrder;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** Replicated orders on selections, by id (I10). Thread-safe. */
final class OrderStore {
  static final Namespace<StoredOrder> NAMESPACE =
      Namespace.of("queue-orders", StoredOrder.parser(), EntryBackup.BACKUP_OMITTED);

  private final KeyValueStore entries;

  OrderStore(KeyValueStore entries) {
    this.entries = entries;
  }

  Optional<StoredOrder> find(String id) {
    return entries.value(NAMESPACE, id);
  }

  /** Returns all orders by id, which is the order of their creation. */
  List<StoredOrder> all() {
    return entries.all(NAMESPACE, "").map(Row::value).toList();
  }

  void put(StoredOrder order) throws QueueException {
    entries.put(NAMESPACE, order.getOrder().getId(), order);
  }

  void delete(String id) throws QueueException {
    entries.delete(NAMESPACE, id);
  }

  /**
   * Changes an order. The function is called again if another node changes the order at the same
   * time.
   *
   * @return the new order; empty if there is none with this id
   */
  Optional<StoredOrder> update(String id, UnaryOperator<StoredOrder> change) throws QueueException {
    return entries.update(NAMESPACE, id, current -> current.map(change)).after();
  }
}
