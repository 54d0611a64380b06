package io.mailraft.replication.raft.auth;

import io.mailraft.api.member.JoinRequest;
import io.mailraft.api.member.JoinResponse;

/** Decision about new nodes, which have a join token instead of a certificate of the cluster. */
public interface NodeAdmission {
  /** Thrown if a node cannot join. The message says why and what to do. */
  final class RefusedException extends Exception {
    private static final long serialVersionUID = 1;

    public RefusedException(String message) {
      super(message);
    }

    public RefusedException(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /**
   * Checks a join token before the request is read. Must be quick.
   *
   * @throws RefusedException if the token is not valid
   */
  void check(byte[] secret) throws RefusedException;

  /**
   * Admits a node. Can block.
   *
   * @param caller address of the node
   * @throws RefusedException if it cannot join
   */
  JoinResponse admit(JoinRequest request, String caller) throws RefusedException;
}
