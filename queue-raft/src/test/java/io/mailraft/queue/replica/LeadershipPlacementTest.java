package io.mailraft.queue.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.queue.replica.LeadershipPlacement.Transfer;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LeadershipPlacementTest {
  private static final LeadershipPlacement.Replicas ALL = (node, group) -> true;

  /** Returns the leaders of the control group and the shards; "-" stands for an unknown leader. */
  private static List<Optional<String>> leaders(String... names) {
    return Stream.of(names)
        .map(name -> Optional.of(name).filter(known -> !known.equals("-")))
        .toList();
  }

  @Test
  void a_node_that_leaves_gives_each_group_to_the_node_with_the_fewest_shards() {
    assertThat(
            LeadershipPlacement.all(
                "n1", leaders("n1", "n1", "n2", "n1"), List.of("n2", "n3"), ALL))
        .containsExactly(
            new Transfer(0, List.of("n3", "n2")),
            new Transfer(1, List.of("n3", "n2")),
            new Transfer(3, List.of("n2", "n3")));
    assertThat(LeadershipPlacement.all("n1", leaders("n1", "n1"), List.of(), ALL)).isEmpty();
  }

  @Test
  void a_shard_moves_if_another_node_leads_at_least_two_fewer() {
    assertThat(
            LeadershipPlacement.balancing(
                "n1", leaders("n1", "n1", "n1"), List.of("n2", "n3"), ALL))
        .contains(new Transfer(2, List.of("n2")));
    assertThat(LeadershipPlacement.balancing("n1", leaders("n1", "n1"), List.of("n2", "n3"), ALL))
        .isEmpty();
    assertThat(
            LeadershipPlacement.balancing("n1", leaders("n1", "n1", "n1", "-"), List.of("n2"), ALL))
        .isEmpty();
    assertThat(
            LeadershipPlacement.balancing(
                "n1", leaders("n2", "n1", "n1", "n2"), List.of("n2"), ALL))
        .isEmpty();
  }

  @Test
  void a_shard_moves_only_to_a_node_with_a_replica() {
    LeadershipPlacement.Replicas some = (node, group) -> group != 3 || node.equals("n2");
    List<Optional<String>> leaders = leaders("n1", "n1", "n2", "n1");
    assertThat(LeadershipPlacement.all("n1", leaders, List.of("n2", "n3"), some))
        .contains(new Transfer(3, List.of("n2")));
    assertThat(LeadershipPlacement.balancing("n1", leaders, List.of("n2", "n3"), some))
        .contains(new Transfer(1, List.of("n3")));
  }

  @Test
  void a_disk_is_slow_if_the_other_nodes_commit_entries_a_second_earlier_several_times() {
    LogDelay delay = new LogDelay();
    for (int i = 0; i < 20; i++) {
      // Entries of the last interval need not be on disk.
      assertThat(delay.sample(true, 10L * i, 10L * i - 10)).isFalse();
    }
    for (int i = 20; i < 20 + LogDelay.LATE_MAX - 1; i++) {
      assertThat(delay.sample(true, 10L * i, 150)).isFalse();
    }
    assertThat(delay.sample(true, 300, 150)).isTrue();
    assertThat(delay.sample(false, 300, 150)).isFalse();
  }
}
