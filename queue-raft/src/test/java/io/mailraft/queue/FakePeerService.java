package io.mailraft.queue;

import io.mailraft.api.actions.RefusalReport;
import io.mailraft.api.link.AnswerFrame;
import io.mailraft.api.link.Attach;
import io.mailraft.api.link.DomainLimit;
import io.mailraft.api.link.Explain;
import io.mailraft.api.link.Explained;
import io.mailraft.api.link.NodeAnswer;
import io.mailraft.api.link.NodeQuestion;
import io.mailraft.api.link.ReadRows;
import io.mailraft.api.link.ReplicaStatus;
import io.mailraft.api.link.ReplicaStatusRequest;
import io.mailraft.api.link.RequestQuota;
import io.mailraft.api.link.RequestSlots;
import io.mailraft.api.link.Rows;
import io.mailraft.api.log.Record;
import io.mailraft.queue.peer.PeerService;
import io.mailraft.replication.raft.ApplyResult;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.Function;

/** Fake peer service of a leader, with configurable answers. Records the subscriptions. */
public final class FakePeerService implements PeerService {
  public final List<Record> proposed = new CopyOnWriteArrayList<>();
  public final List<Attach> attached = new CopyOnWriteArrayList<>();
  public final List<ClaimListener> receivers = new CopyOnWriteArrayList<>();
  private final Function<Record, CompletableFuture<ApplyResult>> results;
  private final BiConsumer<FakePeerService, Map<String, Integer>> credited;

  public FakePeerService(
      Function<Record, CompletableFuture<ApplyResult>> results,
      BiConsumer<FakePeerService, Map<String, Integer>> credited) {
    this.results = results;
    this.credited = credited;
  }

  @Override
  public CompletableFuture<ApplyResult> propose(int group, Record record) {
    proposed.add(record);
    return results.apply(record);
  }

  @Override
  public CompletableFuture<ClaimSubscription> subscribe(
      int group, Attach request, ClaimListener receiver) {
    receivers.add(receiver);
    attached.add(request);
    return CompletableFuture.completedFuture(
        new ClaimSubscription() {
          @Override
          public void credit(Map<String, Integer> wanted, List<DomainLimit> limits) {
            credited.accept(FakePeerService.this, wanted);
          }

          @Override
          public void close() {
            // The fake has no state of the subscription.
          }
        });
  }

  @Override
  public CompletableFuture<Explained> explain(Explain request) {
    return CompletableFuture.failedFuture(new IllegalStateException("unexpected call"));
  }

  @Override
  public CompletableFuture<NodeAnswer> ask(NodeQuestion request) {
    return CompletableFuture.failedFuture(new IllegalStateException("unexpected call"));
  }

  @Override
  public void reportRefusals(RefusalReport report) {}

  @Override
  public void requestQuota(RequestQuota request) {}

  @Override
  public void requestSlots(RequestSlots request) {
    throw new IllegalStateException("unexpected call");
  }

  @Override
  public CompletableFuture<Rows> read(int group, ReadRows request) {
    return CompletableFuture.failedFuture(new IllegalStateException("unexpected call"));
  }

  @Override
  public CompletableFuture<ReplicaStatus> status(int group, ReplicaStatusRequest request) {
    return CompletableFuture.failedFuture(new IllegalStateException("unexpected call"));
  }

  @Override
  public CompletableFuture<AnswerFrame> checksum(int group, long token) {
    return CompletableFuture.completedFuture(AnswerFrame.getDefaultInstance());
  }
}
