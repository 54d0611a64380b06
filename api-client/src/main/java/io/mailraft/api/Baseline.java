package io.mailraft.api;

/**
 * Marker of the formats from which format levels count. Builds with different baselines cannot read
 * each other's data directories and backups, and their nodes do not communicate
 * (docs/internals/format-changes.md).
 */
public final class Baseline {
  /** Baseline of all releases. It is final: changes of formats use format levels. */
  public static final int NUMBER = 17;

  /** Baseline of data without a marker. */
  public static final int UNMARKED = 1;

  private Baseline() {}

  /** Returns a name of the protocol between nodes, which nodes of other baselines do not know. */
  public static String name(String name) {
    return "mailraft.baseline" + NUMBER + "." + name;
  }

  /**
   * Returns the first part of the error message for data of another baseline.
   *
   * @param data name of the file or directory
   * @param found baseline of the data
   */
  public static String mismatch(Object data, int found) {
    return "%s was written by %s build of Mailraft, whose formats this build cannot read (baseline %d instead of %d)"
        .formatted(data, found < NUMBER ? "an earlier" : "a later", found, NUMBER);
  }
}
