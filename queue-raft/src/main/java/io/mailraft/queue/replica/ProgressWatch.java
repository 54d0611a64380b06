package io.mailraft.queue.replica;

import com.google.common.collect.Comparators;
import com.google.protobuf.ByteString;
import io.mailraft.api.link.HealthReport;
import io.mailraft.api.log.Probe;
import io.mailraft.api.log.Record;
import io.mailraft.queue.health.ReplicaLag;
import io.mailraft.queue.raft.RaftGroupHandle;
import io.mailraft.queue.raft.host.RaftHost;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Check that the work of this node gets done, whatever could prevent it (I14). Each group has three
 * ages: of records without a commit, of the lag of the replica, and of claims that were not read.
 *
 * <p>At the limit, the node connects to the leader again and takes no claims. At twice the limit,
 * it has a fault. Missing commits get three times the limit, because the leader is replaced first.
 * Thread-safe; no method blocks.
 */
public final class ProgressWatch {
  private static final Logger LOG = LoggerFactory.getLogger(ProgressWatch.class);

  static final Duration INTERVAL = Duration.ofMillis(100);

  /** Time between two probes of a node. The groups take turns, because they share connections. */
  static final Duration PROBE_INTERVAL = Duration.ofSeconds(15);

  private static final Duration LIMIT_MIN = Duration.ofSeconds(5);

  /** A longer time between two reviews is a pause of this process, and does not count. */
  private static final Duration STEP_MAX = Duration.ofSeconds(1);

  /** Three packets of Ethernet, so that a path that drops only full packets fails the probe. */
  private static final Record PROBE =
      Record.newBuilder()
          .setProbe(Probe.newBuilder().setPadding(ByteString.copyFrom(new byte[4096])))
          .build();

  /** Receiver of the claims of a shard. No method may block. */
  public interface ClaimIntake {
    /** Returns the log index of the claims that are being read; empty if there are none. */
    OptionalLong reading();

    /** Sets whether the node takes no claims. A pause returns those that are not read yet. */
    void setPaused(boolean paused);
  }

  /** Result of a review for one group. */
  private record Verdict(
      String group,
      Duration age,
      Optional<String> noCommits,
      Optional<String> behind,
      Optional<String> lagging) {}

  private final NodeReplicas replicas;
  private final Duration limit;
  private final Map<Integer, ClaimIntake> intakes = new ConcurrentHashMap<>();
  private final Map<String, Long> leaderIndexes = new ConcurrentHashMap<>();
  private volatile List<Verdict> verdicts = List.of();

  /** Whether each replica has been close to its leader, or has had none, since the start. */
  private volatile boolean hasCaughtUp;

  // Used only by the thread that calls review and probeNextGroup.
  private final List<WatchedGroup> groups = new ArrayList<>();
  private long reviewedNanos = System.nanoTime();
  private int probedGroup;

  ProgressWatch(NodeReplicas replicas, Duration electionTimeout) {
    this.replicas = replicas;
    this.limit = Comparators.max(LIMIT_MIN, electionTimeout.multipliedBy(3));
  }

  /** Pauses the claims of a shard until its replica is close to the leader. */
  public void watchClaims(int shard, ClaimIntake intake) {
    intake.setPaused(true);
    intakes.put(shard + 1, intake);
  }

  void addTo(HealthReport.Builder report) {
    replicas.groups().stream()
        .filter(RaftGroupHandle::leading)
        .forEach(group -> report.putLeaderIndexes(group.name(), group.applied().index()));
  }

  void onReport(HealthReport report) {
    report
        .getLeaderIndexesMap()
        .forEach((group, index) -> leaderIndexes.merge(group, index, Math::max));
  }

  /** Called once per {@link #INTERVAL}. */
  void review() {
    long nanos = System.nanoTime();
    Duration step = Comparators.min(Duration.ofNanos(nanos - reviewedNanos), STEP_MAX);
    reviewedNanos = nanos;
    while (groups.size() < replicas.groups().size()) {
      groups.add(new WatchedGroup(groups.size()));
    }
    List<Verdict> found = new ArrayList<>(groups.size());
    for (WatchedGroup group : groups) {
      found.add(group.review(step));
    }
    verdicts = found;
    if (!hasCaughtUp) {
      hasCaughtUp = groups.stream().allMatch(WatchedGroup::hasStarted);
    }
  }

  /** Called once per {@link #PROBE_INTERVAL}, after the first review. */
  void probeNextGroup() {
    probedGroup = (probedGroup + 1) % groups.size();
    groups.get(probedGroup).probe();
  }

  /** Returns the highest of the three ages of a group. */
  Duration age(String group) {
    return verdicts.stream()
        .filter(each -> each.group().equals(group))
        .map(Verdict::age)
        .findFirst()
        .orElse(Duration.ZERO);
  }

  /** Detector of {@link io.mailraft.queue.health.FaultCause#NO_COMMITS}. */
  Optional<String> missingCommits() {
    return describe(Verdict::noCommits);
  }

  /** Detector of {@link io.mailraft.queue.health.FaultCause#REPLICA_BEHIND}. */
  Optional<String> laggingReplicas() {
    return describe(Verdict::behind);
  }

  /** Returns why this node is not ready. One shard that commits is enough for new mail. */
  public Optional<String> notReadyReason() {
    List<Verdict> last = verdicts;
    if (!hasCaughtUp) {
      return describe(Verdict::lagging)
          .or(() -> Optional.of("this node has not compared its replicas with their leaders yet"));
    }
    boolean storesNoMail =
        last.getFirst().noCommits().isPresent()
            || last.stream().skip(1).allMatch(each -> each.noCommits().isPresent());
    return missingCommits().filter(_ -> storesNoMail).or(this::laggingReplicas);
  }

  /** Returns which replica lacks confirmed changes, also during the start. */
  Optional<String> outdatedReason() {
    return describe(hasCaughtUp ? Verdict::behind : Verdict::lagging);
  }

  private Optional<String> describe(Function<Verdict, Optional<String>> kind) {
    List<String> all = verdicts.stream().map(kind).flatMap(Optional::stream).toList();
    return all.stream()
        .findFirst()
        .map(first -> all.size() == 1 ? first : first + " (" + all.size() + " groups)");
  }

  private final class WatchedGroup {
    private final int number;
    private final LeaderClient client;
    private final RaftGroupHandle group;
    private final ReplicaLag lag = new ReplicaLag(limit);
    private CompletableFuture<?> probe = CompletableFuture.completedFuture(true);
    private long answers;
    private Duration commitAge = Duration.ZERO;
    private OptionalLong reading = OptionalLong.empty();
    private Duration claimAge = Duration.ZERO;

    /** Time in which the group had a leader. Without one, no replica can catch up. */
    private Duration ledTime = Duration.ZERO;

    private Duration leaderSilence = limit;
    private boolean isBehind;
    private boolean hasFault;

    WatchedGroup(int number) {
      this.number = number;
      this.client = replicas.client(number);
      this.group = client.group();
    }

    Verdict review(Duration step) {
      reviewCommits(step);
      reviewLag(step);
      reviewClaims(step);
      Duration faultAge = limit.multipliedBy(2);
      isBehind = isLed() && !lag.isClose() && (isBehind || lag.age().compareTo(faultAge) >= 0);
      Optional<String> noCommits =
          text(
              commitAge.compareTo(faultAge.plus(limit)) >= 0,
              "this node could not write to %s for %d s",
              commitAge);
      Optional<String> lagging =
          text(
              lag.isKnown() && !lag.isClose(),
              "the replica of %s is at least %d s behind its leader",
              Comparators.max(lag.age(), STEP_MAX));
      Optional<String> behind =
          isBehind
              ? lagging
              : text(
                  claimAge.compareTo(faultAge) >= 0,
                  "mail of %s has not been readable on this node for %d s",
                  claimAge);
      boolean hadFault = hasFault;
      hasFault = noCommits.isPresent() || behind.isPresent();
      if (hasFault && !hadFault) {
        LOG.warn(
            RaftHost.STALL,
            "group makes no progress on this node group={} state=\"{}\"",
            group.name(),
            replicas.host().describe(group.name()));
      }
      Duration age =
          Collections.max(List.of(commitAge, isLed() ? lag.age() : Duration.ZERO, claimAge));
      return new Verdict(group.name(), age, noCommits, behind, lagging);
    }

    private Optional<String> text(boolean applies, String format, Duration age) {
      return applies
          ? Optional.of(format.formatted(group.name(), age.toSeconds()))
          : Optional.empty();
    }

    /** Counts the time without any commit, so that a queue of records under load is no fault. */
    private void reviewCommits(Duration step) {
      boolean wasStalled = isStalled();
      long present = client.answers();
      if (present != answers || (number > 0 && replicas.availability().isOut(number - 1))) {
        answers = present;
        commitAge = Duration.ZERO;
      } else if ((client.waiting() > 0 || commitAge.isPositive()) && group.leader().isPresent()) {
        commitAge = commitAge.plus(step);
        if (commitAge.compareTo(limit.dividedBy(2)) >= 0) {
          probe(); // The records can have timed out, and only a commit ends the age.
        }
      }
      if (isStalled() && !wasStalled) {
        group.leader().ifPresent(replicas::reconnect);
      }
      if (isStalled() != wasStalled && number > 0) {
        replicas.availability().setStalled(number - 1, isStalled());
      }
    }

    private boolean isStalled() {
      return commitAge.compareTo(limit) >= 0;
    }

    void probe() {
      if (probe.isDone() && group.leader().isPresent()) {
        probe = client.submit(PROBE, PROBE_INTERVAL);
      }
    }

    private boolean isLed() {
      return leaderSilence.compareTo(limit) < 0;
    }

    private void reviewLag(Duration step) {
      Long index = leaderIndexes.remove(group.name());
      leaderSilence = index != null || group.leading() ? Duration.ZERO : leaderSilence.plus(step);
      ledTime = isLed() ? ledTime.plus(step) : ledTime;
      if (group.isRemote() || group.leading()) {
        lag.onLeaderIndex(0, ledTime);
        lag.update(Long.MAX_VALUE, ledTime);
        return;
      }
      if (index != null) {
        lag.onLeaderIndex(index, ledTime);
      }
      lag.update(group.applied().index(), ledTime);
      if (!lag.isKnown() && group.leader().isPresent() && !isLeaderCutOff()) {
        replicas.refreshReports(); // The periodic task would delay the start by up to a second.
      }
    }

    private boolean isLeaderCutOff() {
      return group.leader().filter(replicas.cutLinks()::isCut).isPresent();
    }

    boolean hasStarted() {
      return lag.isClose()
          || (number > 0 && (isLeaderCutOff() || replicas.availability().isOut(number - 1)));
    }

    private void reviewClaims(Duration step) {
      ClaimIntake intake = intakes.get(number);
      if (intake != null) {
        OptionalLong present = intake.reading();
        claimAge =
            isLed() && present.isPresent() && present.equals(reading)
                ? claimAge.plus(step)
                : Duration.ZERO;
        reading = present;
        intake.setPaused(!lag.isClose() || isStalled() || claimAge.compareTo(limit) >= 0);
      }
    }
  }
}
