package io.mailraft.node.access;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static io.mailraft.node.rig.TestNode.account;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.admin.CreateOperationRequest;
import io.mailraft.api.admin.QueueAdminGrpc;
import io.mailraft.api.admin.Role;
import io.mailraft.api.admin.StopOperationRequest;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.TestNode;
import io.mailraft.queue.selection.SelectionOperations;
import io.mailraft.testkit.cluster.Await;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A removal of an account that is interrupted lets no mail leave. */
@InTier(Tier.CLUSTER)
class AccountRemovalTest {
  @Test
  void a_removal_that_cannot_hold_the_mail_stops_the_account_and_can_be_repeated(
      @TempDir Path directory) throws Exception {
    try (TestNode node = TestNode.in(directory).start()) {
      Customers customers = new Customers(node);
      node.setAccount(account("auditor").addRoles(Role.READ));
      node.setAccount(account("shop"));
      String id = customers.send("shop", "ada@example.net", ", 'sendAt': '1d'");
      CreateOperationRequest unconfirmed =
          CreateOperationRequest.newBuilder()
              .setOperation("retry")
              .setAuthor("test")
              .setReason("test")
              .build();
      StopOperationRequest.Builder last = StopOperationRequest.newBuilder();
      for (int i = 0; i < SelectionOperations.OPEN_MAX; i++) {
        last.setId(
            node.admin()
                .call(QueueAdminGrpc.getCreateOperationMethod(), unconfirmed, TIMEOUT)
                .getId());
      }

      assertThatThrownBy(() -> node.removeAccount("shop"))
          .hasMessageContaining("its mail is not held");
      assertThat(customers.http("shop", "GET", "/v1/messages", "").statusCode()).isEqualTo(403);

      var _ = node.admin().call(QueueAdminGrpc.getStopOperationMethod(), last.build(), TIMEOUT);
      node.removeAccount("shop");
      Await.until(
          TIMEOUT,
          "the hold",
          () -> customers.delivery("auditor", id).get("state").asText().equals("held"));
    }
  }
}
