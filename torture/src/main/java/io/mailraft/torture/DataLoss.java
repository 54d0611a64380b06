package io.mailraft.torture;

/** Data loss of a node, and the behaviour that its next start must show. */
enum DataLoss {
  /** The data directory is empty. The start must fail. */
  EMPTIED("has another data directory"),
  /** The data directory is an old copy. The start must fail. */
  OLD_COPY("is an old copy"),
  /** Files that every start reads are damaged. The start must fail. */
  CERTAIN("is damaged"),
  /**
   * Files that the node may no longer need are damaged. Either the start fails, or the replicas of
   * the node are intact.
   */
  POSSIBLE("damaged");

  private final String expectedText;

  DataLoss(String expectedText) {
    this.expectedText = expectedText;
  }

  /**
   * Returns text that the error message of the node must contain, in addition to the repair
   * command.
   */
  String expectedText() {
    return expectedText;
  }
}
