package io.mailraft.admin.domain.check;

import io.mailraft.api.log.EntryBackup;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;

/**
 * Names in EHLO of all nodes, for sources without a name of their own. Each node publishes its name
 * in the key-value store.
 *
 * @param node name of this node
 * @param helo its name in EHLO
 */
public record HeloNames(String node, String helo, KeyValueStore entries) {
  private static final Namespace<String> NAMESPACE =
      Namespace.ofText("helo-names", EntryBackup.BACKUP_OMITTED);

  /** Publishes the name of this node. Writes nothing if it has not changed. */
  void publish() throws QueueException {
    entries.put(NAMESPACE, node, helo);
  }

  /** Returns the name of a node; empty if it has not published one yet. */
  String of(String other) {
    if (other.equals(node)) {
      return helo;
    }
    return entries.value(NAMESPACE, other).orElse("");
  }
}
