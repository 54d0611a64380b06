package io.mailraft.replication.raft.host;

import com.google.common.collect.Comparators;
import io.mailraft.replication.raft.group.GroupReplica;
import io.mailraft.replication.raft.ratis.FollowerProgress;
import io.mailraft.replication.raft.ratis.LogAppenders;
import io.mailraft.replication.raft.ratis.PeerConnections;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repair of the groups that this node leads, whatever keeps them from advancing (I14). If a
 * follower stores no entries, its connections are replaced. If the group applies none, another node
 * gets the leadership.
 *
 * <p>Both limits double after each use, so that a slow link or a slow cluster still completes its
 * work.
 *
 * <p>A new leader accepts no record before it has applied all older entries. If that takes long, it
 * also gives up the group. This limit does not double, because a follower catches up, too.
 *
 * <p>Not thread-safe. Takes no lock of Ratis, because a stalled thread can hold it.
 */
final class ReplicationWatch {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicationWatch.class);

  // Times are counted in reviews, so that a pause of this process does not look like a stall.
  private static final int RECONNECT_REVIEWS = 3;
  private static final int GIVE_UP_REVIEWS = 7;
  private static final int LIMIT_REVIEWS_MAX = 120;
  private static final int FORGET_REVIEWS = 60;

  /** Work that waits. */
  private static final class Stall {
    private long position;
    private int reviews;

    /** Returns the number of reviews since the last progress. */
    int update(boolean waits, long present) {
      reviews = waits && present == position ? reviews + 1 : 0;
      position = present;
      return reviews;
    }
  }

  /** Limit of a reaction, which doubles with each use until it has not been needed for a while. */
  private final class Backoff {
    private final int first;
    private int limit;
    private long lastUse;

    Backoff(int first) {
      this.first = first;
      this.limit = first;
    }

    boolean tryUse(int stalledReviews) {
      if (reviews - lastUse > FORGET_REVIEWS + 2L * limit) {
        limit = first;
      }
      if (Math.min(stalledReviews, reviews - lastUse) < limit) {
        return false;
      }
      lastUse = reviews;
      limit = Math.min(2 * limit, LIMIT_REVIEWS_MAX);
      return true;
    }
  }

  private record Follower(String group, String node) {}

  private final PeerConnections connections;
  private final LogAppenders appenders;
  private final StallHandler handler;
  private final Map<Follower, Stall> followers = new HashMap<>();
  private final Map<String, Stall> groups = new HashMap<>();
  private final Map<String, Stall> catchUpsByGroup = new HashMap<>();
  private final Map<String, Backoff> reconnectsByNode = new HashMap<>();
  private final Map<String, Backoff> electionsByGroup = new HashMap<>();
  private long reviews;

  ReplicationWatch(PeerConnections connections, LogAppenders appenders, StallHandler handler) {
    this.handler = handler;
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
    Map<String, Integer> stalled = new HashMap<>();
    Set<String> copying = new HashSet<>();
    for (GroupReplica replica : replicas) {
      RaftServer.Division division = replica.division().orElseThrow();
      List<FollowerProgress> progress = appenders.followers(replica.id());
      for (FollowerProgress each : progress) {
        Follower follower = new Follower(replica.name(), each.node());
        present.add(follower);
        if (each.copiesSnapshot()) {
          copying.add(each.node());
        }
        boolean waits =
            !each.copiesSnapshot() && each.index() < division.getRaftLog().getFlushIndex();
        Stall stall = followers.computeIfAbsent(follower, _ -> new Stall());
        stalled.merge(each.node(), stall.update(waits, each.index()), Math::max);
      }
      reviewGroup(replica, division, progress);
    }
    followers.keySet().retainAll(present);
    // All groups share the connections, and a snapshot would start again. It has its own timeout.
    stalled.keySet().removeAll(copying);
    stalled.forEach(this::reviewConnections);
  }

  private void reviewConnections(String node, int stalledReviews) {
    if (reconnectsByNode
        .computeIfAbsent(node, _ -> new Backoff(RECONNECT_REVIEWS))
        .tryUse(stalledReviews)) {
      // Only the first attempts are logged, because a node can be down for days.
      if (stalledReviews < LIMIT_REVIEWS_MAX) {
        LOG.info("follower stores no entries, connecting again node={}", node);
      }
      connections.reconnect(node);
    }
  }

  private void reviewGroup(
      GroupReplica replica, RaftServer.Division division, List<FollowerProgress> progress) {
    Stall stall = groups.computeIfAbsent(replica.name(), _ -> new Stall());
    long logEnd = division.getRaftLog().getFlushIndex();
    long applied = replica.applied().index();
    // The majority can depend on a follower that still catches up.
    long copied =
        logEnd > replica.committedIndex()
            ? progress.stream().mapToLong(each -> each.index() + each.snapshotChunks()).sum()
            : 0;
    boolean waits = !progress.isEmpty() && (logEnd > applied || replica.hasOpenRecords());
    Backoff backoff =
        electionsByGroup.computeIfAbsent(replica.name(), _ -> new Backoff(GIVE_UP_REVIEWS));
    int stalledReviews = stall.update(waits, applied + copied);
    boolean catchesUp = waits && !replica.leading() && logEnd <= replica.committedIndex();
    Stall catchUp = catchUpsByGroup.computeIfAbsent(replica.name(), _ -> new Stall());
    int catchUpReviews = catchUp.update(catchesUp, replica.term());
    if (backoff.tryUse(stalledReviews)) {
      LOG.warn(
          RaftHost.STALL,
          "group has stalled, giving up its leadership group={} state=\"{}\"",
          replica.name(),
          describe(replica, progress));
      handler.onGiveUp().run();
      giveUp(replica, division, progress);
    } else if (stalledReviews == 0 && catchUpReviews >= GIVE_UP_REVIEWS) {
      LOG.info(
          "replica still catches up, giving up its leadership group={} state=\"{}\"",
          replica.name(),
          describe(replica, progress));
      giveUp(replica, division, progress);
    }
  }

  private void giveUp(
      GroupReplica replica, RaftServer.Division division, List<FollowerProgress> progress) {
    catchUpsByGroup.remove(replica.name());
    List<String> successors =
        progress.stream()
            .sorted(
                Comparator.comparingLong(FollowerProgress::index)
                    .thenComparing(each -> handler.isGoodLeader().test(each.node()))
                    .reversed())
            .map(FollowerProgress::node)
            .toList();
    Thread.ofPlatform()
        .daemon()
        .name("leadership")
        .start(() -> LeadershipTransfer.giveUp(replica, division, successors));
  }

  /** Returns the state of a replica, for the log. */
  static String describe(GroupReplica replica, List<FollowerProgress> followers) {
    return replica
        .division()
        .map(division ->
            "%s in term %d, leader %s, stored %d, committed %d, applied %d, followers %s"
                .formatted(
                    division.getInfo().getCurrentRole(),
                    replica.term(),
                    replica.leader().orElse("unknown"),
                    division.getRaftLog().getFlushIndex(),
                    replica.committedIndex(),
                    replica.applied().index(),
                    followers.stream().map(each -> each.node() + " at " + each.index()).toList()))
        .orElse("no replica on this node");
  }
}
