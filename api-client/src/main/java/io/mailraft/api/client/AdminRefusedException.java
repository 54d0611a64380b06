package io.mailraft.api.client;

import io.grpc.Status;

/** Thrown if a node rejects a request. The message is the node's error message. */
public final class AdminRefusedException extends AdminException {
  private static final long serialVersionUID = 1L;

  /** Cause of a rejection. */
  public enum Reason {
    /** The request is invalid. */
    INPUT,
    /**
     * The state of the cluster conflicts with the request, for example because an object does not
     * exist.
     */
    STATE
  }

  private final Reason reason;

  AdminRefusedException(Reason reason, String message, Throwable cause) {
    super(message, cause);
    this.reason = reason;
  }

  /**
   * Returns the refusal of a command to send a request to a node of an earlier release.
   *
   * @param consequence what the node would do, like {@code would share the domain}
   */
  public static AdminRefusedException olderNode(String consequence) {
    return new AdminRefusedException(
        Reason.STATE,
        "nothing was changed, because this node runs an older version, which "
            + consequence
            + "; finish its upgrade, or use an upgraded node",
        Status.FAILED_PRECONDITION.asException());
  }

  public Reason reason() {
    return reason;
  }

  /** Returns whether the object of the request does not exist. */
  public boolean isNotFound() {
    return Status.fromThrowable(this).getCode() == Status.Code.NOT_FOUND;
  }
}
