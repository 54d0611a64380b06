package io.mailraft.replication.raft.member;

/**
 * Last recovery of a shard that had lost its majority. The shard continues in a new Raft group,
 * whose id differs. So a replica of the old group can neither vote in it nor send it entries.
 *
 * @param firstIndex first log index of the new group, above all indexes of the old one
 * @param node node that creates the first replica, and is the only voter at first
 * @param storage number of the storage of that node. No later storage creates the replica again
 * @param givenUp whether the shard starts empty, instead of with the old replica of that node
 */
public record RecoveredShard(long firstIndex, String node, long storage, boolean givenUp) {}
