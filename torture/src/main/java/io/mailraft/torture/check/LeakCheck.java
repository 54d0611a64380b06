package io.mailraft.torture.check;

import io.mailraft.testkit.cluster.NodeProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Check of the number of open files and threads, and of the memory use, of every node after each
 * recovery. Resources that a node does not close after a fault add up here. The JVM limits the heap
 * itself: a heap leak ends the process.
 */
public final class LeakCheck {
  private static final int FILES_MAX = 600;
  private static final int THREADS_MAX = 100;

  /** Each group has threads of its own, and some for each other node. */
  private static final int THREADS_PER_REPLICA_MAX = 8;

  private static final long MEMORY_KIB_MAX = 900L << 10;

  /** Resource use of a process. */
  private record Usage(int files, int threads, long memoryKib) {
    Usage max(Usage other) {
      return new Usage(
          Math.max(files, other.files),
          Math.max(threads, other.threads),
          Math.max(memoryKib, other.memoryKib));
    }
  }

  private final Map<String, Usage> peakByNode = new HashMap<>();
  private final Usage limits;

  /**
   * @param groups number of groups of which each node has a replica
   */
  public LeakCheck(int nodes, int groups) {
    this.limits =
        new Usage(
            FILES_MAX, THREADS_MAX + THREADS_PER_REPLICA_MAX * nodes * groups, MEMORY_KIB_MAX);
  }

  /** Measures a running node. */
  public void measure(NodeProcess node) throws IOException {
    try {
      readUsage(node);
    } catch (IOException e) {
      if (node.isAlive()) {
        throw e;
      } // The process exited in the meantime; another check reports this.
    }
  }

  private void readUsage(NodeProcess node) throws IOException {
    Path process = Path.of("/proc", String.valueOf(node.pid()));
    int files;
    try (Stream<Path> open = Files.list(process.resolve("fd"))) {
      files = Math.toIntExact(open.count());
    }
    List<String> status = Files.readAllLines(process.resolve("status"));
    Usage usage =
        new Usage(files, Math.toIntExact(number(status, "Threads:")), number(status, "VmRSS:"));
    peakByNode.merge(node.id(), usage, Usage::max);
  }

  private static long number(List<String> status, String name) throws IOException {
    return status.stream()
        .filter(line -> line.startsWith(name))
        .map(line -> line.substring(name.length()).strip().split(" ", 2)[0])
        .mapToLong(Long::parseLong)
        .findFirst()
        .orElseThrow(() -> new IOException("no " + name + " in the process status"));
  }

  /** Returns a finding for each node that exceeded a limit. */
  public List<CheckFailure> findings() {
    List<CheckFailure> findings = new ArrayList<>();
    peakByNode.forEach(
        (node, usage) -> {
          if (!usage.max(limits).equals(limits)) {
            findings.add(
                new CheckFailure(
                    Check.LEAKS,
                    node + " used " + describe(usage) + "; the limits are " + describe(limits)));
          }
        });
    return findings;
  }

  /** Returns the highest values of all nodes as text. */
  public String peakUsage() {
    return describe(peakByNode.values().stream().reduce(new Usage(0, 0, 0), Usage::max));
  }

  private static String describe(Usage usage) {
    return "%d open files, %d threads, %d MiB resident"
        .formatted(usage.files(), usage.threads(), usage.memoryKib() >> 10);
  }
}
