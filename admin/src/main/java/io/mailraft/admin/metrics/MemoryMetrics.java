package io.mailraft.admin.metrics;

import com.google.common.base.CharMatcher;
import com.google.common.base.Suppliers;
import io.mailraft.queue.replica.ReplicaHealth;
import io.mailraft.replication.raft.GroupMetrics;
import io.mailraft.runtime.memory.HeapShare;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.io.IOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/** Metrics of a node's memory: heap, direct buffers, databases, and the whole process. */
final class MemoryMetrics {
  private static final Duration MAX_AGE = Duration.ofSeconds(1);
  private static final Path STATUS = Path.of("/proc/self/status");
  private static final String RESIDENT = "VmRSS:";
  private static final int KIB = 1024;

  private MemoryMetrics() {}

  /** Registers the metrics. */
  static void bind(MeterRegistry registry, ReplicaHealth health) {
    for (HeapShare share : HeapShare.values()) {
      Tags tags = Tags.of("share", share.name().toLowerCase(Locale.ROOT));
      Gauge.builder("mailraft.memory.share.used", share::used)
          .description("Estimated use of a share of the heap")
          .baseUnit("bytes")
          .tags(tags)
          .register(registry);
      Gauge.builder("mailraft.memory.share.limit", share::limit)
          .description("Size of a share of the heap")
          .baseUnit("bytes")
          .tags(tags)
          .register(registry);
      FunctionCounter.builder("mailraft.memory.share.refusals", share, HeapShare::refusals)
          .description("Refusals, waits and evictions because a share of the heap was used up")
          .tags(tags)
          .register(registry);
    }
    MemoryMXBean memory = ManagementFactory.getMemoryMXBean();
    List<BufferPoolMXBean> pools = ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class);
    Supplier<List<GroupMetrics>> groups = Suppliers.memoizeWithExpiration(health::groups, MAX_AGE);
    gauge(
        registry,
        "heap.used",
        "Used heap, including garbage",
        () -> (double) memory.getHeapMemoryUsage().getUsed());
    gauge(
        registry,
        "heap.max",
        "Maximum heap size",
        () -> (double) memory.getHeapMemoryUsage().getMax());
    gauge(
        registry,
        "direct",
        "Direct and mapped buffers of the JVM",
        () -> (double) pools.stream().mapToLong(BufferPoolMXBean::getMemoryUsed).sum());
    gauge(registry, "resident", "Resident set of the process", MemoryMetrics::resident);
    gauge(
        registry,
        "rocksdb.cache",
        "Block cache of the databases, including write buffers that are charged to it",
        () -> (double) health.cacheBytes());
    gauge(
        registry,
        "rocksdb.memtables",
        "Memtables of the databases (data that is not flushed yet)",
        () -> sum(groups.get(), group -> group.memory().memtableBytes()));
    gauge(
        registry,
        "rocksdb.table.readers",
        "Table readers of the databases, outside the block cache",
        () -> sum(groups.get(), group -> group.memory().tableReaderBytes()));
  }

  private static double sum(List<GroupMetrics> groups, ToLongFunction<GroupMetrics> of) {
    return (double) groups.stream().mapToLong(of).sum();
  }

  /** Returns the resident set size; NaN if the system does not provide it. */
  private static double resident() {
    try {
      return Files.readAllLines(STATUS, StandardCharsets.US_ASCII).stream()
          .filter(line -> line.startsWith(RESIDENT))
          .map(CharMatcher.inRange('0', '9')::retainFrom)
          .mapToDouble(kib -> Double.parseDouble(kib) * KIB)
          .findFirst()
          .orElse(Double.NaN);
    } catch (IOException e) {
      return Double.NaN;
    }
  }

  private static void gauge(
      MeterRegistry registry, String name, String description, DoubleSupplier value) {
    Gauge.builder("mailraft.memory." + name, value::getAsDouble)
        .description(description)
        .baseUnit("bytes")
        .register(registry);
  }
}
