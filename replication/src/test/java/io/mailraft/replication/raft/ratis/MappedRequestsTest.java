package io.mailraft.replication.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class MappedRequestsTest {
  private static InstallSnapshotRequestProto request(int offset, String data, boolean endsFile) {
    InstallSnapshotRequestProto.Builder request = InstallSnapshotRequestProto.newBuilder();
    request
        .getSnapshotChunkBuilder()
        .addFileChunksBuilder()
        .setOffset(offset)
        .setData(ByteString.copyFromUtf8(data))
        .setDone(endsFile);
    return request.build();
  }

  @Test
  void i9_snapshot_chunks_have_the_same_data_outside_of_the_heap(@TempDir Path directory)
      throws IOException {
    List<FileInfo> files =
        List.of(
            new FileInfo(Files.writeString(directory.resolve("first"), "abcde"), null),
            new FileInfo(Files.writeString(directory.resolve("second"), "fg"), null));
    List<InstallSnapshotRequestProto> read =
        List.of(request(0, "abc", false), request(3, "de", true), request(0, "fg", true));

    List<InstallSnapshotRequestProto> sent = new ArrayList<>();
    new RaftTransport.MappedRequests(read.iterator(), files).forEachRemaining(sent::add);

    assertThat(sent)
        .isEqualTo(read)
        .allMatch(each ->
            each.getSnapshotChunk().getFileChunks(0).getData().asReadOnlyByteBuffer().isDirect());
  }
}
