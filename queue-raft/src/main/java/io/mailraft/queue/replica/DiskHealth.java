package io.mailraft.queue.replica;

import io.mailraft.api.link.HealthReport;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.queue.control.Assignments;
import io.mailraft.queue.control.ClusterState;
import io.mailraft.queue.control.NodeDrain;
import io.mailraft.queue.control.NodeDrains;
import io.mailraft.queue.health.DiskLatency;
import io.mailraft.queue.health.FaultCause;
import io.mailraft.queue.health.HealthReports;
import io.mailraft.queue.health.NodeFaults;
import io.mailraft.replication.raft.member.CurrentMembers;
import io.mailraft.replication.raft.member.Member;
import io.mailraft.runtime.task.PeriodicTasks;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Checks of this node's disk, and their comparison with those of the other nodes (I14). Only two
 * threads of its own access the disk, so no caller waits for a disk that hangs.
 */
final class DiskHealth {
  private static final Duration RECLAIM_INTERVAL = Duration.ofSeconds(5);

  /**
   * Checks of a nearly full disk after which its node gives up its claims. By then the node has
   * freed what it can, and disks that fill up together are all nearly full.
   */
  private static final int FULL_CHECKS = 10;

  private final String self;
  private final Path probeFile;
  private final DiskSpaceMonitor space;
  private final CurrentMembers members;
  private final HealthReports reports;
  private final DiskLatency latency = new DiskLatency();

  /** Used only by the thread that calls {@link #leavesClaims}. */
  private int fullChecks;

  /**
   * @param directory directory of the logs
   * @param faults gets the detectors of the disk
   */
  DiskHealth(
      String self,
      Path directory,
      DiskSpaceMonitor space,
      CurrentMembers members,
      NodeFaults faults,
      HealthReports reports) {
    this.self = self;
    this.probeFile = directory.resolve("disk-probe");
    this.space = space;
    this.members = members;
    this.reports = reports;
    faults.watch(FaultCause.DISK_FULL, space::problem);
    faults.watch(FaultCause.DISK_SLOW, () -> latency.detail(FaultCause.DISK_SLOW));
    faults.watch(FaultCause.DISK_HUNG, () -> latency.detail(FaultCause.DISK_HUNG));
  }

  /**
   * Starts the checks. The directory of the logs must exist.
   *
   * @param upkeep runner of tasks that must not block, also used for the detectors of faults
   * @param reclaim frees disk space; must not block
   */
  void start(PeriodicTasks tasks, PeriodicTasks upkeep, Runnable reclaim) {
    // Platform threads, because a virtual one would hold its carrier while the disk hangs.
    tasks
        .group(Thread.ofPlatform().daemon().name("disk-probe"))
        .every("disk-probe", DiskLatency.WRITE_INTERVAL, this::probe);
    tasks
        .group(Thread.ofPlatform().daemon().name("disk-space"))
        .every("disk-space", DiskSpaceMonitor.CHECK_INTERVAL, space::check);
    upkeep.every("disk-latency", DiskLatency.SAMPLE_INTERVAL, this::sample);
    upkeep.every(
        "disk-reclaim",
        RECLAIM_INTERVAL,
        () -> {
          if (space.full()) {
            reclaim.run();
          }
        });
  }

  /** Writes as a commit does: it overwrites a part of a file, and syncs only the data. */
  private void probe() throws IOException {
    latency.onWriteStarted();
    try (FileChannel file = openProbeFile()) {
      file.write(ByteBuffer.allocate(Long.BYTES).putLong(System.nanoTime()).flip(), 0);
      file.force(false);
    }
    latency.onWritten();
  }

  private FileChannel openProbeFile() throws IOException {
    try {
      return FileChannel.open(probeFile, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    } catch (IOException e) {
      // The disk does not hang. For example, clients can use up the file descriptors.
      latency.onWritten();
      throw e;
    }
  }

  private void sample() {
    List<String> nodes = voters();
    List<HealthReport> others =
        nodes.stream()
            .filter(node -> !node.equals(self))
            .flatMap(node -> reports.of(node).stream())
            .toList();
    latency.sample(nodes.size(), others);
  }

  /** Returns this node and the other members, except those that are still joining. */
  private List<String> voters() {
    Set<String> joining = members.list().names(Member.State.JOINING);
    return members.addresses().keySet().stream()
        .filter(node -> node.equals(self) || !joining.contains(node))
        .toList();
  }

  /** Returns a report of this node with the wait and the space of its disk. */
  HealthReport addTo(HealthReport report) {
    return report.toBuilder()
        .setDiskWaitPercent(latency.waitPercent())
        .setDiskFreeBytes(space.freeBytes())
        .setDiskBytes(space.totalBytes())
        .build();
  }

  /**
   * Returns whether this node should let its lease expire because its disk is nearly full. It does
   * so only if healthy nodes serve all zones, because only deliveries can free the space. Called
   * once per {@link HealthReports#INTERVAL}.
   */
  boolean leavesClaims(ClusterState state, Optional<ClusterDocumentSettings> settings) {
    fullChecks = space.full() ? Math.min(FULL_CHECKS, fullChecks + 1) : 0;
    return fullChecks == FULL_CHECKS
        && settings.isPresent()
        && areAllZonesServed(state, settings.get(), this::isOtherHealthyNode);
  }

  private boolean isOtherHealthyNode(String node) {
    return !node.equals(self)
        && reports.of(node).filter(report -> report.getFaultsCount() == 0).isPresent();
  }

  /** Returns whether these nodes alone could serve each zone that is not suspended. */
  private static boolean areAllZonesServed(
      ClusterState state, ClusterDocumentSettings settings, Predicate<String> nodes) {
    Map<String, NodeDrain> drains = new HashMap<>(state.drains());
    state.nodes().keySet().stream()
        .filter(nodes.negate())
        .forEach(node -> drains.put(node, new NodeDrain("", "", 0, 0)));
    return state.nodes().keySet().stream().anyMatch(nodes)
        && Assignments.of(state.with(new NodeDrains(drains)), settings).zones().entrySet().stream()
            .filter(zone -> !state.targets().zones().contains(zone.getKey()))
            .noneMatch(zone -> zone.getValue().isEmpty());
  }

  /** Returns why a shard that this node leads must store no mail; empty if it may. */
  Optional<String> lackOfSpace(String group) {
    List<String> replicas =
        voters().stream().filter(node -> members.list().hasReplica(node, group)).toList();
    return lackOfSpace(
        replicas,
        node -> node.equals(self) ? space.full() : reports.has(node, FaultCause.DISK_FULL),
        node -> node.equals(self) || reports.of(node).isPresent());
  }

  /**
   * Returns why no mail may be stored on these replicas. A nearly full replica still gets all mail,
   * and stops when its disk is full. That is harmless only if a majority remains without it.
   */
  static Optional<String> lackOfSpace(
      List<String> replicas, Predicate<String> isFull, Predicate<String> answers) {
    List<String> full = replicas.stream().filter(isFull).sorted().toList();
    if (full.isEmpty()
        || replicas.stream().filter(answers.and(isFull.negate())).count() > replicas.size() / 2) {
      return Optional.empty();
    }
    return Optional.of(
        "no majority of the nodes has enough disk space; free disk space on "
            + String.join(", ", full)
            + ", or lower queue.minFreeBytes");
  }
}
