package io.mailraft.queue;

import io.mailraft.api.link.ClaimsAnswer;
import io.mailraft.api.link.Explain;
import io.mailraft.api.link.Explained;
import io.mailraft.api.link.NodeAnswer;
import io.mailraft.api.link.NodeQuestion;
import io.mailraft.api.link.Reason;
import io.mailraft.api.log.Outcome;
import io.mailraft.api.log.OutcomeKind;
import io.mailraft.api.log.ReplyCategory;
import io.mailraft.queue.control.NodeAssignment;
import io.mailraft.queue.model.ClaimedDelivery;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.MessageContent;
import io.mailraft.queue.shard.row.DeliveryId;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Minimal delivery engine for tests. Reports an outcome for each claim, or holds the claims. */
public final class Sink implements Queue.Host {

  /** Local address of attempts that bounce. */
  static final String SOURCE = "192.0.2.1";

  /** Treatment of claims. */
  public enum Manner {
    DELIVER,
    DEFER_SHORTLY,
    DEFER,
    BOUNCE,
    /** Keeps the claims, and returns them on request. */
    HOLD,
    /** Keeps the claims, as if their attempts were in progress. */
    ATTEMPT
  }

  private record Key(MessageId id, int seq) {}

  private final Map<Key, Integer> delivered = new HashMap<>();
  private final Map<MessageId, byte[]> contents = new HashMap<>();
  private final List<ClaimedDelivery> held = new ArrayList<>();
  private Manner manner = Manner.HOLD;
  private volatile Optional<NodeAssignment> assignment = Optional.empty();
  private Optional<Queue> queue = Optional.empty();

  synchronized void bind(Queue to) {
    queue = Optional.of(to);
  }

  /** Drops all claims, because the node has stopped. */
  synchronized void unbind() {
    queue = Optional.empty();
    held.clear();
  }

  @Override
  public void onAssignment(NodeAssignment next) {
    assignment = Optional.of(next);
  }

  @Override
  public boolean isAssignmentApplied() {
    return true;
  }

  @Override
  public CompletableFuture<Explained> explain(Explain question) {
    return CompletableFuture.completedFuture(
        Explained.newBuilder()
            .addReasons(Reason.newBuilder().setPhase(String.valueOf(manner)))
            .build());
  }

  @Override
  public synchronized CompletableFuture<NodeAnswer> answer(NodeQuestion request) {
    return queue.isPresent() && request.hasClaims()
        ? CompletableFuture.completedFuture(
            NodeAnswer.newBuilder()
                .setClaims(ClaimsAnswer.newBuilder().setClaims(queue.get().held()))
                .build())
        : Queue.Host.super.answer(request);
  }

  /** Returns the claims as a delivery engine does if no attempt has begun. */
  @Override
  public synchronized void returnClaims(Set<DeliveryId> claims) {
    for (ClaimedDelivery claim : List.copyOf(held)) {
      if (manner != Manner.ATTEMPT && claims.contains(new DeliveryId(claim.id(), claim.seq()))) {
        held.remove(claim);
        report(claim, OutcomeKind.RETURNED);
      }
    }
  }

  /** Returns the last assignment. */
  public Optional<NodeAssignment> assignment() {
    return assignment;
  }

  synchronized void take(List<ClaimedDelivery> claims) {
    if (queue.isEmpty()) {
      return;
    }
    held.addAll(claims);
    work();
  }

  /** Sets the treatment of the held claims and of all later ones. */
  public synchronized Sink manner(Manner next) {
    manner = next;
    work();
    return this;
  }

  private void work() {
    if (manner == Manner.HOLD || manner == Manner.ATTEMPT || queue.isEmpty()) {
      return;
    }
    for (ClaimedDelivery claim : List.copyOf(held)) {
      held.remove(claim);
      // Without a valid lease no attempt may start (I5).
      boolean alive = queue.get().leaseAlive(claim.epoch());
      report(claim, alive ? kind() : OutcomeKind.RETURNED);
    }
  }

  private OutcomeKind kind() {
    return switch (manner) {
      case DELIVER -> OutcomeKind.DELIVERED;
      case DEFER_SHORTLY, DEFER -> OutcomeKind.DEFERRED;
      case BOUNCE -> OutcomeKind.BOUNCED;
      case HOLD, ATTEMPT -> throw new IllegalStateException("held claims have no outcome");
    };
  }

  private void report(ClaimedDelivery claim, OutcomeKind kind) {
    if (kind == OutcomeKind.DELIVERED) {
      contents.computeIfAbsent(claim.id(), this::read);
      delivered.merge(new Key(claim.id(), claim.seq()), 1, Integer::sum);
    }
    queue
        .orElseThrow()
        .report(
            claim.epoch(),
            Outcome.newBuilder()
                .setId(claim.id().toByteString())
                .setSeq(claim.seq())
                .setKind(kind)
                .setReply("said the sink")
                .setSource(kind == OutcomeKind.BOUNCED ? SOURCE : "")
                .setCategory(
                    kind == OutcomeKind.DEFERRED
                        ? ReplyCategory.GREYLISTED
                        : ReplyCategory.REPLY_CATEGORY_UNSPECIFIED)
                .setDelayMillis(
                    kind != OutcomeKind.DEFERRED ? 0 : manner == Manner.DEFER ? 3_600_000 : 300)
                .build());
  }

  private byte[] read(MessageId id) {
    try {
      MessageContent content = queue.orElseThrow().open(id);
      ByteArrayOutputStream all = new ByteArrayOutputStream();
      for (byte[] chunk = content.next(); chunk.length > 0; chunk = content.next()) {
        all.writeBytes(chunk);
      }
      return all.toByteArray();
    } catch (QueueException e) {
      throw new IllegalStateException(e);
    }
  }

  public synchronized List<ClaimedDelivery> held() {
    return List.copyOf(held);
  }

  public synchronized int deliveredTimes(MessageId id, int seq) {
    return delivered.getOrDefault(new Key(id, seq), 0);
  }

  public synchronized int delivered() {
    return delivered.values().stream().mapToInt(Integer::intValue).sum();
  }

  public synchronized Optional<byte[]> content(MessageId id) {
    return Optional.ofNullable(contents.get(id));
  }
}
