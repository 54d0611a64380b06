package io.mailraft.delivery.route;

import io.mailraft.mail.smtp.SmtpReply;

/**
 * Reply that defers mail because its host is in a private network which the operator has not
 * listed. It is recognized by its text, because the queue keeps only the reply.
 */
public final class PrivateNetworkReply {
  /** Precedes the name of the host, because lists shorten long replies. */
  private static final String TEXT = "Private network is not in delivery.allowedNetworks: host ";

  private PrivateNetworkReply() {}

  static SmtpReply of(String host) {
    return SmtpReply.of(451, "4.4.4", TEXT + host);
  }

  /** Returns whether a stored reply is this one. */
  public static boolean matches(String reply) {
    return reply.startsWith("451 4.4.4 " + TEXT);
  }
}
