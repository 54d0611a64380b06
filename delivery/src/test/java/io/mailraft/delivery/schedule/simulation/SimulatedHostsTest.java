package io.mailraft.delivery.schedule.simulation;

import static io.mailraft.delivery.schedule.simulation.Simulation.BULK;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.receiver.Throttle.Scope;
import io.mailraft.config.zone.ZonePool.Ipv6;
import io.mailraft.config.zone.ZonePool.PoolHash;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.delivery.reach.OtherNodes;
import io.mailraft.delivery.schedule.simulation.SimulatedHost.Kind;
import io.mailraft.delivery.schedule.simulation.Simulation.Settings;
import io.mailraft.runtime.flow.Flow;
import io.mailraft.runtime.flow.Priority;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Decisions of the scheduler about hosts that are slow or silent, and about large pools. */
final class SimulatedHostsTest {
  private static final Flow OTHER = Simulation.flow("example.net", Priority.NORMAL);
  private static final Flow CODES = Simulation.flow("example.net", Priority.HIGH);

  private static void sendToOneAddress(Simulation simulation, Kind kind, int domains) {
    IntStream.range(0, domains).forEach(_ -> simulation.send(BULK, simulation.host(kind, 1), 1));
  }

  private static void assertDelivered(
      Simulation simulation, Flow flow, SimulatedHost host, Duration within) {
    int before = host.delivered;
    simulation.send(flow, host, 1);
    simulation.passUntil(within, "a message to " + host, () -> host.delivered > before);
  }

  @Test
  void thousands_of_hosts_are_awaited_at_the_same_time() {
    Simulation simulation = new Simulation(1, Settings.of(10_000));
    simulation.hosts(5000, Kind.MUTE).forEach(host -> simulation.send(BULK, host, 1));
    simulation.pass(ofSeconds(1));
    assertThat(simulation.connections).hasSize(5000);
  }

  @Test
  void an_address_gets_more_connections_only_while_its_mail_waits() {
    Simulation simulation = new Simulation(1, Settings.of(1000));
    sendToOneAddress(simulation, Kind.MUTE, 100);
    simulation.pass(ofSeconds(1));
    for (int expected : List.of(5, 10, 20, 20)) {
      assertThat(simulation.connections).hasSize(expected);
      simulation.pass(ofSeconds(7));
    }
  }

  @Test
  void short_bursts_never_need_more_than_five_connections() {
    Simulation simulation = new Simulation(1, Settings.of(1000));
    for (int burst = 0; burst < 60; burst++) {
      sendToOneAddress(simulation, Kind.HEALTHY, 20);
      for (int tenth = 0; tenth < 40; tenth++) {
        simulation.pass(Duration.ofMillis(100));
        assertThat(simulation.connections).hasSizeBetween(1, 5);
      }
    }
    assertThat(simulation.open()).isZero();
  }

  @Test
  void i15_urgent_mail_passes_the_backlog_of_its_address() {
    Simulation simulation = new Simulation(1, Settings.of(1000));
    sendToOneAddress(simulation, Kind.SLOW, 500);
    assertDelivered(simulation, CODES, simulation.host(Kind.HEALTHY, 1), ofSeconds(1));
    simulation.pass(ofSeconds(20));
    assertThat(simulation.connections).hasSize(20);
    assertDelivered(simulation, CODES, simulation.host(Kind.HEALTHY, 1), Kind.SLOW.transaction);
  }

  @Test
  void i15_an_hour_of_silent_hosts_leaves_room_for_another_sender() {
    Simulation simulation = new Simulation(1, Settings.of(8));
    simulation.hosts(60, Kind.MUTE).forEach(host -> simulation.send(BULK, host, 1));
    for (int minute = 0; minute < 60; minute++) {
      assertDelivered(simulation, CODES, simulation.host(Kind.HEALTHY), ofSeconds(1));
      simulation.pass(ofMinutes(1));
    }
  }

  /** No connection is closed after the final dot, because the host may have accepted (I6). */
  @ParameterizedTest
  @CsvSource({"STALLS_AT_DOT, 30, 15", "STALLS_AT_DOT, 1, 15", "STALLS_AT_RCPT, 30, 45"})
  void i6_hosts_that_stall_after_some_messages_do_not_block_other_mail(
      Kind stall, int addresses, int seconds) {
    Simulation simulation = new Simulation(1, Settings.of(20));
    List<SimulatedHost> hosts =
        IntStream.range(0, 30)
            .mapToObj(i -> simulation.host(Kind.HEALTHY, 1 + i % addresses))
            .toList();
    hosts.forEach(host -> simulation.send(BULK, host, 1));
    simulation.passUntil(ofMinutes(1), "the first messages", () -> simulation.open() == 0);
    for (SimulatedHost host : hosts) {
      host.kind = stall;
      simulation.send(BULK, host, 2);
    }
    simulation.passUntil(
        ofMinutes(1), "all connections stall", () -> simulation.connections.size() == 20);
    simulation.pass(ofSeconds(1));
    SimulatedHost healthy = simulation.host(Kind.HEALTHY);
    assertDelivered(simulation, OTHER, healthy, ofSeconds(seconds));
    assertDelivered(simulation, OTHER, healthy, ofSeconds(seconds));
    assertThat(hosts)
        .allSatisfy(host ->
            assertThat(simulation.queue.ends(host.domain))
                .noneMatch(end -> end.reply().contains("In doubt")));
  }

  @Test
  void a_pause_of_35_seconds_is_awaited_although_other_mail_and_other_nodes_wait() {
    Simulation simulation = new Simulation(1, Settings.of(3));
    simulation.others = List.of(new OtherNodes.Peer(2, "n2", List.of()));
    List<SimulatedHost> hosts = simulation.hosts(3, Kind.PAUSING);
    hosts.forEach(host -> simulation.send(BULK, host, 1));
    simulation.passUntil(ofSeconds(5), "report of the full zone", simulation.zone::isFull);
    simulation.passUntil(ofSeconds(40), "all outcomes", () -> simulation.open() == 0);
    assertThat(hosts)
        .allMatch(host -> host.delivered == host.opened)
        .filteredOn(host -> host.delivered == 1)
        .hasSize(2);
  }

  @Test
  void without_a_permit_for_a_second_host_a_delivery_is_deferred_with_the_first_reply() {
    Simulation simulation =
        new Simulation(1, Settings.of(4, Rig.rate("d0.example", "1/hour", 1, Scope.CLUSTER)));
    simulation.send(BULK, simulation.host(Kind.DEFERRING), 1);
    simulation.passUntil(ofSeconds(12), "the deferral", () -> simulation.queue.ended() == 1);
    assertThat(simulation.queue.ends("d0.example").getFirst().reply())
        .isEqualTo(
            "451 4.3.0 Later (no other host available: 451 4.3.2 Not tried within 10 s: throttled by d0.example)");
    assertThat(simulation.permits.taken()).isOne();
  }

  @Test
  void a_pool_of_1000_needs_as_many_connections_as_a_pool_of_two_and_little_state() {
    List<Integer> opened = new ArrayList<>();
    for (int size : List.of(2, 1000)) {
      Simulation simulation = new Simulation(1, Settings.of(500).withPool(size, 1));
      List<SimulatedHost> hosts = simulation.hosts(1000, Kind.HEALTHY);
      hosts.forEach(host -> simulation.send(BULK, host, 2));
      simulation.passUntil(ofSeconds(5), "half of the messages", () -> simulation.open() <= 1000);
      assertThat(simulation.zone.siteReports()).allMatch(site -> site.sources().size() <= 5);
      simulation.passUntil(ofMinutes(1), "all messages", () -> simulation.open() == 0);
      opened.add(hosts.stream().mapToInt(host -> host.opened).sum());
      var bySource =
          simulation.ends.stream()
              .collect(
                  Collectors.groupingBy(
                      end -> ((Outcome.Delivered) end).source(), Collectors.counting()));
      assertThat(bySource.values()).hasSize(size).allMatch(count -> count <= 2 + 2400 / size);
    }
    assertThat(opened.getLast()).isLessThan(opened.getFirst() * 11 / 10);
  }

  @Test
  void a_slow_greeting_does_not_make_the_sources_of_a_pool_compete() {
    Simulation simulation = new Simulation(1, Settings.of(100).withPool(1000, 1));
    SimulatedHost host = simulation.host(Kind.PAUSING);
    for (int i = 0; i < 5; i++) {
      assertDelivered(simulation, BULK, host, ofSeconds(40));
      simulation.pass(ofMinutes(1));
    }
    assertThat(host.opened).isEqualTo(5);
  }

  @Test
  void a_host_that_stops_greeting_gets_two_connections_of_a_large_pool() {
    Simulation simulation = new Simulation(1, Settings.of(100).withPool(1000, 1));
    SimulatedHost host = simulation.host(Kind.HEALTHY);
    assertDelivered(simulation, BULK, host, ofSeconds(1));
    simulation.pass(ofMinutes(1));
    host.kind = Kind.MUTE;
    simulation.send(BULK, host, 1);
    simulation.pass(ofMinutes(1));
    assertThat(host.connections).hasSize(2);
  }

  @ParameterizedTest
  @EnumSource(names = {"AUTO", "PREFER"})
  void a_host_without_ipv6_is_not_tried_from_each_ipv6_source(Ipv6 ipv6) {
    List<String> pool =
        Stream.concat(
                IntStream.range(1, 1000).mapToObj(i -> "2001:db8:1::" + i), Stream.of("192.0.2.1"))
            .toList();
    Simulation simulation =
        new Simulation(1, new Settings(20, pool, ipv6, PoolHash.NONE, List.of()));
    SimulatedHost host = simulation.host(Kind.IPV4_ONLY);
    assertDelivered(simulation, BULK, host, ofSeconds(1));
    assertThat(host.attempts).isLessThanOrEqualTo(5);
  }

  @Test
  void refused_mail_continues_with_the_next_sources_in_turn() {
    Simulation simulation = new Simulation(1, Settings.of(20).withPool(750, 1));
    SimulatedHost host = simulation.host(Kind.BLOCKLISTING);
    simulation.send(BULK, host, 150);
    simulation.passUntil(ofMinutes(10), "all messages", () -> host.delivered == 150);
    assertThat(host.refused).isLessThan(12 * 250);
    assertThat(simulation.ends.stream().map(end -> ((Outcome.Delivered) end).source()).distinct())
        .hasSizeGreaterThan(15);
  }

  @Test
  void each_source_of_a_large_pool_adds_its_own_rate() {
    Simulation simulation =
        new Simulation(
            1,
            Settings.of(100, Rig.rate("d0.example", "1/minute", 1, Scope.SOURCE))
                .withPool(100, 5, 1));
    SimulatedHost host = simulation.host(Kind.HEALTHY);
    simulation.send(BULK, host, 2000);
    simulation.pass(ofMinutes(5));
    assertThat(host.delivered).isBetween(490, 510);
  }

  @Test
  void a_greylisted_delivery_returns_from_the_same_source_of_a_large_pool() {
    Simulation simulation = new Simulation(1, Settings.of(20).withPool(1000, 1));
    SimulatedHost host = simulation.host(Kind.GREYLISTING);
    simulation.send(BULK, host, 300);
    simulation.passUntil(ofHours(1), "all messages", () -> simulation.open() == 0);
    assertThat(simulation.ends)
        .hasSize(300)
        .allSatisfy(end ->
            assertThat(end.claim().lastSource()).contains(((Outcome.Delivered) end).source()));
  }
}
