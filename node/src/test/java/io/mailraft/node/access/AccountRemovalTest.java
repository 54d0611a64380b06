package io.mailraft.node.access;

import static io.mailraft.node.access.Provider.json;
import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static io.mailraft.node.rig.TestNode.account;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.admin.AccountsGrpc;
import io.mailraft.api.admin.CreateOperationRequest;
import io.mailraft.api.admin.QueueAdminGrpc;
import io.mailraft.api.admin.RemoveAccountRequest;
import io.mailraft.api.admin.Role;
import io.mailraft.api.admin.StopOperationRequest;
import io.mailraft.api.client.AdminException;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.HttpCaller;
import io.mailraft.node.rig.TestNode;
import io.mailraft.queue.selection.SelectionOperations;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A removal of an account leaves nothing behind, and lets no mail leave. */
@InTier(Tier.CLUSTER)
class AccountRemovalTest {
  private static final String DOCUMENT =
      """
      selfService: { maxDomains: 3, allowedNetworks: [127.0.0.0/8] }
      quotas: { accounts: { shop: { recipients: [100/day] } } }
      """;

  /** The removal does not edit the document, so a notice asks the operator to do that. */
  private static final String LEFTOVER = "quotas.accounts: there is no account shop";

  /** Lists in which an operator would find the account or its objects. */
  private static final List<String> LISTS =
      List.of("accounts", "problems", "status", "suppressions", "sessions", "webhooks", "quotas");

  @Test
  void the_cluster_finishes_an_interrupted_removal_and_no_mail_leaves(@TempDir Path directory)
      throws Exception {
    try (TestNode node = TestNode.in(directory).start(DOCUMENT)) {
      Provider provider = new Provider(node);
      HttpCaller admin = provider.customer(account("root").setRoles(0, Role.ADMIN));
      HttpCaller shop = provider.customer(account("shop", "shop.example"));
      String scheduled =
          json(Provider.send(shop, "shop.example", ", 'sendAt': '1d'")).get("id").asText();
      json(shop.post("/v1/suppressions", "{'address': 'gone@example.net'}"));
      json(
          shop.post(
              "/v1/webhooks", "{'url': 'http://127.0.0.1:9999/shop', 'events': ['complained']}"));
      Provider.claim(shop, "claimed.example");
      json(
          admin.post("/v1/admin/suspensions", "{'target': {'account': 'shop'}, 'reason': 'spam'}"));
      StopOperationRequest room = fillOperations(node);

      RemoveAccountRequest removal = RemoveAccountRequest.newBuilder().setName("shop").build();
      assertThat(
              node.admin()
                  .call(AccountsGrpc.getRemoveAccountMethod(), removal, TIMEOUT)
                  .getNoticesList())
          .anyMatch(notice -> notice.contains("finishes the removal by itself"))
          .anyMatch(notice -> notice.contains("quotas.accounts.shop"));
      assertThat(shop.get("/v1/messages").statusCode()).isEqualTo(401);
      assertThatThrownBy(() -> node.setAccount(account("shop"))).isInstanceOf(AdminException.class);
      json(
          admin.post(
              "/v1/admin/messages/" + scheduled + "/operations",
              "{'operation': 'retry', 'reason': 'now'}"));

      node.stop();
      node.start();
      HttpCaller operator = node.http().as("root");
      var _ = node.admin().call(QueueAdminGrpc.getStopOperationMethod(), room, TIMEOUT);

      for (String list : LISTS) {
        Await.until(
            TIMEOUT,
            "no trace in " + list,
            () ->
                !json(operator.get("/v1/admin/" + list))
                    .toString()
                    .replace(LEFTOVER, "")
                    .contains("shop"));
      }
      node.awaitProblem(LEFTOVER);
      assertThat(json(operator.get("/v1/messages/" + scheduled)).at("/deliveries/0/state").asText())
          .isEqualTo("held");
      assertThat(operator.get("/v1/admin/domains").body())
          .contains("closed")
          .doesNotContain("claimed.example");
      assertThat(node.setAccount(account("shop")).getNoticesList())
          .anyMatch(notice -> notice.contains("quotas.accounts.shop"));
      assertThat(Provider.send(node.http().as("shop"), "other.example", "").statusCode())
          .isEqualTo(202);
    }
  }

  /** Opens as many operations as possible, and returns the request that stops one of them. */
  private static StopOperationRequest fillOperations(TestNode node) throws AdminException {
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
    return last.build();
  }
}
