package io.mailraft.mail.mime;

import io.mailraft.mail.smtp.SmtpReply;
import java.io.IOException;

/**
 * The content of a message cannot be sent. After a permanent reason, which concerns the message and
 * the host, the message bounces. A temporary one concerns this node, and the message is deferred.
 */
public final class UnsendableContentException extends IOException {
  private static final long serialVersionUID = 1;

  private final transient SmtpReply reply;

  /**
   * Creates the exception.
   *
   * @param reply reply that explains why
   */
  public UnsendableContentException(SmtpReply reply) {
    super(reply.text());
    this.reply = reply;
  }

  /** Returns the reply for the outcome. */
  public SmtpReply reply() {
    return reply;
  }
}
