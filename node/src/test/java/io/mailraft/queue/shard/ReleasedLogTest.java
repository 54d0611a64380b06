package io.mailraft.queue.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.mailraft.api.link.ChecksumAnswer;
import io.mailraft.api.log.Entry;
import io.mailraft.api.log.Record;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.raft.Formats;
import io.mailraft.replication.raft.ReplicatedState;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.Store;
import io.mailraft.replication.store.Table;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;

/**
 * Checks that this version applies the logs of the last release to the same rows as that release
 * (I8). Until the format level rises, apply must not write anything else.
 *
 * <p>The logs consist of random records of all kinds. Each run writes those of this version, with
 * their checksums, and {@code packaging/test-data} stores them.
 */
class ReleasedLogTest {
  private static final Path RELEASES = Path.of("src/test/resources/releases");
  private static final int LOGS = 20;
  private static final int RANDOM_BYTES = 5_000;

  @Test
  void i8_the_control_group_has_the_rows_of_the_last_release() throws Exception {
    checkReleased("log-control.gz", ControlStateMachine::new);
  }

  @Test
  void i8_a_shard_has_the_rows_of_the_last_release() throws Exception {
    checkReleased("log-shard.gz", () -> new ShardStateMachine(0));
  }

  /** Writes the files that {@code packaging/test-data} stores. */
  @Test
  void i8_the_logs_of_this_version_can_be_kept_for_later_ones() throws Exception {
    writeAndCheck("log-control.gz", ControlStateMachine::new, StateMachineFuzzTest::controlRecord);
    writeAndCheck(
        "log-shard.gz", () -> new ShardStateMachine(0), StateMachineFuzzTest::shardRecord);
  }

  private static void writeAndCheck(
      String name,
      Supplier<ReplicatedState> stateMachines,
      BiFunction<FuzzedRecords, ReadView, Optional<Record>> nextRecord)
      throws IOException {
    Path present = Path.of("target", name);
    write(present, stateMachines, nextRecord);
    assertThat(differing(present, stateMachines)).isEmpty();
    assertThat(differing(present, () -> new ChangedApply(stateMachines.get())))
        .as("logs in which a seeded change of apply is found")
        .isNotEmpty();
  }

  private static void checkReleased(String name, Supplier<ReplicatedState> stateMachines) {
    // After a change of formats, parsing or apply can also throw.
    assertThatCode(() ->
            assertThat(differing(RELEASES.resolve(name), stateMachines))
                .as("logs with another checksum")
                .isEmpty())
        .as(
            "replicas of the last release and of this version would differ."
                + " Follow docs/internals/format-changes.md")
        .doesNotThrowAnyException();
  }

  /** Writes the format level, the number of logs, and each log with its checksum. */
  private static void write(
      Path file,
      Supplier<ReplicatedState> stateMachines,
      BiFunction<FuzzedRecords, ReadView, Optional<Record>> nextRecord)
      throws IOException {
    try (ReplicaPair replicas = new ReplicaPair(stateMachines);
        DataOutputStream out =
            new DataOutputStream(new GZIPOutputStream(Files.newOutputStream(file)))) {
      out.writeInt(Formats.LEVEL);
      out.writeInt(LOGS);
      for (int seed = 0; seed < LOGS; seed++) {
        byte[] bytes = new byte[RANDOM_BYTES];
        new Random(seed).nextBytes(bytes);
        List<Entry> log = StateMachineFuzzTest.run(replicas, bytes, nextRecord);
        out.writeInt(log.size());
        for (Entry entry : log) {
          entry.writeDelimitedTo(out);
        }
        replicas.checksum().writeDelimitedTo(out);
      }
    }
  }

  /** Applies the logs of a file, and returns the numbers of those with another checksum. */
  private static List<Integer> differing(Path file, Supplier<ReplicatedState> stateMachines)
      throws IOException {
    List<Integer> differing = new ArrayList<>();
    try (ReplicaPair replicas = new ReplicaPair(stateMachines);
        DataInputStream in = new DataInputStream(new GZIPInputStream(Files.newInputStream(file)))) {
      int level = in.readInt();
      int logs = in.readInt();
      for (int log = 0; log < logs; log++) {
        replicas.reset();
        for (int entries = in.readInt(); entries > 0; entries--) {
          replicas.apply(Entry.parseDelimitedFrom(in), level);
        }
        if (!replicas.checksum().equals(ChecksumAnswer.parseDelimitedFrom(in))) {
          differing.add(log);
        }
      }
    }
    return differing;
  }

  /** State machine that fills a field of new messages and documents at every format level. */
  private record ChangedApply(ReplicatedState original) implements ReplicatedState {
    @Override
    public List<Table> tables() {
      return original.tables();
    }

    @Override
    public void load(Store store) {
      original.load(store);
    }

    @Override
    public List<ApplyResult> apply(Entry entry, AppliedPosition at, Batch batch) {
      Entry.Builder changed = entry.toBuilder();
      for (Record.Builder record : changed.getRecordsBuilderList()) {
        if (record.hasStoreMessage()) {
          record.getStoreMessageBuilder().getEnvelopeBuilder().setListener("seeded");
        } else if (record.hasSetDocument()) {
          record.getSetDocumentBuilder().setComment("seeded");
        }
      }
      return original.apply(changed.build(), at, batch);
    }

    @Override
    public void applied(AppliedPosition at) {
      original.applied(at);
    }

    @Override
    public void abandoned() {
      original.abandoned();
    }
  }
}
