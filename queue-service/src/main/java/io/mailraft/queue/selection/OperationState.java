package io.mailraft.queue.selection;

import io.mailraft.api.operations.StoredOperation;
import java.util.Locale;

/** State of an operation on a selection. */
enum OperationState {
  /** Its deliveries are being counted. */
  COUNTING,
  /** Its deliveries are counted; the operation waits for an operator. */
  READY,
  RUNNING,
  DONE,
  /** Stopped by an operator, or because nobody has started it in time. */
  STOPPED,
  FAILED;

  static OperationState of(StoredOperation operation) {
    return valueOf(operation.getOperation().getState().toUpperCase(Locale.ROOT));
  }

  /** Returns the name in the admin API. */
  String text() {
    return name().toLowerCase(Locale.ROOT);
  }

  boolean ended() {
    return compareTo(RUNNING) > 0;
  }

  /** Returns whether the leader of the control group has work to do. */
  boolean active() {
    return this == COUNTING || this == RUNNING;
  }
}
