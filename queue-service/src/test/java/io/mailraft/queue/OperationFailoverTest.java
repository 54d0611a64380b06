package io.mailraft.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mailraft.api.admin.CreateOperationRequest;
import io.mailraft.api.admin.QueueOperation;
import io.mailraft.api.admin.Selection;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.replication.TestTimeout;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An operation on a selection while the node that runs it fails. */
@InTier(Tier.CLUSTER)
class OperationFailoverTest {
  private static final int DELIVERIES = 5_000;

  @Test
  void i10_another_node_continues_the_operation_of_a_failed_one(@TempDir Path directory)
      throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 1)) {
      cluster.startAll();
      String failing = cluster.leader("control");
      Queue queue = cluster.queue(cluster.notLeading("control"));
      for (int i = 0; i < DELIVERIES / 1000; i++) {
        SelectionOperationsTest.submit(queue, "spring", "operations", 1000);
      }
      QueueOperation operation =
          queue
              .selectionOperations()
              .create(
                  CreateOperationRequest.newBuilder()
                      .setOperation("hold")
                      .setSelection(Selection.newBuilder().addDomains("spring.example"))
                      .setAuthor("ann")
                      .setReason("a test")
                      .setRun(true)
                      .build());
      TestTimeout.await("changes", () -> queue.browser().zone("operations").held() > 0);
      assumeTrue(
          queue.browser().zone("operations").held() < DELIVERIES,
          "the operation has ended already");
      cluster.stop(failing);

      TestTimeout.await(
          "the end of the operation, but " + queue.selectionOperations().find(operation.getId()),
          () ->
              queue
                  .selectionOperations()
                  .find(operation.getId())
                  .orElseThrow()
                  .getState()
                  .equals("done"));
      // This node may apply the end of the operation before the last changes of the shard.
      TestTimeout.await(
          "all deliveries held", () -> queue.browser().zone("operations").held() == DELIVERIES);
      QueueOperation done = queue.selectionOperations().find(operation.getId()).orElseThrow();
      assertThat(done.getMatching()).isEqualTo(DELIVERIES);
      assertThat(done.getChanged()).isBetween(1L, (long) DELIVERIES);
    }
  }
}
