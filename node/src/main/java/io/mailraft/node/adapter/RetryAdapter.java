package io.mailraft.node.adapter;

import io.mailraft.delivery.engine.DeliveryEngine;
import io.mailraft.queue.control.KeyValueTable;
import io.mailraft.queue.operation.RetryRequests;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.security.secrets.SealedEntries;
import java.util.List;

/** Adapter that makes delivery forget its failures after a retry or the change of a secret. */
public final class RetryAdapter implements KeyValueTable.Listener {
  private final DeliveryEngine delivery;

  private RetryAdapter(DeliveryEngine delivery) {
    this.delivery = delivery;
  }

  /** Follows the entries for the lifetime of the node. */
  public static void follow(KeyValueStore entries, DeliveryEngine delivery) {
    RetryAdapter adapter = new RetryAdapter(delivery);
    entries.onChange(RetryRequests.NAMESPACE, adapter);
    entries.onChange(SealedEntries.SECRET.namespace(), adapter);
  }

  @Override
  public void onChange(List<String> keys) {
    onReplaced();
  }

  @Override
  public void onReplaced() {
    Thread.ofVirtual().name("forget-failures").start(delivery::forgetFailures);
  }
}
