package io.mailraft.queue.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.Entry;
import io.mailraft.api.log.ExpireLease;
import io.mailraft.api.log.GrantSlots;
import io.mailraft.api.log.GrantedSlots;
import io.mailraft.api.log.JoinNode;
import io.mailraft.api.log.LeaseRef;
import io.mailraft.api.log.NodeAddresses;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.RenewLeases;
import io.mailraft.api.log.SetDocument;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.MemoryStore;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class LeaseTest {
  private final ControlStateMachine stateMachine = new ControlStateMachine();
  private final MemoryStore store = new MemoryStore(stateMachine.tables());
  private long index = 10;

  LeaseTest() {
    stateMachine.load(store);
  }

  private ApplyResult apply(Record.Builder record) {
    AppliedPosition at = new AppliedPosition(1, ++index, index);
    Batch batch = store.begin();
    ApplyResult result =
        stateMachine.apply(Entry.newBuilder().addRecords(record).build(), at, batch).getFirst();
    store.commit(batch, at);
    stateMachine.applied(at);
    return result;
  }

  private long join(String name, long incarnation) {
    ApplyResult result =
        apply(
            Record.newBuilder()
                .setJoinNode(JoinNode.newBuilder().setName(name).setIncarnation(incarnation)));
    return ((ApplyResult.Accepted) result).value();
  }

  private NodeRecord node(String name) {
    return stateMachine.current().node(name).orElseThrow();
  }

  private ApplyResult renew(int node, long epoch) {
    return apply(
        Record.newBuilder()
            .setRenew(
                RenewLeases.newBuilder()
                    .addLeases(LeaseRef.newBuilder().setNode(node).setEpoch(epoch))));
  }

  private void expire(int node, long epoch) {
    apply(
        Record.newBuilder()
            .setExpireLease(
                ExpireLease.newBuilder()
                    .setLease(LeaseRef.newBuilder().setNode(node).setEpoch(epoch))));
  }

  private static Record.Builder grant(long epoch, long firstNanos) {
    return Record.newBuilder()
        .setGrantSlots(
            GrantSlots.newBuilder()
                .addGrants(
                    GrantedSlots.newBuilder()
                        .setCounter("example.com")
                        .setEpoch(epoch)
                        .setFirstNanos(firstNanos)
                        .setSpacingNanos(10)
                        .setCount(5)));
  }

  @Test
  void the_state_of_a_snapshot_is_published_with_the_index_of_the_next_entry() {
    join("a", 1);
    ControlStateMachine other = new ControlStateMachine();
    other.load(new MemoryStore(stateMachine.tables()));
    other.applied(new AppliedPosition(1, 5, 5));
    other.load(store);
    assertThat(other.current().nodes()).containsKey("a");
    assertThat(other.current().index()).as("index of the change is unknown").isLessThan(index);
    AppliedPosition next = new AppliedPosition(1, index + 1, index + 1);
    other.apply(Entry.getDefaultInstance(), next, store.begin());
    other.applied(next);
    assertThat(other.current().index()).isEqualTo(next.index());
  }

  @Test
  void nodes_get_numbers_in_the_order_of_their_first_join_and_keep_them() {
    join("b", 1);
    join("a", 1);
    join("b", 2);
    assertThat(node("b").number()).isZero();
    assertThat(node("a").number()).isEqualTo(1);
  }

  @Test
  void
      a_repeated_join_of_the_same_process_gives_the_same_epoch_and_the_next_process_a_greater_one() {
    long first = join("a", 1);
    assertThat(join("a", 1)).isEqualTo(first);
    assertThat(join("a", 2)).isGreaterThan(first);
  }

  @Test
  void i4_a_running_process_keeps_its_epoch_if_it_announces_other_addresses() {
    long epoch = join("a", 1);
    ApplyResult result =
        apply(
            Record.newBuilder()
                .setJoinNode(
                    JoinNode.newBuilder()
                        .setName("a")
                        .setIncarnation(1)
                        .setAddresses(NodeAddresses.newBuilder().addSources("192.0.2.1"))));
    assertThat(((ApplyResult.Accepted) result).value()).isEqualTo(epoch);
    assertThat(node("a").epoch()).isEqualTo(epoch);
    assertThat(node("a").addresses().getSourcesList()).containsExactly("192.0.2.1");
  }

  @Test
  void i5_an_expired_lease_cannot_be_renewed_and_the_next_join_gives_a_greater_epoch() {
    long epoch = join("a", 1);
    assertThat(renew(0, epoch)).isInstanceOf(ApplyResult.Accepted.class);
    expire(0, epoch);
    assertThat(node("a").live()).isFalse();
    assertThat(renew(0, epoch)).isInstanceOf(ApplyResult.Refused.class);
    assertThat(join("a", 1)).isGreaterThan(epoch);
  }

  /** Nodes that join in one log entry get the same epoch. */
  @Test
  void i5_a_node_neither_renews_nor_loses_the_lease_of_another_node() {
    long epoch = join("a", 1);
    join("b", 1);
    assertThat(renew(1, epoch)).isInstanceOf(ApplyResult.Refused.class);
    expire(1, epoch);
    assertThat(node("a").live()).isTrue();
  }

  /** Otherwise the lease of a dead node would never expire, and its mail would stay claimed. */
  @Test
  void a_renewal_counts_once() {
    long epoch = join("a", 1);
    List<ControlStateMachine.Renewal> renewals = new ArrayList<>();
    stateMachine.onRenewal(renewals::add);
    renew(0, epoch);
    apply(grant(epoch, 0));
    assertThat(renewals).hasSize(1);
  }

  @Test
  void i7_slots_are_announced_once_and_only_for_a_live_lease() {
    long epoch = join("a", 1);
    List<Long> announced = new ArrayList<>();
    stateMachine.onSends(
        decision -> decision.getGrantsList().forEach(each -> announced.add(each.getFirstNanos())));
    apply(grant(epoch, 100));
    expire(0, epoch);
    apply(grant(epoch, 200));
    assertThat(announced).containsExactly(100L);
  }

  @Test
  void i7_granted_slots_stay_granted_after_a_load() {
    apply(grant(join("a", 1), 100));
    ControlStateMachine loaded = new ControlStateMachine();
    loaded.load(store);
    assertThat(loaded.slots().next("example.com")).hasValue(150);
  }

  @Test
  void a_late_expiry_of_an_old_epoch_changes_nothing() {
    long old = join("a", 1);
    long epoch = join("a", 2);
    expire(0, old);
    assertThat(node("a").epoch()).isEqualTo(epoch);
  }

  @Test
  void the_document_is_replaced_only_by_a_record_that_names_its_version() {
    SetDocument.Builder first =
        SetDocument.newBuilder().setExpectedVersion(0).setYaml("zones: {}").setAuthor("a");
    assertThat(apply(Record.newBuilder().setSetDocument(first)))
        .isInstanceOf(ApplyResult.Accepted.class);
    assertThat(apply(Record.newBuilder().setSetDocument(first)))
        .isInstanceOf(ApplyResult.Refused.class);
    assertThat(stateMachine.current().document().version()).isEqualTo(1);
  }

  @Test
  void the_state_is_the_same_after_a_load() {
    apply(
        Record.newBuilder()
            .setJoinNode(
                JoinNode.newBuilder()
                    .setName("a")
                    .setIncarnation(3)
                    .setAddresses(NodeAddresses.newBuilder().setAdmin("127.0.0.1:9090"))));
    apply(
        Record.newBuilder()
            .setSetDocument(SetDocument.newBuilder().setYaml("zones: {}").setAuthor("a")));
    ControlStateMachine loaded = new ControlStateMachine();
    loaded.load(store);
    assertThat(loaded.current().nodes()).isEqualTo(stateMachine.current().nodes());
    assertThat(loaded.current().document()).isEqualTo(stateMachine.current().document());
  }
}
