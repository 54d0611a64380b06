package io.mailraft.delivery.smtp;

import io.mailraft.mail.smtp.SmtpReply;

/**
 * Phase of a connection: handles the events of the connection on its event loop.
 *
 * <pre>
 *   handshake -> idle -> transaction -> idle ...
 *   any       -> closing (QUIT) -> closed
 *   any       -> closed
 * </pre>
 */
interface ConnectionPhase {

  /** Returns what the connection waits for, as a part of a sentence. */
  String awaits();

  /** Called when a complete reply was received. */
  void onReply(SmtpReply reply);

  /**
   * Called when the connection is lost, which ends the phase.
   *
   * @param reason the reason, as a reply
   * @param silent whether the host did not answer in time
   */
  void onLost(SmtpReply reason, boolean silent);

  /** Called when the proxy of a silent or closed connection has failed. */
  void onProxyFailed(SmtpReply reason);

  /** Returns whether a timeout closes the connection with QUIT instead of an error. */
  default boolean leavesOnTimeout() {
    return false;
  }

  /** Returns whether a timeout restarts the timer and keeps the connection open. */
  default boolean staysOnTimeout() {
    return false;
  }

  /** Called when the socket accepts more data. */
  default void onWritable() {}

  /** Called when the TLS handshake has ended. */
  default void onTls(boolean successful, String detail) {}
}
