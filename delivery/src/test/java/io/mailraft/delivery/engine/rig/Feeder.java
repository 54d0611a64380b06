package io.mailraft.delivery.engine.rig;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.delivery.Claim;
import io.mailraft.delivery.ClaimDemandListener;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.OutcomeSink;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Queue that assigns claims to an engine like the leader of a shard. The domains of a zone take
 * turns, with a quantum each, the oldest claims first. It assigns no more claims than the zone
 * wants, without those of limited domains, and no more of a domain than its limit. Returned claims
 * are queued again.
 */
public final class Feeder implements ClaimDemandListener, OutcomeSink, AutoCloseable {
  private static final int QUANTUM = 32;

  private static final class Lane {
    private final ArrayDeque<Claim> queued = new ArrayDeque<>();
    private int held;
    private boolean inTurn;
    private Optional<Integer> limit = Optional.empty();
  }

  private static final class Zone {
    private final Map<String, Lane> lanes = new HashMap<>();
    private final ArrayDeque<Lane> turns = new ArrayDeque<>();

    /** Assigned claims of domains without a limit. */
    private int held;

    private void enterTurn(Lane lane) {
      boolean may = lane.limit.isEmpty() || lane.held < lane.limit.get();
      if (!lane.inTurn && may && !lane.queued.isEmpty()) {
        lane.inTurn = true;
        turns.add(lane);
      }
    }
  }

  private final RecordedDemand recordedDemand = new RecordedDemand();
  private final Map<String, Zone> zones = new HashMap<>();
  private final Map<String, List<Outcome>> ends = new HashMap<>();
  private final Executor thread;
  private Optional<Consumer<List<Claim>>> engine = Optional.empty();
  private boolean planned;
  private int returned;
  private int ended;

  /** Creates a queue with a thread of its own. */
  public Feeder() {
    this(Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().factory()));
  }

  public Feeder(Executor thread) {
    this.thread = thread;
  }

  /** Returns the demand that the engine has reported. */
  public RecordedDemand recordedDemand() {
    return recordedDemand;
  }

  public synchronized void feeds(Consumer<List<Claim>> offer) {
    engine = Optional.of(offer);
    wake();
  }

  /** Queues claims. */
  public synchronized void queue(List<Claim> claims) {
    for (Claim claim : claims) {
      Zone zone = zone(claim.zone());
      Lane lane = lane(zone, claim.domain());
      lane.queued.add(claim);
      zone.enterTurn(lane);
    }
    wake();
  }

  private Zone zone(String name) {
    return zones.computeIfAbsent(name, key -> new Zone());
  }

  private static Lane lane(Zone zone, String domain) {
    return zone.lanes.computeIfAbsent(domain, key -> new Lane());
  }

  private void wake() {
    if (!planned && engine.isPresent()) {
      planned = true;
      thread.execute(this::plan);
    }
  }

  private void plan() {
    List<Claim> next = new ArrayList<>();
    Consumer<List<Claim>> offer;
    synchronized (this) {
      planned = false;
      offer = engine.orElseThrow();
      zones.forEach((name, zone) -> plan(zone, recordedDemand.wants(name), next));
    }
    if (!next.isEmpty()) {
      offer.accept(next);
    }
  }

  private static void plan(Zone zone, int wants, List<Claim> next) {
    // Lanes for which the zone has no capacity move to the end, once.
    for (int remaining = zone.turns.size(); remaining > 0; remaining--) {
      Lane lane = zone.turns.remove();
      lane.inTurn = false;
      boolean free = lane.limit.isEmpty();
      int most = free ? wants - zone.held : lane.limit.get() - lane.held;
      for (int given = 0; given < Math.min(QUANTUM, most) && !lane.queued.isEmpty(); given++) {
        next.add(lane.queued.remove());
        lane.held++;
        zone.held += free ? 1 : 0;
      }
      zone.enterTurn(lane);
    }
  }

  @Override
  public synchronized void report(Outcome outcome) {
    Claim claim = outcome.claim();
    Zone zone = zone(claim.zone());
    Lane lane = lane(zone, claim.domain());
    lane.held--;
    zone.held -= lane.limit.isEmpty() ? 1 : 0;
    if (outcome instanceof Outcome.Returned) {
      returned++;
      lane.queued.addFirst(claim);
    } else {
      ended++;
      ends.computeIfAbsent(claim.domain(), name -> new ArrayList<>()).add(outcome);
    }
    zone.enterTurn(lane);
    notifyAll();
    wake();
  }

  @Override
  public synchronized void zoneDemand(String zone, int claims) {
    recordedDemand.zoneDemand(zone, claims);
    wake();
  }

  @Override
  public synchronized void limitDomain(
      String name, String domain, String sender, int claims, boolean sharedRate) {
    recordedDemand.limitDomain(name, domain, sender, claims, sharedRate);
    Zone zone = zone(name);
    Lane lane = lane(zone, domain);
    zone.held -= lane.limit.isEmpty() ? lane.held : 0;
    lane.limit = Optional.of(claims);
    zone.enterTurn(lane);
    wake();
  }

  @Override
  public synchronized void unlimitDomain(String name, String domain, String sender) {
    recordedDemand.unlimitDomain(name, domain, sender);
    Zone zone = zone(name);
    Lane lane = lane(zone, domain);
    zone.held += lane.held;
    lane.limit = Optional.empty();
    zone.enterTurn(lane);
    wake();
  }

  /** Returns the outcomes of a domain's claims, without returned claims. */
  public synchronized List<Outcome> ends(String domain) {
    return List.copyOf(ends.getOrDefault(domain, List.of()));
  }

  /** Returns the number of assigned claims of a domain. */
  public synchronized int held(String zone, String domain) {
    return lane(zone(zone), domain).held;
  }

  /** Returns the number of returned claims. */
  public synchronized int returned() {
    return returned;
  }

  /** Returns the number of completed claims. */
  public synchronized int ended() {
    return ended;
  }

  /** Waits until a condition is true. Checks it after each outcome. */
  public void await(String what, BooleanSupplier condition) throws InterruptedException {
    long end = System.nanoTime() + Rig.TIMEOUT.toNanos();
    synchronized (this) {
      while (!condition.getAsBoolean()) {
        long left = end - System.nanoTime();
        assertThat(left).as("time for: %s; ended %s", what, ended()).isPositive();
        TimeUnit.NANOSECONDS.timedWait(this, Math.min(left, 50_000_000));
      }
    }
  }

  /** Waits until a number of claims is completed. */
  public void awaitEnds(int count) throws InterruptedException {
    await(count + " ends", () -> ended() >= count);
  }

  @Override
  public void close() {
    if (thread instanceof ExecutorService own) {
      own.shutdownNow();
    }
  }
}
