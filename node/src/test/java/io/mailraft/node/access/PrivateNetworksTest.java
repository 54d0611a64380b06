package io.mailraft.node.access;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.SmtpSender;
import io.mailraft.node.rig.TestNode;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Mail to MX hosts in private networks. The hosts have only IPv6 addresses, and the zone uses only
 * IPv4. So the node opens no connection, even if it fails to refuse them.
 */
@InTier(Tier.CLUSTER)
class PrivateNetworksTest {
  private static final String SETTING = "delivery.allowedNetworks";

  private static String deferred(TestNode node, String domain) throws Exception {
    String id = SmtpSender.id(node.smtp().send("a@example.com", "b@" + domain, "Subject: x"));
    Await.until(TIMEOUT, "an attempt", () -> node.timeline(id).contains(" 4.4.4 "));
    return id;
  }

  @Test
  void one_message_waits_and_the_status_names_the_setting(@TempDir Path directory)
      throws Exception {
    try (TestNode node =
        TestNode.in(directory)
            .http("anonymous: [send, read, operate]")
            .start("zones: { default: { ipv6: never } }\n")) {
      node.dns().mx("corp.example", 10, "db.corp.example").address("db.corp.example", "fd12::25");
      String id = deferred(node, "corp.example");
      assertThat(node.timeline(id)).contains(SETTING).doesNotContain("fd12");
      node.awaitProblem("private-network");
      assertThat(node.problems())
          .filteredOn(problem -> problem.contains("db.corp.example"))
          .singleElement()
          .asString()
          .contains(SETTING);
      // The remedy retries this category.
      assertThat(node.timeline(id)).contains("routing_dns");
      assertThat(node.http().delete("/v1/messages/" + id).statusCode()).isEqualTo(200);
      node.awaitNoProblem("private-network");

      String literal = deferred(node, "[IPv6:fd12::26]");
      assertThat(node.timeline(literal)).contains(SETTING);
      node.awaitProblem("private-network");
    }
  }
}
