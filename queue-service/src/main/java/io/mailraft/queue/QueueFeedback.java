package io.mailraft.queue;

import io.mailraft.api.log.AddReport;
import io.mailraft.queue.grants.QuotaReservation;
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

  /**
   * Charges a notification or a forwarded report to the account whose mail has caused it. That has
   * no effect on the mail that the account can submit.
   *
   * @param account as for {@link QueueAdmission#charge}; empty: nothing is charged
   * @param bytes size of the message
   * @throws QueueException with the reasons of {@link QueueAdmission#charge}, except {@code
   *     SUSPENDED}
   */
  QuotaReservation chargeReturned(String account, long bytes) throws QueueException;

  /**
   * Returns the space that open mail of the listener for reports takes in all readable shards, in
   * bytes. Reads one row of each shard.
   */
  long forwardedReportBytes();

  /** Returns whether the disk of this node will soon be too full to store mail. */
  boolean isDiskLow();
}
