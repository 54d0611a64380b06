package io.mailraft.policy.rewriting;

import io.mailraft.plugin.Client;
import io.mailraft.plugin.Decision;
import io.mailraft.plugin.HeaderHook;
import io.mailraft.plugin.Message;
import io.mailraft.plugin.RecipientHook;
import io.mailraft.policy.srs.SrsSenders;
import io.mailraft.policy.srs.SrsSenders.Recipient;

/**
 * Hook for bounces of forwarded mail that arrive at an ordinary listener: sends them to the
 * original sender. Thread-safe.
 */
public final class SrsRecipients implements RecipientHook, HeaderHook {
  private final SrsSenders senders;

  public SrsRecipients(SrsSenders senders) {
    this.senders = senders;
  }

  @Override
  public Decision recipient(Client client, String sender, String recipient) {
    return senders.check(recipient, client.address()) instanceof Recipient.Refused refused
        ? Decision.refuse(refused.code(), refused.enhancedCode(), refused.text())
        : Decision.CONTINUE;
  }

  @Override
  public Decision headers(Message message) {
    for (String recipient : message.recipients()) {
      if (senders.reverse(recipient) instanceof Recipient.Original original) {
        String replacement = original.address();
        message.replaceRecipient(recipient, replacement);
      }
    }
    return Decision.CONTINUE;
  }
}
