package io.mailraft.replication.raft;

/** Thrown if a record needs a higher format level than its group has. */
public final class NewerFormatException extends Exception {
  private static final long serialVersionUID = 1L;

  private final int level;

  /**
   * @param level format level that the record needs
   * @param feature feature that needs the level, in words for operators
   */
  public NewerFormatException(int level, String feature) {
    super(feature);
    this.level = level;
  }

  /** Returns the format level that the record needs. */
  public int level() {
    return level;
  }
}
