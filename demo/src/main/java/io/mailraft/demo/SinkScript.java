package io.mailraft.demo;

/**
 * Selector of the action of a sink at each stage of a session. Called from many threads at the same
 * time; may block.
 */
@FunctionalInterface
public interface SinkScript {

  /** Normal behaviour at every stage. */
  SinkScript OBEDIENT = point -> SinkAction.PROCEED;

  /** Returns the action for this stage. */
  SinkAction at(SessionPoint point);

  /** Returns a script with a special action at one stage and normal behaviour at all others. */
  static SinkScript at(SessionStage stage, SinkAction action) {
    return point -> point.stage() == stage ? action : SinkAction.PROCEED;
  }

  /** Returns a script with a special action for one recipient and normal behaviour otherwise. */
  static SinkScript atRecipient(String address, SinkAction action) {
    return point ->
        point.stage() == SessionStage.RCPT && point.argument().equals(address)
            ? action
            : SinkAction.PROCEED;
  }
}
