package io.mailraft.queue.replica;

import io.mailraft.api.link.ChangeQuestion;
import io.mailraft.api.link.NodeAnswer;
import io.mailraft.api.link.NodeQuestion;
import io.mailraft.queue.peer.PeerService;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Barrier between the commit of a change in the control group and its confirmation to the client
 * (I10). Followers apply a change after its commit, and update their derived state even later.
 *
 * <p>The barrier asks all nodes with a lease. A node without a lease delivers nothing, and applies
 * the change before it gets the next lease. Thread-safe.
 */
public final class ChangeBarrier {
  /** Longest wait for a node (I14). */
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  private static final Logger LOG = LoggerFactory.getLogger(ChangeBarrier.class);

  private final NodeReplicas replicas;
  private final List<Runnable> updates = new CopyOnWriteArrayList<>();

  /** Late answers, by node. Such a node is skipped until it answers or loses its connection. */
  private final Map<String, CompletableFuture<?>> overdue = new ConcurrentHashMap<>();

  public ChangeBarrier(NodeReplicas replicas) {
    this.replicas = replicas;
  }

  /**
   * Adds state that this node derives from the control group outside of the apply thread.
   *
   * @param update blocks until the state matches the replica of this node. The updates of one
   *     change run in the order of their addition; those of different changes run concurrently
   */
  public void addDerivedState(Runnable update) {
    updates.add(update);
  }

  /**
   * Waits until all nodes use the changes that this node has written. A node that is unreachable or
   * late causes no error, because the changes are committed.
   */
  public void awaitAllNodes() {
    long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
    long index =
        replicas
            .control()
            .lastWriteIndex()
            .orElseGet(() -> replicas.controlClient().group().applied().index());
    NodeQuestion question =
        NodeQuestion.newBuilder().setChange(ChangeQuestion.newBuilder().setIndex(index)).build();
    Map<String, CompletableFuture<?>> answers = new HashMap<>();
    awaitedNodes().forEach(node -> answers.put(node, ask(node, question)));
    answers.forEach((node, answer) -> await(node, answer, deadlineNanos));
  }

  /**
   * Returns the nodes with a lease, except those that are still late with an earlier change. If
   * most are late, the cause is that change, for example a hook that starts slowly. No node is then
   * skipped.
   */
  private List<String> awaitedNodes() {
    overdue.values().removeIf(CompletableFuture::isDone);
    List<String> live = replicas.control().current().liveNames();
    List<String> timely = live.stream().filter(node -> !overdue.containsKey(node)).toList();
    return 2 * timely.size() < live.size() ? live : timely;
  }

  /** Asks twice, because the connection to a healthy node can be replaced at this moment. */
  private CompletableFuture<NodeAnswer> ask(String node, NodeQuestion question) {
    PeerService peer = replicas.peerService(node);
    return peer.ask(question)
        .exceptionallyComposeAsync(_ -> peer.ask(question), Thread::startVirtualThread);
  }

  private void await(String node, CompletableFuture<?> answer, long deadlineNanos) {
    try {
      var _ = answer.get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException e) {
      LOG.warn(
          "change confirmed without an answer of a node node={} error=\"{}\"",
          node,
          e.getMessage());
    } catch (TimeoutException e) {
      if (overdue.putIfAbsent(node, answer) == null) {
        LOG.warn(
            "change confirmed before a slow node applied it node={} timeout={}s",
            node,
            TIMEOUT.toSeconds());
      }
    }
  }

  /** Returns a future that completes when this node uses a change. Does not block. */
  public CompletableFuture<NodeAnswer> answer(ChangeQuestion question) {
    return replicas
        .controlClient()
        .group()
        .awaitApplied(question.getIndex())
        .thenRunAsync(
            () -> updates.forEach(Runnable::run),
            task -> Thread.ofVirtual().name("change-barrier").start(task))
        .thenApply(_ -> NodeAnswer.getDefaultInstance());
  }
}
