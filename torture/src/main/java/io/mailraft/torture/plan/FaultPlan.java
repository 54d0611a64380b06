package io.mailraft.torture.plan;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Rounds of faults for a run, as a pure function of seed, number of nodes and number of shards. A
 * round is a pause, then one or two faults, then the recovery of the cluster, which takes as long
 * as the cluster needs.
 *
 * <p>Two faults of a round never affect the same node. A majority of the nodes never loses its data
 * in the same round, except in a restore or a recovery. A sickness affects a minority, and is the
 * only fault of its round.
 *
 * @param rounds rounds in order; the plan has more rounds than a run can complete
 */
public record FaultPlan(List<Round> rounds) {
  private static final int PAUSE_MILLIS_MIN = 2_000;
  private static final int PAUSE_MILLIS_MAX = 7_000;

  /**
   * In every third round, the pause is longer than the time in which a disruption can explain
   * duplicates. A duplicate without a cause is therefore always detected.
   */
  private static final int LONG_PAUSE_EVERY = 3;

  private static final int LONG_PAUSE_MILLIS_MIN = 14_000;
  private static final int LONG_PAUSE_MILLIS_MAX = 20_000;
  private static final int FAULT_MILLIS_MIN = 500;
  private static final int FAULT_MILLIS_MAX = 9_000;

  /** Shortest duration of a round. The number of rounds is derived from it. */
  private static final int ROUND_MILLIS_MIN = PAUSE_MILLIS_MIN + FAULT_MILLIS_MIN;

  /**
   * One round.
   *
   * @param pauseMillis pause before the first fault
   * @param faultInjections faults ordered by delay; empty if the round is only a pause
   */
  public record Round(int pauseMillis, List<FaultInjection> faultInjections) {
    public Round {
      faultInjections = List.copyOf(faultInjections);
    }

    @Override
    public String toString() {
      return "pause %.1f s, then %s"
          .formatted(
              pauseMillis / 1e3,
              faultInjections.isEmpty()
                  ? "no fault"
                  : String.join(
                      " and ", faultInjections.stream().map(FaultInjection::toString).toList()));
    }
  }

  public FaultPlan {
    rounds = List.copyOf(rounds);
  }

  /** Returns the faults of all rounds. */
  public Set<FaultKind> faults() {
    return rounds.stream()
        .flatMap(round -> round.faultInjections().stream())
        .map(FaultInjection::fault)
        .collect(Collectors.toCollection(() -> EnumSet.noneOf(FaultKind.class)));
  }

  /**
   * Returns the plan of a seed.
   *
   * @param nodes number of members at first, 3 or more
   * @param shards number of shards, 1 or more
   * @param seconds duration of the fault injection
   * @param faults faults that the plan may contain; without any, all rounds are pauses
   */
  public static FaultPlan of(long seed, int nodes, int shards, int seconds, Set<FaultKind> faults) {
    if (nodes < 3 || shards < 1) {
      throw new IllegalArgumentException("a plan needs at least 3 nodes and 1 shard");
    }
    Random random = new Random(seed * 31 + nodes * 7L + shards);
    List<FaultKind> unused = new ArrayList<>();
    List<Round> rounds = new ArrayList<>();
    PlannedMembers members = new PlannedMembers(nodes);
    for (long millis = 0; millis < seconds * 1000L; millis += ROUND_MILLIS_MIN) {
      boolean longPause = rounds.size() % LONG_PAUSE_EVERY == LONG_PAUSE_EVERY - 1;
      Round round = round(random, pause(random, longPause), members, shards, faults, unused);
      round.faultInjections().forEach(members::apply);
      rounds.add(round);
    }
    return new FaultPlan(rounds);
  }

  private static int pause(Random random, boolean longPause) {
    return longPause
        ? random.nextInt(LONG_PAUSE_MILLIS_MIN, LONG_PAUSE_MILLIS_MAX)
        : random.nextInt(PAUSE_MILLIS_MIN, PAUSE_MILLIS_MAX);
  }

  private static Round round(
      Random random,
      int pause,
      PlannedMembers members,
      int shards,
      Collection<FaultKind> faults,
      List<FaultKind> unused) {
    if (faults.isEmpty()) {
      return new Round(pause, List.of());
    }
    FaultKind fault = nextFault(random, faults, unused);
    List<FaultInjection> faultInjections = new ArrayList<>();
    faultInjections.add(faultInjection(random, members.possible(fault), members, shards));
    FaultInjection first = faultInjections.getFirst();
    if (first.leader() < 0 && !first.fault().isAlone() && random.nextInt(3) == 0) {
      FaultKind second = nextFault(random, faults, unused);
      secondFault(random, first, members.possible(second), members)
          .ifPresentOrElse(faultInjections::add, () -> unused.add(second));
    }
    return new Round(pause, faultInjections);
  }

  /** Returns a random fault. A fault is repeated only after all others were selected. */
  private static FaultKind nextFault(
      Random random, Collection<FaultKind> faults, List<FaultKind> unused) {
    if (unused.isEmpty()) {
      unused.addAll(EnumSet.copyOf(faults));
    }
    return unused.remove(random.nextInt(unused.size()));
  }

  private static FaultInjection faultInjection(
      Random random, FaultKind fault, PlannedMembers members, int shards) {
    int millis =
        fault.isSickness()
            ? fault.sicknessMillis()
            : random.nextInt(FAULT_MILLIS_MIN, FAULT_MILLIS_MAX);
    int choice = random.nextInt(10);
    if (!fault.affectsNodes()) {
      return new FaultInjection(
          fault, List.of(), FaultInjection.NONE, 0, 0, millis, Optional.empty());
    }
    if (fault == FaultKind.JOIN || fault == FaultKind.REMOVE) {
      return FaultInjection.ofNodes(fault, millis, members.targetOf(fault));
    }
    Optional<FileDamage> fileDamage = fileDamage(random, fault);
    // A sick leader harms more than a sick follower.
    if (fault == FaultKind.SHARD_OUT || choice < (fault.isSickness() ? 6 : 4)) {
      return new FaultInjection(fault, List.of(), random.nextInt(shards), 0, 0, millis, fileDamage);
    }
    int targets =
        fault.losesData() || fault == FaultKind.DRAIN || fault.isSickness()
            ? (choice < 7 || fault.cutsLink() ? 1 : members.minority())
            : (choice < 7 ? 1 : choice < 9 ? members.size() / 2 + 1 : members.size());
    return new FaultInjection(
        fault,
        randomNodes(random, members, targets),
        FaultInjection.NONE,
        0,
        0,
        millis,
        fileDamage);
  }

  private static Optional<FileDamage> fileDamage(Random random, FaultKind fault) {
    if (fault != FaultKind.CORRUPT) {
      return Optional.empty();
    }
    List<FileDamage.Kind> kinds = List.of(FileDamage.Kind.values());
    FileDamage.Kind kind = kinds.get(random.nextInt(kinds.size()));
    int choice = random.nextInt(3);
    return Optional.of(new FileDamage(kind, choice == 0, choice == 2));
  }

  /** Returns a second fault for nodes that the first fault does not affect. */
  private static Optional<FaultInjection> secondFault(
      Random random, FaultInjection first, FaultKind fault, PlannedMembers members) {
    if (fault.isAlone() || (fault.isMaintenance() && fault == first.fault())) {
      return Optional.empty();
    }
    int delay = random.nextInt(first.millis());
    int millis = random.nextInt(FAULT_MILLIS_MIN, FAULT_MILLIS_MAX);
    if (!fault.affectsNodes()) {
      return Optional.of(
          new FaultInjection(
              fault, List.of(), FaultInjection.NONE, 0, delay, millis, Optional.empty()));
    }
    if (fault.losesData() && first.nodesLosingData() + 1 > members.minority()) {
      return Optional.empty();
    }
    List<Integer> candidates =
        (fault == FaultKind.JOIN || fault == FaultKind.REMOVE
                ? List.of(members.targetOf(fault))
                : members.numbers())
            .stream().filter(number -> !first.targets().contains(number)).toList();
    if (candidates.isEmpty()) {
      return Optional.empty();
    }
    int target = candidates.get(random.nextInt(candidates.size()));
    return Optional.of(
        new FaultInjection(
            fault,
            List.of(target),
            FaultInjection.NONE,
            0,
            delay,
            millis,
            fileDamage(random, fault)));
  }

  private static List<Integer> randomNodes(Random random, PlannedMembers members, int count) {
    List<Integer> all = new ArrayList<>(members.numbers());
    Collections.shuffle(all, random);
    return all.subList(0, count).stream().sorted().toList();
  }
}
