package io.mailraft.replication.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.replication.raft.AppliedIndex;
import io.mailraft.replication.raft.TestCluster;
import io.mailraft.replication.store.AppliedPosition;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

/** Tests of the limit on entries that a follower has not applied yet. */
class UnappliedBacklogTest {
  private static final int ENTRY_BYTES = 1000;

  private final AppliedIndex appliedIndex = new AppliedIndex();
  private final UnappliedBacklog.Room room = new UnappliedBacklog.Room(3 * ENTRY_BYTES);

  /** Returns a request with a committed entry. */
  private static AppendEntriesRequestProto append(long index) {
    return append(index, index);
  }

  private static AppendEntriesRequestProto append(long index, long committed) {
    return AppendEntriesRequestProto.newBuilder()
        .setLeaderCommit(committed)
        .addEntries(
            LogEntryProto.newBuilder()
                .setIndex(index)
                .setStateMachineLogEntry(
                    StateMachineLogEntryProto.newBuilder()
                        .setLogData(ByteString.copyFrom(new byte[ENTRY_BYTES]))))
        .build();
  }

  private void markApplied(long index) {
    appliedIndex.advance(new AppliedPosition(1, index, 0));
    appliedIndex.completeWaiters();
  }

  @Test
  void i9_requests_over_the_limit_wait_until_the_oldest_entry_is_applied() throws Exception {
    UnappliedBacklog backlog =
        new UnappliedBacklog("shard-0", appliedIndex, room, Duration.ofMinutes(1));
    backlog.awaitRoom(append(1));
    backlog.awaitRoom(append(2));
    backlog.awaitRoom(AppendEntriesRequestProto.getDefaultInstance());
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      Future<?> third =
          threads.submit(() -> {
            backlog.awaitRoom(append(3));
            return true;
          });
      TestCluster.await("a request that waits", () -> appliedIndex.waiting() == 1);
      assertThat(third.isDone()).isFalse();
      markApplied(1);
      third.get(60, TimeUnit.SECONDS);
    }
  }

  @Test
  void i9_groups_share_the_limit_and_no_group_waits_for_another() throws Exception {
    AppliedIndex other = new AppliedIndex();
    UnappliedBacklog backlog =
        new UnappliedBacklog("shard-0", appliedIndex, room, Duration.ofMinutes(1));
    UnappliedBacklog otherBacklog =
        new UnappliedBacklog("shard-1", other, room, Duration.ofMinutes(1));
    backlog.awaitRoom(append(1));
    backlog.awaitRoom(append(2));
    otherBacklog.awaitRoom(append(1));
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      Future<?> second =
          threads.submit(() -> {
            otherBacklog.awaitRoom(append(2));
            return true;
          });
      TestCluster.await("a request that waits", () -> other.waiting() == 1);
      assertThat(second.isDone()).isFalse();
      other.advance(new AppliedPosition(1, 1, 0));
      other.completeWaiters();
      second.get(60, TimeUnit.SECONDS);
    }
    markApplied(2);
    otherBacklog.awaitRoom(append(3));
    assertThat(other.waiting()).as("entries that another group applied free room").isZero();
  }

  @Test
  void i9_a_request_that_reports_a_commit_does_not_wait_for_that_commit() throws Exception {
    UnappliedBacklog full =
        new UnappliedBacklog("shard-0", new AppliedIndex(), room, Duration.ofMinutes(1));
    for (long index = 1; index <= 2; index++) {
      full.awaitRoom(append(index));
    }
    UnappliedBacklog backlog =
        new UnappliedBacklog("control", appliedIndex, room, Duration.ofMinutes(1));
    backlog.awaitRoom(append(1, 0));
    backlog.awaitRoom(append(2, 1));
    assertThat(appliedIndex.waiting()).isZero();
  }

  @Test
  void a_repeated_request_counts_once_and_the_largest_one_always_fits() throws Exception {
    UnappliedBacklog backlog =
        new UnappliedBacklog("shard-0", appliedIndex, room, Duration.ofMinutes(1));
    for (int i = 0; i < 10; i++) {
      backlog.awaitRoom(append(1));
    }
    markApplied(1);
    UnappliedBacklog small =
        new UnappliedBacklog(
            "shard-0", appliedIndex, new UnappliedBacklog.Room(1), Duration.ofMinutes(1));
    small.awaitRoom(append(2));
  }

  @Test
  void entries_that_the_leader_sends_again_do_not_count_twice() throws Exception {
    UnappliedBacklog backlog =
        new UnappliedBacklog("shard-0", appliedIndex, room, Duration.ofMinutes(1));
    backlog.awaitRoom(append(5000));
    backlog.awaitRoom(append(5001));
    backlog.awaitRoom(append(11));
    backlog.awaitRoom(append(12));
    assertThat(appliedIndex.waiting()).isZero();
  }

  @Test
  void requests_are_accepted_after_the_timeout_or_the_end_of_the_group() throws Exception {
    UnappliedBacklog backlog =
        new UnappliedBacklog(
            "shard-0", appliedIndex, new UnappliedBacklog.Room(ENTRY_BYTES), Duration.ofMillis(50));
    backlog.awaitRoom(append(1));
    backlog.awaitRoom(append(2));
    assertThat(appliedIndex.waiting()).as("no waiter after a timeout").isZero();
    appliedIndex.end(new IllegalStateException("over"));
    backlog.awaitRoom(append(3));
  }
}
