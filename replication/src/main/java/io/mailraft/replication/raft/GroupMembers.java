package io.mailraft.replication.raft;

import java.util.Set;

/**
 * Members of a Raft group, as known to a replica.
 *
 * @param nodes names of the voters; during a change, those after the change
 * @param committed whether a majority has committed them, and no change is in progress
 * @param index log index that the replica had applied before
 */
public record GroupMembers(Set<String> nodes, boolean committed, long index) {}
