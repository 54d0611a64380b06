package io.mailraft.queue.selection;

import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.OrderedDeliveryReader;
import io.mailraft.queue.shard.OrderedDeliveryReader.Row;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.replication.raft.RaftGroupHandle;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Lists of selected deliveries, those that wait longest first. Reads this node's replicas.
 * Thread-safe.
 */
public final class SelectionList {
  /** Maximum number of deliveries on a page. */
  public static final int PAGE_MAX = 1_000;

  /** Time after which a page ends although it is not full. */
  private static final Duration TIME_MAX = Duration.ofMillis(500);

  private static final int STEP_ROWS = 1_000;

  private final List<RaftGroupHandle> shards;
  private final ExpectedReceivers receivers;

  /**
   * @param shards groups of the shards on this node
   */
  public SelectionList(List<RaftGroupHandle> shards, ExpectedReceivers receivers) {
    this.receivers = receivers;
    this.shards = List.copyOf(shards);
  }

  /**
   * Page of a list. It can be short or empty although more pages follow.
   *
   * @param next cursor of the next page; empty: this is the last page
   */
  public record Page(List<Row> rows, String next) {}

  /**
   * Returns a page.
   *
   * @param cursor {@link Page#next} of the previous page; empty for the first one
   * @param limit maximum number of deliveries, 1 to {@link #PAGE_MAX}
   * @throws IllegalArgumentException if the cursor has another format
   */
  public Page page(DeliverySelection selection, String cursor, int limit) {
    SelectionWalk walk = new SelectionWalk(shards, selection);
    List<Row> rows = new ArrayList<>();
    long end = System.nanoTime() + TIME_MAX.toNanos();
    Optional<DeliveryId> at =
        Optional.of(cursor.isEmpty() ? OrderedDeliveryReader.first() : parse(cursor));
    while (at.isPresent() && System.nanoTime() - end < 0) {
      SelectionWalk.Step step = walk.next(at.get(), STEP_ROWS);
      for (Row row : receivers.addIfNamed(step.rows(), selection)) {
        if (selection.matches(row)) {
          if (rows.size() == limit) {
            return new Page(rows, format(row.id()));
          }
          rows.add(row);
        }
      }
      at = step.next();
    }
    return new Page(rows, at.map(SelectionList::format).orElse(""));
  }

  private static String format(DeliveryId position) {
    return position.message() + "-" + position.seq();
  }

  private static DeliveryId parse(String cursor) {
    int dash = cursor.indexOf('-');
    try {
      return new DeliveryId(
          MessageId.parse(cursor.substring(0, Math.max(0, dash))),
          Integer.parseUnsignedInt(cursor.substring(dash + 1)));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "cursor: '" + cursor + "' is not the \"next\" value of a page", e);
    }
  }
}
