package io.mailraft.queue.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.backup.StoredRestore;
import io.mailraft.api.log.Entry;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.log.EntryChange;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.WriteEntries;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.FormatLevel;
import io.mailraft.replication.store.MemoryStore;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The control group refuses the writes of a node that does not know of the restore yet. */
class RestoreStateTest {
  private static final Namespace<String> SAVED =
      Namespace.ofText("saved", EntryBackup.BACKUP_INCLUDED);
  private static final Namespace<String> OMITTED =
      Namespace.ofText("omitted", EntryBackup.BACKUP_OMITTED);
  private static final Namespace<String> AUDIT =
      Namespace.ofText("audit", EntryBackup.BACKUP_INCLUDED);

  private ControlStateMachine stateMachine = new ControlStateMachine();
  private final MemoryStore store = new MemoryStore(stateMachine.tables());
  private int level = RestoreState.LEVEL;
  private long index = 10;

  RestoreStateTest() {
    stateMachine.load(store);
  }

  private boolean write(EntryChange... changes) {
    WriteEntries.Builder write =
        WriteEntries.newBuilder().setToken(++index).addAllChanges(List.of(changes));
    Entry entry = Entry.newBuilder().addRecords(Record.newBuilder().setWriteEntries(write)).build();
    AppliedPosition at = new AppliedPosition(1, index, index * 1000, new FormatLevel(level, 1, ""));
    Batch batch = store.begin();
    ApplyResult result = stateMachine.apply(entry, at, batch).getFirst();
    store.commit(batch, at);
    stateMachine.applied(at);
    return result instanceof ApplyResult.Accepted;
  }

  private EntryChange restore(boolean isComplete) {
    StoredRestore restore = StoredRestore.newBuilder().setComplete(isComplete).build();
    return KeyValueTable.overwriting(
        store, RestoreState.NAMESPACE.put(RestoreState.KEY, restore, 0));
  }

  @Test
  void i18_only_the_restore_writes_what_backups_contain_until_it_is_complete() {
    assertThat(write(SAVED.put("before", "", 0))).isTrue();
    assertThat(write(restore(false))).isTrue();
    stateMachine = new ControlStateMachine();
    stateMachine.load(store);

    assertThat(stateMachine.current().isRestoring()).isTrue();
    assertThat(write(SAVED.put("task", "", 0))).isFalse();
    assertThat(write(SAVED.get(store, "before").orElseThrow().deletion())).isFalse();
    assertThat(write(OMITTED.put("node", "", 0), AUDIT.put("entry", "", 0))).isTrue();
    assertThat(write(restore(false), SAVED.put("restored", "", 0))).isTrue();

    assertThat(write(restore(true))).isTrue();
    assertThat(stateMachine.current().isRestoring()).isFalse();
    assertThat(write(SAVED.put("task", "", 0))).isTrue();
  }

  @Test
  void i8_older_nodes_refuse_nothing_so_their_levels_do_the_same() {
    level = RestoreState.LEVEL - 1;
    assertThat(write(restore(false))).isTrue();

    assertThat(write(SAVED.put("task", "", 0))).isTrue();
  }
}
