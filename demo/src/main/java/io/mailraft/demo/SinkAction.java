package io.mailraft.demo;

import java.time.Duration;

/** Action of a sink at one stage of a session. */
public sealed interface SinkAction {

  /** Normal reply of an SMTP server. */
  SinkAction PROCEED = new Proceed();

  /** No reply. The sink discards all further input until the client disconnects. */
  SinkAction HANG = new Hang();

  /**
   * Closes the connection without a reply. At {@link SessionStage#DOT}, the message is not
   * accepted.
   */
  SinkAction CLOSE = new Close();

  /**
   * At {@link SessionStage#DOT}: accepts the message, then closes the connection without a reply.
   */
  SinkAction TAKE_THEN_CLOSE = new TakeThenClose();

  /** Reply with an endless series of continuation lines. */
  SinkAction ENDLESS_REPLY = new EndlessReply();

  /**
   * Returns an action that sends this reply. Each line includes the reply code; LF separates lines.
   */
  static SinkAction reply(String text) {
    return new Reply(text);
  }

  /** Returns an action that sends a reply and closes the connection. */
  static SinkAction replyThenClose(String text) {
    return new ReplyThenClose(text);
  }

  /** Returns an action that sends a reply byte by byte, with a pause after each byte. */
  static SinkAction trickle(String text, Duration pause) {
    return new Trickle(text, pause);
  }

  /** Returns an action that sends a reply with one line of the given length. */
  static SinkAction overlongReply(int code, int bytes) {
    return new Reply(code + " " + "x".repeat(bytes));
  }

  /** See {@link #PROCEED}. */
  record Proceed() implements SinkAction {}

  /** See {@link #HANG}. */
  record Hang() implements SinkAction {}

  /** See {@link #CLOSE}. */
  record Close() implements SinkAction {}

  /** See {@link #TAKE_THEN_CLOSE}. */
  record TakeThenClose() implements SinkAction {}

  /** See {@link #ENDLESS_REPLY}. */
  record EndlessReply() implements SinkAction {}

  /** See {@link #reply}. The reply code decides whether the command succeeds. */
  record Reply(String text) implements SinkAction {}

  /** See {@link #replyThenClose}. */
  record ReplyThenClose(String text) implements SinkAction {}

  /** See {@link #trickle}. The reply code decides whether the command succeeds. */
  record Trickle(String text, Duration pause) implements SinkAction {}
}
