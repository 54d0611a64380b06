package io.mailraft.replication.raft.host;

import com.google.common.util.concurrent.Uninterruptibles;
import io.mailraft.replication.raft.group.GroupReplica;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.ServerImplUtils;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfer of the leadership of groups to other nodes: best effort, with one timeout for all
 * groups. The leader rejects new entries until the transfer succeeds or fails.
 */
final class LeadershipTransfer {
  private static final Logger LOG = LoggerFactory.getLogger(LeadershipTransfer.class);

  private static final long RESPONSE_MILLIS_MAX = 1_000;

  /** A request for an election can wait behind entries that never arrive. */
  private static final Duration STEP_DOWN_DELAY = Duration.ofMillis(500);

  /** Election timeouts in which the other nodes can elect a leader, also after a split vote. */
  static final int CANDIDACY_DELAY_TIMEOUTS = 10;

  private final RaftServer from;
  private final long deadlineNanos;
  private final ClientId client = ClientId.randomId();
  private final AtomicLong calls = new AtomicLong();

  LeadershipTransfer(RaftServer from, Duration timeout) {
    this.from = from;
    this.deadlineNanos = System.nanoTime() + timeout.toNanos();
  }

  /**
   * Transfers one group, if this node is its leader. Tries the other nodes in the order of their
   * last response, the most recent first.
   *
   * @param avoided nodes that are tried after all others
   */
  void transferGroup(GroupReplica replica, RaftServer.Division division, Set<String> avoided) {
    for (String follower :
        followers(division).stream()
            .sorted(
                Comparator.<ServerRpcProto, Boolean>comparing(
                        each -> avoided.contains(each.getId().getId().toStringUtf8()))
                    .thenComparingLong(ServerRpcProto::getLastRpcElapsedTimeMs))
            .map(each -> each.getId().getId().toStringUtf8())
            .toList()) {
      if (transferGroup(replica, division, follower)) {
        return;
      }
    }
  }

  private static List<ServerRpcProto> followers(RaftServer.Division division) {
    return division.getInfo().getRoleInfoProto().getLeaderInfo().getFollowerInfoList();
  }

  /**
   * Returns whether a follower has responded in the last second, and has committed the log up to an
   * index. A transfer to any other node could block the group until the timeout.
   */
  static boolean isReady(RaftServer.Division division, String node, long index) {
    return followers(division).stream()
            .anyMatch(follower ->
                follower.getId().getId().toStringUtf8().equals(node)
                    && follower.getLastRpcElapsedTimeMs() < RESPONSE_MILLIS_MAX)
        && division.getCommitInfos().stream()
            .anyMatch(info ->
                info.getServer().getId().toStringUtf8().equals(node)
                    && info.getCommitIndex() >= index);
  }

  /**
   * Transfers one group to a node.
   *
   * @return whether nothing is left to do: the node took over, this node does not lead the group,
   *     or the time is over
   */
  boolean transferGroup(GroupReplica replica, RaftServer.Division division, String node) {
    long leftMillis = (deadlineNanos - System.nanoTime()) / 1_000_000;
    if (leftMillis <= 0 || !division.getInfo().isLeader()) {
      return true;
    }
    try {
      RaftClientReply reply =
          from.transferLeadership(
              new TransferLeadershipRequest(
                  client,
                  from.getId(),
                  replica.id(),
                  calls.incrementAndGet(),
                  RaftPeerId.valueOf(node),
                  leftMillis));
      if (reply.isSuccess()) {
        LOG.info("leadership transferred node={} group={}", node, replica.name());
        return true;
      }
      if (!division.getInfo().isLeader()) {
        // A node whose disk is slow or hangs learns late who its successor is.
        LOG.info("leadership given up group={}", replica.name());
        return true;
      }
      logFailure(replica, reply.getException());
    } catch (IOException e) {
      logFailure(replica, e);
    }
    return false;
  }

  /**
   * Makes a follower start an election at once. Raft allows an election at any time; a follower
   * that lacks entries loses it, and the others then elect a leader. This node would win with its
   * longer log, so it delays its own candidacy. Uses neither the disk nor the locks of Ratis.
   *
   * @return whether the follower has started an election
   */
  static boolean requestElection(GroupReplica replica, RaftServer.Division division, String node) {
    ServerImplUtils.delayCandidacy(
        division,
        Duration.ofMillis(division.properties().minRpcTimeoutMs())
            .multipliedBy(CANDIDACY_DELAY_TIMEOUTS));
    // The follower accepts the request if it has any entry of this term, and knows no later term.
    StartLeaderElectionRequestProto request =
        StartLeaderElectionRequestProto.newBuilder()
            .setServerRequest(
                RaftRpcRequestProto.newBuilder()
                    .setRequestorId(division.getId().toByteString())
                    .setReplyId(RaftPeerId.valueOf(node).toByteString())
                    .setRaftGroupId(
                        RaftGroupIdProto.newBuilder().setId(replica.id().toByteString())))
            .setLeaderLastEntry(TermIndexProto.newBuilder().setTerm(replica.term()))
            .build();
    try {
      // Checked after the term was read, so that the request cannot depose a later leader.
      if (division.getInfo().isLeader()
          && division
              .getRaftServer()
              .getServerRpc()
              .startLeaderElection(request)
              .getServerReply()
              .getSuccess()) {
        LOG.info("election requested node={} group={}", node, replica.name());
        return true;
      }
    } catch (IOException | StatusRuntimeException e) {
      logFailure(replica, e);
    }
    return false;
  }

  /**
   * Gives up a group that commits nothing, so that no follower can catch up for a transfer. If no
   * follower starts an election at once on request, this node steps down.
   */
  static void giveUp(GroupReplica replica, RaftServer.Division division, List<String> successors) {
    long term = replica.term();
    // The requests have their own thread, because either of the two ways can hang.
    Thread.ofPlatform()
        .daemon()
        .name("leadership")
        .start(() -> {
          for (String node : successors) {
            if (requestElection(replica, division, node) || replica.term() != term) {
              return;
            }
          }
        });
    Uninterruptibles.sleepUninterruptibly(STEP_DOWN_DELAY);
    if (replica.term() != term) {
      return;
    }
    try {
      var _ =
          division
              .getRaftServer()
              .transferLeadership(
                  new TransferLeadershipRequest(
                      ClientId.randomId(),
                      division.getId(),
                      replica.id(),
                      0,
                      null,
                      RESPONSE_MILLIS_MAX));
    } catch (IOException e) {
      logFailure(replica, e);
    }
  }

  /**
   * Logs one line without a stack trace, because the other nodes then elect a leader themselves.
   */
  private static void logFailure(GroupReplica replica, @Nullable Exception reason) {
    LOG.info(
        "leadership transfer failed group={} reason=\"{}\"",
        replica.name(),
        reason == null ? "unknown" : reason.getMessage());
  }
}
