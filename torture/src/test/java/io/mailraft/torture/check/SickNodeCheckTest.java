package io.mailraft.torture.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.admin.NodeStatus;
import io.mailraft.api.admin.StatusResponse;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.Test;

/** Each fault lasts a minute, and each node gets one probe a second. */
class SickNodeCheckTest {
  private static final int SECONDS = 60;

  private SickNodeCheck check = check("n1");

  private static SickNodeCheck check(String... suspects) {
    return new SickNodeCheck(
        "fault",
        "disk-full",
        List.of("n1", "n2", "n3"),
        Set.of(suspects),
        Duration.ofSeconds(30),
        at(0));
  }

  private static long at(double seconds) {
    return (long) (seconds * 1e9);
  }

  private void probe(String node, IntPredicate accepts, boolean ready, double answerSeconds) {
    for (int second = 0; second < SECONDS; second++) {
      long answered = at(second + answerSeconds);
      check.onProbe(
          new SickNodeCheck.Probe(
              node,
              at(second),
              answered,
              accepts.test(second),
              ready,
              () -> OptionalLong.of(answered)));
    }
  }

  private void healthy(String... nodes) {
    for (String node : nodes) {
      probe(node, second -> second > 10, true, 0.1);
    }
  }

  private void report(String reporter, String sick) {
    check.onStatus(
        StatusResponse.newBuilder()
            .setNode(reporter)
            .addNodes(NodeStatus.newBuilder().setName(sick).addFaults("disk-full"))
            .build(),
        at(4));
  }

  private List<Check> failed() {
    return check.result(at(SECONDS)).findings().stream().map(CheckFailure::check).toList();
  }

  @Test
  void i14_a_repairable_fault_needs_no_report() {
    check =
        new SickNodeCheck(
            "fault",
            SickNodeCheck.REPAIRABLE,
            List.of("n1", "n2", "n3"),
            Set.of("n1"),
            Duration.ofSeconds(30),
            at(0));
    healthy("n1", "n2", "n3");
    assertThat(failed()).isEmpty();
  }

  @Test
  void i14_other_nodes_may_be_reported_only_in_the_allowed_time() {
    check.allowReportsOfOthers(Duration.ofSeconds(5));
    report("n2", "n3");
    assertThat(failed()).doesNotContain(Check.HEALTHY);
    check.allowReportsOfOthers(Duration.ofSeconds(3));
    report("n2", "n3");
    assertThat(failed()).contains(Check.HEALTHY);
  }

  @Test
  void i14_a_named_node_that_is_not_ready_may_refuse_mail() {
    probe("n1", _ -> false, false, 0.1);
    healthy("n2", "n3");
    report("n2", "n1");
    assertThat(failed()).isEmpty();
    assertThat(check.result(at(SECONDS)).measurements())
        .isEqualTo(
            "longestPause={n1=60.0s, n2=11.1s, n3=11.1s} slowestDelivery=0.0s"
                + " named={n1:disk-full=4.0s}");
  }

  @Test
  void i14_a_cluster_that_stands_still_and_reports_nothing_is_found() {
    for (String node : List.of("n1", "n2", "n3")) {
      probe(node, _ -> false, true, 15);
    }
    report("n1", "n1");
    assertThat(failed())
        .containsExactly(Check.READINESS, Check.ACCEPTING, Check.ACCEPTING, Check.NAMED);
  }

  @Test
  void i14_nodes_that_wait_for_a_slow_disk_or_refuse_every_second_message_are_found() {
    healthy("n1");
    probe("n2", _ -> true, true, 5.9);
    probe("n3", second -> second % 2 == 0, true, 0.1);
    report("n2", "n1");
    assertThat(failed()).containsExactly(Check.ACCEPTING, Check.ACCEPTING);
  }

  @Test
  void i14_mail_that_waits_longer_than_the_limit_is_found() {
    healthy("n1", "n2", "n3");
    report("n2", "n1");
    check.onProbe(new SickNodeCheck.Probe("n2", at(40), at(41), true, true, OptionalLong::empty));
    assertThat(failed()).isEmpty();
    check.onProbe(new SickNodeCheck.Probe("n2", at(20), at(21), true, true, OptionalLong::empty));
    assertThat(failed()).containsExactly(Check.LEAVING);
  }

  @Test
  void i14_a_report_with_another_cause_is_found() {
    healthy("n1", "n2", "n3");
    check.onStatus(
        StatusResponse.newBuilder()
            .setNode("n2")
            .addNodes(NodeStatus.newBuilder().setName("n1").addFaults("link-cut"))
            .build(),
        at(4));
    assertThat(failed()).containsExactly(Check.NAMED);
  }

  @Test
  void i14_only_one_end_of_a_cut_link_may_stop() {
    check = check("n1", "n2");
    probe("n1", _ -> false, false, 0.1);
    healthy("n3");
    report("n3", "n2");
    assertThat(failed()).containsExactly(Check.ACCEPTING);
    healthy("n2");
    assertThat(failed()).isEmpty();
  }

  @Test
  void i14_a_report_of_a_node_without_the_fault_is_found() {
    check = check();
    healthy("n1", "n2", "n3");
    assertThat(failed()).isEmpty();
    report("n2", "n3");
    assertThat(failed()).containsExactly(Check.HEALTHY);
  }
}
