package io.mailraft.system.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.RunsAlone;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.CommandResult;
import io.mailraft.system.cluster.ZoneRun;
import io.mailraft.torture.faults.SyscallFault;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Throttles of the whole cluster, measured at the sink. */
@InTier(Tier.ZONES)
@RunsAlone
class ThrottledClusterTest {
  private static final int DOMAINS = 60;
  private static final int RATE = 4;
  private static final int BURST = 8;

  private static String document() {
    return "zones: { default: { connections: 60, host: 127.0.0.1, port: ${port} } }\nreceivers:\n"
        + IntStream.range(0, DOMAINS)
            .mapToObj(
                n -> "  d%d.example: { rate: %d/second, burst: %d }".formatted(n, RATE, BURST))
            .collect(Collectors.joining("\n", "", "\n"));
  }

  @Test
  void i7_rates_are_not_exceeded_while_leaders_and_nodes_are_killed() throws Exception {
    int kills = Integer.getInteger("mailraft.kills", 2);
    long seed = Long.getLong("mailraft.seed", new Random().nextInt(1_000_000));
    System.err.println("seed " + seed + " (repeat with -Dmailraft.seed=" + seed + ")");
    Random random = new Random(seed);
    try (ZoneRun run = ZoneRun.start(3, document())) {
      int queued = (kills * 15 + 40) * RATE;
      NodeProcess first = run.cluster.nodes().getFirst();
      // Otherwise, a busy machine delivers all mail before the last of it is queued.
      CommandResult.expect(0, first, "suspend", "--zone", "default", "--reason", "test");
      for (int n = 0; n < DOMAINS; n++) {
        run.queue("d" + n + ".example", queued);
      }
      CommandResult.expect(0, first, "resume", "--zone", "default", "--reason", "test");
      Await.until(
          ClusterRun.TIMEOUT, "the throttle applies", () -> run.arrived("d0.example") > BURST);
      for (int kill = 0; kill < kills; kill++) {
        NodeProcess leader = run.cluster.awaitLeader("control", ClusterRun.TIMEOUT);
        List<NodeProcess> nodes = run.cluster.nodes();
        NodeProcess target = kill % 2 == 0 ? leader : nodes.get(random.nextInt(nodes.size()));
        target.kill();
        int before = run.arrived("d0.example");
        // A restart can take so long that all earlier mail has left.
        run.queue("d0.example", 2 * RATE);
        Await.until(
            ClusterRun.TIMEOUT,
            "the other nodes continue without " + target.id(),
            () -> run.arrived("d0.example") >= before + 2 * RATE);
        target.start();
        run.cluster.awaitReady(target, ClusterRun.TIMEOUT);
        int then = run.arrived("d1.example");
        run.queue("d1.example", 2 * RATE);
        Await.until(
            ClusterRun.TIMEOUT,
            "all nodes deliver",
            () -> run.arrived("d1.example") >= then + 2 * RATE);
      }
      for (int n = 0; n < DOMAINS; n++) {
        String domain = "d" + n + ".example";
        int expected = queued + (n < 2 ? kills * 2 * RATE : 0);
        Await.until(
            ClusterRun.TIMEOUT.plusSeconds(queued / RATE),
            "all mail for " + domain + " arrives",
            () -> run.arrived(domain) >= expected);
        List<Long> times = run.sends.getOrDefault(domain, List.of());
        assertThat(times).as(domain).isNotEmpty();
        assertThat(ZoneRun.excess(times, RATE, BURST)).as(domain).isLessThanOrEqualTo(0);
      }
    }
  }

  @Test
  @Needs(Prerequisite.STRACE)
  void i7_i14_a_throttle_with_a_burst_of_one_lets_mail_pass_with_slow_disks() throws Exception {
    String document =
        """
        zones: { default: { connections: 20, host: 127.0.0.1, port: ${port} } }
        receivers:
          slow.example: { rate: 1/second, burst: 1 }
        """;
    try (ZoneRun run = ZoneRun.start(3, document);
        SyscallFault _ = slowDisk(run, 0);
        SyscallFault _ = slowDisk(run, 1);
        SyscallFault _ = slowDisk(run, 2)) {
      run.queue("slow.example", 200);
      for (int step = 1; step <= 4; step++) {
        int expected = 10 * step;
        Await.until(
            ClusterRun.TIMEOUT,
            expected + " deliveries",
            () -> run.arrived("slow.example") >= expected);
      }
      List<Long> times =
          run.sends.getOrDefault("slow.example", List.of()).stream().sorted().toList();
      System.err.printf(
          "used part of the rate: %.2f%n",
          (times.size() - 1) * 1e9 / (times.getLast() - times.getFirst()));
      assertThat(ZoneRun.excess(times, 1, 1)).isLessThanOrEqualTo(0);
    }
  }

  private static SyscallFault slowDisk(ZoneRun run, int node) throws Exception {
    return SyscallFault.slow(
        run.cluster.nodes().get(node).pid(), "fdatasync", Duration.ofMillis(100));
  }

  /** Checks for head-of-line blocking. */
  @Test
  void a_throttled_domain_does_not_delay_other_domains() throws Exception {
    sendWithThrottledDomain(5000);
  }

  @Test
  void a_throttled_domain_with_100000_deliveries_does_not_delay_other_domains() throws Exception {
    sendWithThrottledDomain(100_000);
  }

  private static void sendWithThrottledDomain(int queued) throws Exception {
    String document =
        """
        zones: { default: { connections: 20, host: 127.0.0.1, port: ${port} } }
        receivers:
          slow.example: { rate: 1/minute }
        """;
    try (ZoneRun run = ZoneRun.start(3, document)) {
      double secondsBefore = sendToOtherDomains(run, 2000);
      run.queue("slow.example", queued);
      double secondsWithBacklog = sendToOtherDomains(run, 4000);
      run.queue("slow.example", 1);
      System.err.printf(
          "4000 deliveries to other domains: %.1f s; with %d throttled deliveries: %.1f s%n",
          secondsBefore, queued, secondsWithBacklog);
      Await.until(
          ClusterRun.TIMEOUT,
          "the node names the throttle",
          () -> run.why(run.lastId).contains("limited to 1/minute by the entry slow.example"));
      List<Long> times = run.sends.getOrDefault("slow.example", List.of());
      assertThat(times).isNotEmpty().hasSizeLessThan(queued / 100);
      assertThat(ZoneRun.excess(times, 1.0 / 60, 1)).isLessThanOrEqualTo(0);
    }
  }

  /**
   * Queues 2,000 deliveries for each of two other domains, and returns the seconds until they have
   * arrived.
   */
  private static double sendToOtherDomains(ZoneRun run, int expectedArrivals) throws Exception {
    long start = System.nanoTime();
    for (int half = 0; half < 2; half++) {
      run.queue("fast.example", 1000);
      run.queue("other.example", 1000);
    }
    Await.until(
        ClusterRun.TIMEOUT,
        "the other deliveries have arrived",
        () ->
            run.arrived("fast.example") == expectedArrivals
                && run.arrived("other.example") == expectedArrivals);
    return (System.nanoTime() - start) / 1e9;
  }

  @Test
  void rates_of_zones_and_connection_limits_of_domains_apply_to_the_whole_cluster()
      throws Exception {
    String document =
        """
        zones:
          default: { connections: 60, host: 127.0.0.1, port: ${port}, rate: 50/second }
        receivers:
          few.example: { connections: 4, per: cluster }
        """;
    try (ZoneRun run = ZoneRun.start(3, document)) {
      run.queue("few.example", 300);
      Await.until(ClusterRun.TIMEOUT, "all arrived", () -> run.arrived("few.example") == 300);
      assertThat(run.mostConnections.get()).isBetween(1, 4);
      assertThat(ZoneRun.excess(run.sends.getOrDefault("few.example", List.of()), 50, 51))
          .isLessThanOrEqualTo(0);
    }
  }

  @Test
  void the_connection_limit_of_a_zone_holds_while_nodes_are_killed_and_restarted()
      throws Exception {
    String document =
        "zones: { default: { connections: 5, host: 127.0.0.1, port: ${port}, rate: 100/second }"
            + " }\n";
    try (ZoneRun run = ZoneRun.start(3, document)) {
      for (NodeProcess target : List.copyOf(run.cluster.nodes())) {
        int before = run.arrived("any.example");
        // A restart can take so long that all earlier mail has left.
        run.queue("any.example", 2000);
        Await.until(
            Duration.ofSeconds(60), "mail flows", () -> run.arrived("any.example") > before + 50);
        target.kill();
        target.start();
        run.cluster.awaitReady(target, ClusterRun.TIMEOUT);
      }
      assertThat(run.mostConnections.get()).isBetween(1, 5);
    }
  }
}
