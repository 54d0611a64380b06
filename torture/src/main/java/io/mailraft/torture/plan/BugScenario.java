package io.mailraft.torture.plan;

import io.mailraft.torture.check.Check;
import io.mailraft.torture.seededbugs.SeededBug;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Plan of faults that exposes a seeded bug, and the check that must find the bug.
 *
 * @param plan faults for three nodes and one shard
 * @param check check that must fail
 * @param load load that the check needs
 */
public record BugScenario(FaultPlan plan, Check check, LoadKind load) {
  private static final int BUSY_MILLIS = 3_000;
  private static final int PAUSE_MILLIS = 2_000;

  /**
   * Longer than the time in which a fault can explain duplicates, measured from the end of one
   * fault to the start of the next.
   */
  private static final int LONG_PAUSE_MILLIS = 12_000;

  /**
   * Longer than a lease and the delivery of the claims that return when it expires, but shorter
   * than the time that a node waits for a reply of the sink.
   */
  private static final int PAST_LEASE_MILLIS = 8_200;

  /**
   * The sink is slow until shortly after the fault, so that the node has many claims when the fault
   * begins.
   */
  private static final int SLOW_MILLIS = 3_500;

  private static final int CLAIMED_MILLIS = 2_000;

  /** The network fault lasts until well after a frozen node has resumed. */
  private static final int DISCONNECT_MILLIS = 11_000;

  /**
   * Longer than the timeout of a proposal, and than the time after which a leader without followers
   * steps down.
   */
  private static final int NO_MAJORITY_MILLIS = 6_000;

  /**
   * The partition starts before the leader is frozen, and ends some time after it has resumed
   * twice.
   */
  private static final int PARTITION_MILLIS = 11_000;

  /** Longer than an election, a lease and a delivery by another node. */
  private static final int TAKEOVER_MILLIS = 20_000;

  /** Time in which the application submits several messages of each kind. */
  private static final int APPLICATION_MILLIS = 25_000;

  private static final int DELAY_MILLIS = 1_000;
  private static final int SECOND_DELAY_MILLIS = 5_000;
  private static final int FREEZE_MILLIS = 3_500;

  private BugScenario(FaultPlan plan, Check check) {
    this(plan, check, LoadKind.SMTP);
  }

  /** Returns the scenario of a seeded bug. */
  public static BugScenario of(SeededBug bug) {
    return switch (bug) {
      // The leader continues alone. The followers restart without the messages that it accepted in
      // the meantime.
      case ACK_BEFORE_COMMIT ->
          new BugScenario(
              repeated(
                  1,
                  new FaultPlan.Round(
                      PAUSE_MILLIS,
                      List.of(
                          FaultInjection.ofFollowers(FaultKind.KILL, 0, 2, NO_MAJORITY_MILLIS)))),
              Check.LOST);
      // The killed node has many claims.
      case LOSE_CLAIM ->
          new BugScenario(
              repeated(
                  1,
                  new FaultPlan.Round(
                      PAUSE_MILLIS,
                      List.of(
                          FaultInjection.ofSink(FaultKind.SINK_SLOW, SLOW_MILLIS),
                          FaultInjection.ofFollowers(FaultKind.KILL, 0, 1, PAST_LEASE_MILLIS)
                              .after(CLAIMED_MILLIS)))),
              Check.LOST);
      // Two followers that cannot reach each other ask the third node for its vote at the moment
      // when it resumes. The third node is frozen twice. After the first time it loses its
      // leadership, but its last messages still reset the election timeouts of the followers. After
      // the second time both are candidates.
      case DOUBLE_VOTE ->
          new BugScenario(
              repeated(
                  8,
                  new FaultPlan.Round(
                      PAUSE_MILLIS,
                      List.of(
                          FaultInjection.ofFollowers(FaultKind.PART, 0, 2, PARTITION_MILLIS),
                          FaultInjection.ofLeader(FaultKind.FREEZE, 0, FREEZE_MILLIS)
                              .after(DELAY_MILLIS),
                          FaultInjection.ofLeader(FaultKind.FREEZE, 0, FREEZE_MILLIS)
                              .after(SECOND_DELAY_MILLIS)))),
              Check.LEADERS);
      case KNOW_ANY_STORAGE ->
          new BugScenario(
              repeated(
                  1,
                  new FaultPlan.Round(
                      PAUSE_MILLIS,
                      List.of(FaultInjection.ofNodes(FaultKind.WIPE, BUSY_MILLIS, 2)))),
              Check.DAMAGE);
      case IGNORE_MARKS ->
          new BugScenario(
              repeated(
                  1,
                  new FaultPlan.Round(
                      PAUSE_MILLIS,
                      List.of(FaultInjection.ofNodes(FaultKind.OLD_DISK, BUSY_MILLIS, 2)))),
              Check.DAMAGE);
      // No round, because it would wait for the stopped shard on each node.
      case FAIL_IN_APPLY -> new BugScenario(new FaultPlan(List.of()), Check.LOG);
      case NO_FSYNC ->
          new BugScenario(
              repeated(
                  1,
                  new FaultPlan.Round(
                      LONG_PAUSE_MILLIS,
                      List.of(FaultInjection.ofNodes(FaultKind.POWER_CUT, BUSY_MILLIS, 1, 2, 3)))),
              Check.LOST);
      // When the frozen node resumes, its claims belong to other nodes. It is also disconnected.
      // Otherwise it would learn that its claims were returned and the content was deleted before
      // it continues.
      // The bug causes duplicates only if the frozen node has claims that are not yet being sent.
      // The round is repeated, because a late freeze on a busy machine can miss such claims.
      case IGNORE_LEASE ->
          new BugScenario(
              isolated(
                  3,
                  FaultInjection.ofSink(FaultKind.SINK_SLOW, SLOW_MILLIS),
                  FaultInjection.ofFollowers(FaultKind.CUT, 0, 1, DISCONNECT_MILLIS)
                      .after(CLAIMED_MILLIS),
                  FaultInjection.ofFollowers(FaultKind.FREEZE, 0, 1, PAST_LEASE_MILLIS)
                      .after(CLAIMED_MILLIS)),
              Check.DUPLICATED);
      // Other nodes repeat the deliveries whose outcome was dropped.
      case DROP_OUTCOME ->
          new BugScenario(
              isolated(1, FaultInjection.ofFollowers(FaultKind.KILL, 0, 1, PAST_LEASE_MILLIS)),
              Check.DUPLICATED);
      case CORRUPT_BODY -> new BugScenario(busySink(1), Check.ALTERED);
      case LOSE_DEFERRED -> new BugScenario(busySink(1), Check.LOST);
      case CLOCK_IN_APPLY -> new BugScenario(busySink(1), Check.EQUAL);
      case LEAK_FILES -> new BugScenario(busySink(3), Check.LEAKS);
      case END_BY_ITSELF -> new BugScenario(busySink(6), Check.EXITED);
      case IGNORE_KEY -> withoutFault(Check.IDEMPOTENT);
      case IGNORE_SEND_AT -> withoutFault(Check.SCHEDULED);
      case IGNORE_DELIVER_BY -> withoutFault(Check.DEADLINE);
      case RETRY_RELEASES -> withoutFault(Check.OPERATIONS);
      case DOUBLE_RATE -> withoutFault(Check.THROTTLED);
      case HALF_RATE ->
          onCluster(FaultKind.FAR_APART, FaultKind.FAR_APART.sicknessMillis(), Check.RATE);
      // With the bug, a campaign lasts about 15 s, and the check needs three of them.
      case IGNORE_SENDER ->
          new BugScenario(
              repeated(3, new FaultPlan.Round(APPLICATION_MILLIS, List.of())),
              Check.FAIR,
              LoadKind.ALL);
      case IGNORE_SHARDS -> onCluster(FaultKind.ADD_SHARD, BUSY_MILLIS, Check.MAINTENANCE);
      case SHARE_POOL -> withoutFault(Check.SOURCES);
      case SKIP_EVENTS -> withoutFault(Check.WEBHOOKS);
      case NO_NOTIFICATION -> withoutFault(Check.NOTIFIED);
      case FALSE_ALARM -> withoutFault(Check.HEALTHY);
      // Each node is disconnected in turn, because any of them can have the open transactions.
      case LONG_LEASE ->
          new BugScenario(
              new FaultPlan(
                  IntStream.rangeClosed(1, 3)
                      .mapToObj(
                          node -> FaultInjection.ofNodes(FaultKind.CUT, TAKEOVER_MILLIS, node))
                      .map(cut -> new FaultPlan.Round(LONG_PAUSE_MILLIS, List.of(cut)))
                      .toList()),
              Check.FENCED,
              LoadKind.ALL);
      case KEEP_LEADERSHIP -> sickLeader(FaultKind.DISK_HUNG, Check.ACCEPTING);
      case NO_HANDOVER -> sickLeader(FaultKind.SMTP_REJECTED, Check.LEAVING);
      case ALWAYS_READY -> sickLeader(FaultKind.DISK_NEARLY_FULL, Check.READINESS);
      case HIDE_FAULTS -> sickLeader(FaultKind.DISK_NEARLY_FULL, Check.NAMED);
    };
  }

  /** Returns a scenario for bugs that need only the mail of the application. */
  private static BugScenario withoutFault(Check check) {
    return new BugScenario(
        repeated(1, new FaultPlan.Round(APPLICATION_MILLIS, List.of())), check, LoadKind.ALL);
  }

  private static BugScenario onCluster(FaultKind fault, int millis, Check check) {
    FaultPlan.Round round =
        new FaultPlan.Round(PAUSE_MILLIS, List.of(FaultInjection.ofNodes(fault, millis)));
    return new BugScenario(repeated(1, round), check, LoadKind.ALL);
  }

  private static BugScenario sickLeader(FaultKind fault, Check check) {
    FaultInjection sickness = FaultInjection.ofLeader(fault, 0, fault.sicknessMillis());
    return new BugScenario(
        repeated(1, new FaultPlan.Round(PAUSE_MILLIS, List.of(sickness))), check, LoadKind.ALL);
  }

  /**
   * Returns a plan with long pauses before and after the faults, so that no other disruption can
   * explain a duplicate.
   */
  private static FaultPlan isolated(int times, FaultInjection... faults) {
    FaultPlan.Round round = new FaultPlan.Round(LONG_PAUSE_MILLIS, List.of(faults));
    List<FaultPlan.Round> rounds = new ArrayList<>(Collections.nCopies(times, round));
    rounds.add(new FaultPlan.Round(LONG_PAUSE_MILLIS, List.of()));
    return new FaultPlan(rounds);
  }

  /** Returns a plan in which only the sink is busy at times, for bugs that need only mail. */
  private static FaultPlan busySink(int times) {
    return repeated(
        times,
        new FaultPlan.Round(
            PAUSE_MILLIS, List.of(FaultInjection.ofSink(FaultKind.SINK_BUSY, BUSY_MILLIS))));
  }

  private static FaultPlan repeated(int times, FaultPlan.Round round) {
    return new FaultPlan(new ArrayList<>(Collections.nCopies(times, round)));
  }
}
