package io.mailraft.queue.replica;

import io.mailraft.api.log.Record;
import io.mailraft.api.log.SetDocument;
import io.mailraft.api.log.WriteEntries;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.replication.raft.ApplyException;

/**
 * Validation of records that nodes propose to the control group. In the log, a record that cannot
 * be applied stops every replica.
 */
final class ControlRecordValidator {
  /** Highest version of a restored document. It leaves room for all later versions. */
  private static final long VERSION_MAX = Long.MAX_VALUE / 2;

  private ControlRecordValidator() {}

  /**
   * Checks a record.
   *
   * @throws IllegalArgumentException if the record must not enter the log
   */
  static void check(Record record) {
    switch (record.getKindCase()) {
      case JOIN_NODE, RENEW -> {}
      case SET_DOCUMENT -> document(record.getSetDocument());
      case WRITE_ENTRIES -> entries(record.getWriteEntries());
      default ->
          throw new IllegalArgumentException(
              "the control group does not accept proposed records of kind " + record.getKindCase());
    }
  }

  private static void document(SetDocument document) {
    if (document.getRestoredVersion() > VERSION_MAX) {
      throw new IllegalArgumentException(
          "invalid version of a restored document: " + document.getRestoredVersion());
    }
  }

  private static void entries(WriteEntries write) {
    KeyValueStore.check(write);
    try {
      ControlStateMachine.parseValues(write);
    } catch (ApplyException e) {
      throw new IllegalArgumentException(
          "invalid value for the key-value store: " + e.getMessage(), e);
    }
  }
}
