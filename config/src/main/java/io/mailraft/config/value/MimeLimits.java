package io.mailraft.config.value;

/**
 * Limits of the structure of a message, which acceptance, rewriting and delivery share (I13). They
 * are not settings, because real mail stays far below them. docs/reference/input-limits.md
 * describes them.
 */
public final class MimeLimits {
  /** Fields in the header section of a message or of a part. */
  public static final int FIELDS_MAX = 2_000;

  /** Length of a field whose structure is parsed, like From and Content-Type. */
  public static final int PARSED_FIELD_BYTES_MAX = 16 << 10;

  /** Parts of a message, at all levels together. */
  public static final int PARTS_MAX = 10_000;

  /** Levels of multiparts in each other. */
  public static final int DEPTH_MAX = 100;

  private MimeLimits() {}
}
