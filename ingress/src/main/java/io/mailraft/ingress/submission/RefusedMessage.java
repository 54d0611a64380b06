package io.mailraft.ingress.submission;

import java.net.InetAddress;
import java.util.List;

/**
 * Message, or recipient of a message, that this node has refused.
 *
 * @param listener name of the listener
 * @param protocol protocol of the client, such as ESMTPSA or HTTP
 * @param origin IP address of the client
 * @param user as in {@link ClientInfo}
 * @param stranger whether the client has no account, and may not send without one
 * @param sender reverse path; empty if it is null or unknown
 * @param recipients addresses that are known
 * @param reply reply to the client
 */
public record RefusedMessage(
    String listener,
    String protocol,
    InetAddress origin,
    String user,
    boolean stranger,
    String sender,
    List<String> recipients,
    String reply) {
  public RefusedMessage {
    recipients = List.copyOf(recipients);
  }

  /** Returns the same refusal for other recipients. */
  public RefusedMessage withRecipients(List<String> named) {
    return new RefusedMessage(listener, protocol, origin, user, stranger, sender, named, reply);
  }
}
