package io.mailraft.queue.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.queue.raft.host.RaftHost;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The leader sends an entry again, with later ones, while the follower still writes the entry. */
@Tag("slow")
class OverlappingAppendsTest {
  private static final int MISSED = 5;

  /** Highest index that the follower has acknowledged since its restart. */
  private final AtomicLong acknowledged = new AtomicLong(-1);

  private volatile String follower = "";

  /** Lets the first entry of each request for the follower arrive alone before the request. */
  private final class Repetition implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      ServerCall<Q, A> observed =
          new SimpleForwardingServerCall<>(call) {
            @Override
            public void sendMessage(A message) {
              if (message instanceof AppendEntriesReplyProto reply
                  && reply.getServerReply().getReplyId().toStringUtf8().equals(follower)) {
                acknowledged.accumulateAndGet(reply.getMatchIndex(), Math::max);
              }
              super.sendMessage(message);
            }
          };
      return new SimpleForwardingServerCallListener<>(next.startCall(observed, headers)) {
        @Override
        @SuppressWarnings("unchecked") // An append request stays an append request.
        public void onMessage(Q message) {
          if (message instanceof AppendEntriesRequestProto append && append.getEntriesCount() > 1) {
            super.onMessage(
                (Q) append.toBuilder().clearEntries().addEntries(append.getEntries(0)).build());
          }
          super.onMessage(message);
        }
      };
    }
  }

  @Test
  void i1_a_follower_acknowledges_only_entries_on_its_disk(@TempDir Path directory)
      throws Exception {
    try (TestCluster cluster =
        TestCluster.of(directory, 3)
            .electionTimeout(Duration.ofSeconds(1))
            .withInterceptor(new Repetition())
            .startAll()) {
      var _ = cluster.propose(TestCluster.token(0));
      var _ = cluster.settle();
      String stopped = cluster.follower();
      cluster.stop(stopped);
      for (int token = 1; token <= MISSED; token++) {
        var _ = cluster.propose(TestCluster.token(token));
      }
      long last = cluster.group(cluster.leader()).applied().index();
      follower = stopped;
      RaftHost host = cluster.start(stopped);
      TestCluster.await("acknowledgement", () -> acknowledged.get() >= last);
      assertThat(host.durableIndex(TestCluster.GROUP)).isGreaterThanOrEqualTo(last);
    }
  }
}
