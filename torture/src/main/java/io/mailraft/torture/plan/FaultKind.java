package io.mailraft.torture.plan;

import io.mailraft.torture.check.LeadershipMonitor;
import io.mailraft.torture.check.SickNodeCheck;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/** Faults that the torture test can inject. */
public enum FaultKind {
  /** SIGKILL; the node is restarted at the end. */
  KILL,
  /** SIGSTOP, and SIGCONT at the end. The duration can be shorter or longer than a lease. */
  FREEZE,
  /** SIGTERM to all target nodes at the same time; they are restarted at the end. */
  STOP,
  /** The sink rejects all recipients with 451. */
  SINK_BUSY,
  /**
   * The sink delays every message by 1.5 s, so that many deliveries are in progress. In half of the
   * connections it delays the reply to DATA, in the others it delays reading the content.
   */
  SINK_SLOW,
  /** The node is killed and its data directory is emptied. The node must rejoin. */
  WIPE,
  /** Data files of the node are damaged, see {@link FileDamage}. The node must rejoin. */
  CORRUPT,
  /**
   * The data directory of the node is copied, and set back to the copy at the end. The node must
   * rejoin.
   */
  OLD_DISK,
  /** The machine of the node loses power. Data that was not synced to disk is lost. */
  POWER_CUT,
  /** The disk of the node is full. */
  DISK_FULL,
  /** The disk of the node becomes read-only, as ext4 does after a device error. */
  READ_ONLY,
  /** The first fdatasync and the first fsync of each thread fail with EIO. */
  DISK_ERROR,
  /** Every fdatasync and fsync takes an additional 100 ms. */
  DISK_SLOW,
  /** The node is disconnected from all other nodes, but not from clients and the sink. */
  CUT,
  /** The node has no network. */
  ISOLATE,
  /** Packets from the node to other nodes are dropped. Packets in the other direction arrive. */
  ONE_WAY,
  /**
   * The target nodes cannot reach each other. A single target node cannot reach its neighbour. All
   * other connections work.
   */
  PART,
  /** 20% of the packets to and from the node are lost. */
  LOSS,
  /** Packets to and from the node are delayed by 25 ms, round trips by 50 ms. */
  DELAY,
  /**
   * The wall clock of the node jumps forward or back by one day, and back to the correct time at
   * the end.
   */
  CLOCK,
  /**
   * Another node joins the cluster, and is a member in the following rounds. If no node is left,
   * the plan uses {@link #REMOVE}.
   */
  JOIN,
  /**
   * The last node that has joined is removed from the cluster. If there is none, the plan uses
   * {@link #JOIN}.
   */
  REMOVE,
  /** The node is removed from the cluster. At the end, it joins again with an empty directory. */
  REINSTALL,
  /** The node drains until the end. */
  DRAIN,
  /**
   * The target nodes are restarted with the other build, one after the other: with the newer one,
   * or back to the older one. See {@code RollingUpgrade}.
   */
  UPGRADE,
  /** All writes to the disk of the node hang. */
  DISK_HUNG,
  /** Every fdatasync and fsync takes an additional 3 s. */
  DISK_VERY_SLOW,
  /** The disk of the node has less free space than {@code queue.minFreeBytes}. */
  DISK_NEARLY_FULL,
  /** Like {@link #READ_ONLY}, but for a minute. */
  DISK_STAYS_READ_ONLY,
  /** The connections of the node to all receivers are refused. */
  SMTP_REJECTED,
  /** The packets of the node to all receivers are dropped. */
  SMTP_DROPPED,
  /** The packets of the node to its name server are dropped. */
  DNS_DROPPED,
  /** The machine of the node loses its address of the pool. */
  ADDRESS_LOST,
  /** The packets of the node to the proxy of a source are dropped. */
  PROXY_DROPPED,
  /** The link between the node and one other node is cut in both directions. */
  LINK_CUT,
  /** Packets from the node to one other node are dropped. */
  LINK_ONE_WAY,
  /**
   * The busiest TCP connection between the node and each other node loses all packets. New
   * connections work.
   */
  BUSY_CONNECTIONS_DROPPED,
  /** Like {@link #BUSY_CONNECTIONS_DROPPED}, but for a random half of the connections. */
  SOME_CONNECTIONS_DROPPED,
  /** Large packets between the node and the other nodes are dropped: an MTU black hole. */
  LARGE_PACKETS_DROPPED,
  /**
   * The load pauses behind a firewall that forgets idle connections between nodes. No node is sick.
   */
  QUIET_TIME,
  /** Like {@link #CUT}, but for a minute, and on a minority. */
  CUT_OFF,
  /** Like {@link #CLOCK}, but for a minute, and on a minority. */
  WRONG_CLOCK,
  /**
   * The node is restarted with a longer {@code cluster.leaseTerm} than the others. After half of
   * the time, it is also disconnected from them.
   */
  LEASE_TERM,
  /** Two of the three replicas of a shard are killed. Another shard keeps its majority. */
  SHARD_OUT,
  /** Every fdatasync and fsync of all nodes takes an additional 600 ms. No node is sick. */
  ALL_DISKS_SLOW,
  /**
   * Each round trip between two nodes takes 40 ms. No node is sick, and throttles keep their rate.
   */
  FAR_APART,
  /** The cluster gets another shard, up to {@link #SHARDS_MAX}. */
  ADD_SHARD,
  /** The cluster document gets other names for the addresses of its pool. */
  CHANGE_DOCUMENT,
  /** All nodes lose their data. A backup with queued mail is restored in a new cluster. */
  RESTORE,
  /** All nodes except one lose their data. This node is recovered, and the others join it. */
  RECOVER;

  /** Number of shards above which {@link #ADD_SHARD} adds none. */
  public static final int SHARDS_MAX = 4;

  private static final Duration LEAVE_MAX = Duration.ofSeconds(30);
  private static final Duration LEAVE_MAX_IF_DROPPED = Duration.ofSeconds(90);

  /**
   * Returns whether the fault affects nodes. It may affect any number of them: accepted mail may be
   * delayed, but not lost.
   */
  boolean affectsNodes() {
    return !EnumSet.of(SINK_BUSY, SINK_SLOW, QUIET_TIME, ALL_DISKS_SLOW, FAR_APART).contains(this)
        && !isMaintenance();
  }

  /** Returns whether the fault lasts long, affects a minority, and I14 is checked meanwhile. */
  public boolean isSickness() {
    return EnumSet.range(DISK_HUNG, FAR_APART).contains(this);
  }

  /** Returns whether the fault is work of an operator on the whole cluster. */
  public boolean isMaintenance() {
    return EnumSet.range(ADD_SHARD, RECOVER).contains(this);
  }

  /** Returns whether the fault is the only one of its round. */
  boolean isAlone() {
    return isSickness() || this == OLD_DISK || this == RESTORE || this == RECOVER;
  }

  /** Returns whether the fault concerns the link between its target and one other node. */
  public boolean cutsLink() {
    return this == LINK_CUT || this == LINK_ONE_WAY;
  }

  /**
   * Returns whether the fault drops a part of the traffic between its target and all other nodes.
   */
  public boolean affectsPeers() {
    return EnumSet.range(BUSY_CONNECTIONS_DROPPED, LARGE_PACKETS_DROPPED).contains(this);
  }

  /** Returns the time within which mail leaves during this sickness (I14). */
  public Duration leaveMax() {
    return this == SMTP_DROPPED || this == DNS_DROPPED ? LEAVE_MAX_IF_DROPPED : LEAVE_MAX;
  }

  /** Returns how the cause begins with which the status must report this sickness. */
  public String reportedCause() {
    return switch (this) {
      case DISK_HUNG -> "disk-hung";
      case DISK_NEARLY_FULL -> "disk-full";
      case DISK_VERY_SLOW -> "disk-";
      case DISK_STAYS_READ_ONLY -> "storage-failed";
      case ADDRESS_LOST -> "address-missing";
      case PROXY_DROPPED -> "proxy-failed";
      case SMTP_REJECTED, SMTP_DROPPED -> "no-connections";
      case DNS_DROPPED -> "no-dns";
      case LINK_CUT, LINK_ONE_WAY -> "link-cut";
      case WRONG_CLOCK -> "wrong-clock";
      case LEASE_TERM -> "cluster.leaseTerm";
      case CUT_OFF, SHARD_OUT -> SickNodeCheck.NOT_LIVE;
      case BUSY_CONNECTIONS_DROPPED, SOME_CONNECTIONS_DROPPED -> SickNodeCheck.REPAIRABLE;
      default -> "";
    };
  }

  /** Returns the duration of this sickness. Mail that waits for its end exceeds the limit. */
  int sicknessMillis() {
    return Math.toIntExact(Math.max(60_000, leaveMax().plusSeconds(15).toMillis()));
  }

  /**
   * Returns whether the checks of a load allow the fault. {@link #CLOCK} can change the clocks of a
   * majority, and thus the time of the cluster, on which {@code sendAt} and idempotency keys
   * depend.
   */
  public boolean fits(LoadKind load) {
    return load == LoadKind.ALL ? this != CLOCK : !isSickness() && !isMaintenance();
  }

  /**
   * Returns whether the fault ends processes immediately, without a phase in which they are slow to
   * report outcomes.
   */
  public boolean endsProcesses() {
    return EnumSet.of(KILL, STOP, WIPE, OLD_DISK, POWER_CUT, UPGRADE, SHARD_OUT).contains(this);
  }

  /** Returns whether the fault is a change by an operator: a join, a removal or a drain. */
  public boolean changesMembers() {
    return this == JOIN || this == REMOVE || this == REINSTALL || this == DRAIN;
  }

  /**
   * Returns whether the fault can cause duplicates, because it disconnects or stops nodes. Faults
   * that only slow down a node, change its clock or block its lookups cannot, and neither can
   * changes by an operator. If a lease expires or a leader changes because of them, {@link
   * LeadershipMonitor} records a disruption.
   */
  public boolean canCauseDuplicates() {
    return affectsNodes()
        && !EnumSet.of(DISK_SLOW, DELAY, CLOCK, WRONG_CLOCK, DNS_DROPPED).contains(this)
        && !changesMembers();
  }

  /**
   * Returns whether a node loses its data. A plan never does this to a majority of the nodes at the
   * same time.
   */
  boolean losesData() {
    return EnumSet.of(WIPE, CORRUPT, OLD_DISK, REMOVE, REINSTALL).contains(this);
  }

  /** Returns the name on the command line, such as {@code sink-busy}. */
  public String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /**
   * Parses a comma-separated list of faults, or {@code none}.
   *
   * @throws IllegalArgumentException if a name is unknown
   */
  public static Set<FaultKind> parse(String labels) {
    EnumSet<FaultKind> found = EnumSet.noneOf(FaultKind.class);
    if (labels.equals("none")) {
      return found;
    }
    for (String label : labels.split(",", -1)) {
      found.add(
          Arrays.stream(values())
              .filter(fault -> fault.label().equals(label.strip()))
              .findFirst()
              .orElseThrow(() ->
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
