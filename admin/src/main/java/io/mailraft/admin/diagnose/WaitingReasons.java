package io.mailraft.admin.diagnose;

import com.github.benmanes.caffeine.cache.AsyncLoadingCache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.mailraft.api.admin.QueueRow;
import io.mailraft.api.admin.WaitReason;
import io.mailraft.api.admin.WhyRequest;
import io.mailraft.queue.QueueAdministration;
import io.mailraft.queue.model.ReplyCategories;
import io.mailraft.queue.query.MessageQuery.State;
import io.mailraft.queue.selection.QueueTally;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.replication.store.ReplicaUnavailableException;
import java.time.Duration;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Finds what most of the mail in the rows of a view waits for. For queued mail, the nodes are asked
 * about one of its deliveries. Thread-safe.
 */
public final class WaitingReasons {
  /** Rows of a view for which nodes are asked. */
  private static final int ASKED_MAX = 20;

  private static final Duration KEPT = Duration.ofSeconds(5);

  /** A later call gets the answers that take longer. */
  private static final Duration TIMEOUT = Duration.ofMillis(300);

  private final AsyncLoadingCache<DeliveryId, Optional<WaitReason>> answers;

  public WaitingReasons(QueueAdministration queue) {
    WhyRpc why = new WhyRpc(queue, queue.clusterClock());
    this.answers =
        Caffeine.newBuilder()
            .maximumSize(10 * ASKED_MAX)
            .expireAfterWrite(KEPT)
            .executor(task -> Thread.ofVirtual().name("waiting-reason").start(task))
            .buildAsync(delivery -> ask(why, delivery));
  }

  private static Optional<WaitReason> ask(WhyRpc why, DeliveryId delivery) {
    try {
      return why
          .handle(
              WhyRequest.newBuilder()
                  .setId(delivery.message().toString())
                  .setSeq(delivery.seq())
                  .build())
          .getDeliveriesList()
          .stream()
          .filter(found -> List.of("queued", "active", "held").contains(found.getState()))
          .flatMap(found -> found.getReasonsList().stream())
          .min(
              Comparator.comparing(
                  reason -> List.of("queued", "active").contains(reason.getPhase())));
    } catch (NoSuchElementException | ReplicaUnavailableException _) {
      return Optional
          .empty(); // The delivery has ended since the scan, or its shard does not answer.
    }
  }

  /**
   * Asks what a queued, active or held delivery waits for. The result is empty after the timeout.
   */
  public CompletableFuture<Optional<WaitReason>> of(DeliveryId delivery, Duration timeout) {
    return answers
        .get(delivery)
        .copy()
        .completeOnTimeout(Optional.empty(), timeout.toMillis(), TimeUnit.MILLISECONDS);
  }

  /**
   * Sets the reasons of rows.
   *
   * @param groups deliveries by the name of their row
   */
  public void addTo(List<QueueRow.Builder> rows, Map<String, QueueTally.Group> groups) {
    IdentityHashMap<QueueRow.Builder, CompletableFuture<Optional<WaitReason>>> asked =
        new IdentityHashMap<>();
    for (QueueRow.Builder row : rows) {
      Optional.ofNullable(groups.get(row.getName()))
          .flatMap(QueueTally.Group::largestPart)
          .ifPresent(part -> {
            row.setReasonDeliveries(part.count())
                .setReason(WaitReason.newBuilder().setPhase(phase(part)).setDetail(part.reply()));
            if (part.state() != State.DEFERRED && asked.size() < ASKED_MAX) {
              asked.put(row, of(part.example(), TIMEOUT));
            }
          });
    }
    asked.forEach((row, answer) -> answer.join().ifPresent(row::setReason));
  }

  private static String phase(QueueTally.Group.Part part) {
    String category = ReplyCategories.name(part.category());
    return switch (part.state()) {
      case HELD -> "held";
      case DEFERRED -> category.isEmpty() ? "scheduled" : category;
      default -> "queued";
    };
  }
}
