package io.mailraft.torture.check;

import io.mailraft.demo.cluster.NodeProcess;
import java.util.Optional;
import java.util.Set;

/** Exit codes of node processes, and the check for unexpected ones. */
public final class ExitCodes {
  /** Exit code after an orderly stop. */
  public static final int CLEAN_STOP = 0;

  /** Exit code if a disk is unusable. */
  public static final int DISK_ERROR = 74;

  /** Exit code if the node must not start with its settings, as after its removal. */
  public static final int INVALID_SETTINGS = 78;

  /** Exit code after SIGKILL. */
  public static final int SIGKILL = 128 + 9;

  private ExitCodes() {}

  /**
   * Returns a finding if the node has exited with any other than the expected exit codes.
   *
   * @param expected allowed exit codes; empty if the node must be running
   */
  public static Optional<CheckFailure> unexpected(NodeProcess node, Set<Integer> expected) {
    if (node.isAlive() || expected.contains(node.exitCode())) {
      return Optional.empty();
    }
    return Optional.of(
        new CheckFailure(
            Check.EXITED,
            "%s exited unexpectedly with status %d%s; see %s"
                .formatted(
                    node.id(),
                    node.exitCode(),
                    expected.isEmpty()
                        ? ""
                        : " (expected "
                            + String.join(
                                " or ", expected.stream().sorted().map(String::valueOf).toList())
                            + ")",
                    node.errorLog())));
  }
}
