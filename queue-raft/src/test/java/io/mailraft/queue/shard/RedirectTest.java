package io.mailraft.queue.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mailraft.api.link.DomainLimit;
import io.mailraft.api.link.Reason;
import io.mailraft.api.log.ClaimDeliveries;
import io.mailraft.api.log.DeliveryRef;
import io.mailraft.api.log.Entry;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.FenceNode;
import io.mailraft.api.log.Others;
import io.mailraft.api.log.Outcome;
import io.mailraft.api.log.OutcomeKind;
import io.mailraft.api.log.Outcomes;
import io.mailraft.api.log.QueuePriority;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.ReplyCategory;
import io.mailraft.api.log.RequeueDue;
import io.mailraft.api.log.RerouteDeliveries;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.queue.control.SuspendedTargets;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.claim.ClaimSession;
import io.mailraft.queue.shard.claim.LaneCursors;
import io.mailraft.queue.shard.claim.LimitScope;
import io.mailraft.queue.shard.claim.Reassignments;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.MemoryStore;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Deliveries that must be sent from a source of another node, or that a node cannot send. */
class RedirectTest {
  private static final int ONE = 1;
  private static final int TWO = 2;
  private static final long EPOCH = 7;
  private static final String SOURCE = "127.0.0.14";

  private static final int THREE = 3;

  private final Map<MessageId, Others> others = new HashMap<>();

  /** Records whether other nodes are left for each claimed delivery. */
  private final ClaimSession session =
      new ClaimSession() {
        @Override
        public void handOut(ClaimDeliveries claims, long index) {
          claims
              .getDeliveriesList()
              .forEach(ref -> others.put(MessageId.of(ref.getId()), ref.getOthers()));
        }

        @Override
        public void lost() {}
      };

  private final MemoryStore store = new MemoryStore(ShardKeys.ALL);
  private final ShardStateMachine stateMachine = new ShardStateMachine(0);
  private final ClaimScheduler scheduler =
      new ClaimScheduler(
          store,
          ONE,
          source -> source.equals(SOURCE) ? OptionalInt.of(TWO) : OptionalInt.empty(),
          () -> SuspendedTargets.NONE,
          () -> LaneCursors.BYTES_MAX,
          _ -> 1,
          () -> {});
  private long index;
  private long stem = 1;

  RedirectTest() {
    stateMachine.load(store);
    stateMachine.attach(scheduler, () -> scheduler.start(stateMachine));
    fence(ONE, true);
    fence(TWO, true);
    fence(THREE, true);
  }

  private void apply(Record.Builder record) {
    AppliedPosition at = new AppliedPosition(1, ++index, index);
    Batch batch = store.begin();
    stateMachine.apply(Entry.newBuilder().addRecords(record).build(), at, batch);
    store.commit(batch, at);
    stateMachine.applied(at);
  }

  private void fence(int node, boolean live) {
    apply(
        Record.newBuilder()
            .setFence(FenceNode.newBuilder().setNode(node).setEpoch(EPOCH).setLive(live)));
  }

  private MessageId store() {
    return store("default");
  }

  private MessageId store(String zone) {
    return store(zone, Envelope.newBuilder());
  }

  private MessageId store(String zone, Envelope.Builder envelope) {
    MessageId id = new MessageId(stem++, 0);
    apply(
        Record.newBuilder()
            .setStoreMessage(
                StoreMessage.newBuilder()
                    .setId(id.toByteString())
                    .setEnvelope(envelope)
                    .setBody(ByteString.copyFromUtf8("x"))
                    .addRecipients(
                        Recipient.newBuilder()
                            .setSeq(1)
                            .setAddress("a@a.example")
                            .setZone(zone)
                            .setDomain("a.example"))));
    return id;
  }

  private void attach(int node, int wanted) {
    scheduler.attach(node, EPOCH, Map.of("default", wanted), List.of(), session);
  }

  /** Plans once and applies the plans. Returns the claimed message ids by node. */
  private Map<Integer, List<MessageId>> claimOnce() {
    Map<Integer, List<MessageId>> claimed = new HashMap<>();
    for (ClaimDeliveries plan : scheduler.plan()) {
      apply(Record.newBuilder().setClaim(plan));
      scheduler.settle(plan);
      for (DeliveryRef ref : plan.getDeliveriesList()) {
        claimed
            .computeIfAbsent(plan.getNode(), node -> new ArrayList<>())
            .add(MessageId.of(ref.getId()));
      }
    }
    return claimed;
  }

  private void giveBack(MessageId id, String source) {
    outcome(ONE, id, Outcome.newBuilder().setKind(OutcomeKind.RETURNED).setSource(source));
  }

  private void unfit(int node, MessageId id) {
    outcome(node, id, Outcome.newBuilder().setKind(OutcomeKind.RETURNED).setUnfit(true));
  }

  private void outcome(int node, MessageId id, Outcome.Builder outcome) {
    apply(
        Record.newBuilder()
            .setOutcomes(
                Outcomes.newBuilder()
                    .setNode(node)
                    .setEpoch(EPOCH)
                    .addOutcomes(outcome.setId(id.toByteString()).setSeq(1))));
  }

  @Test
  void a_redirected_delivery_goes_to_the_owner_and_others_of_its_lane_to_any_node() {
    MessageId first = store();
    MessageId second = store();
    attach(ONE, 1);
    assertThat(claimOnce()).isEqualTo(Map.of(ONE, List.of(first)));
    attach(TWO, 5);
    giveBack(first, SOURCE);
    Map<Integer, List<MessageId>> next = claimOnce();
    assertThat(next.get(TWO)).contains(first);
    assertThat(next.values().stream().flatMap(List::stream))
        .containsExactlyInAnyOrder(first, second);
  }

  @Test
  void a_redirected_delivery_waits_until_the_owner_has_room() {
    MessageId first = store();
    attach(ONE, 1);
    claimOnce();
    attach(TWO, 0);
    giveBack(first, SOURCE);
    assertThat(claimOnce()).isEmpty();
    scheduler.credit(TWO, EPOCH, Map.of("default", 1), List.of());
    assertThat(claimOnce()).isEqualTo(Map.of(TWO, List.of(first)));
  }

  @Test
  void a_redirected_delivery_that_moves_to_another_zone_is_picked_there() {
    MessageId first = store();
    attach(ONE, 1);
    claimOnce();
    attach(TWO, 0);
    giveBack(first, SOURCE);
    apply(
        Record.newBuilder()
            .setReroute(
                RerouteDeliveries.newBuilder()
                    .setZone("bulk")
                    .addDeliveries(
                        DeliveryRef.newBuilder()
                            .setId(first.toByteString())
                            .setSeq(1)
                            .setZone("default")
                            .setDomain("a.example"))));
    scheduler.credit(ONE, EPOCH, Map.of("bulk", 1), List.of());
    assertThat(claimOnce()).isEqualTo(Map.of(ONE, List.of(first)));
  }

  @Test
  void any_node_gets_the_delivery_if_the_owner_failed_or_is_unknown() {
    MessageId first = store();
    attach(ONE, 1);
    claimOnce();
    attach(TWO, 0);
    giveBack(first, SOURCE);
    fence(TWO, false);
    assertThat(claimOnce()).isEqualTo(Map.of(ONE, List.of(first)));
    giveBack(first, "127.0.0.99");
    assertThat(claimOnce()).isEqualTo(Map.of(ONE, List.of(first)));
  }

  @Test
  void a_delivery_that_its_node_cannot_send_goes_to_each_other_node_once() {
    MessageId first = store();
    for (int node : List.of(ONE, TWO, THREE)) {
      attach(node, 5);
    }
    List<Integer> tried = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      Map<Integer, List<MessageId>> next = claimOnce();
      assertThat(next).hasSize(1);
      int node = next.keySet().iterator().next();
      tried.add(node);
      assertThat(others)
          .containsEntry(
              first, List.of(Others.ALL_OTHERS, Others.OTHERS_LEFT, Others.NO_OTHERS).get(i));
      unfit(node, first);
    }
    assertThat(tried).containsExactlyInAnyOrder(ONE, TWO, THREE);
    assertThat(claimOnce()).as("any node with room").hasSize(1);
    assertThat(others).containsEntry(first, Others.NO_OTHERS);
  }

  @Test
  void a_preferred_source_counts_once_and_the_first_node_can_get_the_delivery_again() {
    MessageId first = store();
    attach(ONE, 5);
    assertThat(claimOnce()).isEqualTo(Map.of(ONE, List.of(first)));
    attach(TWO, 5);
    giveBack(first, SOURCE);
    assertThat(claimOnce()).isEqualTo(Map.of(TWO, List.of(first)));
    assertThat(others).containsEntry(first, Others.OTHERS_LEFT);
    unfit(TWO, first);
    assertThat(claimOnce()).isEqualTo(Map.of(ONE, List.of(first)));
    assertThat(others).containsEntry(first, Others.NO_OTHERS);
    // An attempt that ended for another reason starts again.
    outcome(ONE, first, Outcome.newBuilder().setKind(OutcomeKind.RETURNED));
    assertThat(claimOnce()).hasSize(1);
    assertThat(others).containsEntry(first, Others.ALL_OTHERS);
  }

  private void handOver(int from, MessageId id, int to) {
    outcome(from, id, Outcome.newBuilder().setKind(OutcomeKind.RETURNED).setNextNode(to));
  }

  private void deferAndRetry(int node, MessageId id, ReplyCategory category) {
    outcome(node, id, Outcome.newBuilder().setKind(OutcomeKind.DEFERRED).setCategory(category));
    apply(
        Record.newBuilder()
            .setRequeue(
                RequeueDue.newBuilder()
                    .addDeliveries(DeliveryRef.newBuilder().setId(id.toByteString()).setSeq(1))));
  }

  /** Lets the first node take all mail and return it. The second one then takes one at a time. */
  private void returnAllMail(boolean throttled) {
    attach(ONE, 1000);
    List<MessageId> claimed = claimOnce().getOrDefault(ONE, List.of());
    DomainLimit limit =
        DomainLimit.newBuilder().setZone("default").setDomain("a.example").setClaims(1).build();
    scheduler.attach(
        TWO, EPOCH, Map.of("default", 1), throttled ? List.of(limit) : List.of(), session);
    claimed.forEach(id -> unfit(ONE, id));
    scheduler.followSickNodes(Map.of(ONE, Set.of("default")));
  }

  private List<MessageId> deliverOnSecondNode(int count) {
    List<MessageId> sent = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      List<MessageId> claimed = claimOnce().getOrDefault(TWO, List.of());
      assertThat(claimed).hasSize(1);
      MessageId id = claimed.getFirst();
      outcome(TWO, id, Outcome.newBuilder().setKind(OutcomeKind.DELIVERED));
      sent.add(id);
    }
    return sent;
  }

  private List<MessageId> campaign(Envelope.Builder envelope) {
    return IntStream.range(0, 100).mapToObj(_ -> store("default", envelope)).toList();
  }

  @ParameterizedTest
  @CsvSource({
    "true, login, PRIORITY_NORMAL, false",
    "true, login, PRIORITY_NORMAL, true",
    "true, news, PRIORITY_HIGH, false",
    "true, news, PRIORITY_HIGH, true",
    "false, login, PRIORITY_NORMAL, false",
    "false, news, PRIORITY_HIGH, true"
  })
  void i15_a_login_code_does_not_wait_for_a_campaign_that_a_sick_node_has_returned(
      boolean throttled, String account, QueuePriority priority, boolean returnedToo) {
    Envelope.Builder news = Envelope.newBuilder().setUser("news");
    Envelope.Builder login = Envelope.newBuilder().setUser(account).setPriority(priority);
    campaign(news);
    returnAllMail(throttled);
    deliverOnSecondNode(3);
    MessageId code;
    if (returnedToo) {
      scheduler.followSickNodes(Map.of());
      code = store("default", login);
      Map<Integer, List<MessageId>> claimed = claimOnce();
      assertThat(claimed.get(ONE)).containsExactly(code);
      unfit(ONE, code);
      outcome(
          TWO,
          claimed.getOrDefault(TWO, List.of()).getFirst(),
          Outcome.newBuilder().setKind(OutcomeKind.DELIVERED));
    } else {
      campaign(news);
      code = store("default", login);
    }
    if (throttled && priority == QueuePriority.PRIORITY_HIGH && !returnedToo) {
      assertThat(claimOnce().get(TWO)).as("one claim above the limit").hasSize(2).contains(code);
    } else {
      assertThat(deliverOnSecondNode(6)).contains(code);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"news", "shop"})
  void i14_returned_mail_keeps_half_of_the_turns_and_all_before_its_own_sender(String account) {
    List<MessageId> returned = campaign(Envelope.newBuilder().setUser("news"));
    returnAllMail(true);
    campaign(Envelope.newBuilder().setUser(account));
    assertThat(deliverOnSecondNode(40))
        .filteredOn(returned::contains)
        .hasSize(account.equals("news") ? 40 : 20);
  }

  @Test
  void i14_a_delivery_without_an_answer_goes_to_the_named_node() {
    MessageId first = store();
    List.of(ONE, TWO, THREE).forEach(node -> attach(node, 5));
    assertThat(claimOnce()).isEqualTo(Map.of(ONE, List.of(first)));
    handOver(ONE, first, THREE);
    assertThat(claimOnce()).isEqualTo(Map.of(THREE, List.of(first)));
    assertThat(others).containsEntry(first, Others.NO_OTHERS);
  }

  @ParameterizedTest
  @CsvSource({"3, 0, 2", "4, 0, 3", "5, 0, 3", "5, 1, 3", "5, 2, 2", "6, 0, 4", "7, 0, 4"})
  void i14_handovers_end_when_a_majority_of_the_live_nodes_has_tried(
      int nodes, int dead, int tries) {
    for (int node = ONE; node <= nodes; node++) {
      fence(node, node <= nodes - dead);
      attach(node, 5);
    }
    MessageId first = store();
    for (int node = ONE; node < tries; node++) {
      assertThat(claimOnce()).isEqualTo(Map.of(node, List.of(first)));
      assertThat(others.get(first)).isNotEqualTo(Others.NO_OTHERS);
      handOver(node, first, node + 1);
    }
    assertThat(claimOnce()).isEqualTo(Map.of(tries, List.of(first)));
    assertThat(others).containsEntry(first, Others.NO_OTHERS);
  }

  @Test
  void i14_a_second_handover_skips_the_first_node_even_if_it_is_named() {
    fence(4, true);
    MessageId first = store();
    List.of(ONE, TWO, THREE).forEach(node -> attach(node, 5));
    claimOnce();
    handOver(ONE, first, TWO);
    claimOnce();
    handOver(TWO, first, ONE);
    assertThat(claimOnce()).isEqualTo(Map.of(THREE, List.of(first)));
  }

  @Test
  void i14_a_handover_skips_a_node_without_a_usable_source_even_if_it_is_named() {
    MessageId first = store();
    attach(ONE, 5);
    claimOnce();
    attach(TWO, 5);
    unfit(ONE, first);
    assertThat(claimOnce()).isEqualTo(Map.of(TWO, List.of(first)));
    attach(THREE, 5);
    handOver(TWO, first, ONE);
    assertThat(claimOnce()).isEqualTo(Map.of(THREE, List.of(first)));
  }

  @Test
  void i14_a_node_that_got_no_answer_gets_the_delivery_only_if_others_have_no_room() {
    fence(4, true);
    MessageId first = store();
    attach(ONE, 5);
    claimOnce();
    attach(TWO, 1);
    handOver(ONE, first, TWO);
    claimOnce();
    unfit(TWO, first);
    assertThat(claimOnce()).isEqualTo(Map.of(TWO, List.of(first)));
  }

  @Test
  void i14_a_borrower_may_hand_over_although_no_other_node_takes_claims() {
    fence(4, true);
    MessageId first = store();
    attach(ONE, 5);
    claimOnce();
    attach(TWO, 5);
    handOver(ONE, first, TWO);
    attach(ONE, 0);
    assertThat(claimOnce()).isEqualTo(Map.of(TWO, List.of(first)));
    assertThat(others).containsEntry(first, Others.OTHERS_LEFT);

    unfit(TWO, first);
    assertThat(claimOnce()).isEqualTo(Map.of(TWO, List.of(first)));
    assertThat(others).as("other returns do not repeat").containsEntry(first, Others.NO_OTHERS);
  }

  @Test
  void handovers_end_if_the_delivery_always_comes_back_to_the_same_node() {
    MessageId first = store();
    attach(ONE, 5);
    claimOnce();
    for (int handovers = 0; handovers < 3; handovers++) {
      assertThat(others.get(first)).isNotEqualTo(Others.NO_OTHERS);
      handOver(ONE, first, TWO);
      assertThat(claimOnce()).isEqualTo(Map.of(ONE, List.of(first)));
    }
    assertThat(others).containsEntry(first, Others.NO_OTHERS);
  }

  @Test
  void i14_a_third_node_gets_the_delivery_if_the_named_node_fails() {
    MessageId first = store();
    attach(ONE, 9);
    claimOnce();
    attach(TWO, 5);
    attach(THREE, 5);
    handOver(ONE, first, THREE);
    fence(THREE, false);
    assertThat(claimOnce()).isEqualTo(Map.of(TWO, List.of(first)));
  }

  @Test
  void i14_a_node_that_fails_at_once_neither_keeps_mail_nor_empties_the_queue() {
    int messages = 3 * Reassignments.HANDOVERS_MAX;
    IntStream.range(0, messages).forEach(_ -> store());
    attach(ONE, 64);
    attach(TWO, 4);
    Set<MessageId> delivered = new HashSet<>();
    Set<MessageId> handedOver = new HashSet<>();
    for (var claimed = claimOnce(); !claimed.isEmpty(); claimed = claimOnce()) {
      for (MessageId id : claimed.getOrDefault(ONE, List.of())) {
        assertThat(handedOver.add(id)).as("first claim of the failing node").isTrue();
        handOver(ONE, id, TWO);
      }
      for (MessageId id : claimed.getOrDefault(TWO, List.of())) {
        outcome(TWO, id, Outcome.newBuilder().setKind(OutcomeKind.DELIVERED));
        delivered.add(id);
      }
      assertThat(handedOver.size() - delivered.size())
          .isLessThanOrEqualTo(Reassignments.HANDOVERS_MAX + 64);
    }
    assertThat(delivered).hasSize(messages);
  }

  @Test
  void i14_a_node_with_many_handovers_still_gets_the_mail_of_other_zones() {
    scheduler.attach(
        ONE,
        EPOCH,
        Map.of("default", 2 * Reassignments.HANDOVERS_MAX, "codes", 5),
        List.of(),
        session);
    IntStream.range(0, Reassignments.HANDOVERS_MAX + 1).forEach(_ -> store());
    List<MessageId> failed = claimOnce().getOrDefault(ONE, List.of());
    scheduler.attach(TWO, EPOCH, Map.of("default", 1, "codes", 1), List.of(), session);
    failed.forEach(id -> handOver(ONE, id, TWO));
    store();
    MessageId code = store("codes");

    assertThat(claimOnce().get(ONE)).containsExactly(code);
  }

  @Test
  void i14_a_sick_node_gets_only_mail_that_no_other_node_can_send() {
    attach(ONE, 5);
    attach(TWO, 1);
    scheduler.followSickNodes(Map.of(ONE, Set.of("default")));
    MessageId first = store();
    MessageId second = store();
    assertThat(claimOnce()).isEqualTo(Map.of(TWO, List.of(first)));

    scheduler.followSickNodes(Map.of());
    assertThat(claimOnce()).as("recovered").isEqualTo(Map.of(ONE, List.of(second)));

    scheduler.followSickNodes(Map.of(ONE, Set.of("default"), TWO, Set.of("default")));
    MessageId third = store();
    assertThat(claimOnce()).as("all are sick").isEqualTo(Map.of(ONE, List.of(third)));

    scheduler.followSickNodes(Map.of(ONE, Set.of("default")));
    attach(TWO, 0);
    MessageId fourth = store();
    assertThat(claimOnce()).as("only node of the zone").isEqualTo(Map.of(ONE, List.of(fourth)));
  }

  @Test
  void a_node_that_is_sick_in_another_zone_gets_mail() {
    attach(ONE, 5);
    attach(TWO, 1);
    scheduler.followSickNodes(Map.of(ONE, Set.of("partner")));
    MessageId first = store();
    assertThat(claimOnce()).isEqualTo(Map.of(ONE, List.of(first)));
  }

  @Test
  void i14_a_delivery_does_not_follow_its_source_to_a_sick_node() {
    MessageId first = store();
    attach(ONE, 5);
    attach(TWO, 5);
    scheduler.followSickNodes(Map.of(TWO, Set.of("default")));
    claimOnce();
    giveBack(first, SOURCE);
    assertThat(claimOnce()).isEqualTo(Map.of(ONE, List.of(first)));
    assertThat(others).containsEntry(first, Others.NO_OTHERS);
  }

  @Test
  void i14_a_retry_prefers_another_node_but_does_not_wait_for_it() {
    MessageId first = store();
    attach(ONE, 5);
    attach(TWO, 1);
    assertThat(claimOnce()).isEqualTo(Map.of(ONE, List.of(first)));
    deferAndRetry(ONE, first, ReplyCategory.TEMPORARY_SYSTEM);
    assertThat(claimOnce()).isEqualTo(Map.of(TWO, List.of(first)));

    MessageId second = store();
    assertThat(claimOnce()).isEqualTo(Map.of(ONE, List.of(second)));
    deferAndRetry(ONE, second, ReplyCategory.TEMPORARY_SYSTEM);
    assertThat(claimOnce()).as("the other node is full").isEqualTo(Map.of(ONE, List.of(second)));
  }

  @Test
  void a_retry_after_greylisting_does_not_avoid_its_node() {
    MessageId first = store();
    attach(ONE, 5);
    attach(TWO, 1);
    claimOnce();
    deferAndRetry(ONE, first, ReplyCategory.GREYLISTED);
    assertThat(claimOnce()).isEqualTo(Map.of(ONE, List.of(first)));
  }

  /** Two nodes that can claim, with room in some lanes. */
  private static final class Two implements Reassignments.Nodes {
    private final Set<Integer> mayClaim = new HashSet<>(Set.of(ONE, TWO));
    private final Set<Lane> room = new HashSet<>();
    private final Set<String> zones = new HashSet<>(Set.of("default"));

    @Override
    public int liveCount() {
      return mayClaim.size();
    }

    @Override
    public boolean takes(int node, String zone) {
      return zones.contains(zone);
    }

    @Override
    public boolean mayClaim(int node) {
      return mayClaim.contains(node);
    }

    @Override
    public boolean isPassedOver(int node, Lane lane) {
      return false;
    }

    @Override
    public int room(int node, Lane lane) {
      return room.contains(lane) ? 1 : 0;
    }

    @Override
    public OptionalInt otherNode(Lane lane, Set<Integer> excluded) {
      return mayClaim.stream()
          .filter(node -> !excluded.contains(node))
          .mapToInt(node -> node)
          .findFirst();
    }
  }

  private static DeliveryId redirected(Reassignments reassignments, Lane lane, int number) {
    DeliveryId delivery = new DeliveryId(new MessageId(number, 0), 1);
    reassignments.announce(delivery, SOURCE, OptionalInt.of(TWO));
    reassignments.unclaimed(delivery, ONE);
    assertThat(reassignments.queued(lane, delivery)).isTrue();
    return delivery;
  }

  @Test
  void a_redirected_delivery_waits_for_two_minutes_at_most() {
    AtomicLong now = new AtomicLong();
    Reassignments reassignments = new Reassignments(new Two(), now::get);
    Lane lane = new Lane("default", "a.example");
    DeliveryId delivery = redirected(reassignments, lane, 1);
    assertThat(reassignments.any()).isTrue();
    now.set(119_000_000_000L);
    assertThat(reassignments.takeExpired()).isEmpty();
    now.set(120_000_000_000L);
    assertThat(reassignments.takeExpired()).hasSize(1);
    assertThat(reassignments.any()).isFalse();
    assertThat(reassignments.others(delivery, lane, ONE)).isEqualTo(Others.NO_OTHERS);
    assertThat(reassignments.queued(lane, delivery)).isFalse();
  }

  @Test
  void i14_a_handover_back_to_the_first_node_waits_for_the_health_reports() {
    AtomicLong now = new AtomicLong();
    Two nodes = new Two();
    Lane lane = new Lane("default", "a.example");
    nodes.room.add(lane);
    Reassignments reassignments = new Reassignments(nodes, now::get);
    DeliveryId delivery = new DeliveryId(new MessageId(1, 0), 1);
    List<Integer> claimants = new ArrayList<>();
    for (int node : List.of(ONE, TWO)) {
      reassignments.announceHandover(delivery, node == ONE ? TWO : ONE);
      reassignments.unclaimed(delivery, node);
      assertThat(reassignments.queued(lane, delivery)).isTrue();
      reassignments.assign(_ -> false, one -> claimants.add(one.node()));
    }
    assertThat(claimants).containsExactly(TWO);
    now.set(1_000_000_000L);
    assertThat(reassignments.takeExpired()).isEmpty();
    now.set(2_000_000_000L);
    assertThat(reassignments.takeExpired()).hasSize(1);
    assertThat(reassignments.any()).isFalse();
  }

  @Test
  void i14_a_handover_does_not_wait_for_a_node_that_has_lost_its_connections() {
    AtomicLong now = new AtomicLong();
    Two nodes = new Two();
    Reassignments reassignments = new Reassignments(nodes, now::get);
    DeliveryId delivery = new DeliveryId(new MessageId(1, 0), 1);
    reassignments.announceHandover(delivery, TWO);
    reassignments.unclaimed(delivery, ONE);
    assertThat(reassignments.queued(new Lane("default", "a.example"), delivery)).isTrue();
    nodes.zones.clear();
    now.set(9_000_000_000L);
    assertThat(reassignments.takeExpired()).as("before the loan has begun").isEmpty();
    nodes.zones.add("default");
    now.set(20_000_000_000L);
    assertThat(reassignments.takeExpired()).as("during the loan").isEmpty();
    nodes.zones.clear();
    now.set(21_000_000_000L);
    assertThat(reassignments.takeExpired()).hasSize(1);
    assertThat(reassignments.any()).isFalse();
  }

  @Test
  void the_status_of_a_redirected_delivery_names_the_node_the_cause_and_the_time() {
    AtomicLong now = new AtomicLong();
    Reassignments reassignments = new Reassignments(new Two(), now::get);
    Lane lane = new Lane("default", "a.example");
    DeliveryId pinned = redirected(reassignments, lane, 1);
    DeliveryId unfit = new DeliveryId(new MessageId(2, 0), 1);
    reassignments.announceUnfit(unfit);
    reassignments.unclaimed(unfit, ONE);
    assertThat(reassignments.queued(lane, unfit)).isTrue();
    now.set(30_000_000_000L);
    Reason source = reassignments.find(pinned).orElseThrow().reason(node -> "n" + node);
    assertThat(source.getPhase()).isEqualTo("source");
    assertThat(source.getDetail())
        .isEqualTo(
            "must be sent from 127.0.0.14, a source of node n2; waiting until n2 can take another"
                + " delivery, for at most 90 s");
    assertThat(source.getForMillis()).isEqualTo(30_000);
    assertThat(source.getAwaited()).isEqualTo("n2");
    Reason other = reassignments.find(unfit).orElseThrow().reason(node -> "n" + node);
    assertThat(other.getPhase()).isEqualTo("another node");
    assertThat(other.getDetail()).startsWith("no source of n1 can be used for this delivery; ");
    assertThat(other.getAwaited()).isEqualTo("n2");
    reassignments.remove(pinned);
    assertThat(reassignments.find(pinned)).isEmpty();
  }

  @Test
  void a_lane_without_room_does_not_block_others_and_a_failed_node_releases_all_deliveries() {
    Two nodes = new Two();
    Reassignments reassignments = new Reassignments(nodes, () -> 0);
    List<Lane> lanes = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      lanes.add(new Lane("default", "d" + i + ".example"));
      redirected(reassignments, lanes.get(i), i + 1);
    }
    List<Lane> taken = new ArrayList<>();
    nodes.room.add(lanes.get(5));
    reassignments.assign(_ -> false, one -> taken.add(one.lane()));
    assertThat(taken).containsExactly(lanes.get(5));
    // At the end of the rotation, but known to have room.
    nodes.room.add(lanes.get(99));
    reassignments.moveToFront(TWO, LimitScope.ofDomain(lanes.get(99)));
    reassignments.assign(_ -> false, one -> taken.add(one.lane()));
    assertThat(taken).containsExactly(lanes.get(5), lanes.get(99));
    assertThat(reassignments.takeExpired()).isEmpty();
    nodes.mayClaim.remove(TWO);
    assertThat(reassignments.takeExpired()).hasSize(98);
    assertThat(reassignments.any()).isFalse();
  }
}
