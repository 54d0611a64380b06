package io.mailraft.system.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.CommandResult;
import io.mailraft.system.cluster.RecordingSink;
import io.mailraft.system.cluster.ZoneRun;
import io.mailraft.torture.faults.CleanupStack;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Commands for the queue and for many deliveries, on one node whose receiver refuses mail. */
@InTier(Tier.CLUSTER)
class MessageCommandsTest {
  private static final String HOUR = "delivery: { helo: \"${node}.example\", retry: [1h] }\n";
  private static final SinkScript REFUSING =
      SinkScript.at(SessionStage.RCPT, SinkAction.reply("452 4.2.2 Over quota"));
  private static final CleanupStack cleanupStack = new CleanupStack();
  private static RecordingSink stuck;
  private static ZoneRun run;

  @BeforeAll
  static void start() throws Exception {
    stuck = RecordingSink.start(REFUSING);
    cleanupStack.push(stuck::close);
    run =
        ZoneRun.start(
            1,
            """
            zones:
              default: { host: 127.0.0.1, port: ${port} }
              stuck: { host: 127.0.0.1, port: %d }
            """
                .formatted(stuck.port()),
            HOUR,
            "");
    cleanupStack.push(run::close);
  }

  @AfterAll
  static void stop() throws Exception {
    cleanupStack.close();
  }

  private static CommandResult command(String... arguments) {
    return run.command(arguments);
  }

  /** Runs an operation with a reason and without a question. */
  private static String operation(String... arguments) {
    List<String> all = new ArrayList<>(List.of(arguments));
    all.addFirst("message");
    all.addAll(List.of("--reason", "a test", "--author", "ann", "--yes"));
    CommandResult result = command(all.toArray(String[]::new));
    assertThat(result.status()).as(result.text()).isZero();
    return result.text();
  }

  /** Submits deliveries that the receiver defers for an hour. Returns the id of the message. */
  private static String defer(String domain, int deliveries) throws Exception {
    stuck.script(REFUSING);
    run.queue(domain, deliveries, "X-Sending-Zone: stuck");
    Await.until(
        ClusterRun.TIMEOUT,
        "deferral",
        () ->
            command("message", "list", "--domain", domain, "--state", "deferred")
                    .text()
                    .lines()
                    .filter(line -> line.contains("452 4.2.2 Over quota"))
                    .count()
                == deliveries);
    return run.lastId;
  }

  @Test
  void the_queue_is_shown_by_domain_and_by_site() throws Exception {
    defer("shown.example", 7);
    assertThat(command("queue", "--state", "deferred").text())
        .containsPattern("shown\\.example +7 .* mailbox_full: 452 4\\.2\\.2 Over quota");
    assertThat(command("queue", "--by", "receiver", "--domain", "shown.example").text())
        .containsPattern("127\\.0\\.0\\.1 +7 +7 +0 ");
    assertThat(command("queue", "--domain", "unknown.example").status()).isZero();
    assertThat(command("queue", "--state", "sent").status()).isEqualTo(2);
  }

  @Test
  void several_deliveries_change_only_after_a_confirmation() throws Exception {
    defer("asked.example", 4);
    CommandResult unconfirmed =
        command("message", "cancel", "--domain", "asked.example", "--reason", "a test");
    assertThat(unconfirmed.status()).as(unconfirmed.text()).isEqualTo(2);
    assertThat(unconfirmed.text()).contains("4 deliveries match", "add --yes");
    CommandResult dry = command("message", "cancel", "--domain", "asked.example", "--dry-run");
    assertThat(dry.status()).as(dry.text()).isZero();
    assertThat(dry.text()).contains("4 deliveries match", "stuck (4)", "asked.example (4)");
    assertThat(command("message", "cancel", "--yes", "--reason", "a test").text())
        .contains("selection: at least one condition is required to cancel mail");
    assertThat(command("message", "cancel", "--domain", "asked.example", "--yes").text())
        .contains("Missing required option: '--reason=TEXT'");
    assertThat(operation("cancel", "--domain", "asked.example")).contains("4 deliveries changed");
    assertThat(command("operation", "list").text()).containsPattern("cancel +done +4 +4 +ann");
  }

  @Test
  void deferred_mail_is_retried_moved_and_bounced() throws Exception {
    defer("retried.example", 5);
    stuck.script(SinkScript.OBEDIENT);
    assertThat(operation("retry", "--domain", "retried.example")).contains("5 deliveries changed");
    Await.until(ClusterRun.TIMEOUT, "arrival", () -> stuck.arrived("retried.example") == 5);

    defer("moved.example", 5);
    assertThat(operation("move", "--domain", "moved.example", "--to", "default"))
        .contains("5 deliveries changed");
    Await.until(ClusterRun.TIMEOUT, "arrival", () -> run.arrived("moved.example") == 5);

    String id = defer("bounced.example", 2);
    assertThat(operation("move", id, "1", "--to", "stuck")).contains("1 of 1 deliveries");
    assertThat(operation("bounce", id, "1", "--text", "This domain has closed."))
        .contains("1 of 1 deliveries");
    assertThat(command("message", "list", "--domain", "bounced.example").text())
        .contains("r1@bounced.example")
        .doesNotContain("r0@bounced.example");
    assertThat(operation("bounce", id, "--text", "This domain has closed."))
        .contains("2 of 2 deliveries");
    assertThat(command("message", "show", id).text())
        .containsPattern("r1@bounced\\.example +stuck +bounced +1 +554 5\\.7\\.1 This domain")
        .contains("bounced by ann: a test");
  }

  @Test
  void i10_retry_leaves_held_mail_and_says_how_to_release_it() throws Exception {
    String id = defer("held.example", 3);
    operation("hold", id, "2");
    operation("hold", id, "3");
    String notice = "2 deliveries are held and not retried; an operator can release held mail with";

    CommandResult one = command("message", "retry", id, "--reason", "a test");
    assertThat(one.text())
        .containsPattern("2 +\\S+ +unchanged: it is held +held")
        .contains("1 of 3 deliveries", notice, "mailraft message release");
    assertThat(one.status()).isEqualTo(1);
    CommandResult selection =
        command("message", "retry", "--domain", "held.example", "--reason", "a test", "--yes");
    assertThat(selection.text()).contains(notice);
    assertThat(
            command("message", "list", "--domain", "held.example", "--state", "held")
                .text()
                .lines())
        .filteredOn(line -> line.startsWith(id))
        .hasSize(2);

    stuck.script(SinkScript.OBEDIENT);
    operation("release", "--domain", "held.example");
    Await.until(ClusterRun.TIMEOUT, "arrival", () -> stuck.arrived("held.example") >= 2);
    assertThat(command("message", "show", id).text()).contains(" retried " + id, " released " + id);
  }

  @Test
  void deferred_mail_of_a_resumed_site_is_retried_soon() throws Exception {
    defer("resumed.example", 3);
    assertThat(command("suspend", "--receiver", "127.0.0.1", "--reason", "repair").status())
        .isZero();
    stuck.script(SinkScript.OBEDIENT);
    assertThat(command("resume", "--receiver", "127.0.0.1", "--reason", "repaired").status())
        .isZero();
    Await.until(ClusterRun.TIMEOUT, "arrival", () -> stuck.arrived("resumed.example") == 3);
  }
}
