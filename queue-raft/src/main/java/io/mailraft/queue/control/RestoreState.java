package io.mailraft.queue.control;

import io.mailraft.api.backup.StoredRestore;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.log.EntryChange;
import java.util.List;
import java.util.Set;

/**
 * Entry of the restore of this cluster, and the entries that belong to the restore while it is
 * incomplete (I18).
 */
public final class RestoreState {
  /** Namespace with the only entry {@link #KEY}; empty if the cluster was not restored. */
  public static final Namespace<StoredRestore> NAMESPACE =
      Namespace.of("backup", StoredRestore.parser(), EntryBackup.BACKUP_OMITTED);

  public static final String KEY = "restore";

  /** Namespaces of the audit log. A restore adds to this log, and replaces nothing. */
  private static final Set<String> AUDIT = Set.of("audit", "audit-changes");

  /** Reason for all that is refused during a restore. */
  public static final String INCOMPLETE = "the restore of this cluster from a backup is incomplete";

  /** Format level from which the control group itself refuses the writes of others. */
  static final int LEVEL = 2;

  private RestoreState() {}

  /** Returns whether a restore deletes or overwrites an entry. */
  public static boolean replaces(EntryChange entry) {
    return entry.getBackup() != EntryBackup.BACKUP_OMITTED && !AUDIT.contains(entry.getNamespace());
  }

  /**
   * Returns whether a write is allowed during a restore. The writes of the restore itself contain
   * its entry.
   */
  public static boolean allows(List<EntryChange> changes) {
    return changes.stream().noneMatch(RestoreState::replaces)
        || changes.stream().anyMatch(change -> change.getNamespace().equals(NAMESPACE.name()));
  }
}
