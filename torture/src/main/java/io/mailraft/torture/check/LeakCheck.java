package io.mailraft.torture.check;

import io.mailraft.demo.cluster.NodeProcess;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Check of the number of open files and threads, and of the memory use, of every node after each
 * recovery. Resources that a node does not close after a fault add up here. The JVM limits the heap
 * itself: a heap leak ends the process.
 */
public final class LeakCheck {
  private static final int FILES_MAX = 600;
  private static final Set<String> DATA_FILES = Set.of("sst", "blob");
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
  private final Map<String, String> filesAboveLimit = new HashMap<>();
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
    Map<String, Integer> kinds = openFiles(process.resolve("fd"));
    int files = kinds.values().stream().mapToInt(Integer::intValue).sum();
    if (files > FILES_MAX) {
      filesAboveLimit.put(node.id(), "; files by kind: " + kinds);
    }
    List<String> status = Files.readAllLines(process.resolve("status"));
    Usage usage =
        new Usage(files, Math.toIntExact(number(status, "Threads:")), number(status, "VmRSS:"));
    peakByNode.merge(node.id(), usage, Usage::max);
  }

  /**
   * Counts file descriptors by kind, like {@code socket} or {@code jar}. Omits one descriptor for
   * each existing data file of RocksDB, because each group keeps up to 512 of them open by design.
   */
  static Map<String, Integer> openFiles(Path descriptors) throws IOException {
    Map<String, Integer> kinds = new TreeMap<>();
    Set<String> dataFiles = new HashSet<>();
    try (DirectoryStream<Path> links = Files.newDirectoryStream(descriptors)) {
      for (Path link : links) {
        try {
          String target = Files.readSymbolicLink(link).toString();
          String kind = kind(target);
          if (!DATA_FILES.contains(kind) || !dataFiles.add(target)) {
            kinds.merge(kind, 1, Integer::sum);
          }
        } catch (NoSuchFileException e) {
          // The node has closed this file in the meantime.
        }
      }
    }
    return kinds;
  }

  private static String kind(String target) {
    if (!target.startsWith("/")) {
      return target.substring(0, target.indexOf(':'));
    }
    int dot = target.lastIndexOf('.');
    return dot > target.lastIndexOf('/') ? target.substring(dot + 1) : "other";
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
    peakByNode.forEach((node, usage) -> {
      if (!usage.max(limits).equals(limits)) {
        findings.add(
            new CheckFailure(
                Check.LEAKS,
                node
                    + " used "
                    + describe(usage)
                    + "; the limits are "
                    + describe(limits)
                    + filesAboveLimit.getOrDefault(node, "")));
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
