package io.mailraft.config.node;

/**
 * Limits of the messages that a listener accepts.
 *
 * @param maxMessageBytes maximum size of a message, in bytes
 * @param maxRecipients maximum number of recipients of one message
 * @param maxLineBytes maximum length of a message line without its CRLF, in bytes (RFC 5321
 *     4.5.3.1.6 requires at least 998)
 * @param maxHeaderBytes maximum size of the header section of a message, in bytes
 * @param maxReceivedHeaders maximum number of Received headers of a message; more indicate a mail
 *     loop
 * @param isDefaultSize whether the settings leave {@code maxMessageBytes} at its default
 */
public record MessageLimits(
    long maxMessageBytes,
    int maxRecipients,
    int maxLineBytes,
    int maxHeaderBytes,
    int maxReceivedHeaders,
    boolean isDefaultSize) {
  /** Limits of a listener without settings. */
  public static final MessageLimits DEFAULT =
      new MessageLimits(1 << 30, 10_000, 100_000, 1 << 20, 35, true);

  /** Message size that the large receivers accept. */
  private static final long USUAL_BYTES = 25L << 20;

  /** Returns the limits for untrusted accounts: a usual message size instead of the default one. */
  public MessageLimits forUntrustedAccounts() {
    return isDefaultSize
        ? new MessageLimits(
            USUAL_BYTES, maxRecipients, maxLineBytes, maxHeaderBytes, maxReceivedHeaders, true)
        : this;
  }
}
