package io.mailraft.replication.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.replication.raft.SnapshotsTest;
import io.mailraft.replication.raft.TestCluster;
import io.mailraft.replication.store.CorruptStoreException;
import io.mailraft.runtime.file.DurableFiles;
import io.mailraft.testkit.FatalErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests of the file of term and vote. */
class VoteFileTest {
  private static final RaftStorageMetadata VOTE =
      RaftStorageMetadata.valueOf(1_234, RaftPeerId.valueOf("n2"));

  @TempDir Path directory;
  @AutoClose private final FatalErrors fatalErrors = new FatalErrors();

  private VoteFile file(Consumer<Throwable> onFailure) throws IOException {
    Files.createDirectories(path().getParent());
    return VoteFile.open(path(), onFailure);
  }

  private Path path() {
    return directory.resolve("group").resolve("current").resolve(VoteFile.NAME);
  }

  @Test
  void a_vote_is_read_as_it_was_written() throws Exception {
    VoteFile votes = file(fatalErrors);
    assertThat(votes.getMetadata()).isEqualTo(RaftStorageMetadata.getDefault());
    votes.persist(VOTE);
    assertThat(VoteFile.read(path())).isEqualTo(VOTE);
    assertThat(file(fatalErrors).getMetadata()).isEqualTo(VOTE);
  }

  @Test
  void every_flipped_bit_and_every_truncation_is_detected() throws Exception {
    file(fatalErrors).persist(VOTE);
    byte[] good = Files.readAllBytes(path());
    for (int bit = 0; bit < good.length * 8; bit++) {
      byte[] bad = good.clone();
      bad[bit / 8] ^= (byte) (1 << bit % 8);
      Files.write(path(), bad);
      assertThatThrownBy(() -> VoteFile.read(path()))
          .as("bit %s", bit)
          .isInstanceOf(CorruptStoreException.class);
    }
    for (int length = 0; length < good.length; length++) {
      Files.write(path(), Arrays.copyOf(good, length));
      assertThatThrownBy(() -> VoteFile.read(path()))
          .as("cut to %s bytes", length)
          .isInstanceOf(CorruptStoreException.class)
          .hasMessageContaining(path().toString())
          .hasMessageContaining("node rejoin");
    }
  }

  @Test
  void the_file_of_another_group_is_rejected() throws Exception {
    file(fatalErrors).persist(VOTE);
    Path other = directory.resolve("other").resolve("current").resolve(VoteFile.NAME);
    Files.createDirectories(other.getParent());
    Files.copy(path(), other);
    assertThatThrownBy(() -> VoteFile.read(other)).isInstanceOf(CorruptStoreException.class);
  }

  @Test
  void a_file_that_ratis_wrote_is_accepted() throws Exception {
    Files.createDirectories(path().getParent());
    Files.writeString(path(), "#\n#Mon Jan 01 00:00:00 UTC 2024\nterm=7\nvotedFor=n3\n");
    assertThat(VoteFile.read(path()))
        .isEqualTo(RaftStorageMetadata.valueOf(7, RaftPeerId.valueOf("n3")));
  }

  @Test
  void after_a_failure_all_further_writes_are_rejected() throws Exception {
    List<Throwable> failures = new ArrayList<>();
    VoteFile votes = file(failures::add);
    // A directory with the name of the temporary file, which cannot be replaced.
    Path temporary = path().resolveSibling(VoteFile.NAME + ".tmp");
    Files.createDirectories(temporary.resolve("in the way"));
    assertThatThrownBy(() -> votes.persist(VOTE)).hasMessageContaining(VoteFile.NAME);
    assertThat(failures).hasSize(1);
    DurableFiles.remove(temporary);
    assertThatThrownBy(() -> votes.persist(VOTE)).hasMessageContaining("earlier write");
    assertThat(votes.getMetadata()).isEqualTo(RaftStorageMetadata.getDefault());
  }

  @Test
  @InTier(Tier.CLUSTER)
  void a_running_replica_uses_this_file() throws Exception {
    try (TestCluster cluster = TestCluster.of(directory, 3).startAll()) {
      cluster.propose(TestCluster.token(1));
      cluster.settle();
      for (String node : cluster.running()) {
        Path meta =
            SnapshotsTest.groupDirectory(cluster, node).resolve("current").resolve(VoteFile.NAME);
        assertThat(meta).content().startsWith("crc32c=");
        assertThat(VoteFile.read(meta).getTerm()).isEqualTo(cluster.group(node).term());
      }
      String damaged = cluster.follower();
      cluster.stop(damaged);
      Path meta =
          SnapshotsTest.groupDirectory(cluster, damaged).resolve("current").resolve(VoteFile.NAME);
      Files.writeString(meta, Files.readString(meta).replaceFirst("term=", "term=1"));
      assertThatThrownBy(() -> cluster.start(damaged))
          .hasMessageContaining(meta.toString())
          .hasMessageContaining("node rejoin");
      cluster.propose(TestCluster.token(2));
    }
  }
}
