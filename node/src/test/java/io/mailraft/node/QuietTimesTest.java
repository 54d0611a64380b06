package io.mailraft.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.admin.AccountsGrpc;
import io.mailraft.api.admin.AuditEntry;
import io.mailraft.api.admin.ListAuditEntriesRequest;
import io.mailraft.api.client.AdminException;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a node reports and deletes while hours or months pass without mail or commands. */
@InTier(Tier.ZONES)
class QuietTimesTest {
  private static final String LATE_RETRY = "delivery: { retry: [4h] }\n";

  @TempDir private Path directory;
  private volatile Duration ahead = Duration.ZERO;

  private TestNode.Builder builder() {
    return TestNode.in(directory).clock(() -> Instant.now().plus(ahead));
  }

  private static List<String> defer(TestNode node, String domain, int count) throws Exception {
    List<String> ids = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      ids.add(
          node.smtp().submit("ann@example.com", "", "r" + i + "@" + domain, "Subject: s\r\n\r\n"));
    }
    for (String id : ids) {
      node.awaitTimeline(id, "\"deferred\"");
    }
    return ids;
  }

  @Test
  void a_receiver_stays_a_problem_between_two_late_retries_and_after_a_restart() throws Exception {
    try (TestNode node =
        builder()
            .script(SinkScript.at(SessionStage.RCPT, SinkAction.reply("451 4.3.0 Out of order")))
            .start(LATE_RETRY)) {
      List<String> ids = defer(node, "example.net", 5);
      node.awaitProblem("refuses mail of zone default");

      ahead = Duration.ofHours(2);
      String waiting =
          "warning receiver-refuses: Mail of zone default waits for its next attempt at ";
      node.awaitProblem(waiting);
      assertThat(node.problems()).singleElement().asString().contains("451 4.3.0 Out of order");
      node.stop();
      node.start().awaitProblem(waiting);

      node.inbox().setScript(SinkScript.OBEDIENT);
      ahead = Duration.ofHours(6);
      for (String id : ids) {
        node.awaitTimeline(id, "\"delivered\"");
      }
      node.awaitNoProblem(": ");
    }
  }

  @Test
  void a_domain_whose_lookups_fail_is_a_problem_if_several_deliveries_wait() throws Exception {
    try (TestNode node = builder().start(LATE_RETRY + "zones: { default: {} }\n")) {
      node.dns().servfail("example.net").servfail("example.org");
      var _ = defer(node, "example.org", 4);
      var _ = defer(node, "example.net", 5);
      node.awaitProblem("Mail of zone default to example.net waits, because a DNS lookup failed");
      assertThat(node.problems()).singleElement().asString().contains("SERVFAIL");
    }
  }

  @Test
  void mail_that_fails_once_at_each_of_many_receivers_is_a_standstill() throws Exception {
    try (TestNode node = builder().start(LATE_RETRY + "zones: { default: {} }\n")) {
      for (int i = 0; i < 5; i++) {
        node.dns().servfail("d" + i + ".example.net");
        var _ = defer(node, "d" + i + ".example.net", 1);
      }
      assertThat(node.problems()).isEmpty();

      ahead = Duration.ofMinutes(1);
      node.awaitProblem("warning standstill: Mail of zone default stands still");
      assertThat(node.problems()).singleElement().asString().contains("SERVFAIL");
    }
  }

  @Test
  void the_only_message_of_a_small_sender_is_named_with_its_reply() throws Exception {
    try (TestNode node = builder().start(LATE_RETRY + "zones: { default: {} }\n")) {
      node.dns().servfail("example.net");
      var _ = defer(node, "example.net", 1);

      ahead = Duration.ofMinutes(1);
      node.awaitProblem("info standstill: New mail of zone default was deferred");
      assertThat(node.problems()).singleElement().asString().contains("SERVFAIL");
    }
  }

  @Test
  void a_standstill_of_queued_mail_names_the_limit_that_it_waits_for() throws Exception {
    try (TestNode node = builder().start("receivers: { example.net: { rate: 1/day } }\n")) {
      for (int i = 0; i < 7; i++) {
        node.smtp().submit("ann@example.com", "", "r" + i + "@example.net", "Subject: s\r\n\r\n");
      }
      ahead = Duration.ofMinutes(1);
      node.awaitProblem("warning standstill: Mail of zone default stands still");
      node.awaitProblem("1/day");
    }
  }

  @Test
  void i17_entries_of_the_audit_log_are_deleted_after_a_year() throws Exception {
    try (TestNode node = builder().start()) {
      node.setSecret("old", "value");
      assertThat(auditedTargets(node)).contains("old");
      ahead = Duration.ofDays(2);
      node.setSecret("recent", "value");
      ahead = Duration.ofDays(366);
      Await.until(TestNode.TIMEOUT, "the deletion", () -> !auditedTargets(node).contains("old"));
      assertThat(auditedTargets(node)).containsExactly("recent");
    }
  }

  private static List<String> auditedTargets(TestNode node) {
    try {
      return node
          .admin()
          .call(
              AccountsGrpc.getListAuditEntriesMethod(),
              ListAuditEntriesRequest.getDefaultInstance(),
              TestNode.TIMEOUT)
          .getEntriesList()
          .stream()
          .map(AuditEntry::getTarget)
          .toList();
    } catch (AdminException e) {
      throw new AssertionError(e);
    }
  }
}
