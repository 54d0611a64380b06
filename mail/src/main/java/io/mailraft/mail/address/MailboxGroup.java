package io.mailraft.mail.address;

import io.mailraft.mail.InputException;
import io.mailraft.mail.syntax.HeaderEncoder;
import java.util.ArrayList;
import java.util.List;

/**
 * A named group of mailboxes, such as {@code undisclosed-recipients:;}.
 *
 * @param name display name
 * @param mailboxes members; can be empty
 */
public record MailboxGroup(String name, List<Mailbox> mailboxes) implements NamedAddress {
  public MailboxGroup {
    mailboxes = List.copyOf(mailboxes);
  }

  @Override
  public String header() throws InputException {
    List<String> members = new ArrayList<>();
    for (Mailbox mailbox : mailboxes) {
      members.add(mailbox.header());
    }
    return HeaderEncoder.phrase(name) + ":" + String.join(", ", members) + ";";
  }
}
