package io.mailraft.queue.selection;

import io.mailraft.api.admin.QueueRow;
import io.mailraft.queue.model.ReplyCategories;
import io.mailraft.queue.query.MessageQuery.State;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/** Rows of the admin API. */
public final class QueueRows {
  private QueueRows() {}

  /** Returns a group with its numbers, ages and most frequent refusal. */
  public static QueueRow of(String name, QueueTally.Group group) {
    return withAges(
            QueueRow.newBuilder()
                .setName(name)
                .setQueued(group.count(State.QUEUED))
                .setActive(group.count(State.ACTIVE))
                .setDeferred(group.count(State.DEFERRED))
                .setHeld(group.count(State.HELD)),
            group)
        .build();
  }

  /** Adds the ages and the most frequent refusal of a group. */
  public static QueueRow.Builder withAges(QueueRow.Builder row, QueueTally.Group group) {
    row.addAllAges(group.ages()).setOldestMillis(group.oldestMillis());
    group
        .reason()
        .ifPresent(reason ->
            row.setCategory(ReplyCategories.name(reason.getKey())).setReply(reason.getValue()));
    return row;
  }

  /** Returns the groups with the most deliveries. */
  static List<QueueRow> largest(Map<String, QueueTally.Group> groups, int limit) {
    return groups.entrySet().stream()
        .sorted(
            Comparator.comparingLong(
                    (Map.Entry<String, QueueTally.Group> entry) -> -entry.getValue().count())
                .thenComparing(Map.Entry::getKey))
        .limit(limit)
        .map(entry -> of(entry.getKey(), entry.getValue()))
        .toList();
  }
}
