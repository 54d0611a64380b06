package io.mailraft.config.receiver;

/** State in which mail of a zone cannot leave, although no receiver refuses it. */
public enum Outage implements RuleTrigger {
  /** No node serves the zone. */
  UNSERVED,
  /** No host of a receiver accepts a connection from the zone. */
  UNREACHABLE
}
