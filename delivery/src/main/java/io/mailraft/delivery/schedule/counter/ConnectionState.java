package io.mailraft.delivery.schedule.counter;

/** States of a connection. docs/internals/scheduler.md shows their transitions. */
public enum ConnectionState {
  /** The attempt to connect is in progress. */
  OPENING,
  /** The connection has a transaction, or selects its next one. */
  ACTIVE,
  /** The connection closes after its transaction, because its host refuses mail. */
  RETIRING,
  IDLE,
  /** The connection was idle, and takes a message when its event loop gets to it. */
  WAKING,
  CLOSING,
  CLOSED
}
