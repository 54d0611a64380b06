package io.mailraft.delivery.schedule.simulation;

import io.mailraft.config.receiver.Throttle;
import io.mailraft.config.receiver.Throttle.Scope;
import io.mailraft.config.zone.ZonePool.Ipv6;
import io.mailraft.config.zone.ZonePool.PoolHash;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.delivery.schedule.simulation.SimulatedHost.Kind;
import io.mailraft.runtime.flow.Flow;
import io.mailraft.runtime.flow.Priority;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;

/** Mail to hosts of all kinds, while the settings change. All choices follow the seed. */
public final class Campaign implements Runnable {
  private static final int[] POOL_SIZES = {0, 1, 2, 3, 10, 250, 1000};
  private static final int[] CONNECTIONS = {4, 16, 100, 1000};
  private static final List<Flow> FLOWS =
      List.of(
          Simulation.BULK,
          Simulation.flow("example.net", Priority.NORMAL),
          Simulation.flow("example.org", Priority.NORMAL));
  private static final Flow CODES = Simulation.flow("login.example", Priority.HIGH);

  private final Simulation simulation;
  private final Random random;
  private final int minutes;
  private final List<SimulatedHost> large;
  private final List<SimulatedHost> all = new ArrayList<>();

  public Campaign(long seed, int minutes) {
    this.minutes = minutes;
    simulation = new Simulation(seed, Simulation.Settings.of(16));
    random = simulation.random;
    large = simulation.hosts(6, Kind.HEALTHY);
    all.addAll(simulation.hosts(150, Kind.HEALTHY));
    Stream.generate(() -> simulation.host(Kind.HEALTHY, 1)).limit(40).forEach(all::add);
    EnumSet.complementOf(EnumSet.of(Kind.BLOCKLISTING))
        .forEach(kind -> all.addAll(simulation.hosts(3, kind)));
  }

  private int pick(int[] values) {
    return values[random.nextInt(values.length)];
  }

  private <T> T pick(List<T> values) {
    return values.get(random.nextInt(values.size()));
  }

  private Simulation.Settings settings() {
    List<Throttle> throttles =
        Stream.of(
                Rig.connections(large.get(0).domain, 1 + random.nextInt(30), Scope.CLUSTER),
                Rig.connections(large.get(1).domain, 1 + random.nextInt(3), Scope.SOURCE),
                Rig.rate(large.get(2).domain, "5/second", 5, Scope.CLUSTER),
                Rig.rate(large.get(3).domain, "20/minute", 1, Scope.SOURCE))
            .filter(_ -> random.nextInt(4) > 0)
            .toList();
    PoolHash hash = random.nextInt(6) > 0 ? PoolHash.NONE : pick(List.of(PoolHash.values()));
    return new Simulation.Settings(pick(CONNECTIONS), List.of(), Ipv6.AUTO, hash, throttles)
        .withPool(pick(POOL_SIZES), 1 + random.nextInt(5), 1, 1 + random.nextInt(2));
  }

  @Override
  public void run() {
    for (int minute = 0; minute < minutes; minute++) {
      if (minute % 8 == 0) {
        simulation.change(settings());
      }
      if (minute % 4 == 3) {
        SimulatedHost host = pick(large);
        for (int part = 0; part < 6; part++) {
          simulation.send(pick(FLOWS), host, random.nextInt(100));
        }
      }
      for (int second = 0; second < 60; second += 10) {
        for (int i = random.nextInt(6); i > 0; i--) {
          simulation.send(
              random.nextInt(10) == 0 ? CODES : pick(FLOWS), pick(all), 1 + random.nextInt(3));
        }
        simulation.pass(Duration.ofSeconds(10));
      }
    }
    simulation.change(Simulation.Settings.of(100));
    simulation.passUntil(Duration.ofHours(6), "all messages end", () -> simulation.open() == 0);
    simulation.passUntil(
        Duration.ofMinutes(20),
        "all state is gone",
        () ->
            !simulation.timers.hasTasks()
                && simulation.connections.isEmpty()
                && simulation.zone.siteStatuses().isEmpty()
                && simulation.zone.limitedDomains() == 0);
    Set<Kind> accepting =
        EnumSet.of(
            Kind.HEALTHY, Kind.IPV4_ONLY, Kind.SLOW, Kind.PAUSING, Kind.GREYLISTING, Kind.LIMITING);
    for (Outcome end : simulation.ends) {
      if (end instanceof Outcome.Delivered
          != accepting.contains(simulation.hostOf(end.claim()).kind)) {
        throw new AssertionError("outcomes: " + simulation.hostOf(end.claim()) + " has " + end);
      }
    }
  }

  /** Returns a digest of the run: the order in which the messages have ended, and their sources. */
  List<String> history() {
    return simulation.ends.stream()
        .map(end ->
            end.claim().messageId() + (end instanceof Outcome.Delivered sent ? sent.source() : ""))
        .toList();
  }
}
