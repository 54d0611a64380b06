package io.mailraft.security.join;

import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.log.EntryChange;
import io.mailraft.api.secrets.RotationStep;
import io.mailraft.api.secrets.StoredRotation;
import io.mailraft.api.secrets.StoredRotationReport;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Replicated state of the last rotation of the keys, and the report of each member. */
record RotationStore(KeyValueStore entries) {
  /** Reason why no machine can join now. */
  static final String NO_JOINS =
      "the keys of the cluster are being replaced; create a token when \"mailraft node rotate-keys"
          + " --status\" has ended";

  private static final Namespace<StoredRotation> NAMESPACE =
      Namespace.of("key-rotation", StoredRotation.parser(), EntryBackup.BACKUP_OMITTED);
  private static final Namespace<StoredRotationReport> REPORTS =
      Namespace.of(
          "key-rotation-reports", StoredRotationReport.parser(), EntryBackup.BACKUP_OMITTED);
  private static final String STATE = "state";

  /** A rotation, and the revision of its entry. */
  record State(StoredRotation rotation, long revision) {
    boolean isRunning() {
      return rotation.getStep() != RotationStep.ROTATION_COMPLETE;
    }
  }

  /** Returns the last rotation; empty if there was none. */
  Optional<State> last() {
    return entries.get(NAMESPACE, STATE).map(row -> new State(row.value(), row.revision()));
  }

  boolean isRunning() {
    return last().filter(State::isRunning).isPresent();
  }

  /**
   * Writes the next state, with other changes.
   *
   * @param revision revision of the previous state; 0: there is none
   * @return false if the state was changed meanwhile
   */
  boolean write(long revision, StoredRotation next, List<EntryChange> others)
      throws QueueException {
    List<EntryChange> changes = new ArrayList<>(others);
    changes.add(NAMESPACE.put(STATE, next, revision));
    return entries.write(changes);
  }

  /** Returns what a node has done in a rotation. */
  StoredRotationReport report(StoredRotation rotation, String node) {
    return entries
        .value(REPORTS, node)
        .filter(report -> report.getId().equals(rotation.getId()))
        .orElseGet(() -> StoredRotationReport.newBuilder().setId(rotation.getId()).build());
  }

  void setReport(String node, StoredRotationReport report) throws QueueException {
    entries.put(REPORTS, node, report);
  }

  /** Waits until the replica of this node has all that was committed before. */
  void catchUp() throws QueueException {
    entries.catchUp();
  }

  /** Returns the name to which the wrapped key of a node is bound. */
  static String bound(StoredRotation rotation, String node) {
    return "key of rotation " + rotation.getId() + " for node " + node;
  }
}
