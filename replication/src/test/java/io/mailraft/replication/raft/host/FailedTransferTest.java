package io.mailraft.replication.raft.host;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.replication.raft.group.GroupReplica;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.server.RaftServer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A transfer of the leadership that fails before Ratis has set its timeout. */
@InTier(Tier.CLUSTER)
class FailedTransferTest {
  @Test
  void i14_the_leader_commits_after_a_transfer_that_fails_at_once(@TempDir Path directory)
      throws Exception {
    try (ScheduledCluster cluster = new ScheduledCluster(directory, 3, Duration.ofSeconds(2))) {
      cluster.found();
      cluster.makeLeader(cluster.node(1));
      cluster.verify();
      GroupReplica leader = (GroupReplica) cluster.group(cluster.node(1)).orElseThrow();

      assertThat(failTransfer(leader.division().orElseThrow()).getException())
          .hasMessageContaining("Failed to transfer leadership to unknown");

      cluster.commit();
      cluster.makeLeader(cluster.node(2));
      cluster.verify();
    }
  }

  /**
   * A transfer to a dead node fails at once only if one thread of Ratis overtakes another. One to
   * an unknown node always does, but the public method rejects it earlier.
   */
  private static RaftClientReply failTransfer(RaftServer.Division leader)
      throws ReflectiveOperationException {
    Field transfer = leader.getClass().getDeclaredField("transferLeadership");
    transfer.setAccessible(true);
    Object state = ((Optional<?>) call(call(leader, "getRole"), "getLeaderState")).orElseThrow();
    TransferLeadershipRequest request =
        new TransferLeadershipRequest(
            ClientId.randomId(),
            leader.getId(),
            leader.getMemberId().getGroupId(),
            1,
            RaftPeerId.valueOf("unknown"),
            1_000);
    return (RaftClientReply)
        ((CompletableFuture<?>) call(transfer.get(leader), "start", state, request)).join();
  }

  private static Object call(Object target, String name, Object... arguments)
      throws ReflectiveOperationException {
    Class<?>[] types = Stream.of(arguments).map(Object::getClass).toArray(Class<?>[]::new);
    Method method = target.getClass().getDeclaredMethod(name, types);
    method.setAccessible(true);
    return method.invoke(target, arguments);
  }
}
