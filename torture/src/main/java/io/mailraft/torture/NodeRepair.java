package io.mailraft.torture;

import io.mailraft.api.admin.VerifyStateResponse;
import io.mailraft.api.client.UnreachableException;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.torture.check.Check;
import io.mailraft.torture.check.CheckFailure;
import io.mailraft.torture.check.ExitCodes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Repair of a node with lost or damaged data, as docs/reference/failure-behaviour.md describes:
 * starts the node, checks that it refuses to start and names the repair command, and runs this
 * command. All other nodes must be running.
 */
final class NodeRepair {
  /** Exit codes that the node may have before the repair: orderly stop, disk error, SIGKILL. */
  private static final Set<Integer> EXPECTED_EXIT_CODES =
      Set.of(ExitCodes.CLEAN_STOP, ExitCodes.DISK_ERROR, ExitCodes.SIGKILL);

  private static final String REPAIR_COMMAND = "mailraft node rejoin";
  private static final Duration VERIFY_MAX = Duration.ofSeconds(15);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  private final LocalCluster cluster;
  private final Duration timeout;
  private final Consumer<String> log;

  /**
   * @param timeout timeout of the failing start, and of the rejoin
   * @param log receives the result of the start
   */
  NodeRepair(LocalCluster cluster, Duration timeout, Consumer<String> log) {
    this.cluster = cluster;
    this.timeout = timeout;
    this.log = log;
  }

  /** Repairs and starts the node. Does not wait until the node is ready. */
  List<CheckFailure> repair(NodeProcess node, DataLoss dataLoss)
      throws IOException, InterruptedException {
    List<CheckFailure> findings = new ArrayList<>();
    node.kill();
    if (!EXPECTED_EXIT_CODES.contains(node.exitCode())) {
      findings.add(
          new CheckFailure(
              Check.DAMAGE,
              node.id()
                  + " exited with unexpected status "
                  + node.exitCode()
                  + " because of damaged data; see "
                  + node.errorLog()));
    }
    long logOffset = Files.exists(node.errorLog()) ? Files.size(node.errorLog()) : 0;
    node.start();
    checkStart(node, dataLoss, logOffset)
        .ifPresent(text -> findings.add(new CheckFailure(Check.DAMAGE, text)));
    node.kill();
    rejoin(node).ifPresent(text -> findings.add(new CheckFailure(Check.DAMAGE, text)));
    removeOld(node);
    node.start();
    return findings;
  }

  /** Checks that the start on damaged data fails. Returns a description of any other behaviour. */
  private Optional<String> checkStart(NodeProcess node, DataLoss dataLoss, long logOffset)
      throws IOException, InterruptedException {
    long end = System.nanoTime() + timeout.toNanos();
    while (node.isAlive()) {
      if (System.nanoTime() - end >= 0) {
        return Optional.of(node.id() + " neither exits nor becomes ready: dataLoss=" + dataLoss);
      }
      if (cluster.httpStatus(node, "/readyz") == 200) {
        if (dataLoss != DataLoss.POSSIBLE) {
          return Optional.of(
              node.id() + " started although its data is unusable: dataLoss=" + dataLoss);
        }
        if (allReplicasReadable(node)) {
          log.accept("damage not in use, rejoining anyway: node=" + node.id());
          return Optional.empty();
        }
      }
      // The exit and the detection of damage cause no event that this process could wait for.
      TortureRun.sleep(POLL_INTERVAL.toMillis());
    }
    int exitCode = node.exitCode();
    String output = logSince(node, logOffset);
    if (exitCode == ExitCodes.DISK_ERROR
        && output.contains(dataLoss.expectedText())
        && output.contains(REPAIR_COMMAND)) {
      log.accept("start failed as expected, rejoining: node=" + node.id());
      return Optional.empty();
    }
    return Optional.of(
        node.id()
            + " exited with status "
            + exitCode
            + "; expected "
            + ExitCodes.DISK_ERROR
            + " and the log texts \""
            + dataLoss.expectedText()
            + "\" and \""
            + REPAIR_COMMAND
            + "\"; see "
            + node.errorLog());
  }

  /** Returns whether every replica of the node could be read completely. */
  private boolean allReplicasReadable(NodeProcess node) {
    try {
      VerifyStateResponse response = cluster.verifyState(VERIFY_MAX);
      long groups =
          response.getReplicasList().stream().map(replica -> replica.getGroup()).distinct().count();
      return groups > 0
          && response.getReplicasList().stream()
                  .filter(replica -> replica.getNode().equals(node.id()))
                  .filter(replica -> replica.getError().isEmpty())
                  .count()
              == groups;
    } catch (UnreachableException e) {
      return false; // A leader election is in progress; the caller retries.
    }
  }

  private static String logSince(NodeProcess node, long from) throws IOException {
    byte[] all = Files.readAllBytes(node.errorLog());
    return new String(all, (int) from, all.length - (int) from, StandardCharsets.ISO_8859_1);
  }

  /** Runs the repair command. Returns a description of the error if it fails. */
  private Optional<String> rejoin(NodeProcess node) throws IOException, InterruptedException {
    Process process =
        node.operate("node", "rejoin", "-c", node.configFile().toString())
            .redirectOutput(ProcessBuilder.Redirect.appendTo(node.outputLog().toFile()))
            .redirectError(ProcessBuilder.Redirect.appendTo(node.errorLog().toFile()))
            .start();
    try {
      if (!process.waitFor(timeout.toSeconds(), TimeUnit.SECONDS)) {
        return Optional.of(
            "rejoin of " + node.id() + " timed out after " + timeout.toSeconds() + " s");
      }
      return process.exitValue() == 0
          ? Optional.empty()
          : Optional.of(
              "rejoin of "
                  + node.id()
                  + " exited with status "
                  + process.exitValue()
                  + "; see "
                  + node.errorLog());
    } finally {
      process.destroyForcibly();
    }
  }

  /** Deletes the old data that the repair command kept. */
  static void removeOld(NodeProcess node) throws IOException {
    List<Path> oldDirectories;
    try (Stream<Path> all = Files.list(node.dataDirectory())) {
      oldDirectories =
          all.filter(path -> path.getFileName().toString().startsWith("raft.old-")).toList();
    }
    for (Path directory : oldDirectories) {
      DataFaults.empty(directory);
      Files.delete(directory);
    }
  }
}
