package io.mailraft.ingress.submission;

import io.mailraft.router.MessageRouter;
import io.mailraft.router.RoutingInput;

/** Selector of the sending zone of each recipient. */
@FunctionalInterface
public interface ZoneChooser {

  /** Returns the router for one message. All recipients use the current version of the zones. */
  MessageRouter route(RoutingInput submission);
}
