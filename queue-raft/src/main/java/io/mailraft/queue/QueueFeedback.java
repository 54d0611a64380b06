package io.mailraft.queue;

import io.mailraft.api.log.AddReport;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.submit.Notifications;
import java.util.OptionalLong;

/** Results of deliveries that return to their senders. Thread-safe. */
public interface QueueFeedback extends QueueMessages {
  /** Returns the open delivery status notifications of the shards that this node leads. */
  Notifications notifications();

  /**
   * Adds a report to the timeline of a delivery, which can have ended. Returns after a majority has
   * committed the report.
   *
   * @return false if the delivery is unknown, or its timeline was deleted
   * @throws QueueException if the result is unknown after a timeout, or a node is too old
   */
  boolean addReport(AddReport report) throws QueueException;

  /**
   * Returns the log index up to which this node has applied a shard; empty unless it leads the
   * shard.
   */
  OptionalLong ledShardIndex(int shard);

  /** Returns whether the disk of this node will soon be too full to store mail. */
  boolean isDiskLow();
}
