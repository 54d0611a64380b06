package io.mailraft.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.cluster.AppendHistory;
import io.mailraft.replication.raft.ratis.AppendTrace;
import java.util.function.Predicate;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;

/** Check of each append request in this process; see {@link AppendHistory}. */
public final class RaftInvariants implements AutoCloseable {
  private final Predicate<String> isWatched;
  private final AppendHistory history = new AppendHistory();
  private final RatisHooks hook;

  /** Checks the requests of the nodes whose names match. */
  public RaftInvariants(Predicate<String> isWatched) {
    this.isWatched = isWatched;
    this.hook = new RatisHooks(RatisHooks.SEND, this::onRequest);
  }

  void onRequest(Object request) {
    if (request instanceof AppendEntriesRequestProto append
        && isWatched.test(append.getServerRequest().getRequestorId().toStringUtf8())) {
      history.add(AppendTrace.line(append));
    }
  }

  /** Fails if a request has violated an invariant. */
  public void check() {
    assertThat(history.violations()).as("violations of Raft").isEmpty();
  }

  @Override
  public void close() {
    hook.close();
    check();
  }
}
