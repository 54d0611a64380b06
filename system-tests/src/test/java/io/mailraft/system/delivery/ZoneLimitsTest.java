package io.mailraft.system.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.SessionPoint;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.RunsAlone;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.RecordingSink;
import io.mailraft.system.cluster.ZoneRun;
import io.mailraft.testkit.ExternalAddress;
import io.mailraft.torture.faults.CleanupStack;
import java.net.InetAddress;
import java.net.SocketException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Rates and connection limits of three nodes together. */
@InTier(Tier.ZONES)
@RunsAlone
class ZoneLimitsTest {
  private static final List<String> SINKS =
      List.of("cluster", "zones", "source", "fair", "dead", "busy", "mx");

  private static final Map<String, RecordingSink> sinks = new LinkedHashMap<>();
  private static FakeDnsServer dns;
  private static final CleanupStack cleanupStack = new CleanupStack();
  private static ZoneRun run;

  /**
   * Returns an address of this machine that is not loopback, because nodes reject MX hosts with
   * loopback addresses.
   */
  private static Optional<String> externalAddress() throws SocketException {
    return ExternalAddress.find().map(InetAddress::getHostAddress);
  }

  @BeforeAll
  static void start() throws Exception {
    for (String name : SINKS) {
      String address = name.equals("mx") ? externalAddress().orElse("127.0.0.1") : "127.0.0.1";
      RecordingSink sink = RecordingSink.on(address, SinkScript.OBEDIENT);
      cleanupStack.push(sink::close);
      sinks.put(name, sink);
    }
    dns = FakeDnsServer.start();
    cleanupStack.push(dns::close);
    String settings =
        "delivery: { helo: \"${node}.example\", retry: [1s], idleTimeout: 1s,"
            + " maxRecipientsPerTransaction: 1, allowedNetworks: [\"%s\"] }\n"
                .formatted(externalAddress().orElse("127.0.0.1"))
            + "dns: { servers: [\"127.0.0.1:%d\"] }\n".formatted(dns.port());
    // 127.0.0.20 is for zones without a pool.
    run = ZoneRun.start(3, document(), settings, ", 127.0.0.20");
    cleanupStack.push(run::close);
  }

  @AfterAll
  static void stop() throws Exception {
    cleanupStack.close();
  }

  private static RecordingSink sink(String name) {
    return Optional.ofNullable(sinks.get(name)).orElseThrow();
  }

  private static String to(String name) {
    return "host: 127.0.0.1, port: " + sink(name).port();
  }

  private static String document() {
    return """
    zones:
      default: { host: 127.0.0.1, port: ${port} }
      cluster-a: { %1$s, connections: 30 }
      cluster-b: { %1$s, connections: 30 }
      zone-a: { %2$s, connections: 30 }
      zone-b: { %2$s, connections: 30 }
      source: { %3$s, connections: 30, pool: [ { address: 127.0.0.11 }, { address: 127.0.0.12 } ] }
      fair: { %4$s, connections: 6 }
      dead: { %5$s }
      busy: { %6$s, connections: 30, pool: [ { address: 127.0.0.13 } ] }
      mx: { port: %7$d }
    receivers:
      cluster.example: { connections: 4 }
      zone.example: { connections: 3, per: zone }
      source.example: { connections: 2, per: source }
      "mx:*.big.example": { rate: 5/second, burst: 10 }
    """
        .formatted(
            to("cluster"),
            to("zones"),
            to("source"),
            to("fair"),
            to("dead"),
            to("busy"),
            sink("mx").port());
  }

  private static String zone(String name) {
    return "X-Sending-Zone: " + name;
  }

  private static void awaitArrived(RecordingSink sink, String domain, int number) throws Exception {
    Await.until(
        ClusterRun.TIMEOUT,
        number + " arrived for " + domain,
        () -> sink.arrived(domain) >= number);
  }

  /** Returns a script that delays each message, so that nodes open several connections. */
  private static SinkScript delayed(Duration time) {
    CountDownLatch unreleased = new CountDownLatch(1);
    return point -> {
      if (point.stage() == SessionStage.DOT) {
        try {
          boolean released = unreleased.await(time.toMillis(), TimeUnit.MILLISECONDS);
          assertThat(released).isFalse();
        } catch (InterruptedException e) {
          throw new IllegalStateException(e);
        }
      }
      return SinkAction.PROCEED;
    };
  }

  private static void queueSingly(String domain, int messages, String zone) throws Exception {
    for (int n = 0; n < messages; n++) {
      run.queue(domain, 1, zone(zone));
    }
  }

  @Test
  void connection_limits_apply_per_cluster_zone_and_source() throws Exception {
    for (String name : List.of("cluster", "zones", "source")) {
      sink(name).script(delayed(Duration.ofMillis(300)));
    }
    queueSingly("cluster.example", 40, "cluster-a");
    queueSingly("cluster.example", 40, "cluster-b");
    queueSingly("zone.example", 40, "zone-a");
    queueSingly("zone.example", 40, "zone-b");
    queueSingly("source.example", 60, "source");
    awaitArrived(sink("cluster"), "cluster.example", 80);
    awaitArrived(sink("zones"), "zone.example", 80);
    awaitArrived(sink("source"), "source.example", 60);
    assertThat(sink("cluster").mostConnections()).isBetween(2, 4);
    assertThat(sink("zones").mostConnections()).isBetween(3, 6);
    assertThat(sink("source").mostConnections()).isBetween(3, 4);
    assertThat(sink("source").sources("source.example"))
        .containsOnlyKeys("127.0.0.11", "127.0.0.12");
  }

  @Test
  void why_names_the_exhausted_connection_limit_and_its_users() throws Exception {
    CountDownLatch gate = new CountDownLatch(1);
    sink("source")
        .script(point -> {
          if (point.stage() == SessionStage.DOT) {
            try {
              gate.await();
            } catch (InterruptedException e) {
              throw new IllegalStateException(e);
            }
          }
          return SinkAction.PROCEED;
        });
    try {
      queueSingly("source.example", 30, "source");
      String id = run.lastId;
      Await.until(
          ClusterRun.TIMEOUT,
          "the limit is named",
          () ->
              run.why(id)
                  .matches(
                      "(?s).*n1: no connection free: .*source\\.example source=127\\.0\\.0\\.1[12]"
                          + " allows 2 connections per source, 2 of them to this node:"
                          + " .* from 127\\.0\\.0\\.1[12] 2 \\(zone source\\), for .*"));
    } finally {
      gate.countDown();
    }
  }

  @Test
  void a_domain_with_many_deliveries_does_not_starve_another_one() throws Exception {
    RecordingSink fair = sink("fair");
    fair.script(delayed(Duration.ofMillis(30)));
    for (int n = 0; n < 40; n++) {
      run.queue("many.example", 50, zone("fair"));
    }
    Await.until(
        ClusterRun.TIMEOUT,
        "the first deliveries have arrived",
        () -> fair.arrived("many.example") > 100);
    queueSingly("ten.example", 10, "fair");
    awaitArrived(fair, "ten.example", 10);
    long lastOfTen =
        fair.arrivals("ten.example").stream()
            .mapToLong(RecordingSink.Arrival::atNanos)
            .max()
            .orElseThrow();
    awaitArrived(fair, "many.example", 2000);
    long arrivedLater =
        fair.arrivals("many.example").stream()
            .filter(arrival -> arrival.atNanos() - lastOfTen > 0)
            .count();
    assertThat(arrivedLater).isGreaterThan(500);
  }

  @Test
  void retries_to_a_failed_site_are_limited() throws Exception {
    RecordingSink dead = sink("dead");
    dead.script(
        SinkScript.at(SessionStage.CONNECT, SinkAction.replyThenClose("421 4.3.2 Too busy")));
    long before = dead.connections();
    long start = System.nanoTime();
    queueSingly("dead.example", 40, "dead");
    String id = run.lastId;
    Await.until(
        ClusterRun.TIMEOUT,
        "it was deferred several times",
        () -> run.why(id).matches("(?s).*: (deferred|queued|active), ([5-9]|1[0-9]) attempts.*"));
    // Each of the three nodes probes the site at most once a second.
    long seconds = 1 + Duration.ofNanos(System.nanoTime() - start).toSeconds();
    assertThat(dead.connections() - before).isBetween(1L, 3 * seconds);
    assertThat(run.why(id)).contains("last reply: 421 4.3.2 Too busy");
  }

  @Test
  void delivery_continues_after_a_failed_site_recovers() throws Exception {
    RecordingSink dead = sink("dead");
    dead.script(
        SinkScript.at(SessionStage.CONNECT, SinkAction.replyThenClose("421 4.3.2 Too busy")));
    queueSingly("probed.example", 20, "dead");
    Await.until(ClusterRun.TIMEOUT, "the site is attempted", () -> dead.connections() > 2);
    dead.script(SinkScript.OBEDIENT);
    Await.until(Duration.ofMinutes(5), "all arrived", () -> dead.arrived("probed.example") == 20);
  }

  /** The host accepts three connections and rejects all others. */
  @Test
  void the_number_of_connections_adapts_to_the_limit_of_a_site() throws Exception {
    RecordingSink busy = sink("busy");
    SinkScript slow = delayed(Duration.ofMillis(20));
    busy.script((SessionPoint point) ->
        point.stage() == SessionStage.CONNECT && point.openConnections() > 3
            ? SinkAction.replyThenClose("421 4.7.0 Too many connections")
            : slow.at(point));
    for (int n = 0; n < 8; n++) {
      run.queue("busy" + n + ".example", 50, zone("busy"));
    }
    queueSingly("busy.example", 300, "busy");
    awaitArrived(busy, "busy.example", 300);
    assertThat(busy.mostConnections()).isGreaterThanOrEqualTo(3);
    // Without back-off, several hundred messages would each open a connection.
    assertThat(busy.refusals()).isBetween(1, 40);
  }

  @Test
  void a_throttle_of_an_mx_host_applies_to_all_domains_of_the_site() throws Exception {
    assumeTrue(externalAddress().isPresent(), "this machine has only loopback addresses");
    RecordingSink mx = sink("mx");
    // A throttle limits the starts of transactions. Their ends can be closer together.
    List<Long> times = new CopyOnWriteArrayList<>();
    mx.script(point -> {
      if (point.stage() == SessionStage.RCPT && !point.argument().endsWith("@free.example")) {
        times.add(System.nanoTime());
      }
      return SinkAction.PROCEED;
    });
    for (int n = 0; n < 3; n++) {
      dns.mx("d" + n + ".example", 10, "mx" + n + ".big.example");
      dns.address("mx" + n + ".big.example", externalAddress().orElseThrow());
    }
    dns.mx("free.example", 10, "mx.small.example");
    dns.address("mx.small.example", externalAddress().orElseThrow());
    for (int n = 0; n < 3; n++) {
      run.queue("d" + n + ".example", 50, zone("mx"));
    }
    String id = run.lastId;
    run.queue("free.example", 50, zone("mx"));
    Await.until(
        ClusterRun.TIMEOUT,
        "the throttle is named",
        () -> run.why(id).contains("limited to 5/second by the entry mx:*.big.example"));
    awaitArrived(mx, "free.example", 50);
    for (int n = 0; n < 3; n++) {
      awaitArrived(mx, "d" + n + ".example", 50);
    }
    // One counter applies to three sites.
    assertThat(times).hasSize(150);
    assertThat(ZoneRun.excess(times, 5, 10)).isLessThanOrEqualTo(0);
  }
}
