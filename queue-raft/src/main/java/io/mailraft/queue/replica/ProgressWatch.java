package io.mailraft.queue.replica;

import com.google.common.collect.Comparators;
import com.google.protobuf.ByteString;
import io.mailraft.api.link.HealthReport;
import io.mailraft.api.log.Probe;
import io.mailraft.api.log.Record;
import io.mailraft.queue.health.ReplicaLag;
import io.mailraft.replication.raft.RaftGroupHandle;
import io.mailraft.replication.raft.host.RaftHost;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Check that the work of this node gets done, whatever could prevent it (I14). Each group has these
 * ages: of records without a commit, of the lag of the replica, of claims that were not read, and
 * on the leader of claims that were not assigned.
 *
 * <p>If a replica is behind or unreadable for the time of the limit, the node takes no claims. At
 * twice the limit, it has a fault. Without commits, the node first connects again, and both steps
 * come one limit later. Thread-safe; only {@link #awaitCaughtUp} blocks.
 */
public final class ProgressWatch {
  private static final Logger LOG = LoggerFactory.getLogger(ProgressWatch.class);

  static final Duration INTERVAL = Duration.ofMillis(100);

  /** Time between two probes of a node. The groups take turns, because they share connections. */
  static final Duration PROBE_INTERVAL = Duration.ofSeconds(15);

  private static final Duration LIMIT_MIN = Duration.ofSeconds(5);

  /**
   * Time by which the readiness ends before the fault of missing commits begins. An age starts only
   * with the next record, so readiness would otherwise exceed the 15 s of I14.
   */
  private static final Duration READINESS_MARGIN = Duration.ofSeconds(3);

  /** Time for which a stalled leader is avoided. Its fault may not show while it is a follower. */
  private static final Duration AVOIDED = Duration.ofHours(1);

  /**
   * Time without a leader that ends the fault of a replica. A bad link hides the leader briefly.
   */
  private static final Duration LEADERLESS_MAX = Duration.ofSeconds(30);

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
      boolean commits,
      Optional<String> unwritable,
      Optional<String> noCommits,
      Optional<String> behind,
      Optional<String> lagging) {}

  private final NodeReplicas replicas;
  private final Duration limit;
  private final Duration probeAge;
  private final Duration faultAge;
  private final Duration commitFaultAge;
  private final Duration notReadyAge;
  private final Map<Integer, ClaimIntake> intakes = new ConcurrentHashMap<>();
  private final Map<String, Long> leaderIndexes = new ConcurrentHashMap<>();
  private final List<Consumer<String>> groupListeners = new CopyOnWriteArrayList<>();
  private volatile long avoidedUntilNanos = System.nanoTime();
  private volatile boolean failsWithAnyLeader;
  private volatile List<Verdict> verdicts = List.of();

  /** Opens when each replica is close to its leader, or has none, for the first time. */
  private final CountDownLatch caughtUp = new CountDownLatch(1);

  // Used only by the thread that calls review and probeNextGroup.
  private final List<WatchedGroup> groups = new ArrayList<>();
  private long reviewedNanos = System.nanoTime();
  private int probedGroup;

  ProgressWatch(NodeReplicas replicas, Duration electionTimeout) {
    this.replicas = replicas;
    this.limit = Comparators.max(LIMIT_MIN, electionTimeout.multipliedBy(3));
    this.probeAge = limit.dividedBy(2);
    this.faultAge = limit.multipliedBy(2);
    this.commitFaultAge = limit.multipliedBy(3);
    this.notReadyAge = commitFaultAge.minus(READINESS_MARGIN);
  }

  /** Pauses the claims of a shard until its replica is close to the leader. */
  public void watchClaims(int shard, ClaimIntake intake) {
    intake.setPaused(true);
    intakes.put(shard + 1, intake);
  }

  /** See {@link ReplicaHealth#onWatchedGroup}. */
  void onGroup(Consumer<String> listener) {
    Set<String> known = ConcurrentHashMap.newKeySet();
    Consumer<String> once =
        group -> {
          if (known.add(group)) {
            listener.accept(group);
          }
        };
    groupListeners.add(once);
    replicas.groups().forEach(group -> once.accept(group.name()));
  }

  /** Records that a group has stalled while this node was its leader. */
  void onLeaderStalled() {
    avoidedUntilNanos = System.nanoTime() + AVOIDED.toNanos();
  }

  void addTo(HealthReport.Builder report) {
    report.setFailsWithAnyLeader(failsWithAnyLeader);
    report.setHasStalledAsLeader(System.nanoTime() - avoidedUntilNanos < 0);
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
      groupListeners.forEach(listener -> listener.accept(groups.getLast().group.name()));
    }
    List<Verdict> found = new ArrayList<>(groups.size());
    for (WatchedGroup group : groups) {
      found.add(group.review(step));
    }
    verdicts = found;
    probeShards();
    failsWithAnyLeader =
        groups.stream().anyMatch(group -> group.hasCommitFault() && group.failedLeaders.size() > 1);
    if (!hasCaughtUp() && groups.stream().allMatch(WatchedGroup::hasStarted)) {
      caughtUp.countDown();
    }
  }

  /**
   * Probes all shards if one has stopped to commit. Clients wait for that shard, so the others may
   * get no record that would start their ages. A recent commit of any shard makes this needless, so
   * the probes do not keep a slow link busy.
   */
  private void probeShards() {
    List<WatchedGroup> shards = groups.subList(1, groups.size());
    if (shards.stream().anyMatch(WatchedGroup::needsProbe)
        && shards.stream().allMatch(shard -> shard.sinceCommit.compareTo(probeAge) >= 0)) {
      shards.forEach(WatchedGroup::probe);
    }
  }

  private boolean hasCaughtUp() {
    return caughtUp.getCount() == 0;
  }

  /** See {@link ReplicaHealth#awaitCaughtUp}. */
  boolean awaitCaughtUp() throws InterruptedException {
    return caughtUp.await(LIMIT_MIN.toNanos(), TimeUnit.NANOSECONDS);
  }

  /** Called once per {@link #PROBE_INTERVAL}, after the first review. */
  void probeNextGroup() {
    probedGroup = (probedGroup + 1) % groups.size();
    groups.get(probedGroup).probe();
  }

  /** Returns the highest age of a group. */
  Duration age(String group) {
    return verdicts.stream()
        .filter(each -> each.group().equals(group))
        .map(Verdict::age)
        .findFirst()
        .orElse(Duration.ZERO);
  }

  /** Returns a group with an age above the limit, which can be too low for a fault. */
  Optional<String> stall() {
    return describe(each ->
        text(
            each.age().compareTo(limit) >= 0,
            "it has waited for %s for %d s",
            each.group(),
            each.age()));
  }

  private static Optional<String> text(boolean applies, String format, String group, Duration age) {
    return applies ? Optional.of(format.formatted(group, age.toSeconds())) : Optional.empty();
  }

  /** Detector of {@link io.mailraft.queue.health.FaultCause#NO_COMMITS}. */
  Optional<String> missingCommits() {
    return describe(Verdict::noCommits);
  }

  /** Detector of {@link io.mailraft.queue.health.FaultCause#REPLICA_BEHIND}. */
  public Optional<String> laggingReplicas() {
    return describe(Verdict::behind);
  }

  /**
   * Returns why this node is not ready, in addition to {@link #laggingReplicas}. One shard that
   * commits is enough for new mail.
   */
  public Optional<String> notReadyReason() {
    List<Verdict> last = verdicts;
    if (!hasCaughtUp()) {
      return describe(Verdict::lagging)
          .or(() -> Optional.of("this node has not compared its replicas with their leaders yet"));
    }
    boolean storesNoMail =
        last.getFirst().unwritable().isPresent()
            || last.stream().skip(1).noneMatch(Verdict::commits);
    return describe(Verdict::unwritable).filter(_ -> storesNoMail);
  }

  /** Returns which replica lacks confirmed changes, also during the start. */
  Optional<String> outdatedReason() {
    return describe(hasCaughtUp() ? Verdict::behind : Verdict::lagging);
  }

  private Optional<String> describe(Function<Verdict, Optional<String>> kind) {
    List<Verdict> affected =
        verdicts.stream().filter(each -> kind.apply(each).isPresent()).toList();
    String others = affected.stream().skip(1).map(Verdict::group).collect(Collectors.joining(", "));
    return affected.stream()
        .findFirst()
        .flatMap(kind)
        .map(first -> others.isEmpty() ? first : first + " (also " + others + ")");
  }

  private final class WatchedGroup {
    private final int number;
    private final LeaderClient client;
    private final RaftGroupHandle group;
    private final ReplicaLag lag = new ReplicaLag(limit);
    private CompletableFuture<?> probe = CompletableFuture.completedFuture(true);
    private Duration commitAge = Duration.ZERO;

    /** Time since the last commit of a record of this node, also if no record waits. */
    private Duration sinceCommit = Duration.ZERO;

    /** Other nodes that have led the group since the last commit. */
    private final Set<String> failedLeaders = new HashSet<>();

    private final OpenWork reading = new OpenWork();
    private final OpenWork planning = new OpenWork();

    /** Time in which the group had a leader. Without one, no replica can catch up. */
    private Duration ledTime = Duration.ZERO;

    private Duration leaderSilence = limit;
    private Duration leaderless = Duration.ZERO;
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
      reviewScheduler(step);
      isBehind =
          !lag.isClose()
              && (isBehind
                  ? leaderless.compareTo(LEADERLESS_MAX) < 0
                  : isLed() && lag.age().compareTo(faultAge) >= 0);
      Optional<String> noCommits = noCommitsFor(commitFaultAge);
      Optional<String> lagging =
          text(
              lag.isKnown() && !lag.isClose(),
              "the replica of %s is at least %d s behind its leader",
              group.name(),
              Comparators.max(lag.age(), STEP_MAX));
      Optional<String> behind =
          isBehind
              ? lagging
              : text(
                  reading.lasts(faultAge),
                  "mail of %s has not been readable on this node for %d s",
                  group.name(),
                  reading.age);
      boolean hadFault = hasFault;
      hasFault = noCommits.isPresent() || behind.isPresent();
      if (hasFault && !hadFault) {
        LOG.warn(
            RaftHost.STALL,
            "group makes no progress on this node group={} reason=\"{}\" state=\"{}\"",
            group.name(),
            noCommits.or(() -> behind).orElseThrow(),
            replicas.host().describe(group.name()));
      }
      Optional<String> unwritable = noCommitsFor(notReadyAge);
      boolean commits = unwritable.isEmpty() && !isStalled() && !isOut();
      return new Verdict(
          group.name(), highestAge(), commits, unwritable, noCommits, behind, lagging);
    }

    private Optional<String> noCommitsFor(Duration time) {
      return text(
              commitAge.compareTo(time) >= 0,
              "writes of this node to %s have failed or been late for %d s",
              group.name(),
              commitAge)
          .or(() ->
              text(
                  planning.lasts(time),
                  "this node has handed out no waiting mail of %s for %d s",
                  group.name(),
                  planning.age));
    }

    private Duration highestAge() {
      return isLed()
          ? Collections.max(
              List.of(commitAge, client.longestWait(), lag.age(), reading.age, planning.age))
          : commitAge;
    }

    /**
     * Counts the time without a commit, so that a queue of records under load is no fault. Very
     * late commits do not count, because a slow link never stops them completely.
     */
    private void reviewCommits(Duration step) {
      boolean wasStalled = isStalled();
      boolean hasCommitted = client.takeCommitWithin(commitFaultAge);
      sinceCommit = hasCommitted ? Duration.ZERO : sinceCommit.plus(step);
      if ((hasCommitFault() ? hasRecovered() : hasCommitted) || isOut()) {
        failedLeaders.clear();
        commitAge = Duration.ZERO;
      } else if ((client.waiting() > 0 || commitAge.isPositive()) && group.leader().isPresent()) {
        commitAge = commitAge.plus(step);
        group.leader().filter(_ -> !group.leading()).ifPresent(failedLeaders::add);
        if (needsProbe()) {
          probe(); // The records can have timed out, and only a commit ends the age.
        }
      }
      if (isStalled() && !wasStalled) {
        // If the leader is only slow, a new connection would send all records a second time.
        group
            .leader()
            .filter(node -> !replicas.cutLinks().isAnswering(node))
            .ifPresent(replicas::reconnect);
      }
      if (isStalled() != wasStalled && number > 0) {
        replicas.availability().setStalled(number - 1, isStalled());
      }
    }

    private boolean needsProbe() {
      return commitAge.compareTo(probeAge) >= 0;
    }

    private boolean hasCommitFault() {
      return commitAge.compareTo(commitFaultAge) >= 0;
    }

    /** A commit is not enough, because even a bad link passes the first small records. */
    private boolean hasRecovered() {
      return probe.state() == Future.State.SUCCESS && client.longestWait().compareTo(limit) < 0;
    }

    private boolean isOut() {
      return number > 0 && replicas.availability().isOut(number - 1);
    }

    private boolean isStalled() {
      return commitAge.compareTo(limit) >= 0;
    }

    void probe() {
      if (probe.isDone() && group.leader().isPresent()) {
        probe = client.submit(PROBE, PROBE_INTERVAL);
      }
    }

    /** Reports can wait behind mail, and a replica that copies a snapshot may know no leader. */
    private boolean isLed() {
      return group.leader().isPresent() || leaderSilence.compareTo(limit) < 0;
    }

    private void reviewLag(Duration step) {
      Long index = leaderIndexes.remove(group.name());
      leaderSilence = index != null || group.leading() ? Duration.ZERO : leaderSilence.plus(step);
      leaderless = isLed() ? Duration.ZERO : leaderless.plus(step);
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
      return lag.isClose() || isOut() || (number > 0 && isLeaderCutOff());
    }

    private void reviewClaims(Duration step) {
      ClaimIntake intake = intakes.get(number);
      if (intake != null) {
        reading.update(isLed() ? intake.reading() : OptionalLong.empty(), step);
        intake.setPaused(
            !lag.isClose() || commitAge.compareTo(faultAge) >= 0 || reading.lasts(limit));
      }
    }

    private void reviewScheduler(Duration step) {
      // An added shard is listed later than its group.
      boolean leadsShard = number > 0 && number <= replicas.shards().size() && group.leading();
      planning.update(
          leadsShard ? replicas.shards().get(number - 1).openPlan() : OptionalLong.empty(), step);
      if (planning.lasts(commitFaultAge)) {
        onLeaderStalled();
      }
    }
  }

  /** Numbered piece of work that a thread has not completed. */
  private static final class OpenWork {
    private OptionalLong number = OptionalLong.empty();
    private Duration age = Duration.ZERO;

    void update(OptionalLong present, Duration step) {
      age = present.isPresent() && present.equals(number) ? age.plus(step) : Duration.ZERO;
      number = present;
    }

    boolean lasts(Duration time) {
      return age.compareTo(time) >= 0;
    }
  }
}
