package io.mailraft.admin.document;

import io.mailraft.config.receiver.Throttle;
import io.mailraft.queue.QueueAdministration;
import io.mailraft.queue.cluster.ClusterMembers;
import io.mailraft.queue.control.NodeAssignment;
import io.mailraft.queue.grants.SlotSpacing;
import io.mailraft.queue.traffic.TrafficHistory.Minute;
import io.mailraft.replication.raft.member.Member;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.health.Problem.Severity;
import io.mailraft.runtime.shell.ShellCommand;
import io.mailraft.security.account.Account;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Notices to operators about the cluster, for example that a node must be upgraded. */
public final class ClusterNotices {
  /** Deliveries per second that keep the apply thread of a shard busy for a third of the time. */
  private static final int BUSY_SHARD_RATE = 1000;

  private static final int BUSY_MINUTES = 2;

  private final String version;
  private final QueueAdministration queue;
  private final Supplier<Stream<Account>> accounts;

  /**
   * @param version version of this node
   */
  public ClusterNotices(
      String version, QueueAdministration queue, Supplier<Stream<Account>> accounts) {
    this.accounts = accounts;
    this.version = version;
    this.queue = queue;
  }

  /** Returns the present notices as problems. Those that have an alert rule are warnings. */
  public List<Problem> problems() {
    List<Problem> all = new ArrayList<>();
    queue.refusedZones().forEach((zone, reply) -> all.add(refusedZone(zone, reply)));
    for (String setting : queue.health().unequalSettings()) {
      all.add(
          Problem.warning(Kind.NOTICE, setting)
              .withRemedy(
                  "set the same value on all nodes, and restart those that you change, one at a time"));
    }
    recommendations().forEach(notice -> all.add(problem(notice)));
    return all;
  }

  /** Returns a notice as a problem with the severity {@code info}. */
  public static Problem problem(String notice) {
    return Problem.of(Kind.NOTICE, Severity.INFO, notice);
  }

  private static Problem refusedZone(String zone, String reply) {
    String text = "the next hop of zone " + zone + " accepts no mail, so the mail waits: " + reply;
    String retry = ShellCommand.inQuotes("mailraft message retry --zone %s --reason TEXT", zone);
    return Problem.warning(Kind.NOTICE, text)
        .withRemedy(
            "check that the host can be reached, and your account there; then run " + retry);
  }

  private List<String> recommendations() {
    List<String> all = new ArrayList<>(fullZones());
    all.addAll(reachedDailyLimits());
    String olderNodes = queue.health().olderNodes();
    if (!olderNodes.isEmpty()) {
      all.add(
          "new features of version "
              + version
              + " are disabled until these nodes are upgraded: "
              + olderNodes);
    }
    queue
        .assignment()
        .map(NodeAssignment::notUnderstood)
        .filter(problems -> !problems.isEmpty())
        .ifPresent(problems ->
            all.add(
                "this node does not support all settings of the cluster document and does not"
                    + " deliver for the zones that use them; upgrade this node: "
                    + problems));
    for (Member member : queue.members().present()) {
      String obstacle = queue.members().obstacle(member.name());
      if (member.state() != Member.State.ACTIVE && !obstacle.isEmpty()) {
        all.add(
            "node "
                + member.name()
                + (member.state() == Member.State.JOINING ? " joins" : " leaves")
                + " the cluster and waits: "
                + obstacle);
      }
    }
    queue
        .health()
        .logTimeAhead()
        .ifPresent(ahead ->
            all.add(
                "the time of the queue is "
                    + ahead.toSeconds()
                    + " s ahead, because clocks were set back; it runs a tenth slower until it is right"));
    queue
        .settings()
        .ifPresent(document -> all.addAll(ChangeSafety.unowned(document, queue.cluster())));
    queue
        .settings()
        .ifPresent(document -> all.addAll(ChangeSafety.missingZones(document, accounts.get())));
    queue
        .settings()
        .ifPresent(document ->
            all.addAll(new DocumentNames(document, queue.accounts().names()).notices()));
    queue
        .documentConfirmation()
        .pending()
        .map(
            pending -> DocumentRpcs.describe(pending) + "; to keep it, run mailraft config confirm")
        .ifPresent(all::add);
    long minute = TimeUnit.MILLISECONDS.toMinutes(queue.clusterClock().millis());
    moreShards(
            queue.members().present().size(),
            queue.members().shards(),
            queue.traffic().minutes(Optional.empty(), minute - BUSY_MINUTES, BUSY_MINUTES).stream()
                .map(Minute::accepted)
                .toList())
        .ifPresent(all::add);
    return all;
  }

  private List<String> fullZones() {
    return queue.members().present().stream()
        .flatMap(member -> queue.health().reports().of(member.name()).stream())
        .flatMap(report -> report.getFullZonesList().stream())
        .distinct()
        .sorted()
        .flatMap(name -> queue.settings().map(settings -> settings.zones().get(name)).stream())
        .map(zone ->
            zone.isUnlimited()
                ? "mail of zone %s waits for connections; raise the heap or the limit of open files"
                    .formatted(zone.name())
                : "mail of zone %1$s waits for connections (limit %2$d); raise zones.%1$s.connections if the receivers allow it"
                    .formatted(zone.name(), zone.connections()))
        .toList();
  }

  private List<String> reachedDailyLimits() {
    Instant now = queue.clusterClock().instant();
    return queue.settings().stream()
        .flatMap(settings -> settings.zones().values().stream())
        .filter(zone ->
            queue
                    .control()
                    .slots()
                    .next(SlotSpacing.dated(Throttle.DAILY + zone.name(), now))
                    .orElse(0)
                >= zone.dailyLimit().orElse(Integer.MAX_VALUE))
        .map(zone ->
            "zone %s has reached its dailyLimit of %d; further mail waits until 00:00 UTC"
                .formatted(zone.name(), zone.dailyLimit().orElseThrow()))
        .toList();
  }

  /**
   * Recommends a shard for each node if the present ones are busy. Otherwise more shards only cost
   * CPU time, because their log entries are smaller.
   *
   * @param accepted accepted deliveries of each of the last complete minutes
   */
  static Optional<String> moreShards(int nodes, int shards, List<Long> accepted) {
    int useful = Math.min(nodes, ClusterMembers.SHARDS_MAX);
    long rate = Collections.min(accepted) / TimeUnit.MINUTES.toSeconds(1);
    if (shards >= useful || rate < (long) BUSY_SHARD_RATE * shards) {
      return Optional.empty();
    }
    return Optional.of(
        "the queue accepts %d deliveries per second, and only %d of %d nodes can lead its shards; to spread this work, run \"mailraft shard increase --to %d\""
            .formatted(rate, shards, nodes, useful));
  }
}
