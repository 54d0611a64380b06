package io.mailraft.security.join;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.mailraft.api.secrets.RotationStep;
import io.mailraft.api.secrets.StoredRotation;
import io.mailraft.api.secrets.StoredRotationReport;
import io.mailraft.queue.control.KeyValueTable;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.queue.replica.KeyValueStore.Change;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Replicated state of the last rotation of the keys, and the report of each member. */
record RotationStore(KeyValueStore entries) {
  /** Reason why no machine can join now. */
  static final String NO_JOINS =
      "the keys of the cluster are being replaced; create a token when \"mailraft node rotate-keys"
          + " --status\" has ended";

  private static final String NAMESPACE = "key-rotation";
  private static final String STATE = "state";
  private static final String REPORT = "node/";

  /** A rotation, and the revision of its entry. */
  record State(StoredRotation rotation, long revision) {
    boolean isRunning() {
      return rotation.getStep() != RotationStep.ROTATION_COMPLETE;
    }
  }

  /** Returns the last rotation; empty if there was none. */
  Optional<State> last() {
    return entries
        .get(NAMESPACE, STATE)
        .map(row -> new State(parse(StoredRotation.parser(), row), row.revision()));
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
  boolean write(long revision, StoredRotation next, List<Change> others) throws QueueException {
    List<Change> changes = new ArrayList<>(others);
    changes.add(new Change(NAMESPACE, STATE, Optional.of(next.toByteString()), revision));
    return entries.write(changes);
  }

  /** Returns what a node has done in a rotation. */
  StoredRotationReport report(StoredRotation rotation, String node) {
    return entries
        .get(NAMESPACE, REPORT + node)
        .map(row -> parse(StoredRotationReport.parser(), row))
        .filter(report -> report.getId().equals(rotation.getId()))
        .orElseGet(() -> StoredRotationReport.newBuilder().setId(rotation.getId()).build());
  }

  void setReport(String node, StoredRotationReport report) throws QueueException {
    entries.put(NAMESPACE, REPORT + node, report.toByteString());
  }

  /** Waits until the replica of this node has all that was committed before. */
  void catchUp() throws QueueException {
    // A write returns when this node has applied it. This one changes nothing.
    var _ = entries.write(List.of(new Change(NAMESPACE, "none", Optional.empty(), 0)));
  }

  /** Returns the name to which the wrapped key of a node is bound. */
  static String bound(StoredRotation rotation, String node) {
    return "key of rotation " + rotation.getId() + " for node " + node;
  }

  private static <T> T parse(Parser<T> parser, KeyValueTable.Row row) {
    try {
      return parser.parseFrom(row.value());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("entry " + row.key() + " of the key rotation is damaged", e);
    }
  }
}
