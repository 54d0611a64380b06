package io.mailraft.queue.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.Entry;
import io.mailraft.api.log.JoinNode;
import io.mailraft.api.log.NodeAddresses;
import io.mailraft.api.log.RaiseLevel;
import io.mailraft.api.log.Record;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.FormatLevel;
import io.mailraft.replication.store.MemoryStore;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The control group raises its format level only if every node supports the new one. */
class FormatLevelTest {
  private final ControlStateMachine stateMachine = new ControlStateMachine();
  private final MemoryStore store = new MemoryStore(stateMachine.tables());
  private FormatLevel format = FormatLevel.FIRST;
  private long index = 10;

  FormatLevelTest() {
    stateMachine.load(store);
  }

  private List<ApplyResult> apply(Record... records) {
    AppliedPosition at = new AppliedPosition(1, ++index, index * 1000, format);
    Batch batch = store.begin();
    List<ApplyResult> results =
        stateMachine.apply(Entry.newBuilder().addAllRecords(List.of(records)).build(), at, batch);
    store.commit(batch, at);
    stateMachine.applied(at);
    return results;
  }

  private static Record join(String name, int level) {
    return Record.newBuilder()
        .setJoinNode(
            JoinNode.newBuilder()
                .setName(name)
                .setAddresses(NodeAddresses.newBuilder().setLevel(level)))
        .build();
  }

  private static Record raise(int level) {
    return Record.newBuilder()
        .setRaiseLevel(RaiseLevel.newBuilder().setLevel(level).setVersion("9.1"))
        .build();
  }

  @Test
  void an_older_node_keeps_the_level_down_until_it_is_upgraded() {
    assertThat(stateMachine.current().level()).isZero();
    apply(join("n1", 2), join("n2", 1));
    assertThat(stateMachine.current().level()).isEqualTo(1);
    assertThat(apply(raise(2)))
        .containsExactly(new ApplyResult.Refused(12, "node n2 does not support level 2"));
    apply(join("n2", 2));
    assertThat(apply(raise(2))).containsExactly(new ApplyResult.Accepted(14, 2));
  }

  @Test
  void an_older_node_cannot_join_once_the_level_has_risen() {
    String detail =
        "node n2 supports format level 1, but the cluster uses 2; start version 9.1 or newer on it";
    apply(join("n1", 2));
    // After the record in the same entry, and in later entries.
    assertThat(apply(raise(2), join("n2", 1)))
        .containsExactly(new ApplyResult.Accepted(12, 2), new ApplyResult.Refused(12, detail));
    format = new FormatLevel(2, 12, "9.1");
    assertThat(apply(join("n2", 1))).containsExactly(new ApplyResult.Refused(13, detail));
    assertThat(apply(join("n2", 2)).getFirst()).isInstanceOf(ApplyResult.Accepted.class);
  }
}
