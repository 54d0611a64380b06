package io.mailraft.queue.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.link.AnswerFrame;
import io.mailraft.api.log.Entry;
import io.mailraft.api.log.Record;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.peer.ReplicaChecksums;
import io.mailraft.queue.raft.ratis.LogSegmentReader;
import io.mailraft.queue.raft.ratis.RatisProperties;
import io.mailraft.queue.shard.Shard;
import io.mailraft.queue.shard.ShardSettings;
import io.mailraft.queue.store.AppliedPosition;
import io.mailraft.queue.store.Batch;
import io.mailraft.queue.store.MemoryStore;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.time.Duration;
import java.time.InstantSource;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.zip.GZIPInputStream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.junit.jupiter.api.Test;

/**
 * Checks that this version applies a log of the previous release to the same rows as the previous
 * release (I8). Until the format level rises, apply must not write anything else.
 *
 * <p>The logs come from a node of the previous release, and the checksums from its {@code
 * verify-state} command.
 */
class ReleasedLogTest {
  private static final String ADVICE =
      "replicas of the previous release and of this one would differ; see docs/internals/format-changes.md";

  @Test
  void i8_the_control_group_has_the_rows_of_the_previous_release() throws Exception {
    Set<Record.KindCase> kinds = EnumSet.noneOf(Record.KindCase.class);
    assertThat(checksum(new ControlStateMachine(), "log-0-control.gz", kinds))
        .as(ADVICE)
        .startsWith("ae848fc2f087b9df");
    assertThat(kinds)
        .contains(
            Record.KindCase.JOIN_NODE,
            Record.KindCase.SET_DOCUMENT,
            Record.KindCase.GRANT_SLOTS,
            Record.KindCase.GRANT_QUOTA,
            Record.KindCase.SUSPEND_ZONE,
            Record.KindCase.RESUME_ZONE);
  }

  @Test
  void i8_a_shard_has_the_rows_of_the_previous_release() throws Exception {
    Set<Record.KindCase> kinds = EnumSet.noneOf(Record.KindCase.class);
    // Only leaders use the settings. Apply reads none.
    ShardSettings settings =
        new ShardSettings(Duration.ZERO, Duration.ZERO, Duration.ZERO, 0, Optional::empty);
    ReplicatedState replicatedState =
        new Shard(0, "n1", settings, InstantSource.system(), new ControlStateMachine())
            .replicatedState();
    assertThat(checksum(replicatedState, "log-0-shard.gz", kinds))
        .as(ADVICE)
        .startsWith("763cd5a2430706fd");
    assertThat(kinds)
        .contains(
            Record.KindCase.STORE_MESSAGE,
            Record.KindCase.STORE_CHUNK,
            Record.KindCase.CLAIM,
            Record.KindCase.OUTCOMES,
            Record.KindCase.RELEASE,
            Record.KindCase.ORDER);
  }

  /** Applies a log up to its last checksum record, and returns the checksum there in hex. */
  private static String checksum(
      ReplicatedState replicatedState, String log, Set<Record.KindCase> kinds) throws Exception {
    MemoryStore store = new MemoryStore(replicatedState.tables());
    replicatedState.load(store);
    byte[] bytes = read(log);
    LogSegmentReader reader = new LogSegmentReader(bytes, RatisProperties.APPEND_BYTES_MAX);
    long stampMillis = 0;
    String last = "";
    try (ReplicaChecksums checksums = new ReplicaChecksums(replicatedState.tables())) {
      for (int from = reader.offset();
          reader.next() instanceof LogSegmentReader.Frame.Whole;
          from = reader.offset()) {
        LogEntryProto logged =
            LogEntryProto.parseDelimitedFrom(
                new ByteArrayInputStream(bytes, from, reader.offset() - from));
        if (!logged.hasStateMachineLogEntry()) {
          continue;
        }
        Entry entry = Entry.parseFrom(logged.getStateMachineLogEntry().getLogData().toByteArray());
        stampMillis = Math.max(stampMillis, entry.getStampMillis());
        AppliedPosition at = new AppliedPosition(logged.getTerm(), logged.getIndex(), stampMillis);
        Batch batch = store.begin();
        replicatedState.apply(entry, at, batch);
        store.commit(batch, at);
        replicatedState.applied(at);
        for (Record record : entry.getRecordsList()) {
          kinds.add(record.getKindCase());
          if (record.hasChecksum()) {
            long token = record.getChecksum().getToken();
            checksums.take(token, store.freeze());
            AnswerFrame answer = checksums.of(token).get(60, TimeUnit.SECONDS);
            last = HexFormat.of().formatHex(answer.getChecksum().getDigest().toByteArray());
          }
        }
      }
    }
    return last;
  }

  private static byte[] read(String log) throws Exception {
    try (InputStream in = ReleasedLogTest.class.getResourceAsStream(log)) {
      return new GZIPInputStream(in).readAllBytes();
    }
  }
}
