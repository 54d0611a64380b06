package io.mailraft.queue.replica;

import io.mailraft.api.log.Record;

/** Gives fuzz targets access to the validation of records for the control group. */
public final class ControlRecords {
  private ControlRecords() {}

  /** Checks a record as the leader of the control group does. */
  public static void check(Record record) {
    ControlRecordValidator.check(record);
  }
}
