package io.mailraft.delivery.reach;

import io.mailraft.delivery.tls.TlsPolicyResolver;
import io.mailraft.mail.smtp.SmtpReply;

/**
 * Reasons of attempts in which no host has answered, so that the cause may be this node or its
 * source. They are recognized by their codes, because caches and the queue keep only the reply.
 */
public final class NoAnswer {
  private NoAnswer() {}

  /** Returns whether there was no connection (4.4.1), no reply (4.4.2), or no result of DNS. */
  public static boolean isReason(SmtpReply reply) {
    return begins(reply, "4.4.1 ") || begins(reply, "4.4.2 ") || isOfDns(reply);
  }

  /** Returns whether a DNS lookup has failed temporarily. */
  public static boolean isOfDns(SmtpReply reply) {
    return begins(reply, "4.4.3 ") || begins(reply, "4.7.5 " + TlsPolicyResolver.LOOKUP_FAILED);
  }

  private static boolean begins(SmtpReply reply, String text) {
    return reply.code() == 451 && reply.lines().getFirst().startsWith(text);
  }
}
