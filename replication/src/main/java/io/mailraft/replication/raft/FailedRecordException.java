package io.mailraft.replication.raft;

import io.mailraft.api.link.FailedRecord;
import io.mailraft.api.log.SkippedRecord;
import java.util.HexFormat;

/**
 * Thrown if the state machine of a shard fails on an entry. Only this replica stops, not its node.
 */
public final class FailedRecordException extends ApplyException {
  private static final long serialVersionUID = 1L;

  private final FailedRecord record;

  public FailedRecordException(FailedRecord record, Throwable cause) {
    super(describe(record) + ": " + record.getError(), cause);
    this.record = record;
  }

  public FailedRecord record() {
    return record;
  }

  /** Returns shard, index and message of a failure. Omits the error, which can quote mail. */
  public static String describe(FailedRecord record) {
    SkippedRecord place = record.getPlace();
    return place.getGroup()
        + " cannot apply "
        + (record.getKind().isEmpty() ? "entry " + place.getIndex() : describe(place));
  }

  /** Returns a text like {@code record 0 of entry 12 (message 19b7...)}. */
  public static String describe(SkippedRecord place) {
    return "record "
        + place.getNumber()
        + " of entry "
        + place.getIndex()
        + (place.getId().isEmpty()
            ? ""
            : " (message " + HexFormat.of().formatHex(place.getId().toByteArray()) + ")");
  }
}
