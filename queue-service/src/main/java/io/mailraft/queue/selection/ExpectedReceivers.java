package io.mailraft.queue.selection;

import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.queue.shard.OrderedDeliveryReader.Row;
import io.mailraft.queue.shard.ShardReader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;

/**
 * Receivers of the deliveries that have not reached one yet. The queue stores the receiver only
 * with an attempt, but a filter by receiver must also find the mail that waits for its first one.
 * Thread-safe.
 */
public final class ExpectedReceivers {
  /** Receiver of mail whose DNS lookup has failed. A later lookup can find another one. */
  public static final Receiver UNKNOWN = new Receiver("(unknown)", "");

  /** Lookups that one reader runs at a time. Delivery needs the same name servers. */
  private static final int LOOKUPS_MAX = 100;

  private volatile Lookup lookup = _ -> CompletableFuture.completedFuture(Optional.of(UNKNOWN));

  /** Mail of a zone to a recipient domain. */
  public record Destination(String zone, String domain) {}

  /**
   * Receiver of a destination.
   *
   * @param name its name in the statistics
   * @param host host that is tried first
   */
  public record Receiver(String name, String host) {}

  /** Lookup of the receiver that delivery would use. */
  @FunctionalInterface
  public interface Lookup {
    /** Finds the receiver; empty if the domain takes no mail, or the zone does not exist. */
    CompletableFuture<Optional<Receiver>> find(Destination destination);
  }

  /** Sets the lookup. Until then, all receivers are {@link #UNKNOWN}. */
  public void use(Lookup lookup) {
    this.lookup = lookup;
  }

  /**
   * Returns the rows, with receiver and host in those open deliveries that have none and can match
   * the selection. Waits for the lookups.
   */
  List<Row> addTo(List<Row> rows, DeliverySelection selection) {
    Semaphore turns = new Semaphore(LOOKUPS_MAX);
    Map<Destination, CompletableFuture<Optional<Receiver>>> found = new HashMap<>();
    List<CompletableFuture<Row>> completed = new ArrayList<>();
    for (Row row : rows) {
      if (!ShardReader.isOpen(row.delivery())
          || !DeliverySelection.receiver(row.delivery()).isEmpty()
          || !selection.matchesExceptReceiver(row)) {
        completed.add(CompletableFuture.completedFuture(row));
        continue;
      }
      completed.add(
          found
              .computeIfAbsent(
                  new Destination(row.delivery().getZone(), row.delivery().getDomain()),
                  destination -> {
                    turns.acquireUninterruptibly();
                    return lookup.find(destination).whenComplete((_, _) -> turns.release());
                  })
              .thenApply(receiver -> receiver.map(one -> with(row, one)).orElse(row)));
    }
    return completed.stream().map(CompletableFuture::join).toList();
  }

  /** Like {@link #addTo}, if the selection has a condition for the receiver. */
  List<Row> addIfNamed(List<Row> rows, DeliverySelection selection) {
    return selection.namesReceivers() ? addTo(rows, selection) : rows;
  }

  private static Row with(Row row, Receiver receiver) {
    StoredDelivery delivery =
        row.delivery().toBuilder().setReceiver(receiver.name()).setHost(receiver.host()).build();
    return new Row(row.id(), row.message(), delivery, row.claimed());
  }
}
