package io.mailraft.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.value.HostPort;
import io.mailraft.demo.FreePorts;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.replication.TestTimeout;
import io.mailraft.replication.raft.group.GroupReplica;
import io.mailraft.replication.raft.host.RaftHost;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Events that reach a follower while it appends entries. */
@InTier(Tier.CLUSTER)
class AppendingFollowerTest {
  private static final int MISSED = 5;

  /** Points of Ratis before the check of a request, and after its entries are passed to the log. */
  private static final String RECEIVED = "RaftServerImpl.appendEntries";

  private static final String PASSED = "RaftServerImpl.appendEntries.logComplete";

  /** Time in which a vote is answered, unless it waits for the append request. */
  private static final Duration VOTE_TIME = Duration.ofMillis(500);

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

  @Test
  void i1_a_follower_does_not_vote_for_a_node_that_lacks_an_accepted_entry(@TempDir Path directory)
      throws Exception {
    // Unique names, because the injected code runs for all nodes of this process.
    Map<String, HostPort> peers = new LinkedHashMap<>();
    FreePorts.free(2).forEach(port -> peers.put("late-" + port, new HostPort("127.0.0.1", port)));
    Map<Thread, AppendEntriesRequestProto> requests = new ConcurrentHashMap<>();
    AtomicBoolean isAsked = new AtomicBoolean();
    CompletableFuture<RequestVoteReplyProto> vote = new CompletableFuture<>();
    try (TestCluster cluster =
        new TestCluster(directory, "late-append", peers, 1L << 40, _ -> Optional.empty())
            .electionTimeout(Duration.ofSeconds(2))
            .startAll()) {
      var _ = cluster.propose(TestCluster.token(0));
      var _ = cluster.settle();
      String voter = cluster.follower();
      RaftServer.Division replica = ((GroupReplica) cluster.group(voter)).division().orElseThrow();
      CodeInjectionForTesting.put(
          RECEIVED,
          (_, _, arguments) -> {
            requests.put(Thread.currentThread(), (AppendEntriesRequestProto) arguments[1]);
            return true;
          });
      CodeInjectionForTesting.put(
          PASSED,
          (local, _, _) -> {
            AppendEntriesRequestProto append = requests.get(Thread.currentThread());
            if (local.toString().equals(voter)
                && append != null
                && append.getEntriesCount() > 0
                && isAsked.compareAndSet(false, true)) {
              var _ =
                  vote.completeAsync(
                      () -> voteWithout(append, replica), Thread::startVirtualThread);
              var _ =
                  vote.thenApply(_ -> true)
                      .completeOnTimeout(false, VOTE_TIME.toMillis(), TimeUnit.MILLISECONDS)
                      .join();
            }
            return true;
          });
      // By default, Ratis appends on the common pool. A busy pool delays the entry.
      for (int i = 0; i < ForkJoinPool.getCommonPoolParallelism(); i++) {
        ForkJoinPool.commonPool().execute(() -> LockSupport.parkNanos(VOTE_TIME.toNanos()));
      }
      var _ = cluster.group(cluster.leader()).propose(TestCluster.token(1));

      assertThat(
              vote.get(TestTimeout.MAX.toSeconds(), TimeUnit.SECONDS).getServerReply().getSuccess())
          .as("vote")
          .isFalse();
    } finally {
      CodeInjectionForTesting.remove(RECEIVED);
      CodeInjectionForTesting.remove(PASSED);
    }
  }

  /**
   * Requests a vote in the next term, for a node whose log ends before the entries of a request.
   */
  private static RequestVoteReplyProto voteWithout(
      AppendEntriesRequestProto append, RaftServer.Division voter) {
    try {
      return voter
          .getRaftServer()
          .requestVote(
              RequestVoteRequestProto.newBuilder()
                  .setServerRequest(append.getServerRequest())
                  .setCandidateTerm(append.getLeaderTerm() + 1)
                  .setCandidateLastEntry(append.getPreviousLog())
                  .build());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
