package io.mailraft.queue.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.queue.health.TransferredWork;
import io.mailraft.queue.replica.LeadershipPlacement.Rank;
import io.mailraft.queue.replica.LeadershipPlacement.Transfer;
import java.util.List;
import java.util.Map;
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

  private static List<Transfer> leaving(Rank own, Rank second, Rank third) {
    return LeadershipPlacement.leaving(
        "n1", own, leaders("n1"), Map.of("n2", second, "n3", third), ALL);
  }

  @Test
  void i14_a_group_leaves_a_node_for_the_best_rank() {
    assertThat(leaving(Rank.UNFIT, Rank.SICK, Rank.HEALTHY))
        .containsExactly(new Transfer(0, List.of("n3")));
    assertThat(leaving(Rank.DRAINING, Rank.SICK, Rank.UNFIT))
        .containsExactly(new Transfer(0, List.of("n2")));
    assertThat(leaving(Rank.UNFIT, Rank.UNFIT, Rank.DRAINING))
        .containsExactly(new Transfer(0, List.of("n3")));
  }

  @Test
  void i14_with_a_cut_link_the_node_that_reaches_all_leads_even_if_it_drains() {
    Rank cut = Rank.of(TransferredWork.ALL_LEADERSHIP, false);
    assertThat(leaving(cut, cut, Rank.DRAINING)).containsExactly(new Transfer(0, List.of("n3")));
    assertThat(leaving(Rank.DRAINING, cut, cut)).isEmpty();
  }

  @Test
  void i14_a_group_stays_if_no_node_has_a_better_rank() {
    for (Rank rank : Rank.values()) {
      assertThat(leaving(rank, rank, Rank.UNFIT)).isEmpty();
    }
  }
}
