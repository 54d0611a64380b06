package io.mailraft.torture.plan;

import io.mailraft.torture.check.LeadershipMonitor;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/** Faults that the torture test can inject. */
public enum FaultKind {
  /** SIGKILL; the node is restarted at the end. */
  KILL(false),
  /** SIGSTOP, and SIGCONT at the end. The duration can be shorter or longer than a lease. */
  FREEZE(false),
  /** SIGTERM to all target nodes at the same time; they are restarted at the end. */
  STOP(false),
  /** The sink rejects all recipients with 451. */
  SINK_BUSY(false),
  /**
   * The sink delays every message by 1.5 s, so that many deliveries are in progress. In half of the
   * connections it delays the reply to DATA, in the others it delays reading the content.
   */
  SINK_SLOW(false),
  /** The node is killed and its data directory is emptied. The node must rejoin. */
  WIPE(false),
  /** Data files of the node are damaged, see {@link FileDamage}. The node must rejoin. */
  CORRUPT(false),
  /** The machine of the node loses power. Data that was not synced to disk is lost. */
  POWER_CUT(true),
  /** The disk of the node is full. */
  DISK_FULL(true),
  /** The disk of the node becomes read-only, as ext4 does after a device error. */
  READ_ONLY(true),
  /** The first fdatasync and the first fsync of each thread fail with EIO. */
  DISK_ERROR(true),
  /** Every fdatasync and fsync takes an additional 100 ms. */
  DISK_SLOW(true),
  /** The node is disconnected from all other nodes, but not from clients and the sink. */
  CUT(true),
  /** The node has no network. */
  ISOLATE(true),
  /** Packets from the node to other nodes are dropped. Packets in the other direction arrive. */
  ONE_WAY(true),
  /**
   * The target nodes cannot reach each other. A single target node cannot reach its neighbour. All
   * other connections work.
   */
  PART(true),
  /** 20% of the packets to and from the node are lost. */
  LOSS(true),
  /** Packets to and from the node are delayed by 25 ms, round trips by 50 ms. */
  DELAY(true),
  /**
   * The wall clock of the node jumps forward or back by one day, and back to the correct time at
   * the end.
   */
  CLOCK(true),
  /**
   * Another node joins the cluster, and is a member in the following rounds. If no node is left,
   * the plan uses {@link #REMOVE}.
   */
  JOIN(false),
  /**
   * The last node that has joined is removed from the cluster. If there is none, the plan uses
   * {@link #JOIN}.
   */
  REMOVE(false),
  /** The node is removed from the cluster. At the end, it joins again with an empty directory. */
  REINSTALL(false),
  /** The node drains until the end. */
  DRAIN(false),
  /**
   * The target nodes are restarted with the other build, one after the other: with the newer one,
   * or back to the older one. See {@code RollingUpgrade}.
   */
  UPGRADE(false);

  private final boolean needsRoot;

  FaultKind(boolean needsRoot) {
    this.needsRoot = needsRoot;
  }

  /** Returns whether the fault needs root. */
  public boolean needsRoot() {
    return needsRoot;
  }

  /**
   * Returns whether the fault affects nodes. It may affect any number of them: accepted mail may be
   * delayed, but not lost.
   */
  boolean affectsNodes() {
    return this != SINK_BUSY && this != SINK_SLOW;
  }

  /**
   * Returns whether the fault ends processes immediately, without a phase in which they are slow to
   * report outcomes.
   */
  public boolean endsProcesses() {
    return switch (this) {
      case KILL, STOP, WIPE, POWER_CUT, UPGRADE -> true;
      case FREEZE,
          SINK_BUSY,
          SINK_SLOW,
          CORRUPT,
          DISK_FULL,
          READ_ONLY,
          DISK_ERROR,
          DISK_SLOW,
          CUT,
          ISOLATE,
          ONE_WAY,
          PART,
          LOSS,
          DELAY,
          CLOCK,
          JOIN,
          REMOVE,
          REINSTALL,
          DRAIN ->
          false;
    };
  }

  /** Returns whether the fault is a change by an operator: a join, a removal or a drain. */
  public boolean changesMembers() {
    return this == JOIN || this == REMOVE || this == REINSTALL || this == DRAIN;
  }

  /**
   * Returns whether the fault can cause duplicates, because it disconnects or stops nodes. Faults
   * that only slow down a node or change its clock cannot, and neither can changes by an operator.
   * If a lease expires or a leader changes because of them, {@link LeadershipMonitor} records a
   * disruption.
   */
  public boolean canCauseDuplicates() {
    return affectsNodes()
        && this != DISK_SLOW
        && this != DELAY
        && this != CLOCK
        && !changesMembers();
  }

  /**
   * Returns whether a node loses its data. A plan never does this to a majority of the nodes at the
   * same time.
   */
  boolean losesData() {
    return this == WIPE || this == CORRUPT || this == REMOVE || this == REINSTALL;
  }

  /** Returns the name on the command line, such as {@code sink-busy}. */
  public String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /**
   * Parses a comma-separated list of faults.
   *
   * @throws IllegalArgumentException if a name is unknown
   */
  public static Set<FaultKind> parse(String labels) {
    EnumSet<FaultKind> found = EnumSet.noneOf(FaultKind.class);
    for (String label : labels.split(",", -1)) {
      found.add(
          Arrays.stream(values())
              .filter(fault -> fault.label().equals(label.strip()))
              .findFirst()
              .orElseThrow(
                  () ->
                      new IllegalArgumentException(
                          "unknown fault \"" + label.strip() + "\"; known faults: " + labels())));
    }
    return found;
  }

  /** Returns all names, separated by commas. */
  public static String labels() {
    return Arrays.stream(values()).map(FaultKind::label).collect(Collectors.joining(", "));
  }
}
