package io.mailraft.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A call ends after the follower has stored an entry, and before it has acknowledged the entry. */
@InTier(Tier.CLUSTER)
class LostAcknowledgementTest {
  private final AtomicBoolean losesNext = new AtomicBoolean();

  private final class Loss implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      return next.startCall(
          new SimpleForwardingServerCall<>(call) {
            @Override
            public void sendMessage(A message) {
              if (message instanceof AppendEntriesReplyProto reply
                  && !reply.getIsHearbeat()
                  && losesNext.getAndSet(false)) {
                close(Status.UNAVAILABLE, new Metadata());
              } else {
                super.sendMessage(message);
              }
            }
          },
          headers);
    }
  }

  @Test
  void the_leader_commits_the_entry_without_a_later_one(@TempDir Path directory) throws Exception {
    try (TestCluster cluster =
        TestCluster.of(directory, 2)
            .electionTimeout(Duration.ofSeconds(1))
            .withInterceptor(new Loss())
            .startAll()) {
      var _ = cluster.propose(TestCluster.token(1));
      var _ = cluster.settle();
      losesNext.set(true);
      var _ = cluster.propose(TestCluster.token(2));
      assertThat(losesNext).isFalse();
    }
  }
}
