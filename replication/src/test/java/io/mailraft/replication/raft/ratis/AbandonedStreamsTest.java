package io.mailraft.replication.raft.ratis;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.replication.raft.TestCluster;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A leader has one stream for entries and one for heartbeats. Only the first one fails here. */
@InTier(Tier.CLUSTER)
class AbandonedStreamsTest {
  private final AtomicInteger failuresLeft = new AtomicInteger();
  private final Set<ServerCall<?, ?>> open = ConcurrentHashMap.newKeySet();

  private final class FailingEntries implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      open.add(call);
      return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
        @Override
        public void onMessage(Q message) {
          if (message instanceof AppendEntriesRequestProto append
              && append.getEntriesCount() > 0
              && failuresLeft.getAndDecrement() > 0) {
            throw new IllegalStateException("injected fault");
          }
          super.onMessage(message);
        }

        @Override
        public void onCancel() {
          open.remove(call);
          super.onCancel();
        }

        @Override
        public void onComplete() {
          open.remove(call);
          super.onComplete();
        }
      };
    }
  }

  @Test
  void i9_failed_requests_leave_no_open_streams(@TempDir Path directory) throws Exception {
    try (TestCluster cluster =
        TestCluster.of(directory, 2).withInterceptor(new FailingEntries()).startAll()) {
      for (int token = 0; token < 5; token++) {
        failuresLeft.set(1);
        cluster.propose(TestCluster.token(token));
      }

      TestCluster.await("end of the old streams", () -> open.size() <= 2);
    }
  }
}
