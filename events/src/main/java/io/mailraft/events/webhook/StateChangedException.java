package io.mailraft.events.webhook;

/** Somebody else has changed the state of an endpoint: another node, or a command. */
final class StateChangedException extends Exception {
  private static final long serialVersionUID = 1;

  StateChangedException(String endpoint) {
    super("the state of webhook " + endpoint + " has changed");
  }
}
