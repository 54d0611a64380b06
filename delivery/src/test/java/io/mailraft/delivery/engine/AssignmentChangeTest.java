package io.mailraft.delivery.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.receiver.ReceiverTable;
import io.mailraft.config.receiver.Throttle.Scope;
import io.mailraft.delivery.ZoneAssignment;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.SessionPoint;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

/** An engine reports when all connections beyond its assignments are closed. */
class AssignmentChangeTest {
  private static final String MX = "mx:*.host.example";
  private static final int OPEN = 4;

  private final Semaphore dots = new Semaphore(0);
  private final CountDownLatch gate = new CountDownLatch(1);

  private final SinkScript heldAtTheDot =
      point -> {
        if (point.stage() == SessionStage.DOT) {
          dots.release();
          hold(point);
        }
        return SinkAction.PROCEED;
      };

  private void hold(SessionPoint point) {
    try {
      assertThat(gate.await(Rig.TIMEOUT.toSeconds(), TimeUnit.SECONDS)).as("%s", point).isTrue();
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  private SmtpSink sink() throws Exception {
    return SmtpSink.start(
        SmtpSink.Options.of(message -> {})
            .withListen(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.21"), 0))
            .withScript(heldAtTheDot));
  }

  private static void hosts(FakeDnsServer dns) {
    dns.address("mx.host.example", "127.0.0.21");
    for (int i = 0; i < OPEN; i++) {
      dns.mx("d" + i + ".example", 10, "mx.host.example");
    }
  }

  /** Starts as many concurrent transactions as there are domains, with one connection each. */
  private void fill(Rig rig) throws InterruptedException {
    for (int i = 0; i < OPEN; i++) {
      rig.engine.offer(rig.message("a@d" + i + ".example"));
    }
    assertThat(dots.tryAcquire(OPEN, Rig.TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
  }

  private static ZoneAssignment with(
      ZoneAssignment plan, int connections, ReceiverTable throttles) {
    return new ZoneAssignment(
        plan.config(),
        connections,
        plan.sources(),
        List.of(),
        Rig.receivers(plan.config(), throttles),
        plan.shares(),
        plan.blocklistPause(),
        Map.of());
  }

  private void ends(Rig rig) throws InterruptedException {
    assertThat(rig.engine.isWithinAssignments()).isFalse();
    gate.countDown();
    rig.await(OPEN);
    await(rig.engine::isWithinAssignments);
  }

  private static void await(BooleanSupplier condition) {
    long end = System.nanoTime() + Rig.TIMEOUT.toNanos();
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime() - end).isNegative();
      LockSupport.parkNanos(5_000_000);
    }
  }

  @Test
  void a_part_of_a_connection_limit_that_shrinks_is_kept_to_once_connections_have_ended()
      throws Exception {
    AtomicInteger part = new AtomicInteger(OPEN);
    try (FakeDnsServer dns = FakeDnsServer.start();
        SmtpSink sink = sink();
        Rig rig =
            Rig.byMx(sink.port(), dns.port())
                .connections(20)
                .throttles(Rig.connections(MX, 12, Scope.CLUSTER))
                .shares((counter, limit) -> part.get())
                .start()) {
      hosts(dns);
      fill(rig);
      assertThat(rig.engine.isWithinAssignments()).isTrue();
      part.set(1);
      rig.plan(rig.plan());
      ends(rig);
      await(() -> sink.openConnections() <= 1);
    }
  }

  @Test
  void a_site_that_is_parted_has_ended_its_connections_before() throws Exception {
    try (FakeDnsServer dns = FakeDnsServer.start();
        SmtpSink sink = sink();
        Rig rig = Rig.byMx(sink.port(), dns.port()).connections(20).start()) {
      hosts(dns);
      fill(rig);
      rig.plan(
          with(rig.plan(), 20, Rig.throttles(Rig.connections("d0.example", 1, Scope.CLUSTER))));
      ends(rig);
    }
  }

  @Test
  void so_has_a_zone_that_is_gone_or_has_fewer() throws Exception {
    try (FakeDnsServer dns = FakeDnsServer.start();
        SmtpSink sink = sink();
        Rig rig = Rig.byMx(sink.port(), dns.port()).connections(20).start()) {
      hosts(dns);
      fill(rig);
      rig.plan(with(rig.plan(), OPEN - 1, ReceiverTable.NONE));
      assertThat(rig.engine.isWithinAssignments()).isFalse();
      rig.plan(with(rig.plan(), OPEN, ReceiverTable.NONE));
      // A spare connection can still be closing.
      await(rig.engine::isWithinAssignments);
      rig.engine.zones(Map.of());
      ends(rig);
    }
  }
}
