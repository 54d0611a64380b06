package io.mailraft.node.restore;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.ClassPath;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.store.Table;
import io.mailraft.security.secrets.SealedEntries;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** All kinds of stored state, as the classes of the program declare them. */
final class StoredKinds {
  /** Namespaces that backups omit, by the reason. */
  private static final Map<String, String> OMITTED =
      Map.of(
          "they describe the nodes of one cluster",
          """
          members drains authority join-tokens key-rotation key-rotation-reports secrets-keys
          acme-nodes helo-names next-hops backup backup-times\
          """,
          "they refer to positions in the logs, or to the events there",
          """
          webhooks webhook-refused delivery-log statistics-positions warm-up-days cursor-key
          queue-operations\
          """,
          "they must not become valid again",
          "console-logins console-sessions cluster-document retry-requests",
          "the new cluster finds them out again",
          "acme-state quota-events next-hop-refusals");

  /** Tables, by what a restore does with them. */
  private static final Map<String, String> TABLES =
      Map.of(
          "the records of a backup write them",
          "key-value document message body delivery open-count",
          "the shards derive them from the restored messages",
          """
          upload ready claim due deadline delay-check counter shard-state search-index\
          """,
          "they have work in progress, which a backup applies to the deliveries or omits",
          "claim-operation poison notification message-notifications",
          "the history, the use of limits and the nodes begin anew",
          """
          node fence slots throttle-clock quotas ended-message ended-expiry timeline-expiry event
          event-stream account-history count-journal idempotency-key idempotency-expiry\
          """);

  private StoredKinds() {}

  private static Set<String> names(Map<String, String> byReason) {
    return byReason.values().stream()
        .flatMap(names -> Arrays.stream(names.split("\\s")))
        .collect(Collectors.toSet());
  }

  /**
   * Returns the namespaces that backups contain, by name. Fails for a table, or for another
   * namespace, about which this class knows nothing.
   */
  static Map<String, Namespace<?>> restored() throws IOException, ReflectiveOperationException {
    assertThat(
            Stream.concat(new ControlStateMachine().tables().stream(), ShardKeys.ALL.stream())
                .map(Table::name))
        .as("tables; decide what a restore does with a new one")
        .containsExactlyInAnyOrderElementsOf(names(TABLES));
    Map<String, Namespace<?>> restored = new TreeMap<>();
    List<String> omitted = new ArrayList<>();
    for (Namespace<?> namespace : declared()) {
      if (namespace.delete("", 0).getBackup() == EntryBackup.BACKUP_OMITTED) {
        omitted.add(namespace.name());
      } else {
        restored.put(namespace.name(), namespace);
      }
    }
    assertThat(Set.copyOf(omitted))
        .as("namespaces that backups omit; name the reason for a new one")
        .containsExactlyInAnyOrderElementsOf(names(OMITTED));
    return restored;
  }

  private static List<Namespace<?>> declared() throws IOException, ReflectiveOperationException {
    List<Namespace<?>> all = new ArrayList<>();
    for (ClassPath.ClassInfo info :
        ClassPath.from(StoredKinds.class.getClassLoader()).getAllClasses()) {
      if (info.getName().startsWith("io.mailraft.") && createsNamespaces(info)) {
        List<Namespace<?>> constants = constants(info.load());
        assertThat(constants).as("constant namespaces of %s", info.getName()).isNotEmpty();
        all.addAll(constants);
      }
    }
    return all;
  }

  private static boolean createsNamespaces(ClassPath.ClassInfo info) throws IOException {
    String location = info.url().toString();
    return !info.getName().startsWith("io.mailraft.api.")
        && !info.getName().equals(Namespace.class.getName())
        && !location.contains("/test-classes/")
        && !location.contains("-tests.jar")
        && info.asCharSource(ISO_8859_1)
            .read()
            .contains("EntryBackup;)Lio/mailraft/queue/control/Namespace;");
  }

  private static List<Namespace<?>> constants(Class<?> type) throws IllegalAccessException {
    List<Namespace<?>> found = new ArrayList<>();
    for (Field field : type.getDeclaredFields()) {
      if (Modifier.isStatic(field.getModifiers())) {
        field.setAccessible(true);
        Object value = field.get(null);
        if (value instanceof Namespace<?> namespace) {
          found.add(namespace);
        } else if (value instanceof SealedEntries<?> sealed) {
          found.add(sealed.namespace());
        }
      }
    }
    return found;
  }
}
