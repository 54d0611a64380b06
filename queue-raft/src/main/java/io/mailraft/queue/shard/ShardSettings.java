package io.mailraft.queue.shard;

import io.mailraft.queue.control.Assignments;
import io.mailraft.queue.model.AccountDirectory;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;

/**
 * Retention and expiry settings of a shard.
 *
 * @param keepCompletedIds time for which the id of an ended message is known
 * @param uploadTimeout idle time after which an unfinished upload is deleted
 * @param keepTimeline time for which the timeline of an ended message is kept
 * @param timelineBytesMax returns the size of the message history in bytes above which the oldest
 *     timelines of ended messages are removed early
 * @param expiry returns the limits for the waiting time of deliveries; empty until this node has
 *     read the cluster document
 * @param unread returns the events that a reader of the event stream still needs
 * @param laneBytesMax returns the heap for the lanes with queued or claimed deliveries
 * @param unreachedZones returns the zones whose receivers the node with a name does not reach
 * @param weights returns the weight of the account with an id; must not block
 * @param accounts returns the accounts of the cluster
 * @param assignments returns the assignment of zones to nodes; empty until this node knows it
 * @param shards returns the number of shards of the cluster
 */
public record ShardSettings(
    Duration keepCompletedIds,
    Duration uploadTimeout,
    Duration keepTimeline,
    LongSupplier timelineBytesMax,
    Supplier<Optional<ExpirySettings>> expiry,
    Supplier<Optional<UnreadEvents>> unread,
    LongSupplier laneBytesMax,
    Function<String, Set<String>> unreachedZones,
    ToIntFunction<String> weights,
    Supplier<AccountDirectory> accounts,
    Supplier<Optional<Assignments>> assignments,
    IntSupplier shards) {}
