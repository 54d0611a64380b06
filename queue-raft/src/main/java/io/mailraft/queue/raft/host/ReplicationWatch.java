package io.mailraft.queue.raft.host;

import com.google.common.collect.Comparators;
import io.mailraft.queue.raft.group.GroupReplica;
import io.mailraft.queue.raft.ratis.FollowerProgress;
import io.mailraft.queue.raft.ratis.LogAppenders;
import io.mailraft.queue.raft.ratis.PeerConnections;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repair of the groups that this node leads, whatever keeps them from advancing (I14). If a
 * follower stores no entries, its connections are replaced. If the group applies none, another node
 * gets the leadership.
 *
 * <p>Both limits double after each use, so that a slow link or a slow cluster still completes its
 * work. Not thread-safe. Takes no lock of Ratis, because a stalled thread can hold it.
 */
final class ReplicationWatch {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicationWatch.class);

  // Times are counted in reviews, so that a pause of this process does not look like a stall.
  private static final int RECONNECT_REVIEWS = 3;
  private static final int RECONNECT_REVIEWS_MAX = 96;
  private static final int GIVE_UP_REVIEWS = 7;
  private static final int GIVE_UP_REVIEWS_MAX = 112;
  private static final int FORGET_REVIEWS = 600;

  /** Work that waits, and the reviews since its last progress. */
  private static final class Stall {
    private long position;
    private int reviews;
    private int limit;
    private long lastAction;

    Stall(int limit) {
      this.limit = limit;
    }

    void update(boolean waits, long present) {
      reviews = waits && present == position ? reviews + 1 : 0;
      position = present;
    }
  }

  private record Follower(String group, String node) {}

  private final PeerConnections connections;
  private final LogAppenders appenders;
  private final Map<Follower, Stall> followers = new HashMap<>();
  private final Map<String, Stall> groups = new HashMap<>();
  private long reviews;

  ReplicationWatch(PeerConnections connections, LogAppenders appenders) {
    this.connections = connections;
    this.appenders = appenders;
  }

  /** Returns the time between two reviews. */
  static Duration interval(Duration electionTimeout) {
    return Comparators.max(electionTimeout, Duration.ofSeconds(1));
  }

  void review(List<GroupReplica> replicas) {
    reviews++;
    Set<Follower> present = new HashSet<>();
    Set<String> stalled = new TreeSet<>();
    Set<String> copying = new HashSet<>();
    for (GroupReplica replica : replicas) {
      RaftServer.Division division = replica.division().orElseThrow();
      List<FollowerProgress> progress = appenders.followers(replica.id());
      for (FollowerProgress each : progress) {
        Follower follower = new Follower(replica.name(), each.node());
        present.add(follower);
        if (each.copiesSnapshot()) {
          copying.add(each.node());
        } else if (needsConnection(follower, each, division.getRaftLog().getFlushIndex())) {
          stalled.add(each.node());
        }
      }
      reviewGroup(replica, division, progress);
    }
    followers.keySet().retainAll(present);
    // All groups share the connections, and a snapshot would start again. It has its own timeout.
    stalled.removeAll(copying);
    stalled.forEach(connections::reconnect);
  }

  private boolean needsConnection(Follower follower, FollowerProgress progress, long logEnd) {
    Stall stall = followers.computeIfAbsent(follower, _ -> new Stall(RECONNECT_REVIEWS));
    stall.update(progress.index() < logEnd, progress.index());
    if (stall.reviews == 0) {
      stall.limit = RECONNECT_REVIEWS;
    }
    if (stall.reviews < stall.limit) {
      return false;
    }
    if (stall.limit == RECONNECT_REVIEWS) {
      LOG.info(
          "follower stores no entries, connecting again group={} node={}",
          follower.group(),
          follower.node());
    }
    stall.limit += Math.min(stall.limit, RECONNECT_REVIEWS_MAX);
    return true;
  }

  private void reviewGroup(
      GroupReplica replica, RaftServer.Division division, List<FollowerProgress> progress) {
    Stall stall = groups.computeIfAbsent(replica.name(), _ -> new Stall(GIVE_UP_REVIEWS));
    long logEnd = division.getRaftLog().getFlushIndex();
    long applied = replica.applied().index();
    // The majority can depend on a follower that still catches up.
    long copied =
        logEnd > replica.committedIndex()
            ? progress.stream().mapToLong(each -> each.index() + each.snapshotChunks()).sum()
            : 0;
    stall.update(
        !progress.isEmpty() && (logEnd > applied || replica.hasOpenRecords()), applied + copied);
    if (reviews - stall.lastAction > FORGET_REVIEWS) {
      stall.limit = GIVE_UP_REVIEWS;
    }
    if (stall.reviews >= stall.limit) {
      stall.reviews = 0;
      stall.lastAction = reviews;
      stall.limit = Math.min(2 * stall.limit, GIVE_UP_REVIEWS_MAX);
      LOG.warn(
          RaftHost.STALL,
          "group has stalled, giving up its leadership group={} state=\"{}\"",
          replica.name(),
          describe(replica, progress));
      List<String> successors =
          progress.stream()
              .sorted(Comparator.comparingLong(FollowerProgress::index).reversed())
              .map(FollowerProgress::node)
              .toList();
      Thread.ofPlatform()
          .daemon()
          .name("leadership")
          .start(() -> LeadershipTransfer.giveUp(replica, division, successors));
    }
  }

  /** Returns the state of a replica, for the log. */
  static String describe(GroupReplica replica, List<FollowerProgress> followers) {
    return replica
        .division()
        .map(
            division ->
                "%s in term %d, leader %s, stored %d, committed %d, applied %d, followers %s"
                    .formatted(
                        division.getInfo().getCurrentRole(),
                        replica.term(),
                        replica.leader().orElse("unknown"),
                        division.getRaftLog().getFlushIndex(),
                        replica.committedIndex(),
                        replica.applied().index(),
                        followers.stream()
                            .map(each -> each.node() + " at " + each.index())
                            .toList()))
        .orElse("no replica on this node");
  }
}
