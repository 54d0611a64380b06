/**
 * Access to shards of which this node has no replica.
 *
 * <h2>Purpose</h2>
 *
 * {@link io.mailraft.queue.remote.RemoteGroup} has the interface of a local replica, and reads rows
 * from a node that has one. Lists, timelines, claims and content therefore need no second
 * implementation. {@link io.mailraft.queue.remote.ReplicaReads} answers these reads.
 *
 * <h2>Invariants</h2>
 *
 * The state that a node reads never goes back in time. Each answer has the log index that the
 * replica had applied, and the next read waits until its replica has applied that index, too. This
 * also holds if the replica changes.
 *
 * <p>Memory does not depend on the size of messages or of the queue (I9): a read returns a bounded
 * number of bytes, and the number of reads at a time is limited.
 *
 * <h2>Threads</h2>
 *
 * Reads block the caller, like those of a local database. For each shard, one virtual thread gets
 * the status of a replica periodically, and another one waits for new log entries if somebody needs
 * them.
 *
 * <h2>Failure</h2>
 *
 * If a replica fails or does not answer, the read is repeated with the next one. If none answers in
 * time, the read fails with {@link io.mailraft.replication.store.ReplicaUnavailableException}. A
 * replica checks the content that it sends, and stops if the content is damaged, as for its own
 * reads.
 *
 * <h2>Known limits</h2>
 *
 * A scan of many rows consists of several reads, so that its later rows can be newer than the first
 * ones.
 */
@NullMarked
package io.mailraft.queue.remote;

import org.jspecify.annotations.NullMarked;
