package io.mailraft.replication.store;

/**
 * Format level of a group's log and rows. It determines which fields, record kinds and enum values
 * they can contain.
 *
 * @param number 0 for the formats of the baseline
 * @param index log index of the entry that raised the level; -1 at level 0
 * @param version version of Mailraft that raised the level; empty at level 0
 */
public record FormatLevel(int number, long index, String version) {
  /** Level of a new group. */
  public static final FormatLevel FIRST = new FormatLevel(0, -1, "");
}
