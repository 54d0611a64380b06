package io.mailraft.queue.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.Entry;
import io.mailraft.api.log.JoinNode;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.SetDocument;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.MemoryStore;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Assignments that a node applies and reports, and the turns that follow from the timestamps of the
 * log.
 */
class AssignmentFollowerTest {
  private static final long TURN = ControlStateMachine.TURN.toMillis();

  private final ControlStateMachine stateMachine = new ControlStateMachine();
  private final MemoryStore store = new MemoryStore(stateMachine.tables());
  private final AtomicInteger assignments = new AtomicInteger();
  private final BlockingQueue<Long> reported = new LinkedBlockingQueue<>();
  private long index = 10;

  @BeforeEach
  void load() {
    stateMachine.load(store);
  }

  private void apply(long millis, Record... records) {
    AppliedPosition at = new AppliedPosition(1, ++index, millis);
    Batch batch = store.begin();
    stateMachine.apply(Entry.newBuilder().addAllRecords(List.of(records)).build(), at, batch);
    store.commit(batch, at);
    stateMachine.applied(at);
  }

  private static Record join(String name) {
    return Record.newBuilder()
        .setJoinNode(JoinNode.newBuilder().setName(name).setIncarnation(1))
        .build();
  }

  private static Record document(long replaces, String yaml) {
    return Record.newBuilder()
        .setSetDocument(SetDocument.newBuilder().setExpectedVersion(replaces).setYaml(yaml))
        .build();
  }

  @Test
  void the_state_changes_with_the_first_entry_of_a_turn() {
    List<ClusterState> states = new ArrayList<>();
    apply(5 * TURN + 1);
    stateMachine.onChange(states::add);
    apply(5 * TURN + 2);
    apply(6 * TURN - 1);
    assertThat(states).hasSize(1);
    apply(6 * TURN);
    assertThat(states).extracting(ClusterState::turn).containsExactly(5L, 6L);
    assertThat(states.getLast().index()).isEqualTo(index);
  }

  private void awaitReported() throws InterruptedException {
    long last = -1;
    while (last < index) {
      Long next = reported.poll(60, TimeUnit.SECONDS);
      assertThat(next).as("index of the applied assignment, after %d", last).isNotNull();
      last = next;
    }
  }

  /** Returns the next assignment that is based on a version of the document. */
  private static NodeAssignment next(BlockingQueue<NodeAssignment> received, long version)
      throws InterruptedException {
    while (true) {
      NodeAssignment assignment = received.poll(60, TimeUnit.SECONDS);
      assertThat(assignment).as("assignment of version %d", version).isNotNull();
      if (assignment.version() == version) {
        return assignment;
      }
    }
  }

  @Test
  void a_node_does_not_deliver_for_zones_whose_settings_it_does_not_understand()
      throws InterruptedException {
    BlockingQueue<NodeAssignment> received = new LinkedBlockingQueue<>();
    try (AssignmentFollower follower = new AssignmentFollower(stateMachine, "n1")) {
      follower.start(listener(received::add), reported::add);
      apply(
          TURN,
          join("n1"),
          document(0, "zones: { bulk: { connections: 8, pace: slow }, news: { connections: 9 } }"));
      NodeAssignment one = next(received, 1);
      assertThat(one.connections()).containsEntry("bulk", 0).containsEntry("news", 9);
      assertThat(one.notUnderstood()).startsWith("cluster document 1:1: zones.bulk.pace: unknown");
      // Other nodes do not have to wait, because this node uses less than its share.
      awaitReported();
      apply(TURN, document(1, "{ zones: { news: { connections: 9 } }, signatures: { a: b } }"));
      assertThat(next(received, 2).connections()).containsEntry("news", 0);
      apply(
          TURN,
          document(2, "{ zones: { news: { connections: 9 } }, quotas: { networks: { a: b } } }"));
      assertThat(next(received, 3).connections()).containsEntry("news", 9);
      apply(TURN, document(3, "zones: { news: { connections: 9 } }"));
      NodeAssignment last = next(received, 4);
      assertThat(last.connections()).containsEntry("news", 9);
      assertThat(last.notUnderstood()).isEmpty();
    }
  }

  @Test
  void a_node_keeps_the_previous_document_if_the_next_one_is_not_yaml()
      throws InterruptedException {
    BlockingQueue<NodeAssignment> received = new LinkedBlockingQueue<>();
    try (AssignmentFollower follower = new AssignmentFollower(stateMachine, "n1")) {
      follower.start(listener(received::add), reported::add);
      apply(TURN, join("n1"), document(0, "receivers: { gmail.com: { connections: 2 } }"));
      awaitReported();
      received.clear();
      apply(TURN, document(1, "{"));
      assertThat(next(received, 1).settings().receivers().entries()).containsKey("gmail.com");
      long unread = index;
      apply(TURN, document(2, "receivers: { gmail.com: { connections: 1 } }"));
      assertThat(reported.poll(60, TimeUnit.SECONDS)).isGreaterThan(unread);
    }
  }

  private static AssignmentFollower.AssignmentListener listener(Consumer<NodeAssignment> takes) {
    return new AssignmentFollower.AssignmentListener() {
      @Override
      public void onAssignment(NodeAssignment next) {
        takes.accept(next);
      }

      @Override
      public boolean isAssignmentApplied() {
        return true;
      }
    };
  }

  @Test
  void a_turn_changes_the_assignment_only_if_nodes_take_turns_at_a_limit()
      throws InterruptedException {
    try (AssignmentFollower follower = new AssignmentFollower(stateMachine, "n1")) {
      follower.start(listener(next -> assignments.incrementAndGet()), reported::add);
      apply(
          TURN,
          join("n1"),
          join("n2"),
          document(0, "receivers: { gmail.com: { connections: 2 } }"));
      awaitReported();
      int before = assignments.get();
      apply(2 * TURN);
      awaitReported();
      assertThat(assignments).as("enough for both").hasValue(before);
      apply(2 * TURN, document(1, "receivers: { gmail.com: { connections: 1 } }"));
      awaitReported();
      before = assignments.get();
      apply(3 * TURN);
      awaitReported();
      assertThat(assignments).hasValue(before + 1);
    }
  }
}
