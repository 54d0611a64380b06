package io.mailraft.replication.store;

import java.nio.file.Path;

/**
 * Thrown if a file on this node's disk is damaged. The node must not continue with it. The message
 * names the file and says what to do.
 */
public final class CorruptStoreException extends StoreException {
  private static final long serialVersionUID = 1L;

  /** Remedy for a node of a cluster. */
  private static final String REMEDY =
      "; its content was not used. Check the disk, then run \"mailraft node rejoin\" to fetch all"
          + " data from the other nodes";

  private final String damage;

  /**
   * @param what damaged file or directory
   * @param how kind of damage
   */
  public CorruptStoreException(Path what, String how) {
    this(what.toString(), how);
  }

  /** Creates the exception for data that is not a single file. */
  public CorruptStoreException(String what, String how) {
    super(what + " is damaged: " + how + REMEDY);
    this.damage = what + " is damaged: " + how;
  }

  public CorruptStoreException(Path what, String how, Throwable cause) {
    super(what + " is damaged: " + how + REMEDY, cause);
    this.damage = what + " is damaged: " + how;
  }

  /** Returns what is damaged and how, without the remedy, which depends on the cluster. */
  public String damage() {
    return damage;
  }
}
