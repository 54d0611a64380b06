package io.mailraft.queue.grants;

import io.mailraft.api.link.SlotRequest;
import io.mailraft.api.log.GrantSlots;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.MemoryStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Random;

/**
 * Simulation of a cluster with simulated time. It uses the real {@link NodeSlots}, {@link
 * SlotTable}, {@link ThrottleClock} and {@link SlotAllocator}. Simulated are log entries that are
 * applied late, failures of leaders, lost requests, and unrelated monotonic clocks.
 */
final class SlotSimulation {
  private static final String COUNTER = "example.com";
  private static final long MILLI = 1_000_000;
  private static final long DECISION_INTERVAL = 50 * MILLI;

  private final Random random;
  private final SlotSpacing spacing;
  private final Faults faults;
  private final Mail mail;
  private final List<SlotAllocator.Request> requests = new ArrayList<>();
  private final List<Node> nodes = new ArrayList<>();
  private final PriorityQueue<Event> events = new PriorityQueue<>();
  private final List<Long> sends = new ArrayList<>();
  private final List<GrantSlots> log = new ArrayList<>();
  private long now;
  private long serial;
  private int leader;
  private long term;
  private long decidedAt = -DECISION_INTERVAL;
  private long committedAt;
  private boolean deciding;
  private Latency latency = new Latency(0, 0);

  /**
   * Simulated faults.
   *
   * @param leaderMillis mean time between failures of leaders; 0 for no failures
   * @param slow whether commits, applies and requests can take seconds
   * @param plant seeded bug, which the test must detect
   */
  record Faults(long leaderMillis, boolean slow, Plant plant) {}

  /**
   * Delays in addition to the usual ones.
   *
   * @param roundTripMillis between any two nodes
   * @param fsyncMillis duration of each fsync; an entry can also wait for that of an earlier one
   */
  record Latency(long roundTripMillis, long fsyncMillis) {}

  /** Waiting mail on the nodes. */
  sealed interface Mail {
    /** Backlog on every node, sent in batches of random size. */
    record Random() implements Mail {}

    /**
     * Backlog on some nodes, and occasional claims on the others.
     *
     * @param busy number of nodes with a backlog
     * @param held number of claims that such a node holds
     */
    record Backlog(int busy, int held) implements Mail {}
  }

  /** Seeded bugs. */
  enum Plant {
    NONE,
    /** The clock of a new leader is ahead. */
    CLOCK_AHEAD,
    /** A node uses expired slots, because its reading of the throttle clock is too low. */
    LATE_SLOTS,
    /** The leader reports waiting times of requests that are too long. */
    LONG_WAIT
  }

  private record Event(long at, long serial, Runnable what) implements Comparable<Event> {
    @Override
    public int compareTo(Event other) {
      int byTime = Long.compare(at, other.at);
      return byTime != 0 ? byTime : Long.compare(serial, other.serial);
    }
  }

  /** One node. */
  private final class Node {
    private final int number;
    private final long offset = random.nextLong() >> 2;
    private long ahead;
    private final ThrottleClock clock = new ThrottleClock(() -> now + offset + ahead);
    private final SlotTable table = new SlotTable(clock);
    private final MemoryStore store = new MemoryStore(List.of(SlotTable.SLOTS, SlotTable.CLOCK));
    private final NodeSlots nodeSlots;
    private Optional<SlotAllocator> allocator = Optional.empty();
    private int applied;
    private long stepAt = Long.MAX_VALUE;
    private int claims;

    private Node(int number) {
      this.number = number;
      this.nodeSlots = new NodeSlots(() -> now + offset, this::stepSoon, _ -> Optional.of(spacing));
      table.load(store);
    }

    private void stepSoon() {
      stepAt(now);
    }

    private void stepAt(long time) {
      long about = time + random.nextLong(MILLI);
      if (about < stepAt) {
        stepAt = about;
        at(
            about,
            () -> {
              if (stepAt == about) {
                stepAt = Long.MAX_VALUE;
                step();
              }
            });
      }
    }

    private void step() {
      NodeSlots.Step step = nodeSlots.step();
      if (!step.requests().isEmpty()) {
        ask(step.requests());
      }
      step.callbacks().forEach(Runnable::run);
      if (step.nextNanos() != Long.MAX_VALUE) {
        stepAt(Math.max(now, step.nextNanos() - offset));
      }
    }

    private void ask(List<SlotRequest> requests) {
      if (random.nextInt(50) == 0 && faults.slow()) {
        return;
      }
      at(now + delay() + toLeader(), () -> answer(this, requests));
    }

    private long toLeader() {
      return number == leader ? 0 : latency.roundTripMillis() * MILLI / 2;
    }

    private void apply() {
      while (applied < log.size()) {
        GrantSlots decision = log.get(applied++);
        AppliedPosition position = new AppliedPosition(1, applied, applied);
        Batch batch = store.begin();
        GrantSlots valid = table.apply(decision, lease -> true, batch);
        store.commit(batch, position);
        table.applied(valid);
        GrantSlots received = valid;
        if (faults.plant() == Plant.LATE_SLOTS) {
          received =
              valid.toBuilder()
                  .setClockNanos(valid.getClockNanos() - random.nextLong(1500 * MILLI))
                  .build();
        }
        if (faults.plant() == Plant.LONG_WAIT) {
          GrantSlots.Builder worse = received.toBuilder();
          worse
              .getGrantsBuilderList()
              .forEach(grant -> grant.setWaitedNanos(random.nextLong(1500 * MILLI)));
          received = worse.build();
        }
        nodeSlots.onDecision(received, number, 1);
      }
    }

    private void send() {
      int taken = nodeSlots.take(List.of(COUNTER), 1 + random.nextInt(20));
      if (taken == 0) {
        nodeSlots.await(List.of(COUNTER), 1 + random.nextInt(200), this::send);
        return;
      }
      for (int i = 0; i < taken; i++) {
        sends.add(now + random.nextLong(5 * MILLI));
      }
      at(now + random.nextLong(20 * MILLI), this::send);
    }

    /** Sends as many claims as the slots allow. New claims arrive after a round trip. */
    private void drain() {
      if (claims == 0) {
        return;
      }
      int taken = nodeSlots.take(List.of(COUNTER), claims);
      claims -= taken;
      for (int i = 0; i < taken; i++) {
        sends.add(now + random.nextLong(5 * MILLI));
      }
      if (claims > 0) {
        nodeSlots.await(List.of(COUNTER), claims, this::drain);
      }
      if (taken > 0 && mail instanceof Mail.Backlog(int busy, _) && number < busy) {
        at(now + 20 * MILLI + random.nextLong(130 * MILLI), () -> claim(taken));
      }
    }

    private void claim(int more) {
      claims += more;
      drain();
    }

    private void trickle() {
      claim(1);
      at(now + 300 * MILLI + random.nextLong(1200 * MILLI), this::trickle);
    }

    /** Receives the health report of the leader, once a second. */
    private void readClock() {
      nodes
          .get(leader)
          .clock
          .time()
          .ifPresent(time -> at(now + delay() + toLeader(), () -> nodeSlots.onTime(time)));
      at(now + 1000 * MILLI, this::readClock);
    }

    private void begin() {
      readClock();
      switch (mail) {
        case Mail.Random() -> send();
        case Mail.Backlog(int busy, int held) when number < busy -> claim(held);
        case Mail.Backlog _ -> trickle();
      }
    }

    private void lead() {
      if (faults.plant() == Plant.CLOCK_AHEAD) {
        ahead += 2_000 * MILLI;
      }
      clock.lead();
      allocator =
          Optional.of(
              new SlotAllocator(table.next(), counter -> Optional.of(spacing), clock.read()));
    }
  }

  SlotSimulation(long seed, int nodes, SlotSpacing spacing, Faults faults) {
    this(seed, nodes, spacing, faults, new Mail.Random());
  }

  SlotSimulation(long seed, int nodes, SlotSpacing spacing, Faults faults, Mail mail) {
    this.mail = mail;
    this.random = new Random(seed);
    this.spacing = spacing;
    this.faults = faults;
    for (int i = 0; i < nodes; i++) {
      this.nodes.add(new Node(i));
    }
  }

  SlotSimulation with(Latency added) {
    latency = added;
    return this;
  }

  /** Returns a random part of the duration of an fsync. */
  private long restOfFsync() {
    return latency.fsyncMillis() == 0 ? 0 : random.nextLong(latency.fsyncMillis() * MILLI);
  }

  private long delay() {
    long usual = random.nextLong(20 * MILLI);
    return faults.slow() && random.nextInt(30) == 0 ? usual + random.nextLong(2000 * MILLI) : usual;
  }

  private void at(long time, Runnable what) {
    events.add(new Event(time, serial++, what));
  }

  private void answer(Node asker, List<SlotRequest> demands) {
    if (nodes.get(leader).allocator.isEmpty()) {
      return;
    }
    demands.forEach(asked -> requests.add(new SlotAllocator.Request(asker.number, 1, asked, now)));
    if (!deciding) {
      deciding = true;
      at(Math.max(Math.max(now, committedAt), decidedAt + DECISION_INTERVAL), this::decide);
    }
  }

  private void decide() {
    deciding = false;
    Node leading = nodes.get(leader);
    long inTerm = term;
    if (leading.allocator.isEmpty()) {
      return;
    }
    decidedAt = now;
    GrantSlots decision =
        leading.allocator.get().decide(requests, leading.clock.read(), now).toBuilder()
            .setClockId(leading.clock.id())
            .build();
    requests.clear();
    committedAt =
        now + delay() + (latency.roundTripMillis() + latency.fsyncMillis()) * MILLI + restOfFsync();
    at(
        committedAt,
        () -> {
          // A decision that was not committed before the leader failed is lost.
          if (term == inTerm) {
            commit(decision);
          }
        });
  }

  private void commit(GrantSlots decision) {
    log.add(decision);
    nodes.get(leader).apply();
    for (Node node : nodes) {
      at(now + delay() + node.toLeader() + restOfFsync(), node::apply);
    }
  }

  private void killLeader() {
    nodes.get(leader).clock.follow();
    nodes.get(leader).allocator = Optional.empty();
    requests.clear();
    committedAt = now;
    term++;
    // Either a failure or a transfer of the leadership.
    long election =
        random.nextBoolean()
            ? 1000 * MILLI + random.nextLong(1000 * MILLI)
            : 10 * MILLI + random.nextLong(100 * MILLI);
    int next = random.nextInt(nodes.size());
    at(
        now + election,
        () -> {
          leader = next;
          nodes.get(next).apply();
          nodes.get(next).lead();
          at(now + 1 + random.nextLong(2 * faults.leaderMillis() * MILLI), this::killLeader);
        });
  }

  /**
   * Runs the simulation with waiting mail on every node.
   *
   * @return start times of all sends in nanoseconds, in ascending order
   */
  List<Long> run(long seconds) {
    nodes.get(0).lead();
    nodes.forEach(node -> at(random.nextLong(100 * MILLI), node::begin));
    if (faults.leaderMillis() > 0) {
      at(faults.leaderMillis() * MILLI, this::killLeader);
    }
    while (!events.isEmpty() && events.element().at() < seconds * 1000 * MILLI) {
      Event event = events.remove();
      now = event.at();
      event.what().run();
    }
    sends.sort(null);
    return sends;
  }
}
