package io.mailraft.queue.grants;

import io.mailraft.api.link.QuotaRequest;
import io.mailraft.api.log.GrantQuota;
import io.mailraft.api.log.QuotaGrant;
import io.mailraft.config.quota.Quota;
import io.mailraft.queue.grants.QuotaCounter.Period;
import io.mailraft.queue.grants.QuotaCounter.Scope;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.MemoryStore;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.PriorityQueue;
import java.util.Random;

/**
 * Simulation of a cluster with simulated time. It uses the real {@link NodeQuotas}, {@link
 * QuotaTable} and {@link QuotaAllocator}. Simulated are log entries that are applied late, failures
 * of nodes and leaders, lost and delayed requests, wall clocks that differ and jump, and messages
 * that are rejected after they were charged.
 *
 * <p>The simulation records the units that all nodes together use in each window.
 */
final class QuotaSimulation {
  static final QuotaCounter MESSAGES =
      new QuotaCounter(Scope.ACCOUNT, "shop", Quota.Unit.MESSAGES, Period.MINUTE);
  static final QuotaCounter RECIPIENTS =
      new QuotaCounter(Scope.DOMAIN, "example.com", Quota.Unit.RECIPIENTS, Period.MINUTE);

  private static final long MILLI = 1_000_000;

  private final Random random;
  private final Settings settings;
  private final List<Node> nodes = new ArrayList<>();
  private final PriorityQueue<Event> events = new PriorityQueue<>();
  private final List<GrantQuota> log = new ArrayList<>();
  private final Map<Window, Long> taken = new HashMap<>();
  private long worst = Long.MIN_VALUE;
  private int misplaced;
  private int refusals;
  private long now;
  private long serial;
  private int leader;
  private long term;
  private long epochs;
  private long groupMillis;

  /**
   * Parameters of a run.
   *
   * @param limit limit of both counters per minute
   * @param recipientsMax maximum number of recipients of a message
   * @param messageMillis mean time between two messages on a node
   * @param faults whether nodes fail, requests are lost and answers are delayed
   * @param jumps whether wall clocks differ and jump
   * @param giveBackPercent percentage of messages that are rejected after they were charged
   * @param plant seeded bug, which the test must detect
   */
  record Settings(
      int limit,
      int recipientsMax,
      int messageMillis,
      boolean faults,
      boolean jumps,
      int giveBackPercent,
      Plant plant) {}

  /** Seeded bugs. */
  enum Plant {
    NONE,
    /** A node continues to use units that it has returned. */
    GIVES_BACK_AND_USES,
    /** The share of a failed process is granted again. */
    FORGETS_THE_DEAD,
    /** Units of one window are also used in the next one. */
    USES_TOO_LATE,
    /** A node uses one unit more than its share. */
    HEARS_ONE_MORE
  }

  /** A window of a counter. */
  record Window(QuotaCounter counter, long millis) {}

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
    private final QuotaTable table = new QuotaTable();
    private final MemoryStore store = new MemoryStore(List.of(QuotaTable.QUOTAS));
    private long wallOffsetMillis = settings.jumps() ? random.nextLong(4000) : 0;
    private NodeQuotas nodeQuotas = new NodeQuotas(() -> now + offset, () -> {});
    private Optional<QuotaAllocator> allocator = Optional.empty();
    private boolean deciding;
    private long epoch = ++epochs;
    private int applied;

    private Node(int number) {
      this.number = number;
      table.load(store);
    }

    private long ownNanos() {
      return now + offset;
    }

    private void step() {
      List<QuotaRequest> requests = nodeQuotas.step();
      if (!requests.isEmpty() && !(settings.faults() && random.nextInt(30) == 0)) {
        long ownEpoch = epoch;
        at(now + delay(), () -> answer(number, ownEpoch, requests));
      }
      at(now + 20 * MILLI, this::step);
    }

    private void apply() {
      while (applied < log.size()) {
        GrantQuota decision = log.get(applied++);
        Batch batch = store.begin();
        GrantQuota valid = table.apply(decision, batch);
        store.commit(batch, new AppliedPosition(1, applied, applied));
        nodeQuotas.onDecision(withBug(valid), number, epoch);
      }
    }

    private GrantQuota withBug(GrantQuota valid) {
      GrantQuota.Builder received = valid.toBuilder();
      switch (settings.plant()) {
        case USES_TOO_LATE -> received.setMillis(valid.getMillis() - 5000);
        case HEARS_ONE_MORE -> {
          for (QuotaGrant.Builder grant : received.getGrantsBuilderList()) {
            grant.setPart(grant.getPart() + (grant.getNode() == number ? 1 : 0));
          }
        }
        case NONE, GIVES_BACK_AND_USES, FORGETS_THE_DEAD -> {}
      }
      return received.build();
    }

    private void send() {
      long recipients = 1L + random.nextInt(settings.recipientsMax());
      Map<QuotaCounter, Long> needs = new HashMap<>();
      needs.put(MESSAGES, 1L);
      needs.put(RECIPIENTS, recipients);
      NodeQuotas.Waiter waiter = nodeQuotas.take(needs);
      var _ = waiter.done().thenAccept(reservation -> taken(reservation, needs));
      NodeQuotas chargedBy = nodeQuotas;
      at(
          now + 8000 * MILLI,
          () -> {
            if (waiter.done().isCompletedExceptionally()) {
              refusals++;
            } else if (!waiter.done().isDone()) {
              chargedBy.forget(waiter);
            }
          });
      at(now + random.nextLong(2L * settings.messageMillis() * MILLI), this::send);
    }

    /** Records the units of a message. Called when they are charged. */
    private void taken(QuotaReservation reservation, Map<QuotaCounter, Long> needs) {
      Map<Window, Long> uses = new HashMap<>();
      needs.forEach((counter, units) ->
          uses.put(new Window(counter, nodeQuotas.windowMillis(counter)), units));
      uses.forEach((window, units) -> {
        long sum = QuotaSimulation.this.taken.merge(window, units, Long::sum);
        worst = Math.max(worst, sum - settings.limit());
        if (window.counter().windowMillis(groupTime()) != window.millis()) {
          misplaced++;
        }
      });
      NodeQuotas chargedBy = nodeQuotas;
      if (random.nextInt(100) < settings.giveBackPercent()) {
        at(
            now + random.nextLong(2000 * MILLI),
            () -> {
              if (!chargedBy.equals(nodeQuotas)) {
                return; // The process has failed and cannot return the units.
              }
              // Before giveBack, because a waiting message may use the units immediately.
              uses.forEach(
                  (window, units) -> QuotaSimulation.this.taken.merge(window, -units, Long::sum));
              reservation.giveBack();
            });
      }
    }

    /** Restarts the process of the node, which loses all state that is not on disk. */
    private void die() {
      epoch = ++epochs;
      nodeQuotas = new NodeQuotas(() -> now + offset, () -> {});
      if (settings.plant() == Plant.FORGETS_THE_DEAD) {
        int dead = number;
        nodes.forEach(node -> node.forgetDead(dead));
      }
    }

    private void forgetDead(int dead) {
      Batch batch = store.begin();
      for (QuotaCounter counter : List.of(MESSAGES, RECIPIENTS)) {
        table
            .row(counter.name())
            .map(row -> row.parts().get(dead))
            .ifPresent(part ->
                table.apply(
                    GrantQuota.newBuilder()
                        .addGrants(
                            QuotaGrant.newBuilder()
                                .setCounter(counter.name())
                                .setNode(dead)
                                .setEpoch(part.epoch())
                                .setRequestNumber(part.requestNumber() + 1)
                                .setWindowMillis(
                                    table.row(counter.name()).orElseThrow().windowMillis())
                                .setPart(0)
                                .setLimit(settings.limit()))
                        .build(),
                    batch));
      }
      store.commit(batch, new AppliedPosition(1, applied, applied));
    }

    private void lead() {
      deciding = false;
      allocator =
          Optional.of(
              new QuotaAllocator(table, counter -> OptionalInt.of(settings.limit()), ownNanos()));
    }
  }

  QuotaSimulation(long seed, int nodes, Settings settings) {
    this.random = new Random(seed);
    this.settings = settings;
    for (int i = 0; i < nodes; i++) {
      this.nodes.add(new Node(i));
    }
  }

  private long delay() {
    long usual = random.nextLong(20 * MILLI);
    return settings.faults() && random.nextInt(30) == 0
        ? usual + random.nextLong(2000 * MILLI)
        : usual;
  }

  private void at(long time, Runnable what) {
    events.add(new Event(time, serial++, what));
  }

  /**
   * Returns the time of the control group: the leader's wall clock, except that it never decreases.
   */
  private long groupTime() {
    long wall = now / MILLI + nodes.get(leader).wallOffsetMillis;
    groupMillis = Math.max(groupMillis, wall);
    return groupMillis;
  }

  private void answer(int asker, long epoch, List<QuotaRequest> requests) {
    Node leading = nodes.get(leader);
    if (leading.allocator.isEmpty()) {
      return;
    }
    for (QuotaRequest request : requests) {
      QuotaRequest received = request;
      if (settings.plant() == Plant.GIVES_BACK_AND_USES && request.getKeep() > 0) {
        received = request.toBuilder().setKeep(request.getKeep() - 1).build();
      }
      leading
          .allocator
          .get()
          .add(new QuotaAllocator.Request(asker, epoch, received, leading.ownNanos()));
    }
    decide(leading);
  }

  private void decide(Node leading) {
    if (leading.allocator.isEmpty() || leading.deciding || !leading.allocator.get().waits()) {
      return;
    }
    long inTerm = term;
    leading.deciding = true;
    Map<Integer, Long> live = new HashMap<>();
    nodes.forEach(node -> live.put(node.number, node.epoch));
    GrantQuota decision = leading.allocator.get().decide(groupTime(), leading.ownNanos(), live);
    at(
        now + delay(),
        () -> {
          // A decision that was not committed before the leader failed is lost.
          if (term == inTerm) {
            log.add(decision);
            leading.apply();
            nodes.forEach(node -> at(now + delay(), node::apply));
            at(
                now + QuotaGranter.MIN_INTERVAL.toNanos(),
                () -> {
                  if (term == inTerm) {
                    leading.deciding = false;
                    decide(leading);
                  }
                });
          }
        });
  }

  private void killSomeone() {
    Node victim = nodes.get(random.nextInt(nodes.size()));
    victim.die();
    if (victim.number == leader) {
      victim.allocator = Optional.empty();
      term++;
      int next = random.nextInt(nodes.size());
      at(
          now + 500 * MILLI + random.nextLong(1500 * MILLI),
          () -> {
            long before = groupTime();
            leader = next;
            groupMillis = before;
            nodes.get(next).apply();
            nodes.get(next).lead();
          });
    }
    at(now + 3000 * MILLI + random.nextLong(8000 * MILLI), this::killSomeone);
  }

  private void jump() {
    nodes.get(random.nextInt(nodes.size())).wallOffsetMillis += random.nextLong(20_000) - 8000;
    at(now + random.nextLong(20_000 * MILLI), this::jump);
  }

  /** Runs the simulation with new mail on every node. */
  QuotaSimulation run(long seconds) {
    nodes.getFirst().lead();
    nodes.forEach(node -> {
      at(random.nextLong(100 * MILLI), node::step);
      at(random.nextLong(100 * MILLI), node::send);
    });
    if (settings.faults()) {
      at(2000 * MILLI, this::killSomeone);
    }
    if (settings.jumps()) {
      at(5000 * MILLI, this::jump);
    }
    while (!events.isEmpty() && events.element().at() < seconds * 1000 * MILLI) {
      Event event = events.remove();
      now = event.at();
      event.what().run();
    }
    return this;
  }

  /** Returns the used units by window, without returned ones. */
  Map<Window, Long> taken() {
    return taken;
  }

  /** Returns the maximum excess over the limit of a window; 0 or less if no limit was exceeded. */
  long worst() {
    return worst;
  }

  /** Returns how often units were used outside of their window. */
  int misplaced() {
    return misplaced;
  }

  /** Returns the number of rejected messages. */
  int refusals() {
    return refusals;
  }

  /** Returns the number of committed decisions. */
  int entries() {
    return log.size();
  }
}
