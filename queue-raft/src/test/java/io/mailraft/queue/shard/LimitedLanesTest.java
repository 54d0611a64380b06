package io.mailraft.queue.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mailraft.api.link.DomainLimit;
import io.mailraft.api.log.ClaimDeliveries;
import io.mailraft.api.log.DeliveryRef;
import io.mailraft.api.log.Entry;
import io.mailraft.api.log.FenceNode;
import io.mailraft.api.log.Outcome;
import io.mailraft.api.log.OutcomeKind;
import io.mailraft.api.log.Outcomes;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.control.SuspendedTargets;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.claim.ClaimSession;
import io.mailraft.queue.shard.claim.LaneCursors;
import io.mailraft.queue.shard.row.DeliveryCounts;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.MemoryStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Domains with a limit on the number of claims of a node. */
@InTier(Tier.STRESS)
final class LimitedLanesTest {
  private static final String ZONE = "default";

  private final MemoryStore store = new MemoryStore(ShardKeys.ALL);
  private final ShardStateMachine stateMachine = new ShardStateMachine(0);
  private final ClaimScheduler scheduler =
      new ClaimScheduler(
          store,
          1,
          source -> OptionalInt.empty(),
          () -> SuspendedTargets.NONE,
          () -> LaneCursors.BYTES_MAX,
          _ -> 1,
          () -> {});
  private final Map<Integer, List<DeliveryRef>> held = new TreeMap<>();
  private long index;
  private long nextStem = 1;

  LimitedLanesTest() {
    stateMachine.load(store);
    stateMachine.attach(scheduler, () -> scheduler.start(stateMachine));
  }

  private void apply(Record.Builder record) {
    AppliedPosition at = new AppliedPosition(1, ++index, index);
    Batch batch = store.begin();
    stateMachine.apply(Entry.newBuilder().addRecords(record).build(), at, batch);
    store.commit(batch, at);
    stateMachine.applied(at);
  }

  private void queue(String domain, int messages) {
    for (int i = 0; i < messages; i++) {
      apply(Record.newBuilder().setStoreMessage(message(domain)));
    }
  }

  private StoreMessage message(String domain) {
    return StoreMessage.newBuilder()
        .setId(new MessageId(nextStem++, 0).toByteString())
        .setBody(ByteString.copyFromUtf8("x"))
        .addRecipients(
            Recipient.newBuilder()
                .setSeq(1)
                .setAddress("a@" + domain)
                .setZone(ZONE)
                .setDomain(domain))
        .build();
  }

  private void node(int node, int wanted, DomainLimit... limits) {
    apply(
        Record.newBuilder()
            .setFence(FenceNode.newBuilder().setNode(node).setEpoch(node).setLive(true)));
    scheduler.attach(
        node,
        node,
        Map.of(ZONE, wanted),
        List.of(limits),
        new ClaimSession() {
          @Override
          public void handOut(ClaimDeliveries claims, long at) {
            held.computeIfAbsent(node, n -> new ArrayList<>()).addAll(claims.getDeliveriesList());
          }

          @Override
          public void lost() {
            held.remove(node);
          }
        });
  }

  private static DomainLimit limit(String domain, int claims) {
    return DomainLimit.newBuilder().setZone(ZONE).setDomain(domain).setClaims(claims).build();
  }

  private static DomainLimit free(String domain) {
    return DomainLimit.newBuilder().setZone(ZONE).setDomain(domain).setFree(true).build();
  }

  /** Plans and applies claims until nothing is left to plan. */
  private void claimAll() {
    List<ClaimDeliveries> plans = scheduler.plan();
    while (!plans.isEmpty()) {
      for (ClaimDeliveries plan : plans) {
        apply(Record.newBuilder().setClaim(plan));
        scheduler.settle(plan);
      }
      plans = scheduler.plan();
    }
  }

  private void deliver(int node, String domain, int count) {
    List<DeliveryRef> selected =
        held.getOrDefault(node, List.of()).stream()
            .filter(ref -> ref.getDomain().equals(domain))
            .limit(count)
            .toList();
    assertThat(selected).hasSize(count);
    held.getOrDefault(node, new ArrayList<>()).removeAll(selected);
    Outcomes.Builder outcomes = Outcomes.newBuilder().setNode(node).setEpoch(node);
    selected.forEach(ref ->
        outcomes.addOutcomes(
            Outcome.newBuilder()
                .setId(ref.getId())
                .setSeq(ref.getSeq())
                .setKind(OutcomeKind.DELIVERED)));
    apply(Record.newBuilder().setOutcomes(outcomes));
  }

  private Map<String, Long> heldBy(int node) {
    return held.getOrDefault(node, List.of()).stream()
        .collect(
            Collectors.groupingBy(DeliveryRef::getDomain, TreeMap::new, Collectors.counting()));
  }

  @Test
  void a_node_that_does_not_serve_the_zone_does_not_keep_limited_domains_in_the_way_of_others() {
    DomainLimit[] limits = new DomainLimit[40];
    for (int i = 0; i < limits.length; i++) {
      queue("d" + i + ".example", 1);
      limits[i] = limit("d" + i + ".example", 0);
    }
    node(1, 10, limits);
    node(2, 0);
    queue("free.example", 1);
    claimAll();
    assertThat(heldBy(1)).isEqualTo(Map.of("free.example", 1L));
    // All claims go to the other node once it serves the zone.
    scheduler.credit(2, 2, Map.of(ZONE, 100), List.of());
    claimAll();
    assertThat(heldBy(2)).hasSize(limits.length);
  }

  @Test
  void a_node_that_wants_nothing_of_the_zone_gets_nothing_of_its_limited_domains_either() {
    queue("slow.example", 10);
    node(1, 0, limit("slow.example", 3));
    claimAll();
    assertThat(heldBy(1)).isEmpty();
    scheduler.credit(1, 1, Map.of(ZONE, 10), List.of());
    claimAll();
    assertThat(heldBy(1)).isEqualTo(Map.of("slow.example", 3L));
  }

  @Test
  void a_limited_domain_neither_fills_the_window_nor_gets_more() {
    node(1, 40, limit("slow.example", 3));
    queue("slow.example", 200);
    queue("fast.example", 200);
    claimAll();
    assertThat(heldBy(1)).isEqualTo(Map.of("slow.example", 3L, "fast.example", 40L));
    deliver(1, "fast.example", 10);
    claimAll();
    assertThat(heldBy(1)).isEqualTo(Map.of("slow.example", 3L, "fast.example", 40L));
    deliver(1, "slow.example", 2);
    claimAll();
    assertThat(heldBy(1)).isEqualTo(Map.of("slow.example", 3L, "fast.example", 40L));
  }

  @Test
  void what_was_claimed_before_a_limit_leaves_the_window_to_others() {
    node(1, 40);
    queue("slow.example", 200);
    claimAll();
    queue("fast.example", 200);
    claimAll();
    assertThat(heldBy(1)).isEqualTo(Map.of("slow.example", 40L));
    scheduler.credit(1, 1, Map.of(ZONE, 40), List.of(limit("slow.example", 2)));
    claimAll();
    assertThat(heldBy(1)).isEqualTo(Map.of("slow.example", 40L, "fast.example", 40L));
    scheduler.credit(1, 1, Map.of(ZONE, 40), List.of(free("slow.example")));
    deliver(1, "fast.example", 40);
    claimAll();
    // Deliveries of the slow domain fill the maximum of the zone again.
    assertThat(heldBy(1)).isEqualTo(Map.of("slow.example", 40L));
  }

  @Test
  void what_one_node_cannot_use_another_one_gets() {
    node(1, 10, limit("slow.example", 0));
    node(2, 10);
    queue("slow.example", 50);
    claimAll();
    assertThat(heldBy(1)).isEmpty();
    assertThat(heldBy(2)).isEqualTo(Map.of("slow.example", 10L));
    scheduler.credit(2, 2, Map.of(ZONE, 10), List.of(limit("slow.example", 4)));
    scheduler.credit(1, 1, Map.of(ZONE, 10), List.of(limit("slow.example", 1)));
    claimAll();
    assertThat(heldBy(1)).isEqualTo(Map.of("slow.example", 1L));
  }

  @Test
  void a_new_message_of_a_limited_domain_does_not_pass_those_that_wait() {
    node(1, 40, limit("slow.example", 1));
    queue("slow.example", 3);
    claimAll();
    deliver(1, "slow.example", 1);
    // There is room for one claim, but the newest message is not the next one.
    assertThat(scheduler.planForNewMessages(List.of(message("slow.example")))).isEmpty();
    claimAll();
    assertThat(heldBy(1)).isEqualTo(Map.of("slow.example", 1L));
  }

  /** After each step, no node has room for a delivery that is still queued. */
  @Test
  void nothing_is_forgotten_under_random_limits() {
    for (long seed = 1; seed <= 30; seed++) {
      LimitedLanesTest world = new LimitedLanesTest();
      world.random(new Random(seed), seed);
    }
  }

  private void random(Random random, long seed) {
    String[] domains = {"a.example", "b.example", "c.example", "d.example"};
    Map<Integer, Map<String, Integer>> limits = new TreeMap<>();
    for (int node = 1; node <= 3; node++) {
      node(node, 6);
      limits.put(node, new TreeMap<>());
    }
    for (int step = 0; step < 300; step++) {
      String domain = domains[random.nextInt(domains.length)];
      int node = 1 + random.nextInt(3);
      Map<String, Integer> own = limits.getOrDefault(node, Map.of());
      switch (random.nextInt(4)) {
        case 0 -> queue(domain, 1 + random.nextInt(8));
        case 1 -> {
          int claims = random.nextInt(4);
          own.put(domain, claims);
          scheduler.credit(node, node, Map.of(ZONE, 6), List.of(limit(domain, claims)));
        }
        case 2 -> {
          own.remove(domain);
          scheduler.credit(node, node, Map.of(ZONE, 6), List.of(free(domain)));
        }
        default -> {
          long selected = heldBy(node).getOrDefault(domain, 0L);
          deliver(node, domain, (int) Math.min(selected, 1 + random.nextInt(3)));
        }
      }
      claimAll();
      for (String each : domains) {
        if (stateMachine
                .counters()
                .lanes()
                .getOrDefault(new Lane(ZONE, each), DeliveryCounts.ZERO)
                .queued()
            > 0) {
          for (int n = 1; n <= 3; n++) {
            assertThat(room(n, each, limits.getOrDefault(n, Map.of())))
                .as("seed %d, step %d: room of node %d for %s", seed, step, n, each)
                .isLessThanOrEqualTo(0);
          }
        }
      }
    }
  }

  private long room(int node, String domain, Map<String, Integer> limits) {
    Map<String, Long> has = heldBy(node);
    if (limits.containsKey(domain)) {
      return limits.getOrDefault(domain, 0) - has.getOrDefault(domain, 0L);
    }
    return 6
        - has.entrySet().stream()
            .filter(entry -> !limits.containsKey(entry.getKey()))
            .mapToLong(Map.Entry::getValue)
            .sum();
  }
}
