package io.mailraft.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.replication.FatalErrorCheck;
import io.mailraft.replication.raft.ratis.VoteFile;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Test of a vote before a power failure: ext4 on a loop device is shut down without a flush of its
 * journal, and mounted again.
 */
@Needs({Prerequisite.LOOP_DEVICES, Prerequisite.PYTHON})
class VotePowerCutTest {
  private static final RaftStorageMetadata FIRST =
      RaftStorageMetadata.valueOf(6, RaftPeerId.valueOf("n1"));
  private static final RaftStorageMetadata SECOND =
      RaftStorageMetadata.valueOf(7, RaftPeerId.valueOf("n2"));

  /** FS_IOC_SHUTDOWN with EXT4_GOING_FLAGS_NOLOGFLUSH: data that is only in memory is lost. */
  private static final String SHUTDOWN =
      "import fcntl, os, struct, sys; "
          + "fcntl.ioctl(os.open(sys.argv[1], os.O_RDONLY), 0x8004587d, struct.pack('I', 2))";

  /** Maximum number of power failures until one must lose the vote. */
  private static final int ATTEMPTS_MAX = 20;

  @TempDir Path directory;
  private int disks;

  /** Writer of a term and a vote. */
  private interface Votes {
    void persist(RaftStorageMetadata vote) throws Exception;
  }

  private static Votes fromRatis(Path file) {
    return vote -> {
      Method write =
          Class.forName("org.apache.ratis.server.storage.RaftStorageMetadataFileImpl")
              .getDeclaredMethod("atomicWrite", RaftStorageMetadata.class, File.class);
      write.setAccessible(true);
      write.invoke(null, vote, file.toFile());
    };
  }

  private static Votes fromVoteFile(Path file) throws IOException {
    return VoteFile.open(file, FatalErrorCheck.ERRORS)::persist;
  }

  /**
   * One power failure that loses the vote proves the hazard. One that keeps the vote proves
   * nothing: another process may have called sync(2) before, which writes the renames of all file
   * systems to disk. That does not happen in all attempts.
   */
  @Test
  void hazard_the_file_of_ratis_loses_the_last_vote() throws Exception {
    RaftStorageMetadata remaining = voteAfterPowerFailure(false);
    for (int attempt = 1; !remaining.equals(FIRST) && attempt < ATTEMPTS_MAX; attempt++) {
      remaining = voteAfterPowerFailure(false);
    }
    assertThat(remaining)
        .as("if the last vote is never lost, Ratis has fixed this, and VoteFile can be removed")
        .isEqualTo(FIRST);
  }

  @Test
  void i1_the_last_vote_survives_a_power_failure() throws Exception {
    assertThat(voteAfterPowerFailure(true)).isEqualTo(SECOND);
  }

  private RaftStorageMetadata voteAfterPowerFailure(boolean useVoteFile) throws Exception {
    disks++;
    Path image = directory.resolve("disk" + disks + ".img");
    Path disk = Files.createDirectory(directory.resolve("disk" + disks));
    run("truncate", "-s", "64M", image.toString());
    run("mkfs.ext4", "-q", "-F", image.toString());
    // The longest commit interval, so that ext4 does not flush the journal meanwhile.
    run("mount", "-o", "loop,commit=300", image.toString(), disk.toString());
    boolean mounted = true;
    try {
      Path file = disk.resolve("group").resolve("current").resolve(VoteFile.NAME);
      Files.createDirectories(file.getParent());
      Votes votes = useVoteFile ? fromVoteFile(file) : fromRatis(file);
      votes.persist(FIRST);
      run("sync", "--file-system", disk.toString());
      votes.persist(SECOND);
      assertThat(VoteFile.read(file)).isEqualTo(SECOND);
      run("python3", "-c", SHUTDOWN, disk.toString());
      run("umount", disk.toString());
      mounted = false;
      // A copy, because a mount namespace of another test can keep the failed file system alive.
      Path copy = directory.resolve("copy" + disks + ".img");
      run("cp", "--sparse=always", image.toString(), copy.toString());
      run("mount", "-o", "loop", copy.toString(), disk.toString());
      mounted = true;
      return VoteFile.read(file);
    } finally {
      if (mounted) {
        run("umount", disk.toString());
      }
    }
  }

  private static void run(String... command) throws Exception {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = String.join("\n", process.inputReader().lines().toList());
    assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
    assertThat(process.exitValue()).as("%s: %s", List.of(command), output).isZero();
  }
}
