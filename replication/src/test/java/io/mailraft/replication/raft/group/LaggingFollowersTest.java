package io.mailraft.replication.raft.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.FollowerInfoProto;
import org.apache.ratis.proto.RaftProtos.LeaderInfoProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

/** Tests of the followers for which a leader postpones its next snapshot. */
class LaggingFollowersTest {
  private static final long KEPT = 1_000;

  private final List<CommitInfoProto> commits = List.of(commit("n2", 1_040), commit("n3", 700));

  @Test
  void responding_follower_that_needs_deleted_entries_is_lagging() {
    assertThat(LaggingFollowers.exist(leader(rpc("n2", 5), rpc("n3", 5)), commits, KEPT)).isTrue();
    assertThat(LaggingFollowers.exist(leader(rpc("n4", 5)), commits, KEPT))
        .as("follower without a known commit index")
        .isTrue();
  }

  @Test
  void follower_that_has_all_deleted_entries_or_is_down_is_not_lagging() {
    assertThat(LaggingFollowers.exist(leader(rpc("n2", 5)), commits, KEPT)).isFalse();
    assertThat(LaggingFollowers.exist(leader(rpc("n3", 5)), commits, 701)).isFalse();
    assertThat(
            LaggingFollowers.exist(
                leader(rpc("n3", LaggingFollowers.AWAY.toMillis())), commits, KEPT))
        .isFalse();
  }

  @Test
  void a_follower_has_no_lagging_followers() {
    RoleInfoProto follower =
        RoleInfoProto.newBuilder().setFollowerInfo(FollowerInfoProto.getDefaultInstance()).build();
    assertThat(LaggingFollowers.exist(follower, commits, KEPT)).isFalse();
  }

  private static RoleInfoProto leader(ServerRpcProto... followers) {
    return RoleInfoProto.newBuilder()
        .setLeaderInfo(LeaderInfoProto.newBuilder().addAllFollowerInfo(List.of(followers)))
        .build();
  }

  private static ServerRpcProto rpc(String node, long millis) {
    return ServerRpcProto.newBuilder().setId(peer(node)).setLastRpcElapsedTimeMs(millis).build();
  }

  private static CommitInfoProto commit(String node, long index) {
    return CommitInfoProto.newBuilder().setServer(peer(node)).setCommitIndex(index).build();
  }

  private static RaftPeerProto peer(String node) {
    return RaftPeerProto.newBuilder().setId(ByteString.copyFromUtf8(node)).build();
  }
}
