package io.mailraft.delivery.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.receiver.ReceiverSettings;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.DsnParameters;
import io.mailraft.delivery.MessageMetadata;
import io.mailraft.delivery.SendPermits;
import io.mailraft.delivery.ZoneAssignment;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.delivery.route.DefaultSources;
import io.mailraft.delivery.route.MxResolver;
import io.mailraft.delivery.route.SourcePool;
import io.mailraft.delivery.schedule.claim.ActiveClaim;
import io.mailraft.delivery.schedule.claim.DomainClaims;
import io.mailraft.delivery.schedule.claim.OpenClaims;
import io.mailraft.delivery.schedule.limit.ConnectionLimits;
import io.mailraft.delivery.schedule.limit.SendPermitQueues;
import io.mailraft.runtime.flow.Flow;
import io.mailraft.runtime.flow.Priority;
import io.mailraft.runtime.flow.Sender;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.net.InetAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Decisions of the scheduler in simulated time. Each domain has one message and its own MX name.
 */
final class ConnectionSchedulerTest implements Site.Listener {
  private static final Duration TICK = Duration.ofMillis(100);
  private static final Duration SILENT = Duration.ofMinutes(5);
  private static final Flow BULK = new Flow(new Sender("", "example.com"), Priority.NORMAL);
  private static final Flow CODES = new Flow(new Sender("", "example.net"), Priority.HIGH);

  /** Address of a site, and the time for which it keeps a connection. */
  private record Host(InetAddress address, Duration time) {}

  private record Connection(ConnectionScheduler.Step.Open step, long endNanos) {}

  private long now;
  private final ArrayDeque<Runnable> events = new ArrayDeque<>();
  private final Map<Site, Host> hosts = new HashMap<>();
  private final List<Connection> open = new ArrayList<>();
  private final ConnectionLimits limits = new ConnectionLimits(events::add, () -> now);
  private final ZoneAssignment plan =
      Rig.plan(Rig.zone(Optional.empty(), 25, ZoneConfig.UNLIMITED));
  private final SiteRegistry sites =
      new SiteRegistry(
          plan,
          new SourcePool(plan, "mx.example", new DefaultSources(List.of())),
          this,
          new SendPermitQueues(SendPermits.NONE, GlobalEventExecutor.INSTANCE),
          limits,
          new SourceHealthCache(),
          ReceiverSettings.BUILT_IN,
          InstantSource.system(),
          () -> now);
  private final ConnectionScheduler scheduler =
      new ConnectionScheduler(sites, limits, plan.connections());

  @Override
  public void onRoomForConnection(SiteSource siteSource) {
    review(siteSource.site());
  }

  @Override
  public void onConnectionWanted(PooledConnection pooled) {
    throw new AssertionError("no connection is idle");
  }

  @Override
  public void onSendsGranted(Site site) {
    throw new AssertionError("no site has a rate");
  }

  private Site send(Flow flow, int address, Duration time) {
    String domain = "d" + hosts.size() + ".example";
    MessageMetadata message =
        new MessageMetadata("a@example.com", 1, false, false, false, "", "", "", "", "", "", now);
    Claim claim =
        new Claim(
            domain,
            1,
            1,
            "default",
            domain,
            "a@" + domain,
            message,
            0,
            Optional.empty(),
            Claim.OtherSources.NONE,
            0,
            false,
            DsnParameters.NONE,
            new Claim.Incidents(0, 0, false),
            flow,
            1,
            Duration.ZERO,
            "");
    Site site = sites.of(MxResolver.ofHost(plan.config(), domain), domain, Optional.empty());
    hosts.put(site, new Host(InetAddress.ofLiteral("2001:db8::" + address), time));
    sites.add(
        site,
        new ActiveClaim(
            claim,
            new OpenClaims(),
            new DomainClaims(domain, Optional.empty(), ReceiverSettings.BUILT_IN, now),
            now),
        now);
    review(site);
    return site;
  }

  private void review(Site changed) {
    sites.clearReachedLimits(changed);
    scheduler.update(changed);
    while (scheduler.next(now) instanceof ConnectionScheduler.Step.Open step) {
      Site site = step.siteSource().site();
      Host host = Objects.requireNonNull(hosts.get(site));
      if (sites.useHost(step.siteSource(), step.charge(), site.expectedHost, host.address(), now)) {
        assertThat(site.drain()).hasSize(1);
        scheduler.removeIfEmpty(site);
        open.add(new Connection(step, now + host.time().toNanos()));
      } else {
        scheduler.onConnectFailed(step.siteSource(), step.charge());
      }
    }
  }

  private void pass(Duration time) {
    for (long ticks = time.dividedBy(TICK); ticks > 0; ticks--) {
      now += TICK.toNanos();
      for (Connection ended : open.stream().filter(one -> one.endNanos() <= now).toList()) {
        open.remove(ended);
        scheduler.onConnectFailed(ended.step().siteSource(), ended.step().charge());
        review(ended.step().siteSource().site());
        while (!events.isEmpty()) {
          events.remove().run();
        }
      }
      if (now % DomainClaimLimiter.REVIEW_NANOS == 0) {
        sites.all().stream().filter(Site::hasWaiting).toList().forEach(this::review);
      }
    }
  }

  @Test
  void thousands_of_hosts_are_awaited_at_the_same_time() {
    IntStream.range(0, 5000).forEach(address -> send(BULK, address, SILENT));
    assertThat(open).hasSize(5000);
  }

  @Test
  void an_address_gets_more_connections_only_while_its_mail_waits() {
    IntStream.range(0, 100).forEach(_ -> send(BULK, 1, SILENT));
    for (int expected : List.of(5, 10, 20, 20)) {
      assertThat(open).hasSize(expected);
      pass(Duration.ofSeconds(5));
    }
  }

  @Test
  void short_bursts_never_need_more_than_five_connections() {
    for (int burst = 0; burst < 60; burst++) {
      IntStream.range(0, 20).forEach(_ -> send(BULK, 1, Duration.ofSeconds(1)));
      for (int second = 0; second < 4; second++) {
        assertThat(open).hasSize(5);
        pass(Duration.ofSeconds(1));
      }
    }
    assertThat(sites.all()).noneMatch(Site::hasWaiting);
  }

  @Test
  void i15_urgent_mail_passes_the_backlog_of_its_address() {
    IntStream.range(0, 500).forEach(_ -> send(BULK, 1, Duration.ofSeconds(2)));
    assertThat(send(CODES, 1, TICK).hasWaiting()).isFalse();
    pass(Duration.ofSeconds(15));
    Site code = send(CODES, 1, TICK);
    assertThat(open).hasSize(20);
    pass(Duration.ofSeconds(2));
    assertThat(code.hasWaiting()).isFalse();
  }

  @Test
  void i15_an_hour_of_silent_hosts_leaves_room_for_another_sender() {
    scheduler.connectionsMax(8);
    IntStream.range(0, 100).forEach(address -> send(BULK, address, SILENT));
    for (int minute = 0; minute < 60; minute++) {
      assertThat(send(CODES, 1000, TICK).hasWaiting()).isFalse();
      assertThat(open).hasSize(8);
      pass(Duration.ofMinutes(1));
    }
  }
}
