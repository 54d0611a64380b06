package io.mailraft.replication.raft.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.value.HostPort;
import io.mailraft.replication.raft.member.Member.State;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Nodes of each shard after changes of the members. */
class ReplicaPlacementTest {
  private static MemberList first(int nodes, int replicas, String... shards) {
    Map<String, HostPort> peers = new TreeMap<>();
    for (int node = 1; node <= nodes; node++) {
      peers.put("n" + node, new HostPort("127.0.0.1", 7100 + node));
    }
    return MemberList.of(peers).first(replicas, List.of(shards));
  }

  private static MemberList with(
      MemberList list, String node, State state, String replaces, String... shards) {
    Member member =
        new Member(node, new HostPort("127.0.0.1", 7000), 0, "", state, 0, replaces, Set.of());
    return list.with(member).placed(list, List.of(shards), Set.of());
  }

  private static String text(MemberList list, String shard) {
    ReplicaPlacement.Nodes nodes = list.placement().nodes(shard).orElseThrow();
    return String.join(" ", nodes.complete()) + " | " + String.join(" ", nodes.copying());
  }

  @Test
  void all_nodes_have_all_shards_if_there_are_at_most_as_many_as_replicas() {
    MemberList list = first(4, 5, "shard-0");
    assertThat(list.placement().shards()).isEmpty();
    assertThat(list.replicas("shard-0")).containsExactly("n1", "n2", "n3", "n4");
    list = with(list, "n5", State.JOINING, "", "shard-0");
    assertThat(list.placement().shards()).isEmpty();
    assertThat(list.replicas("shard-0")).contains("n5");
    assertThat(list.firstMembers("shard-0")).hasSize(4);

    // A new node that replaces another one makes no difference.
    list =
        with(with(list, "n5", State.ACTIVE, "", "shard-0"), "n6", State.JOINING, "n2", "shard-0");
    assertThat(list.placement().shards()).isEmpty();

    list = with(list, "n7", State.JOINING, "", "shard-0");
    assertThat(text(list, "shard-0")).isEqualTo("n1 n2 n3 n4 n5 | n6");
    assertThat(list.hasReplica("n7", "shard-0")).isFalse();
    assertThat(list.hasReplica("n7", "control")).isTrue();
  }

  @Test
  void the_shards_of_a_new_cluster_are_spread_over_its_nodes() {
    MemberList list = first(4, 3, "shard-0", "shard-1", "shard-2", "shard-3");
    assertThat(text(list, "shard-0")).isEqualTo("n1 n2 n3 | ");
    assertThat(text(list, "shard-1")).isEqualTo("n1 n2 n4 | ");
    assertThat(text(list, "shard-2")).isEqualTo("n1 n3 n4 | ");
    assertThat(text(list, "shard-3")).isEqualTo("n2 n3 n4 | ");
    assertThat(MemberList.of(list.stored())).isEqualTo(list);
  }

  @Test
  void a_node_keeps_its_replicas_until_it_leaves() {
    MemberList list = first(4, 3, "shard-0", "shard-1");
    list = with(list, "n5", State.JOINING, "", "shard-0", "shard-1");
    assertThat(text(list, "shard-0")).isEqualTo("n1 n2 n3 | ");
    list = with(list, "n5", State.ACTIVE, "", "shard-0", "shard-1");

    // The node with the fewest replicas copies the first shard, then each of the others has one.
    list = with(list, "n1", State.REMOVING, "", "shard-0", "shard-1");
    assertThat(text(list, "shard-0")).isEqualTo("n1 n2 n3 | n5");
    assertThat(text(list, "shard-1")).isEqualTo("n1 n2 n4 | n3");
    assertThat(list.replicas("shard-0")).containsExactly("n2", "n3", "n5");
    list = list.withCopied("shard-0", "n5").withCopied("shard-1", "n3");
    assertThat(list.placement().isChanging()).isFalse();
    list = with(list, "n1", State.REMOVED, "", "shard-0", "shard-1");
    assertThat(text(list, "shard-0")).isEqualTo("n2 n3 n5 | ");
    assertThat(text(list, "shard-1")).isEqualTo("n2 n3 n4 | ");
    assertThat(list.continuedBy("n5", 1).hasReplica("n5", "shard-1")).isTrue();
  }

  @Test
  void new_shards_and_more_replicas_go_to_the_nodes_with_the_fewest() {
    MemberList list = first(5, 3, "shard-0");
    list =
        list.withShards(2, new MemberList.Addition(1, 1))
            .placed(list, List.of("shard-0", "shard-1"), Set.of());
    assertThat(text(list, "shard-0")).isEqualTo("n1 n2 n3 | ");
    assertThat(text(list, "shard-1")).isEqualTo("n1 n4 n5 | ");
    list = list.withReplicas(4).placed(list, List.of("shard-0", "shard-1"), Set.of());
    assertThat(text(list, "shard-0")).isEqualTo("n1 n2 n3 | n4");
    assertThat(text(list, "shard-1")).isEqualTo("n1 n4 n5 | n2");
  }
}
