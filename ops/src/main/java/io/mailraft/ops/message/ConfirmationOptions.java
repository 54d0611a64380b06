package io.mailraft.ops.message;

import picocli.CommandLine.Option;

/** Options of the commands that can change many deliveries. */
final class ConfirmationOptions {
  @Option(names = "--dry-run", description = "Shows which deliveries match, and changes nothing.")
  private boolean dryRun;

  @Option(
      names = {"-y", "--yes"},
      description = "Changes several deliveries without a question. Required without a terminal.")
  private boolean yes;

  boolean dryRun() {
    return dryRun;
  }

  boolean yes() {
    return yes;
  }
}
