package io.mailraft.replication.raft;

import io.mailraft.api.link.Refused.Reason;

/** Result of a proposed record after it was applied. */
public sealed interface ApplyResult {

  /** Returns the log index of the entry. */
  long index();

  /** The record took effect, now or when it was applied before. */
  record Accepted(long index, long value) implements ApplyResult {}

  /**
   * The record was applied and had no effect. Another attempt would have none either.
   *
   * @param reason code by which the proposing node decides
   * @param detail text for people, which can differ between versions
   */
  record Refused(long index, Reason reason, String detail) implements ApplyResult {
    /** Creates the refusal of an invalid record. */
    public Refused(long index, String detail) {
      this(index, Reason.INVALID, detail);
    }
  }
}
