package io.mailraft.queue.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.Record;
import io.mailraft.queue.FakeGroup;
import io.mailraft.queue.FakePeerService;
import io.mailraft.replication.TestTimeout;
import io.mailraft.replication.raft.ApplyResult;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.Test;

final class RecordAgeTest {
  private static final Duration SHORT = Duration.ofMillis(20);
  private static final Duration LONG = Duration.ofHours(1);

  @Test
  void i14_a_late_commit_is_no_progress() {
    CompletableFuture<ApplyResult> answer = new CompletableFuture<>();
    FakePeerService leader = new FakePeerService(_ -> answer, (_, _) -> {});
    try (ScheduledExecutorService timer = Executors.newScheduledThreadPool(1)) {
      LeaderClient client =
          new LeaderClient(1, new FakeGroup(), leader, Map.of(FakeGroup.LEADER, leader), timer);
      var _ = client.submit(Record.getDefaultInstance(), LONG);
      TestTimeout.await("old record", () -> client.longestWait().compareTo(SHORT) > 0);

      answer.complete(new ApplyResult.Accepted(1, 0));

      assertThat(client.longestWait()).isZero();
      assertThat(client.takeCommitWithin(SHORT)).isFalse();
      assertThat(client.submit(Record.getDefaultInstance(), LONG)).isCompleted();
      assertThat(client.takeCommitWithin(LONG)).isTrue();
      assertThat(client.takeCommitWithin(LONG)).as("the same commit again").isFalse();
    }
  }
}
