package io.mailraft.queue.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mailraft.api.log.ClaimDeliveries;
import io.mailraft.api.log.DeliveryOperation;
import io.mailraft.api.log.DeliveryRef;
import io.mailraft.api.log.Entry;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.FenceNode;
import io.mailraft.api.log.OperationKind;
import io.mailraft.api.log.Outcome;
import io.mailraft.api.log.OutcomeKind;
import io.mailraft.api.log.Outcomes;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.RequeueDue;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.EventKind;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.api.stored.StoredEvent;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.config.receiver.ReceiverSettings;
import io.mailraft.config.receiver.RetrySchedule;
import io.mailraft.queue.control.ClusterDocument;
import io.mailraft.queue.control.ClusterState;
import io.mailraft.queue.control.SuspendedTargets;
import io.mailraft.queue.control.Suspension;
import io.mailraft.queue.control.SuspensionTarget;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.claim.ClaimOwner;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.MemoryStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Expiry of deliveries, with a clock that the test sets. */
class ExpiryTaskTest {
  private static final Lane LANE = new Lane("bulk", "example.com");
  private static final Duration LIMIT = Duration.ofHours(1);
  private static final ExpirySettings SETTINGS =
      settings(
          ReceiverSettings.BUILT_IN
              .with(ReceiverKey.EXPIRE_AFTER, LIMIT)
              .with(ReceiverKey.RETRY, new RetrySchedule(List.of(Duration.ofMinutes(10)))));
  private static final long EPOCH = 7;

  private final MemoryStore store = new MemoryStore(ShardKeys.ALL);
  private final ShardStateMachine stateMachine = new ShardStateMachine(0);
  private final List<Record> proposed = new ArrayList<>();
  private UnattemptedExpiryTask task = task();

  private SuspendedTargets targets = SuspendedTargets.NONE;
  private long nowMillis = 1_800_000_000_000L;
  private long index;
  private int messages;

  ExpiryTaskTest() {
    stateMachine.load(store);
    apply(
        Record.newBuilder()
            .setFence(FenceNode.newBuilder().setNode(1).setEpoch(EPOCH).setLive(true)));
  }

  private static ExpirySettings settings(ReceiverSettings node) {
    return new ExpirySettings(ClusterDocumentSettings.NONE, node);
  }

  private UnattemptedExpiryTask task() {
    return new UnattemptedExpiryTask(
        store,
        stateMachine,
        () -> Optional.of(SETTINGS),
        () -> nowMillis,
        this::control,
        lane -> "no node delivers for zone " + lane.zone(),
        this::commit);
  }

  private ClusterState control() {
    return new ClusterState(1, Map.of(), new ClusterDocument(0, "", "", 0), targets, 0);
  }

  private boolean commit(Record.Builder record) {
    proposed.add(record.build());
    apply(record);
    return true;
  }

  private void apply(Record.Builder record) {
    AppliedPosition at = new AppliedPosition(1, ++index, nowMillis);
    Batch batch = store.begin();
    stateMachine.apply(Entry.newBuilder().addRecords(record).build(), at, batch);
    store.commit(batch, at);
    stateMachine.applied(at);
    ShardInvariants.check(store, stateMachine);
  }

  private DeliveryId store() {
    return store(nowMillis, Envelope.getDefaultInstance());
  }

  private DeliveryId store(long idMillis, Envelope envelope) {
    MessageId id = new MessageId(idMillis << 20 | messages++, 0);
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
                            .setAddress("a@example.com")
                            .setZone(LANE.zone())
                            .setDomain(LANE.domain()))));
    return new DeliveryId(id, 1);
  }

  /** Advances the clock and runs the regular checks. */
  private void pass(Duration time) throws InterruptedException {
    long end = nowMillis + time.toMillis();
    while (nowMillis < end) {
      nowMillis = Math.min(end, nowMillis + UnattemptedExpiryTask.interval(SETTINGS).toMillis());
      task.run(SETTINGS);
    }
  }

  private StoredDelivery row(DeliveryId delivery) {
    return DeliveryTable.find(delivery, store).orElseThrow();
  }

  private DeliveryState state(DeliveryId delivery) {
    return row(delivery).getState();
  }

  private static DeliveryRef ref(DeliveryId delivery) {
    return new ClaimOwner(1, EPOCH, LANE, 0).ref(delivery);
  }

  private void operation(OperationKind kind, DeliveryId delivery) {
    apply(
        Record.newBuilder()
            .setOperation(
                DeliveryOperation.newBuilder()
                    .setKind(kind)
                    .setReason("by the operator")
                    .addDeliveries(ref(delivery))));
  }

  private void claim(DeliveryId delivery) {
    apply(
        Record.newBuilder()
            .setClaim(
                ClaimDeliveries.newBuilder()
                    .setNode(1)
                    .setEpoch(EPOCH)
                    .addDeliveries(ref(delivery))));
    assertThat(stateMachine.claims()).containsKey(delivery);
  }

  private void outcome(DeliveryId delivery, OutcomeKind kind) {
    apply(
        Record.newBuilder()
            .setOutcomes(
                Outcomes.newBuilder()
                    .setNode(1)
                    .setEpoch(EPOCH)
                    .addOutcomes(
                        Outcome.newBuilder()
                            .setId(delivery.message().toByteString())
                            .setSeq(1)
                            .setKind(kind)
                            .setReply("451 4.2.1 Later")
                            .setDelayMillis(Duration.ofMinutes(10).toMillis()))));
  }

  private List<StoredEvent> events(DeliveryId delivery) {
    List<StoredEvent> events = new ArrayList<>();
    store.scan(
        ShardKeys.EVENT,
        ShardKeys.eventFirst(delivery.message()),
        ShardKeys.eventEnd(delivery.message()),
        (key, value) -> events.add(TimelineTable.parse(delivery.message(), value)));
    return events;
  }

  @Test
  void the_cluster_document_sets_the_time_for_a_zone_and_domain() throws Exception {
    ClusterDocumentSettings document =
        ClusterDocumentYaml.parse(
            "zones: { bulk: { receivers: { example.com: { expireAfter: 10m } } } }", "document");
    ExpirySettings settings = new ExpirySettings(document, ReceiverSettings.BUILT_IN);
    assertThat(settings.expireAfter(new Lane("default", "example.com")))
        .isEqualTo(Duration.ofDays(5));
    DeliveryId delivery = store();
    task.run(settings);
    for (int i = 0; i < 20; i++) {
      assertThat(state(delivery)).isEqualTo(DeliveryState.QUEUED);
      nowMillis += UnattemptedExpiryTask.interval(settings).toMillis();
      task.run(settings);
    }
    assertThat(state(delivery)).isEqualTo(DeliveryState.END_EXPIRED);
  }

  @Test
  void i2_a_delivery_that_nobody_attempts_expires_at_the_limit() throws InterruptedException {
    DeliveryId delivery = store();
    pass(LIMIT);
    assertThat(state(delivery)).isEqualTo(DeliveryState.QUEUED);
    // The waiting time starts with the first check.
    pass(UnattemptedExpiryTask.interval(SETTINGS));
    assertThat(state(delivery)).isEqualTo(DeliveryState.END_EXPIRED);
    StoredEvent end = events(delivery).getLast();
    assertThat(end.getKind()).isEqualTo(EventKind.EVENT_EXPIRED);
    assertThat(end.getReply())
        .isEqualTo(
            "451 4.4.7 No attempt was possible within 1h (expireAfter): no node delivers for zone"
                + " bulk");
    assertThat(end.getNumber()).as("number of the attempt").isZero();
    assertThat(row(delivery).getAttempts()).isZero();
  }

  @Test
  void the_reason_includes_the_reply_to_the_last_attempt() throws InterruptedException {
    DeliveryId delivery = store();
    claim(delivery);
    outcome(delivery, OutcomeKind.DEFERRED);
    apply(Record.newBuilder().setRequeue(RequeueDue.newBuilder().addDeliveries(ref(delivery))));
    pass(LIMIT.multipliedBy(2));
    assertThat(state(delivery)).isEqualTo(DeliveryState.END_EXPIRED);
    assertThat(row(delivery).getReply())
        .isEqualTo(
            "451 4.4.7 No further attempt was possible (expireAfter is 1h): no node delivers for"
                + " zone bulk; last reply: 451 4.2.1 Later");
  }

  @Test
  void i4_a_claimed_delivery_ends_by_its_outcome() throws InterruptedException {
    DeliveryId delivery = store();
    pass(Duration.ofMinutes(1));
    claim(delivery);
    pass(LIMIT.multipliedBy(3));
    assertThat(state(delivery)).isEqualTo(DeliveryState.QUEUED);
    assertThat(stateMachine.claims()).containsKey(delivery);
    outcome(delivery, OutcomeKind.RETURNED);
    task.run(SETTINGS);
    assertThat(state(delivery)).isEqualTo(DeliveryState.END_EXPIRED);
  }

  @Test
  void a_delivery_that_is_claimed_between_the_search_and_the_record_stays()
      throws InterruptedException {
    DeliveryId delivery = store();
    pass(LIMIT.minusMinutes(1));
    nowMillis += Duration.ofMinutes(5).toMillis();
    UnattemptedExpiryTask late =
        new UnattemptedExpiryTask(
            store,
            stateMachine,
            () -> Optional.of(SETTINGS),
            () -> nowMillis,
            this::control,
            lane -> "",
            record -> {
              if (record.hasExpire()) {
                claim(delivery);
                outcome(delivery, OutcomeKind.DEFERRED);
                apply(
                    Record.newBuilder()
                        .setRequeue(RequeueDue.newBuilder().addDeliveries(ref(delivery))));
              }
              return commit(record);
            });
    late.run(SETTINGS);
    assertThat(proposed).anyMatch(Record::hasExpire);
    assertThat(state(delivery)).isEqualTo(DeliveryState.QUEUED);
  }

  @Test
  void a_suspended_zone_stops_expiry_and_its_waiting_time_starts_again_when_it_is_resumed()
      throws InterruptedException {
    DeliveryId delivery = store();
    targets =
        new SuspendedTargets(
            Map.of(
                new SuspensionTarget(SuspensionTarget.Kind.ZONE, LANE.zone()),
                new Suspension("ops", "complaints", 1)));
    pass(LIMIT.multipliedBy(5));
    targets = SuspendedTargets.NONE;
    // A new leader, which does not know the suspension.
    task = task();
    pass(LIMIT.minusMinutes(5));
    assertThat(state(delivery)).isEqualTo(DeliveryState.QUEUED);
    pass(Duration.ofMinutes(10));
    assertThat(state(delivery)).isEqualTo(DeliveryState.END_EXPIRED);
  }

  @Test
  void a_held_delivery_does_not_expire_and_its_waiting_time_starts_again_when_it_is_resumed()
      throws InterruptedException {
    DeliveryId delivery = store();
    operation(OperationKind.HOLD, delivery);
    DeliveryId other = store();
    pass(LIMIT.multipliedBy(5));
    assertThat(state(delivery)).isEqualTo(DeliveryState.HELD);
    assertThat(state(other)).isEqualTo(DeliveryState.END_EXPIRED);
    operation(OperationKind.RELEASE, delivery);
    pass(LIMIT.minusMinutes(5));
    assertThat(state(delivery)).isEqualTo(DeliveryState.QUEUED);
    pass(Duration.ofMinutes(10));
    assertThat(state(delivery)).isEqualTo(DeliveryState.END_EXPIRED);
  }

  @Test
  void i2_mail_of_a_suspended_domain_or_account_does_not_expire() throws InterruptedException {
    DeliveryId delivery = store(nowMillis, Envelope.newBuilder().setUser("shop").build());
    for (SuspensionTarget target :
        List.of(
            new SuspensionTarget(SuspensionTarget.Kind.DOMAIN, LANE.domain()),
            new SuspensionTarget(SuspensionTarget.Kind.ACCOUNT, "shop"))) {
      Suspension suspension = new Suspension("ann", "asked", nowMillis);
      targets = new SuspendedTargets(Map.of(target, suspension));
      pass(LIMIT.multipliedBy(3));
      assertThat(state(delivery)).as("%s", target).isEqualTo(DeliveryState.QUEUED);
      targets = new SuspendedTargets(Map.of(target, suspension.ended(nowMillis)));
      pass(LIMIT.dividedBy(2));
      assertThat(state(delivery)).as("%s, resumed", target).isEqualTo(DeliveryState.QUEUED);
    }
    pass(LIMIT);
    assertThat(state(delivery)).isEqualTo(DeliveryState.END_EXPIRED);
  }

  @Test
  void after_an_outage_waiting_time_starts_again() throws InterruptedException {
    DeliveryId delivery = store();
    pass(Duration.ofMinutes(10));
    nowMillis += Duration.ofDays(7).toMillis();
    ShardStateMachine restarted = new ShardStateMachine(0);
    restarted.load(store);
    assertThat(restarted.expiryClock().checkMillis())
        .isEqualTo(stateMachine.expiryClock().checkMillis());
    task = task();
    pass(LIMIT.minusMinutes(5));
    assertThat(state(delivery)).isEqualTo(DeliveryState.QUEUED);
    pass(Duration.ofMinutes(10));
    assertThat(state(delivery)).isEqualTo(DeliveryState.END_EXPIRED);
  }

  @Test
  void a_retry_that_is_due_gets_its_attempt_before_the_delivery_expires()
      throws InterruptedException {
    DeliveryId delivery = store();
    pass(LIMIT.minusMinutes(1));
    claim(delivery);
    outcome(delivery, OutcomeKind.DEFERRED);
    pass(Duration.ofMinutes(10));
    apply(Record.newBuilder().setRequeue(RequeueDue.newBuilder().addDeliveries(ref(delivery))));
    task.run(SETTINGS);
    assertThat(state(delivery)).isEqualTo(DeliveryState.QUEUED);
    pass(Duration.ofMinutes(10));
    assertThat(state(delivery)).as("its site is throttled").isEqualTo(DeliveryState.END_EXPIRED);
  }

  @Test
  void a_message_to_be_sent_later_ages_from_that_time() throws InterruptedException {
    long sendAt = nowMillis + Duration.ofDays(1).toMillis();
    DeliveryId delivery = store(nowMillis, Envelope.newBuilder().setSendAtMillis(sendAt).build());
    pass(Duration.ofDays(1));
    apply(Record.newBuilder().setRequeue(RequeueDue.newBuilder().addDeliveries(ref(delivery))));
    pass(LIMIT.minusMinutes(5));
    assertThat(state(delivery)).isEqualTo(DeliveryState.QUEUED);
    pass(Duration.ofMinutes(10));
    assertThat(state(delivery)).isEqualTo(DeliveryState.END_EXPIRED);
  }

  @Test
  void the_clock_of_the_node_that_accepted_a_message_does_not_make_it_older()
      throws InterruptedException {
    DeliveryId delivery =
        store(nowMillis - Duration.ofDays(1).toMillis(), Envelope.getDefaultInstance());
    pass(LIMIT.minusMinutes(5));
    assertThat(state(delivery)).isEqualTo(DeliveryState.QUEUED);
    pass(Duration.ofMinutes(10));
    assertThat(state(delivery)).isEqualTo(DeliveryState.END_EXPIRED);
  }

  @Test
  void many_deliveries_expire_in_records_of_a_bounded_size() throws InterruptedException {
    for (int i = 0; i < UnattemptedExpiryTask.BATCH + 50; i++) {
      store();
    }
    pass(LIMIT.plus(UnattemptedExpiryTask.interval(SETTINGS)));
    assertThat(stateMachine.counters().zones()).isEmpty();
    assertThat(proposed.stream().filter(Record::hasExpire))
        .extracting(record -> record.getExpire().getDeliveriesCount())
        .containsExactly(UnattemptedExpiryTask.BATCH, 50);
  }

  @Test
  void nothing_expires_while_the_checks_are_refused() throws InterruptedException {
    DeliveryId delivery = store();
    task =
        new UnattemptedExpiryTask(
            store,
            stateMachine,
            () -> Optional.of(SETTINGS),
            () -> nowMillis,
            this::control,
            lane -> "",
            record -> {
              proposed.add(record.build());
              return false;
            });
    pass(LIMIT.multipliedBy(2));
    assertThat(proposed).isNotEmpty().allMatch(Record::hasExpiryCheck);
    assertThat(state(delivery)).isEqualTo(DeliveryState.QUEUED);
  }

  @Test
  void a_queue_of_young_mail_costs_one_record_for_each_check_and_no_search()
      throws InterruptedException {
    CountingView counting = new CountingView(store);
    UnattemptedExpiryTask counted =
        new UnattemptedExpiryTask(
            counting,
            stateMachine,
            () -> Optional.of(SETTINGS),
            () -> nowMillis,
            this::control,
            lane -> "",
            this::commit);
    for (int i = 0; i < 100; i++) {
      store();
    }
    counted.run(SETTINGS);
    assertThat(proposed).hasSize(1);
    assertThat(counting.rows()).isZero();
  }
}
