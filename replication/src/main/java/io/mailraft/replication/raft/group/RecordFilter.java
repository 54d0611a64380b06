package io.mailraft.replication.raft.group;

import io.mailraft.api.log.Record;
import io.mailraft.replication.raft.BusyException;
import io.mailraft.replication.raft.OlderNodeException;

/**
 * Checks records before they are proposed: every node of the cluster must support what is in the
 * log.
 */
@FunctionalInterface
public interface RecordFilter {
  /**
   * Returns a record in the form that all nodes support.
   *
   * @param level format level of the group
   * @throws OlderNodeException if a node does not support the record
   * @throws BusyException if the format level of the group has not been raised yet
   */
  Record admit(Record record, int level) throws OlderNodeException, BusyException;
}
