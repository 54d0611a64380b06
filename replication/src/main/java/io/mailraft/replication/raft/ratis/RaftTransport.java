package io.mailraft.replication.raft.ratis;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileChannel.MapMode;
import java.nio.file.StandardOpenOption;
import java.util.Iterator;
import java.util.List;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/**
 * gRPC transport of Ratis, which sends snapshots from memory-mapped files.
 *
 * <p>Ratis 3.3.1 keeps each snapshot chunk that it has sent until its timeout ends, even if the
 * response came long before. With chunks on the heap, that is all data that the network carries in
 * that time, which can exceed the heap (I9). Mapped chunks are in the page cache and need no heap.
 *
 * <p>The timeout cannot be shorter, because the follower verifies all files before its last
 * response.
 */
public final class RaftTransport implements RpcType {
  @Override
  public String name() {
    return RaftTransport.class.getName();
  }

  @Override
  public RpcFactory newFactory(Parameters parameters) {
    LogAppenders appenders = parameters.get(LogAppenders.PARAMETER, LogAppenders.class);
    RaftPort port = parameters.get(RaftPort.PARAMETER, RaftPort.class);
    return new GrpcFactory(parameters) {
      @Override
      public GrpcServices newRaftServerRpc(RaftServer server) {
        return port.services(server, parameters);
      }

      @Override
      public LogAppender newLogAppender(
          RaftServer.Division server, LeaderState state, FollowerInfo follower) {
        PromptCommitAppender appender = new PromptCommitAppender(server, state, follower);
        appenders.add(server.getMemberId().getGroupId(), appender);
        return appender;
      }
    };
  }

  /** Snapshot requests whose chunks are read from the files only when they are sent. */
  static final class MappedRequests implements Iterator<InstallSnapshotRequestProto> {
    private final Iterator<InstallSnapshotRequestProto> requests;
    private final List<FileInfo> files;
    private int file;

    /**
     * Wraps requests, in the same order.
     *
     * @param files files of the chunks, in the order of the chunks
     */
    MappedRequests(Iterator<InstallSnapshotRequestProto> requests, List<FileInfo> files) {
      this.requests = requests;
      this.files = files;
    }

    @Override
    public boolean hasNext() {
      return requests.hasNext();
    }

    @Override
    public InstallSnapshotRequestProto next() {
      InstallSnapshotRequestProto.Builder request = requests.next().toBuilder();
      request
          .getSnapshotChunkBuilder()
          .getFileChunksBuilderList()
          .forEach(chunk -> {
            chunk.setData(mapChunk(files.get(file), chunk));
            if (chunk.getDone()) {
              file++;
            }
          });
      return request.build();
    }

    private static ByteString mapChunk(FileInfo file, FileChunkProto.Builder chunk) {
      int bytes = chunk.getData().size();
      if (bytes == 0) {
        return ByteString.EMPTY;
      }
      try (FileChannel channel = FileChannel.open(file.getPath(), StandardOpenOption.READ)) {
        return UnsafeByteOperations.unsafeWrap(
            channel.map(MapMode.READ_ONLY, chunk.getOffset(), bytes));
      } catch (IOException e) {
        throw new UncheckedIOException("cannot read " + file.getPath() + " to send it", e);
      }
    }
  }
}
