/**
 * Counts of the results of deliveries, by minute, for the last hour.
 *
 * <h2>Purpose</h2>
 *
 * Every replica applies all results, so each node can count those of the whole cluster. {@link
 * io.mailraft.queue.traffic.TrafficRecorder} gets them from the state machine of a shard, {@link
 * io.mailraft.queue.traffic.TrafficHistory} sums them up, and {@link
 * io.mailraft.queue.traffic.TrafficFile} saves them. A node without a replica gets the results of
 * the shard several times per second from another node.
 *
 * <h2>Invariants</h2>
 *
 * The counts are not a part of the replicated state, and no decision depends on them (I8). The file
 * contains the position of the log up to which it counts, so entries that are applied again after a
 * crash count once. Memory is bounded by the limits of {@code TrafficHistory} (I9).
 *
 * <h2>Threads</h2>
 *
 * The apply threads of the shards count, and any thread reads. The lock is held for some
 * microseconds. Once a minute, all counts are copied for the file, which takes longer with many
 * hosts.
 *
 * <h2>Failure</h2>
 *
 * Without a readable file, counting starts again. If a node gets a snapshot instead of log entries,
 * or the file is older than the database, the minutes in between are marked as incomplete.
 */
@NullMarked
package io.mailraft.queue.traffic;

import org.jspecify.annotations.NullMarked;
