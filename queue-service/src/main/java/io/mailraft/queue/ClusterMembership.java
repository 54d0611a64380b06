package io.mailraft.queue;

import io.mailraft.config.node.PeerCertificateFiles;
import io.mailraft.config.value.HostPort;
import io.mailraft.queue.cluster.ClusterMembers;
import io.mailraft.queue.cluster.Drains;
import io.mailraft.queue.recovery.BackupRestorer;
import io.mailraft.replication.raft.auth.NodeAdmission;
import io.mailraft.replication.raft.auth.PeerCertificates;
import java.io.IOException;
import java.util.Optional;

/** Members of the cluster, their certificates, and the admission of new nodes. Thread-safe. */
public interface ClusterMembership extends ClusterControl {
  /** Returns the replicated list of the members of the cluster. */
  ClusterMembers members();

  /** Returns the drains of nodes. */
  Drains drains();

  /** Returns the address on which this process listens for other nodes. */
  HostPort address();

  /**
   * Makes the only node of a cluster listen for other nodes at an address, with TLS.
   *
   * @param listen address of the port, if it differs
   * @param issued certificate from the cluster, for a node that uses none yet
   * @throws IOException if the address cannot be bound
   */
  void listenAt(HostPort address, Optional<HostPort> listen, PeerCertificateFiles issued)
      throws IOException;

  /** Accepts requests of new nodes from now on. */
  void admit(NodeAdmission admission);

  /** Returns the certificates for connections between nodes; empty without TLS. */
  Optional<PeerCertificates> peerCertificates();

  /** Returns the highest format level of the logs of this node. */
  int formatLevel();

  /**
   * Writes the applied state of the control group to disk. After a crash, this node can then read
   * that state before the cluster has a leader. Waits for the disk.
   */
  void flushControlGroup();

  /** Returns the restore of this cluster from a backup. */
  BackupRestorer restorer();
}
