package io.mailraft.node.restore;

import com.google.protobuf.ByteString;
import io.mailraft.node.Node;
import io.mailraft.node.rig.TestNode;
import io.mailraft.queue.Queue;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.security.SecurityModule;
import io.mailraft.security.secrets.SecretStore;
import java.lang.reflect.Field;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The key-value store of a running node, for entries that no API reads or writes. */
record NodeStore(KeyValueStore entries, SecretStore secrets) {
  static NodeStore of(TestNode node) throws ReflectiveOperationException {
    return new NodeStore(
        part(node, "queue", Queue.class).entries(),
        part(node, "security", SecurityModule.class).secrets());
  }

  private static <T> T part(TestNode node, String name, Class<T> type)
      throws ReflectiveOperationException {
    Field field = Node.class.getDeclaredField(name);
    field.setAccessible(true);
    return type.cast(field.get(node.instance()));
  }

  /** Returns the values of these namespaces by "namespace key". */
  Map<String, ByteString> read(Collection<Namespace<?>> namespaces) {
    Map<String, ByteString> all = new TreeMap<>();
    for (Namespace<?> namespace : namespaces) {
      entries.all(namespace, "").forEach(row -> all.put(namespace + " " + row.key(), row.bytes()));
    }
    return all;
  }

  <T> void write(Namespace<T> namespace, String key, ByteString value) throws Exception {
    entries.overwrite(List.of(namespace.put(key, namespace.parse(key, value), 0)));
  }
}
