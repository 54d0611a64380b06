package io.mailraft.config.node;

import java.time.Duration;
import java.util.Optional;

/**
 * Limits of the replicated queue on one node.
 *
 * @param submitTimeout time for which a submission waits for a majority before it is refused
 *     temporarily
 * @param uploadTimeout idle time after which the chunks of an unfinished upload are deleted
 * @param keepCompletedIds time for which the id of a message is kept after its final state
 * @param snapshotLogBytes bytes of log after which a group takes a snapshot
 * @param memoryBytes RocksDB cache and write buffers of all groups together, in bytes; by default
 *     it follows the heap. RocksDB can exceed it while the disk cannot keep up.
 * @param minFreeBytes free disk space below which no mail is accepted
 * @param eraseWithin time within which deleted data leaves the files of logs and databases
 * @param timeline retention of timelines
 */
public record QueueConfig(
    Duration submitTimeout,
    Duration uploadTimeout,
    Duration keepCompletedIds,
    long snapshotLogBytes,
    Optional<Long> memoryBytes,
    long minFreeBytes,
    Duration eraseWithin,
    TimelineConfig timeline) {}
