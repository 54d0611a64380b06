package io.mailraft.replication.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.config.value.HostPort;
import io.mailraft.demo.FreePorts;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.replication.raft.RaftGroupHandle;
import io.mailraft.replication.raft.TestCluster;
import io.mailraft.replication.raft.group.GroupReplica;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorageImpl;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Patches of Ratis, on a node whose peers are down. The test sends the requests. */
@InTier(Tier.CLUSTER)
class CraftedAppendsTest {
  private static final String LOG_WRITER_STARTS = "SegmentedRaftLogWorker.runWorker";

  /** A unique name, because the injected code runs for all nodes of this process. */
  private static final String FOLLOWER = "crafted";

  private static final String LEADER = "leader";

  private final CompletableFuture<Boolean> disk = new CompletableFuture<>();
  private TestCluster cluster;
  private RaftServer.Division replica;
  private RaftServer server;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    CodeInjectionForTesting.put(
        LOG_WRITER_STARTS, (local, _, _) -> !String.valueOf(local).equals(FOLLOWER) || disk.join());
    Map<String, HostPort> peers = new LinkedHashMap<>();
    List<Integer> ports = FreePorts.free(3);
    for (String node : List.of(FOLLOWER, LEADER, "third")) {
      peers.put(node, new HostPort("127.0.0.1", ports.get(peers.size())));
    }
    cluster =
        new TestCluster(
                directory,
                "test-" + directory.getFileName(),
                peers,
                1L << 40,
                _ -> Optional.empty())
            .asMembers();
    open();
  }

  private void open() throws IOException {
    cluster.start(FOLLOWER);
    replica = ((GroupReplica) cluster.group(FOLLOWER)).division().orElseThrow();
    server = replica.getRaftServer();
  }

  @AfterEach
  void stop() {
    disk.complete(true);
    CodeInjectionForTesting.remove(LOG_WRITER_STARTS);
    cluster.close();
  }

  /** Returns the request with the first entry of the log, which names the members. */
  private AppendEntriesRequestProto firstEntry(long term, List<String> members) {
    RaftConfigurationProto.Builder configuration = RaftConfigurationProto.newBuilder();
    for (String node : members) {
      configuration.addPeers(
          RaftPeer.newBuilder()
              .setId(node)
              .setAddress(String.valueOf(cluster.peers().get(node)))
              .build()
              .getRaftPeerProto());
    }
    return AppendEntriesRequestProto.newBuilder()
        .setServerRequest(
            RaftRpcRequestProto.newBuilder()
                .setRequestorId(ByteString.copyFromUtf8(LEADER))
                .setReplyId(ByteString.copyFromUtf8(FOLLOWER))
                .setRaftGroupId(
                    RaftGroupIdProto.newBuilder()
                        .setId(replica.getMemberId().getGroupId().toByteString())))
        .setLeaderTerm(term)
        .setLeaderCommit(-1)
        .addEntries(
            LogEntryProto.newBuilder()
                .setTerm(term)
                .setIndex(0)
                .setConfigurationEntry(configuration))
        .build();
  }

  @Test
  void i1_an_entry_that_is_only_in_memory_is_not_acknowledged() throws IOException {
    AppendEntriesRequestProto request = firstEntry(1, List.of(FOLLOWER, LEADER, "third"));
    var first = server.appendEntriesAsync(request);

    var repeated = server.appendEntriesAsync(request);

    assertThatThrownBy(() -> repeated.get(500, TimeUnit.MILLISECONDS))
        .isInstanceOf(TimeoutException.class);
    disk.complete(true);
    assertThat(first.join().getResult()).isEqualTo(AppendResult.SUCCESS);
    assertThat(repeated.join().getResult()).isEqualTo(AppendResult.SUCCESS);
  }

  @Test
  void i1_no_entry_is_acknowledged_in_a_term_that_could_not_be_stored(@TempDir Path empty)
      throws IOException {
    disk.complete(true);
    // Without a handler of the failure, the replica keeps running, as it does until it is closed.
    ((RaftStorageImpl) replica.getRaftStorage())
        .setMetadataFile(VoteFile.open(empty.resolve("group/missing/raft-meta"), _ -> {}));
    AppendEntriesRequestProto request = firstEntry(1, List.of(FOLLOWER, LEADER, "third"));
    assertThatThrownBy(() -> server.appendEntries(request)).hasMessageContaining("cannot write");

    assertThatThrownBy(() -> server.appendEntries(request))
        .hasMessageContaining("an earlier write of the vote failed");
  }

  @Test
  void i14_a_member_that_this_node_does_not_know_yet_gets_its_vote() throws IOException {
    disk.complete(true);
    AppendEntriesRequestProto append = firstEntry(1, List.of(FOLLOWER, LEADER));
    var _ = server.appendEntries(append);

    assertThat(votesForThird(append, 0)).as("with the same log, it is no member").isFalse();
    assertThat(votesForThird(append, 1)).isTrue();
  }

  @Test
  void i14_a_node_votes_before_its_log_names_it_as_a_member() throws IOException {
    disk.complete(true);
    AppendEntriesRequestProto append = firstEntry(1, List.of(LEADER, "third"));
    var _ = server.appendEntries(append);
    cluster.stop(FOLLOWER);
    open();

    assertThat(votesForThird(append, 1)).isTrue();
  }

  @Test
  void i14_a_log_that_is_longer_than_an_installed_snapshot_continues() throws IOException {
    disk.complete(true);
    AppendEntriesRequestProto first = firstEntry(1, List.of(FOLLOWER, LEADER, "third"));
    AppendEntriesRequestProto second =
        first.toBuilder()
            .setPreviousLog(TermIndexProto.newBuilder().setTerm(1).setIndex(0))
            .setEntries(0, first.getEntries(0).toBuilder().setIndex(1))
            .build();
    var _ = server.appendEntries(first);
    var _ = server.appendEntries(second);

    var _ = replica.getRaftLog().onSnapshotInstalled(0).join();

    assertThat(server.appendEntries(second).getMatchIndex()).isOne();
  }

  private boolean votesForThird(AppendEntriesRequestProto known, long lastIndex)
      throws IOException {
    return server
        .requestVote(
            RequestVoteRequestProto.newBuilder()
                .setServerRequest(
                    known.getServerRequest().toBuilder()
                        .setRequestorId(ByteString.copyFromUtf8("third")))
                .setCandidateTerm(2)
                .setCandidateLastEntry(TermIndexProto.newBuilder().setTerm(1).setIndex(lastIndex))
                .build())
        .getServerReply()
        .getSuccess();
  }

  @Test
  void i14_a_removal_ends_if_only_the_leaving_node_has_its_entry() throws IOException {
    disk.complete(true);
    AppendEntriesRequestProto.Builder joint = firstEntry(1, List.of(LEADER)).toBuilder();
    joint
        .getEntriesBuilder(0)
        .getConfigurationEntryBuilder()
        .addAllOldPeers(
            firstEntry(1, List.of(FOLLOWER, LEADER))
                .getEntries(0)
                .getConfigurationEntry()
                .getPeersList());
    var _ = server.appendEntries(joint.build());

    cluster.start(LEADER);

    RaftGroupHandle remaining = cluster.group(LEADER);
    TestCluster.await(
        "removal", () -> remaining.leading() && remaining.members().orElseThrow().committed());
    assertThat(remaining.members().orElseThrow().nodes()).containsExactly(LEADER);
  }

  @Test
  void i1_a_snapshot_chunk_of_a_deposed_leader_does_not_change_the_members() throws IOException {
    disk.complete(true);
    var _ = server.appendEntries(firstEntry(2, List.of(FOLLOWER, LEADER, "third")));
    AppendEntriesRequestProto old = firstEntry(1, List.of(FOLLOWER, LEADER));

    var _ =
        server.installSnapshot(
            InstallSnapshotRequestProto.newBuilder()
                .setServerRequest(old.getServerRequest())
                .setLeaderTerm(1)
                .setSnapshotChunk(
                    InstallSnapshotRequestProto.SnapshotChunkProto.getDefaultInstance())
                .setLastRaftConfigurationLogEntryProto(old.getEntries(0))
                .build());

    assertThat(cluster.group(FOLLOWER).members().orElseThrow().nodes()).hasSize(3);
  }

  @Test
  void i1_the_members_of_a_request_that_replaces_entries_are_used() throws IOException {
    disk.complete(true);
    var _ = server.appendEntriesAsync(firstEntry(1, List.of(FOLLOWER, LEADER, "third"))).join();

    var _ = server.appendEntriesAsync(firstEntry(2, List.of(FOLLOWER, LEADER))).join();

    assertThat(cluster.group(FOLLOWER).members().orElseThrow().nodes())
        .containsExactlyInAnyOrder(FOLLOWER, LEADER);
  }
}
