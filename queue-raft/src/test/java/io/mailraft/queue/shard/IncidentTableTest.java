package io.mailraft.queue.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mailraft.api.log.ClaimDeliveries;
import io.mailraft.api.log.DeliveryOperation;
import io.mailraft.api.log.DeliveryRef;
import io.mailraft.api.log.Entry;
import io.mailraft.api.log.FenceNode;
import io.mailraft.api.log.Incident;
import io.mailraft.api.log.OperationKind;
import io.mailraft.api.log.Outcome;
import io.mailraft.api.log.OutcomeKind;
import io.mailraft.api.log.Outcomes;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.claim.ClaimOwner;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.MemoryStore;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Counts of incidents, for a message with three recipients. */
class IncidentTableTest {
  private static final Lane LANE = new Lane("bulk", "example.com");
  private static final long NOW_MILLIS = 1_800_000_000_000L;
  private static final MessageId ID = new MessageId(NOW_MILLIS << 20, 0);

  private final MemoryStore store = new MemoryStore(ShardKeys.ALL);
  private final ShardStateMachine stateMachine = new ShardStateMachine(0);
  private long index;
  private long tokens;

  IncidentTableTest() {
    stateMachine.load(store);
    StoreMessage.Builder message =
        StoreMessage.newBuilder().setId(ID.toByteString()).setBody(ByteString.copyFromUtf8("x"));
    for (int seq = 1; seq <= 3; seq++) {
      message.addRecipients(
          Recipient.newBuilder()
              .setSeq(seq)
              .setAddress("r" + seq + "@example.com")
              .setZone(LANE.zone())
              .setDomain(LANE.domain()));
    }
    apply(Record.newBuilder().setStoreMessage(message));
  }

  private void apply(Record.Builder record) {
    AppliedPosition at = new AppliedPosition(1, ++index, NOW_MILLIS);
    Batch batch = store.begin();
    stateMachine.apply(Entry.newBuilder().addRecords(record).build(), at, batch);
    store.commit(batch, at);
    stateMachine.applied(at);
    ShardInvariants.check(store, stateMachine);
  }

  private static DeliveryRef ref(int seq) {
    return new ClaimOwner(1, 1, LANE, 0).ref(new DeliveryId(ID, seq));
  }

  /** Returns the report of a crash in the hooks for a recipient, before any release. */
  private Record.Builder incident(int seq, int known) {
    Incident.Builder incident =
        Incident.newBuilder().setToken(++tokens).setKnown(known).setOfRecipient(true);
    return Record.newBuilder()
        .setOutcomes(
            Outcomes.newBuilder()
                .addOutcomes(
                    Outcome.newBuilder()
                        .setId(ID.toByteString())
                        .setSeq(seq)
                        .setKind(OutcomeKind.RETURNED)
                        .setIncident(incident)));
  }

  private void crashes(int... seqs) {
    for (int seq : seqs) {
      apply(incident(seq, count()));
    }
  }

  private void fence(long epoch, boolean live) {
    apply(
        Record.newBuilder()
            .setFence(FenceNode.newBuilder().setNode(1).setEpoch(epoch).setLive(live)));
  }

  private void claim(long epoch) {
    fence(epoch, true);
    apply(
        Record.newBuilder()
            .setClaim(
                ClaimDeliveries.newBuilder().setNode(1).setEpoch(epoch).addDeliveries(ref(1))));
  }

  private void operation(OperationKind kind, int seq) {
    apply(
        Record.newBuilder()
            .setOperation(DeliveryOperation.newBuilder().setKind(kind).addDeliveries(ref(seq))));
  }

  private int count() {
    return MessageTable.find(ID, store).orElseThrow().getIncidents().getCount();
  }

  private List<Integer> held() {
    List<Integer> held =
        IntStream.rangeClosed(1, 3)
            .filter(seq ->
                DeliveryTable.find(new DeliveryId(ID, seq), store).orElseThrow().getState()
                    == DeliveryState.HELD)
            .boxed()
            .toList();
    assertThat(IncidentTable.held(store)).isEqualTo(held.size());
    return held;
  }

  @Test
  void i13_the_fourth_incident_holds_all_deliveries_and_a_claimed_one_after_its_claim() {
    crashes(1, 1, 1);
    assertThat(held()).isEmpty();
    claim(1);

    crashes(2);

    assertThat(held()).containsExactly(2, 3);
    fence(1, false);
    assertThat(held()).containsExactly(1, 2, 3);
    operation(OperationKind.CANCEL, 3);
    assertThat(held()).containsExactly(1, 2);
  }

  @Test
  void i13_a_release_withdraws_the_hold_of_a_claimed_delivery_and_resets_the_count() {
    crashes(1, 1, 1);
    claim(1);
    crashes(2);

    operation(OperationKind.RELEASE, 1);
    fence(1, false);

    assertThat(held()).containsExactly(2, 3);
    assertThat(count()).isZero();
  }

  @Test
  void i13_incidents_of_one_recipient_hold_only_its_delivery() {
    crashes(1, 3, 2, 2);

    assertThat(held()).containsExactly(2);
  }

  @Test
  void i13_a_repeated_report_counts_once() {
    crashes(1, 1);
    Record.Builder report = incident(1, 2);

    apply(report);
    apply(report);

    assertThat(count()).isEqualTo(3);
  }

  @Test
  void i13_incidents_beside_other_work_make_a_suspect_at_most() {
    for (int node = 1; node <= 9; node++) {
      apply(incident(1, node % 2));
    }

    assertThat(count()).isEqualTo(IncidentTable.SUSPECT_FROM);
    assertThat(held()).isEmpty();
  }

  @Test
  void i13_expired_leases_count_for_nothing() {
    for (long epoch = 1; epoch <= 10; epoch++) {
      claim(epoch);
      fence(epoch, false);
    }

    assertThat(count()).isZero();
    assertThat(held()).isEmpty();
  }

  @Test
  void i13_a_release_resets_the_count_and_late_reports_do_not_raise_it() {
    crashes(1, 1, 1, 1);

    operation(OperationKind.RELEASE, 1);
    apply(incident(2, 3));

    assertThat(count()).isZero();
    assertThat(held()).isEmpty();
  }
}
