package io.mailraft.replication.raft;

/**
 * Name and state machine of a Raft group.
 *
 * @param name name in logs, API and directories: {@code control} or {@code shard-N}
 * @param replicatedState state machine, used by this group only
 */
public record GroupSpec(String name, ReplicatedState replicatedState) {}
