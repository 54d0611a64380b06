package io.mailraft.mail.address;

import io.mailraft.config.address.MailAddress;
import io.mailraft.mail.InputException;
import io.mailraft.mail.syntax.HeaderEncoder;
import java.util.List;

/**
 * Mail address with an optional display name.
 *
 * @param name display name; empty if there is none
 * @param address address for the header and the envelope; see {@link MailAddress#text}
 * @param domain normalized domain, by which the queue groups deliveries
 */
public record Mailbox(String name, String address, String domain) implements NamedAddress {
  private static final int NAME_CHARS_MAX = 1_000;

  /** Limit of an address with its comments. */
  private static final int ADDRESS_CHARS_MAX = 400 + NAME_CHARS_MAX;

  /**
   * Creates a mailbox after checking its address (RFC 5321 4.1.2, RFC 6531 3.3).
   *
   * @param path source of the address, for the error message
   * @throws InputException if the address cannot receive mail, or a part of it is not allowed in a
   *     header
   */
  public static Mailbox of(String path, String name, String address) throws InputException {
    String displayName = HeaderEncoder.text(path, name, NAME_CHARS_MAX).strip();
    HeaderEncoder.check(path, address, ADDRESS_CHARS_MAX);
    MailAddress read =
        MailAddress.of(address)
            .orElseThrow(() ->
                InputException.field(
                    path, InputException.quoted(address) + " " + MailAddress.problem(address)));
    return new Mailbox(displayName, read.text(), read.domain());
  }

  /** Returns whether the address requires SMTPUTF8 (RFC 6531). */
  public boolean needsUtf8() {
    return address.chars().anyMatch(c -> c > 0x7e);
  }

  @Override
  public String header() throws InputException {
    return name.isEmpty() ? addressOnly() : HeaderEncoder.phrase(name) + " <" + address + ">";
  }

  /** Returns the address without a name, in brackets if it contains special characters. */
  private String addressOnly() {
    boolean plain = address.chars().noneMatch(c -> "\"(),:;<>[\\] ".indexOf(c) >= 0);
    return plain ? address : "<" + address + ">";
  }

  @Override
  public List<Mailbox> mailboxes() {
    return List.of(this);
  }
}
