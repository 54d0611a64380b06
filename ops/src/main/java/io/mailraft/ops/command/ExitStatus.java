package io.mailraft.ops.command;

/** Exit statuses of commands, in addition to 0 for success. */
public final class ExitStatus {
  /** Exit status if a check was negative or the request had no effect. */
  public static final int FAILED = 1;

  /** Exit status if the command line or another input is wrong. */
  public static final int USAGE = 2;

  /** Exit status if the node cannot be reached. */
  public static final int UNREACHABLE = 3;

  /** Exit status after an internal error (EX_SOFTWARE of sysexits.h). */
  public static final int INTERNAL = 70;

  private ExitStatus() {}
}
