package io.mailraft.queue.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.Entry;
import io.mailraft.api.log.NodeAddresses;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.ResumeZone;
import io.mailraft.api.log.SuspendZone;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.queue.raft.ApplyResult;
import io.mailraft.queue.store.AppliedPosition;
import io.mailraft.queue.store.Batch;
import io.mailraft.queue.store.MemoryStore;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The control group stores suspended zones (I10). */
class SuspensionTableTest {
  private ControlStateMachine stateMachine = new ControlStateMachine();
  private final MemoryStore store = new MemoryStore(stateMachine.tables());
  private long index = 10;

  SuspensionTableTest() {
    stateMachine.load(store);
  }

  private List<ApplyResult> apply(Entry.Builder entry) {
    AppliedPosition at = new AppliedPosition(1, ++index, index * 1000);
    Batch batch = store.begin();
    List<ApplyResult> results = stateMachine.apply(entry.build(), at, batch);
    store.commit(batch, at);
    stateMachine.applied(at);
    return results;
  }

  private ApplyResult apply(Record.Builder record) {
    return apply(Entry.newBuilder().addRecords(record)).getFirst();
  }

  private static Record.Builder suspension(String zone, String author, String reason) {
    return Record.newBuilder()
        .setSuspendZone(SuspendZone.newBuilder().setZone(zone).setAuthor(author).setReason(reason));
  }

  private ApplyResult suspend(String zone, String author, String reason) {
    return apply(suspension(zone, author, reason));
  }

  private ApplyResult resume(String zone) {
    return apply(Record.newBuilder().setResumeZone(ResumeZone.newBuilder().setZone(zone)));
  }

  @Test
  void i10_a_suspension_is_kept_with_who_why_and_when_through_a_restart() {
    assertThat(suspend("bulk", "ann", "complaints")).isEqualTo(new ApplyResult.Accepted(11, 1));
    Map<String, Suspension> kept = Map.of("bulk", new Suspension("ann", "complaints", 11_000));
    assertThat(stateMachine.current().suspensions()).isEqualTo(kept);
    stateMachine = new ControlStateMachine();
    stateMachine.load(store);
    assertThat(stateMachine.current().suspensions()).isEqualTo(kept);
  }

  @Test
  void the_first_order_stands_and_a_repeat_changes_nothing() {
    suspend("bulk", "ann", "complaints");
    assertThat(suspend("bulk", "bob", "other")).isEqualTo(new ApplyResult.Accepted(12, 0));
    assertThat(stateMachine.current().suspensions().get("bulk"))
        .isEqualTo(new Suspension("ann", "complaints", 11_000));
    assertThat(resume("bulk")).isEqualTo(new ApplyResult.Accepted(13, 1));
    assertThat(resume("bulk")).isEqualTo(new ApplyResult.Accepted(14, 0));
    assertThat(stateMachine.current().suspensions()).isEmpty();
    stateMachine = new ControlStateMachine();
    stateMachine.load(store);
    assertThat(stateMachine.current().suspensions()).isEmpty();
  }

  @Test
  void the_number_of_suspensions_is_limited() {
    Entry.Builder all = Entry.newBuilder();
    for (int n = 0; n < SuspensionTable.SUSPENSIONS_MAX; n++) {
      all.addRecords(suspension("z" + n, "ann", "test"));
    }
    assertThat(apply(all)).allMatch(ApplyResult.Accepted.class::isInstance);
    assertThat(suspend("one-more", "ann", "test"))
        .isEqualTo(
            new ApplyResult.Refused(
                index, "limit of suspended zones reached: 10000; resume a zone first"));
    assertThat(stateMachine.current().suspensions()).hasSize(SuspensionTable.SUSPENSIONS_MAX);
  }

  @Test
  void no_node_serves_a_suspended_zone() throws Exception {
    NodeRecord node = new NodeRecord(0, "n1", 1, 5, NodeAddresses.getDefaultInstance());
    ClusterState view =
        new ClusterState(
            9,
            Map.of("n1", node),
            ClusterDocument.NONE,
            Map.of("bulk", new Suspension("ann", "test", 1)),
            0);
    Assignments assignments =
        Assignments.of(view, ClusterDocumentYaml.parse("zones: { bulk: {}, news: {} }", "test"));
    assertThat(assignments.share("bulk", "n1")).isEmpty();
    assertThat(assignments.share("news", "n1")).isPresent();
  }
}
