package io.mailraft.queue.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Check of each append request in this process: a term has one leader, and a term and index have
 * one content (Raft, figure 3: election safety and log matching).
 */
public final class RaftInvariants implements AutoCloseable {
  private record Term(ByteString group, long term) {}

  private record Position(Term term, long index) {}

  private final Predicate<String> isWatched;
  private final Map<Term, String> leaders = new ConcurrentHashMap<>();
  private final Map<Position, Integer> contents = new ConcurrentHashMap<>();
  private final Set<String> violations = ConcurrentHashMap.newKeySet();
  private final RatisHooks hook;

  /** Checks the requests of the nodes whose names match. */
  public RaftInvariants(Predicate<String> isWatched) {
    this.isWatched = isWatched;
    this.hook = new RatisHooks(RatisHooks.SEND, this::onRequest);
  }

  void onRequest(Object request) {
    if (!(request instanceof AppendEntriesRequestProto append)) {
      return;
    }
    String leader = append.getServerRequest().getRequestorId().toStringUtf8();
    if (!isWatched.test(leader)) {
      return;
    }
    ByteString group = append.getServerRequest().getRaftGroupId().getId();
    String first = leaders.computeIfAbsent(new Term(group, append.getLeaderTerm()), _ -> leader);
    if (!first.equals(leader)) {
      violations.add(
          "term %d has two leaders: %s, %s".formatted(append.getLeaderTerm(), first, leader));
    }
    for (LogEntryProto entry : append.getEntriesList()) {
      Position position = new Position(new Term(group, entry.getTerm()), entry.getIndex());
      if (contents.computeIfAbsent(position, _ -> entry.hashCode()) != entry.hashCode()) {
        violations.add(
            "entry %d of term %d has two contents".formatted(entry.getIndex(), entry.getTerm()));
      }
    }
  }

  /** Fails if a request has violated an invariant. */
  public void check() {
    assertThat(violations).as("violations of Raft").isEmpty();
  }

  @Override
  public void close() {
    hook.close();
    check();
  }
}
