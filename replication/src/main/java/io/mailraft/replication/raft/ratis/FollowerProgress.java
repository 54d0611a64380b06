package io.mailraft.replication.raft.ratis;

/**
 * Progress of a follower, as known to its leader.
 *
 * @param index last entry that the follower is known to have; -1 if there is none
 * @param snapshotChunks chunks that were sent of the last snapshot
 * @param copiesSnapshot whether a snapshot is being sent
 */
public record FollowerProgress(
    String node, long index, long snapshotChunks, boolean copiesSnapshot) {}
