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
import io.mailraft.api.log.RerouteDeliveries;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.queue.control.Assignments.NodeWeight;
import io.mailraft.queue.control.SuspendedTargets;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.claim.ClaimSession;
import io.mailraft.queue.shard.claim.LaneCursors;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.MemoryStore;
import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.Table;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClaimSchedulerTest {
  private static final int NODE = 1;
  private static final int LIGHT = 2;
  private static final long EPOCH = 7;

  private final MemoryStore store = new MemoryStore(ShardKeys.ALL);
  private final ShardStateMachine stateMachine = new ShardStateMachine(0);
  private final ClaimScheduler scheduler =
      new ClaimScheduler(
          store,
          NODE,
          source -> OptionalInt.empty(),
          () -> SuspendedTargets.NONE,
          () -> LaneCursors.BYTES_MAX,
          _ -> 1,
          () -> {});
  private final List<DeliveryRef> received = new ArrayList<>();
  private final ClaimSession session =
      new ClaimSession() {
        @Override
        public void handOut(ClaimDeliveries claims, long index) {
          received.addAll(claims.getDeliveriesList());
        }

        @Override
        public void lost() {
          received.clear();
        }
      };
  private long index;
  private long nextStem = 1;

  ClaimSchedulerTest() {
    stateMachine.load(store);
    stateMachine.attach(scheduler, () -> scheduler.start(stateMachine));
    apply(
        Record.newBuilder()
            .setFence(FenceNode.newBuilder().setNode(NODE).setEpoch(EPOCH).setLive(true)));
  }

  private void apply(Record.Builder record) {
    apply(Entry.newBuilder().addRecords(record));
  }

  private void apply(Entry.Builder entry) {
    AppliedPosition at = new AppliedPosition(1, ++index, index);
    Batch batch = store.begin();
    stateMachine.apply(entry.build(), at, batch);
    store.commit(batch, at);
    stateMachine.applied(at);
  }

  private MessageId store(String domain) {
    StoreMessage message = message(domain);
    apply(Record.newBuilder().setStoreMessage(message));
    return MessageId.of(message.getId());
  }

  private StoreMessage message(String domain) {
    return StoreMessage.newBuilder()
        .setId(new MessageId(nextStem++, 0).toByteString())
        .setBody(ByteString.copyFromUtf8("x"))
        .addRecipients(
            Recipient.newBuilder()
                .setSeq(1)
                .setAddress("a@" + domain)
                .setZone("default")
                .setDomain(domain))
        .build();
  }

  /** Applies an entry with a message and the claims that joined it. */
  private void applyWith(StoreMessage message, List<ClaimDeliveries> plans) {
    Entry.Builder entry =
        Entry.newBuilder().addRecords(Record.newBuilder().setStoreMessage(message));
    plans.forEach(plan -> entry.addRecords(Record.newBuilder().setClaim(plan)));
    apply(entry);
    plans.forEach(scheduler::settle);
  }

  private void want(int claims) {
    scheduler.attach(NODE, EPOCH, Map.of("default", claims), List.of(), session);
  }

  /** Plans once and applies the plans. Returns the claimed deliveries. */
  private List<DeliveryRef> claimOnce() {
    List<DeliveryRef> picked = new ArrayList<>();
    for (ClaimDeliveries plan : scheduler.plan()) {
      apply(Record.newBuilder().setClaim(plan));
      scheduler.settle(plan);
      picked.addAll(plan.getDeliveriesList());
    }
    return picked;
  }

  private void outcome(DeliveryRef ref, OutcomeKind kind) {
    outcome(NODE, ref, kind);
  }

  private void outcome(int node, DeliveryRef ref, OutcomeKind kind) {
    apply(
        Record.newBuilder()
            .setOutcomes(
                Outcomes.newBuilder()
                    .setNode(node)
                    .setEpoch(EPOCH)
                    .addOutcomes(
                        Outcome.newBuilder()
                            .setId(ref.getId())
                            .setSeq(ref.getSeq())
                            .setKind(kind))));
  }

  private static List<MessageId> ids(List<DeliveryRef> refs) {
    return refs.stream().map(ref -> MessageId.of(ref.getId())).toList();
  }

  @Test
  void the_state_machine_is_unlocked_after_an_entry_that_could_not_be_written()
      throws InterruptedException {
    AppliedPosition at = new AppliedPosition(1, ++index, index);
    stateMachine.apply(Entry.getDefaultInstance(), at, store.begin());
    stateMachine.abandoned();
    Thread closer = Thread.ofVirtual().start(() -> stateMachine.attach(scheduler, () -> {}));
    assertThat(closer.join(Duration.ofSeconds(60))).as("the lock is free").isTrue();
  }

  @Test
  void the_oldest_of_a_lane_goes_first_and_claims_are_handed_out() {
    MessageId first = store("a.example");
    MessageId second = store("a.example");
    store("a.example");
    want(2);
    assertThat(ids(claimOnce())).containsExactly(first, second);
    assertThat(ids(received)).containsExactly(first, second);
    assertThat(scheduler.plan()).as("no room is left").isEmpty();
  }

  @Test
  void an_outcome_makes_room_for_the_next() {
    MessageId first = store("a.example");
    MessageId second = store("a.example");
    want(1);
    DeliveryRef claimed = claimOnce().getFirst();
    assertThat(MessageId.of(claimed.getId())).isEqualTo(first);
    outcome(claimed, OutcomeKind.DELIVERED);
    assertThat(ids(claimOnce())).containsExactly(second);
  }

  @Test
  void a_returned_delivery_is_picked_again_before_younger_ones() {
    MessageId first = store("a.example");
    store("a.example");
    store("a.example");
    want(2);
    DeliveryRef claimed = claimOnce().getFirst();
    outcome(claimed, OutcomeKind.RETURNED);
    assertThat(ids(claimOnce())).containsExactly(first);
  }

  @Test
  void the_deliveries_of_a_failed_proposal_are_picked_again() {
    MessageId first = store("a.example");
    want(5);
    ClaimDeliveries plan = scheduler.plan().getFirst();
    assertThat(scheduler.plan()).as("proposed already").isEmpty();
    scheduler.settle(plan);
    assertThat(ids(claimOnce())).containsExactly(first);
  }

  @Test
  void a_message_is_claimed_in_its_own_entry_if_nothing_else_waits() {
    want(2);
    StoreMessage message = message("a.example");
    applyWith(message, scheduler.planForNewMessages(List.of(message)));
    assertThat(ids(received)).containsExactly(MessageId.of(message.getId()));
    assertThat(scheduler.plan()).as("nothing is left to plan").isEmpty();
    MessageId second = store("a.example");
    assertThat(ids(claimOnce())).as("one more has room").containsExactly(second);
    store("a.example");
    assertThat(scheduler.plan()).as("room is counted once").isEmpty();
  }

  @Test
  void a_message_is_queued_if_others_of_its_zone_wait() {
    MessageId first = store("a.example");
    want(1);
    assertThat(scheduler.planForNewMessages(List.of(message("b.example")))).isEmpty();
    assertThat(ids(claimOnce())).containsExactly(first);
    assertThat(scheduler.planForNewMessages(List.of(message("b.example")))).as("no room").isEmpty();
  }

  @Test
  void a_claim_for_a_message_that_was_not_stored_frees_its_room() {
    want(1);
    StoreMessage never = message("a.example");
    scheduler.planForNewMessages(List.of(never)).forEach(scheduler::settle);
    MessageId next = store("a.example");
    assertThat(ids(claimOnce())).containsExactly(next);
  }

  @Test
  void i4_a_message_that_is_submitted_again_is_not_claimed_twice() {
    want(5);
    StoreMessage message = message("a.example");
    applyWith(message, scheduler.planForNewMessages(List.of(message)));
    applyWith(message, scheduler.planForNewMessages(List.of(message)));
    assertThat(received).hasSize(1);
    assertThat(scheduler.plan()).isEmpty();
    outcome(received.getFirst(), OutcomeKind.RETURNED);
    assertThat(ids(claimOnce()))
        .as("it is not forgotten")
        .containsExactlyElementsOf(ids(received.subList(0, 1)));
  }

  @Test
  void an_older_message_that_is_stored_late_is_found() {
    want(1);
    StoreMessage older = message("a.example");
    StoreMessage younger = message("a.example");
    applyWith(younger, scheduler.planForNewMessages(List.of(younger)));
    applyWith(older, scheduler.planForNewMessages(List.of(older)));
    outcome(received.getFirst(), OutcomeKind.DELIVERED);
    assertThat(ids(claimOnce())).containsExactly(MessageId.of(older.getId()));
  }

  @Test
  void a_delivery_that_moves_to_another_zone_while_its_claim_is_on_its_way_is_picked_there() {
    MessageId moved = store("a.example");
    scheduler.attach(NODE, EPOCH, Map.of("default", 1, "bulk", 1), List.of(), session);
    ClaimDeliveries plan = scheduler.plan().getFirst();
    apply(
        Record.newBuilder()
            .setReroute(
                RerouteDeliveries.newBuilder()
                    .setZone("bulk")
                    .addDeliveries(plan.getDeliveries(0))));
    List<ClaimDeliveries> there = scheduler.plan();
    apply(Record.newBuilder().setClaim(plan));
    scheduler.settle(plan);
    assertThat(there).hasSize(1);
    apply(Record.newBuilder().setClaim(there.getFirst()));
    scheduler.settle(there.getFirst());
    assertThat(ids(received)).containsExactly(moved);
    assertThat(received.getFirst().getZone()).isEqualTo("bulk");
    assertThat(scheduler.plan()).as("claimed once").isEmpty();
    MessageId next = store("a.example");
    assertThat(ids(claimOnce())).as("the room of the zone that it left").containsExactly(next);
  }

  @Test
  void lanes_take_turns_so_that_a_deep_one_does_not_starve_a_shallow_one() {
    for (int i = 0; i < 10 * ClaimScheduler.QUANTUM; i++) {
      store("deep.example");
    }
    MessageId shallow = store("shallow.example");
    want(2 * ClaimScheduler.QUANTUM);
    assertThat(ids(claimOnce())).contains(shallow);
  }

  @Test
  void a_node_without_a_live_lease_gets_nothing() {
    store("a.example");
    want(5);
    apply(
        Record.newBuilder()
            .setFence(FenceNode.newBuilder().setNode(NODE).setEpoch(EPOCH).setLive(false)));
    assertThat(scheduler.plan()).isEmpty();
  }

  @Test
  void i9_a_new_leader_finds_deliveries_that_were_queued_before() {
    MessageId first = store("a.example");
    ClaimScheduler next =
        new ClaimScheduler(
            store,
            NODE,
            source -> OptionalInt.empty(),
            () -> SuspendedTargets.NONE,
            () -> LaneCursors.BYTES_MAX,
            _ -> 1,
            () -> {});
    stateMachine.attach(next, () -> next.start(stateMachine));
    next.attach(NODE, EPOCH, Map.of("default", 1), List.of(), session);
    assertThat(ids(next.plan().getFirst().getDeliveriesList())).containsExactly(first);
  }

  /** View that runs an action on another thread after each scan. */
  private record Interrupted(ReadView view, Runnable meanwhile) implements ReadView {
    @Override
    public Optional<byte[]> get(Table table, byte[] key) {
      return view.get(table, key);
    }

    @Override
    public void scan(Table table, byte[] from, byte[] to, Visitor visitor) {
      view.scan(table, from, to, visitor);
      Thread other = Thread.ofVirtual().start(meanwhile);
      try {
        assertThat(other.join(Duration.ofSeconds(60))).as("the lock is free").isTrue();
      } catch (InterruptedException e) {
        throw new AssertionError(e);
      }
    }

    @Override
    public void scanDown(Table table, byte[] from, byte[] to, Visitor visitor) {
      view.scanDown(table, from, to, visitor);
    }
  }

  @Test
  void i4_entries_are_applied_while_a_lane_is_read_and_nothing_is_lost_or_claimed_twice() {
    Random random = new Random(1);
    List<MessageId> stored = new ArrayList<>();
    List<DeliveryRef> claimed = new ArrayList<>();
    List<Long> stems = new ArrayList<>(LongStream.rangeClosed(1, 400).boxed().toList());
    Collections.shuffle(stems, random);
    Runnable meanwhile =
        () -> {
          if (stored.size() < stems.size()) {
            nextStem = stems.get(stored.size());
            stored.add(store(random.nextBoolean() ? "a.example" : "b.example"));
          }
          if (!claimed.isEmpty() && random.nextInt(3) == 0) {
            outcome(claimed.remove(random.nextInt(claimed.size())), OutcomeKind.RETURNED);
          }
        };
    ClaimScheduler next =
        new ClaimScheduler(
            new Interrupted(store, meanwhile),
            NODE,
            source -> OptionalInt.empty(),
            () -> SuspendedTargets.NONE,
            () -> LaneCursors.BYTES_MAX,
            _ -> 1,
            () -> {});
    stateMachine.attach(next, () -> next.start(stateMachine));
    next.attach(NODE, EPOCH, Map.of("default", 1_000), List.of(), session);
    meanwhile.run();
    for (int round = 0; round < 10_000 && claimed.size() < stems.size(); round++) {
      for (ClaimDeliveries plan : next.plan()) {
        int before = stateMachine.claims().size();
        apply(Record.newBuilder().setClaim(plan));
        assertThat(stateMachine.claims()).hasSize(before + plan.getDeliveriesCount());
        next.settle(plan);
        claimed.addAll(plan.getDeliveriesList());
      }
    }
    assertThat(ids(claimed)).hasSize(stems.size()).containsExactlyInAnyOrderElementsOf(stored);
  }

  @Test
  void a_preferred_node_gets_the_claims_until_a_quarter_of_its_room_is_used() {
    int replica = 2;
    apply(
        Record.newBuilder()
            .setFence(FenceNode.newBuilder().setNode(replica).setEpoch(EPOCH).setLive(true)));
    want(18);
    scheduler.attach(replica, EPOCH, Map.of("default", 18), List.of(), session);
    scheduler.preferNodes(Set.of(replica));
    List<Integer> chosen = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      store("a.example");
      for (ClaimDeliveries plan : scheduler.plan()) {
        chosen.add(plan.getNode());
        apply(Record.newBuilder().setClaim(plan));
        scheduler.settle(plan);
      }
    }
    assertThat(chosen).containsExactly(replica, replica, replica, replica, replica, NODE);
  }

  /** Adds a second node with a third of the weight of the first one. */
  private void addLightNode() {
    apply(
        Record.newBuilder()
            .setFence(FenceNode.newBuilder().setNode(LIGHT).setEpoch(EPOCH).setLive(true)));
    want(64);
    scheduler.attach(LIGHT, EPOCH, Map.of("default", 64), List.of(), session);
    scheduler.followWeights(
        Map.of("default", Map.of(NODE, new NodeWeight(3, 15), LIGHT, new NodeWeight(1, 5))));
  }

  private long claimsOf(int node, String domain) {
    return stateMachine.claims().values().stream()
        .filter(owner -> owner.node() == node && owner.lane().domain().equals(domain))
        .count();
  }

  @Test
  void nodes_get_the_mail_of_each_domain_by_the_weights_of_their_sources() {
    addLightNode();
    for (int i = 0; i < 20; i++) {
      for (String domain : List.of("a.example", "b.example")) {
        StoreMessage message = message(domain);
        applyWith(message, scheduler.planForNewMessages(List.of(message)));
      }
    }
    assertThat(List.of(claimsOf(LIGHT, "a.example"), claimsOf(LIGHT, "b.example")))
        .containsOnly(5L);
  }

  @Test
  void a_node_that_is_ahead_stays_busy_unless_the_nodes_wait_for_the_same_rate() {
    addLightNode();
    for (int i = 0; i < 200; i++) {
      store("a.example");
    }
    claimOnce();
    assertThat(claimsOf(NODE, "a.example")).isEqualTo(64);
    assertThat(claimsOf(LIGHT, "a.example")).isBetween(21L, 24L);
    // The first node makes no progress.
    for (int round = 0; round < 2; round++) {
      deliverAllOfLightNode();
      claimOnce();
      assertThat(claimsOf(LIGHT, "a.example")).isEqualTo(10);
    }
    DomainLimit.Builder limit =
        DomainLimit.newBuilder().setZone("default").setDomain("a.example").setClaims(64);
    scheduler.credit(
        NODE, EPOCH, Map.of("default", 64), List.of(limit.setSharedRate(true).build()));
    deliverAllOfLightNode();
    assertThat(claimOnce()).isEmpty();
    scheduler.credit(
        NODE, EPOCH, Map.of("default", 64), List.of(limit.setSharedRate(false).build()));
    assertThat(claimOnce()).hasSize(10);
  }

  @Test
  void a_returned_claim_does_not_count_for_the_share_of_its_node() {
    addLightNode();
    for (int i = 0; i < 16; i++) {
      store("a.example");
    }
    claimOnce();
    Map.copyOf(stateMachine.claims())
        .forEach((delivery, owner) -> {
          if (owner.node() == NODE) {
            outcome(owner.ref(delivery), OutcomeKind.RETURNED);
          }
        });
    claimOnce();
    assertThat(claimsOf(NODE, "a.example")).isEqualTo(12);
  }

  /** After a suspension, the nodes request claims at slightly different times. */
  @ParameterizedTest(name = "the other node returns {0} claims")
  @ValueSource(ints = {0, 24, 64})
  void a_node_that_requests_claims_last_gets_its_share_of_a_backlog(int returned) {
    addLightNode();
    want(0);
    for (int i = 0; i < 400; i++) {
      store("a.example");
    }
    assertThat(claimOnce()).hasSize(64);
    Map.copyOf(stateMachine.claims()).entrySet().stream()
        .limit(returned)
        .forEach(
            claim -> outcome(LIGHT, claim.getValue().ref(claim.getKey()), OutcomeKind.RETURNED));
    DomainLimit.Builder limit =
        DomainLimit.newBuilder().setZone("default").setDomain("a.example").setClaims(40);
    scheduler.credit(
        NODE, EPOCH, Map.of("default", 64), List.of(limit.setSharedRate(true).build()));
    long ofLightNode = 0;
    while (!claimOnce().isEmpty()) {
      ofLightNode += claimsOf(LIGHT, "a.example");
      Map.copyOf(stateMachine.claims())
          .forEach((delivery, owner) ->
              outcome(owner.node(), owner.ref(delivery), OutcomeKind.DELIVERED));
    }
    assertThat(ofLightNode).isBetween(91L, 109L);
  }

  @Test
  void a_node_that_was_absent_catches_up_only_a_little() {
    addLightNode();
    want(0);
    for (int i = 0; i < 1200; i++) {
      store("a.example");
    }
    for (int round = 0; round < 10; round++) {
      assertThat(claimOnce()).hasSize(64);
      deliverAllOfLightNode();
    }
    want(1000);
    scheduler.credit(LIGHT, EPOCH, Map.of("default", 1000), List.of());
    claimOnce();
    // A quarter of the 560 that are left, less the credit of the other node, which is about 32.
    assertThat(claimsOf(LIGHT, "a.example")).isBetween(104L, 112L);
  }

  private void deliverAllOfLightNode() {
    Map.copyOf(stateMachine.claims())
        .forEach((delivery, owner) -> {
          if (owner.node() == LIGHT) {
            outcome(LIGHT, owner.ref(delivery), OutcomeKind.DELIVERED);
          }
        });
  }
}
