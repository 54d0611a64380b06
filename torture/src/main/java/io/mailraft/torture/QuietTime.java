package io.mailraft.torture;

import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.torture.application.Application;
import io.mailraft.torture.check.Check;
import io.mailraft.torture.check.MailKind;
import io.mailraft.torture.check.SickNodeCheck;
import io.mailraft.torture.faults.PeerFirewall;
import io.mailraft.torture.plan.FaultInjection;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * Pause of all load behind a firewall that forgets idle connections. The injection includes the
 * pause and the first message of each node. The firewall stays while the load continues.
 */
record QuietTime(
    TestBed testBed, Application application, PeerFirewall firewall, Consumer<String> log)
    implements FaultInjector {
  private static final Duration FIREWALL_TIMEOUT = Duration.ofSeconds(30);

  /** The margin is for records that follow the last delivery, like the position of a webhook. */
  private static final Duration PAUSE = FIREWALL_TIMEOUT.plusSeconds(15);

  private static final Duration FIRST_MESSAGE_MAX = Duration.ofSeconds(2);

  @Override
  public void inject(FaultInjection faultInjection, List<NodeProcess> nodes) throws Exception {
    Timeouts timeouts = testBed.options().timeouts();
    firewall.forgetIdleConnections(FIREWALL_TIMEOUT);
    try {
      application.setPaused(true);
      testBed.clients().pause(timeouts.recovery());
      Await.until(
          timeouts.ended(),
          "all mail has ended before the quiet time",
          () ->
              application.isSettled()
                  && testBed.ledger().open() == 0
                  && testBed.ledger().unreported() == 0);
      log.accept("quiet time started: seconds=" + PAUSE.toSeconds());
      TortureRun.sleep(PAUSE.toMillis());
      submitFirstMessages(timeouts.recovery());
    } catch (TimeoutException e) {
      testBed.violations().add(Check.PROGRESS, "during quiet-time: " + e.getMessage());
    } finally {
      testBed.clients().resume();
      application.setPaused(false);
    }
  }

  /** Submits to all nodes at once, so that no message repairs the connections for another one. */
  private void submitFirstMessages(Duration timeout) throws InterruptedException, TimeoutException {
    List<NodeProcess> members = testBed.cluster().nodes();
    // The idempotency key selects the shard, so one message would test only one leader.
    int perNode = testBed.options().shardsMax();
    Queue<SickNodeCheck.Probe> probes = new ConcurrentLinkedQueue<>();
    for (NodeProcess node : members) {
      for (int i = 0; i < perNode; i++) {
        application.probe(node, MailKind.PROBE, true, true, probes::add);
      }
    }
    Await.until(
        timeout, "each first request has ended", () -> probes.size() == perNode * members.size());
    for (SickNodeCheck.Probe probe : probes) {
      long nanos = probe.answeredNanos() - probe.sentNanos();
      String result =
          "first message after the quiet time: node=%s accepted=%b seconds=%.2f"
              .formatted(probe.node(), probe.accepted(), nanos / 1e9);
      log.accept(result);
      if (!probe.accepted() || nanos > FIRST_MESSAGE_MAX.toNanos()) {
        testBed
            .violations()
            .add(Check.RESUMING, result + "; the limit is " + FIRST_MESSAGE_MAX.toSeconds() + " s");
      }
    }
  }

  @Override
  public void heal(List<NodeProcess> nodes) throws IOException {
    firewall.heal();
  }
}
