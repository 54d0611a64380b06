package io.mailraft.torture.check;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.mailraft.torture.plan.FaultKind;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class DisruptionLogTest {
  private static final List<String> NODES = List.of("n1", "n2");
  private final DisruptionLog disruptions = new DisruptionLog();
  private final long now = System.nanoTime();

  private long at(int seconds) {
    return now + Duration.ofSeconds(seconds).toNanos();
  }

  @Test
  void i6_a_disruption_covers_earlier_outcomes_and_fewer_if_the_process_ended() {
    disruptions.begin(Set.of("n1"), false, false);
    disruptions.begin(Set.of("n2"), false, true);
    assertThat(disruptions.covers("n1", at(-4))).isTrue();
    assertThat(disruptions.covers("n1", at(-6))).isFalse();
    assertThat(disruptions.covers("n2", at(-1))).isTrue();
    assertThat(disruptions.covers("n2", at(-3))).isFalse();
  }

  @Test
  void a_disruption_of_the_shards_covers_all_nodes_and_one_without_nodes_covers_none() {
    disruptions.begin(Set.of(), false, false);
    assertThat(disruptions.covers("n1", now)).isFalse();
    disruptions.begin(Set.of("n2"), true, false);
    assertThat(disruptions.covers("n1", now)).isTrue();
  }

  @Test
  void the_covered_fraction_is_the_average_of_all_nodes_and_counts_overlaps_once() {
    // Including the time before and after each disruption: 5 to 20 for n1, and 15 to 29 for both
    // nodes.
    disruptions.addBounded(Set.of("n1"), false, at(10), at(16));
    disruptions.addBounded(Set.of(), true, at(20), at(25));
    assertThat(disruptions.coveredFraction(NODES, now, at(40)))
        .isEqualTo((24 + 14) / 80.0, within(1e-9));
    assertThat(disruptions.coveredFraction(NODES, at(30), at(40))).isZero();
    disruptions.begin(Set.of("n1", "n2"), false, false);
    assertThat(disruptions.coveredFraction(NODES, at(0), at(40))).isEqualTo(1);
  }

  @Test
  void dropped_packets_explain_late_attempts_of_their_node_for_a_limited_time() {
    disruptions.addRetransmissions("n1", at(0));
    assertThat(disruptions.explainsLateAttempt("n1", at(50))).isTrue();
    assertThat(disruptions.explainsLateAttempt("n2", at(50))).isFalse();
    assertThat(disruptions.explainsLateAttempt("n1", at(130))).isFalse();
  }

  @Test
  void delays_clock_jumps_and_planned_changes_explain_no_duplicates() {
    for (FaultKind fault : FaultKind.values()) {
      boolean harmless =
          Set.of(
                  FaultKind.SINK_BUSY,
                  FaultKind.SINK_SLOW,
                  FaultKind.DISK_SLOW,
                  FaultKind.DELAY,
                  FaultKind.CLOCK,
                  FaultKind.WRONG_CLOCK,
                  FaultKind.DNS_DROPPED,
                  FaultKind.ALL_DISKS_SLOW,
                  FaultKind.FAR_APART,
                  FaultKind.QUIET_TIME,
                  FaultKind.ADD_SHARD,
                  FaultKind.CHANGE_DOCUMENT,
                  FaultKind.RESTORE,
                  FaultKind.RECOVER,
                  FaultKind.JOIN,
                  FaultKind.REMOVE,
                  FaultKind.REINSTALL,
                  FaultKind.DRAIN)
              .contains(fault);
      assertThat(fault.canCauseDuplicates()).as(fault.label()).isNotEqualTo(harmless);
    }
  }
}
