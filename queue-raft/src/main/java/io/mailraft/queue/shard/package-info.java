/**
 * Queue shard: the state machine of one Raft group that stores messages, and the tasks of its
 * leader.
 *
 * <h2>Purpose</h2>
 *
 * {@code ShardStateMachine} applies log records to rows. {@code MessageTable} stores uploads,
 * messages and the ids of ended messages, {@code DeliveryTable} the states of deliveries, {@code
 * Counters} exact counts, and {@code TimelineTable} the events. {@code ShardKeys} lists the tables.
 *
 * <p>{@code ShardLeader} proposes records: claims that {@code ClaimScheduler} selects, the requeue
 * of due deliveries, fences for leases, and the removal of old data that {@code HistoryRetention}
 * and {@code UnattemptedExpiryTask} select. {@code NotificationTable} stores which notifications to
 * senders are open, {@code DelayCheckTask} finds delayed deliveries, and {@code DeadlineTask} those
 * whose time is over. {@code ShardReader} and {@code TimelineReader} read rows for the API and the
 * command line.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>I2: a delivery reaches one final state. A message ends with its last delivery, or with the
 *       last open notification after it.
 *   <li>I3: the record of a message is rejected unless all of its chunks are stored. Until that
 *       record is applied, no row refers to the chunks.
 *   <li>I4: a claim requires the row of a queued delivery and removes that row. Only the newest
 *       lease epoch of a node can claim.
 *   <li>I8: apply reads only the batch and the memory of the state machine.
 *   <li>I9: memory holds counters, claims and cursors, but no deliveries, except for a bounded
 *       number that nodes returned for another node ({@code Reassignments}).
 * </ul>
 *
 * <h2>Threads</h2>
 *
 * Records are applied, and events are dispatched, on the apply thread of the group. {@code
 * ClaimScheduler} plans claims on a platform thread of its own, which may block only for RocksDB.
 * Claims for new messages are planned on the thread that builds the log entry. The periodic tasks
 * of the leader run on virtual threads. Nodes attach one after the other on the thread of the
 * shard.
 *
 * <p>Lock order: the lock of the state machine, then the lock of the scheduler. A stalled disk can
 * block a thread that waits for the lock of the state machine, and that thread holds the monitor of
 * {@code Shard} meanwhile. Therefore neither is acquired on the apply thread of another group, nor
 * on a thread that renews leases.
 *
 * <p>After a load, a thread of {@code OldestDeliveryTracker} counts the waiting deliveries in a
 * frozen state. The thread ends when the count is complete or the database is closed.
 *
 * <h2>Failure</h2>
 *
 * A record that contradicts the state stops the replica ({@code ApplyException}). A late or
 * repeated record gets a result and changes nothing. A leader that loses its leadership closes its
 * claim sessions; its pending proposals may or may not be applied. If a leader cannot start, the
 * start is retried for as long as this node leads the group.
 *
 * <h2>Security</h2>
 *
 * {@code RecordValidator} restricts which records a node may propose, and checks their fields.
 *
 * <h2>Known limits</h2>
 *
 * The lanes of a zone take turns by number of deliveries, not by the time that the deliveries take.
 * The final state of a delivery is kept for as long as its timeline. Events of open messages count
 * towards the size limit of the history, but cannot be removed.
 */
@NullMarked
package io.mailraft.queue.shard;

import org.jspecify.annotations.NullMarked;
