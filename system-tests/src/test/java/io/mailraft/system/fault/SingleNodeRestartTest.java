package io.mailraft.system.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.admin.StatusResponse;
import io.mailraft.api.admin.ZoneStatus;
import io.mailraft.api.client.UnreachableException;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LoadClient;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.TestMessage;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/**
 * The only node of a cluster is killed while the remote host rejects all recipients. The host does
 * not reject the connection, because nodes would then pause the site for a minute.
 */
@InTier(Tier.CLUSTER)
class SingleNodeRestartTest {
  private static final int MESSAGES = 60;

  @Test
  void i1_accepted_messages_survive_a_sigkill_of_the_only_node() throws Exception {
    AtomicBoolean rejectsMail = new AtomicBoolean(true);
    try (ClusterRun run =
        ClusterRun.reuse(
            "single-node-restart",
            1,
            point ->
                rejectsMail.get() && point.stage() == SessionStage.RCPT
                    ? SinkAction.reply("451 4.3.2 Not now")
                    : SinkAction.PROCEED)) {
      NodeProcess node = run.cluster.node("n1");
      try (LoadClient load = run.load(MESSAGES, 21)) {
        assertThat(load.await(ClusterRun.TIMEOUT)).isZero();
      }
      Await.until(ClusterRun.TIMEOUT, "mail is deferred", () -> deferred(run, node) > 0);
      assertThat(run.messages()).isZero();

      node.kill();
      run.cluster.startAll(ClusterRun.TIMEOUT);
      run.accepted(node, TestMessage.of(22, 1, 1000, 1));
      rejectsMail.set(false);
      assertThat(run.settle().duplicates()).isZero();
    }
  }

  private static long deferred(ClusterRun run, NodeProcess node) {
    try {
      StatusResponse status = run.cluster.status(node);
      return status.getZonesList().stream().mapToLong(ZoneStatus::getDeferred).sum();
    } catch (UnreachableException e) {
      return 0;
    }
  }
}
