package io.mailraft.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.admin.ListProblemsRequest;
import io.mailraft.api.admin.ListProblemsResponse;
import io.mailraft.api.admin.Problem;
import io.mailraft.api.admin.TrafficGrpc;
import io.mailraft.api.client.AdminException;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The list of problems is complete, and each remedy has the scope of its problem. */
@InTier(Tier.CLUSTER)
class ProblemListTest {
  private static final String LATE_RETRY = "delivery: { retry: [4h] }\n";

  @TempDir private Path directory;

  private static void defer(TestNode node, String sender, String domain, int count)
      throws Exception {
    List<String> ids = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      ids.add(
          node.smtp().submit(sender, "", "r" + i + "@" + domain, "From: " + sender + "\r\n\r\n"));
    }
    for (String id : ids) {
      node.awaitTimeline(id, "\"deferred\"");
    }
  }

  private static ListProblemsResponse ask(TestNode node) throws AdminException {
    return node.admin()
        .call(
            TrafficGrpc.getListProblemsMethod(),
            ListProblemsRequest.getDefaultInstance(),
            TestNode.TIMEOUT);
  }

  private static List<Problem> problems(TestNode node) throws AdminException {
    ListProblemsResponse found = ask(node);
    return found.getCounting() ? problems(node) : found.getProblemsList();
  }

  @Test
  void the_list_says_so_until_the_scan_of_the_queue_has_ended() throws Exception {
    CompletableFuture<Void> scanMayEnd = new CompletableFuture<>();
    InstantSource clock =
        () -> {
          if (Thread.currentThread().getName().equals("queue-scan")) {
            scanMayEnd.join();
          }
          return Instant.now();
        };
    try (TestNode node =
        TestNode.in(directory).clock(clock).start(LATE_RETRY + "zones: { default: {} }\n")) {
      node.dns().servfail("example.net");
      defer(node, "ann@example.com", "example.net", 5);

      ListProblemsResponse early = ask(node);
      scanMayEnd.complete(null);

      assertThat(early.getIncomplete()).isTrue();
      assertThat(early.getProblemsList())
          .extracting(Problem::getKind)
          .containsExactly("incomplete");
      assertThat(problems(node)).extracting(Problem::getKind).containsExactly("receiver-refuses");
    }
  }

  @Test
  void the_remedy_for_a_refused_sender_concerns_only_its_mail() throws Exception {
    String reply =
        "451 4.7.28 Gmail has detected an unusual rate of unsolicited mail originating from your DKIM domain. To protect our users from spam, mail sent from your domain has been temporarily rate limited.";
    try (TestNode node =
        TestNode.in(directory)
            .script(SinkScript.at(SessionStage.RCPT, SinkAction.reply(reply)))
            .start(LATE_RETRY)) {
      defer(node, "ann@shop.example", "example.net", 5);

      assertThat(problems(node))
          .filteredOn(problem -> problem.getKind().equals("receiver-refuses"))
          .singleElement()
          .satisfies(problem -> {
            assertThat(problem.getRemedy())
                .contains(
                    "message hold", "--category domain_reputation --sender-domain shop.example");
            assertThat(problem.getText()).contains("refuses mail of shop.example");
          });
    }
  }

  @Test
  void scheduled_mail_does_not_hide_the_deferred_mail_of_its_domain() throws Exception {
    String tomorrow =
        DateTimeFormatter.RFC_1123_DATE_TIME.format(
            Instant.now().plus(Duration.ofDays(1)).atOffset(ZoneOffset.UTC));
    try (TestNode node =
        TestNode.in(directory)
            .smtp("scheduleByDate: true")
            .start(LATE_RETRY + "zones: { default: {} }\n")) {
      node.dns().servfail("example.net");
      for (int i = 0; i < 6; i++) {
        node.smtp()
            .submit("ann@example.com", "", "s@example.net", "Date: " + tomorrow + "\r\n\r\n");
      }
      defer(node, "ann@example.com", "example.net", 5);

      assertThat(problems(node))
          .extracting(Problem::getText)
          .contains("Mail of zone default to example.net waits, because a DNS lookup failed");
    }
  }
}
