package io.mailraft.queue.automation;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.actions.RefusalCount;
import io.mailraft.api.actions.StoredAction;
import io.mailraft.config.receiver.AutomationRule;
import io.mailraft.config.receiver.AutomationRule.Action;
import io.mailraft.config.receiver.Outage;
import io.mailraft.config.receiver.ReceiverAction;
import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.Queue;
import io.mailraft.queue.QueueCluster;
import io.mailraft.queue.control.AutomaticActionState;
import io.mailraft.replication.TestTimeout;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Automatic actions: counting, their changes over time, and their replication. */
@InTier(Tier.CLUSTER)
class AutomaticActionsTest {
  @TempDir private Path directory;

  private static final long SECOND = Duration.ofSeconds(1).toNanos();

  private static AutomationRule rule(Action action, int times) {
    return new AutomationRule(
        ReplyCategory.RATE_LIMITED,
        times,
        Duration.ofMinutes(1),
        action,
        Optional.of(Duration.ofMinutes(8)),
        Optional.empty());
  }

  private static RefusalCount count(int times, int refusals, int sent, int accepted) {
    return RefusalCount.newBuilder()
        .setRule(AutomaticActionState.stored(rule(Action.SLOW_DOWN, times)))
        .setZone("bulk")
        .setSite("mx.example.net")
        .setRefusals(refusals)
        .setSentPerMinute(sent)
        .setAcceptedPerMinute(accepted)
        .build();
  }

  @Test
  void refusals_of_all_nodes_count_together_within_the_time_of_the_rule() {
    RefusalWindows windows = new RefusalWindows(256 << 20);
    assertThat(windows.add(1, count(10, 6, 40, 30), 0)).isEmpty();
    assertThat(windows.add(2, count(10, 3, 50, 40), 10 * SECOND)).isEmpty();
    // The first six are too old by now.
    assertThat(windows.add(1, count(10, 1, 40, 30), 61 * SECOND)).isEmpty();
    RefusalWindows.Reached reached =
        windows.add(1, count(10, 6, 45, 30), 62 * SECOND).orElseThrow();
    assertThat(reached.count().getRefusals()).isEqualTo(10);
    assertThat(reached.count().getSentPerMinute()).isEqualTo(95);
    assertThat(reached.count().getAcceptedPerMinute()).isEqualTo(70);
    // Replies to mail that was sent before the action do not count.
    assertThat(windows.add(1, count(10, 50, 45, 30), 63 * SECOND)).isEmpty();
    assertThat(windows.add(1, count(10, 10, 45, 30), 65 * SECOND)).isPresent();
  }

  @Test
  void one_mailbox_counts_once_within_the_time_of_the_rule_on_whichever_node_it_is_refused() {
    RefusalWindows windows = new RefusalWindows(256 << 20);
    RefusalCount same = count(3, 0, 1, 0).toBuilder().addMailboxes(7).addMailboxes(7).build();
    for (int node = 1; node <= 5; node++) {
      assertThat(windows.add(node, same, node * SECOND)).isEmpty();
    }
    assertThat(windows.add(1, same.toBuilder().addMailboxes(8).build(), 6 * SECOND)).isEmpty();
    assertThat(windows.add(2, same.toBuilder().addMailboxes(9).build(), 7 * SECOND)).isPresent();
  }

  private static RefusalCount at(String domain, int refusals) {
    return count(10, refusals, 50, 25).toBuilder()
        .setDomain(domain)
        .setDomainSentPerMinute(20)
        .build();
  }

  @Test
  void refusals_concern_their_domain_until_two_other_domains_confirm_them() {
    RefusalWindows windows = new RefusalWindows(256 << 20);
    RefusalCount alone = windows.add(1, at("example.com", 10), 0).orElseThrow().count();
    assertThat(alone.getDomain()).isEqualTo("example.com");
    assertThat(alone.getSentPerMinute()).isEqualTo(20);
    assertThat(windows.add(1, at("mail.example.com", 1), SECOND)).isEmpty();
    assertThat(windows.add(1, at("example.net", 1), SECOND)).isEmpty();
    RefusalCount all = windows.add(2, at("example.org", 1), SECOND).orElseThrow().count();
    assertThat(all.getDomain()).isEmpty();
    assertThat(all.getSentPerMinute()).isEqualTo(100);
    assertThat(windows.add(1, at("example.com", 10), 62 * SECOND).orElseThrow().count().getDomain())
        .isEqualTo("example.com");
  }

  @Test
  void one_mailbox_starts_no_action_for_a_sender() {
    RefusalWindows windows = new RefusalWindows(256 << 20);
    RefusalCount named =
        count(1, 0, 1, 0).toBuilder().setSender("example.com").setDomain("example.net").build();
    for (long mailbox : List.of(7L, 7L, 8L)) {
      assertThat(windows.add(1, named.toBuilder().addMailboxes(mailbox).build(), 0)).isEmpty();
    }
    assertThat(windows.add(1, named.toBuilder().addMailboxes(9).build(), 0)).isPresent();
  }

  @Test
  void a_blocklisted_source_is_tested_at_growing_intervals_until_a_test_passes() {
    AutomationRule rule =
        new AutomationRule(
            ReplyCategory.IP_BLOCKLISTED,
            1,
            Duration.ofMinutes(1),
            Action.PAUSE_SOURCE,
            Optional.of(Duration.ofMinutes(10)),
            Optional.empty());
    RefusalCount refusal =
        RefusalCount.newBuilder().setRule(AutomaticActionState.stored(rule)).build();
    StoredAction pause = ActionTransitions.started(Optional.empty(), refusal, 0);
    for (int minutes : List.of(2, 4, 8, 10, 10)) {
      long test = pause.getUntilMillis();
      assertThat(Duration.ofMillis(test - pause.getChangedMillis())).hasMinutes(minutes);
      // Replies to mail that was sent before the pause are no tests.
      assertThat(ActionTransitions.started(Optional.of(pause), refusal, test - 5000))
          .isEqualTo(pause);
      assertThat(ActionTransitions.passedTest(pause, test - 5000)).isEqualTo(pause);
      assertThat(ActionTransitions.next(pause, test + 5000)).isEqualTo(pause);
      pause = ActionTransitions.started(Optional.of(pause), refusal, test + 5000);
    }
    long test = pause.getUntilMillis();
    assertThat(ActionTransitions.passedTest(pause, test).getEndedBy()).contains("accepted");
    assertThat(ActionTransitions.next(pause, test + Duration.ofMinutes(10).toMillis()).getEndedBy())
        .isNotEmpty();
  }

  @Test
  void i13_receivers_that_do_not_fit_into_the_heap_replace_the_oldest() {
    RefusalWindows windows = new RefusalWindows(256 << 20);
    RefusalCount one = count(2, 1, 1, 0);
    assertThat(windows.add(1, one, 0)).isEmpty();
    for (int i = 0; i < 6_000; i++) {
      assertThat(windows.add(1, one.toBuilder().setSite(i + ".example").build(), 0)).isEmpty();
    }
    assertThat(windows.add(1, one, SECOND)).isEmpty();
    assertThat(windows.add(1, one.toBuilder().setSite("5999.example").build(), 0)).isPresent();
  }

  @Test
  void a_receiver_is_unreachable_from_the_first_failure_after_its_last_answer() {
    AutomationRule rule =
        new AutomationRule(
            Outage.UNREACHABLE,
            1,
            Duration.ofMinutes(1),
            Action.CHANGE_ZONE,
            Optional.of(Duration.ofHours(1)),
            Optional.of("relay"));
    RefusalCount failure =
        count(1, 1, 0, 0).toBuilder().setRule(AutomaticActionState.stored(rule)).build();
    RefusalReporter reporter = new RefusalReporter();
    reporter.add(failure);
    reporter.add(failure.toBuilder().clearRefusals().setReached(true).build());
    reporter.add(failure);
    List<RefusalCount> reported = new ArrayList<>();
    reporter.flush(1, report -> reported.addAll(report.getCountsList()));
    assertThat(reported).containsExactly(failure.toBuilder().setReached(true).build());

    OutageTimers timers = new OutageTimers();
    timers.onUnreachable(failure, 0);
    timers.remove(reported.getFirst());
    timers.onUnreachable(failure, 30 * SECOND);
    timers.onUnreachable(failure, 80 * SECOND);
    assertThat(timers.due(89 * SECOND)).isEmpty();
    assertThat(timers.due(90 * SECOND)).containsExactly(failure);
  }

  @Test
  void the_rate_is_not_reduced_while_nearly_all_mail_is_accepted() {
    RefusalWindows windows = new RefusalWindows(256 << 20);
    assertThat(windows.add(1, count(10, 99, 1000, 901), 0)).isEmpty();
    assertThat(windows.add(1, count(10, 1, 1000, 900), SECOND)).isPresent();
  }

  @Test
  void a_reduced_rate_is_halved_by_further_refusals_and_then_recovers() {
    StoredAction first = ActionTransitions.started(Optional.empty(), count(1, 1, 400, 120), 1000);
    assertThat(first.getRatePerMinute()).isEqualTo(200);
    assertThat(first.getUntilMillis()).isEqualTo(Duration.ofSeconds(130).toMillis());
    // Another leader has counted the same refusals.
    assertThat(ActionTransitions.started(Optional.of(first), count(1, 1, 400, 120), 1500))
        .isEqualTo(first);
    StoredAction action =
        ActionTransitions.started(Optional.of(first), count(1, 1, 120, 60), 100_000);
    assertThat(action.getRatePerMinute()).isEqualTo(100);
    assertThat(action.getSinceMillis()).isEqualTo(1000);
    assertThat(ActionTransitions.next(action, action.getUntilMillis() - 1)).isEqualTo(action);
    int steps = 0;
    while (action.getEndedBy().isEmpty()) {
      int before = action.getRatePerMinute();
      action = ActionTransitions.next(action, action.getUntilMillis());
      steps++;
      assertThat(action.getRatePerMinute()).isBetween(before, 400);
    }
    // From 100 to 400, with four steps for each doubling.
    assertThat(steps).isEqualTo(8);
  }

  @Test
  void i10_actions_apply_to_all_nodes_and_survive_the_leader() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 1)) {
      cluster.startAll();
      for (String node : cluster.running()) {
        for (int i = 0; i < 4; i++) {
          cluster
              .queue(node)
              .actions()
              .onRefusal(
                  rule(Action.SLOW_DOWN, 10),
                  "default",
                  "mx.example.net",
                  "192.0.2.10",
                  "451 4.7.0 Too fast",
                  Optional.of(node + i + "@example.net"),
                  Optional.empty(),
                  Optional.empty(),
                  new AutomaticActions.Traffic(30, 20));
        }
      }
      for (String node : cluster.running()) {
        TestTimeout.await(
            "the action on " + node, () -> !cluster.queue(node).actions().active().isEmpty());
      }
      String leader = cluster.leader("control");
      List<ReceiverAction> actions = cluster.queue(leader).actions().active();
      assertThat(actions).singleElement().extracting(ReceiverAction::zone).isEqualTo("default");
      cluster.stop(leader);
      Queue other = cluster.queue(cluster.running().getFirst());
      assertThat(other.actions().active()).isEqualTo(actions);
      assertThat(other.actions().end(action -> true, "ended by ann: settled")).isEqualTo(actions);
      assertThat(other.actions().active()).isEmpty();
      // The new leader reports the end to the event stream, and then forgets the action.
      TestTimeout.await(
          "the entry is deleted",
          () -> other.entries().list(AutomaticActionState.NAMESPACE, "", "", 1).isEmpty());
    }
  }
}
