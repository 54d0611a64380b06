package io.mailraft.queue.submit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.log.Outcomes;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.StoreChunk;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.queue.FakeGroup;
import io.mailraft.queue.model.Chunk;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.peer.DiskFullException;
import io.mailraft.queue.replica.DiskSpaceMonitor;
import io.mailraft.queue.replica.LeaderClient;
import io.mailraft.queue.replica.LocalPeer;
import io.mailraft.replication.raft.NotLeaderException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Behaviour on a full disk. The tests require more free space than any disk has, so every disk is
 * regarded as full.
 */
class DiskFullTest {
  @TempDir private Path directory;
  private final FakeGroup group = new FakeGroup();
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

  @AfterEach
  void stop() {
    timer.shutdownNow();
  }

  private LocalPeer peer(long minFreeBytes) throws IOException {
    DiskSpaceMonitor disk = new DiskSpaceMonitor(directory, minFreeBytes);
    return new LocalPeer(
        List.of(group, group),
        List.of(),
        List.of(),
        _ -> disk.problem(),
        record -> {},
        request -> {},
        request -> {});
  }

  private static Record message() {
    return Record.newBuilder()
        .setStoreMessage(StoreMessage.newBuilder().setId(new MessageId(1, 0).toByteString()))
        .build();
  }

  private static Record chunk() {
    return Record.newBuilder()
        .setStoreChunk(StoreChunk.newBuilder().setId(new MessageId(1, 0).toByteString()))
        .build();
  }

  @Test
  void a_shard_without_disk_space_refuses_mail_and_still_accepts_outcomes() throws Exception {
    LocalPeer peer = peer(Long.MAX_VALUE);
    for (Record record : List.of(message(), chunk())) {
      assertThatThrownBy(() -> peer.propose(1, record).get(60, TimeUnit.SECONDS))
          .isInstanceOf(ExecutionException.class)
          .hasCauseInstanceOf(DiskFullException.class);
    }
    Record outcomes = Record.newBuilder().setOutcomes(Outcomes.getDefaultInstance()).build();
    assertThatThrownBy(() -> peer.propose(1, outcomes).get(60, TimeUnit.SECONDS))
        .as("accepted by the disk check, then rejected by a group that does not lead")
        .hasCauseInstanceOf(NotLeaderException.class);
  }

  @Test
  void a_client_fails_immediately_if_the_shard_has_no_disk_space() throws Exception {
    LeaderClient client =
        new LeaderClient(1, group, peer(0), Map.of(FakeGroup.LEADER, peer(Long.MAX_VALUE)), timer);
    assertThatThrownBy(
            () -> client.submit(message(), Duration.ofHours(1)).get(60, TimeUnit.SECONDS))
        .cause()
        .isInstanceOfSatisfying(
            QueueException.class,
            e -> assertThat(e.reason()).isEqualTo(QueueException.Reason.DISK_FULL));
  }

  @Test
  void an_upload_in_progress_ends_before_it_fills_the_disk() throws Exception {
    LeaderClient client = new LeaderClient(1, group, peer(0), Map.of(), timer);
    try (ReplicatedUpload upload =
        new ReplicatedUpload(
            new MessageId(1, 0),
            Optional.empty(),
            0,
            client,
            new UploadMemory(1 << 20),
            new DiskSpaceMonitor(directory, Long.MAX_VALUE),
            Duration.ofHours(1))) {
      assertThatThrownBy(() -> upload.write(ByteBuffer.allocate(2 * Chunk.BYTES_MAX)))
          .isInstanceOfSatisfying(
              QueueException.class,
              e -> assertThat(e.reason()).isEqualTo(QueueException.Reason.DISK_FULL));
    }
  }
}
