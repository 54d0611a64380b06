package io.mailraft.torture.plan;

import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * One fault of a round.
 *
 * @param fault kind of fault
 * @param targets numbers of the target nodes, from 1; empty if the target is a leader, or if the
 *     fault does not affect nodes
 * @param leader number of the shard whose leader is the target, selected at the start of the round;
 *     {@link #NONE} if the target is not a leader
 * @param followers number of followers of this leader that are the target instead of the leader; 0
 *     for the leader
 * @param delayMillis delay from the start of the round
 * @param millis duration
 * @param fileDamage kind of damage; only for {@link FaultKind#CORRUPT}
 */
public record FaultInjection(
    FaultKind fault,
    List<Integer> targets,
    int leader,
    int followers,
    int delayMillis,
    int millis,
    Optional<FileDamage> fileDamage) {
  /** Value of {@code leader} if the target is not a leader. */
  static final int NONE = -1;

  public FaultInjection {
    targets = List.copyOf(targets);
    if (fileDamage.isPresent() != (fault == FaultKind.CORRUPT)) {
      throw new IllegalArgumentException(
          "fileDamage is required for the fault corrupt, and not allowed for " + fault);
    }
    if (leader >= 0 && !targets.isEmpty()) {
      throw new IllegalArgumentException(
          "the target is either a list of nodes or a leader, not both");
    }
    if (followers < 0 || (followers > 0 && leader < 0)) {
      throw new IllegalArgumentException("followers need a leader");
    }
  }

  /** Returns a fault of these nodes, without delay. */
  public static FaultInjection ofNodes(FaultKind fault, int millis, Integer... nodes) {
    return new FaultInjection(fault, List.of(nodes), NONE, 0, 0, millis, Optional.empty());
  }

  /** Returns a fault of the sink, without delay. */
  static FaultInjection ofSink(FaultKind fault, int millis) {
    return new FaultInjection(fault, List.of(), NONE, 0, 0, millis, Optional.empty());
  }

  /** Returns a fault of a shard leader, without delay. */
  public static FaultInjection ofLeader(FaultKind fault, int shard, int millis) {
    return new FaultInjection(fault, List.of(), shard, 0, 0, millis, Optional.empty());
  }

  /** Returns a fault of this number of followers of a shard leader, without delay. */
  static FaultInjection ofFollowers(FaultKind fault, int shard, int followers, int millis) {
    return new FaultInjection(fault, List.of(), shard, followers, 0, millis, Optional.empty());
  }

  /** Returns a copy with this delay from the start of the round. */
  FaultInjection after(int delay) {
    return new FaultInjection(fault, targets, leader, followers, delay, millis, fileDamage);
  }

  /** Returns the number of nodes that lose their data. */
  int nodesLosingData() {
    return fault.losesData() ? Math.max(1, Math.max(followers, targets.size())) : 0;
  }

  private String targetText() {
    if (followers > 0) {
      return " " + followers + " followers of shard-" + leader;
    }
    if (leader >= 0) {
      return " the leader of shard-" + leader;
    }
    return targets.isEmpty()
        ? ""
        : " " + String.join(" ", targets.stream().map(number -> "n" + number).toList());
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "%s%s%s after %.1f s for %.1f s",
        fault.label(),
        targetText(),
        fileDamage.map(how -> ", " + how).orElse(""),
        delayMillis / 1e3,
        millis / 1e3);
  }
}
