package io.mailraft.queue.selection;

import com.google.common.collect.Comparators;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.OrderedDeliveryReader;
import io.mailraft.queue.shard.OrderedDeliveryReader.Page;
import io.mailraft.queue.shard.OrderedDeliveryReader.Row;
import io.mailraft.queue.shard.TimelineReader.Source;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.replication.raft.RaftGroupHandle;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Walk over the deliveries of all shards in the order of their ids, for one selection. It reads an
 * index if the selection has a suitable condition, and all open messages otherwise. Each step reads
 * a bounded number of rows.
 */
final class SelectionWalk {
  private final List<RaftGroupHandle> shards;
  private final List<Source> indexes;
  private final DeliveryId first;
  private final MessageId endId;

  SelectionWalk(List<RaftGroupHandle> shards, DeliverySelection selection) {
    this.shards = List.copyOf(shards);
    this.indexes = selection.indexes();
    this.first = new DeliveryId(selection.firstId(), 0);
    this.endId = selection.endId();
  }

  /**
   * Part of the deliveries.
   *
   * @param rows candidates in order, which need not match the selection
   * @param next start of the next step; empty at the end
   */
  record Step(List<Row> rows, Optional<DeliveryId> next) {}

  /**
   * Reads the next deliveries.
   *
   * @param start first position
   * @param limit maximum number of deliveries for each shard
   */
  Step next(DeliveryId start, int limit) {
    DeliveryId from = Comparators.max(start, first);
    List<Row> rows = new ArrayList<>();
    Optional<DeliveryId> next = Optional.empty();
    for (RaftGroupHandle shard : shards) {
      OrderedDeliveryReader reader = new OrderedDeliveryReader(shard.view());
      Page page =
          indexes.isEmpty() ? reader.open(from, limit) : reader.indexed(indexes, from, limit);
      rows.addAll(page.rows());
      // Behind the end of a page, its shard can have rows that come before those of other shards.
      next =
          page.next().isEmpty()
                  || next.filter(id -> id.compareTo(page.next().get()) < 0).isPresent()
              ? next
              : page.next();
    }
    if (shards.size() > 1) {
      Optional<DeliveryId> end = next;
      rows.removeIf(row -> end.filter(id -> row.id().compareTo(id) >= 0).isPresent());
      rows.sort(Comparator.comparing(Row::id));
    }
    return new Step(rows, next.filter(id -> id.message().compareTo(endId) < 0));
  }
}
