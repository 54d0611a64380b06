package io.mailraft.demo;

/** Stage of an SMTP session at which a {@link SinkScript} selects an action. */
public enum SessionStage {
  /** A client has connected. */
  CONNECT,
  /** EHLO; the argument is the client's name. */
  EHLO,
  /** HELO; the argument is the client's name. */
  HELO,
  /** STARTTLS. */
  STARTTLS,
  /** AUTH, or the answer to a challenge, at a sink without a login of its own. */
  AUTH,
  /** MAIL; the argument is the reverse path without brackets. */
  MAIL,
  /** RCPT; the argument is the forward path without brackets. */
  RCPT,
  /** DATA, before its reply. */
  DATA,
  /**
   * After the 354 reply, before any content is read. A script that blocks here delays the content.
   */
  CONTENT,
  /** The final dot, before its reply. */
  DOT,
  /** RSET. */
  RSET,
  /** QUIT. */
  QUIT
}
