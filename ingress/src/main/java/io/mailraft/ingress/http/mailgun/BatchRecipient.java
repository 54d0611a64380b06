package io.mailraft.ingress.http.mailgun;

import com.google.common.base.CharMatcher;
import io.mailraft.config.address.MailAddress;
import io.mailraft.mail.InputException;
import io.mailraft.mail.address.AddressLimit;
import io.mailraft.mail.address.AddressList;
import io.mailraft.mail.address.Mailbox;
import io.mailraft.mail.syntax.HeaderEncoder;
import io.mailraft.queue.shard.row.StoredTexts;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Recipient of a batch.
 *
 * @param mailbox the address; with a fault, the text of the client, by which it finds the event
 * @param written the address as the client has written it
 * @param key the address with a normalized domain, by which its variables are found
 * @param fault reason for which the address cannot get mail
 */
record BatchRecipient(Mailbox mailbox, String written, String key, Optional<IOException> fault) {
  /** The limit of Mailgun. */
  private static final int RECIPIENTS_MAX = 1_000;

  /** Limit of an address as it is written. */
  private static final int WRITTEN_CHARS_MAX = 254;

  /** Domain of invalid addresses in the queue (RFC 6761 6.4). */
  private static final String INVALID = "invalid";

  /**
   * Returns the distinct recipients in the fields {@code to}. An invalid address does not affect
   * the others.
   *
   * @throws InputException if there are none or too many, or a list cannot be split
   */
  static List<BatchRecipient> parse(List<String> lists) throws InputException {
    Map<String, BatchRecipient> recipients = new LinkedHashMap<>();
    int count = 0;
    for (String list : lists) {
      // A part of john,doe@example.com would be the mailbox of somebody else.
      boolean isOneAddress = CharMatcher.is('@').countIn(list) == 1 && !list.contains(", ");
      for (int start = 0, end; start < list.length(); start = end + 1) {
        end = isOneAddress ? list.length() : endOfItem(list, start);
        for (BatchRecipient recipient : of(list.substring(start, end))) {
          if (++count > RECIPIENTS_MAX) {
            throw new InputException(
                InputException.Fault.TOO_MANY_RECIPIENTS,
                "to: a batch has at most " + RECIPIENTS_MAX + " recipients; split it");
          }
          recipients.putIfAbsent(recipient.key(), recipient);
        }
      }
    }
    if (recipients.isEmpty()) {
      throw new InputException(
          InputException.Fault.NO_RECIPIENTS, "to: the batch has no recipient");
    }
    return List.copyOf(recipients.values());
  }

  /** Returns the position of the next comma outside of quotes and comments, or the end. */
  private static int endOfItem(String list, int start) {
    boolean quoted = false;
    int comments = 0;
    for (int i = start; i < list.length(); i++) {
      char c = list.charAt(i);
      if (c == '\\') {
        i++;
      } else if (c == '"' && comments == 0) {
        quoted = !quoted;
      } else if (!quoted && (c == '(' || c == ')')) {
        comments = Math.max(0, comments + (c == '(' ? 1 : -1));
      } else if (c == ',' && !quoted && comments == 0) {
        return i;
      }
    }
    return list.length();
  }

  private static List<BatchRecipient> of(String item) throws InputException {
    if (item.isBlank()) {
      return List.of();
    }
    String written = written(item);
    try {
      return AddressList.parse(MessageForm.TO, item, AddressLimit.unreserved(), true).stream()
          .flatMap(named -> named.mailboxes().stream())
          .map(mailbox -> new BatchRecipient(mailbox, written, mailbox.address(), Optional.empty()))
          .toList();
    } catch (InputException e) {
      if (CharMatcher.anyOf(",;").matchesAnyOf(item) && CharMatcher.is('@').countIn(item) > 1) {
        throw e; // One event would hide the loss of several recipients.
      }
      Mailbox invalid =
          new Mailbox("", written.contains("@") ? written : written + "@" + INVALID, INVALID);
      return List.of(new BatchRecipient(invalid, written, key(written), Optional.of(e)));
    }
  }

  private static String written(String item) {
    String text = HeaderEncoder.withoutControls(item).strip();
    int open = text.lastIndexOf('<');
    return StoredTexts.shortened(
        open >= 0 && text.endsWith(">") ? text.substring(open + 1, text.length() - 1) : text,
        WRITTEN_CHARS_MAX);
  }

  /** Returns whether the client has written this address in another way than the queue does. */
  boolean hasOtherSpelling() {
    return !written.equals(key) && key(written).equals(key);
  }

  /** Returns the {@link #key} of an address without a name. */
  static String key(String address) {
    return MailAddress.normalized(address);
  }
}
