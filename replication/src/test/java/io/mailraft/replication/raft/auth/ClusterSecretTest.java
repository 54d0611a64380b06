package io.mailraft.replication.raft.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests of the file of the cluster secret, and of proofs. */
class ClusterSecretTest {
  @TempDir Path directory;

  private Path home() {
    return directory.resolve("home/.mailraft");
  }

  private Path file() {
    return home().resolve("example.secret");
  }

  @Test
  void nodes_that_start_concurrently_create_one_file_that_only_their_user_can_read()
      throws Exception {
    try (ExecutorService nodes = Executors.newFixedThreadPool(8)) {
      Callable<ClusterSecret> start = () -> ClusterSecret.open(file());
      List<Future<ClusterSecret>> started =
          nodes.invokeAll(IntStream.range(0, 8).mapToObj(_ -> start).toList());
      String proof = started.getFirst().get().proof("n1", 5);
      for (Future<ClusterSecret> secret : started) {
        assertThat(secret.get().isProof(proof, "n1", 5)).isTrue();
      }
    }
    assertThat(mode(file())).isEqualTo("rw-------");
    assertThat(mode(home())).isEqualTo("rwx------");
    try (var files = Files.list(home())) {
      assertThat(files).containsExactly(file());
    }
  }

  private static String mode(Path path) throws Exception {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
  }

  @Test
  void a_file_that_others_can_read_or_that_is_empty_is_rejected() throws Exception {
    ClusterSecret.open(file());
    for (String open : List.of("rw-r-----", "rw----r--")) {
      Files.setPosixFilePermissions(file(), PosixFilePermissions.fromString(open));
      assertThatThrownBy(() -> ClusterSecret.open(file()))
          .hasMessageContaining(file().toString())
          .hasMessageContaining("other users")
          .hasMessageContaining("delete");
    }
    Files.setPosixFilePermissions(file(), PosixFilePermissions.fromString("rw-------"));
    Files.writeString(file(), "\n");
    assertThatThrownBy(() -> ClusterSecret.open(file()))
        .hasMessageContaining(file().toString())
        .hasMessageContaining("0 characters");
  }

  @Test
  void error_names_the_directory_that_cannot_be_created_and_the_setting_to_change()
      throws Exception {
    Path occupied = Files.writeString(directory.resolve("occupied"), "");
    assertThatThrownBy(() -> ClusterSecret.open(occupied.resolve("example.secret")))
        .hasMessageContaining(occupied.toString())
        .hasMessageContaining("cluster.secretFile");
  }
}
