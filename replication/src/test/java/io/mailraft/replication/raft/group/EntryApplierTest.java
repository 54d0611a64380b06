package io.mailraft.replication.raft.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.Entry;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.demo.cluster.Await;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.raft.GroupSpec;
import io.mailraft.replication.raft.ReplicatedState;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.MemoryStore;
import io.mailraft.replication.store.Store;
import io.mailraft.replication.store.Table;
import io.mailraft.runtime.memory.HeapShare;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

/** Entries that the groups of a node apply at the same time. */
class EntryApplierTest {
  private static final int LARGE_ENTRIES_MAX =
      HeapShare.LARGE_ENTRIES.capacity(EntryApplier.LARGE_ENTRY_BYTES);
  private final AtomicInteger started = new AtomicInteger();
  private final CompletableFuture<Boolean> proceed = new CompletableFuture<>();

  /** State that does not complete an entry until the test allows it. */
  private final class SlowState implements ReplicatedState {
    @Override
    public List<Table> tables() {
      return List.of();
    }

    @Override
    public void load(Store store) {}

    @Override
    public List<ApplyResult> apply(Entry entry, AppliedPosition at, Batch batch) {
      started.incrementAndGet();
      var _ = proceed.join();
      return List.of(new ApplyResult.Accepted(at.index(), 0));
    }

    @Override
    public void abandoned() {}

    @Override
    public void applied(AppliedPosition at) {}
  }

  private Thread apply(int recipients) {
    StoreMessage.Builder message =
        StoreMessage.newBuilder()
            .addAllRecipients(Collections.nCopies(recipients, Recipient.getDefaultInstance()));
    Entry entry =
        Entry.newBuilder().addRecords(Record.newBuilder().setStoreMessage(message)).build();
    LogEntryProto logged =
        LogEntryProto.newBuilder()
            .setTerm(1)
            .setIndex(1)
            .setStateMachineLogEntry(
                StateMachineLogEntryProto.newBuilder()
                    .setLogData(ByteString.copyFrom(entry.toByteArray())))
            .build();
    EntryApplier applier = new EntryApplier(new GroupSpec("shard", new SlowState()));
    return Thread.ofPlatform()
        .start(() -> {
          var _ = applier.write(logged, new MemoryStore(List.of()));
        });
  }

  @Test
  void i13_entries_with_many_recipients_take_turns_and_small_ones_do_not_wait() throws Exception {
    List<Thread> threads = new ArrayList<>();
    try {
      for (int i = 0; i < LARGE_ENTRIES_MAX + 2; i++) {
        threads.add(apply(10_000));
      }
      threads.add(apply(1));
      Await.until(
          Duration.ofSeconds(30),
          "all threads wait",
          () ->
              started.get() > LARGE_ENTRIES_MAX
                  && threads.stream()
                      .allMatch(thread -> thread.getState() == Thread.State.WAITING));

      assertThat(started).hasValue(LARGE_ENTRIES_MAX + 1);
    } finally {
      proceed.complete(true);
    }
    for (Thread thread : threads) {
      thread.join();
    }
    assertThat(started).hasValue(threads.size());
  }
}
