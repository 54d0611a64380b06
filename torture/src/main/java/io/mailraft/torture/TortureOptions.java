package io.mailraft.torture;

import io.mailraft.torture.check.OutcomeLedger;
import io.mailraft.torture.plan.FaultKind;
import io.mailraft.torture.plan.FaultPlan;
import io.mailraft.torture.plan.LoadKind;
import io.mailraft.torture.plan.PlannedMembers;
import io.mailraft.torture.seededbugs.SeededBug;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;

/**
 * Options of a run.
 *
 * @param seed seed of the faults and messages
 * @param nodes number of members at first, 3 to 5
 * @param shards number of shards, 1 to 8
 * @param seconds duration of the fault injection
 * @param faults faults that the run may inject
 * @param load parts of the product that the clients use
 * @param rate messages per second, for all SMTP clients together
 * @param seededBug bug that is added to every node
 * @param plan plan that replaces the plan derived from the seed
 * @param timeouts timeouts of the checks
 * @param other directory of an older build, with which all nodes start; required for {@link
 *     FaultKind#UPGRADE}
 */
public record TortureOptions(
    long seed,
    int nodes,
    int shards,
    int seconds,
    Set<FaultKind> faults,
    LoadKind load,
    int rate,
    Optional<SeededBug> seededBug,
    Optional<FaultPlan> plan,
    Timeouts timeouts,
    Optional<Path> other) {
  static final String SHARD_OUT_NEEDS = "needs a run of its own, with --nodes 5 --shards 3";

  private static final int PLAN_SECONDS_MAX = 600;

  public TortureOptions {
    if (nodes < 3 || nodes > 5 || shards < 1 || shards > 8 || seconds < 1 || rate < 1) {
      throw new IllegalArgumentException(
          "a run needs 3 to 5 nodes, 1 to 8 shards, at least 1 second and 1 message per second");
    }
    if ((long) seconds * rate > OutcomeLedger.MESSAGES_MAX) {
      throw new IllegalArgumentException(
          "duration times rate exceeds "
              + OutcomeLedger.MESSAGES_MAX
              + " messages; reduce the duration or the rate");
    }
    faults = Set.copyOf(faults);
    for (FaultKind fault : faults) {
      if (!fault.fits(load)) {
        throw new IllegalArgumentException(
            "the fault %s needs --load %s"
                .formatted(fault.label(), load == LoadKind.ALL ? "smtp" : "all"));
      }
    }
    // The other faults take for granted that each node has each shard.
    if (faults.contains(FaultKind.SHARD_OUT) && (faults.size() > 1 || nodes < 5 || shards < 2)) {
      throw new IllegalArgumentException("the fault shard-out " + SHARD_OUT_NEEDS);
    }
    if (!plan.map(FaultPlan::faults).orElse(Set.of()).stream().allMatch(faults::contains)) {
      throw new IllegalArgumentException(
          "the plan contains faults that are not in the list of faults");
    }
  }

  /** Returns options for a plan that is derived from the seed. */
  public static TortureOptions ofSeed(
      long seed,
      int nodes,
      int shards,
      int seconds,
      Set<FaultKind> faults,
      LoadKind load,
      int rate) {
    return new TortureOptions(
        seed,
        nodes,
        shards,
        seconds,
        faults,
        load,
        rate,
        Optional.empty(),
        Optional.empty(),
        Timeouts.LONG,
        Optional.empty());
  }

  /** Returns options for the given plan, with three nodes, one shard and short timeouts. */
  public static TortureOptions ofPlan(long seed, FaultPlan plan, LoadKind load) {
    return new TortureOptions(
        seed,
        3,
        1,
        PLAN_SECONDS_MAX,
        plan.faults(),
        load,
        load.rate(),
        Optional.empty(),
        Optional.of(plan),
        Timeouts.SHORT,
        Optional.empty());
  }

  /** Returns a copy that adds the bug to every node. */
  public TortureOptions withSeededBug(SeededBug bug) {
    return new TortureOptions(
        seed, nodes, shards, seconds, faults, load, rate, Optional.of(bug), plan, timeouts, other);
  }

  /** Returns a copy whose nodes start with the build in this directory. */
  public TortureOptions withOther(Path directory) {
    return new TortureOptions(
        seed,
        nodes,
        shards,
        seconds,
        faults,
        load,
        rate,
        seededBug,
        plan,
        timeouts,
        Optional.of(directory));
  }

  /** Returns the number of nodes that are not members at first, but can join the cluster. */
  int additionalNodes() {
    return faults.stream().anyMatch(FaultKind::changesMembers)
        ? PlannedMembers.additionalNodes(nodes)
        : 0;
  }

  /** Returns the value of {@code cluster.replicas}. */
  int replicas() {
    return faults.contains(FaultKind.SHARD_OUT) ? 3 : 5;
  }

  /** Returns the number of replicas of the control group and all shards together. */
  int totalReplicas(int members, int presentShards) {
    return members + presentShards * Math.min(members, replicas());
  }

  /** Returns the highest number of shards that the run can reach. */
  int shardsMax() {
    return faults.contains(FaultKind.ADD_SHARD) ? Math.max(shards, FaultKind.SHARDS_MAX) : shards;
  }

  /** Returns the given plan, or else the plan that is derived from the seed. */
  FaultPlan effectivePlan() {
    return plan.orElseGet(() -> FaultPlan.of(seed, nodes, shards, seconds, faults));
  }
}
