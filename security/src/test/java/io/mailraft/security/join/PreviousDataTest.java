package io.mailraft.security.join;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Data of a node before it joins a cluster. */
class PreviousDataTest {
  @Test
  void settings_of_an_earlier_cluster_are_moved_with_its_data(@TempDir Path directory)
      throws Exception {
    PreviousData previous = new PreviousData(directory);
    assertThat(previous.moveAside()).isEmpty();
    Files.createDirectory(directory.resolve("raft"));
    Files.writeString(directory.resolve("cluster.yaml"), "node: {id: n3}\n");
    Files.writeString(directory.resolve("other"), "");

    assertThat(previous.moveAside()).contains(directory.resolve("before-join-1"));
    assertThat(directory.resolve("before-join-1"))
        .isDirectoryContaining("glob:**/raft")
        .isDirectoryContaining("glob:**/cluster.yaml");
    assertThat(directory).isDirectoryContaining("glob:**/other");
    assertThat(previous.contains(directory.resolve("x/../secrets.key"))).isTrue();
    assertThat(previous.contains(directory.resolve("other"))).isFalse();
  }
}
