package io.mailraft.queue.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.Entry;
import io.mailraft.api.log.EntryChange;
import io.mailraft.api.log.JoinNode;
import io.mailraft.api.log.LeaseRef;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.RenewLeases;
import io.mailraft.api.log.WriteEntries;
import io.mailraft.config.value.HostPort;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.raft.member.Member;
import io.mailraft.replication.raft.member.MemberList;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.MemoryStore;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Removed nodes in the state of the control group. */
final class RemovedNodesTest {
  private final ControlStateMachine stateMachine = new ControlStateMachine();
  private final MemoryStore store = new MemoryStore(stateMachine.tables());
  private MemberList members = MemberList.NONE;
  private long index = 10;
  private long millis = 1_000;

  /** Log index of the last change of the members. */
  private long revision;

  RemovedNodesTest() {
    stateMachine.load(store);
  }

  private ApplyResult apply(Record.Builder record) {
    AppliedPosition at = new AppliedPosition(1, ++index, millis);
    Batch batch = store.begin();
    ApplyResult result =
        stateMachine.apply(Entry.newBuilder().addRecords(record).build(), at, batch).getFirst();
    store.commit(batch, at);
    stateMachine.applied(at);
    return result;
  }

  private ApplyResult join(String name) {
    return apply(
        Record.newBuilder().setJoinNode(JoinNode.newBuilder().setName(name).setIncarnation(7)));
  }

  private void set(String name, Member.State state) {
    members =
        members.with(
            new Member(name, new HostPort("192.0.2.1", 7100), 0, "", state, 0, "", Set.of()));
    EntryChange change =
        ControlStateMachine.MEMBERS.put(ControlStateMachine.MEMBERS_KEY, members, revision);
    WriteEntries.Builder write = WriteEntries.newBuilder().setToken(index).addChanges(change);
    assertThat(apply(Record.newBuilder().setWriteEntries(write)))
        .isInstanceOf(ApplyResult.Accepted.class);
    revision = index;
  }

  private int number(String name) {
    return stateMachine.current().node(name).orElseThrow().number();
  }

  @Test
  void removed_node_has_no_lease_and_gets_none_I5() {
    set("a", Member.State.ACTIVE);
    set("b", Member.State.ACTIVE);
    join("a");
    long epoch = ((ApplyResult.Accepted) join("b")).value();
    set("b", Member.State.REMOVED);

    assertThat(stateMachine.current().node("b")).isEmpty();
    LeaseRef.Builder lease = LeaseRef.newBuilder().setNode(1).setEpoch(epoch);
    assertThat(apply(Record.newBuilder().setRenew(RenewLeases.newBuilder().addLeases(lease))))
        .isInstanceOf(ApplyResult.Refused.class);
    assertThat(join("b")).isInstanceOf(ApplyResult.Refused.class);
    assertThat(join("unknown")).isInstanceOf(ApplyResult.Refused.class);
    assertThat(stateMachine.current().numbered().map(NodeRecord::lastName))
        .containsExactly("a", "b");
  }

  @Test
  void node_that_joins_again_gets_another_number() {
    set("a", Member.State.ACTIVE);
    set("b", Member.State.ACTIVE);
    join("a");
    join("b");
    set("b", Member.State.REMOVED);
    set("b", Member.State.JOINING);
    join("b");
    assertThat(number("b")).isEqualTo(2);
    assertThat(stateMachine.current().drains()).containsOnlyKeys("b");

    ControlStateMachine loaded = new ControlStateMachine();
    loaded.load(store);
    assertThat(loaded.current().nodes()).isEqualTo(stateMachine.current().nodes());
    assertThat(loaded.current().former()).isEqualTo(stateMachine.current().former());
    assertThat(loaded.current().members()).isEqualTo(members);
  }

  @Test
  void number_of_a_removed_node_is_used_again_only_after_days() {
    for (int number = 0; number < ControlStateMachine.NODES_MAX; number++) {
      join("n" + number);
    }
    set("n7", Member.State.REMOVED);
    set("next", Member.State.JOINING);
    assertThat(join("next")).isInstanceOf(ApplyResult.Refused.class);
    millis += ControlStateMachine.NUMBER_REUSE.toMillis() + 1;
    assertThat(join("next")).isInstanceOf(ApplyResult.Accepted.class);
    assertThat(number("next")).isEqualTo(7);
    assertThat(stateMachine.current().former()).isEmpty();
  }
}
