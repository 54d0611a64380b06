package io.mailraft.queue.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.link.Fault;
import io.mailraft.api.link.HealthReport;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Nodes that write and exchange reports at the real intervals, in simulated time. */
class DiskLatencyTest {
  private static final int FAST = 0;
  private static final int HUNG = Integer.MAX_VALUE;
  private static final int STEP_MILLIS = (int) DiskLatency.SAMPLE_INTERVAL.toMillis();

  private final List<Node> nodes = new ArrayList<>();
  private long nowMillis;

  private final class Node {
    private final DiskLatency latency = new DiskLatency();

    /** Each change of the fault; an empty text stands for none. */
    private final List<String> changes = new ArrayList<>();

    private HealthReport report = HealthReport.getDefaultInstance();
    private String fault = "";
    private boolean isWriting;
    private long sinceMillis;

    void step(int writeMillis) {
      if (!isWriting && nowMillis - sinceMillis >= DiskLatency.WRITE_INTERVAL.toMillis()) {
        latency.onWriteStarted();
        isWriting = true;
        sinceMillis = nowMillis;
      }
      if (isWriting && nowMillis - sinceMillis >= writeMillis) {
        latency.onWritten();
        isWriting = false;
        sinceMillis = nowMillis;
      }
      latency.sample(
          nodes.size(), nodes.stream().filter(n -> n != this).map(n -> n.report).toList());
      String found = "";
      for (FaultCause cause : FaultCause.values()) {
        found += latency.detail(cause).map(_ -> cause.label()).orElse("");
      }
      if (!found.equals(fault)) {
        fault = found;
        changes.add(found);
      }
      if (nowMillis % HealthReports.INTERVAL.toMillis() == 0) {
        report =
            HealthReport.newBuilder()
                .setDiskWaitPercent(latency.waitPercent())
                .addFaults(Fault.newBuilder().setCause(fault))
                .build();
      }
    }
  }

  /** Lets time pass, in which a write on each node takes the given time. */
  private void run(int seconds, int... writeMillis) {
    while (nodes.size() < writeMillis.length) {
      nodes.add(new Node());
    }
    for (int step = 0; step < seconds * 1000 / STEP_MILLIS; step++) {
      nowMillis += STEP_MILLIS;
      IntStream.range(0, nodes.size()).forEach(i -> nodes.get(i).step(writeMillis[i]));
    }
  }

  private List<String> changes(int node) {
    return nodes.get(node).changes;
  }

  @Test
  void i14_a_slow_disk_is_found_once_and_recovers_after_half_a_minute() {
    run(7, 3000, FAST, 100);
    assertThat(changes(0)).containsExactly("disk-slow");
    for (int round = 0; round < 5; round++) {
      run(25, FAST, FAST, 100);
      run(10, 3000, FAST, 100);
    }
    assertThat(changes(0)).containsExactly("disk-slow");
    run(40, FAST, FAST, 100);
    assertThat(changes(0)).containsExactly("disk-slow", "");
    assertThat(changes(2)).isEmpty();
  }

  @Test
  void i14_a_hung_disk_counts_as_slow_before_and_afterwards() {
    run(9, HUNG, FAST, FAST);
    assertThat(changes(0)).containsExactly("disk-slow", "disk-hung");
    run(40, FAST, FAST, FAST);
    assertThat(changes(0)).containsExactly("disk-slow", "disk-hung", "disk-slow", "");
  }

  @Test
  void i14_no_node_is_sick_if_all_disks_or_a_majority_are_slow() {
    for (int writeMillis : List.of(600, 1000, 3000, 7000)) {
      for (int third : List.of(writeMillis, FAST)) {
        run(1, writeMillis, FAST, FAST);
        run(60, writeMillis, writeMillis, third);
        run(15, FAST, FAST, FAST);
      }
    }
    assertThat(nodes).allSatisfy(node -> assertThat(node.changes).isEmpty());
  }

  @Test
  void i14_a_slow_node_works_again_if_another_disk_becomes_slow() {
    run(10, 3000, FAST, FAST);
    run(20, 3000, 3000, FAST);
    assertThat(changes(0)).containsExactly("disk-slow", "");
    assertThat(changes(1)).isEmpty();
  }

  @Test
  void a_single_long_write_or_a_somewhat_slower_disk_is_no_fault() {
    run(4, HUNG, FAST, FAST);
    run(15, FAST, FAST, FAST);
    run(60, 300, FAST, FAST);
    assertThat(changes(0)).isEmpty();
  }

  @Test
  void in_a_cluster_of_one_or_two_a_disk_is_never_slow_but_can_hang() {
    run(60, 3000);
    run(60, 3000, FAST);
    run(10, HUNG, FAST);
    run(1, FAST, FAST);
    assertThat(changes(0)).containsExactly("disk-hung", "");
  }

  @Test
  void writes_that_keep_failing_count_as_one_that_hangs() {
    DiskLatency latency = new DiskLatency();
    for (int sample = 0; sample < 90; sample++) {
      latency.onWriteStarted();
      latency.sample(1, List.of());
    }
    assertThat(latency.detail(FaultCause.DISK_HUNG))
        .contains("no write to the disk has succeeded for 9 s");
  }
}
