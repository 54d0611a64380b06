package io.mailraft.torture;

import io.mailraft.api.client.UnreachableException;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.demo.cluster.TestMessage;
import io.mailraft.torture.check.Check;
import io.mailraft.torture.check.CheckFailure;
import io.mailraft.torture.check.ExitCodes;
import io.mailraft.torture.check.OutcomeLedger;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeoutException;

/**
 * Recovery of the cluster after each round: restarts and repairs nodes, and checks that every node
 * becomes ready and accepts a message. Unexpected exits and timeouts are findings.
 */
final class RoundRecovery {
  private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(20);
  private static final Duration RETRY_PAUSE = Duration.ofMillis(100);

  private final LocalCluster cluster;
  private final OutcomeLedger ledger;
  private final MessageGenerator messages;
  private final NodeRepair nodeRepair;
  private final MembershipChanges changes;

  /** Timeout for a node to become ready, and to accept a message. */
  private final Duration timeout;

  private int probes;

  RoundRecovery(
      LocalCluster cluster,
      OutcomeLedger ledger,
      MessageGenerator messages,
      NodeRepair nodeRepair,
      MembershipChanges changes,
      Duration timeout) {
    this.cluster = cluster;
    this.ledger = ledger;
    this.messages = messages;
    this.nodeRepair = nodeRepair;
    this.changes = changes;
    this.timeout = timeout;
  }

  /**
   * Restores the cluster and returns the findings.
   *
   * @param mayHaveExited names of the nodes that may have exited because of their disk
   * @param dataLosses data losses by node name
   */
  List<CheckFailure> recover(Set<String> mayHaveExited, Map<String, DataLoss> dataLosses)
      throws IOException, InterruptedException {
    List<CheckFailure> findings = new ArrayList<>();
    Set<String> changingNodes = changes.changingNodes();
    for (NodeProcess node : cluster.nodes()) {
      if (dataLosses.containsKey(node.id()) || changingNodes.contains(node.id())) {
        continue;
      }
      if (mayHaveExited.contains(node.id())) {
        awaitReadyOrExited(node);
      }
      if (!node.isAlive()) {
        Set<Integer> expected =
            mayHaveExited.contains(node.id()) ? Set.of(ExitCodes.DISK_ERROR) : Set.of();
        ExitCodes.unexpected(node, expected).ifPresent(findings::add);
        node.start();
      }
    }
    // The rejoin of a node needs the other nodes.
    for (Map.Entry<String, DataLoss> dataLoss : dataLosses.entrySet()) {
      findings.addAll(nodeRepair.repair(cluster.node(dataLoss.getKey()), dataLoss.getValue()));
    }
    findings.addAll(changes.complete());
    for (NodeProcess node : cluster.nodes()) {
      try {
        Await.until(
            timeout,
            node.id() + " is ready",
            () -> !node.isAlive() || cluster.httpStatus(node, "/readyz") == 200);
        submitProbe(node);
        ExitCodes.unexpected(node, Set.of()).ifPresent(findings::add);
      } catch (TimeoutException e) {
        findings.add(new CheckFailure(Check.PROGRESS, String.valueOf(e.getMessage())));
      }
    }
    return findings;
  }

  /** Waits until a node with a disk fault has either exited or become ready. */
  private void awaitReadyOrExited(NodeProcess node) throws InterruptedException {
    long end = System.nanoTime() + timeout.toNanos();
    while (node.isAlive() && !isReady(node) && System.nanoTime() - end < 0) {
      TortureRun.sleep(RETRY_PAUSE.toMillis());
    }
  }

  private boolean isReady(NodeProcess node) {
    try {
      return cluster.status(node).getReady();
    } catch (UnreachableException e) {
      return false; // The node is starting or stopping; the caller retries.
    }
  }

  /** Submits a message to the node until the node accepts it or exits. */
  private void submitProbe(NodeProcess node) throws InterruptedException, TimeoutException {
    TestMessage testMessage = messages.message(probes++);
    ledger.register(testMessage);
    long end = System.nanoTime() + timeout.toNanos();
    String lastError = "";
    while (System.nanoTime() - end < 0) {
      if (!node.isAlive()) {
        return;
      }
      try (SmtpClientSession session = SmtpClientSession.open(node.smtp(), REPLY_TIMEOUT)) {
        SmtpClientSession.Submitted submitted = session.submit(testMessage);
        if (submitted instanceof SmtpClientSession.Submitted.Accepted) {
          ledger.accepted(testMessage);
          return;
        }
        lastError = submitted.toString();
        boolean mayBeStored =
            switch (submitted) {
              case SmtpClientSession.Submitted.Accepted _ -> true;
              case SmtpClientSession.Submitted.Refused refused -> refused.afterDot();
              case SmtpClientSession.Submitted.Broken broken -> broken.afterDot();
            };
        if (mayBeStored) {
          ledger.inDoubt(testMessage);
        }
      } catch (IOException e) {
        lastError = String.valueOf(e.getMessage());
      }
      TortureRun.sleep(RETRY_PAUSE.toMillis());
    }
    throw new TimeoutException(
        node.id()
            + " accepted no mail for "
            + timeout.toSeconds()
            + " s after the faults: "
            + lastError);
  }
}
