package io.mailraft.replication.raft.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.Baseline;
import io.mailraft.api.member.Storage;
import io.mailraft.replication.raft.host.RaftRejoin;
import io.mailraft.replication.store.CorruptStoreException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests of the registered storages of other nodes. */
class StorageMembershipTest {
  private static final Storage FIRST = storage(1, 0);
  private static final Storage SECOND = storage(2, 0);

  @TempDir Path directory;

  private StorageMembership storageMembership;

  private static Storage storage(long number, long generation) {
    return Storage.newBuilder().setNumber(number).setGeneration(generation).build();
  }

  @BeforeEach
  void open() throws Exception {
    storageMembership = StorageMembership.open(directory);
    assertThat(storageMembership.register("n2", FIRST)).isTrue();
  }

  @Test
  void another_storage_of_the_same_generation_is_rejected() throws Exception {
    assertThat(storageMembership.register("n2", FIRST)).isTrue();
    assertThat(storageMembership.register("n2", SECOND)).isFalse();
    assertThat(storageMembership.peers()).containsEntry("n2", FIRST);
  }

  @Test
  void repeated_requests_of_a_rejoin_raise_the_generation_once() throws Exception {
    assertThat(storageMembership.replace("n2", SECOND)).isEqualTo(storage(2, 1));
    assertThat(storageMembership.replace("n2", SECOND)).isEqualTo(storage(2, 1));
    assertThat(storageMembership.register("n2", storage(2, 1))).isTrue();
    assertThat(storageMembership.register("n2", FIRST)).as("the replaced storage").isFalse();
    assertThat(storageMembership.replace("n2", storage(3, 0))).isEqualTo(storage(3, 2));
    assertThat(storageMembership.replace("n9", storage(4, 0)).getGeneration()).isPositive();
  }

  @Test
  void a_node_that_was_down_during_a_rejoin_accepts_the_higher_generation() throws Exception {
    assertThat(storageMembership.register("n2", storage(2, 1))).isTrue();
    assertThat(storageMembership.peers()).containsEntry("n2", storage(2, 1));
    assertThat(storageMembership.register("n2", FIRST)).isFalse();
  }

  @Test
  void all_changes_survive_a_restart() throws Exception {
    storageMembership.register("n3", storage(Long.MIN_VALUE, 7));
    storageMembership.raiseGeneration(4);
    storageMembership.raiseGeneration(3);
    storageMembership.addGroups(Set.of("control"));
    storageMembership.setState(StorageMembership.State.MEMBER);
    StorageMembership reopened = StorageMembership.open(directory);
    assertThat(reopened.peers()).isEqualTo(storageMembership.peers()).hasSize(2);
    assertThat(reopened.storage()).isEqualTo(storageMembership.storage());
    assertThat(reopened.storage().getGeneration()).isEqualTo(4);
    assertThat(reopened.groups()).containsExactly("control");
    assertThat(reopened.state()).isEqualTo(StorageMembership.State.MEMBER);
  }

  @ParameterizedTest
  @CsvSource({"-1, an earlier build", "1, a later build"})
  void a_storage_of_another_baseline_is_refused(int difference, String writer) throws Exception {
    StorageMembership.checkBaseline(directory);
    String text = "baseline=" + (Baseline.NUMBER + difference) + "\nunknown=1\n";
    CRC32C crc = new CRC32C();
    crc.update(text.getBytes(StandardCharsets.UTF_8));
    Files.writeString(
        directory.resolve(StorageMembership.NAME),
        "crc32c=%08x\n%s".formatted(crc.getValue(), text));
    assertThatThrownBy(() -> StorageMembership.checkBaseline(directory))
        .hasMessageStartingWith(directory + " was written by " + writer)
        .hasMessageContaining(
            "(baseline %d instead of %d)", Baseline.NUMBER + difference, Baseline.NUMBER);
    assertThatThrownBy(() -> StorageMembership.open(directory))
        .hasMessageStartingWith(directory + " was written by " + writer);
  }

  @Test
  void groups_without_the_file_are_damaged_and_a_rejoin_is_still_possible() throws Exception {
    Files.createDirectories(directory.resolve("group/current"));
    Files.delete(directory.resolve(StorageMembership.NAME));
    assertThatThrownBy(() -> StorageMembership.open(directory))
        .isInstanceOf(CorruptStoreException.class);
    StorageMembership.checkBaseline(directory);
    assertThat(RaftRejoin.moveAside(directory)).isPresent();
  }

  @Test
  void every_flipped_bit_is_detected_and_a_rejoin_is_still_possible() throws Exception {
    Path file = directory.resolve(StorageMembership.NAME);
    byte[] good = Files.readAllBytes(file);
    for (int bit = 0; bit < good.length * 8; bit++) {
      byte[] bad = good.clone();
      bad[bit / 8] ^= (byte) (1 << bit % 8);
      Files.write(file, bad);
      assertThatThrownBy(() -> StorageMembership.open(directory))
          .as("bit %s", bit)
          .isInstanceOf(CorruptStoreException.class);
      StorageMembership.checkBaseline(directory);
    }
    assertThat(RaftRejoin.moveAside(directory)).isPresent();
    assertThat(StorageMembership.open(directory).state())
        .isEqualTo(StorageMembership.State.REJOINING);
  }
}
