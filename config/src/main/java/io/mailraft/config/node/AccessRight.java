package io.mailraft.config.node;

import java.util.EnumSet;
import java.util.Set;

/** A right of a client. */
public enum AccessRight {
  /** Submits messages. */
  SEND,
  /** Reads messages of the queue and the history. */
  READ,
  /** Changes deliveries, for example cancels them. */
  OPERATE,
  /** Changes the configuration of the cluster and its accounts. Only accounts can have it. */
  ADMIN;

  /** Returns this right and those that it includes for accounts of the cluster. */
  public Set<AccessRight> withIncluded() {
    return switch (this) {
      case SEND, READ -> EnumSet.of(this);
      case OPERATE -> EnumSet.of(OPERATE, READ);
      case ADMIN -> EnumSet.allOf(AccessRight.class);
    };
  }
}
