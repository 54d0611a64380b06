package io.mailraft.queue.model;

import java.util.Optional;

/**
 * State of a Raft group as known to this node.
 *
 * @param name {@code control} or {@code shard-N}
 * @param leader node id of the leader; empty if unknown
 * @param term Raft term
 * @param appliedIndex last log index that this node has applied
 * @param committedIndex last log index that this node knows to be committed
 */
public record GroupState(
    String name, Optional<String> leader, long term, long appliedIndex, long committedIndex) {}
