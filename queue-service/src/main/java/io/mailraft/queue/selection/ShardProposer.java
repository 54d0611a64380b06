package io.mailraft.queue.selection;

import io.mailraft.api.log.Record;
import io.mailraft.queue.model.QueueException;
import io.mailraft.replication.raft.ApplyResult;

/** Access to the logs of the shards. */
@FunctionalInterface
public interface ShardProposer {
  /**
   * Submits a record to the leader of a shard. Returns after the leader has applied the record; the
   * replica of this node can be behind.
   *
   * @throws QueueException if the result is unknown after a timeout, or a node is too old
   */
  ApplyResult decide(int shard, Record record) throws QueueException;
}
