package io.mailraft.replication.raft.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class GroupFilesTest {
  private static final Set<String> NODES = Set.of("n1");

  @TempDir Path group;

  @Test
  void a_file_of_members_with_a_flipped_bit_is_kept_only_if_ratis_can_read_it() throws IOException {
    RaftPeer peer = RaftPeer.newBuilder().setId("n1").setAddress("192.0.2.1:7000").build();
    byte[] good =
        LogEntryProto.newBuilder()
            .setTerm(1)
            .setConfigurationEntry(
                RaftConfigurationProto.newBuilder().addPeers(peer.getRaftPeerProto()))
            .build()
            .toByteArray();
    Path file = Files.createDirectory(group.resolve("current")).resolve("raft-meta.conf");
    Files.write(file, good);
    GroupFiles.checkNodes(group, NODES, NODES);
    assertThat(file).exists();

    for (int bit = 0; bit < good.length * Byte.SIZE; bit++) {
      byte[] damaged = good.clone();
      damaged[bit / Byte.SIZE] ^= (byte) (1 << (bit % Byte.SIZE));
      Files.write(file, damaged);

      GroupFiles.checkNodes(group, NODES, NODES);

      if (Files.exists(file)) {
        assertThatCode(() -> LogProtoUtils.toRaftConfiguration(LogEntryProto.parseFrom(damaged)))
            .as("bit %d", bit)
            .doesNotThrowAnyException();
      }
    }
  }
}
