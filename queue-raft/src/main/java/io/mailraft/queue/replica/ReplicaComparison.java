package io.mailraft.queue.replica;

import io.mailraft.api.link.AnswerFrame;
import io.mailraft.queue.model.ReplicaChecksum;
import io.mailraft.queue.peer.PeerException;
import io.mailraft.runtime.task.Failures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * Comparison of all replicas by checksum. The replicas of a group compute their checksums at the
 * same log index (I8). All groups and nodes are asked at the same time.
 */
public final class ReplicaComparison {
  private final NodeReplicas replicas;
  private final Set<String> nodes;

  public ReplicaComparison(NodeReplicas replicas, Set<String> nodes) {
    this.replicas = replicas;
    this.nodes = nodes;
  }

  /**
   * Returns the checksums of all replicas, by group and node. After the timeout, replicas without
   * an answer have an error instead of a checksum.
   */
  public List<ReplicaChecksum> take(Duration timeout) {
    long endNanos = System.nanoTime() + timeout.toNanos();
    List<CompletableFuture<ReplicaChecksum>> all = new ArrayList<>();
    for (int number = 0; number < replicas.groups().size(); number++) {
      int group = number;
      long token = ThreadLocalRandom.current().nextLong();
      CompletableFuture<Void> committed = replicas.takeChecksum(group, token, timeout);
      List<String> compared =
          nodes.stream()
              .filter(node ->
                  replicas.members().list().hasReplica(node, replicas.groups().get(group).name()))
              .toList();
      for (String node : compared) {
        all.add(
            committed
                .thenCompose(_ -> replicas.requestChecksum(node, group, token))
                .thenApply(frame -> checksum(group, node, frame))
                .completeOnTimeout(
                    error(group, node, "no answer within " + timeout.toSeconds() + " s"),
                    endNanos - System.nanoTime(),
                    TimeUnit.NANOSECONDS)
                .exceptionally(failure -> error(group, node, describe(failure))));
      }
    }
    return all.stream().map(CompletableFuture::join).toList();
  }

  private ReplicaChecksum checksum(int group, String node, AnswerFrame frame) {
    return new ReplicaChecksum(
        replicas.groups().get(group).name(),
        node,
        frame.getIndex(),
        HexFormat.of().formatHex(frame.getChecksum().getDigest().toByteArray()),
        frame.getChecksum().getRows(),
        "");
  }

  private ReplicaChecksum error(int group, String node, String text) {
    return new ReplicaChecksum(replicas.groups().get(group).name(), node, 0, "", 0, text);
  }

  private static String describe(Throwable failure) {
    Throwable cause = Failures.unwrap(failure);
    return cause instanceof PeerException ? "unreachable" : String.valueOf(cause.getMessage());
  }
}
