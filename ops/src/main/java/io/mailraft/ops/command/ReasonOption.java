package io.mailraft.ops.command;

import picocli.CommandLine.Option;

/** Option with the reason of a change. */
public final class ReasonOption {
  @Option(
      names = "--reason",
      paramLabel = "TEXT",
      description = "Reason for the audit log, at most 700 characters.")
  private String text = "";

  public String text() {
    return text;
  }
}
