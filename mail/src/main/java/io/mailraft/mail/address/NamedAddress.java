package io.mailraft.mail.address;

import io.mailraft.mail.InputException;
import java.util.List;

/** Item of an address list (RFC 5322 3.4): a mailbox or a group of mailboxes. */
public sealed interface NamedAddress permits Mailbox, MailboxGroup {

  /** Returns the mailboxes of this item. */
  List<Mailbox> mailboxes();

  /**
   * Returns the text for a header field, not folded.
   *
   * @throws InputException if the text is not allowed in a header
   */
  String header() throws InputException;
}
