package io.mailraft.replication.raft.member;

import io.mailraft.replication.store.StoreException;

/** This node was removed from the cluster, so it must neither vote nor deliver. */
public final class RemovedNodeException extends StoreException {
  private static final long serialVersionUID = 1;

  public RemovedNodeException(String node) {
    super(
        "node "
            + node
            + " was removed from the cluster, so it stops. To use the machine again, move its data"
            + " directory away, and join the cluster as a new node. The directory is not needed any"
            + " more, except after \"mailraft node recover\" on another node: then only this"
            + " directory may have some of the last mail");
  }
}
