package io.mailraft.config.node;

import java.util.EnumSet;
import java.util.Set;

/** A right of a client. */
public enum AccessRight {
  /** Submits messages. An account also reads the state of those that have the same API key. */
  SEND,
  /** Reads and changes all that belongs to the own account. Only accounts can have it. */
  MANAGE,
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
      case MANAGE -> EnumSet.of(MANAGE, SEND);
      case OPERATE -> EnumSet.of(OPERATE, READ);
      case ADMIN -> EnumSet.allOf(AccessRight.class);
    };
  }
}
