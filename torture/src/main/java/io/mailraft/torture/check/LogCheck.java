package io.mailraft.torture.check;

import io.mailraft.demo.cluster.NodeProcess;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Search for internal errors in the logs of the nodes. No injected fault may cause such an error.
 */
public final class LogCheck {
  private static final int FINDINGS_MAX = 3;
  private static final int LINE_CHARACTERS_MAX = 300;

  /** Log texts that show a bug in the node. */
  private static final Pattern INTERNAL_ERROR =
      Pattern.compile(
          String.join(
              "|",
              "duplicate outcome",
              "AssertionError",
              "NullPointerException",
              "ClassCastException",
              "IndexOutOfBoundsException",
              "ArithmeticException",
              "ConcurrentModificationException",
              "OutOfMemoryError",
              "StackOverflowError",
              "ApplyException",
              "FailedRecordException",
              "shard rejected outcomes",
              "outcome dropped",
              // The effects of faults on a task of a shard have the level WARN.
              "ERROR \\S*PeriodicTasks periodic task failed, retrying task=shard-",
              "claim scheduler failed",
              "lease request failed",
              "passing claims to delivery failed",
              // Exception: a removed node can renew its lease until it stops.
              "cluster rejected this node(?!.* is not a member of the cluster)"));

  /** Exception of a failed disk. In a power cut, the disk fails shortly before its node ends. */
  private static final Pattern DISK_ERROR =
      Pattern.compile("^[\\w.]+\\.StoreException: .*Input/output error");

  private LogCheck() {}

  /** Returns findings for the first log lines with internal errors. */
  public static List<CheckFailure> findings(NodeProcess node) throws IOException {
    List<CheckFailure> findings = new ArrayList<>();
    if (Files.exists(node.errorLog())) {
      for (String line : internalErrors(node.errorLog())) {
        findings.add(new CheckFailure(Check.LOG, node.id() + ": " + line));
      }
    }
    return findings;
  }

  static List<String> internalErrors(Path log) throws IOException {
    List<String> found = new ArrayList<>();
    try (BufferedReader reader = Files.newBufferedReader(log, StandardCharsets.ISO_8859_1)) {
      String line = reader.readLine();
      while (line != null && found.size() < FINDINGS_MAX) {
        String next = reader.readLine();
        if (INTERNAL_ERROR.matcher(line).find()
            && (next == null || !DISK_ERROR.matcher(next).find())) {
          found.add(line.substring(0, Math.min(LINE_CHARACTERS_MAX, line.length())));
        }
        line = next;
      }
    }
    return found;
  }
}
