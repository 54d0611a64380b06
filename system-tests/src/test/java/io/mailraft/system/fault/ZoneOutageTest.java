package io.mailraft.system.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.FreePorts;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.CommandResult;
import io.mailraft.system.cluster.ZoneRun;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Mail continues in another zone during an outage. Regular retries take minutes. */
@InTier(Tier.ZONES)
class ZoneOutageTest {
  /** Only n3 has this address. */
  private static final String OWN = "127.0.0.17";

  private static final String DOCUMENT =
      """
      zones:
        default: { host: 127.0.0.1, port: ${port} }
        own: { host: 127.0.0.1, port: ${port}, pool: [{ address: ${own} }], recipientDomains: [own.example, held.example] }
        stopped: { host: 127.0.0.1, port: ${port}, pool: [{ address: ${own} }], recipientDomains: [stopped.example] }
        relay: { host: 127.0.0.1, port: ${relay}, recipientDomains: [relay.example] }
      receivers:
        default:
          automation:
            - { when: unserved, after: 3s, do: change_zone, zone: default }
            - { when: unreachable, after: 3s, do: change_zone, zone: default }
      """;

  @Test
  void i14_mail_continues_in_another_zone_until_the_outage_ends() throws Exception {
    int relayPort = FreePorts.free(1).getFirst();
    try (ZoneRun run =
        ZoneRun.start(
            3,
            DOCUMENT.replace("${own}", OWN).replace("${relay}", String.valueOf(relayPort)),
            "",
            ", 192.0.2.99")) {
      assertThat(command(run, "status")).contains("(absent: 192.0.2.99)");
      long start = System.nanoTime();
      run.queue("relay.example", 2);
      String moved = run.lastId;
      awaitArrivals(run, "relay.example", 2);
      print("mail for the unreachable receiver has arrived", start);
      assertThat(run.command("status").text())
          .contains("mail of zone relay goes to zone default", "unreachable: ");
      assertThat(command(run, "message", "show", moved)).contains("default");
      run.queue("relay.example", 1);
      awaitArrivals(run, "relay.example", 3);

      AtomicInteger relayed = new AtomicInteger();
      try (var _ =
          SmtpSink.start(
              SmtpSink.Options.of(_ -> relayed.incrementAndGet())
                  .withListen(
                      new InetSocketAddress(InetAddress.getLoopbackAddress(), relayPort)))) {
        zoneLosesItsNode(run);
        Await.until(
            ClusterRun.TIMEOUT.multipliedBy(3),
            "a message tests the receiver after its pause",
            () -> {
              queue(run, "relay.example");
              return relayed.get() > 0;
            });
        awaitNoAction(run, "relay");
      }
    }
  }

  private static void zoneLosesItsNode(ZoneRun run) throws Exception {
    command(run, "suspend", "--zone", "stopped", "--reason", "test");
    run.queue("stopped.example", 1);
    String stopped = run.lastId;
    command(run, "suspend", "--domain", "held.example", "--reason", "test");
    run.queue("held.example", 1);
    String held = run.lastId;
    command(run, "message", "hold", held, "--reason", "test");
    command(run, "resume", "--domain", "held.example", "--reason", "test");

    NodeProcess owner = run.cluster.node("n3");
    long start = System.nanoTime();
    owner.kill();
    Await.until(
        ClusterRun.TIMEOUT,
        "the zone is unserved",
        () -> run.unserved(run.cluster.node("n1"), "own"));
    run.queue("own.example", 3);
    String moved = run.lastId;
    awaitArrivals(run, "own.example", 3);
    print("mail of the unserved zone has arrived", start);
    assertThat(run.command("status").text())
        .contains("mail of zone own goes to zone default", "a node serves the zone")
        .doesNotContain("mail of zone stopped goes");
    assertThat(command(run, "top", "--once"))
        .contains("Mail of zone own continues in zone default");
    assertThat(command(run, "message", "show", moved)).contains("no node serves zone own");

    owner.start();
    awaitNoAction(run, "own");
    run.queue("own.example", 1);
    Await.until(
        ClusterRun.TIMEOUT,
        "mail from " + OWN,
        () -> run.sources().contains(InetAddress.ofLiteral(OWN)));
    assertThat(command(run, "message", "show", held)).contains("held").doesNotContain("rerouted");
    assertThat(command(run, "message", "show", stopped))
        .contains("queued")
        .doesNotContain("rerouted");
  }

  private static void queue(ZoneRun run, String domain) {
    try {
      run.queue(domain, 1);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String command(ZoneRun run, String... words) {
    return CommandResult.expect(0, run.cluster.node("n1"), words);
  }

  private static void awaitArrivals(ZoneRun run, String domain, int count) throws Exception {
    Await.until(ClusterRun.TIMEOUT, "mail for " + domain, () -> run.arrived(domain) >= count);
  }

  private static void awaitNoAction(ZoneRun run, String zone) throws Exception {
    Await.until(
        ClusterRun.TIMEOUT,
        "the action of zone " + zone + " has ended",
        () -> {
          String status = run.command("status").text();
          return status.contains("ZONE") && !status.contains("mail of zone " + zone + " goes");
        });
  }

  private static void print(String event, long startNanos) {
    System.out.printf("%s after %.1f s%n", event, (System.nanoTime() - startNanos) / 1e9);
  }
}
