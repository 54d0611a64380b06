package io.mailraft.queue.selection;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.mailraft.api.orders.StoredOrder;
import io.mailraft.queue.control.KeyValueTable;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** Replicated orders on selections, by id (I10). Thread-safe. */
final class OrderStore {
  static final String NAMESPACE = "queue-orders";

  private static final int PAGE = 100;

  private final KeyValueStore entries;

  OrderStore(KeyValueStore entries) {
    this.entries = entries;
  }

  Optional<StoredOrder> find(String id) {
    return entries.get(NAMESPACE, id).map(row -> parse(row.value()));
  }

  /** Returns all orders by id, which is the order of their creation. */
  List<StoredOrder> all() {
    List<StoredOrder> all = new ArrayList<>();
    List<KeyValueTable.Row> page = entries.list(NAMESPACE, "", "", PAGE);
    while (!page.isEmpty()) {
      page.forEach(row -> all.add(parse(row.value())));
      page = entries.list(NAMESPACE, "", page.getLast().key(), PAGE);
    }
    return all;
  }

  void put(StoredOrder order) throws QueueException {
    entries.put(NAMESPACE, order.getOrder().getId(), order.toByteString());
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
    List<StoredOrder> result = new ArrayList<>(1);
    entries.update(
        NAMESPACE,
        id,
        current -> {
          result.clear();
          Optional<ByteString> next =
              current.map(
                  value -> {
                    StoredOrder changed = change.apply(parse(value));
                    result.add(changed);
                    return changed.toByteString();
                  });
          return next;
        });
    return result.stream().findFirst();
  }

  private static StoredOrder parse(ByteString value) {
    try {
      return StoredOrder.parseFrom(value);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("cannot parse an order on a selection", e);
    }
  }
}
