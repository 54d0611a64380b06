package io.mailraft.delivery.schedule.simulation;

import static io.mailraft.delivery.schedule.simulation.Simulation.BULK;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.receiver.Throttle.Scope;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.delivery.schedule.simulation.SimulatedHost.Kind;
import io.mailraft.delivery.schedule.simulation.Simulation.Settings;
import io.mailraft.delivery.status.DomainStatus;
import io.mailraft.delivery.status.SiteStatus;
import io.mailraft.runtime.flow.Sender;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The mail of a slow domain stays in the queue and does not delay other domains. */
final class ClaimLimitsTest {
  private static final String SLOW = "d0.example";

  private static Simulation withRate(String entry, String rate, int burst) {
    return new Simulation(1, Settings.of(16, Rig.rate(entry, rate, burst, Scope.CLUSTER)));
  }

  private static Optional<Integer> limit(Simulation simulation) {
    return simulation.queue.recordedDemand().limit("default", SLOW);
  }

  private static void assertOtherMailFlows(Simulation simulation) {
    List<SimulatedHost> others = simulation.hosts(20, Kind.HEALTHY);
    others.forEach(host -> simulation.send(BULK, host, 50));
    simulation.passUntil(
        ofSeconds(40),
        "the other mail",
        () -> others.stream().allMatch(host -> host.delivered == 50));
  }

  @Test
  void a_domain_of_one_an_hour_with_thousands_queued_holds_up_nobody() {
    Simulation simulation = withRate(SLOW, "1/hour", 1);
    SimulatedHost slow = simulation.host(Kind.HEALTHY);
    simulation.send(BULK, slow, 5000);
    assertOtherMailFlows(simulation);
    assertThat(limit(simulation)).contains(1);
    assertThat(simulation.zone.openClaims()).isOne();
    assertThat(simulation.queue.recordedDemand().reports())
        .filteredOn(text -> text.startsWith(SLOW))
        .hasSizeBetween(1, 2);
    simulation.pass(Duration.ofHours(10));
    assertThat(slow.delivered).isBetween(10, 11);
    assertThat(simulation.permits.takes()).isLessThan(40);
  }

  @Test
  void a_domain_at_a_rate_is_sent_out_of_a_small_share_of_memory_and_is_free_afterwards() {
    Simulation simulation = withRate(SLOW, "10/second", 5);
    simulation.send(BULK, simulation.host(Kind.HEALTHY), 1000);
    simulation.pass(ofSeconds(20));
    assertThat(limit(simulation)).isPresent();
    assertThat(simulation.zone.openClaims()).isLessThanOrEqualTo(30);
    simulation.passUntil(ofSeconds(90), "all messages", () -> simulation.open() == 0);
    assertThat(simulation.queue.recordedDemand().reports()).hasSizeLessThan(20);
    simulation.passUntil(
        ofSeconds(30),
        "no limit",
        () -> limit(simulation).isEmpty() && simulation.zone.siteStatuses().isEmpty());
  }

  @Test
  void a_site_that_hangs_gives_its_mail_back() {
    Simulation simulation = new Simulation(1, Settings.of(16));
    SimulatedHost mute = simulation.host(Kind.MUTE);
    simulation.send(BULK, mute, 500);
    simulation.passUntil(ofSeconds(5), "a limit", () -> limit(simulation).isPresent());
    assertThat(simulation.zone.openClaims()).isLessThanOrEqualTo(2);
    assertOtherMailFlows(simulation);
    assertThat(mute.opened).isOne();
  }

  @Test
  void a_dead_sites_mail_waits_while_others_flow_and_follows_when_it_returns() {
    Simulation simulation = new Simulation(1, Settings.of(16));
    SimulatedHost dead = simulation.host(Kind.DEAD);
    simulation.send(BULK, dead, 300);
    assertOtherMailFlows(simulation);
    simulation.pass(ofMinutes(2));
    dead.kind = Kind.HEALTHY;
    simulation.passUntil(
        ofMinutes(10), "its mail", () -> dead.delivered == 300 && limit(simulation).isEmpty());
  }

  @Test
  void domains_whose_name_servers_never_answer_do_not_fill_the_window() {
    Simulation simulation = new Simulation(1, Settings.of(4));
    List<SimulatedHost> silent = simulation.hosts(100, Kind.NO_DNS);
    assertThat(simulation.queue.recordedDemand().wants("default")).isLessThan(silent.size());
    silent.forEach(host -> simulation.send(BULK, host, 1));
    SimulatedHost good = simulation.host(Kind.HEALTHY);
    simulation.send(BULK, good, 1);
    simulation.passUntil(ofSeconds(3), "the other mail", () -> good.delivered == 1);
    assertThat(simulation.queue.returned()).isZero();
    DomainStatus status = simulation.zone.domainStatus(SLOW, Sender.NONE);
    assertThat(status.limit()).isPresent();
    assertThat(status.zoneHeld()).isLessThanOrEqualTo(status.zoneWanted());
    silent.getFirst().kind = Kind.HEALTHY;
    simulation.passUntil(ofMinutes(2), "the late answer", () -> silent.getFirst().delivered == 1);
    assertThat(limit(simulation)).isEmpty();
  }

  @Test
  void hundreds_of_throttled_domains_hold_one_claim_each() {
    Simulation simulation = withRate("default", "1/hour", 1);
    simulation.hosts(200, Kind.HEALTHY).forEach(host -> simulation.send(BULK, host, 5));
    simulation.pass(ofMinutes(2));
    assertThat(simulation.ends).hasSize(200);
    assertThat(simulation.zone.openClaims()).isEqualTo(200);
    assertThat(simulation.zone.siteStatuses())
        .hasSize(200)
        .allMatch(state -> state.phase() instanceof SiteStatus.Throttled);
  }

  @Test
  void a_zone_whose_connections_are_all_busy_limits_hardly_anybody() {
    Simulation simulation = new Simulation(1, Settings.of(2));
    List<SimulatedHost> hosts = simulation.hosts(20, Kind.HEALTHY);
    for (int round = 0; round < 50; round++) {
      hosts.forEach(host -> simulation.send(BULK, host, 1));
    }
    simulation.passUntil(ofMinutes(1), "the first messages", () -> simulation.ends.size() >= 20);
    // A few domains are limited, because their site has reached its maximum of connections.
    assertThat(simulation.zone.limitedDomains()).isLessThan(4);
  }
}
