package io.mailraft.ingress.compose;

import io.mailraft.config.address.MailAddress;
import io.mailraft.mail.address.Mailbox;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Envelope of a message.
 *
 * @param sender envelope sender without brackets; empty for the null sender
 * @param recipients distinct mailboxes in their original order
 * @param smtpUtf8 whether the message requires SMTPUTF8 (RFC 6531)
 */
public record MailEnvelope(String sender, List<Mailbox> recipients, boolean smtpUtf8) {
  public MailEnvelope {
    recipients = distinct(recipients);
  }

  /**
   * Removes duplicates: recipients with the same local part and domain are one delivery. Domains
   * are compared as A-labels.
   */
  private static List<Mailbox> distinct(Collection<Mailbox> all) {
    Map<String, Mailbox> distinct = new LinkedHashMap<>();
    for (Mailbox mailbox : all) {
      distinct.putIfAbsent(MailAddress.mailbox(mailbox.address(), mailbox.domain()), mailbox);
    }
    return List.copyOf(distinct.values());
  }
}
